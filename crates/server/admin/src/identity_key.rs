//! `guardian identity-key`: new signing keys, peppers and cluster keys. No key file is ever overwritten.

use crate::{root_key, terminal};
use adapter_security::{KEYS_MAX, SecretSources, new_signing_key, new_symmetric_key};
use adapter_system::SystemClock;
use anyhow::{Context as _, ensure};
use application::ports::Clock as _;
use clap::{Subcommand, ValueEnum};
use std::path::{Path, PathBuf};

/// `guardian identity-key`.
#[derive(Debug, Subcommand)]
pub enum IdentityKeyCommand {
    /// Add a new signing key, pepper or cluster key to a folder.
    ///
    /// Run it once, and copy the file to every member. `guardian cluster keys` shows the further steps.
    ///
    /// A secret from an environment variable is used before any file, so name the new key in `identity.secrets_in_use`
    /// until you unset the variable.
    #[command(after_help = "Example: guardian identity-key new /etc/guardian/secrets --kind cluster")]
    New {
        /// The folder `secrets` of a member. With several folders, each gets the same key.
        #[arg(value_name = "DIR", required = true)]
        folders: Vec<PathBuf>,
        /// The kind of the key.
        #[arg(long)]
        kind: IdentityKeyKind,
    },
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub enum IdentityKeyKind {
    /// Signs access tokens.
    Signing,
    /// Is part of every password hash.
    Pepper,
    /// Encrypts second factors, and signs the credentials of enrolled instances.
    Cluster,
}

pub fn run(command: &IdentityKeyCommand) -> anyhow::Result<()> {
    let IdentityKeyCommand::New { folders, kind } = command;
    let previous = newest(folders, *kind)?;
    let now_s = u64::try_from(SystemClock.now().0 / 1000).unwrap_or_default();
    let number = next_number(previous.as_deref(), now_s)?;
    let (name, key) = match kind {
        IdentityKeyKind::Signing => (format!("signing-{number}.pem"), new_signing_key()?),
        IdentityKeyKind::Pepper => (format!("pepper-{number}.key"), new_symmetric_key()?),
        IdentityKeyKind::Cluster => (format!("cluster-{number}.key"), new_symmetric_key()?),
    };
    for folder in folders {
        let file = root_key::write(folder, &name, key.as_bytes())?;
        terminal::print(format_args!("Created {}", file.display()));
    }

    let example = previous.map_or_default(|name| format!(", such as \"{name}\","));
    terminal::print(format_args!(
        "Every member needs this file, and so does your offline copy of the cluster's folder.\n\
         Name the current key{example} in identity.secrets_in_use, and restart the members one at a time.\n\
         Then `guardian cluster keys` shows the next step."
    ));
    Ok(())
}

/// The name of the newest key of a kind. Fails if a folder cannot take another one.
fn newest(folders: &[PathBuf], kind: IdentityKeyKind) -> anyhow::Result<Option<String>> {
    let mut all = Vec::new();
    for folder in folders {
        let names = names(folder, kind)?;
        ensure!(
            names.len() < KEYS_MAX,
            "{} has {KEYS_MAX} keys of this kind, and a node does not start with more: remove an old one",
            folder.display()
        );
        all.extend(names);
    }
    Ok(all.into_iter().max_by_key(|name| number_in(name)))
}

fn names(folder: &Path, kind: IdentityKeyKind) -> anyhow::Result<Vec<String>> {
    ensure!(folder.is_dir(), "{} is not a folder", folder.display());
    let sources = SecretSources::in_folder("identity.secrets_dir", folder)
        .with_context(|| format!("{} cannot be read", folder.display()))?;
    let sources = match kind {
        IdentityKeyKind::Signing => sources.signing_keys,
        IdentityKeyKind::Pepper => sources.peppers,
        IdentityKeyKind::Cluster => sources.cluster_keys,
    };
    Ok(sources.into_iter().map(|source| source.id).collect())
}

fn number_in(name: &str) -> u64 {
    name.rsplit_once('-').and_then(|(_, number)| number.parse().ok()).unwrap_or_default()
}

/// The number comes from the time, because the names of lost and removed keys must not be used again.
fn next_number(newest: Option<&str>, now_s: u64) -> anyhow::Result<u64> {
    Ok(newest.map_or(0, number_in).checked_add(1).context("no higher number is left")?.max(now_s))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_key_has_the_time_or_else_the_highest_number() {
        assert_eq!(next_number(None, 500).ok(), Some(500));
        assert_eq!(next_number(Some("pepper-1"), 500).ok(), Some(500));
        assert_eq!(next_number(Some("pepper-500"), 500).ok(), Some(501));
        assert!(next_number(Some("pepper-18446744073709551615"), 500).is_err());
    }

    #[test]
    fn a_missing_or_full_folder_changes_no_other() {
        let empty = tempfile::tempdir().expect("a folder");
        let full = tempfile::tempdir().expect("a folder");
        for number in 0..KEYS_MAX {
            std::fs::write(full.path().join(format!("pepper-{number}.key")), "").expect("a file");
        }
        for bad in [full.path().to_owned(), full.path().join("missing")] {
            let folders = vec![empty.path().to_owned(), bad];
            assert!(run(&IdentityKeyCommand::New { folders, kind: IdentityKeyKind::Pepper }).is_err());
            assert_eq!(empty.path().read_dir().expect("a folder").count(), 0);
        }
    }
}
