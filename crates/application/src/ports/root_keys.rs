//! The upkeep of a node's root keys, and what members tell each other about them. Only names of keys appear here.

use super::KeyFault;
use crate::jobs::JobStatus;
use async_trait::async_trait;
use domain::{ProjectName, ProjectSeed, WrappedSeed};
use secrecy::SecretString;
use serde::{Deserialize, Serialize};

/// The operator's side of a [`super::Keyring`].
#[async_trait]
pub trait RootKeys: Send + Sync {
    /// The root keys as of the last [`Self::reload`] or [`Self::follow`].
    fn names(&self) -> RootKeyNames;

    /// Reads the root keys again, and tests the key service.
    async fn reload(&self);

    /// Unwraps the new ones among all seeds of the cluster, retries failures that are due, and forgets other seeds.
    /// Also notices changed root keys. Must be called regularly.
    async fn follow(&self, seeds: &[&ProjectSeed]);

    /// What is known about a seed, without waiting.
    fn state(&self, seed: &ProjectSeed) -> SeedState;

    /// Tries to unwrap a seed now, whatever an earlier attempt found.
    async fn retry(&self, seed: &ProjectSeed) -> SeedState;

    /// The same seed under the root key of this name. The result was unwrapped once, as a test.
    async fn rewrap(&self, seed: &ProjectSeed, root_key: &str) -> Result<WrappedSeed, KeyFault>;

    /// A new random seed under the root key of this name.
    async fn generate(&self, project: &ProjectName, root_key: &str) -> Result<WrappedSeed, KeyFault>;
}

/// A service that encrypts with a root key that never leaves it. Each call has a deadline.
#[async_trait]
pub trait KeyService: Send + Sync {
    /// The name of the root key, without a version.
    fn name(&self) -> &str;

    /// Encrypts bytes that are given in base64. Returns the version of the key and the ciphertext.
    async fn encrypt(&self, plaintext: &SecretString) -> Result<(u64, String), RootKeyFault>;

    /// The bytes in base64.
    async fn decrypt(&self, ciphertext: &str) -> Result<SecretString, RootKeyFault>;
}

/// Why a root key did not wrap or unwrap. The text is for operators: it may name paths and addresses.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum RootKeyFault {
    /// The key is missing, or it is not the one that wrapped the seed.
    #[error("{0}")]
    Mismatch(String),
    /// The key service did not try the key.
    #[error("{0}")]
    Outage(String),
}

/// A seed on one node.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum SeedState {
    Open,
    /// The node has not tried to unwrap the stored form yet.
    Pending,
    /// The node uses the seed, but could not unwrap it after a restart.
    MemoryOnly(RootKeyFault),
    Unavailable(RootKeyFault),
}

impl SeedState {
    pub fn fault(&self) -> Option<&RootKeyFault> {
        match self {
            Self::Open | Self::Pending => None,
            Self::MemoryOnly(fault) | Self::Unavailable(fault) => Some(fault),
        }
    }

    /// Whether only another root key could open the seed.
    pub fn is_lost(&self) -> bool {
        matches!(self, Self::Unavailable(RootKeyFault::Mismatch(_)))
    }
}

/// The root keys of a node. A name may end with `@` and a version.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub struct RootKeyNames {
    /// The key for the next rotation.
    pub current: Option<String>,
    /// The keys that work, the newest first.
    pub usable: Vec<String>,
    /// Why other keys do not work.
    pub faults: Vec<String>,
}

impl RootKeyNames {
    /// Whether two names differ at most in their versions.
    pub fn is_same(name: &str, other: &str) -> bool {
        name.split('@').next() == other.split('@').next()
    }

    pub fn has(&self, name: &str) -> bool {
        self.usable.iter().any(|own| Self::is_same(own, name))
    }
}

/// What a member tells the others, as the note of the job [`Self::JOB`]. Fields are only added, each with a default.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub struct KeyReport {
    pub keys: RootKeyNames,
    /// The number of seeds in each [`SeedState`].
    pub open: u64,
    pub pending: u64,
    pub memory_only: u64,
    pub unavailable: u64,
    /// The first [`Self::LOST_LISTED_MAX`] projects whose seeds are [lost](SeedState::is_lost).
    pub lost: Vec<ProjectName>,
    /// The first fault of a key or a seed.
    pub cause: Option<String>,
}

impl KeyReport {
    pub const JOB: &str = "unwrap-seeds";
    pub const LOST_LISTED_MAX: usize = 100;

    /// The report among the jobs of a member; `None` before its first one.
    pub fn among(jobs: &[JobStatus]) -> Option<Self> {
        serde_json::from_str(jobs.iter().find(|job| job.name == Self::JOB)?.note.as_ref()?).ok()
    }
}
