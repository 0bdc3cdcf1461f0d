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
//! # Predicting a verdict
//!
//! 1. [`RuleSet`] says which rules apply to the request, and `thresholds` has their numbers.
//! 2. In `judging/group.rs`, each row of `GROUP_RULES` returns a finding about one service group. The gravest is its verdict.
//! 3. In `judging/stage.rs`, the first row of `STAGE_RULES` that finds something gives the verdict on the stage.
//! 4. `decision.rs` replaces that verdict only if a newer guard goes first, the plan refuses untested keys, the bakes are
//!    skipped, or the next step cannot be taken.
//!
//! # Terms
//!
//! | Term | Meaning | In stored names |
//! |---|---|---|
//! | service group | the instances of one service that read the same changed keys | group |
//! | place | what an instance has in the cohort, and a replacement can take | seat, member |
//! | control | the instances without the change, with which the calls of the cohort are compared | stable |
//! | switch back | gives some instances the earlier documents for a while, to make a control | |
//! | wave | one step that admits instances to the cohort | |
//! | pace | how many instances of a service may switch at one time | `max_unavailable_percent` |
//! | already unhealthy | unhealthy before it got the candidate | sick |
//! | tester | an instance of the cohort that the stage must hear from | |
//! | attempt | what one process did with one candidate | trial |
//! | shutdown, crash | the end of a process that has reported it, and of one that has not | goodbye, death |
//! | overdue, lost | silent for [`OVERDUE`], and for [`LOST_AFTER`] | |
//! | gone | shut down, or silent for so long that nobody counts on it | |
//!
//! # Why did a rollout abort?
//!
//! Look up its `reason_code` in [`AbortReason::code`]. Each reason names its rule. Search for ``Rule `name` `` to find the
//! one place of that rule. Its table of cases is the test of the same name, and `docs/development/rollout-rules.md` explains it to
//! users.
//!
//! # Adding a measure
//!
//! 1. Add what instances report to [`MeasureCounters`], and its difference between two reports to [`WorkSample`].
//! 2. Add it to [`domain::Measure`]. The compiler then asks for its value, for its comparison in
//!    `judging/measures/comparison.rs`, for its [`domain::StopCode`], and for its sentences in `application`.
//!
//! What can be counted as good and bad calls needs no measure. It is one more [`CallKind`] or [`CallSubject`].
//!
//! # Adding a rule
//!
//! 1. Give it a module in `judging` that returns a `RuleFinding`, and a row in `GROUP_RULES`. What it remembers is a field
//!    of `GroupMemory`, and its numbers belong in `thresholds`.
//! 2. Give it an [`AbortReason`] and an [`Obstacle`]. A hold aborts at the plan's timeout, unless the obstacle has a limit
//!    of its own.
//! 3. Give it a method of [`RuleSet`], which asks for its [planted fault](RolloutFault) in the fleet simulation.
//! 4. Add its name to the manual, and a table of cases.

mod choosing;
mod decision;
mod invariant;
mod invariant_checks;
mod judging;
mod memory;
mod observations;
mod planted;
mod rule_set;
mod survey;
mod thresholds;
mod time;
mod verdict;

pub use choosing::NextStep;
pub use decision::{RolloutDecision, decide};
pub use invariant::Invariant;
pub use judging::{
    SampleVerdict, StageTimes, WorkingControl, fails_more_than, judge_samples, pending_result,
};
pub use memory::RolloutMemory;
pub use observations::{
    CallCounts, CallKind, CallSubject, CandidateAttempt, CandidateVerdict, CheckAnswer, CheckQuery,
    DURATION_BOUNDS_MS, DURATION_BUCKETS, EndKind, EnvironmentReports, IgnoredRoutes, InstanceHealth,
    InstanceHistory, InstanceIdentity, InstanceReport, InstanceVitals, KnownInstance, LOGS_SIGNAL,
    LeaderKnowledge, MeasureCounters, NewerGuards, Observations, PacedChanges, ProcessEnd, ProcessSpan,
    RecalledChange, RefusedStep, RolloutMoment, RoutePast, RouteReport, RouteReports, RouteRun,
    StoppedChange, UnstagedChange, WorkCounters, WorkHistory, WorkSample, chance_of_run,
};
pub use planted::RolloutFault;
pub use rule_set::RuleSet;
pub use survey::{
    ClassifiedInstance, EnvironmentPace, FleetSurvey, GroupDetection, RolloutForecast, ServiceGroup,
    StatusCause, count,
};
pub use thresholds::calls::UNUSUAL_RUN_CHANCE;
pub use thresholds::instances::{LOST_AFTER, OVERDUE};
pub use thresholds::stages::CHECK_FAILURES_MAX;
pub use time::{ClockOffset, SteadyTime};
pub use verdict::{
    AbortReason, AwaitedInstances, Blocker, CheckObstacle, ComparedCalls, EmptyCohort, FailedInstances,
    HoldReason, NameSample, Obstacle, SharedCause, StageVerdict, StageWait, StoppedJob,
};

#[cfg(test)]
mod tests;
