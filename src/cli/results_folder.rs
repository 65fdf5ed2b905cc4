//! The folder of `--out`: locked and checked before the work, and updated only when the new results are whole.
//!
//! New results are first written to a hidden staging folder. Then the old document is removed, the files are moved into place, and
//! the new document comes last. So a full disk leaves the old results, and a folder with a document never mixes two results.
//!
//! The files of a folder follow from its document. A list would be simpler, but the folders of earlier releases have
//! none.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use partita_explore::origin::{Origin, checksum};

use super::layout::{self, Layout, RESOLVED, Stored};
use super::lock::Lock;
use super::output::{CommandError, Output};
use super::protection::{self, Valuable};
use super::{backups, inputs, writing};
use crate::property::write_buffered;

const FLAG: &str = "--out";

/// A results folder that this command has locked.
pub(super) struct ResultsFolder {
    pub(super) path: PathBuf,
    pub(super) layout: Layout,
    /// The results that the new ones replace.
    pub(super) earlier: Stored,
    _lock: Lock,
    /// This field is dropped after the lock, whose file is in the folder.
    _created: CreatedFolders,
}

/// The folders that a command has created, the deepest first. Those that are still empty at its end are removed.
struct CreatedFolders(Vec<PathBuf>);

impl Drop for CreatedFolders {
    fn drop(&mut self) {
        let _ = self.0.iter().try_for_each(fs::remove_dir);
    }
}

impl ResultsFolder {
    /// Creates and locks a folder, and refuses it if the results would replace an input or a file that Partita did not write.
    ///
    /// The stored scenario may be an input if the command `keeps_scenario`, that is, runs it unchanged. It is then left alone.
    pub(super) fn open(
        path: &Path,
        layout: Layout,
        keeps_scenario: bool,
        output: &mut Output<'_>,
    ) -> Result<Self, CommandError> {
        protection::check_name(FLAG, path)?;
        let missing = path.ancestors().take_while(|it| !it.as_os_str().is_empty() && !it.exists());
        let created = CreatedFolders(missing.map(Path::to_owned).collect());
        writing::create_folder(path)?;
        let lock = Lock::take(path, layout.document(), output)?;
        let earlier = Stored::read(path, layout.document());
        let mut folder = Self { path: path.to_owned(), layout, earlier, _lock: lock, _created: created };
        let found = folder.layout.found_in(path);
        if folder.hidden("moving").exists() {
            // A command was killed while it moved its files into place. It had checked these names.
            folder.earlier.files.extend(found.iter().cloned());
        }
        found.union(&folder.earlier.files).try_for_each(|name| folder.check_replaceable(name, keeps_scenario))?;
        folder.layout.subfolders().iter().try_for_each(|name| folder.check_subfolder(name))?;
        writing::probe(&path.join(folder.layout.document()))?;
        Ok(folder)
    }

    fn check_replaceable(&self, name: &str, keeps_scenario: bool) -> Result<(), CommandError> {
        let (path, is_ours) = (self.path.join(name), self.earlier.files.contains(name));
        if !(is_ours && keeps_scenario && name == RESOLVED) {
            protection::check_not_input(FLAG, &path)?;
        }
        protection::check_not_printed_to(FLAG, &path)?;

        // An edited finding outlives the index that listed it.
        let is_kept_finding = matches!(self.layout, Layout::Review) && backups::is_failure(&path);
        if is_ours && !path.is_dir() || is_kept_finding {
            return Ok(());
        }
        Err(protection::refusal(
            FLAG,
            &path,
            Valuable::of(&path).map_or("Partita did not write", Valuable::description),
        ))
    }

    /// Refuses a file in the place of a subfolder that the command needs.
    pub(super) fn check_subfolder(&self, name: &str) -> Result<(), CommandError> {
        let path = self.path.join(name);
        if path.symlink_metadata().is_ok() && !path.is_dir() {
            return Err(protection::refusal(FLAG, &path, "is not a folder"));
        }
        Ok(())
    }

    /// Returns the path of the staging folder, `partial`, or of the marker that exists while files are moved, `moving`.
    fn hidden(&self, state: &str) -> PathBuf {
        self.path.join(format!(".partita-{}.{state}", self.layout.document()))
    }

