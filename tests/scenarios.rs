//! The bundled scenarios: each keeps its verdict, and each safeguard that they take away matters.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};

use partita::check::{Class, Figure, FigureSpec, Quantity, Subject, Verdict};
use partita::kernel::Span;
use partita::report::{Audience, opening, outcome};
use partita::scenario::{Aspect, Control, Covered, Document, Registry, Run, RunOptions, Scenario, scripted};
use partita::store::{MajorityRegisterSafeguard, RaftSafeguard, SingleSafeguard, TransactionalSafeguard};

/// What each bundled scenario comes to with its own seed: name, verdict, class, the checks that decide it, digest. A
/// changed digest means that runs are not what they were: a release that changes one says so in its CHANGELOG.
const EXPECTED: &str = "
cap/client-on-the-wrong-side holds         -       -                        1f06bfe0bf6c4fac
cap/heal                 holds         -       -                        e666403d60964453
cap/heal-raft            holds         -       -                        7dc3f4e24c096ded
cap/latency-without-partition holds         -       -                        352f62fd48a11313
cap/partition-quorum     refuted       safety  stale_reads              2071a8693c09a3b4
cap/partition-raft       holds         -       -                        0c0fedfcdbbe452e
cap/quorum-overlap       refuted       safety  stale_reads:hasty        38bb4590bbabe015
cap/replication-async    refuted       safety  lost_writes              8456c745d504cbd3
cap/replication-semi-sync refuted       safety  lost_writes              9ee4090f099d603c
cap/replication-sync     refuted       availability availability             cc81d96265a5077e
chaos/a-fifth-of-the-nodes refuted       availability availability             2811bc67a179a732
chaos/a-fifth-of-the-nodes-quorum holds         -       -                        f3d0d527fc85fa5b
chaos/harsh-swarm        holds         -       -                        25a7ce2391327eb3
clocks/lease-and-drift   refuted       safety  linearizable,stale_reads c5c5fb2dd80d004c
clocks/skewed-writers    refuted       safety  lost_writes              56073436c0671f2d
clocks/version-vectors   holds         -       -                        b83c5a8030a796e7
fallacies/1-reliable     refuted       availability availability             74f91ae2aceb64ef
fallacies/1-reliable-mended holds         -       -                        bac5bcb53cabdf54
fallacies/2-latency      refuted       availability availability             12d195a16dab7bb6
fallacies/2-latency-mended holds         -       -                        a3199d42eabe4f2f
fallacies/3-bandwidth    refuted       availability availability             09caea9e88dc6b9d
fallacies/3-bandwidth-mended holds         -       -                        b45681dd2f639f35
fallacies/4-secure       refuted       safety  linearizable             20a6f37791c87df8
fallacies/4-secure-mended holds         -       -                        9736e2fcbade337c
fallacies/5-topology     refuted       availability availability             91da1a740478701a
fallacies/5-topology-mended holds         -       -                        cf3dca80a5519a68
fallacies/6-administrator refuted       safety  stale_reads              df289278c4ec26c9
fallacies/6-administrator-mended holds         -       -                        adefdb21b950985d
fallacies/7-transport    refuted       availability availability             ed35b06f6362389a
fallacies/7-transport-mended holds         -       -                        c9a981c54426a680
fallacies/8-homogeneous  refuted       latency latency                  02be8e8bf12a4f57
fallacies/8-homogeneous-mended holds         -       -                        3be89b02d6cedba4
first/majority-lost      holds         -       -                        a7a3dcbaec1105e7
first/majority-register  holds         -       -                        eeacb4ce867105f1
first/one-node           holds         -       -                        8517bca3b4cfa870
first/read-write-back    refuted       safety  linearizable             f76853bbf42984dc
first/ten-requests       holds         -       -                        6c98018a380b39ac
first/unsynced           refuted       safety  linearizable,lost_writes 4cd9115aac796d56
outages/connection-limit refuted       availability availability             92be228f84266238
outages/connection-limit-pooler holds         -       -                        44da7e1a8a92829e
outages/dual-write       refuted       safety  agree                    b4ce76511973c44a
outages/dual-write-outbox holds         -       -                        1b018a4e9a603263
outages/health-checks    refuted       availability availability             93681abe47d3ffed
outages/health-checks-longer-timeout holds         -       -                        c00c2a6a30c017c4
outages/hot-shard        refuted       availability availability             f4df39ce61d2656b
outages/hot-shard-finer-keys holds         -       -                        d25fc1eed222bb1b
outages/lost-cache       refuted       availability availability             bd920720edba15b7
outages/lost-cache-read-only-misses holds         -       -                        81071475c7ea658b
outages/metadata-retries refuted       availability availability             2b4b8560800cdc0b
outages/metadata-retries-longer-timeout holds         -       -                        092ce62a2d983a27
outages/rebalances       refuted       latency lag:billing              ee881a1dd5337050
outages/rebalances-small-batches holds         -       -                        28ae362751ed85d5
outages/replica-lag      refuted       safety  session_guarantees       9b727e964b46b910
outages/replica-lag-own-writes holds         -       -                        6bd15fb9915d37b9
outages/two-primaries    refuted       safety  lost_writes,in_role      78d442d3a4edada5
outages/two-primaries-fenced holds         -       -                        d7f69b30a54e3359
outages/unfenced-lock    refuted       safety  lost_writes              4adc9752e7a82688
outages/unfenced-lock-tokens holds         -       -                        ce81d567dd22b05a
outages/unshipped-order  refuted       safety  agree                    4884eadb864a223e
outages/unshipped-order-refund holds         -       -                        0411d3a5d0c7dc42
papers/metastable-retries holds         -       -                        c5b5490dd35abc02
papers/partial-quorums   holds         -       -                        37cdffcfd53d32de
papers/raft-elections    holds         -       -                        ef2cb59bd3c2f4af
papers/redundant-requests holds         -       -                        2a8326a6e978204a
papers/tail-at-scale     holds         -       -                        0e0947773d12b91d
papers/two-choices       holds         -       -                        15e6b01b48d9fed3
patterns/acknowledged-too-early refuted       safety  lost_writes              2569527cc6d37994
patterns/adaptive-limit  holds         -       -                        959122033b59d9ba
patterns/adaptive-limit-misled refuted       availability availability             5ad4de418609340f
patterns/all-or-nothing  refuted       availability availability             42f431bd06a34cf6
patterns/batch-in-its-own-line holds         -       -                        d013441e65238a55
patterns/batch-in-the-way refuted       availability waited:orders            ae79fecd2c9da617
patterns/better-of-two   holds         -       -                        20dbd175771185ba
patterns/breaker-over-shards refuted       availability availability             cb4c0a5b2358d218
patterns/bulkhead        holds         -       -                        7f021460d42c45f8
patterns/bulkhead-too-small refuted       availability availability:buyers      9f86de5264b639e7
patterns/captured-while-down holds         -       -                        24ba09fea68092a7
patterns/circuit-breaker holds         -       -                        02eb28c180cfdaac
patterns/cold-cache      refuted       availability availability             0f387f11ef0e4c78
patterns/cold-cache-with-limit holds         -       -                        c143c18827939a84
patterns/controlled-delay holds         -       -                        037e450140d48334
patterns/crawler         refuted       availability availability:users       7f407510de6aeff7
patterns/cut-in-two      refuted       safety  age:readers              efad6bd29ef695ea
patterns/database-down   refuted       availability availability             a5c7298524c0f2ef
patterns/dead-letters    holds         -       -                        42ebd8b86fb1f35e
patterns/done-to-the-end holds         -       -                        c72a10b64618303e
patterns/endless-queue   refuted       availability availability             f00d19840a61e353
patterns/expire-apart    holds         -       -                        306700c8c795bede
patterns/expire-together refuted       latency latency                  20ed35fc0d611c18
patterns/fallback-inside-retry refuted       availability degraded:readers         867b487128f13e13
patterns/fallback-outside-retry holds         -       -                        2e2eebf0327b62dc
patterns/five-in-series  refuted       availability availability             fab6c51e7baeaa42
patterns/fresh-or-nothing refuted       availability availability:readers     4c7c7288eeef52ea
patterns/half-open-to-all refuted       availability availability             e0ba05b40c8bf0fb
patterns/hanging-dependency refuted       availability availability             d852ad6a05a99c42
patterns/hedge           holds         -       -                        51466576f183f965
patterns/hedge-budget    holds         -       -                        1efa22fb56225e25
patterns/hedge-overload  refuted       latency latency                  50997e6f9b22d28b
patterns/herd            refuted       latency latency                  741c6cc5c7506933
patterns/herd-let-in-slowly holds         -       -                        80c8b47734ee50d4
patterns/key-forgotten   refuted       safety  doubled:books            9e5600cd9ebe3894
patterns/key-remembered  holds         -       -                        cab82766cb49ace2
patterns/late-work       refuted       availability availability             bfd22fcd8f343af3
patterns/late-work-mended holds         -       -                        5494060baf8c7329
patterns/left-out-too-soon refuted       availability availability             8dcc532a3367d8ed
patterns/load-shedding   holds         -       -                        8e03ea58bb82a9da
patterns/mail-sent-once  holds         -       -                        12cbb188baac9302
patterns/mail-sent-twice refuted       safety  doubled                  057242e46e127b3c
patterns/metastable      refuted       availability availability             03e9fe296016f346
patterns/metastable-budget holds         -       -                        f4cb63948355af5e
patterns/newest-first    holds         -       -                        7567127c5da219f8
patterns/no-bulkhead     refuted       availability availability:readers     f3be71a5aaed8aee
patterns/no-price        holds         -       -                        5b67664afcf5e745
patterns/old-price       refuted       safety  age:buyers               3cc8b0c697160228
patterns/one-attempt     refuted       availability availability             9689efe68aab7bd1
patterns/one-service     holds         -       -                        fb212426eaa6791d
patterns/page-without-advice holds         -       -                        cfe290fac490b6cf
patterns/partial-in-time holds         -       -                        401a1b3de6e72472
patterns/poison-message  refuted       liveness lost_writes              58283667b874371a
patterns/price-put-back  refuted       safety  age:shop                 67b29d194e272f90
patterns/price-refused   holds         -       -                        4a7be53e9a67b67e
patterns/queue-on-one-node refuted       availability availability:shoppers    a4438ca9bcd372ad
patterns/queue-on-three-nodes holds         -       -                        9bd358f1c6d6713a
patterns/quick-to-fail   refuted       availability availability             a237df868f844b44
patterns/quick-to-fail-left-out holds         -       -                        d72bac59ecfdbfd0
patterns/rate-limit      holds         -       -                        a737db8be13e63a6
patterns/rate-limit-for-all refuted       availability availability:users       3580c17cb4587456
patterns/refusals-cost-work refuted       availability availability:people      297b054b8c471a7c
patterns/retries-at-each-layer refuted       availability availability,attempts:stock 71c1416955f7634b
patterns/retries-at-one-layer holds         -       -                        6dbc94da28624bb2
patterns/retry-inside-breaker holds         -       -                        4539e3ac7ebe3f2c
patterns/retry-outside-breaker refuted       availability availability             0317997541dc779b
patterns/rollout         refuted       availability availability             56a1e60936501067
patterns/rollout-taken-back holds         -       -                        d5f3974446014f2b
patterns/rush            refuted       availability availability             40810679f9f5e0a3
patterns/rush-without-advice holds         -       -                        c4beacd085898c48
patterns/scale-in-time   holds         -       -                        be639186d6857fb4
patterns/scale-steady    holds         -       -                        3cb2426c19a69661
patterns/scale-swings    refuted       availability availability             83d4cb6896ce2eeb
patterns/scale-too-late  refuted       availability availability             b0aad46a925657de
patterns/sent-twice      refuted       safety  linearizable             36fa33c9f28e02fa
patterns/sent-twice-applied-once holds         -       -                        58df914d769bfe9e
patterns/shards-without-breaker holds         -       -                        63efa6264fb71f07
patterns/shed-too-soon   refuted       availability availability             f51d724ea532e952
patterns/sick-replica    refuted       availability availability             028f317151de0cfd
patterns/sick-replica-left-out holds         -       -                        6088ac2baa2a394c
patterns/slow-replica    refuted       availability availability             92a301c663ebbfdd
patterns/slow-tail       refuted       latency latency                  704c92d03b91e84a
patterns/slower-than-usual refuted       availability availability,availability 165aee5e0bc45268
patterns/spike           refuted       availability availability             3ed45fb6fd198ec9
patterns/spike-with-backoff holds         -       -                        53ccbc70d599c904
patterns/stale-if-error  holds         -       -                        19f3a3509115ca36
patterns/stampede        refuted       availability availability             1a48df193db8421c
patterns/stampede-coalesced holds         -       -                        7228f6f16e02ba2c
patterns/three-attempts  holds         -       -                        6d949d5dde625a60
patterns/throttle        holds         -       -                        b65a260abd4a35b9
patterns/throttle-for-all refuted       availability availability:people      ddc288b9f12427e0
patterns/timeout-that-fits holds         -       -                        8f69f047a2c2b8cf
patterns/timeout-too-short refuted       availability availability:readers,wasted:stock 917d62fdff077089
patterns/told-at-once    refuted       safety  linearizable             f6f6cd0280c08122
patterns/told-by-notice  refuted       availability notified:buyers          bf425f5f2ab2a29b
patterns/told-when-asked-again holds         -       -                        88cc60ea3a2e4761
patterns/told-when-done  holds         -       -                        9e972a456c409f96
patterns/upgrade-readers-first holds         -       -                        8992c7dfde323b76
patterns/upgrade-writers-first refuted       safety  lost_writes              1b3b34df2b7f3ea5
patterns/view-from-events holds         -       -                        216e76849551c7c4
patterns/view-left-behind refuted       safety  age:readers              4458179d74103266
patterns/visibility-long-enough holds         -       -                        8b4f8caeec24f4fe
patterns/visibility-too-short refuted       safety  doubled                  99b0eab51d29fce4
patterns/whole-but-late  refuted       latency latency                  2f265724b0b64b3e
patterns/write-behind    refuted       safety  lost_writes              27217a9246f240dc
patterns/write-through   holds         -       -                        5754d538b5878832
products/etcd            holds         -       -                        e28eaefca2ff8567
products/etcd-lock       refuted       safety  lost_writes              ddb8970ad1bafb3d
products/haproxy         refuted       availability availability             26ea04b8c08b57f0
products/haproxy-maxconn holds         -       -                        1118cd28a82230a1
products/nginx           refuted       availability availability             9735483d8024dd26
products/nginx-limit-req refuted       availability availability             8b3e0c07b44b556a
products/postgresql      refuted       safety  age                      18ed61070b1e5ddc
products/postgresql-sync refuted       availability availability:reader      2da0fb3b2a96b904
products/rabbitmq        holds         -       -                        e0f995f545a9963d
products/redis-sentinel  refuted       safety  lost_writes              51ce009eadb939b1
raft/duplicate-append    refuted       safety  linearizable             331276745164e0ac
raft/figure-8            refuted       safety  invariants,linearizable  c8bca3477a386e75
raft/forgotten-vote      refuted       safety  invariants,linearizable  fd449a411e7e3045
raft/two-majorities      refuted       safety  invariants,stale_reads   e496ee68fca11f63
schedules/crash-point    holds         -       -                        262c93f069c88717
schedules/late-store     holds         -       -                        cbebe791c1865cba
soak/quorum              holds         -       -                        48edaf91eac32331
soak/raft                holds         -       -                        6bc0aadf0d960a07
soak/transactional       holds         -       -                        6bb7503de67b0877
systems/charge-refunded  holds         -       -                        b665570f35a4d4a3
systems/charge-without-shipment refuted       safety  agree                    6499488e3a698734
systems/compensation-overtakes refuted       safety  agree                    e487a7478dc456e1
systems/compensation-remembered holds         -       -                        20186ee990bb8127
systems/connections-budgeted holds         -       -                        01cd674798ccf520
systems/connections-exhausted refuted       availability availability             821229d2ef4e50c4
systems/deep-health-checks refuted       availability availability:visitors    4163dbc9307d743f
systems/jackson-network  holds         -       -                        f7865f1046d31851
systems/n-plus-one       refuted       latency latency                  3d673b57914433b8
systems/n-plus-one-batched holds         -       -                        9e1331d832c21624
systems/online-boutique  refuted       latency latency                  e319ac3afdf5bb86
systems/scale-out        refuted       availability availability             ea803754e241f731
systems/scale-up         holds         -       -                        4e04c18c8c8a8095
systems/shallow-health-checks holds         -       -                        9e3ec62766a60103
systems/social-network   refuted       availability availability:compose     7429656d1e780a16
systems/store-utilisation holds         -       -                        ce9c70617cf7c154
transactions/aborted-read refuted       safety  read_committed           63ff11b5264b040b
transactions/half-a-transaction refuted       safety  isolation                01e253923c879db2
transactions/lost-update refuted       safety  isolation                109700f3e13573c3
transactions/no-write-skew holds         -       -                        fb8ce566de24299c
transactions/snapshot    holds         -       -                        eef5381b87c60904
transactions/write-skew  refuted       safety  isolation                eef5381b87c60904
vacuous/idle-link        inconclusive  -       touched:idle             239dbbb6654bd875
";

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("scenarios")
}

