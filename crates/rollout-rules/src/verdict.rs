//! The verdict on a stage or a guard, with its reason and the evidence for it. The codes are a part of the API, so none
//! is ever renamed.

use crate::invariant::Invariant;
use crate::observations::{CallKind, CallSubject};
use domain::{
    CheckName, CohortTag, ConfigKey, EventCounts, FailedRoute, InstanceName, Measure, MeasureResult,
    MetricValue, RouteName, RunKind, StopCode,
};
use std::collections::BTreeSet;

/// Maximum number of names in a reason.
const NAMES_MAX: usize = 3;

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum StageVerdict {
    Pass,
    Hold(HoldReason),
    /// The caller must abort the rollout, or during a guard undo the change.
    Abort(AbortReason),
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum AbortReason {
    /// As many instances have failed as the plan's `abort_after_failures`. See the rules `failed_instances`,
    /// `unexplained_crashes` and `tolerated_instances`.
    FailedInstances(Box<FailedInstances>),
    /// See the rules `worse_than_control` and `lasting_harm`.
    WorseCalls(Box<ComparedCalls>),
    /// No control has done better.
    SharedFailure { calls: Box<ComparedCalls>, cause: SharedCause },
    /// See the rule `stopped_job`.
    StoppedJob(StoppedJob),
    /// See the rules `confirmed_measure` and `hang_explains`.
    WorseMeasure { group: String, result: Box<MeasureResult>, cohort: NameSample<InstanceName> },
    /// See the rule `repeated_exits`.
    RepeatedExits(NameSample<InstanceName>),
    /// See the rule `restart_loop`.
    RestartLoop(NameSample<InstanceName>),
    /// See the rule `repeated_bakes`.
    RepeatedBakes(NameSample<InstanceName>),
    /// See the rule `too_many_replacements`.
    TooManyReplacements { group: String, replacements: u32 },
    /// See the rule `failed_check`. The value is `None` if it is infinite.
    FailedCheck { check: CheckName, value: Option<MetricValue> },
    /// See the rules `refused_untested_keys` and `unused_keys`.
    UntestedKeys(NameSample<ConfigKey>),
    /// See the rule `timeout`, and the rule of the obstacle.
    Timeout(StageWait),
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct FailedInstances {
    /// They rejected the change, or failed their health check with it.
    pub rejected: NameSample<InstanceName>,
    /// They reported a crash, or a new process took their id.
    pub crashed: NameSample<InstanceName>,
    /// They stopped reporting without a shutdown, which counts as a crash too.
    pub lost: NameSample<InstanceName>,
    /// Two processes report with their id.
    pub duplicate: NameSample<InstanceName>,
    /// The number of those that missed a timeout earlier in the rollout, which went on without them.
    pub tolerated: usize,
}

/// The bad calls of one kind, with the change and without it.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ComparedCalls {
    pub group: String,
    pub subject: CallSubject,
    pub kind: CallKind,
    pub cohort: EventCounts,
    /// In the same time; `None` if it had no calls. For a variant, these are the other calls of its route.
    pub control: Option<EventCounts>,
    /// Before the change; `None` if that is unknown.
    pub earlier: Option<EventCounts>,
}

/// Why trouble is blamed on a change although no control has done better.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum SharedCause {
    /// See the rule `returned_trouble`.
    Returned,
    /// See the rule `shared_failure`.
    BeganWithChange,
    /// See the rule `unsettled_trouble`.
    Lasting,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct StoppedJob {
    pub group: String,
    pub route: RouteName,
}

/// Why a stage or a guard has not passed yet.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum HoldReason {
    /// It may also be waiting, and that wait can still time out.
    Paused,
    /// It aborts if this lasts until the timeout, unless the obstacle has a limit of its own.
    Waiting(StageWait),
    /// Instances may not have reported to this leader yet.
    NewLeader,
    /// No reader is known, but one may still report. See the rule `skipped_bakes`.
    AwaitingReaders,
    /// The cohort grows at the pace.
    Admitting,
    Baking,
    /// It bakes without any instance.
    BakingUntested,
    /// The bake is over, and the reports from after its end are on their way.
    ConfirmingBake,
    Guarding,
    /// The guard's time is over, but not every instance has reported since.
    ConfirmingGuard,
    /// The guard's time is over, but it judges afresh after another change was stopped.
    GuardingAfresh,
    /// The guard's time is over, but instances fail under a newer candidate.
    GuardingBesideRollout,
    /// This instance has crashed once. See the rule `single_crash`.
    GuardingAfterCrash(InstanceName),
    /// See the rule `waiting_guard`.
    AwaitingStart,
    /// The guard has found a failure. See the rule `newest_guard_first`.
    NewerGuard,
    /// A manual stage is healthy, and somebody must advance it.
    Manual,
    /// The stage is healthy, but the next step needs instances whose node the leader does not hear.
    NextStepNeedsNode,
    Blocked(Blocker),
    BrokenInvariant(Invariant),
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct StageWait {
    /// The most serious one.
    pub obstacle: Obstacle,
    /// Whether further service groups have one too.
    pub has_other_groups: bool,
}

/// What a stage or a guard waits for, until its timeout.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Obstacle {
    /// See the rule `unheard_node`.
    UnheardNode(NameSample<InstanceName>),
    /// See the rule `outage`.
    Outage,
    /// These instances may have crashed. See the rule `unexplained_crashes`.
    OverdueReports(NameSample<InstanceName>),
    /// See the rules `worse_than_before` and `weak_evidence`.
    WorseCalls(Box<ComparedCalls>),
    /// The control has them too. See the rule `shared_trouble`.
    SharedErrors(Box<ComparedCalls>),
    /// As `SharedErrors`, and they began with the change. See the rule `shared_failure`.
    SharedFailure(Box<ComparedCalls>),
    /// There is no control. See the rule `lasting_harm`.
    UnexplainedCalls(Box<ComparedCalls>),
    /// See the rule `switch_back`.
    SwitchedBack { calls: Box<ComparedCalls>, instances: usize },
    /// A switch back has ended. See the rule `returned_trouble`.
    GivenAgain { group: String },
    /// See the rule `stopped_job`.
    StoppedJob(StoppedJob),
    /// See the rule `confirmed_measure`.
    WorseMeasure { group: String, measure: Measure },
    /// See the rule `too_little_work`.
    AwaitingWork { group: String },
    /// See the rules `repeated_exits` and `last_stable_instance`.
    UnexplainedExits(NameSample<InstanceName>),
    /// See the rule `most_must_run`.
    MostFailed { failed: usize, cohort_size: usize },
    /// They do not run the change yet, or are not ready with it. See the rules `bake_begins` and `health_after_bake`.
    NotApplied(AwaitedInstances),
    /// See the rule `health_after_bake`.
    NoHealthReport(AwaitedInstances),
    /// See the rule `whole_bake`.
    NoWholeBake { group: String },
    /// See the rule `min_events`.
    TooFewEvents { group: String, wanted: u64, counted: u64 },
    /// See the rule `events_need_signals`.
    NoSignals,
    /// The instances that the cohort needs are taking another change, or their node is not heard. See the rule
    /// `bake_begins`.
    BusyInstances,
    /// See the rule `bake_begins`.
    NoHealthyInstance,
    /// These instances still fail from an earlier change. See the rule `last_healthy_instance`.
    FailingVictims(NameSample<InstanceName>),
    /// See the rule `empty_cohort`.
    EmptyCohort(EmptyCohort),
    /// See the rule `check_after_bake`.
    Check(CheckName, CheckObstacle),
}

