//! The parts of a scenario file, as written.

use serde_json::json;

use partita_host::{Limits, PrioritySettings};
use partita_kernel::Span;
use partita_store::RarePoint;

use crate::format::chaos::{WrittenChaos, chaos};
use crate::format::clients::client;
use crate::format::controls::{WrittenControls, controls};
use crate::format::expected_verdict::read_expected_verdict;
use crate::format::faults::{WrittenFault, faults};
use crate::format::grid::{WrittenGrid, grid};
use crate::format::heal::read_heal;
use crate::format::hypothesis::hypothesis;
use crate::format::machine::machine;
use crate::format::nemesis::{WrittenNemesis, nemeses};
use crate::format::network::{Hosts, NetworkSpec, empty, hosts, network};
use crate::format::points::WrittenPoint;
use crate::format::scale::scale;
use crate::format::scheduling::scheduling;
use crate::format::shards::in_shards;
use crate::format::tcp::{TCP, transport};
use crate::format::{extends, found_in, parameters, points};
use crate::model::client::WrittenClient;
use crate::model::expected_verdict::ExpectedVerdict;
use crate::model::faults::Heal;
use crate::model::hypothesis::Hypothesis;
use crate::model::registry::{Registry, Services};
use crate::model::revision::REVISION;
use crate::model::scenario::SETTLE_IS_DEADLINE;
use crate::model::service::{OperatingRules, WrittenService};
use crate::reader::input::{
    Fields, Kind, Part, Role, Shape, Spanned, Tuning, anything, boolean, count, duration, list, map, name, object,
    one_of, positive_duration, size, text,
};

/// The version of the format.
pub const VERSION: u32 = 1;

/// The parts of a file, as written. A part with problems is missing, or reads as its default: the file is refused
/// anyway, and the names in the rest can still be checked.
pub(crate) struct WrittenFile {
    pub(crate) title: String,
    pub(crate) story: String,
    pub(crate) question: String,
    pub(crate) answer: String,
    pub(crate) seed: u64,
    pub(crate) warm_up: Span,
    pub(crate) duration: Span,
    pub(crate) settle: Span,
    pub(crate) settle_is_deadline: bool,
    pub(crate) final_reads: Option<bool>,
    pub(crate) shuffle_ties: bool,
    pub(crate) priorities: Option<PrioritySettings>,
    pub(crate) heal: Heal,
    pub(crate) limits: Limits,
    pub(crate) memory_limit: Option<u64>,
    pub(crate) hosts: Option<Hosts>,
    pub(crate) network: NetworkSpec,
    pub(crate) services: Option<Vec<(Spanned<String>, Option<WrittenService>)>>,
    pub(crate) clients: Option<Vec<(Spanned<String>, Option<WrittenClient>)>>,
    pub(crate) breaks: Breaks,
    pub(crate) hypothesis: Hypothesis,
    pub(crate) only_measures: bool,
    pub(crate) expected_verdict: ExpectedVerdict,
    pub(crate) grid: Option<WrittenGrid>,
    pub(crate) controls: WrittenControls,
}

/// The parts of a file that inject faults, as written.
pub(crate) struct Breaks {
    pub(crate) faults: Vec<WrittenFault>,
    pub(crate) nemeses: Vec<(Spanned<String>, Option<WrittenNemesis>)>,
    pub(crate) mutes_neutral_faults: bool,
    pub(crate) chaos: WrittenChaos,
    pub(crate) points: Vec<(Spanned<String>, WrittenPoint)>,
}

pub(crate) const MUTE_NEUTRAL_FAULTS: &str = "mute_neutral_faults";

pub(crate) fn file(registry: &Registry) -> Shape<WrittenFile> {
    let registry = registry.clone();
    object(move |fields| read(fields, &registry))
}

/// Reads the kind of a service. A file alone cannot start processes, so that kind exists only after the user has agreed.
fn kind_of_service<T: 'static>(fields: &mut Fields<'_>, kinds: &[Kind<T>]) -> Option<T> {
    const PROCESS: &str = "process";
    if !fields.has(PROCESS) || kinds.iter().any(|kind| kind.name == PROCESS) {
        return fields.kind_among("service", kinds);
    }

    fields.maybe(PROCESS, "Real processes.", anything());
    fields.refuse(
        PROCESS,
        "this service starts real processes, so the command needs `--programs DIR`. That flag runs the scripts in the folder DIR",
    );
    None
}

