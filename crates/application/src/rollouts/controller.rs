//! The leader's job that drives rollouts and their guards. It observes and proposes; `decide` enforces the order and the
//! minimum bake, so a step that a deposed leader repeats is refused.

use super::service::Rollouts;
use super::watched::{Move, WatchedRollout};
use super::words::as_message;
use crate::cohorts::{RolloutMoment, count};
use crate::error::Error;
use crate::fleet::{LOST_AFTER, locked};
use crate::jobs::{Job, JobFuture, JobHandle, JobPlan, JobTime};
use crate::ports::{Freshness, View};
use crate::request::{ChangeRoute, RequestContext};
use crate::review::is_about_change;
use async_trait::async_trait;
use domain::{
    ChangeRequest, ChangeRequestId, Command, Rejection, Revision, RolloutAction, RolloutCommand,
    StageFindings,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::time::Duration;

const INTERVAL: Duration = Duration::from_millis(250);
/// The pause between two looks at the rollouts in progress. Each thousand instances add [`PAUSE_PER_THOUSAND`].
const PAUSE: Duration = Duration::from_millis(100);
const PAUSE_PER_THOUSAND: Duration = Duration::from_millis(40);

struct RolloutJob {
    rollouts: Rollouts,
    /// The term in which this node leads, and the uptime since which it does.
    leading: Mutex<(Option<u64>, Duration)>,
    term: Option<u64>,
    /// By request and the revision of its submission.
    watched: BTreeMap<(ChangeRequestId, Revision), WatchedRollout>,
}

impl Rollouts {
    pub fn job(&self) -> Box<dyn Job> {
        Box::new(RolloutJob {
            rollouts: self.clone(),
            leading: Mutex::default(),
            term: None,
            watched: BTreeMap::new(),
        })
    }
}

impl RolloutJob {
    /// For how long this node has led.
    fn led_for(&self, time: JobTime) -> Duration {
        let mut leading = locked(&self.leading);
        if leading.0 != time.term {
            *leading = (time.term, time.uptime);
        }
        time.uptime.saturating_sub(leading.1)
    }

    async fn observe(
        &mut self,
        view: &View,
        request: &ChangeRequest,
        time: JobTime,
    ) -> Result<Option<Move>, Error> {
        let cohorts = &self.rollouts.cohorts;
        let affected = cohorts.affected(&self.rollouts.replica.system_context(), view, request).await?;
        let Some(mut moment) = RolloutMoment::new(request, cohorts.fleet.now(), cohorts.clock.now()) else {
            return Ok(None);
        };
        moment.counts_losses = self.led_for(time) >= LOST_AFTER;
        let watched = self.watched.entry((request.id.clone(), request.revision)).or_default();
        Ok(watched.look(&self.rollouts, &view.state, &affected, moment))
    }

    async fn act(&self, request: &ChangeRequest, next: Move) -> Result<(), Error> {
        let ctx = self.rollouts.replica.system_context();
        let id = &request.id;
        let action = match next {
            Move::Stop(reason, findings) if request.is_guarded() => {
                return Box::pin(self.rollouts.undo_guarded(id, as_message(&reason), findings)).await;
            }
            Move::Stop(reason, findings) => RolloutAction::Abort { reason: as_message(&reason), findings },
            Move::PassGuard(findings) => return self.rollouts.pass_guard(id, findings).await,
            Move::Step(action) => action,
            Move::Finish(after) => {
                let finishing =
                    RequestContext { route: ChangeRoute::Finish(id.clone(), after), ..ctx.clone() };
                let cause = match self.rollouts.requests.check_and_commit(&finishing, id).await {
                    Err(Error::Rejected(Rejection::QuotaExceeded { .. })) => {
                        "it would exceed a quota of the project"
                    }
                    Err(error @ Error::Rejected(Rejection::Review(_))) => return Err(error),
                    Err(error) if is_about_change(&error) => {
                        "a precondition or a check of the change no longer holds"
                    }
                    done => return done.map(drop),
                };
                let reason =
                    as_message(&format!("the change could not be applied after its last stage: {cause}"));
                RolloutAction::Abort { reason, findings: StageFindings::default() }
            }
        };
        self.rollouts
            .committer
            .commit(&ctx, Command::Rollout(RolloutCommand { id: id.clone(), action }))
            .await
            .map(drop)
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
        self.led_for(time);
        let state = self.rollouts.replica.view(Freshness::STALE).await.ok()?.state;
        let instances = count(self.watched.values().map(|watched| watched.instances).sum());
        let pause = PAUSE + PAUSE_PER_THOUSAND * (instances / 1000);
        let is_busy = state.has_rollouts() || state.guards().next().is_some() || !self.watched.is_empty();
        is_busy.then(|| pause.saturating_sub(time.rested))
    }

    fn run<'a>(&'a mut self, time: JobTime, _: &'a JobHandle) -> JobFuture<'a> {
        Box::pin(async move {
            let view = self.rollouts.replica.view(Freshness::STALE).await?;
            if view.is_cut_off() {
                // A step would be forwarded to the next leader, although it rests on outdated reports.
                *locked(&self.leading) = (time.term, time.uptime);
                return Ok(None);
            }
            let is_same_term = std::mem::replace(&mut self.term, time.term) == time.term;
            self.watched.retain(|(id, _), _| {
                is_same_term && view.state.change(id).is_some_and(|one| one.is_rolling() || one.is_guarded())
            });
            let mut moves = Vec::new();
            let mut failure = None;
            let mut steps = 0;
            let requests: Vec<_> = view.state.rollouts().chain(view.state.guards()).collect();
            for request in requests {
                match self.observe(&view, request, time).await {
                    Ok(next) => moves.extend(next.map(|next| (request, next))),
                    Err(error) => failure = Some(error),
                }
            }
            // Aborts come first, and the validation before a last step holds up nothing else.
            moves.sort_by_key(|(_, next)| (matches!(next, Move::Finish(_)), !matches!(next, Move::Stop(..))));
            let mut changed = BTreeSet::new();
            for (request, next) in moves {
                let places: Vec<_> =
                    request.environments.iter().map(|name| (&request.id.project, name)).collect();
                // A wave was chosen for the room that there was before the other steps.
                if matches!(next, Move::Step(RolloutAction::Admit(_)))
                    && places.iter().any(|one| changed.contains(one))
                {
                    continue;
                }
                match Box::pin(self.act(request, next)).await {
                    Ok(()) => steps += 1,
                    // Somebody has changed the rollout or a policy meanwhile.
                    Err(Error::Rejected(Rejection::Review(_))) => continue,
                    Err(error) => {
                        let why = if matches!(error, Error::DiskFull) {
                            "A disk of the cluster is full; the rollout goes on once there is space."
                        } else {
                            "The cluster did not accept the next step; the leader tries again."
                        };
                        failure = Some(error);
                        if let Some(watched) = self.watched.get_mut(&(request.id.clone(), request.revision)) {
                            watched.refused = Some((self.rollouts.cohorts.fleet.now(), why));
                        }
                    }
                }
                changed.extend(places);
            }
            failure.map_or(Ok((steps > 0).then(|| format!("steps of rollouts: {steps}"))), |error| {
                Err(error.into())
            })
        })
    }
}
