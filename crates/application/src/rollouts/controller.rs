//! The leader's job that drives all rollouts and their guards. Each run decides about all of them on one view of the
//! state, and then commits the actions.

use super::actions::ControllerAction;
use super::reporting::log_end;
use super::service::Rollouts;
use super::unstaged::unstaged_changes;
use super::watched::WatchedRollout;
use crate::error::Error;
use crate::fleet::locked;
use crate::jobs::{Job, JobFuture, JobHandle, JobPlan, JobTime};
use crate::ports::{Freshness, View};
use async_trait::async_trait;
use domain::{ChangeRequest, ChangeRequestId, EnvironmentId, Rejection, Revision, State, Timestamp};
use parking_lot::Mutex;
use rollout_rules::{Blocker, IgnoredRoutes, NewerGuards, RefusedStep, RolloutMoment, count};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const INTERVAL: Duration = Duration::from_millis(250);
/// The pause between two runs while there are rollouts. Each thousand instances add [`PAUSE_PER_THOUSAND`].
const PAUSE: Duration = Duration::from_millis(100);
const PAUSE_PER_THOUSAND: Duration = Duration::from_millis(40);
/// The pause between two looks at a guard that waits for a start. The instances of its project's waiting guards add to it.
const WAITING_PAUSE: Duration = Duration::from_secs(1);

struct RolloutJob {
    rollouts: Rollouts,
    leadership: Mutex<LeadershipStart>,
    /// The term to which `watched` belongs.
    term: Option<u64>,
    /// By request and the revision of its submission.
    watched: BTreeMap<(ChangeRequestId, Revision), WatchedRollout>,
}

/// Since when this node has led without a break.
#[derive(Default)]
struct LeadershipStart {
    term: Option<u64>,
    uptime: Duration,
}

impl Rollouts {
    pub fn job(&self) -> Box<dyn Job> {
        Box::new(RolloutJob {
            rollouts: self.clone(),
            leadership: Mutex::default(),
            term: None,
            watched: BTreeMap::new(),
        })
    }
}

#[async_trait]
impl Job for RolloutJob {
    fn plan(&self) -> JobPlan {
        JobPlan {
            name: "rollouts",
            failure: "a rollout could not take its next step",
            is_of_leader: true,
            interval: INTERVAL,
        }
    }

    async fn due(&self, time: JobTime) -> Option<Duration> {
        // The time as leader also counts while there is no rollout.
        self.track_leadership(time);

        let state = self.rollouts.replica.view(Freshness::STALE).await.ok()?.state;
        let (waiting, judging): (Vec<_>, Vec<_>) =
            self.watched.values().partition(|watched| watched.is_waiting);
        let is_judging =
            state.has_rollouts() || state.guards().any(ChangeRequest::is_watched) || !judging.is_empty();
        let is_busy = is_judging || state.guards().next().is_some() || !waiting.is_empty();

        let instances = judging.iter().map(|watched| watched.instances).sum();
        let pause = if is_judging { pause_for(PAUSE, instances) } else { WAITING_PAUSE / 2 };
        is_busy.then(|| pause.saturating_sub(time.rested))
    }

    fn run<'a>(&'a mut self, time: JobTime, _: &'a JobHandle) -> JobFuture<'a> {
        Box::pin(async move {
            let view = self.rollouts.replica.view(Freshness::STALE).await?;
            if view.is_cut_off() {
                // A step would be forwarded to the next leader, although it rests on outdated reports.
                *locked(&self.leadership) = LeadershipStart { term: time.term, uptime: time.uptime };
                return Ok(None);
            }
            self.forget_outdated(&view.state, time);

            // The newest guard is decided first, because the older ones depend on its verdict.
            let mut guards = self.due_guards(&view.state, time);
            guards.sort_by_key(|request| Reverse(applied_at(request)));

            // A failure of one rollout does not hold up the others.
            let mut actions = Vec::new();
            let mut failure = None;
            let rollouts = view.state.rollouts().filter(|request| !request.awaits_upgrade());
            let requests: Vec<_> = rollouts.chain(guards).collect();
            for request in requests {
                match self.decide(&view, request, time).await {
                    Ok(action) => actions.extend(action.map(|action| (request, action))),
                    Err(error) => failure = Some(error),
                }
            }

            // An alarm takes the place of a change's next step. If the change fails anyway, its own reason says more.
            let projects: BTreeSet<_> =
                view.state.rollouts().chain(view.state.guards()).map(|request| &request.id.project).collect();
            for project in projects {
                for (request, stop) in self.rollouts.alarm_actions(&view, project).await {
                    actions.retain(|(other, action)| other.id != request.id || action.is_stop());
                    if actions.iter().all(|(other, _)| other.id != request.id) {
                        actions.push((request, stop));
                    }
                }
            }

            let steps = self.commit_all(actions).await?;
            match failure {
                Some(error) => Err(error.into()),
                None => Ok((steps > 0).then(|| format!("steps of rollouts: {steps}"))),
            }
        })
    }
}

impl RolloutJob {
    /// Returns for how long this node has led.
    fn track_leadership(&self, time: JobTime) -> Duration {
        let mut start = locked(&self.leadership);
        if start.term != time.term {
            *start = LeadershipStart { term: time.term, uptime: time.uptime };
        }
        time.uptime.saturating_sub(start.uptime)
    }

