//! The keys of secret values on one node: its root keys, and the seeds that it has unwrapped. The module `cipher` states
//! the construction. Nothing here knows documents.

mod cipher;
mod files;
mod roots;
mod slot;
#[cfg(test)]
mod tests;

pub use files::RootKeyFiles;

use application::ports::{
    ClusterView, KeyFault, KeyReport, KeyService, Keyring, RenewedSeed, RootKeyFault, RootKeyNames, RootKeys,
    SeedState, ValueCipher,
};
use async_trait::async_trait;
use cipher::{KeyBytes, SeedCipher, random, wrap_earlier};
use domain::{Digest, ProjectName, ProjectSeed, WrappedSeed};
use parking_lot::{Mutex, MutexGuard, RwLock};
use roots::{RootKey, RootKeySet};
use slot::SeedSlot;
use std::collections::{HashMap, HashSet};
use std::fmt;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// How long a request waits for the first attempt to unwrap a seed.
const UNWRAP_WAIT: Duration = Duration::from_secs(4);
/// How long the cluster's first seed waits for the members to report its root key.
const MAJORITY_WAIT: Duration = Duration::from_secs(3);
const MAJORITY_PAUSE: Duration = Duration::from_millis(200);
const EARLIER_DAMAGED: &str = "the seed does not unwrap the project's earlier seeds";

/// Where the root keys of a node are.
#[derive(Clone)]
pub struct RootKeySources {
    /// The folder with the files `root-N.key`.
    pub folder: PathBuf,
    pub service: Option<Arc<dyn KeyService>>,
    /// Whether the newest file has the current key although there is a service.
    pub prefers_files: bool,
}

impl fmt::Debug for RootKeySources {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RootKeySources").field("folder", &self.folder).finish_non_exhaustive()
    }
}

impl RootKeySources {
    /// Only the files of a folder.
    pub fn in_folder(folder: PathBuf) -> Self {
        Self { folder, service: None, prefers_files: false }
    }
}

/// The ports [`Keyring`] and [`RootKeys`].
pub struct NodeKeyring {
    roots: RootKeySet,
    members: Option<Arc<dyn ClusterView>>,
    /// By the id of the seed.
    slots: RwLock<HashMap<String, Arc<SeedSlot>>>,
    dry_run_cipher: OnceLock<Arc<SeedCipher>>,
}

impl fmt::Debug for NodeKeyring {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("NodeKeyring").field(&self.roots.configured()).finish()
    }
}

impl NodeKeyring {
    /// Reads the key files; unusable ones become faults in [`RootKeys::names`]. `members` is `None` outside a cluster.
    pub fn new(sources: RootKeySources, members: Option<Arc<dyn ClusterView>>) -> Self {
        Self {
            roots: RootKeySet::new(sources),
            members,
            slots: RwLock::default(),
            dry_run_cipher: OnceLock::new(),
        }
    }

    fn known_slot(&self, id: &str) -> Option<Arc<SeedSlot>> {
        self.slots.read().get(id).cloned()
    }

    fn slot(&self, project: &ProjectName, id: &str) -> Arc<SeedSlot> {
        let new = || Arc::new(SeedSlot::new(project.clone()));
        let slot = self.known_slot(id).unwrap_or_else(|| {
            let mut slots = self.slots.write();
            slots.entry(id.to_owned()).or_insert_with(new).clone()
        });
        // The cache must not give a seed to a project for which it would not unwrap.
        if slot.project == *project { slot } else { new() }
    }

    async fn open(&self, row: &ProjectSeed) -> Result<Arc<SeedCipher>, KeyFault> {
        let ProjectSeed { project, seed, .. } = row;
        let slot = self.slot(project, &seed.id);
        let is_untried = || slot.bytes.get().is_none() && slot.result(seed).is_none();
        if is_untried() {
            let lacks = |_| unavailable("this node lacks the root key of the project's secrets");
            let key = self.roots.find(&seed.root_key).map_err(lacks)?;
            // After the deadline there is no cipher, which is reported below.
            let _ = Box::pin(timeout(UNWRAP_WAIT, slot.attempt(key, seed, is_untried))).await;
        }
        slot.cipher(row)
            .ok_or_else(|| unavailable("this node cannot unwrap the key of the project's secrets"))
    }