/// Whether code without optimisation has time for a scenario: the patterns are about load.
fn is_played(name: &str) -> bool {
    !cfg!(debug_assertions) || !name.starts_with("patterns/")
}

/// The names of the files under `scenarios/`, sorted.
fn names() -> Vec<String> {
    let mut names = BTreeSet::new();
    let mut folders = vec![folder()];
    while let Some(inner) = folders.pop() {
        for entry in std::fs::read_dir(inner).expect("a folder") {
            let path = entry.expect("an entry").path();
            if path.is_dir() {
                folders.push(path);
            } else if path.extension().is_some_and(|extension| extension == "json") {
                let name = path.strip_prefix(folder()).expect("under scenarios/").with_extension("");
                names.insert(name.iter().map(|part| part.to_string_lossy()).collect::<Vec<_>>().join("/"));
            }
        }
    }
    names.into_iter().collect()
}

/// A bundled scenario with some of its values set.
fn scenario(name: &str, changes: &[(&str, &str)]) -> Scenario {
    let bytes = std::fs::read(folder().join(format!("{name}.json"))).expect("a bundled scenario");
    let document = Document::parse(name, &bytes).expect("JSON");
    let document = document.set_all(changes.iter().copied()).expect(name);
    Scenario::read(&document, &Registry::standard()).unwrap_or_else(|problems| panic!("{problems}"))
}