fn read(fields: &mut Fields<'_>, registry: &Registry) -> Option<WrittenFile> {
    let kinds = registry.kinds();
    let of_services = kinds.clone();
    let service = object(move |fields| {
        let what = kind_of_service(fields, &of_services);
        let host =
            fields.optional("host", "The machines of its replicas, all alike.", machine().part(Part::Host), empty());
        let team =
            fields.maybe("team", "The team that runs it; `partita topology` lists the calls between teams.", text());
        let callers = fields.maybe(
            "callers",
            "The clients and services that may call it; requests of others are refused. By default all may.",
            list(name().spanned()),
        );
        let scale = fields.maybe(
            "scale",
            "Lets the number of replicas follow the load, up to `replicas`; only for a `handler`. A client with a \
             driver keeps to the replicas that it knows.",
            object(scale).spanned().tuned(Tuning::NeverAdded),
        );
        let tcp_backoff = fields.maybe(
            "tcp_backoff",
            "Lets a link between its replicas that has lost a message in a cut stay down until TCP's next retransmission: after \
             200 ms, and then at doubling intervals. By default a link works again as soon as its cut ends.",
            object(tcp_backoff).tuned(Tuning::NeverAdded),
        );

        let tcp = fields.maybe(
            TCP,
            "The connections to it; by default those of `network`. TCP resends a lost request or answer after 200 ms plus a round \
             trip, and then at doubling intervals. With `false`, calls are datagrams, and a lost one stays lost.",
            transport(),
        );
        let external = fields.maybe(
            "external",
            "Whether others run it, as a payment provider does. A review lets it fail only as a whole, and no repair changes it \
             or the balancing of calls to it. A run ignores this.",
            boolean().tuned(Tuning::Fixed),
        );
        let what = in_shards(fields, what);
        Some((
            what?,
            host?,
            OperatingRules {
                team: team?,
                is_external: external?.unwrap_or_default(),
                callers: callers?,
                scale: scale?,
                tcp_backoff: tcp_backoff?,
                tcp: tcp?.flatten(),
            },
        ))
    });
    let schema = fields.maybe("$schema", "The location of the JSON Schema, for editors.", text());
    let version =
        fields.required("version", "The version of this format.", count(VERSION..=VERSION).role(Role::Other));
    fields.maybe(
        REVISION,
        "The revision of the simulation that has generated this file. Partita writes it, so that a later release keeps the \
         defaults of this one. A hand-written file needs none.",
        count(1..=u32::MAX).role(Role::Other),
    );
    let title = fields.required("title", "One line about the scenario.", text());
    extends::declare(fields);
    let story = fields.optional("story", "Background, and what to expect.", text().role(Role::Text), "");
    let question = fields.optional(
        "question",
        "What to predict before the run; the report begins with it.",
        text().role(Role::Text),
        "",
    );
    let answer = fields.optional(
        "answer",
        "The answer to `question`, shown when a reader asks for it.",
        text().role(Role::Text),
        "",
    );
    let seed = fields.optional(
        "seed",
        "Determines every random choice; `--seed` overrides it.",
        count(0..=u64::MAX).role(Role::Other),
        1,
    );
    let warm_up = fields.optional(
        "warm_up",
        "Operations due before this time are in the history but count in no figure of availability, latency or load; less than `duration`.",
        duration().role(Role::Instant),
        "0s",
    );
    let length = fields.required(
        "duration",
        "The time during which operations start, warm-up included.",
        positive_duration().role(Role::Instant),
    );
    let settle = fields.optional(
        "settle",
        "How long the run is recorded after the last operation has ended and faults have healed. If you write it, it is also \
         the deadline by which writes have to reach their stores, and replicas have to agree.",
        duration().role(Role::Objective),
        "1s",
    );
    let settle_is_deadline = read_settle_is_deadline(fields);
    let final_reads = fields.maybe(
        "final_reads",
        "Whether the run then reads every key once through every replica, and settles again. By default it does so if a store shows \
         no objects, as real processes do. With a `script`, another check has to need the reads.",
        boolean(),
    );
    let ties = fields.optional(
        "ties",
        "The order of events of one class at one instant.",
        one_of([("first_in_first_out", false), ("shuffled", true)]),
        "first_in_first_out",
    );
    let priorities = fields.maybe(
        "scheduling",
        "Extra delays of messages that make rare schedules likely.",
        scheduling().role(Role::Chance),
    );
    let heal = read_heal(fields);
    let limits = fields.optional("limits", "The limits at which a run is aborted.", object(limits), empty());
    let (limits, memory_limit) = limits.unwrap_or_default();
    let hosts = fields.optional("hosts", "Zones, and the placement of services in them.", hosts(), empty());
    let network = fields.optional("network", "The behaviour of links.", network(), empty());
    let services = fields.required(
        "services",
        "The services, by name; at least one.",
        map(service.part(Part::Service).lenient()),
    );
    let clients = fields.optional(
        "clients",
        "The clients of the services, by name.",
        map(client(&registry.policies).part(Part::Client).lenient()),
        empty(),
    );
    let breaks = breaks(fields, kinds, &points::all(registry.rare_points().map(|(_, points)| points)));
    let hypothesis = fields.optional(
        "hypothesis",
        "The expectations on which the verdict rests.",
        hypothesis(registry.expectations()).role(Role::Objective),
        empty(),
    );
    let only_measures = fields.maybe(
        "only_measures",
        "Whether the scenario has no hypothesis on purpose, so that its absence does not make the run inconclusive.",
        boolean(),
    );
    let only_measures = only_measures == Some(Some(true));
    if only_measures && hypothesis.as_ref().is_some_and(|hypothesis| !hypothesis.clauses().is_empty()) {
        fields.refuse("only_measures", "this scenario has expectations: remove either them or this field");
    }
    let expected_verdict = read_expected_verdict(fields);
    let variants = parameters::declare(fields);
    let grid = fields.maybe("sweep", "The values and seeds of `partita sweep`; `partita run` ignores them.", grid());
    let controls =
        fields.maybe("controls", "The controls that a reader can adjust, by title; a run ignores them.", controls());
    found_in::declare(fields);
    if let (Some(warm_up), Some(length)) = (warm_up, length)
        && warm_up >= length
    {
        fields.refuse("warm_up", format!("the warm-up ({warm_up}) must be shorter than the duration ({length})"));
    }
    if services.as_ref().is_some_and(Vec::is_empty) {
        fields.refuse("services", "a scenario needs a service");
    }
    if let (Some(Heal::Nothing), Some(hypothesis)) = (heal, &hypothesis)
        && let Some(clause) = hypothesis.clauses().iter().find(|clause| clause.what.needs.healing)
    {
        let says = format!("\"{}\" can be judged only after faults have healed", clause.what.name);
        fields.refuse("heal", says);
    }
    // `$schema` and `version` are only validated; their values are not used.
    drop((schema, version));
    Some(WrittenFile {
        title: title.unwrap_or_default(),
        story: story.unwrap_or_default(),
        question: question.unwrap_or_default(),
        answer: answer.unwrap_or_default(),
        seed: seed.unwrap_or_default(),
        warm_up: warm_up.unwrap_or_default(),
        duration: length.unwrap_or(Span::MAX),
        settle: settle.unwrap_or_default(),
        settle_is_deadline,
        final_reads: final_reads.flatten(),
        shuffle_ties: ties.unwrap_or_default(),
        priorities: priorities.flatten(),
        heal: heal.unwrap_or_default(),
        limits,
        memory_limit,
        hosts,
        network: network.unwrap_or_default(),
        services,
        clients,
        breaks,
        hypothesis: hypothesis.unwrap_or_default(),
        only_measures,
        expected_verdict,
        grid: WrittenGrid::with_variants(grid.flatten(), variants),
        controls: controls.flatten().unwrap_or_default(),
    })
}

