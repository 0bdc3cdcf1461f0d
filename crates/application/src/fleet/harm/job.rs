//! The leader's job that watches the changes, and commits their alerts.

use super::environment::WatchedEnvironment;
use super::group::HarmRound;
use crate::error::Error;
use crate::fleet::instances::Fleet;
use crate::jobs::{Job, JobFuture, JobHandle, JobPlan, JobTime};
use crate::ports::{Freshness, View};
use crate::request::yield_now;
use async_trait::async_trait;
use domain::{Alert, AlertCause, AlertCommand, AlertKind, AlertState, Command, EnvironmentId};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const INTERVAL: Duration = Duration::from_secs(10);

struct HarmJob {
    fleet: Fleet,
    /// The term to which `watched` belongs.
    term: Option<u64>,
    watched: BTreeMap<EnvironmentId, WatchedEnvironment>,
}

impl Fleet {
    pub fn harm_job(&self) -> Box<dyn Job> {
        Box::new(HarmJob { fleet: self.clone(), term: None, watched: BTreeMap::new() })
    }

    /// Returns whether the alert of the environment has changed.
    async fn update_harm_alert(&self, view: &View, watched: &mut WatchedEnvironment) -> Result<bool, Error> {
        let alert = view.state.unresolved_alert(&watched.id, AlertKind::HarmAfterChange);
        if let Some(alert) = alert
            && let Some(harm) = &alert.cause.harm
            && (view.state.environment(&watched.id).is_none() || watched.is_over(harm, &view.state))
        {
            self.commit_harm(&watched.id, &alert.cause, false).await?;
            watched.note_recovery(harm);
            return Ok(true);
        }

        // An open alert grows. An acknowledged one is replaced, so that the new harm is seen.
        let open = alert.filter(|alert| alert.state == AlertState::Open);
        let known = open.and_then(|alert| alert.cause.harm.as_deref()).cloned().unwrap_or_default();
        let Some(cause) = watched.new_harm(view, known, self.replica.now()).await? else { return Ok(false) };
        if let Some(acknowledged) = alert.filter(|_| open.is_none()) {
            self.commit_harm(&watched.id, &acknowledged.cause, false).await?;
        }
        self.commit_harm(&watched.id, &cause, true).await?;
        watched.note_alert(&cause.harm.unwrap_or_default());
        Ok(true)
    }

    async fn commit_harm(
        &self,
        id: &EnvironmentId,
        cause: &AlertCause,
        is_present: bool,
    ) -> Result<(), Error> {
        let command = AlertCommand::Warn { project: id.project.clone(), cause: cause.clone(), is_present };
        self.committer.commit(&self.replica.system_context(), Command::Alert(command)).await.map(drop)
    }
}

#[async_trait]
impl Job for HarmJob {
    fn plan(&self) -> JobPlan {
        let failure = "alerts on harm after changes not updated";
        JobPlan { name: "harm-alerts", failure, is_of_leader: true, interval: INTERVAL }
    }

    fn run<'a>(&'a mut self, time: JobTime, _: &'a JobHandle) -> JobFuture<'a> {
        Box::pin(async move {
            let view = self.fleet.replica.view(Freshness::STALE).await?;
            let state = &view.state;
            if view.is_cut_off() {
                self.watched.clear();
                return Ok(None);
            }

            let table = self.fleet.table();
            let mut environments = BTreeSet::from_iter(table.environments());
            environments.extend(
                state.unresolved_alerts_of_kind(AlertKind::HarmAfterChange).filter_map(Alert::environment),
            );
            self.watched.retain(|id, _| self.term == time.term && environments.contains(id));
            self.term = time.term;

            let mut updated = 0;
            let mut failure = None;
            for id in environments {
                let round = HarmRound { at: table.now(), revision: state.revision() };
                let instances = table.histories(state, &id);
                let watched =
                    self.watched.entry(id.clone()).or_insert_with(|| WatchedEnvironment::new(id, round));
                watched.follow(&view, instances, round).await;

                // One project that fails must not hold up the others.
                match self.fleet.update_harm_alert(&view, watched).await {
                    Ok(has_changed) => updated += usize::from(has_changed),
                    Err(error) => failure = Some(error),
                }
                yield_now().await;
            }

            let done = (updated > 0).then(|| format!("alerts opened or resolved: {updated}"));
            failure.map_or(Ok(done), |error| Err(error.into()))
        })
    }
}
