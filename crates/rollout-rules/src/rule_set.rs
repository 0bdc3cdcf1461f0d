//! Which rules apply to a rollout. Nothing else in this crate asks for a planted fault.

use crate::observations::{CallKind, CallSubject, LOGS_SIGNAL};
use crate::planted::RolloutFault;
use domain::{ChangeRequest, Measure};

/// Outside the simulations no fault is planted, and every `is_free_of` is true.
#[derive(Clone, Copy, Debug)]
pub struct RuleSet {
    /// Whether the request is an undo or a rollback.
    is_way_back: bool,
    fault: Option<RolloutFault>,
    /// The simulation of the cluster plants its fault in `domain`.
    needs_proof_of_health: bool,
}

impl RuleSet {
    /// The rules for what concerns no single request, such as a dry run or the pace of an environment.
    pub fn general() -> Self {
        Self {
            is_way_back: false,
            fault: RolloutFault::planted(),
            needs_proof_of_health: !domain::is_silence_success(),
        }
    }

    pub(crate) fn of(request: &ChangeRequest) -> Self {
        Self { is_way_back: request.may_be_way_back(), ..Self::general() }
    }

    fn is_free_of(self, fault: RolloutFault) -> bool {
        self.fault != Some(fault)
    }
}

/// The rules apply unless a fault is planted in them. [`RolloutFault`] says what happens then.
impl RuleSet {
    /// An undo or a rollback is judged only by errors and hangs, because the earlier configs may well be slower or
    /// stricter.
    pub(crate) fn judges(self, measure: Measure) -> bool {
        let applies = !self.is_way_back || matches!(measure, Measure::Errors | Measure::Hang);
        applies && self.is_free_of(RolloutFault::ignoring(measure))
    }

    pub(crate) fn bounds_exits(self) -> bool {
        self.is_free_of(RolloutFault::ExitsUnbounded)
    }

    pub(crate) fn aborts_on_shared_failure(self) -> bool {
        self.is_free_of(RolloutFault::SharedFailureIgnored)
    }

    pub(crate) fn compares_with_control(self) -> bool {
        self.is_free_of(RolloutFault::NoControl)
    }

    pub(crate) fn ignores_bursts(self) -> bool {
        self.is_free_of(RolloutFault::BurstsCounted)
    }

    pub(crate) fn tells_scanners_from_users(self) -> bool {
        self.is_free_of(RolloutFault::ScannerCounted)
    }

    pub(crate) fn excuses_own_crashes(self) -> bool {
        self.is_free_of(RolloutFault::OwnCrashesCounted)
    }

    pub(crate) fn tolerates_single_crash(self) -> bool {
        self.is_free_of(RolloutFault::SingleCrashUndoes)
    }

    /// An undo or a rollback may be what the victims need.
    pub(crate) fn spares_last_healthy(self) -> bool {
        !self.is_way_back
    }

    pub(crate) fn keeps_pooled_past(self) -> bool {
        self.is_free_of(RolloutFault::PooledPastForgotten)
    }

    /// Whether every client keeps its place while it may have restarted at a node that is not heard.
    pub(crate) fn expects_unheard_restarts(self) -> bool {
        self.is_free_of(RolloutFault::UnheardRestartReplaced)
    }

    pub(crate) fn groups_by_service(self) -> bool {
        self.is_free_of(RolloutFault::OneGroup)
    }

    pub(crate) fn keeps_to_share(self) -> bool {
        self.is_free_of(RolloutFault::DoubleShare)
    }

    pub(crate) fn limits_late_groups(self) -> bool {
        self.is_free_of(RolloutFault::LateGroupUnbaked)
    }

    pub(crate) fn keeps_to_pace(self) -> bool {
        self.is_free_of(RolloutFault::NoPace)
    }

    pub(crate) fn shares_pace(self) -> bool {
        self.is_free_of(RolloutFault::PaceOfOneRollout)
    }

    pub fn paces_returns(self) -> bool {
        self.is_free_of(RolloutFault::ReturnUnpaced)
    }

    pub(crate) fn needs_reports_after_bake(self) -> bool {
        self.is_free_of(RolloutFault::EarlyEvidence)
    }

    pub(crate) fn counts_rejections(self) -> bool {
        self.is_free_of(RolloutFault::RejectionsExcused)
    }

