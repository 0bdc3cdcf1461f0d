//! Join tokens that a test can read.

use crate::enrolment::{EnrolmentPorts, ForeignFault, ForeignTokens, Pass, PassMint, SignedAssertion};
use crate::ports::MintedKey;
use async_trait::async_trait;
use domain::{Digest, TrustTerms};
use serde_json::Value;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

const PREFIX: &str = "gdn_jt_test";

/// Generates the join tokens `gdn_jt_test1`, `gdn_jt_test2`, …, and takes any text as a public key. It has no
/// cryptography, so it refuses every assertion and token.
#[derive(Debug, Default)]
pub struct PlainPasses(AtomicU64);

impl PlainPasses {
    pub fn ports() -> EnrolmentPorts {
        let fake = Arc::new(Self::default());
        EnrolmentPorts { mint: fake.clone(), foreign: fake, certificates: None }
    }
}

impl PassMint for PlainPasses {
    fn join_token(&self) -> MintedKey {
        let secret = format!("{PREFIX}{}", self.0.fetch_add(1, Ordering::SeqCst) + 1);
        MintedKey { hash: Digest::of(&[secret.as_bytes()]), prefix: PREFIX.to_owned(), secret }
    }

    fn join_digest(&self, token: &str) -> Option<Digest> {
        token.starts_with(PREFIX).then(|| Digest::of(&[token.as_bytes()]))
    }

    fn public_key(&self, text: &str) -> Option<String> {
        (!text.is_empty()).then(|| text.to_owned())
    }

    fn assertion(&self, _: &str) -> Option<Box<dyn SignedAssertion>> {
        None
    }

    fn seal(&self, pass: &Pass) -> String {
        pass.subject()
    }

    fn open(&self, _: &str) -> Option<Pass> {
        None
    }
}

#[async_trait]
impl ForeignTokens for PlainPasses {
    fn check(&self, _: &TrustTerms) -> Result<(), (&'static str, String)> {
        Ok(())
    }

    async fn claims(&self, _: &TrustTerms, _: &str) -> Result<Value, ForeignFault> {
        Err(ForeignFault::Refused("has no valid signature"))
    }
}
