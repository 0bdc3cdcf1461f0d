//! Replaces files and folders atomically: a reader sees the old content or the new content, never a mixture.

mod attributes;
mod file;
mod fingerprint;
mod flush;
mod link;
mod mirror;
mod tree;
mod undo;

pub use attributes::Attributes;
pub use file::NewFile;
pub use fingerprint::Fingerprint;
pub use link::follow as follow_links;
pub use tree::{NewTree, remove_expired_folders};
pub use undo::UndoRecord;

use operating_system::files::is_mount_point;
use sha2::{Digest as _, Sha256};
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

/// The start of the names that [`hidden`] makes.
const HIDDEN_PREFIX: &str = ".guardian-";

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum PathContent {
    /// No file.
    Nothing,
    File(Vec<u8>),
    Tree(TreeFiles),
}

/// The files of a folder, by relative path. `None` stands for the file that the folder at the path has now.
pub type TreeFiles = BTreeMap<PathBuf, Option<Vec<u8>>>;

/// New content at a temporary path. It is removed on drop, unless it has replaced the old content.
#[derive(Debug)]
pub enum StagedContent {
    /// No file.
    Nothing(PathBuf),
    File(NewFile),
    /// A folder.
    Tree(NewTree),
}

impl PathContent {
    /// Whether a path already has this content.
    pub fn is_at(&self, path: &Path, attributes: Attributes) -> bool {
        match self {
            Self::Nothing => !path.exists(),
            Self::File(content) => {
                link::follow(path).is_ok_and(|file| file::is_written(&file, content, attributes))
            }
            Self::Tree(files) => tree::is_written(path, files, attributes),
        }
    }

    /// Writes the content to a temporary path. With `needs_neighbours`, relative paths in a file lead to the same files
    /// as from `path`.
    pub fn stage(
        &self,
        path: &Path,
        attributes: Attributes,
        needs_neighbours: bool,
    ) -> io::Result<StagedContent> {
        let staged = match self {
            Self::Nothing => link::regular_file(path).map(StagedContent::Nothing),
            Self::File(content) => {
                NewFile::write(&link::regular_file(path)?, content, attributes, needs_neighbours)
                    .map(StagedContent::File)
            }
            Self::Tree(files) => NewTree::write(path, files, attributes).map(StagedContent::Tree),
        };
        // The folder around a mounted file is often read-only. Write access to it would not help.
        staged.map_err(
            |error| if is_mount_point(path) { mounted(matches!(self, Self::Tree(_))) } else { error },
        )
    }
}

impl StagedContent {
    /// The temporary path of the new content; `None` without content.
    pub fn path(&self) -> Option<&Path> {
        match self {
            Self::Nothing(_) => None,
            Self::File(file) => Some(file.path()),
            Self::Tree(tree) => Some(tree.path()),
        }
    }

    /// The fingerprint that the path is expected to have with this content. `before` is that of the old content when
    /// this one was staged.
    pub fn fingerprint(&self, before: Fingerprint) -> Fingerprint {
        let own = self.path().map_or_default(Fingerprint::of);
        match self {
            // Another process may have changed a file that both folders share. A fingerprint that does not match makes
            // the next inspection compare the contents.
            Self::Tree(tree) if Fingerprint::of(tree.link()) != before => Fingerprint::default(),
            _ => own,
        }
    }

    /// Replaces the old content. After an error, the old content is still there.
    pub fn replace(self) -> io::Result<()> {
        let link = matches!(self, Self::Tree(_)).then(|| self.target().to_owned());
        self.swap()?;
        if let Some(link) = link {
            tree::retire_previous(&link);
        }
        Ok(())
    }

    /// As [`Self::replace`], but keeps the way back until the record is discarded.
    pub fn replace_on_trial(self) -> io::Result<UndoRecord> {
        let record = UndoRecord::of(self.target());
        if let Err(error) = record.write().and_then(|()| self.swap()) {
            // If this fails too, the next write tries again.
            let _ = record.restore();
            return Err(error);
        }
        Ok(record)
    }

    fn target(&self) -> &Path {
        match self {
            Self::Nothing(path) => path,
            Self::File(file) => file.target(),
            Self::Tree(tree) => tree.link(),
        }
    }

