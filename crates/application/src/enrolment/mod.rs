//! Enrolment: join tokens and trust rules, and the short-lived credentials that hosts and jobs get through them. Only
//! the enrolment itself is a write; a credential is issued from the node's own state, without the identity database.

mod admission;
mod claims;
mod pass;
mod ports;
mod rules;

pub use admission::{IssuedCertificate, IssuedPass};
pub use pass::Pass;
pub use ports::{CertificateIssuer, EnrolmentPorts, ForeignFault, ForeignTokens, PassMint, SignedAssertion};
pub use rules::{CreateEntryRule, EnrolledDetail, EntryRuleDetail};

use crate::debug::debug_by_name;
use crate::{Application, Core};

/// Use cases for join tokens, trust rules and enrolled instances.
#[derive(Clone)]
pub struct Enrolments {
    core: Core,
    ports: EnrolmentPorts,
}

debug_by_name!(Enrolments);

impl Application {
    /// Adds enrolment. A node without the secrets of its cluster has no ports for it.
    #[must_use]
    pub fn with_enrolments(self, ports: Option<EnrolmentPorts>) -> Self {
        let enrolments = ports.map(|ports| Box::new(Enrolments { core: self.core().clone(), ports }));
        Self { enrolments, ..self }
    }
}