fn run(scenario: &Scenario, seed: u64) -> Run {
    scenario.run(RunOptions { seed, keep_trace: false }).expect("a run")
}

/// The checks that decide the verdict, or `-` if all hold.
fn deciding(run: &Run) -> String {
    let names: Vec<_> = run.checks.iter().filter(|check| check.verdict != Verdict::Holds).collect();
    let names: Vec<_> = names.iter().filter(|check| check.verdict == run.verdict).map(|check| &*check.name).collect();
    if names.is_empty() { "-".to_owned() } else { names.join(",") }
}

#[test]
fn every_scenario_keeps_its_verdict_and_its_digest() {
    let (mut names, next) = (names(), AtomicUsize::new(0));
    names.retain(|name| is_played(name));
    let play = || {
        let (mut lines, mut all) = (Vec::new(), Covered::default());
        while let Some(name) = names.get(next.fetch_add(1, Ordering::Relaxed)) {
            let scenario = scenario(name, &[]);
            let run = run(&scenario, scenario.seed);
            let audience = Audience { program: "partita", scenario: name, width: 80, colour: false, options: &[] };
            let told = outcome(&scenario, &run, &audience);
            let screen = format!("{}  [enter: the answer]\n{told}", opening(&scenario, scenario.seed, &audience));
            let height: usize = screen.lines().map(|line| line.chars().count().div_ceil(80).max(1)).sum();
            assert!(height <= 24, "the report of {name} has {height} lines:\n{screen}");
            // The next command changes something that is there, to something that may be there.
            let next = told.lines().find_map(|line| line.strip_prefix("change:")?.split_once(" --set-b "));
            if let Some((pointer, json)) = next.and_then(|(_, change)| change.trim_matches('\'').split_once('=')) {
                self::scenario(name, &[(pointer, json)]);
            }
            assert!(
                !scenario.question.is_empty() && !scenario.answer.is_empty(),
                "{name} asks something, and answers it"
            );
            let is_unfilled = |line: &str| line.contains('{') && !line.starts_with("change:");
            assert!(!told.lines().any(is_unfilled), "a figure of the answer of {name} is unknown: {told}");
            let coverable = scenario.coverable();
            for aspect in Aspect::ALL {
                let undeclared: Vec<_> = run.covered.of(aspect).difference(coverable.of(aspect)).collect();
                assert!(undeclared.is_empty(), "{name}: {undeclared:?}");
            }
            for figure in &run.figures {
                assert!(FigureSpec::all().any(|row| row.describes(figure)), "{name}: no row describes {figure:?}");
            }
            all.extend(&run.covered);
            let class = run.verdict.class().map_or("-", |class| class.name());
            let (verdict, checks, digest) = (run.verdict.name(), deciding(&run), run.digest().value());
            lines.push(format!("{name:<24} {verdict:<13} {class:<7} {checks:<24} {digest:016x}\n"));
        }
        (lines, all)
    };
    let parts = std::thread::scope(|scope| {
        let threads = [scope.spawn(play), scope.spawn(play)];
        threads.map(|thread| thread.join().expect("no panic"))
    });
    let (mut lines, mut all) = (Vec::new(), Covered::default());
    for (some, covered) in parts {
        lines.extend(some);
        all.extend(&covered);
    }
    // They are not idle.
    assert!(all.paths.len() >= 10 && all.hits.len() >= 30, "{all:#?}");
    lines.sort_unstable();
    let (found, expected) = (lines.concat(), EXPECTED.trim_start().split_inclusive('\n'));
    let expected: String = expected.filter(|line| line.split(' ').next().is_some_and(is_played)).collect();
    assert_eq!(found, expected, "if this is meant, the table is now:\n{found}");
}