    fn swap(self) -> io::Result<()> {
        let is_tree = matches!(self, Self::Tree(_));
        let replaced = match self {
            Self::Nothing(path) => absent(fs::remove_file(path)),
            Self::File(file) => file.replace(),
            Self::Tree(tree) => tree.replace(),
        };
        replaced
            .map_err(|error| if error.kind() == ErrorKind::ResourceBusy { mounted(is_tree) } else { error })
    }
}

/// Fails if the path is a mount point.
pub fn refuse_mount_point(path: &Path) -> io::Result<()> {
    if is_mount_point(path) { Err(mounted(path.is_dir())) } else { Ok(()) }
}

/// The error for a target that is a mount point.
fn mounted(is_tree: bool) -> io::Error {
    let folder = if is_tree { "the folder above it" } else { "the folder that contains the file" };
    io::Error::other(format!("it is a mount point, which cannot be replaced; mount {folder}"))
}

/// A hidden path in the same folder as `path`. It keeps the extension, because a check command may use the extension to
/// detect the format.
pub fn beside(path: &Path, number: Option<u64>) -> PathBuf {
    let mut name = OsString::from(".guardian.");
    if let Some(number) = number {
        name.push(format!("{number}."));
    }
    name.push(path.file_name().unwrap_or_default());
    path.with_file_name(name)
}

/// A hidden path in the same folder as `path`, which no pattern for its name or its extension matches.
fn hidden(path: &Path, purpose: &str) -> PathBuf {
    let hash = Sha256::digest(path.file_name().unwrap_or_default().as_encoded_bytes());
    path.with_file_name(format!("{HIDDEN_PREFIX}{purpose}-{}", hex::encode(&hash[..8])))
}

