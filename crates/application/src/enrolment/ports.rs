//! The cryptography that enrolment needs, and the issuers of other systems.

use super::Pass;
use crate::ports::MintedKey;
use async_trait::async_trait;
use domain::{Digest, TrustTerms};
use serde_json::Value;
use std::sync::Arc;

/// The ports of enrolment.
#[derive(Clone)]
pub struct EnrolmentPorts {
    pub mint: Arc<dyn PassMint>,
    pub foreign: Arc<dyn ForeignTokens>,
    /// `None` if the node does not accept the certificates of instances.
    pub certificates: Option<Arc<dyn CertificateIssuer>>,
}

impl std::fmt::Debug for EnrolmentPorts {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("EnrolmentPorts").finish_non_exhaustive()
    }
}

/// Join tokens, the keys of instances, and short-lived tokens.
pub trait PassMint: Send + Sync {
    /// A new join token. No API key has a secret with the same digest.
    fn join_token(&self) -> MintedKey;

    /// The digest of a join token; `None` if the text is not one.
    fn join_digest(&self, token: &str) -> Option<Digest>;

    /// The canonical form of a public key; `None` if it is malformed or of an unsupported type.
    fn public_key(&self, text: &str) -> Option<String>;

    /// Reads an assertion without verifying it; `None` if it is malformed.
    fn assertion(&self, text: &str) -> Option<Box<dyn SignedAssertion>>;

    /// The token for a pass. Every node of the cluster can open it.
    fn seal(&self, pass: &Pass) -> String;

    /// The pass in a token, expired or not; `None` unless this cluster has sealed it.
    fn open(&self, token: &str) -> Option<Pass>;
}

/// The statement with which an instance proves that it has its private key.
pub trait SignedAssertion: Send + Sync {
    /// The claims, which anybody could have written.
    fn claims(&self) -> &Value;

    /// Whether this canonical public key verifies the signature.
    fn is_signed_by(&self, public_key: &str) -> bool;
}

/// Verifies the tokens of other systems.
#[async_trait]
pub trait ForeignTokens: Send + Sync {
    /// Checks the form of a rule's issuer and keys, without connecting. Fails with the field and the reason.
    fn check(&self, terms: &TrustTerms) -> Result<(), (&'static str, String)>;

    /// The claims of a token that the rule's issuer has signed. Checks no claim.
    async fn claims(&self, terms: &TrustTerms, token: &str) -> Result<Value, ForeignFault>;
}

/// Why a token of another system was not verified. The texts are shown to the caller.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum ForeignFault {
    #[error("the token {0}")]
    Refused(&'static str),
    #[error("the keys of the issuer cannot be fetched: {0}")]
    Unavailable(String),
}

/// Issues client certificates under an authority that serves nothing else.
pub trait CertificateIssuer: Send + Sync {
    /// The certificate for a canonical public key, which names the pass and ends with it.
    fn issue(
        &self,
        pass: &Pass,
        public_key: &str,
    ) -> Result<String, Box<dyn std::error::Error + Send + Sync>>;
}
