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
    /// A signal is shown as passing although it is above its limit.
    StageRateHidden,
    /// One slow moment of the stable instances excuses a slow cohort.
    SlowdownForgotten,
    /// A service that leaves its pool takes the present error rate for its earlier one.
    PooledPastForgotten,
    /// An instance loses its place although it may have restarted at a node that is not heard.
    UnheardRestartReplaced,
    /// A route that only fails does not count.
    FailedRouteIgnored,
    /// A route that only refuses or redirects does not count.
    RefusedRouteIgnored,
    /// A variant that only fails does not count.
    VariantsIgnored,
    /// A stage passes while a route is suspicious.
    NoHoldForRoutes,
    /// A route counts as broken although it fails on the stable instances too.
    StableRoutesIgnored,
    /// A run counts although it began before the change.
    EarlierRunCounted,
    /// The run of one instance counts although the route works on the others.
    NoRouteMajority,
    /// One earlier result shows that a route used to work.
    ShortPastTrusted,
    /// A run aborts the rollout however short its time is.
    ShortRunAborts,
    /// Refusals abort the rollout although no better responses are missing.
    NoMissingResponses,
    /// A route counts although the plan ignores it.
    IgnoredRouteJudged,
    /// The abort for an error rate does not name the broken route.
    RouteUnnamed,
    /// The calls of the cohort are not compared with those of the stable instances.
    NoControl,
    /// A burst of failed calls in the cohort aborts the rollout.
    BurstsCounted,
    /// The refused calls of a scanner count as those of users.
    ScannerCounted,
    /// A route aborts the rollout while the signals still wait for the end of an outage.
    RouteCutsOutageShort,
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
