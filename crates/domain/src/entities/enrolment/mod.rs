//! Enrolment: how a host or a job gets short-lived credentials. A join token or a trust rule owns an API key that no
//! secret opens. The credentials act as that key, so permissions, scopes and revocation work as for any other key.

mod commands;
mod events;
mod table;
#[cfg(test)]
mod tests;

pub use commands::{EnrolmentCommand, EnrolmentRefusal};
pub use events::EnrolmentEvent;

use crate::{Digest, InstanceName, KeyRef, Labels, Revision, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A join token or a trust rule. Its name, rights and author are those of its API key.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct EnrolmentRule {
    pub key: KeyRef,
    /// The labels of every instance that it admits.
    pub labels: Labels,
    pub terms: EnrolmentTerms,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum EnrolmentTerms {
    /// A join token. The hash of the API key is the digest of the token's secret.
    Join(JoinTerms),
    Trust(TrustTerms),
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct JoinTerms {
    pub uses: u32,
    /// A deregistration does not give a use back.
    pub used: u32,
    pub expires_at: Timestamp,
    /// A deleted token is retained, unseen, for the instances that it has enrolled.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_deleted: bool,
    /// When it last raised an alert.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reused_at: Option<Timestamp>,
}

/// The tokens of another system that a trust rule accepts.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct TrustTerms {
    pub issuer: String,
    pub audience: String,
    /// The demanded value of each claim. A value that ends in `*` is a prefix.
    pub claims: BTreeMap<String, String>,
    /// The issuer's public keys as JSON text; `None` if they are fetched from the issuer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keys: Option<String>,
}

/// Identifies an enrolment. The name alone is also unique within the project.
#[derive(Clone, Debug, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize)]
pub struct EnrolledId {
    /// The API key of the join token.
    pub key: KeyRef,
    pub name: InstanceName,
}

/// An instance that has spent a use of a join token on its public key.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct EnrolledInstance {
    pub id: EnrolledId,
    /// The encoded public key, with which the instance proves who it is.
    pub public_key: String,
    pub enrolled_at: Timestamp,
    /// Credentials name this revision, so they are not valid for a later enrolment of the same name.
    pub revision: Revision,
}

impl EnrolmentRule {
    /// Maximum number of join tokens of one project that can still be used.
    pub const JOIN_TOKENS_MAX: usize = 1000;
    /// Maximum number of trust rules in one project.
    pub const TRUST_RULES_MAX: usize = 100;
    /// Maximum number of enrolled instances in one project.
    pub const ENROLLED_MAX: usize = 20_000;

    pub fn join(&self) -> Option<&JoinTerms> {
        match &self.terms {
            EnrolmentTerms::Join(terms) => Some(terms),
            EnrolmentTerms::Trust(_) => None,
        }
    }

    pub fn trust(&self) -> Option<&TrustTerms> {
        match &self.terms {
            EnrolmentTerms::Join(_) => None,
            EnrolmentTerms::Trust(terms) => Some(terms),
        }
    }
}

impl JoinTerms {
    /// The shortest time between two alerts about one token, in milliseconds. Each alert is a write.
    const ALERT_INTERVAL_MS: i64 = 60_000;

    pub fn new(uses: u32, expires_at: Timestamp) -> Self {
        Self { uses, used: 0, expires_at, is_deleted: false, reused_at: None }
    }

    pub fn is_spent(&self) -> bool {
        self.used >= self.uses
    }

    /// Whether another instance can enrol at the time `at`.
    pub fn is_usable(&self, at: Timestamp) -> bool {
        self.has_uses() && at < self.expires_at
    }

    /// Whether a reuse at the time `at` raises an alert.
    pub fn is_alert_due(&self, at: Timestamp) -> bool {
        self.reused_at.is_none_or(|last| at.0.abs_diff(last.0) >= Self::ALERT_INTERVAL_MS.unsigned_abs())
    }

    fn has_uses(&self) -> bool {
        !self.is_deleted && !self.is_spent()
    }
}

impl EnrolledInstance {
    /// The digest of the encoded public key.
    pub fn fingerprint(&self) -> Digest {
        Digest::of(&[self.public_key.as_bytes()])
    }
}
