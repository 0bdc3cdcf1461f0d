//! The leader's job that dates secret values, and opens and resolves warnings.

use super::{ProjectWarnings, causes, secret_dates};
use crate::error::Error;
use crate::jobs::{Job, JobFuture, JobHandle, JobPlan, JobTime};
use crate::ports::{Freshness, View};
use crate::request::yield_now;
use domain::{AlertCommand, AlertState, Command, ConfigId, Project, ProjectName, Revision, State};
use std::collections::BTreeMap;
use std::time::Duration;

const INTERVAL: Duration = Duration::from_secs(20);
/// An alert opens or resolves once every run has asked for that for this long.
const SETTLED_AFTER: Duration = Duration::from_mins(1);
/// Maximum number of layers of one project that one run reads.
const LAYERS_PER_RUN_MAX: usize = 256;

/// What the job knows about a project in one term of its node.
#[derive(Default)]
struct WarningMemory {
    /// The commands that the last run asked for, each with the uptime since which all runs have.
    waiting: Vec<(AlertCommand, Duration)>,
    /// The revision of each layer whose stored dates are right.
    dated: BTreeMap<ConfigId, Revision>,
}

struct WarningJob {
    warnings: ProjectWarnings,
    term: Option<u64>,
    projects: BTreeMap<ProjectName, WarningMemory>,
}

impl ProjectWarnings {
    pub fn job(&self) -> Box<dyn Job> {
        Box::new(WarningJob { warnings: self.clone(), term: None, projects: BTreeMap::new() })
    }

    async fn commit(&self, command: AlertCommand) -> Result<(), Error> {
        self.committer.commit(&self.replica.system_context(), Command::Alert(command)).await.map(drop)
    }

    async fn date_secrets(
        &self,
        view: &View,
        project: &Project,
        memory: &mut WarningMemory,
    ) -> Result<(), Error> {
        memory
            .dated
            .retain(|id, revision| view.state.config(id).is_some_and(|layer| layer.revision == *revision));
        let mut layers = secret_dates::layers(&view.state, project);
        layers.retain(|layer| !memory.dated.contains_key(&layer.id));

        for layer in layers.into_iter().take(LAYERS_PER_RUN_MAX) {
            if let Some(dates) =
                secret_dates::changed_dates(&self.replica.system_context(), view, layer).await?
            {
                self.commit(AlertCommand::DateSecrets { id: layer.id.clone(), dates }).await?;
            }
            memory.dated.insert(layer.id.clone(), layer.revision);
        }
        Ok(())
    }

    /// The commands that would bring the project's alerts up to date.
    async fn wanted(&self, state: &State, project: &Project) -> Vec<AlertCommand> {
        let now = self.replica.now();
        let mut present = causes::quotas(state, project);
        present.extend(causes::secrets(state, project, now).await);
        present.extend(causes::api_keys(state, project, self.key_uses.as_ref(), now).await);
        present.extend(causes::audit(self.projector.as_ref()));

        let warn =
            |cause, is_present| AlertCommand::Warn { project: project.name.clone(), cause, is_present };
        let ended = state.alerts(&project.name).filter(|alert| {
            alert.state != AlertState::Resolved
                && causes::KINDS.contains(&alert.cause.kind)
                && present.iter().all(|current| current.cause != alert.cause)
        });
        let new = present.iter().filter(|current| {
            state
                .warning(&project.name, &current.cause)
                .is_none_or(|alert| Some(alert.updated_at) < current.grew_at)
        });
        ended
            .map(|alert| warn(alert.cause.clone(), false))
            .chain(new.map(|current| warn(current.cause.clone(), true)))
            .collect()
    }
}

impl WarningMemory {
    /// The wanted commands that have waited long enough.
    fn settled(&mut self, wanted: Vec<AlertCommand>, time: JobTime) -> Vec<AlertCommand> {
        let earlier = std::mem::take(&mut self.waiting);
        let mut settled = Vec::new();
        for command in wanted {
            let since = earlier
                .iter()
                .find(|(waiting, _)| *waiting == command)
                .map_or(time.uptime, |(_, since)| *since);
            if time.left(since, SETTLED_AFTER).is_zero() {
                settled.push(command);
            } else {
                self.waiting.push((command, since));
            }
        }
        settled
    }
}

impl Job for WarningJob {
    fn plan(&self) -> JobPlan {
        JobPlan { name: "warnings", failure: "warnings not updated", is_of_leader: true, interval: INTERVAL }
    }

    fn run<'a>(&'a mut self, time: JobTime, _: &'a JobHandle) -> JobFuture<'a> {
        Box::pin(async move {
            let warnings = &self.warnings;
            let view = warnings.replica.view(Freshness::STALE).await?;
            let state = &view.state;

            let is_same_term = std::mem::replace(&mut self.term, time.term) == time.term;
            self.projects.retain(|name, _| is_same_term && state.project(name).is_some());
            if state.header().read_only {
                return Ok(None);
            }

            let mut count = 0;
            // One project that fails must not hold up the others.
            let mut failure = None;
            let projects: Vec<_> = state.projects_after(None).collect();
            for project in projects {
                let memory = self.projects.entry(project.name.clone()).or_default();
                failure = warnings.date_secrets(&view, project, memory).await.err().or(failure);
                for command in memory.settled(warnings.wanted(state, project).await, time) {
                    failure = warnings.commit(command).await.err().or(failure);
                    count += 1;
                }
                yield_now().await;
            }

            let done = (count > 0).then(|| format!("alerts opened or resolved: {count}"));
            failure.map_or(Ok(done), |error| Err(error.into()))
        })
    }
}
