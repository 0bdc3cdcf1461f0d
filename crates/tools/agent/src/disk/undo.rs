//! The way back from content that is in place before its check. It is kept on disk beside the target, so that it
//! outlasts a crash: either a link to the old content, or an empty file that says that there was none.

use super::{absent, hidden, tree};
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{OpenOptionsExt as _, PermissionsExt as _, symlink};
use std::path::{Path, PathBuf};

/// The way back for one path. The path of a file must be the one at the end of its links.
#[derive(Debug)]
pub struct UndoRecord {
    path: PathBuf,
    old: PathBuf,
    nothing: PathBuf,
}

impl UndoRecord {
    pub fn of(path: &Path) -> Self {
        Self { path: path.to_owned(), old: hidden(path, "old"), nothing: hidden(path, "none") }
    }

    /// Notes the present content. Must be called before it is replaced.
    pub fn write(&self) -> io::Result<()> {
        match fs::read_link(&self.path) {
            Ok(folder) => symlink(folder, &self.old)?,
            Err(_) if self.path.is_file() => fs::hard_link(&self.path, &self.old).or_else(|_| self.copy())?,
            Err(_) => drop(File::create_new(&self.nothing)?),
        }
        // After a power loss, the new content must not be there without this record.
        File::open(self.path.with_file_name("."))?.sync_all()
    }

    /// For a file that cannot be linked, such as one of another user. The record never has a part of the content.
    fn copy(&self) -> io::Result<()> {
        let mut source = File::open(&self.path)?;
        let partial = hidden(&self.path, "copy");
        absent(fs::remove_file(&partial))?;
        let mut copy = File::options().write(true).create_new(true).mode(0o600).open(&partial)?;
        io::copy(&mut source, &mut copy)?;
        copy.set_permissions(fs::Permissions::from_mode(source.metadata()?.permissions().mode() & 0o777))?;
        copy.sync_all()?;
        fs::rename(partial, &self.old)
    }

    /// Keeps the new content.
    pub fn discard(&self) -> io::Result<()> {
        self.remove()?;
        tree::retire_previous(&self.path);
        Ok(())
    }

    /// Puts the old content back. Returns whether there was a record.
    pub fn restore(&self) -> io::Result<bool> {
        let unchecked = tree::linked_folder(&self.path);
        if fs::symlink_metadata(&self.old).is_ok() {
            fs::rename(&self.old, &self.path)?;
        } else if !self.nothing.exists() {
            return Ok(false);
        } else if fs::symlink_metadata(&self.path).is_ok_and(|found| !found.is_dir()) {
            fs::remove_file(&self.path)?;
        }
        // If the content was not replaced yet, both names are of one file, and the rename has left them.
        self.remove()?;

        if let Some(folder) =
            unchecked.filter(|folder| Some(folder) != tree::linked_folder(&self.path).as_ref())
        {
            // If this fails, the next change removes the leftovers.
            let _ = fs::remove_dir_all(folder);
        }
        Ok(true)
    }

    fn remove(&self) -> io::Result<()> {
        absent(fs::remove_file(&self.old))?;
        absent(fs::remove_file(&self.nothing))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::{Attributes, PathContent, StagedContent};

    fn file(text: &str) -> PathContent {
        PathContent::File(text.into())
    }

    fn tree(text: &str) -> PathContent {
        PathContent::Tree([("a".into(), Some(text.into()))].into())
    }

    #[test]
    fn a_later_process_restores_the_old_content_wherever_the_first_one_stopped() {
        let attributes = Attributes::parse(None, 0o640, None).expect("a mode");
        for (content, entries) in [(file as fn(&str) -> PathContent, 1), (tree, 2)] {
            let home = tempfile::tempdir().expect("a folder");
            let path = home.path().join("conf");
            let stage = |text| content(text).stage(&path, attributes, false).expect("it can be written");
            let count = || fs::read_dir(home.path()).expect("the folder").count();
            let restore = || UndoRecord::of(&path).restore().expect("it can be restored");

            stage("first").replace_on_trial().expect("it can be replaced");
            assert!(content("first").is_at(&path, attributes));
            assert!(restore() && count() == 0, "a new host has no content again");

            stage("good").replace_on_trial().and_then(|record| record.discard()).expect("it can be kept");
            assert!(!restore());
            UndoRecord::of(&path).write().expect("the record can be written");
            assert!(restore());
            stage("bad").replace_on_trial().expect("it can be replaced");
            assert!(restore() && content("good").is_at(&path, attributes));
            assert_eq!(count(), entries, "nothing else remains");
        }
    }

    #[test]
    fn a_copy_is_a_way_back_too() {
        let attributes = Attributes::parse(None, 0o640, None).expect("a mode");
        let home = tempfile::tempdir().expect("a folder");
        let path = home.path().join("conf");
        let write = |text| file(text).stage(&path, attributes, false).and_then(StagedContent::replace);
        let record = UndoRecord::of(&path);
        write("good").and_then(|()| record.copy()).and_then(|()| write("bad")).expect("it can be written");
        assert!(record.restore().expect("it can be restored") && file("good").is_at(&path, attributes));
    }
}
