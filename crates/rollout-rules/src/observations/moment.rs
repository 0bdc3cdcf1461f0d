//! A rollout or its guard at one moment: its replicated state, and the time.

use super::calls::{CallKind, CallSubject};
use super::ignored_routes::IgnoredRoutes;
use super::stopped::{NewerGuards, UnstagedChange};
use crate::rule_set::RuleSet;
use crate::thresholds::stages::CLOCK_TOLERANCE;
use crate::time::{SteadyTime, seconds};
use domain::{
    AwaitedService, ChangeRequest, Cohort, CohortSeat, CohortTag, Measure, PlanStage, Rollout, RolloutPlan,
    State, Timestamp,
};
use std::collections::BTreeSet;
use std::time::Duration;

#[derive(Clone, Copy, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub struct RolloutMoment<'a> {
    pub request: &'a ChangeRequest,
    pub plan: &'a RolloutPlan,
    pub rollout: &'a Rollout,
    pub(crate) rules: RuleSet,
    /// See [`domain::State::is_automatic`]. Only the leader sets it, because only decisions depend on it.
    pub is_automatic: bool,
    /// By the other changes in its environments. Only the leader sets it too.
    pub routes_ignored_nearby: &'a [IgnoredRoutes],
    /// Whether instances can get the earlier documents for a while. Only the leader sets it, and the next two.
    pub may_switch_back: bool,
    pub newer_guards: NewerGuards,
    /// In a guard: those since it began, the oldest first.
    pub unstaged_changes: &'a [UnstagedChange],
    /// Whether all members know guards that wait for a start. [`Self::with_state`] sets it, and the next two.
    pub may_await_start: bool,
    /// In a guard: whether one of its configs has changed again.
    pub is_changed_since: bool,
    /// In a guard: whether an older change to one of its configs has not had its restart yet.
    pub follows_waiting_change: bool,
    pub now: SteadyTime,
    /// `now` on the wall clock, on which the replicated state has its times.
    pub wall_time: Timestamp,
    /// When the present stage or the guard began.
    pub stage_began: SteadyTime,
}

impl<'a> RolloutMoment<'a> {
    /// `None` if the request has no rollout.
    pub fn new(request: &'a ChangeRequest, now: SteadyTime, wall_time: Timestamp) -> Option<Self> {
        let plan = request.plan.as_deref()?;
        let rollout = request.rollout.as_deref()?;

        let began =
            request.watch_began().or(rollout.stages.last().map(|stage| stage.at)).unwrap_or(wall_time);
        let rules = RuleSet::of(request);
        Some(Self {
            request,
            plan,
            rollout,
            rules,
            is_automatic: false,
            routes_ignored_nearby: &[],
            may_switch_back: false,
            newer_guards: NewerGuards::Absent,
            unstaged_changes: &[],
            may_await_start: false,
            is_changed_since: false,
            follows_waiting_change: false,
            now,
            wall_time,
            stage_began: now - elapsed(began, wall_time),
        })
    }

    /// Adds what the other changes mean for values that are read at the start.
    #[must_use]
    pub fn with_state(mut self, state: &State) -> Self {
        self.may_await_start = state.has_edits();
        let Some(applied) = &self.request.end else { return self };

        let near = state.layers_near(self.request.changed_layers());
        self.is_changed_since = near.iter().any(|layer| state.layer_changed(layer) > Some(applied.revision));
        self.follows_waiting_change = state.guards_of(&self.request.id.project).any(|other| {
            other.start_wait().is_some()
                && other.end.as_ref().is_some_and(|end| end.revision < applied.revision)
                && other.changed_layers().any(|layer| near.contains(layer))
        });
        self
    }