    async fn wrap(
        &self,
        project: &ProjectName,
        id: &str,
        bytes: KeyBytes,
        root_key: &str,
    ) -> Result<WrappedSeed, KeyFault> {
        let wrapped = async { self.roots.find(root_key)?.wrap(project.as_str(), id, &bytes).await };
        let seed = wrapped.await.map_err(|error| {
            tracing::warn!(%project, root_key, %error, "seed not wrapped");
            unavailable("this node cannot use its root key for secrets")
        })?;
        self.slot(project, id).record(seed.clone(), Ok(bytes));
        Ok(seed)
    }

    /// The first of these root keys that wraps a seed already. So only a rotation brings a new key into use.
    fn key_in_use(&self, own: Vec<String>, seeds: &[&WrappedSeed]) -> Option<String> {
        // Two key services may have different keys of one name.
        let is_refused = |seed: &WrappedSeed| {
            let result = self.known_slot(&seed.id).and_then(|slot| slot.result(seed));
            matches!(result, Some(Err(RootKeyFault::Mismatch(_))))
        };
        own.into_iter().find(|name| {
            seeds.iter().any(|seed| RootKeyNames::is_same(name, &seed.root_key) && !is_refused(seed))
        })
    }

    /// Waits until a majority of the voters report one of these root keys, and returns the first such key.
    async fn key_of_majority(&self, own: &[String]) -> String {
        let Some(members) = &self.members else { return own[0].clone() };
        loop {
            let voters = members.status().await.members.into_iter().filter(|member| member.voter);
            let reports: Vec<_> = voters.map(|member| KeyReport::among(&member.jobs?)).collect();
            let holders =
                |name: &str| reports.iter().flatten().filter(|report| report.keys.has(name)).count();
            if let Some(name) = own.iter().find(|name| holders(name) > reports.len() / 2) {
                return name.clone();
            }
            sleep(MAJORITY_PAUSE).await;
        }
    }

    async fn test_service(&self) {
        if self.roots.test_service().await {
            self.slots.read().values().for_each(|slot| slot.forget_result());
        }
    }

    /// The names of the root keys, at least one.
    fn configured(&self) -> Result<Vec<String>, KeyFault> {
        match self.roots.configured() {
            names if !names.is_empty() => Ok(names),
            _ if self.names().faults.is_empty() => Err(KeyFault::NotConfigured),
            _ => Err(unavailable("this node cannot read its root key for secrets")),
        }
    }
}

#[async_trait]
impl Keyring for NodeKeyring {
    async fn create(&self, project: &ProjectName, others: &[&WrappedSeed]) -> Result<WrappedSeed, KeyFault> {
        let own = self.configured()?;
        let root_key = if others.is_empty() {
            // A key service that is down is no reason to use a file.
            let own = if self.roots.wrapping_service().is_some() { &own[..1] } else { &own[..] };
            let shared = timeout(MAJORITY_WAIT, self.key_of_majority(own)).await;
            shared.map_err(|_| {
                unavailable("no majority of the members can use this node's root key for secrets")
            })?
        } else {
            let used = self.key_in_use(own, others);
            used.ok_or_else(|| unavailable("this node lacks the root key of the cluster's secrets"))?
        };
        self.generate(project, &root_key).await
    }

    async fn renew(&self, row: &ProjectSeed, root_key: &str) -> Result<RenewedSeed, KeyFault> {
        let present = self.open(row).await?;
        let next = random();
        let previous = wrap_earlier(row, &present.seed, &next);
        let seed = self.wrap(&row.project, &new_id(), next.clone(), root_key).await?;

        let renewed = row.renewed(seed.clone(), previous.clone(), row.revision);
        SeedCipher::of_project(&renewed, &next).ok_or_else(|| unavailable(EARLIER_DAMAGED))?;
        Ok(RenewedSeed { seed, previous })
    }