    /// A guard can wait for a week, so it gets a look only now and then.
    fn due_guards<'a>(&self, state: &'a State, time: JobTime) -> Vec<&'a ChangeRequest> {
        let mut instances: BTreeMap<_, usize> = BTreeMap::new();
        for ((id, _), watched) in self.watched.iter().filter(|(_, watched)| watched.is_waiting) {
            *instances.entry(&id.project).or_default() += watched.instances;
        }

        let is_due = |request: &&ChangeRequest| {
            let watched = self.watched.get(&(request.id.clone(), request.revision));
            watched.filter(|watched| watched.is_waiting && request.awaits_start()).is_none_or(|watched| {
                time.uptime >= watched.decided_at + pause_for(WAITING_PAUSE, instances[&request.id.project])
            })
        };
        state.guards().filter(is_due).collect()
    }

    fn forget_outdated(&mut self, state: &State, time: JobTime) {
        if self.term != time.term {
            self.term = time.term;
            self.watched.clear();
        }
        self.watched.retain(|(id, _), _| {
            let Some(request) = state.change(id) else { return false };
            let goes_on = request.is_rolling() || request.is_guarded();
            if !goes_on {
                log_end(request);
            }
            goes_on
        });
    }

    async fn decide(
        &mut self,
        view: &View,
        request: &ChangeRequest,
        time: JobTime,
    ) -> Result<Option<ControllerAction>, Error> {
        let cohorts = &self.rollouts.cohorts;
        let affected = cohorts.affected(&self.rollouts.replica.system_context(), view, request).await?;
        let Some(moment) = RolloutMoment::new(request, cohorts.fleet.now(), cohorts.clock.now()) else {
            return Ok(None);
        };
        let mut moment = moment.with_state(&view.state);
        moment.is_automatic = request.is_rolling() && view.state.is_automatic(request, moment.wall_time);
        let ignored_routes = routes_ignored_near(request, &view.state, moment.wall_time);
        moment.routes_ignored_nearby = &ignored_routes;

        let has_led_for = self.track_leadership(time);
        moment.newer_guards = self.newer_guards(&view.state, request);
        let watched = self.watched.entry((request.id.clone(), request.revision)).or_default();
        watched.decided_at = time.uptime;
        moment.may_switch_back = view.state.has_edits() && !watched.lacks_inverse;
        // Only a suspicion needs them, and finding them takes a look at every config.
        let unstaged =
            if watched.suspects_failure { unstaged_changes(&view.state, request) } else { Vec::new() };
        moment.unstaged_changes = &unstaged;

        let observations = watched.observe(cohorts, &view.state, &affected, moment, has_led_for);
        let action = watched.decide(observations, &self.rollouts, &view.state);
        if request.is_guarded() && action.as_ref().is_some_and(ControllerAction::begins_switch_back) {
            watched.lacks_inverse = !Box::pin(self.rollouts.has_inverse(view, request)).await?;
            return Ok(action.filter(|_| !watched.lacks_inverse));
        }
        Ok(action)
    }

    fn newer_guards(&self, state: &State, request: &ChangeRequest) -> NewerGuards {
        let newer = state.guards_of(&request.id.project).filter(|other| {
            request.is_watched()
                && other.is_watched()
                && other.order_of_use() > request.order_of_use()
                && !other.environments.is_disjoint(&request.environments)
        });

        let verdict_of = |other: &ChangeRequest| {
            let watched = self.watched.get(&(other.id.clone(), other.revision));
            if watched.is_some_and(|watched| watched.suspects_failure) {
                NewerGuards::Failing
            } else {
                NewerGuards::Calm
            }
        };
        newer.map(verdict_of).max().unwrap_or(NewerGuards::Absent)
    }

    /// Tries every action. Returns how many were committed, or the last error.
    async fn commit_all(
        &mut self,
        mut actions: Vec<(&ChangeRequest, ControllerAction)>,
    ) -> Result<usize, Error> {
        actions.sort_by_key(|(_, action)| action.order());

        let mut committed = 0;
        let mut failure = None;
        let mut changed = BTreeSet::new();
        for (request, action) in actions {
            // A wave was chosen for the room that the pace had before the other actions, so it must be chosen again.
            let environments: BTreeSet<_> =
                request.environments.iter().map(|name| (&request.id.project, name)).collect();
            if action.is_wave() && !changed.is_disjoint(&environments) {
                continue;
            }

            match Box::pin(self.rollouts.carry_out(action, request)).await {
                Ok(()) => committed += 1,
                // Somebody has changed the rollout or a policy meanwhile.
                Err(Error::Rejected(Rejection::Review(_))) => continue,
                Err(error) => {
                    self.record_refusal(request, &error);
                    failure = Some(error);
                }
            }
            changed.extend(environments);
        }
        failure.map_or(Ok(committed), Err)
    }

    fn record_refusal(&mut self, request: &ChangeRequest, error: &Error) {
        let cause =
            if matches!(error, Error::DiskFull(_)) { Blocker::DiskFull } else { Blocker::CommitFailed };
        if let Some(watched) = self.watched.get_mut(&(request.id.clone(), request.revision)) {
            watched.refused_step = Some(RefusedStep { at: self.rollouts.cohorts.fleet.now(), cause });
        }
    }
}

fn pause_for(least: Duration, instances: usize) -> Duration {
    least + PAUSE_PER_THOUSAND * (count(instances) / 1000)
}

fn routes_ignored_near(request: &ChangeRequest, state: &State, now: Timestamp) -> Vec<IgnoredRoutes> {
    let ids = request
        .environments
        .iter()
        .map(|name| EnvironmentId { project: request.id.project.clone(), name: name.clone() });
    ids.flat_map(|id| IgnoredRoutes::of(state, &id, now)).collect()
}

fn applied_at(request: &ChangeRequest) -> Option<Revision> {
    request.end.as_ref().map(|end| end.revision)
}
