//! What must hold for every decision. A violation is a bug in Guardian.

/// A violated invariant holds its rollout, because a wrong step could spread a bad change. The caller logs it, and every
/// test fails on it.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Invariant {
    /// The plan has a stage, and no more stages have begun than it has.
    StagesWithinPlan,
    EveryInstanceHasAProcess,
    NoStepWhilePaused,
    /// A stage or a guard ends only if each service group has passed or is untested.
    EveryGroupHasPassed,
    /// Bakes are skipped only before the first stage, and only if no instance reads the change.
    NoSkipWithReaders,
    /// Below 100 %, a wave admits at most the stage's share of a service group.
    WaveWithinShare,
    /// Until the cohort opens, a wave admits no more healthy instances than the pace has room for.
    WaveWithinPace,
    SuspiciousGroupDoesNotGrow,
}
