//! The situations that a workload must reach, so that the absence of violations means something.

macro_rules! cases {
    ($($(#[doc = $doc:literal])* $variant:ident = $name:literal,)+) => {
        /// A situation in a history of protected environments.
        #[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
        pub enum ReviewCase {
            $($(#[doc = $doc])* $variant,)+
        }

        impl ReviewCase {
            pub const ALL: &[Self] = &[$(Self::$variant,)+];

            /// The name in reports.
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)+
                }
            }
        }
    };
}

cases! {
    /// A request was applied where a policy demands approvals.
    Applied = "applied",
    /// Such a request wrote to a base of the protected environment.
    AppliedToBase = "applied-to-base",
    AppliedImport = "applied-import",
    AppliedPolicy = "applied-policy",
    AppliedOnSchedule = "applied-on-schedule",
    /// The scheduled request that was approved after the last fault.
    AppliedAfterHealing = "applied-after-healing",
    /// Two applies of one request were in flight at once.
    ApplyRaced = "apply-raced",
    /// An apply was sent again after an unknown outcome.
    ApplyRetried = "apply-retried",
    Emergency = "emergency",
    EmergencyInFreeze = "emergency-in-freeze",
    /// A plain change that no policy forbids.
    Plain = "plain",
    PlainImport = "plain-import",
    /// The effective documents of an environment were compared with the model.
    Read = "read",
    RefusedWrite = "refused-write",
    RefusedBaseWrite = "refused-base-write",
    RefusedImport = "refused-import",
    RefusedPolicy = "refused-policy",
    RefusedSelfApproval = "refused-self-approval",
    RefusedUnapproved = "refused-unapproved",
    RefusedFrozen = "refused-frozen",
    RefusedStale = "refused-stale",
    RefusedNotDue = "refused-not-due",
    RefusedClosed = "refused-closed",
}
