//! `guardian root-key`: the files with the root keys of secret values. No key file is ever overwritten.

use crate::{private_file, terminal};
use adapter_security::{RootKeyFiles, new_symmetric_key};
use adapter_system::SystemClock;
use anyhow::{Context as _, bail, ensure};
use application::ports::Clock as _;
use clap::{Args, Subcommand};
use std::fs::{self, DirBuilder, File};
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _, chown};
use std::path::{Path, PathBuf};

/// The root keys for `guardian backup verify`.
#[derive(Args, Debug)]
pub struct RootKeyArgs {
    /// Folder with files `root-N.key`. Also checks the documents with secret values, and fails if a key is missing.
    #[arg(long, value_name = "DIR", conflicts_with = "config")]
    pub root_keys: Option<PathBuf>,
    /// As --root-keys, with the key files and the transit engine in the settings of a member.
    #[arg(long, value_name = "FILE")]
    pub config: Option<PathBuf>,
}

/// `guardian root-key`.
#[derive(Debug, Subcommand)]
pub enum RootKeyCommand {
    /// Add a new root key to a folder, as a file `root-N.key` whose number is the time.
    ///
    /// Run it once, and copy the file to every member. If the cluster has secrets already, continue with
    /// `guardian cluster secret-key rotate`.
    #[command(after_help = "Example: guardian root-key new /etc/guardian/secrets")]
    New {
        /// The folder `secrets` of a member. With several folders, each gets the same key.
        #[arg(value_name = "DIR", required = true)]
        folders: Vec<PathBuf>,
    },
    /// List the root keys in a folder, with the names that the cluster and its backups use for them.
    #[command(after_help = "Example: guardian root-key list /etc/guardian/secrets")]
    List {
        /// A folder with files `root-N.key`.
        #[arg(value_name = "DIR")]
        folder: PathBuf,
    },
}

pub fn run(command: &RootKeyCommand) -> anyhow::Result<()> {
    match command {
        RootKeyCommand::New { folders } => {
            for folder in folders {
                ensure!(folder.is_dir(), "{} is not a folder", folder.display());
            }
            for file in add(folders)? {
                terminal::print(format_args!("Created {}", file.display()));
            }
            terminal::print(
                "Every member needs this file. Keep a copy apart from the backups, which do not contain it.",
            );
        }
        RootKeyCommand::List { folder } => {
            let files = RootKeyFiles::read(folder);
            for (path, name) in files.names() {
                terminal::print(format_args!("{name}  {}", path.display()));
            }
            if !files.faults.is_empty() {
                bail!(files.faults.join("\n"));
            }
            ensure!(files.names().next().is_some(), "{} has no file root-N.key", folder.display());
        }
    }
    Ok(())
}

/// Writes the first key of a new cluster.
pub(crate) fn add_first(folder: &Path) -> anyhow::Result<()> {
    write(folder, &RootKeyFiles::file_name(1), new_symmetric_key()?.as_bytes()).map(drop)
}

/// The file name of a further key. Its number is the time in seconds, because the names of lost keys are not known; or
/// one more than the highest number.
pub(crate) fn next_name(highest: Option<u32>) -> anyhow::Result<String> {
    let seconds = u32::try_from(SystemClock.now().0 / 1000).context("the clock of this machine is wrong")?;
    let next = highest.unwrap_or(1).checked_add(1).context("no higher number is left")?;
    Ok(RootKeyFiles::file_name(next.max(seconds)))
}

/// Writes one new key into all folders, with a number that is higher than any in them. Returns the files.
fn add(folders: &[PathBuf]) -> anyhow::Result<Vec<PathBuf>> {
    let name = next_name(newest(folders)?.map(|(number, _)| number))?;
    let key = new_symmetric_key()?;
    folders.iter().map(|folder| write(folder, &name, key.as_bytes())).collect()
}

/// Gives a key to each folder that has none: the newest key of the others, or else a new one.
pub(crate) fn complete(folders: &[PathBuf]) -> anyhow::Result<()> {
    let Some((number, file)) = newest(folders)? else { return add(folders).map(drop) };
    for folder in folders {
        if RootKeyFiles::paths(folder)?.is_empty() {
            write(folder, &RootKeyFiles::file_name(number), &fs::read(&file)?)?;
        }
    }
    Ok(())
}

fn newest(folders: &[PathBuf]) -> anyhow::Result<Option<(u32, PathBuf)>> {
    let mut all = Vec::new();
    for folder in folders {
        all.extend(
            RootKeyFiles::paths(folder).with_context(|| format!("{} cannot be read", folder.display()))?,
        );
    }
    Ok(all.into_iter().max())
}

pub(crate) fn write(folder: &Path, name: &str, key: &[u8]) -> anyhow::Result<PathBuf> {
    let file = folder.join(name);
    // Members on one machine may share a folder.
    if fs::read(&file).is_ok_and(|found| found == key) {
        return Ok(file);
    }
    let written = (|| {
        DirBuilder::new().recursive(true).mode(0o700).create(folder)?;
        private_file::create(&file, key)?;
        // After `sudo`, the user of the node must be able to read the file.
        let owner = fs::metadata(folder)?;
        if rustix::process::geteuid().is_root() && owner.uid() != 0 {
            chown(&file, Some(owner.uid()), Some(owner.gid()))?;
        }
        File::open(folder)?.sync_all()
    })();
    written.with_context(|| format!("cannot create {}", file.display()))?;
    Ok(file)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_key_does_not_take_the_name_of_a_lost_one() {
        let folder = tempfile::tempdir().expect("a folder");
        let folders = [folder.path().to_owned()];
        let began = SystemClock.now().0 / 1000;
        add(&folders).expect("a key");
        let (number, _) = newest(&folders).expect("readable").expect("a key");
        assert!(i64::from(number) >= began, "{number}");

        assert_eq!(next_name(Some(4_000_000_000)).expect("a name"), "root-4000000001.key");
        assert!(next_name(Some(u32::MAX)).is_err());
    }
}
