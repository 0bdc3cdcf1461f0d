//! A rollout with its instances and its leader: how a case sets it up, and how its time passes.

use super::instance::{FakeInstance, InstanceEvent};
use super::request::{close, commit, rolling_request};
use super::values::{OTHER_CANDIDATE, Second, environment, metric_check, name, steady, wall_time};
use crate::{
    Blocker, CheckAnswer, EnvironmentReports, IgnoredRoutes, LeaderKnowledge, NewerGuards, Observations,
    PacedChanges, RefusedStep, RolloutMemory, RolloutMoment, StageTimes, StageVerdict, StoppedChange,
    UnstagedChange, decide,
};
use domain::{
    ChangeRequest, ConfigKey, Ending, EnvironmentId, GuardState, Message, MetricVerdict, PlanStage, Revision,
    Rollout, RolloutGuard, RolloutPlan, RouteName, UntestedGuard,
};
use std::collections::BTreeSet;
use std::time::Duration;

const HOUR: Second = 3600;
const DECISIONS_PER_SECOND_MAX: usize = 50;

/// What has become of a stage or a guard, with the reason code and the time.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum StageOutcome {
    Passed(Second),
    Held(&'static str),
    Aborted(&'static str, Second),
}

pub(crate) struct Scenario {
    cluster: FakeCluster,
    pub(crate) times: StageTimes,
    /// When the queries of the metric check began.
    pub(crate) queries: Vec<Second>,
    /// The route that the reason of its abort names.
    pub(crate) blamed_route: Option<RouteName>,
    pub(super) now: Second,
    pub(super) request: ChangeRequest,
    pub(super) instances: Vec<FakeInstance>,
    pub(crate) memory: RolloutMemory,
    pub(super) untested_guard: Option<UntestedGuard>,
    outcome: StageOutcome,
    environments: Vec<EnvironmentId>,
    changed_keys: BTreeSet<ConfigKey>,
    other_rollout: Option<ChangeRequest>,
    stopped: Option<ChangeRequest>,
    measurements: Vec<MetricVerdict>,
    /// With the time of their arrival.
    answers: Vec<(Second, CheckAnswer)>,
}

pub(crate) struct FakeCluster {
    pub(crate) leader: LeaderKnowledge,
    pub(crate) blocker: Option<Blocker>,
    pub(crate) refused_step: Option<RefusedStep>,
    pub(crate) demands_rollouts: bool,
    pub(crate) query_seconds: Second,
    pub(crate) is_automatic: bool,
    pub(crate) newer_guards: NewerGuards,
    pub(crate) may_switch_back: bool,
    unstaged_changes: Vec<UnstagedChange>,
    /// By other changes.
    pub(crate) ignored_routes: Vec<IgnoredRoutes>,
}

/// A change to the keys `cache` and `db` in `prod`, a second before its rollout. They are read by `web-1`, `web-2`, ….
pub(crate) fn web(instances: usize) -> Scenario {
    let changed_keys = [name("cache"), name("db")].into();
    let leader = LeaderKnowledge {
        has_led_for: Duration::from_hours(1),
        has_read_peers: true,
        may_lack_instances: false,
        hears_all_nodes: true,
        is_settled_for: Duration::from_hours(1),
    };
    let cluster = FakeCluster {
        leader,
        blocker: None,
        refused_step: None,
        demands_rollouts: false,
        query_seconds: 0,
        is_automatic: false,
        newer_guards: NewerGuards::Absent,
        may_switch_back: true,
        unstaged_changes: Vec::new(),
        ignored_routes: Vec::new(),
    };

    let scenario = Scenario {
        cluster,
        times: StageTimes::default(),
        queries: Vec::new(),
        blamed_route: None,
        now: -1,
        request: rolling_request(&changed_keys),
        instances: Vec::new(),
        memory: RolloutMemory::default(),
        outcome: StageOutcome::Held("undecided"),
        environments: vec![environment("prod")],
        changed_keys,
        other_rollout: None,
        stopped: None,
        untested_guard: None,
        measurements: Vec::new(),
        answers: Vec::new(),
    };
    scenario.with(instances, "web")
}

/// The plan, the rollout and the cluster.
impl Scenario {
    pub(crate) fn plan(mut self, edit: impl FnOnce(&mut RolloutPlan)) -> Self {
        edit(self.request.plan.as_mut().expect("a plan"));
        self
    }

    pub(crate) fn rollout(mut self, edit: impl FnOnce(&mut Rollout)) -> Self {
        edit(self.request.rollout.as_mut().expect("a rollout"));
        self
    }

    pub(crate) fn without_direction(mut self) -> Self {
        self.request.direction = None;
        self
    }

    pub(crate) fn way_back(mut self) -> Self {
        self.request.direction = Some(domain::ChangeDirection::Back);
        self
    }

    pub(crate) fn automatic(self) -> Self {
        self.cluster(|cluster| cluster.is_automatic = true)
    }

    /// Ends the other change now, with this state of its guard, or else by an abort.
    pub(crate) fn stop_other(mut self, guard: Option<GuardState>) -> Self {
        let revision = Revision(1000);
        let ends_at = wall_time(self.now);
        // It concerns the start if this one does.
        let starts = self.request.start_wait().cloned();
        let applied_at = if starts.is_some() { 0 } else { self.now };
        let mut other = web(0).rollout(|rollout| {
            rollout.stepped = revision;
            rollout.guard = guard.map(|state| RolloutGuard {
                starts,
                state,
                reason: Message::default(),
                ends_at,
                revision,
            });
        });

        other.request.id.number = OTHER_CANDIDATE;
        close(&mut other.request, guard.map_or(Ending::Aborted, |_| Ending::Applied), applied_at);
        self.stopped = Some(other.request);
        self
    }

    /// Another key is changed now, without stages.
    pub(crate) fn write_unstaged(self, key: &str) -> Self {
        let change = UnstagedChange { key: name(key), revision: Revision(1000), at: wall_time(self.now) };
        self.cluster(|cluster| cluster.unstaged_changes = vec![change])
    }

    pub(crate) fn cluster(mut self, edit: impl FnOnce(&mut FakeCluster)) -> Self {
        edit(&mut self.cluster);
        self
    }

    /// A first stage of 100 % is also the last.
    pub(crate) fn percent(self, percent: u8) -> Self {
        self.plan(|plan| {
            plan.stages = RolloutPlan::new(vec![PlanStage { percent, ..plan.stages[0].clone() }]).stages;
        })
    }

    pub(crate) fn bake(self, seconds: u32) -> Self {
        self.plan(|plan| plan.stages[0].bake_seconds = seconds)
    }

    pub(crate) fn zone(self, zone: &str) -> Self {
        self.plan(|plan| plan.stages[0].selector = [(name("zone"), name(zone))].into())
    }

    pub(crate) fn manual(self) -> Self {
        self.plan(|plan| plan.stages[0].manual = true)
    }

    pub(crate) fn pace(self, percent: u8) -> Self {
        self.plan(|plan| plan.max_unavailable_percent = Some(percent))
    }

    pub(crate) fn timeout(self, seconds: u32) -> Self {
        self.plan(|plan| plan.timeout_seconds = seconds)
    }

    pub(crate) fn abort_after(self, failures: u32) -> Self {
        self.plan(|plan| plan.abort_after_failures = failures)
    }

    /// Adds a metric check with these results. The last one repeats.
    pub(crate) fn check(mut self, measurements: &[MetricVerdict]) -> Self {
        self.measurements = measurements.to_vec();
        self.plan(|plan| plan.checks = vec![metric_check()])
    }

    /// Applies the change at second 0, so that its guard begins.
    pub(crate) fn guard(self, seconds: u32) -> Self {
        self.percent(100).bake(0).plan(|plan| plan.guard_seconds = Some(seconds)).next_stage()
    }

    pub(crate) fn also_in(mut self, name: &str) -> Self {
        self.environments.push(environment(name));
        self
    }

    /// Adds a rollout to the same instances, which takes no further step.
    pub(crate) fn beside(mut self, other: Self) -> Self {
        self.other_rollout.insert(other.request).id.number = OTHER_CANDIDATE;
        self
    }

    pub(crate) fn pause(self) -> Self {
        self.rollout(|rollout| rollout.is_paused = true)
    }

    pub(crate) fn elect_leader(mut self) -> Self {
        self.memory = RolloutMemory::default();
        self.cluster.leader.is_settled_for = Duration::ZERO;
        self.cluster(|cluster| cluster.leader.has_led_for = Duration::ZERO)
    }

    /// The nodes have only just started, so that the leader may not know every instance.
    pub(crate) fn partial_fleet(self) -> Self {
        self.cluster(|cluster| cluster.leader.may_lack_instances = true)
    }
}

/// The instances.
impl Scenario {
    /// Starts further instances: now, or an hour ago if the rollout has not begun.
    pub(crate) fn with(mut self, count: usize, service: &str) -> Self {
        let known = self.instances.iter().filter(|instance| instance.is_named(service)).count();
        let began = if self.now < 0 { -HOUR } else { self.now };
        self.instances.extend((1..=count).map(|number| FakeInstance::new(service, known + number, began)));
        self.instances.sort_by(|left, right| left.id().cmp(right.id()));
        self
    }

    pub(crate) fn all(self, event: InstanceEvent) -> Self {
        self.affect(usize::MAX, event, |_, _| true)
    }

    /// The instance with this id, or all of this service.
    pub(crate) fn named(self, name: &str, event: InstanceEvent) -> Self {
        self.affect(usize::MAX, event, |instance, _| instance.is_named(name))
    }

    /// The first so many instances of the cohort.
    pub(crate) fn cohort(self, count: usize, event: InstanceEvent) -> Self {
        self.affect(count, event, FakeInstance::is_in_cohort)
    }

    /// The first so many instances outside the cohort.
    pub(crate) fn stable(self, count: usize, event: InstanceEvent) -> Self {
        self.affect(count, event, |instance, request| !instance.is_in_cohort(request))
    }

    /// The first instance of the cohort, at each of these times.
    pub(crate) fn cohort_at(self, seconds: &[Second], event: InstanceEvent) -> Self {
        seconds.iter().fold(self, |scenario, second| scenario.at(*second).cohort(1, event))
    }

    fn affect(
        mut self,
        count: usize,
        event: InstanceEvent,
        selects: impl Fn(&FakeInstance, &ChangeRequest) -> bool,
    ) -> Self {
        let selected = self.instances.iter_mut().filter(|instance| selects(instance, &self.request));
        let selected: Vec<_> = selected.take(count).collect();
        assert!(!selected.is_empty(), "{event:?} happens to no instance");

        for instance in selected {
            instance.undergo(event, self.now);
        }
        self
    }
}

/// The time. It stops when the stage ends.
impl Scenario {
    pub(crate) fn at(mut self, second: Second) -> Self {
        self.settle();
        while self.now < second && self.is_held() {
            self.now += 1;
            self.cluster.leader.has_led_for += Duration::from_secs(1);
            self.cluster.leader.is_settled_for += Duration::from_secs(1);
            self.settle();
        }
        self
    }

    /// Nothing is decided in between.
    pub(crate) fn skip_to(self, second: Second) -> Self {
        Self { now: second, ..self }.at(second)
    }

    pub(crate) fn by(self, second: Second) -> StageOutcome {
        self.at(second).outcome
    }

    pub(crate) fn end(self) -> StageOutcome {
        self.by(HOUR)
    }

    pub(crate) fn next_stage(self) -> Self {
        let passed = self.at(HOUR);
        assert_eq!(passed.outcome, StageOutcome::Passed(passed.now));
        Self { outcome: StageOutcome::Held("undecided"), ..passed }
    }

    pub(crate) fn observations(&self) -> Observations<'_> {
        let now = steady(self.now);
        let reports = |id: &EnvironmentId| {
            let instances = self.instances.iter().filter(|instance| instance.environment == id.name.as_str());
            let behind = instances.clone().filter(|instance| instance.lacks_earlier_change);
            let rolling = self.other_rollout.iter().chain(self.request.is_rolling().then_some(&self.request));
            EnvironmentReports {
                id: id.clone(),
                changed_keys: &self.changed_keys,
                instances: instances.map(|instance| instance.history(now)).collect(),
                missing_changes: behind.map(|instance| (instance.tag, Revision(2))).collect(),
                paced: PacedChanges { rolling: rolling.collect(), recalled: Vec::new() },
                stopped: self.stopped.iter().filter_map(StoppedChange::of).collect(),
                is_in_use: self.cluster.demands_rollouts,
            }
        };

        let arrived = self.answers.iter().filter(|(arrival, _)| *arrival <= self.now);
        let moment = RolloutMoment::new(&self.request, now, wall_time(self.now));
        Observations {
            moment: RolloutMoment {
                is_automatic: self.cluster.is_automatic,
                routes_ignored_nearby: &self.cluster.ignored_routes,
                may_switch_back: self.cluster.may_switch_back,
                may_await_start: true,
                newer_guards: self.cluster.newer_guards,
                unstaged_changes: &self.cluster.unstaged_changes,
                ..moment.expect("a rollout")
            },
            environments: self.environments.iter().map(reports).collect(),
            leader: self.cluster.leader,
            check_answers: arrived.map(|(_, answer)| answer.clone()).collect(),
            blocker: self.cluster.blocker,
            refused_step: self.cluster.refused_step,
        }
    }

    fn is_held(&self) -> bool {
        matches!(self.outcome, StageOutcome::Held(_))
    }

    /// Reports and decisions alternate until nothing more happens in this second.
    fn settle(&mut self) {
        for _ in 0..DECISIONS_PER_SECOND_MAX {
            if !self.is_held() || !self.report_and_decide() {
                return;
            }
        }
        panic!("the actions do not end at second {}", self.now);
    }

    /// Returns whether the decision had any action.
    fn report_and_decide(&mut self) -> bool {
        for instance in &mut self.instances {
            instance.send_report(&self.request, steady(self.now));
        }

        let memory = std::mem::take(&mut self.memory);
        let decision = decide(self.observations(), memory);
        assert_eq!(decision.verdict.broken_invariant(), None, "at second {}", self.now);
        self.memory = decision.memory;
        self.times = decision.times;
        self.untested_guard = decision.untested_guard;
        self.cluster.refused_step = None;
        self.answers.retain(|(arrival, _)| *arrival > self.now);

        let has_action = decision.step.is_some() || decision.switch.is_some() || !decision.queries.is_empty();
        if let Some(step) = &decision.switch {
            self.request.rollout.as_mut().expect("a rollout").switch(step, wall_time(self.now));
        }
        for query in decision.queries {
            let verdict = self.measurements[self.queries.len().min(self.measurements.len() - 1)].clone();
            let answer = CheckAnswer { query, text: String::new(), verdict, value: None };
            self.answers.push((self.now + self.cluster.query_seconds, answer));
            self.queries.push(self.now);
        }

        self.outcome = if let StageVerdict::Abort(reason) = &decision.verdict {
            self.blamed_route = reason.route().map(|(_, failed)| failed.route.name.clone());
            assert_eq!(decision.step, None, "an abort has no step");
            StageOutcome::Aborted(decision.verdict.code(), self.now)
        } else if decision
            .step
            .is_some_and(|step| commit(&mut self.request, step, decision.survey.at_start, self.now))
        {
            StageOutcome::Passed(self.now)
        } else {
            StageOutcome::Held(decision.verdict.code())
        };
        has_action
    }
}
