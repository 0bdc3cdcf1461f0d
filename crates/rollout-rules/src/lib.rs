//! Decides whether a rollout goes on, waits or aborts.
//!
//! A *rollout* gives a changed config, the *candidate*, to more and more instances, in *stages*. The instances that have
//! it are the *cohort*. A stage passes once its cohort has run the candidate well for a time, the *bake*. After the last
//! stage the change is applied, and a *guard* may watch it for a while by the same rules.
//!
//! The leader of the cluster calls [`decide`] several times a second. That function has no clock, lock or port, and
//! writes no sentence:
//!
//! ```text
//! Observations + RolloutMemory
//!   → survey      classifies each instance once, and divides the instances into service groups
//!   → judging     judges each service group, then the stage: pass, hold or abort
//!   → choosing    chooses the next step, such as a wave of instances for the cohort
//!   → invariants  checks that step by simpler, independent rules
//! → RolloutDecision: a verdict with its reason, the actions, and the new RolloutMemory
//! ```
//!
//! # Terms
//!
//! | Term | Meaning | In stored names |
//! |---|---|---|
//! | service group | the instances of one service that read the same changed keys | group |
//! | place | what an instance has in the cohort, and a replacement can take | seat, member |
//! | wave | one step that admits instances to the cohort | |
//! | pace | how many instances of a service may switch at one time | `max_unavailable_percent` |
//! | already unhealthy | unhealthy before it got the candidate | sick |
//! | tester | an instance of the cohort that the stage must hear from | |
//! | shutdown, crash | the end of a process that has reported it, and of one that has not | goodbye, death |
//! | overdue, lost | silent for [`OVERDUE`], and for [`LOST_AFTER`] | |
//! | gone | shut down, or silent for so long that nobody counts on it | |
//!
//! # Why did a rollout abort?
//!
//! Look up its `reason_code` in [`AbortReason::code`]. Each reason names its rule. Search for ``Rule `name` `` to find the
//! one place of that rule. Its table of cases is the test of the same name, and `docs/rollout-rules.md` explains it to
//! users.
//!
//! # Adding a measure
//!
//! `judging/signals` is the model.
//!
//! 1. Add what instances report to [`InstanceVitals`]. A fact about a single instance becomes a field of
//!    [`ClassifiedInstance`].
//! 2. Add a module to `judging`. What it remembers, such as since when the cohort has been worse, is a type with private
//!    fields. It is a field of `GroupMemory`, whose `begin_stage` resets it.
//!    The value from before the change belongs in [`domain::GroupBaseline`], which a new leader gets too. Measure it in
//!    `GroupMemory::new`; `choosing/wave.rs` can refine it with each wave.
//! 3. Call it in `judging/group.rs`: in `judge` to abort and to give the earliest time for that, and in `suspicion` to
//!    hold the stage and admit nobody. Both also run during a guard. A mere condition for passing belongs in
//!    `judging/passing.rs`, where a guard has its own. Every hold for an [`Obstacle`] aborts at the plan's timeout.
//! 4. Give it an [`AbortReason`] with a [`domain::StopCode`], and an [`Obstacle`]. The compiler then asks for their
//!    sentences in `application`.
//! 5. Add its name to the manual, a table of cases, and a [planted fault](RolloutFault) for the fleet simulation.

mod choosing;
mod decision;
mod invariant;
mod invariant_checks;
mod judging;
mod memory;
mod observations;
mod planted;
mod survey;
mod time;
mod verdict;

pub use choosing::NextStep;
pub use decision::{RolloutDecision, decide};
pub use invariant::Invariant;
pub use judging::{CHECK_FAILURES_MAX, SampleVerdict, StageTimes, judge_samples, pending_result};
pub use memory::RolloutMemory;
pub use observations::{
    CandidateTrial, CandidateVerdict, CheckAnswer, CheckQuery, EndKind, EnvironmentReports, InstanceHealth,
    InstanceHistory, InstanceIdentity, InstanceReport, InstanceVitals, KnownInstance, LOST_AFTER,
    LeaderKnowledge, OVERDUE, Observations, PacedChanges, ProcessEnd, ProcessSpan, RecalledChange,
    RefusedStep, RolloutMoment,
};
pub use planted::RolloutFault;
pub use survey::{
    ClassifiedInstance, EnvironmentPace, FleetSurvey, RolloutForecast, ServiceGroup, StandingCause, count,
};
pub use time::{ClockOffset, SteadyTime};
pub use verdict::{
    AbortReason, AwaitedInstances, Blocker, CheckObstacle, EmptyCohort, FailedInstances, HoldReason,
    NameSample, Obstacle, StageVerdict, StageWait,
};

#[cfg(test)]
mod tests;