/// Instances of the cohort that have not answered.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct AwaitedInstances {
    pub names: NameSample<InstanceName>,
    /// Those that were healthy before the change. At the timeout, each is one failed instance.
    pub(crate) healthy: Vec<CohortTag>,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum EmptyCohort {
    /// Only unhealthy instances read the change, and none has taken it.
    OnlyUnhealthy,
    /// Instances read the change, but the stage selects none.
    NoneSelected,
    NoReaders(NameSample<ConfigKey>),
    /// The plan allows untested keys, but a reader may be reporting to a node that the leader does not hear.
    NodesUnheard,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum CheckObstacle {
    NoResult,
    Failing,
    FailsOften {
        failed: u32,
        total: u32,
    },
    /// With the cause that the answer gave.
    NoData(String),
}

/// Why the cluster would refuse, or has just refused, the next step.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Blocker {
    ReadOnly,
    Suspended,
    Frozen,
    ApprovalsMissing,
    PlanTooLoose,
    DiskFull,
    CommitFailed,
}

/// A number of instances or keys, and the first few names in alphabetical order.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct NameSample<T> {
    pub count: usize,
    pub first: Vec<T>,
}

impl StageVerdict {
    pub fn broken_invariant(&self) -> Option<Invariant> {
        if let Self::Hold(HoldReason::BrokenInvariant(invariant)) = self { Some(*invariant) } else { None }
    }