#[test]
fn every_scenario_is_inside_the_binary() {
    let (mut stdout, mut stderr) = (Vec::new(), Vec::new());
    let arguments = ["partita", "list", "--all"].map(Into::into);
    assert_eq!(partita::cli::run_with(&Registry::standard(), arguments, &mut stdout, &mut stderr, false), 0);
    let stdout = String::from_utf8(stdout).expect("UTF-8");
    let mut listed: Vec<_> = stdout.lines().filter_map(|line| line.split_whitespace().next()).collect();
    listed.sort_unstable();
    assert_eq!(listed, names());
}

/// Turns one control after the other, in the file that the last one has left. Each stays there, and shows what was set.
fn turn_all(name: &str, end: fn(&Control) -> usize) {
    let read = |file: &Document| {
        let scenario =
            Scenario::read(file, &Registry::standard()).unwrap_or_else(|problems| panic!("{name}: {problems}"));
        scenario.controls
    };
    let text = std::fs::read(folder().join(format!("{name}.json"))).expect("a bundled scenario");
    let mut file = Document::parse(name, &text).expect("JSON");
    let mut controls = read(&file);
    let written =
        file.tree().pointer("/controls").map_or(0, |all| all.to_value().as_object().map_or(0, |all| all.len()));
    assert_eq!(controls.len(), written, "{name}: each of them fits");
    for place in 0..controls.len() {
        let chosen = &controls[place].settings[end(&controls[place])];
        let changed = file.set_all(controls[place].changes(end(&controls[place]))).expect(name);
        file = Document::parse(name, changed.source().text.as_bytes()).expect("JSON");
        let after = read(&file);
        assert_eq!(after.len(), controls.len(), "{name}");
        assert_eq!(&after[place].settings[after[place].now], chosen, "{name}: {}", after[place].title);
        controls = after;
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "needs --profile ci")]
fn every_control_changes_the_run() {
    let next = AtomicUsize::new(0);
    let all: Vec<_> = names().into_iter().map(|name| (scenario(&name, &[]), name)).collect();
    let turned = || {
        let mut idle = Vec::new();
        while let Some((file, name)) = all.get(next.fetch_add(1, Ordering::Relaxed)) {
            turn_all(name, |_| 0);
            turn_all(name, |control| control.settings.len() - 1);
            if file.controls.is_empty() {
                continue;
            }
            let digest = run(file, file.seed).digest().value();
            for control in &file.controls {
                let changed = scenario(name, &control.changes(control.far_end()).collect::<Vec<_>>());
                if run(&changed, file.seed).digest().value() == digest {
                    idle.push(format!("{name}: {}", control.title));
                }
            }
        }
        idle
    };
    let idle = std::thread::scope(|scope| {
        [scope.spawn(turned), scope.spawn(turned)].map(|thread| thread.join().expect("no panic")).concat()
    });
    assert!(idle.is_empty(), "these controls change nothing: {idle:#?}");
    assert!(all.iter().map(|(file, _)| file.controls.len()).sum::<usize>() > 100, "there are controls");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "needs --profile ci")]
