//! Fingerprints of the things on which the repeat of a run depends. They explain a changed digest, and grant nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::hash::{Hash, Hasher};
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use partita_kernel::{StableHasher, stable_hash};

use crate::lock;

/// The fingerprint of a program ignores the files beyond this number, such as most of a `node_modules`.
const MOST_FILES: usize = 2_000;

/// The hashes of the files that have been read so far.
#[derive(Debug, Default)]
pub(crate) struct Fingerprints(Mutex<BTreeMap<PathBuf, u64>>);

impl Fingerprints {
    /// Returns a name and a fingerprint for the computer, the folder of programs, and each executable of the host.
    pub(crate) fn describe(&self, folder: &Path, executables: &BTreeSet<String>) -> Vec<(String, String)> {
        let mut hashes = vec![("the folder of programs".to_owned(), self.of_folder(folder))];
        let of_host = executables.iter().filter(|path| !path.starts_with("/partita/"));
        hashes.extend(of_host.map(|path| (path.clone(), self.of_file(path.as_ref()))));

        let hashes = hashes.into_iter().map(|(name, hash)| (name, format!("{hash:016x}")));
        describe_computer().into_iter().chain(hashes).collect()
    }

    fn of_file(&self, path: &Path) -> u64 {
        *lock(&self.0).entry(path.to_owned()).or_insert_with(|| hash_content(path).unwrap_or(0))
    }

    fn of_folder(&self, root: &Path) -> u64 {
        let mut hasher = StableHasher::new();
        let mut unvisited = BTreeSet::from([root.to_owned()]);
        for _ in 0..MOST_FILES {
            let Some(path) = unvisited.pop_first() else { break };
            if path.is_file() {
                (path.strip_prefix(root).ok().and_then(Path::to_str), self.of_file(&path)).hash(&mut hasher);
            } else if path == root || !path.is_symlink() {
                unvisited.extend(fs::read_dir(&path).into_iter().flatten().flatten().map(|entry| entry.path()));
            }
        }
        hasher.finish()
    }
}

fn hash_content(path: &Path) -> std::io::Result<u64> {
    let mut reader = BufReader::with_capacity(1 << 20, File::open(path)?);
    let mut hash = 0;
    loop {
        let block = reader.fill_buf()?;
        if block.is_empty() {
            return Ok(hash);
        }
        hash = stable_hash(&(hash, block));
        let length = block.len();
        reader.consume(length);
    }
}

fn describe_computer() -> [(String, String); 2] {
    let kernel = fs::read_to_string("/proc/sys/kernel/osrelease").unwrap_or_default();
    let lines =
        File::open("/proc/cpuinfo").into_iter().flat_map(|file| BufReader::new(file).lines().map_while(Result::ok));
    let processor =
        lines.filter_map(|line| Some(line.strip_prefix("model name")?.split_once(": ")?.1.to_owned())).next();
    [("the kernel".to_owned(), kernel.trim().to_owned()), ("the processor".to_owned(), processor.unwrap_or_default())]
}
