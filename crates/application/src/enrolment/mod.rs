//! Enrolment: join tokens and trust rules, and the short-lived credentials that hosts and jobs get through them. Only
//! the enrolment itself is a write; a credential is issued from the node's own state, without the identity database.

mod admission;
mod claims;
mod pass;
mod ports;
mod rules;

pub(crate) use admission::{CERTIFICATE_LIFETIME_MS, TOKEN_LIFETIME_MS};
pub use admission::{IssuedCertificate, IssuedPass};
pub use pass::Pass;
pub use ports::{CertificateIssuer, EnrolmentPorts, ForeignFault, ForeignTokens, PassMint, SignedAssertion};
pub use rules::{CreateEnrolmentRule, EnrolledDetail, EnrolmentRuleDetail};

use crate::commit::Committer;
use crate::debug::debug_by_name;
use crate::replica::LocalReplica;

/// Use cases for join tokens, trust rules and enrolled instances.
#[derive(Clone)]
pub struct Enrolments {
    pub(crate) replica: LocalReplica,
    pub(crate) committer: Committer,
    pub(crate) ports: EnrolmentPorts,
}

debug_by_name!(Enrolments);
