//! The limits behind the ports at which a request is refused for now.

/// A limit that was reached.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Overload {
    /// The turns at the threads for large documents.
    LargeDocuments,
    /// The turns of large commands at the log.
    LargeCommands,
    /// The proposals that wait for the log.
    Proposals,
    /// The linearizable reads that wait for the leader's confirmation.
    ReadBarriers,
    /// The passwords that wait to be hashed.
    PasswordHashes,
    /// The attempts to bring the identity database up to the cluster's state.
    IdentityDatabase,
    /// The duration of the check of a plan.
    PlanCheck,
}

impl Overload {
    /// The stable name in refusals and metrics.
    pub const fn name(self) -> &'static str {
        match self {
            Self::LargeDocuments => "large_documents",
            Self::LargeCommands => "large_commands",
            Self::Proposals => "proposals",
            Self::ReadBarriers => "read_barriers",
            Self::PasswordHashes => "password_hashes",
            Self::IdentityDatabase => "identity_database",
            Self::PlanCheck => "plan_check",
        }
    }
}