fn the_majority_register_holds_whatever_the_seed() {
    let scenario = scenario("first/majority-register", &[]);
    for seed in 0..20 {
        let run = run(&scenario, seed);
        assert_eq!(run.verdict, Verdict::Holds, "seed {seed}: {}", deciding(&run));
    }
}

/// Each fallacy of distributed computing refutes the design that believes in it, and not the mended one, by no luck of a
/// seed; and both designs meet the same faults.
#[test]
#[cfg_attr(debug_assertions, ignore = "needs --profile ci")]
fn every_fallacy_refutes_the_naive_design_and_not_its_twin() {
    let naive: Vec<_> = names().into_iter().filter(|name| name.starts_with("fallacies/")).collect();
    let naive: Vec<_> = naive.iter().filter(|name| !name.ends_with("-mended")).collect();
    assert_eq!(naive.len(), 8);
    for name in naive {
        let twins = [scenario(name, &[]), scenario(&format!("{name}-mended"), &[])];
        assert_eq!(twins[0].resolved["faults"], twins[1].resolved["faults"], "{name}");
        for seed in 0..2 {
            let [verdict, mended] = [&twins[0], &twins[1]].map(|scenario| run(scenario, seed).verdict);
            assert!(matches!(verdict, Verdict::Refuted(_)), "{name}, seed {seed}: {verdict:?}");
            assert_eq!(mended, Verdict::Holds, "{name}-mended, seed {seed}");
        }
    }
}