    async fn cipher(&self, row: &ProjectSeed) -> Result<Arc<dyn ValueCipher>, KeyFault> {
        Ok(self.open(row).await?)
    }

    fn dry_run_cipher(&self) -> Result<Arc<dyn ValueCipher>, KeyFault> {
        self.configured()?;
        Ok(self.dry_run_cipher.get_or_init(|| Arc::new(SeedCipher::new(random()))).clone())
    }
}

#[async_trait]
impl RootKeys for NodeKeyring {
    fn names(&self) -> RootKeyNames {
        self.roots.names()
    }

    async fn reload(&self) {
        self.roots.read_files().await;
        self.test_service().await;
    }

    async fn follow(&self, seeds: &[&ProjectSeed]) {
        let mut ids: HashSet<&str> = seeds.iter().map(|row| row.seed.id.as_str()).collect();
        // A request may still work on a state from before the last rotation, whose root key may be gone.
        ids.extend(seeds.iter().filter_map(|row| row.earlier.last()).map(|seed| seed.id.as_str()));
        self.slots.write().retain(|id, _| ids.contains(id.as_str()));
        self.roots.read_files().await;
        // One call that finds the key service down stands for all seeds.
        let mut outage: Option<RootKeyFault> = None;
        for ProjectSeed { project, seed, .. } in seeds {
            let slot = self.slot(project, &seed.id);
            if !slot.is_due(seed) {
                continue;
            }
            match (self.roots.find(&seed.root_key), &outage) {
                (Err(_), _) => {}
                (Ok(RootKey::Service(_)), Some(fault)) => slot.record(seed.clone(), Err(fault.clone())),
                (Ok(key), _) => {
                    slot.attempt(key, seed, || slot.is_due(seed)).await;
                    if let Some(Err(fault @ RootKeyFault::Outage(_))) = slot.result(seed) {
                        outage = Some(fault);
                    }
                }
            }
        }
        if self.roots.is_test_due() {
            self.test_service().await;
        }
    }

    fn state(&self, row: &ProjectSeed) -> SeedState {
        let slot = self.slot(&row.project, &row.seed.id);
        if slot.bytes.get().is_some() && slot.cipher(row).is_none() {
            return SeedState::Unavailable(RootKeyFault::Mismatch(EARLIER_DAMAGED.to_owned()));
        }
        match self.roots.find(&row.seed.root_key).and_then(|_| slot.result(&row.seed).transpose()) {
            Ok(Some(())) => SeedState::Open,
            Ok(None) => SeedState::Pending,
            Err(fault) if slot.bytes.get().is_some() => SeedState::MemoryOnly(fault),
            Err(fault) => SeedState::Unavailable(fault),
        }
    }

    async fn retry(&self, row: &ProjectSeed) -> SeedState {
        if let Ok(key) = self.roots.find(&row.seed.root_key) {
            self.slot(&row.project, &row.seed.id).attempt(key, &row.seed, || true).await;
        }
        self.state(row)
    }

    async fn rewrap(&self, row: &ProjectSeed, root_key: &str) -> Result<WrappedSeed, KeyFault> {
        let bytes = self.open(row).await?.seed.clone();
        self.wrap(&row.project, &row.seed.id, bytes, root_key).await
    }

    async fn generate(&self, project: &ProjectName, root_key: &str) -> Result<WrappedSeed, KeyFault> {
        self.wrap(project, &new_id(), random(), root_key).await
    }
}

fn new_id() -> String {
    Digest(*random()).to_string()[..32].to_owned()
}

fn unavailable(why: &str) -> KeyFault {
    KeyFault::Unavailable(why.to_owned())
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock()
}