    pub(crate) fn counts_crashes(self) -> bool {
        self.is_free_of(RolloutFault::CrashesExcused)
    }

    pub(crate) fn counts_shutdowns(self) -> bool {
        self.is_free_of(RolloutFault::ShutdownsExcused)
    }

    pub(crate) fn needs_whole_bake(self) -> bool {
        self.is_free_of(RolloutFault::NoWholeBake)
    }

    pub fn waits_for_unheard_nodes(self) -> bool {
        self.is_free_of(RolloutFault::UnheardExcused)
    }

    pub(crate) fn judges_guard(self) -> bool {
        self.is_free_of(RolloutFault::BlindGuard)
    }

    pub(crate) fn excuses_already_unhealthy(self) -> bool {
        self.is_free_of(RolloutFault::EarlierHealthIgnored)
    }

    pub(crate) fn excuses_usual_ends(self) -> bool {
        self.is_free_of(RolloutFault::NoUsualRate)
    }

    pub(crate) fn compares_with_stable(self) -> bool {
        self.is_free_of(RolloutFault::StableIgnored)
    }

    pub(crate) fn allows_warm_up(self) -> bool {
        self.is_free_of(RolloutFault::NoWarmUp)
    }

    pub(crate) fn excuses_repairs(self) -> bool {
        self.is_free_of(RolloutFault::RepairUnnoticed)
    }

    pub(crate) fn waits_for_work(self) -> bool {
        self.is_free_of(RolloutFault::NoWaitForWork)
    }

    pub(crate) fn exchanges_idle_cohort(self) -> bool {
        self.is_free_of(RolloutFault::IdleCohortKept)
    }

    pub(crate) fn waits_out_outages(self) -> bool {
        self.is_free_of(RolloutFault::OutageBlamed)
    }

    pub(crate) fn aborts_beside_control(self) -> bool {
        self.is_free_of(RolloutFault::ControlNeverDecides)
    }

    pub(crate) fn excuses_broken_routes(self) -> bool {
        self.is_free_of(RolloutFault::EarlierRunCounted)
    }

    pub(crate) fn holds_on_weak_evidence(self) -> bool {
        self.is_free_of(RolloutFault::WeakEvidenceIgnored)
    }

    pub(crate) fn blames_returned_trouble(self) -> bool {
        self.is_free_of(RolloutFault::ReturnedTroubleIgnored)
    }

    pub(crate) fn suspects_unstaged_changes(self) -> bool {
        self.is_free_of(RolloutFault::UnstagedChangeIgnored)
    }

    pub(crate) fn judges_jobs(self) -> bool {
        self.is_free_of(RolloutFault::StoppedJobIgnored)
    }

    /// An undo or a rollback leaves what is known to be bad.
    pub(crate) fn switches_back(self) -> bool {
        !self.is_way_back && self.is_free_of(RolloutFault::NoSwitchBack)
    }

    pub(crate) fn compares(self, subject: &CallSubject, kind: CallKind) -> bool {
        match (subject, kind) {
            (CallSubject::Signal(name), _) if name.as_str() == LOGS_SIGNAL => {
                self.is_free_of(RolloutFault::LogsIgnored)
            }
            (CallSubject::Route(_), CallKind::Failure) => self.is_free_of(RolloutFault::FailedRouteIgnored),
            (CallSubject::Route(_), CallKind::Slow) => self.is_free_of(RolloutFault::SlowRouteIgnored),
            (CallSubject::Route(_), _) => self.is_free_of(RolloutFault::RefusedRouteIgnored),
            (CallSubject::Signal(_) | CallSubject::Work(_), _) => true,
        }
    }

    pub(crate) fn judges_variants(self) -> bool {
        self.is_free_of(RolloutFault::VariantsIgnored)
    }

    pub(crate) fn ignores_routes_of_plan(self) -> bool {
        self.is_free_of(RolloutFault::IgnoredRouteJudged)
    }

    pub(crate) fn names_route(self) -> bool {
        self.is_free_of(RolloutFault::RouteUnnamed)
    }

    pub(crate) fn needs_proof_of_health(self) -> bool {
        self.needs_proof_of_health
    }

    /// The simulation must show that its own checker finds a planted fault, so the invariants must not stop it first.
    pub(crate) fn checks_steps(self) -> bool {
        self.fault.is_none()
    }
}
