//! The examples of real processes, which `partita new --from processes/NAME` writes with their programs.

use std::collections::BTreeSet;

/// The start of their names on the command line.
pub(super) const PREFIX: &str = "processes/";

pub(super) const PROGRAMS: &str = "programs";

#[derive(Clone, Copy)]
pub(super) struct ExampleFile {
    /// Its path below `examples/processes`.
    pub(super) path: &'static str,
    pub(super) text: &'static str,
}

macro_rules! files {
    ($($path:literal),+ $(,)?) => {
        &[$(ExampleFile { path: $path, text: include_str!(concat!("../../examples/processes/", $path)) }),+]
    };
}

const FILES: &[ExampleFile] = files![
    "arq.json",
    "bdb-close.json",
    "bdb-commit.json",
    "beanstalkd-clock.json",
    "beanstalkd-compaction.json",
    "beanstalkd-rotation.json",
    "cap.json",
    "etcd.json",
    "fsync.json",
    "isolation.json",
    "jetstream.json",
    "leveldb-current.json",
    "lock.json",
    "maelstrom.json",
    "mosquitto-full-disk.json",
    "promotion.json",
    "sentinel.json",
    "shop.json",
    "web.json",
    "programs/arq/client",
    "programs/arq/run",
    "programs/bdb/client",
    "programs/bdb/run",
    "programs/beanstalkd/client",
    "programs/beanstalkd/run",
    "programs/embedded.py",
    "programs/etcd/client",
    "programs/etcd/ready",
    "programs/etcd/run",
    "programs/leveldb/client",
    "programs/leveldb/run",
    "programs/lines.py",
    "programs/lock/client",
    "programs/lock/run",
    "programs/maelstrom-kv/run",
    "programs/maelstrom/checks/not-overcounted",
    "programs/maelstrom/client",
    "programs/maelstrom/nodes/broadcast.py",
    "programs/maelstrom/ready",
    "programs/maelstrom/run",
    "programs/maelstrom/wire.py",
    "programs/mariadb/client",
    "programs/mariadb/ready",
    "programs/mariadb/run",
    "programs/mariadb/setup",
    "programs/mosquitto/client",
    "programs/mosquitto/run",
    "programs/mosquitto/setup",
    "programs/nats/client",
    "programs/nats/jetstream.py",
    "programs/nats/ready",
    "programs/nats/run",
    "programs/postgres/checks/not-oversold",
    "programs/postgres/ready",
    "programs/postgres/run",
    "programs/postgres/setup",
    "programs/redis/client",
    "programs/redis/ready",
    "programs/redis/run",
    "programs/redis/setup",
    "programs/shop/app.py",
    "programs/shop/client",
    "programs/shop/ready",
    "programs/shop/run",
    "programs/standby/client",
    "programs/standby/ready",
    "programs/standby/run",
    "programs/standby/setup",
    "programs/store/client",
    "programs/store/run",
    "programs/suite/.env",
    "programs/suite/run",
    "programs/suite/test_notes.py",
    "programs/suite/tests/all",
    "programs/web-db/ready",
    "programs/web-db/run",
    "programs/web-db/setup",
    "programs/web/.env",
    "programs/web/app.py",
    "programs/web/ready",
    "programs/web/run",
];

impl ExampleFile {
    /// Returns the program to which it belongs, or its own name if several programs share it.
    fn owner(&self) -> Option<&'static str> {
        self.path.strip_prefix(PROGRAMS)?.split('/').nth(1)
    }

    /// Whether it names a program, starts one of that program's scripts, or imports a shared module.
    fn needs(&self, owner: &str) -> bool {
        let mentions = match owner.strip_suffix(".py") {
            Some(module) => vec![format!("from {module} import")],
            None => vec![format!("\"program\": \"{owner}\""), format!("$PROGRAMS/{owner}/")],
        };
        mentions.iter().any(|mention| self.text.contains(mention))
    }
}

pub(super) fn names() -> Vec<String> {
    let scenarios = FILES.iter().filter(|file| file.owner().is_none());
    scenarios.filter_map(|file| Some(format!("{PREFIX}{}", file.path.strip_suffix(".json")?))).collect()
}

/// Returns the scenario of an example, and the files of all programs that it needs.
pub(super) fn find(name: &str) -> Option<(ExampleFile, Vec<ExampleFile>)> {
    let stem = name.strip_prefix(PREFIX)?;
    let path = format!("{}.json", stem.strip_suffix(".json").unwrap_or(stem));
    let scenario = *FILES.iter().find(|file| file.path == path)?;

    let mut owners = BTreeSet::new();
    let mut unread = vec![scenario];
    while let Some(user) = unread.pop() {
        for owner in FILES.iter().filter_map(ExampleFile::owner) {
            if user.needs(owner) && owners.insert(owner) {
                unread.extend(FILES.iter().filter(|file| file.owner() == Some(owner)));
            }
        }
    }

    let needed = FILES.iter().filter(|file| file.owner().is_some_and(|owner| owners.contains(owner)));
    Some((scenario, needed.copied().collect()))
}
