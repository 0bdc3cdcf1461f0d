//! The keys that a node has loaded, and the stored data that needs them. Only names and fingerprints appear here.

use super::identity::IdentityError;
use async_trait::async_trait;
use domain::{Timestamp, UserId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io;
use std::ops::Range;

/// The numbers in names of key files that are Unix times in seconds: the years 2020 to 2099.
const TIMES_IN_NAMES: Range<i64> = 1_577_836_800..4_102_444_800;

#[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum HeldKeyKind {
    Signing,
    Pepper,
    Cluster,
    Root,
    Backup,
    /// An authority of the certificates that members show each other.
    PeerCa,
    /// The authority of the certificate that a member shows its clients.
    ServerCa,
}

impl HeldKeyKind {
    pub const ALL: [Self; 7] =
        [Self::Signing, Self::Pepper, Self::Cluster, Self::Root, Self::Backup, Self::PeerCa, Self::ServerCa];
}

/// How far a key has come in its rotation.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum KeyStage {
    /// Used for new data.
    Current,
    /// Newer than the current key, and only accepted so far.
    Next,
    /// Older than the current key, and still accepted.
    Old,
    /// Needed by stored data, but not loaded.
    Missing,
}

/// A key on one node. Members send it to each other, so fields are only added, each with a default.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct HeldKey {
    pub kind: HeldKeyKind,
    /// The name of its file without the extension, or else its fingerprint.
    pub name: String,
    /// Equal on two members exactly if their keys are interchangeable. It reveals nothing of the key.
    pub fingerprint: String,
    /// What stored data calls the key.
    pub reference: String,
    pub created_at: Option<Timestamp>,
    pub stage: KeyStage,
}

impl HeldKey {
    /// A key that is known only by its fingerprint.
    pub fn unnamed(kind: HeldKeyKind, fingerprint: &str, stage: KeyStage) -> Self {
        Self {
            kind,
            name: fingerprint.to_owned(),
            fingerprint: fingerprint.to_owned(),
            reference: fingerprint.to_owned(),
            created_at: None,
            stage,
        }
    }

    /// The key under the name of its file. A name such as `pepper-1795253400` also tells its age.
    #[must_use]
    pub fn named(self, name: &str) -> Self {
        let number = name.rsplit_once('-').and_then(|(_, number)| number.parse::<i64>().ok());
        let seconds = number.filter(|number| TIMES_IN_NAMES.contains(number));
        Self { name: name.to_owned(), created_at: seconds.map(|seconds| Timestamp(seconds * 1000)), ..self }
    }
}

/// How many things need each key, by its [reference](HeldKey::reference).
pub type CountsByKey = BTreeMap<String, u64>;

/// The keys of this node. Each call has a deadline.
#[async_trait]
pub trait KeyInventory: Send + Sync {
    /// The loaded keys, except the root keys, which [`super::RootKeys`] knows.
    fn held(&self) -> Vec<HeldKey>;

    /// The names of the files with root keys, without their extensions, by fingerprint.
    async fn root_key_files(&self) -> io::Result<BTreeMap<String, String>>;

    /// Counts the scheduled full backups that an old backup key opens, and the current one does not.
    async fn backups_by_old_key(&self) -> io::Result<CountsByKey>;
}

/// The credentials of users that depend on a key.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum KeyedCredential {
    /// The password of an active user, which needs a pepper.
    Password,
    /// The confirmed secret of an authenticator, which needs a cluster key.
    SecondFactor,
}

/// The encrypted secret of a user's authenticator.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct SealedFactor {
    pub user: UserId,
    pub sealed: Vec<u8>,
}

/// Finds credentials by the [reference](HeldKey::reference) of their key. Each call has a deadline.
#[async_trait]
pub trait KeyedCredentialStore: Send + Sync {
    async fn count_by_key(&self, what: KeyedCredential) -> Result<CountsByKey, IdentityError>;

    /// The first e-mail addresses of the users who need a key, sorted.
    async fn users_of_key(
        &self,
        what: KeyedCredential,
        reference: &str,
        limit: u32,
    ) -> Result<Vec<String>, IdentityError>;

    /// The secrets under a cluster key, confirmed or not, sorted by user.
    async fn factors_of_key(
        &self,
        reference: &str,
        after: Option<&UserId>,
        limit: u32,
    ) -> Result<Vec<SealedFactor>, IdentityError>;

    /// Stores another encryption of the same secret. False if the secret was replaced or removed meanwhile.
    async fn replace_sealed(&self, before: &SealedFactor, sealed: &[u8]) -> Result<bool, IdentityError>;
}