fn breaks(fields: &mut Fields<'_>, services: Services, known: &[RarePoint]) -> Breaks {
    let faults = fields.optional("faults", "The faults of the run.", faults(services.clone()), json!([]));
    let nemeses = fields.optional("nemesis", "Generators of faults, by name.", nemeses(services), empty());
    let mutes_neutral_faults = fields.maybe(
        MUTE_NEUTRAL_FAULTS,
        "Whether a fault of a neutral strength, such as a delay of zero or a factor of 1, runs as a `muted` fault. By default it is a \
         mistake. `sweep`, `compare` and `tolerate` set this field if a varied value makes a fault neutral.",
        boolean().role(Role::Other),
    );
    let chaos = chaos(fields);
    let points = fields.optional(
        "maybe",
        "Points in the nodes' code that are switched on, by name, each with a ratio: the share of the passes in \
         which the rare behaviour occurs.",
        points::points(known),
        empty(),
    );
    Breaks {
        faults: faults.unwrap_or_default().into_iter().flatten().collect(),
        nemeses: nemeses.unwrap_or_default(),
        mutes_neutral_faults: mutes_neutral_faults.flatten().unwrap_or_default(),
        chaos,
        points: points.unwrap_or_default(),
    }
}

fn limits(fields: &mut Fields<'_>) -> Option<(Limits, Option<u64>)> {
    let default = Limits::default();
    let events = fields.optional(
        "events",
        "Events in the whole run; with more it is inconclusive.",
        count(1..=1 << 36).role(Role::Other),
        default.events,
    );
    let at_once = fields.optional(
        "events_at_one_instant",
        "Events at one instant; more are an endless loop, which refutes the run.",
        count(1..=1 << 36).role(Role::Other),
        default.events_at_one_instant,
    );
    let memory = fields.maybe(
        "memory",
        "The estimated memory of one run; with more it is inconclusive. By default 8GB, and 3GB in the playground.",
        size(),
    );
    Some((Limits { events: events?, events_at_one_instant: at_once? }, memory?))
}

/// Reads the silence after which replicas try a new connection; [`Span::MAX`] if they never do.
fn tcp_backoff(fields: &mut Fields<'_>) -> Option<Span> {
    let reconnect_after = fields.maybe(
        "reconnect_after",
        "The silence after which a new connection is tried: at once, after 1 s, and then at doubling intervals. By default never.",
        positive_duration().role(Role::Reaction),
    );
    Some(reconnect_after?.unwrap_or(Span::MAX))
}

fn read_settle_is_deadline(fields: &mut Fields<'_>) -> bool {
    let written = fields.maybe(
        SETTLE_IS_DEADLINE,
        "Whether `settle` is a deadline; by default, whether the file has a `settle`. Partita writes it into the files that it generates.",
        boolean().role(Role::Other),
    );
    written.flatten().unwrap_or_else(|| fields.has("settle"))
}