/// With the safeguards that are left out, a scenario is refuted; with them, it is not.
#[test]
#[cfg_attr(debug_assertions, ignore = "needs --profile ci")]
fn every_safeguard_matters() {
    let mut shown = BTreeSet::new();
    let mut check = |name: &str, pointer: &str, without: &str, seed: u64, changes: &[(&str, &str)]| {
        shown.insert((pointer.rsplit('/').nth(1).expect("a kind").to_owned(), without.to_owned()));
        let verdict = |without: &str| {
            let changes: Vec<_> = changes.iter().copied().chain([(pointer, without)]).collect();
            run(&scenario(name, &changes), seed).verdict.name()
        };
        assert_eq!(verdict(&format!("[\"{without}\"]")), "refuted", "{name} without {without}");
        assert_ne!(verdict("[]"), "refuted", "{name} with {without}");
    };
    let single = "/services/store/single/without";
    let register = "/services/store/majority_register/without";
    check("first/unsynced", single, "sync_before_ack", 42, &[]);
    check("first/read-write-back", register, "read_write_back", 42, &[]);
    check("first/read-write-back", register, "quorum_query", 42, &[]);
    check(
        "first/majority-register",
        register,
        "sync_before_ack",
        42,
        &[
            ("/services/store/host", r#"{ "disk": { "sync": "200ms" } }"#),
            (
                "/faults",
                r#"[{ "id": "all", "crash": { "where": { "all": { "of": "store" } }, "at": "10s", "for": "1s", "silent": true, "disk_keeps": "nothing" } }]"#,
            ),
            ("/hypothesis", r#"{ "always": ["linearizable", { "lost_writes": { "at_most": 0 } }] }"#),
        ],
    );
    raft_safeguards(&mut check);
    transactional_safeguards(&mut check);
    let kind = |kind: &'static str| move |safeguard: &'static str| (kind.to_owned(), safeguard.to_owned());
    let all: BTreeSet<_> = SingleSafeguard::ALL
        .map(|safeguard| kind("single")(safeguard.name()))
        .into_iter()
        .chain(MajorityRegisterSafeguard::ALL.map(|safeguard| kind("majority_register")(safeguard.name())))
        .chain(RaftSafeguard::ALL.map(|safeguard| kind("raft")(safeguard.name())))
        .chain(TransactionalSafeguard::ALL.map(|safeguard| kind("transactional")(safeguard.name())))
        .collect();
    assert_eq!(shown, all, "the safeguards that are shown to matter, and all there are");
}

/// The figure of this name, of a client or of all.
fn figure(run: &Run, name: &str, subject: &Subject) -> Quantity {
    let is_it = |figure: &&Figure| figure.name == name && figure.subject == *subject;
    run.figures.iter().find(is_it).expect("measured").quantity
}

/// A read takes a round trip to the nearest other region, 2 * 38 ms or 2 * 87 ms, and a write, one operation of five,
/// takes two.
#[test]
fn consistency_costs_latency_without_a_partition() {
    let run = run(&scenario("cap/latency-without-partition", &[]), 42);
    let check = |client: &str, figure_name: &str, expected: u64| {
        let latency = figure(&run, figure_name, &Subject::Client(client.to_owned()));
        let Quantity::Time(latency) = latency else { panic!("{client}: {latency:?}") };
        let (least, most) = (Span::from_millis(expected - 5), Span::from_millis(expected + 15));
        assert!(least < latency && latency < most, "{client}: {latency}");
    };
    for (client, round_trip) in [("ireland", 76), ("virginia", 76), ("singapore", 174)] {
        check(client, "latency_p50", round_trip);
        check(client, "latency_p90", 2 * round_trip);
    }
}

/// The same load, seed and partition: one store refuses at the smaller side and is never wrong, the other answers every client.
#[test]
fn a_partition_costs_availability_or_freshness() {
    let during = |client: &str| Subject::ClientDuringFaults(client.to_owned());
    let store = Subject::Service("store".to_owned());
    let count = |run: &Run, name: &str| match figure(run, name, &store) {
        Quantity::Count(count) => count,
        other => panic!("{name}: {other:?}"),
    };
    let availability = |run: &Run, client: &str| match figure(run, "availability", &during(client)) {
        Quantity::Share(ppb) => ppb,
        other => panic!("{client}: {other:?}"),
    };
    let consistent = run(&scenario("cap/partition-raft", &[]), 42);
    assert_eq!(availability(&consistent, "left"), 0);
    assert!(availability(&consistent, "right") > 980_000_000);
    assert_eq!((count(&consistent, "stale_reads"), count(&consistent, "lost_writes")), (0, 0));
    let by_design = consistent.unavailable_by_design.iter().filter(|excused| **excused).count();
    assert!(by_design > 600, "{by_design}");
    let available = run(&scenario("cap/partition-quorum", &[]), 42);
    assert!(availability(&available, "left") > 990_000_000 && availability(&available, "right") > 990_000_000);
    assert!(count(&available, "stale_reads") > 300 && count(&available, "conflicting_reads") > 0);
    assert_eq!(count(&available, "lost_writes"), 0);
}

/// The hypothesis of the article holds for a patient client.
#[test]
fn a_patient_client_outlives_an_election() {
    let patient = [("/clients/shoppers/attempts", "100"), ("/clients/shoppers/backoff", "\"50ms\"")];
    let verdict = |changes: &[(&str, &str)]| run(&scenario("chaos/a-fifth-of-the-nodes", changes), 42).verdict;
    assert_eq!(verdict(&[]), Verdict::Refuted(Class::Availability));
    assert_eq!(verdict(&patient), Verdict::Holds);
}

/// A replica that was away stays behind until an operation reaches it; the final reads do.
#[test]
fn final_reads_reach_every_key_through_every_replica() {
    let text = r#"{
        "version": 1, "title": "One was away", "duration": "4s", "final_reads": true,
        "services": { "store": { "majority_register": { "replicas": 3 } } },
        "clients": { "shoppers": {
            "calls": "store", "arrivals": { "constant": "50/s" }, "operations": { "read": 1, "write": 2 },
            "keys": { "uniform": { "count": 20 } }
        } },
        "faults": [{ "id": "away", "partition": { "groups": [["store-2"], "rest"], "at": "1s" } }],
        "hypothesis": { "always": ["convergence", "linearizable"] }
    }"#;
    let read = |text: &str| Scenario::parse("away", text.as_bytes(), &Registry::standard()).expect("a scenario");
    let run_of = |text: &str| run(&read(text), 7);
    let converged = |run: &Run| figure(run, "converged_after", &Subject::Service("store".to_owned()));
    let without = run_of(&text.replace("\"final_reads\": true,", ""));
    assert_eq!((without.verdict, deciding(&without).as_str()), (Verdict::Refuted(Class::Safety), "convergence"));
    assert_eq!(converged(&without), Quantity::Never);

    let with = run_of(text);
    assert_eq!(with.verdict, Verdict::Holds, "{}", deciding(&with));
    let Quantity::Time(after) = converged(&with) else { panic!("{:?}", converged(&with)) };
    assert!(after >= Span::from_secs(1), "the reads begin when the run has settled: {after}");
    let history = with.history();
    assert_eq!(history.clients, ["shoppers", "final-reads:store"]);
    let (load, reads) = history.operations.split_at(without.history().operations.len());
    assert_eq!(load, without.history().operations);
    assert_eq!(with.metrics, without.metrics, "the load alone is measured");
    let keys: BTreeSet<_> = load.iter().map(|operation| operation.request.key()).collect();
    let of_key =
        |key| reads.iter().zip(&with.recording.contacts[load.len()..]).filter(move |(o, _)| o.request.key() == key);
    for &key in &keys {
        assert!(
            of_key(key).all(|(read, _)| read.client == 1 && read.request.is_read() && read.outcome.is_answered())
        );
        let asked: BTreeSet<_> = of_key(key).flat_map(|(_, contacts)| contacts).collect();
        assert_eq!((of_key(key).count(), asked.len()), (3, 3), "{key:?}");
    }
    assert_eq!((reads.len(), with.final_reads), (3 * keys.len(), 3 * keys.len()));
    let sessions: BTreeSet<_> = load.iter().map(|operation| operation.session).collect();
    assert!(reads.iter().all(|read| !sessions.contains(&read.session)), "sessions are unique in the whole history");

    let replay = scripted(&with).to_string();
    assert_eq!(run_of(&replay).digest().value(), with.digest().value());
}

/// Checks a scenario without a safeguard, and with it: name, pointer, safeguard, seed, changes.
type CheckSafeguard<'a> = &'a mut dyn FnMut(&str, &str, &str, u64, &[(&str, &str)]);

fn raft_safeguards(check: CheckSafeguard<'_>) {
    let without = "/services/store/raft/without";
    check("raft/forgotten-vote", without, "persist_vote", 2, &[]);
    check("raft/figure-8", without, "commit_only_own_term", 2, &[]);
    check("raft/duplicate-append", without, "session_deduplication", 42, &[]);
    check("raft/two-majorities", without, "single_server_change", 42, &[]);
    let lease = "clocks/lease-and-drift";
    let reads = |how| ("/services/store/raft/reads", how);
    check(lease, without, "lease_clock_bound", 42, &[reads(r#"{ "lease": { "clock_drift_bound": "65%" } }"#)]);
    let patient = ("/services/store/raft/check_quorum", "false");
    check(lease, without, "read_index_confirmation", 42, &[reads(r#""read_index""#), patient]);
    let power = r#"[{ "id": "power", "crash": { "where": { "all": { "of": "store" } }, "at": "5s", "for": "500ms", "silent": true, "disk_keeps": "nothing" } }]"#;
    check(lease, without, "persist_log", 42, &[reads(r#""log""#), ("/faults", power)]);
    let away = r#"[{ "id": "away", "partition": { "groups": [["store-0"], ["store-1", "store-2"]], "at": "4s", "for": "3s" } }]"#;
    let forward = ("/services/store/raft/pre_vote", "false");
    check(lease, without, "election_restriction", 42, &[reads(r#""log""#), patient, forward, ("/faults", away)]);
}

fn transactional_safeguards(check: CheckSafeguard<'_>) {
    let without = "/services/store/transactional/without";
    check("transactions/half-a-transaction", without, "durable_decision", 42, &[]);
    check("transactions/half-a-transaction", without, "durable_prepare", 42, &[]);
    check("transactions/snapshot", without, "wait_for_prepared", 42, &[]);
    check("transactions/snapshot", without, "first_committer_wins", 42, &[]);
    check("transactions/no-write-skew", without, "read_validation", 42, &[]);
}

/// Two services whose clients use the same keys share nothing: each is judged by its own history.
#[test]
fn services_are_judged_apart() {
    let text = r#"{
        "version": 1, "title": "Two registers", "duration": "10s",
        "services": {
            "one": { "majority_register": {} },
            "two": { "single": { "sync": "never" } }
        },
        "clients": {
            "first": { "calls": "one", "arrivals": { "poisson": "50/s" }, "operations": { "read": 1, "write": 1 } },
            "second": {
                "calls": "two", "arrivals": { "poisson": "50/s" }, "operations": { "read": 1, "write": 1 },
                "keys": { "uniform": { "count": 20 } }
            }
        },
        "faults": [{ "id": "power", "restart": { "where": ["two-0"], "at": "5s", "disk_keeps": "nothing" } }],
        "hypothesis": { "always": ["linearizable", { "stale_reads": { "at_most": 0 } }] }
    }"#;
    let scenario = Scenario::parse("two", text.as_bytes(), &Registry::standard()).expect("a scenario");
    let run = run(&scenario, 1);
    let verdict = |name: &str| run.checks.iter().find(|check| check.name == name).expect(name).verdict;
    assert_eq!(verdict("linearizable:one"), Verdict::Holds);
    assert_eq!(verdict("stale_reads:one"), Verdict::Holds);
    assert_eq!(verdict("linearizable:two"), Verdict::Refuted(Class::Safety));
    let refuted = run.checks.iter().find(|check| check.name == "linearizable:two").expect("judged");
    let clients = refuted.operations.iter().map(|&index| run.history().operations[index].client);
    assert!(clients.collect::<Vec<_>>().iter().all(|&client| client == 1), "the operations are the second client's");
}
