//! The keys that the settings of a node have loaded, for the overview of a cluster's keys.

use crate::ServerSettings;
use crate::peer_certificate::{PeerFiles, authority_key};
use adapter_pki::{ClientTls, certificate};
use adapter_security::RootKeyFiles;
use application::ports::{CountsByKey, HeldKey, HeldKeyKind, KeyInventory, KeyStage};
use async_trait::async_trait;
use backup_files::{BackupFiles, Keys};
use domain::ClusterId;
use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::time::Duration;
use tokio::time::timeout;

/// The deadline for reading the root keys, and that for reading the backups.
const READ_TIMEOUT: Duration = Duration::from_secs(3);

/// The keys of a running node.
#[derive(Debug)]
pub struct NodeKeyInventory {
    cluster_id: ClusterId,
    secrets: Vec<HeldKey>,
    backup_keys: Vec<HeldKey>,
    backup_files: Option<BackupFiles>,
    peer_files: PeerFiles,
    client_tls: Option<ClientTls>,
    root_key_folder: PathBuf,
}

impl NodeKeyInventory {
    pub fn new(settings: &ServerSettings) -> Self {
        Self {
            cluster_id: settings.cluster_id.clone(),
            secrets: settings.held_secrets.clone(),
            backup_keys: settings.backup_keys.as_deref().map_or_default(backup_keys),
            backup_files: settings.backup_files.clone(),
            peer_files: settings.peer_files.clone(),
            client_tls: settings.client_tls.clone(),
            root_key_folder: settings.root_keys.folder.clone(),
        }
    }

    async fn count_backups(&self) -> io::Result<CountsByKey> {
        let old = self.backup_keys.iter().filter(|key| key.stage == KeyStage::Old);
        let mut counts: CountsByKey = old.map(|key| (key.reference.clone(), 0)).collect();
        let Some(files) = self.backup_files.as_ref().filter(|_| !counts.is_empty()) else {
            return Ok(counts);
        };
        for name in files.list().await? {
            if name.after.is_some() || name.ids().0 != self.cluster_id.as_str() {
                continue;
            }
            let keys = files.opening_keys(&name).await?;
            if keys.iter().all(|key| counts.contains_key(key)) {
                for key in keys {
                    *counts.entry(key).or_default() += 1;
                }
            }
        }
        Ok(counts)
    }
}

#[async_trait]
impl KeyInventory for NodeKeyInventory {
    fn held(&self) -> Vec<HeldKey> {
        let mut keys = self.secrets.clone();
        keys.extend_from_slice(&self.backup_keys);
        keys.extend(self.peer_files.loaded_authorities());
        let root = self.client_tls.as_ref().and_then(ClientTls::root);
        keys.extend(root.map(|root| authority_key(HeldKeyKind::ServerCa, &root, KeyStage::Current)));
        keys
    }

    async fn root_key_files(&self) -> io::Result<BTreeMap<String, String>> {
        let folder = self.root_key_folder.clone();
        let files =
            timeout(READ_TIMEOUT, tokio::task::spawn_blocking(move || RootKeyFiles::read(&folder))).await??;
        let names = files
            .names()
            .filter_map(|(path, key)| Some((key.to_owned(), path.file_stem()?.to_str()?.to_owned())));
        Ok(names.collect())
    }

    async fn backups_by_old_key(&self) -> io::Result<CountsByKey> {
        timeout(READ_TIMEOUT, self.count_backups()).await?
    }
}

/// The newest secret key is current: the last one in the file, unless comments give their times. A public key alone
/// belongs to somebody else, and is current too.
fn backup_keys(keys: &Keys) -> Vec<HeldKey> {
    let mut held = Vec::new();
    for line in keys.lines() {
        let stage = if line.has_secret { KeyStage::Old } else { KeyStage::Current };
        let created_at = line.created.as_deref().and_then(certificate::parse_time);
        held.push(HeldKey { created_at, ..HeldKey::unnamed(HeldKeyKind::Backup, &line.fingerprint, stage) });
    }
    let secret = held.iter_mut().filter(|key| key.stage == KeyStage::Old);
    if let Some(newest) = secret.max_by_key(|key| key.created_at) {
        newest.stage = KeyStage::Current;
    }
    held
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_secret_key_is_the_current_backup_key() {
        let stages = |comments: [&str; 2]| {
            let files = comments.map(|comment| format!("{comment}\n{}", Keys::new_file()));
            let keys = Keys::parse(&files.concat()).expect("keys");
            backup_keys(&keys).iter().map(|key| key.stage).collect::<Vec<_>>()
        };
        assert_eq!(stages(["", ""]), [KeyStage::Old, KeyStage::Current]);
        assert_eq!(stages(["# created: 2026-11-21T10:30:00+01:00", ""]), [KeyStage::Current, KeyStage::Old]);
    }
}
