//! A scripted identity provider, and an observer that records events.

use crate::ports::identity::{
    ExternalProfile, IdentityObserver, IdentityProviders, Observation, PendingSignIn, ProviderError,
};
use async_trait::async_trait;
use domain::{Digest, GroupName, ProviderName, Timestamp};
use parking_lot::Mutex;
use std::collections::BTreeMap;

/// The name of the scripted provider.
const NAME: &str = "corp";

/// A provider named `corp` that accepts the codes given by the test.
#[derive(Debug, Default)]
pub struct ScriptedProvider {
    members: Mutex<BTreeMap<String, ExternalProfile>>,
    mapping: Mutex<Vec<(String, GroupName)>>,
}

/// The error of an unavailable provider.
#[derive(Debug, thiserror::Error)]
#[error("the provider does not answer")]
struct Silent;

impl ScriptedProvider {
    /// Makes `code` return this identity.
    pub fn say(&self, code: &str, profile: ExternalProfile) {
        self.members.lock().insert(code.to_owned(), profile);
    }

    /// Maps a group of the provider to a group of this platform.
    pub fn map(&self, theirs: &str, ours: GroupName) {
        self.mapping.lock().push((theirs.to_owned(), ours));
    }
}

#[async_trait]
impl IdentityProviders for ScriptedProvider {
    fn names(&self) -> Vec<ProviderName> {
        vec![ProviderName::parse(NAME).expect("a name")]
    }

    async fn begin(
        &self,
        provider: &ProviderName,
        state: &str,
        at: Timestamp,
    ) -> Result<(String, PendingSignIn), ProviderError> {
        if provider.as_str() != NAME {
            return Err(ProviderError::Unknown);
        }
        let pending = PendingSignIn {
            state: Digest::of(&[state.as_bytes()]),
            provider: provider.clone(),
            nonce: "nonce".into(),
            verifier: "verifier".into(),
            expires_at: Timestamp(at.0 + 600_000),
        };
        Ok((format!("https://corp.example/authorize?state={state}"), pending))
    }

    async fn finish(
        &self,
        _: &PendingSignIn,
        code: &str,
        _: Timestamp,
    ) -> Result<ExternalProfile, ProviderError> {
        if code == "silent" {
            return Err(ProviderError::Unavailable(Box::new(Silent)));
        }
        let members = self.members.lock();
        members.get(code).cloned().ok_or_else(|| ProviderError::Refused("wrong code".to_owned()))
    }

    fn groups(&self, _: &ProviderName) -> Vec<(String, GroupName)> {
        self.mapping.lock().clone()
    }
}

/// Records all events.
#[derive(Debug, Default)]
pub struct Notebook(Mutex<Vec<Observation>>);

impl Notebook {
    /// The number of times that an event was recorded.
    pub fn count(&self, observation: Observation) -> usize {
        let observations = self.0.lock();
        observations.iter().filter(|recorded| **recorded == observation).count()
    }
}

impl IdentityObserver for Notebook {
    fn observe(&self, observation: Observation) {
        self.0.lock().push(observation);
    }
}