    pub fn code(&self) -> &'static str {
        match self {
            Self::Pass => "passed",
            Self::Hold(reason) => reason.code(),
            Self::Abort(reason) => reason.code().name(),
        }
    }
}

impl AbortReason {
    /// The API has the name of the code in snake case.
    pub fn code(&self) -> StopCode {
        match self {
            Self::FailedInstances(failed) if failed.rejected.count > 0 => StopCode::Rejected,
            Self::FailedInstances(failed) if failed.crashed.count > 0 => StopCode::Crashed,
            Self::FailedInstances(failed) if failed.lost.count > 0 => StopCode::Lost,
            Self::FailedInstances(_) => StopCode::DuplicateId,
            Self::WorseMeasure { result, .. } => code_of(result.measure),
            Self::WorseCalls(calls) if calls.failed_route().is_some() => StopCode::FailedRoute,
            Self::WorseCalls(calls) => code_of(calls.subject.measure(calls.kind)),
            Self::SharedFailure { .. } => StopCode::SharedFailure,
            Self::StoppedJob(_) => StopCode::LostTraffic,
            Self::RepeatedExits(_) => StopCode::RepeatedExits,
            Self::RestartLoop(_) => StopCode::RestartLoop,
            Self::RepeatedBakes(_) => StopCode::RepeatedBakes,
            Self::TooManyReplacements { .. } => StopCode::TooManyReplacements,
            Self::FailedCheck { .. } => StopCode::FailedCheck,
            Self::UntestedKeys(_) => StopCode::UntestedKeys,
            Self::Timeout(_) => StopCode::Timeout,
        }
    }

    /// The route that it blames, with the name of its service group.
    pub fn route(&self) -> Option<(&str, FailedRoute)> {
        let Self::WorseCalls(calls) = self else { return None };
        Some((&calls.group, calls.failed_route()?))
    }
}

impl ComparedCalls {
    /// `None` for slow calls, and for those that a measure of the whole service describes.
    fn failed_route(&self) -> Option<FailedRoute> {
        let CallSubject::Route(route) = &self.subject else { return None };
        let kind = match self.kind {
            CallKind::Failure => RunKind::Failure,
            CallKind::Refusal | CallKind::Throttling => RunKind::ClientError,
            CallKind::Redirect => RunKind::Redirect,
            CallKind::Slow => return None,
        };
        (self.subject.part().is_some() || kind == RunKind::Redirect).then(|| FailedRoute {
            route: route.clone(),
            kind,
            results: self.cohort.bad,
            earlier: self.earlier.unwrap_or_default(),
        })
    }
}

fn code_of(measure: Measure) -> StopCode {
    match measure {
        Measure::Errors => StopCode::ErrorRate,
        Measure::Hang => StopCode::Hang,
        Measure::ClientErrors => StopCode::ClientErrors,
        Measure::Cpu => StopCode::CpuUsage,
        Measure::Duration => StopCode::Slowdown,
        Measure::Traffic => StopCode::LostTraffic,
    }
}