    /// In a guard: the services that test the change only when they start.
    pub(crate) fn awaited_services(&self) -> Option<&'a BTreeSet<AwaitedService>> {
        let of_stages = || self.rollout.findings.as_ref().map(|findings| &findings.at_start.services);
        let awaited = self.request.start_wait().map(|starts| &starts.awaited).or_else(of_stages);
        awaited.filter(|services| self.is_guard() && !services.is_empty())
    }

    /// Whether the guard has had its time with the running processes, and now concerns only those that start.
    pub(crate) fn concerns_only_starts(&self) -> bool {
        self.request.start_wait().is_some()
    }

    /// Whether a cohort that reads the change only at its start needs no bake. Metric checks may know more.
    pub(crate) fn may_skip_bake(&self) -> bool {
        self.is_automatic && self.may_await_start && self.plan.checks.is_empty()
    }

    /// Whether Guardian has given this stage its environments, to take them in order.
    pub(crate) fn is_ordered_stage(&self) -> bool {
        !self.request.order().is_empty() && !self.stage().environments.is_empty()
    }

    /// Whether such a stage has no production, and a later one has. The plan was written for production, whose labels,
    /// signals and metrics the other environments may lack.
    pub(crate) fn is_before_production(&self) -> bool {
        let is_production = domain::EnvironmentName::is_production;
        self.is_ordered_stage()
            && !self.stage().environments.iter().any(is_production)
            && self.request.order().iter().flatten().any(is_production)
    }

    pub fn is_guard(&self) -> bool {
        self.request.end.is_some()
    }

    /// The present stage. That is the first one before any has begun, and the last one during a guard.
    pub fn stage(&self) -> &'a PlanStage {
        &self.plan.stages[self.stage_index()]
    }

    /// The number of stages that have begun, with one more for the guard.
    pub fn stage_number(&self) -> usize {
        self.rollout.stages.len() + usize::from(self.is_guard())
    }

    /// Rule `ignored_measure`: a plan can ignore measures, and an undo or a rollback ignores all but errors and hangs.
    pub(crate) fn judges(&self, measure: Measure) -> bool {
        // A process that has just started warms up, and may not get its share of the work yet.
        let is_start_up = self.concerns_only_starts() && matches!(measure, Measure::Cpu | Measure::Traffic);
        self.rules.judges(measure) && !self.plan.ignores(measure) && !is_start_up
    }

    pub(crate) fn compares(&self, subject: &CallSubject, kind: CallKind) -> bool {
        self.judges(subject.measure(kind)) && self.rules.compares(subject, kind)
    }

    /// Whether the candidate that the instance names in a guard is the inverse edit, and no longer the change.
    pub(crate) fn has_given_inverse_to(&self, instance: CohortTag) -> bool {
        let Some(end) = &self.request.end else { return false };
        let mut in_guard = self.rollout.switch_backs.iter().filter(|switch| switch.began_at >= end.at);
        in_guard.any(|switch| switch.instances.contains(&instance))
    }

    pub(crate) fn stage_index(&self) -> usize {
        self.rollout.stages.len().saturating_sub(1)
    }

    pub(crate) fn is_before_first_stage(&self) -> bool {
        self.rollout.stages.is_empty() && !self.is_guard()
    }

    /// The number of the change request, by which reports name its candidate.
    pub(crate) fn candidate(&self) -> u64 {
        self.request.id.number
    }

    /// A recorded time on the steady clock. It is never in the future, even if the wall clock has jumped back.
    pub(crate) fn steady(&self, recorded: Timestamp) -> SteadyTime {
        self.now - elapsed(recorded, self.wall_time)
    }

    /// The recorded start may come from a clock that was ahead, whereas that of a stage is corrected.
    pub(crate) fn rollout_began(&self) -> SteadyTime {
        let stage_starts = self.rollout.stages.iter().map(|stage| stage.at);
        self.steady(stage_starts.fold(self.rollout.started_at, Timestamp::min))
    }

    /// Whether an earlier leader, whose clock was ahead, recorded the start of the stage. A step must then correct it,
    /// or the replicated state would enforce the bake until this leader's clock has caught up.
    pub(crate) fn is_stage_start_in_future(&self) -> bool {
        self.rollout.stages.last().is_some_and(|stage| elapsed(self.wall_time, stage.at) > CLOCK_TOLERANCE)
    }

    /// `None` before the first stage.
    pub(crate) fn cohort(&self) -> Option<&'a Cohort> {
        self.rollout.cohort.as_deref()
    }

    /// The place of an instance in the cohort.
    pub(crate) fn place_of(&self, instance: CohortTag) -> Option<&'a CohortSeat> {
        self.cohort()?.members.get(&instance)
    }

    /// Whether instances join the cohort without being chosen, because the last stage has admitted everyone.
    pub(crate) fn is_cohort_open(&self) -> bool {
        self.cohort().is_some_and(|cohort| cohort.opened_at.is_some())
    }

    pub(crate) fn guard_end(&self) -> SteadyTime {
        match self.request.guard().filter(|_| self.concerns_only_starts()) {
            // It moves when another service joins the watch.
            Some(guard) => self.steady(guard.ends_at) + elapsed(self.wall_time, guard.ends_at),
            None => self.stage_began + seconds(self.plan.guard_seconds.unwrap_or(0)),
        }
    }

    pub(crate) fn timeout(&self) -> Duration {
        seconds(self.plan.timeout_seconds)
    }
}

/// Zero if `from` is later.
pub(crate) fn elapsed(from: Timestamp, until: Timestamp) -> Duration {
    Duration::from_millis(until.0.saturating_sub(from.0).max(0).unsigned_abs())
}