/// Treats the removal of a missing file as a success.
fn absent(removed: io::Result<()>) -> io::Result<()> {
    match removed {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        removed => removed,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};

    fn files(names: &[&str]) -> PathContent {
        PathContent::Tree(
            names.iter().map(|name| (PathBuf::from(name), Some(name.as_bytes().to_vec()))).collect(),
        )
    }

    fn attributes(mode: &str) -> Attributes {
        Attributes::parse(Some(mode), 0, None).expect("a mode")
    }

    #[test]
    fn a_folder_is_replaced_as_a_whole_and_those_before_remain() {
        let home = tempfile::tempdir().expect("a folder");
        let path = home.path().join("conf");
        for names in [&["a", "b/c"][..], &["b/c"], &["b"], &[]] {
            let content = files(names);
            assert!(!content.is_at(&path, attributes("0640")), "{names:?}");
            let before = fs::canonicalize(&path);
            let staged = content.stage(&path, attributes("0640"), false).expect("it can be written");
            staged.replace().expect("it can be replaced");
            assert!(content.is_at(&path, attributes("0640")), "{names:?}");
            let with_other_mode = content.is_at(&path, attributes("0600"));
            assert_eq!(with_other_mode, names.is_empty(), "a different mode counts as a change");
            assert!(
                before.is_ok_and(|before| before.exists()) || names.len() == 2,
                "readers may still use it"
            );
        }
        let remaining = fs::read_dir(home.path()).expect("the folder").count();
        assert_eq!(remaining, 5, "the link, its folder, and the three before");
    }

    #[test]
    fn old_folders_are_bounded_by_age_and_by_number() {
        let home = tempfile::tempdir().expect("a folder");
        let path = home.path().join("conf");
        let change = || files(&[]).stage(&path, attributes("0640"), false).and_then(StagedContent::replace);
        let folders = || fs::read_dir(home.path()).expect("the folder").count() - 1;
        let age = |number| {
            let folder = fs::File::open(beside(&path, Some(number))).expect("the folder exists");
            folder.set_modified(std::time::SystemTime::UNIX_EPOCH).expect("the time can be set");
        };

        // The time of a folder begins when it is replaced.
        change().expect("it can be replaced");
        age(1);
        change().and_then(|()| change()).expect("it can be replaced");
        assert_eq!(folders(), 3);
        (1..=3).for_each(age);
        remove_expired_folders(&path);
        assert_eq!(folders(), 2, "the previous folder stays until the next change");

        (0..70).try_for_each(|_| change()).expect("it can be replaced");
        assert_eq!(folders(), 65);
    }

    #[test]
    fn a_new_file_is_out_of_sight_but_has_its_neighbours() {
        let home = tempfile::tempdir().expect("a folder");
        let path = |name: &str| home.path().join(name);
        fs::create_dir_all(path("etc/sd")).expect("a folder");
        for name in ["far", "etc/near", "etc/sd/b.json", "etc/sd/a.json"] {
            fs::write(path(name), name).expect("the file is writable");
        }
        let content = PathContent::File(b"include b.json".to_vec());
        let staged = content.stage(&path("etc/sd/a.json"), attributes("0640"), true).expect("it is written");
        let names = || fs::read_dir(path("etc/sd")).expect("the folder").flatten().map(|entry| entry.path());
        assert_eq!(names().filter(|name| name.extension().is_some()).count(), 2, "`*.json` does not find it");

        let read =
            |name| fs::read_to_string(staged.path().expect("a path").with_file_name(name)).expect(name);
        let texts = ["a.json", "b.json", "../near", "../sd/b.json", "../../far"].map(read);
        assert_eq!(texts, ["include b.json", "etc/sd/b.json", "etc/near", "etc/sd/b.json", "far"]);

        staged.replace().expect("it can be replaced");
        assert!(content.is_at(&path("etc/sd/a.json"), attributes("0640")));
        assert_eq!(names().count(), 2, "nothing remains");
    }

    #[test]
    fn unchanged_files_keep_their_inode_unless_another_process_changed_them() {
        let home = tempfile::tempdir().expect("a folder");
        let path = home.path().join("conf");
        let stage =
            |names: &[&str]| files(names).stage(&path, attributes("0640"), false).expect("it can be written");
        let inodes = || ["a", "b/c"].map(|name| fs::metadata(path.join(name)).expect("it exists").ino());
        stage(&["a", "b/c"]).replace().expect("it can be replaced");
        let first = inodes();
        fs::write(path.join("a"), "b").expect("the file is writable");
        let before = Fingerprint::of(&path);
        let staged = stage(&["a", "b/c", "d"]);
        let expected = staged.fingerprint(before);
        staged.replace().expect("it can be replaced");
        assert!(inodes()[0] != first[0] && inodes()[1] == first[1]);
        assert_eq!(Fingerprint::of(&path), expected);

        // A change while the new folder is staged is in both folders, and must not be taken for the agent's own.
        let staged = stage(&["a", "b/c"]);
        fs::write(path.join("a"), "other").expect("the file is writable");
        let expected = staged.fingerprint(expected);
        staged.replace().expect("it can be replaced");
        assert_ne!(Fingerprint::of(&path), expected);
    }

    #[test]
    fn the_owner_of_read_only_files_can_replace_their_folder() {
        let home = tempfile::tempdir().expect("a folder");
        let path = home.path().join("conf");
        let staged = files(&["a", "b/c"]).stage(&path, attributes("0440"), false).expect("it can be written");
        staged.replace().expect("it can be replaced");
        let mode =
            |name: &str| fs::metadata(path.join(name)).expect("it exists").permissions().mode() & 0o777;
        assert_eq!([mode(""), mode("b"), mode("b/c")], [0o750, 0o750, 0o440]);
    }

    #[test]
    fn foreign_files_are_not_replaced_by_a_folder() {
        let home = tempfile::tempdir().expect("a folder");
        let path = home.path().join("conf");
        let content = files(&["a"]);
        fs::create_dir(&path).expect("a folder can be created");
        fs::write(path.join("own"), "mine").expect("the file is writable");
        let refused = content.stage(&path, attributes("0640"), false).expect_err("the folder is in use");
        assert!(refused.to_string().contains("did not write"), "{refused}");
        assert_eq!(fs::read_dir(home.path()).expect("the folder").count(), 1, "nothing remains");
        fs::remove_file(path.join("own")).expect("the file exists");
        content
            .stage(&path, attributes("0640"), false)
            .expect("the folder is empty")
            .replace()
            .expect("replaced");
        assert!(content.is_at(&path, attributes("0640")));
    }
}