impl HoldReason {
    pub fn code(&self) -> &'static str {
        match self {
            Self::Paused => "paused",
            Self::Waiting(wait) => wait.obstacle.code(),
            Self::NewLeader => "new_leader",
            Self::AwaitingReaders => "awaiting_readers",
            Self::Admitting => "admitting",
            Self::Baking | Self::BakingUntested | Self::ConfirmingBake => "baking",
            Self::Guarding
            | Self::ConfirmingGuard
            | Self::GuardingAfresh
            | Self::GuardingAfterCrash(_)
            | Self::GuardingBesideRollout => "guarding",
            Self::AwaitingStart => "awaiting_restart",
            Self::NewerGuard => "newer_guard",
            Self::Manual => "manual",
            Self::NextStepNeedsNode => "unheard_node",
            Self::Blocked(_) => "blocked",
            Self::BrokenInvariant(_) => "internal_error",
        }
    }
}

impl Obstacle {
    pub fn code(&self) -> &'static str {
        match self {
            Self::UnheardNode(_) => "unheard_node",
            Self::Outage => "outage",
            Self::OverdueReports(_) => "overdue_reports",
            Self::WorseCalls(calls) if matches!(calls.subject, CallSubject::Signal(_)) => "suspicious_signal",
            Self::WorseCalls(calls) if calls.failed_route().is_some() => "suspicious_route",
            Self::StoppedJob(_) => "suspicious_route",
            Self::WorseCalls(_) | Self::WorseMeasure { .. } => "worse_measure",
            Self::SharedErrors(_) => "shared_errors",
            Self::SharedFailure(_) | Self::UnexplainedCalls(_) => "shared_failure",
            Self::SwitchedBack { .. } | Self::GivenAgain { .. } => "switched_back",
            Self::AwaitingWork { .. } => "awaiting_work",
            Self::UnexplainedExits(_) => "unexplained_exits",
            Self::MostFailed { .. } => "most_failed",
            Self::NotApplied(_) => "not_applied",
            Self::NoHealthReport(_) => "no_health_report",
            Self::NoWholeBake { .. } => "no_whole_bake",
            Self::TooFewEvents { .. } | Self::NoSignals => "too_few_events",
            Self::BusyInstances | Self::NoHealthyInstance | Self::FailingVictims(_) => {
                "no_instance_available"
            }
            Self::EmptyCohort(_) => "empty_cohort",
            Self::Check(..) => "awaiting_check",
        }
    }

    /// Whether its own rule ends the wait, so that the timeout does not run.
    pub(crate) fn has_own_limit(&self) -> bool {
        matches!(
            self,
            Self::WorseMeasure { .. }
                | Self::WorseCalls(_)
                | Self::SharedErrors(_)
                | Self::GivenAgain { .. }
                | Self::StoppedJob(_)
                | Self::AwaitingWork { .. }
                | Self::UnexplainedExits(_)
        ) || self.needs_attention()
    }

    /// Whether callers suffer while Guardian finds out why, so that an alert is due.
    pub fn needs_attention(&self) -> bool {
        matches!(self, Self::SharedFailure(_) | Self::UnexplainedCalls(_) | Self::SwitchedBack { .. })
    }

    /// Whether the wait may need another instance in the cohort to end, which a pause prevents.
    pub(crate) fn needs_admission(&self) -> bool {
        matches!(
            self,
            Self::NoWholeBake { .. }
                | Self::BusyInstances
                | Self::NoHealthyInstance
                | Self::FailingVictims(_)
                | Self::EmptyCohort(_)
        )
    }
}

impl<T: Clone + Ord> NameSample<T> {
    pub fn of(names: BTreeSet<&T>) -> Self {
        Self { count: names.len(), first: names.into_iter().take(NAMES_MAX).cloned().collect() }
    }
}