    /// Replaces the earlier results by those that `write` stages, and returns whether it did. An error goes to `output`.
    ///
    /// The partial results of a command that `is_interrupted` do not replace whole ones.
    pub(super) fn replace(
        &self,
        is_interrupted: bool,
        output: &mut Output<'_>,
        write: impl FnOnce(&mut Staging<'_>) -> Result<(), CommandError>,
    ) -> bool {
        if is_interrupted && self.earlier.is_whole {
            output.hint(&format!(
                "{} keeps its earlier results, because the new ones are not whole",
                self.path.display()
            ));
            return false;
        }
        let mut staging = Staging { folder: self, path: self.hidden("partial"), names: BTreeSet::new() };
        // A command that was killed may have left this folder.
        let _ = fs::remove_dir_all(&staging.path);
        let replaced = write(&mut staging).and_then(|()| self.move_into_place(&staging, output));
        let _ = fs::remove_dir_all(&staging.path);
        output.written(replaced).is_some()
    }

    /// Whether a file is a scenario that differs both from the one that Partita wrote and from its replacement.
    fn is_edited(&self, name: &str, staging: &Staging<'_>) -> bool {
        let path = self.path.join(name);
        if !layout::is_name_of_scenario(name) || !path.exists() {
            return false;
        }
        if fs::read(staging.path.join(name)).is_ok_and(|new| backups::has_content(&path, &new)) {
            return false;
        }

        let Some(file) = backups::parsed(&path) else { return true };
        !Origin::is_untouched(&file) && !self.earlier.checksums.contains(&checksum(&file.tree().to_value()))
    }

    /// Backs up the edited scenarios, and returns the earlier files that may then be removed. An edited finding without a replacement
    /// stays where it is, because it may serve as a test.
    fn keep_edits(&self, staging: &Staging<'_>, output: &mut Output<'_>) -> Result<Vec<String>, CommandError> {
        let mut obsolete = Vec::new();
        for name in self.earlier.files.union(&staging.names) {
            let path = self.path.join(name);
            if inputs::is_input(&path) {
                continue;
            }

            let is_replaced = staging.names.contains(name);
            if self.is_edited(name, staging) {
                if !is_replaced && backups::is_failure(&path) {
                    backups::note_left_in_place(&path, output);
                    continue;
                }
                backups::back_up(&path, output)?;
            }
            if !is_replaced {
                obsolete.push(name.clone());
            }
        }
        Ok(obsolete)
    }

    fn move_into_place(&self, staging: &Staging<'_>, output: &mut Output<'_>) -> Result<(), CommandError> {
        let obsolete = self.keep_edits(staging, output)?;

        let (marker, document) = (self.hidden("moving"), self.layout.document());
        writing::create_folder(&marker)?;
        writing::remove(&self.path.join(document))?;
        for name in obsolete {
            writing::remove(&self.path.join(&name))?;
            if let Some((subfolder, _)) = name.split_once('/') {
                // The subfolder stays if it contains other files.
                let _ = fs::remove_dir(self.path.join(subfolder));
            }
        }
        for name in staging.names.iter().map(String::as_str).filter(|name| *name != document).chain([document]) {
            let path = self.path.join(name);
            writing::create_parent(&path)?;
            fs::rename(staging.path.join(name), &path).map_err(|error| CommandError::io("write", &path, &error))?;
        }
        fs::remove_dir(&marker).map_err(|error| CommandError::io("remove", &marker, &error))
    }
}

/// The new results of a folder, while they are written.
pub(super) struct Staging<'a> {
    folder: &'a ResultsFolder,
    path: PathBuf,
    names: BTreeSet<String>,
}

impl Staging<'_> {
    /// Stages a file of the folder's layout, unless the command has read the file of this name.
    pub(super) fn write(&mut self, name: &str, bytes: impl AsRef<[u8]>) -> Result<(), CommandError> {
        self.write_with(name, |out| out.write_all(bytes.as_ref()))
    }

    /// As [`Self::write`], with the content that `write` produces piece by piece.
    pub(super) fn write_with(
        &mut self,
        name: &str,
        write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
    ) -> Result<(), CommandError> {
        debug_assert!(self.folder.layout.has(name), "{name} is not in the layout, so it was not checked");
        let (staged, destination) = (self.path.join(name), self.folder.path.join(name));
        if inputs::is_input(&destination) {
            return Ok(());
        }
        let stage = || {
            staged.parent().map_or(Ok(()), fs::create_dir_all)?;
            let file = File::create(&staged)?;
            write_buffered(&file, write)?;
            // A network file system may report a full disk only now, and the old file must still be there then.
            if self.folder.earlier.files.contains(name) { file.sync_data() } else { Ok(()) }
        };
        stage().map_err(|error| CommandError::io("write", &destination, &error))?;
        self.names.insert(name.to_owned());
        Ok(())
    }
}
