//! The keys of secret values: a root key wraps one seed for each project, and a seed seals values.

use async_trait::async_trait;
use domain::{Digest, ProjectName, ProjectSeed, WrappedSeed};
use std::sync::Arc;

/// The reason why this node cannot make or use a seed.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum KeyFault {
    #[error("this node has no root key for secrets")]
    NotConfigured,
    /// The cause, for any caller: it contains no key, path or address.
    #[error("{0}")]
    Unavailable(String),
}

/// The result of [`Keyring::renew`].
#[derive(Debug)]
pub struct RenewedSeed {
    /// The new seed, wrapped by the root key.
    pub seed: WrappedSeed,
    /// The seed that it replaces, wrapped by the new seed, so that the values sealed so far can still be opened.
    pub previous: String,
}

/// The root keys of a node, and the seeds that it has unwrapped.
#[async_trait]
pub trait Keyring: Send + Sync {
    /// A new random seed, wrapped by the current root key. `others` are the seeds that the cluster has.
    async fn create(&self, project: &ProjectName, others: &[&WrappedSeed]) -> Result<WrappedSeed, KeyFault>;

    /// Makes a random successor of the project's seed, under the root key of this name. Both seeds of the result were
    /// unwrapped once, as a test.
    async fn renew(&self, row: &ProjectSeed, root_key: &str) -> Result<RenewedSeed, KeyFault>;

    /// The cipher of a project. Waits, with a deadline, only until the node has tried once to unwrap its seed.
    async fn cipher(&self, row: &ProjectSeed) -> Result<Arc<dyn ValueCipher>, KeyFault>;

    /// The cipher for dry runs in a project without a seed. It is the same until the process ends, and never stored.
    /// Fails if the node has no root key.
    fn dry_run_cipher(&self) -> Result<Arc<dyn ValueCipher>, KeyFault>;
}

/// Authenticated encryption with the seeds of one project. Only the current seed seals.
pub trait ValueCipher: Send + Sync {
    /// Encrypts a text for one place. The result is different each time, and has at least 64 characters, all of
    /// base64url. The caller adds [`domain::CIPHERTEXT_PREFIX`].
    fn seal(&self, place: &[u8], plaintext: &str) -> Result<String, KeyFault>;

    /// `None` unless the text is exactly a result of [`Self::seal`] for this place, with the current or an earlier seed.
    fn open(&self, place: &[u8], sealed: &str) -> Option<String>;

    /// A message authentication code (MAC) of `digest`, with a key that is derived from the current seed.
    ///
    /// The log stores it in place of the digest of a request that has secrets. It still identifies a retry, but nobody
    /// can test guesses of a secret against it without the seed.
    fn keyed(&self, digest: &Digest) -> Digest;

    /// Whether `keyed` is the result of [`Self::keyed`] for the digest, with the current or an earlier seed.
    fn has_keyed(&self, digest: &Digest, keyed: &Digest) -> bool;
}
