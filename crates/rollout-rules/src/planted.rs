//! Deliberate bugs in the rules of rollouts, which show that the fleet simulation finds them. Without the feature
//! `testing` there are none. Each one switches off a rule of [`RuleSet`](crate::RuleSet).

use domain::Measure;

macro_rules! faults {
    ($($(#[$doc:meta])+ $variant:ident,)+) => {
        #[derive(Clone, Copy, Debug, Eq, PartialEq)]
        pub enum RolloutFault {
            $($(#[$doc])+ $variant,)+
        }

        impl RolloutFault {
            pub const ALL: &[Self] = &[$(Self::$variant,)+];
        }
    };
}

faults! {
    /// All instances of an environment form one group.
    OneGroup,
    /// A stage takes twice its share.
    DoubleShare,
    /// A group that appears later gets its whole share at once.
    LateGroupUnbaked,
    /// A stage admits all its instances at once.
    NoPace,
    /// The pace ignores the other rollouts.
    PaceOfOneRollout,
    /// After an abort, all instances restart at once.
    ReturnUnpaced,
    /// A stage passes on reports from before the end of its bake.
    EarlyEvidence,
    /// Rejections and failed health checks do not count.
    RejectionsExcused,
    /// Crashes do not count.
    CrashesExcused,
    /// Shutdowns do not count.
    ShutdownsExcused,
    /// A stage passes although no process has run for the whole bake.
    NoWholeBake,
    /// An instance whose node is not heard counts as gone.
    UnheardExcused,
    /// Signals are not judged.
    SignalsIgnored,
    /// The guard passes whatever happens.
    BlindGuard,
    /// Instances that were already unhealthy count as healthy.
    EarlierHealthIgnored,
    /// No end of a process is usual.
    NoUsualRate,
    /// A hang does not count.
    HangIgnored,
    /// 4xx responses do not count.
    ClientErrorsIgnored,
    /// The CPU time does not count.
    CpuIgnored,
    /// The duration does not count.
    DurationIgnored,
    /// Lost traffic does not count.
    TrafficIgnored,
    /// A measure is compared only with the past.
    StableIgnored,
    /// A measure aborts as soon as the bake ends.
    NoWarmUp,
    /// The fix for an outage must be as quick as its failures were.
    RepairUnnoticed,
    /// A stage passes before its cohort has done work.
    NoWaitForWork,
    /// A cohort without work proves a stage.
    IdleCohortKept,
    /// Instances that shut down are replaced at once, again and again.
    ExitsUnbounded,
    /// Shared errors last until the timeout.
    SharedFailureIgnored,
    /// A short outage of all instances aborts the last stage or the guard.
    OutageBlamed,
    /// The crashes of an instance count although it crashed without the change too.
    OwnCrashesCounted,
    /// One crash during the guard undoes the change.
    SingleCrashUndoes,
    /// A service that leaves its pool takes the present error rate for its earlier one.
    PooledPastForgotten,
    /// An instance loses its place although it may have restarted at a node that is not heard.
    UnheardRestartReplaced,
    /// The failures of a route do not count.
    FailedRouteIgnored,
    /// The refusals and redirects of a route do not count.
    RefusedRouteIgnored,
    /// The calls of a variant do not count.
    VariantsIgnored,
    /// A route counts although it was broken before the change.
    EarlierRunCounted,
    /// A route counts although the plan ignores it.
    IgnoredRouteJudged,
    /// The abort for an error rate does not name the broken route.
    RouteUnnamed,
    /// Trouble counts against the change although the control has it too.
    NoControl,
    /// A burst of failed calls in the cohort aborts the rollout.
    BurstsCounted,
    /// The refused calls of a scanner count as those of users.
    ScannerCounted,
    /// A cohort that is worse than its control must outlast an outage too.
    ControlNeverDecides,
    /// A stage passes on weak evidence of harm.
    WeakEvidenceIgnored,
    /// The slow calls of a route do not count.
    SlowRouteIgnored,
    /// Logged errors do not count.
    LogsIgnored,
    /// A job that no longer runs does not count.
    StoppedJobIgnored,
    /// No instance is ever switched back.
    NoSwitchBack,
    /// Trouble that returns after a switch back leads only to the next one.
    ReturnedTroubleIgnored,
    /// A guard takes the blame for a newer change without stages.
    UnstagedChangeIgnored,
}

#[cfg(any(test, feature = "testing"))]
thread_local! {
    static PLANTED: std::cell::Cell<Option<RolloutFault>> = const { std::cell::Cell::new(None) };
}

impl RolloutFault {
    /// Makes a fault active on this thread, or none.
    #[cfg(any(test, feature = "testing"))]
    pub fn plant(fault: Option<Self>) {
        PLANTED.set(fault);
    }

    pub(crate) fn ignoring(measure: Measure) -> Self {
        match measure {
            Measure::Errors => Self::SignalsIgnored,
            Measure::Hang => Self::HangIgnored,
            Measure::ClientErrors => Self::ClientErrorsIgnored,
            Measure::Cpu => Self::CpuIgnored,
            Measure::Duration => Self::DurationIgnored,
            Measure::Traffic => Self::TrafficIgnored,
        }
    }

    pub(crate) fn planted() -> Option<Self> {
        #[cfg(any(test, feature = "testing"))]
        return PLANTED.get();
        #[cfg(not(any(test, feature = "testing")))]
        None
    }
}
