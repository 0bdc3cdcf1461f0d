//! The configs that a change has written, and the environments in which instances read them.

use super::answers::ReachedReaders;
use super::instances::{instances_call, list_instances, reads};
use super::wait::{PAUSE_MIN, ReaderWait, SAMPLE_SIZE, WrittenKeys, unknown};
use crate::output::{INSTANCES_SHOWN_MAX, LiveStatus, note};
use guardian_client::api::{
    ChangeRequestBody, Code, EnvironmentBody, PolicyBody, TransactionAnswer, operations,
};
use guardian_client::{PAGE_SIZE_MAX, ProjectClient};
use guardian_toolkit::context::Target;
use guardian_toolkit::failure::Result;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// Longer than the 45 seconds after which a silent instance is lost.
const TIMEOUT_DEFAULT: Duration = Duration::from_mins(1);
/// How long the end of a rollout waits to hear which readers need a restart.
const AFTER_ROLLOUT_MAX: Duration = Duration::from_secs(2);

/// The configs that a change has written.
#[derive(Debug, Default)]
pub struct ChangedConfigs {
    revision: u64,
    /// The keys by the environment of their layers. Those of the environment `None` are in all environments.
    keys: BTreeMap<Option<String>, WrittenKeys>,
}

impl ChangedConfigs {
    pub fn one(revision: u64, environment: &str, key: &str) -> Self {
        let mut changed = Self { revision, keys: BTreeMap::new() };
        changed.add(environment, key);
        changed
    }

    /// A change to any configs of the project.
    pub fn any(revision: u64) -> Self {
        Self { revision, keys: [(None, None)].into() }
    }

    pub fn of_transaction(answer: &TransactionAnswer) -> Self {
        let mut changed = Self::default();
        changed.add_transaction(answer);
        changed
    }

    /// The configs of an applied request; `None` if it has changed something else.
    pub fn of_request(request: &ChangeRequestBody) -> Option<Self> {
        let mut changed = Self { revision: request.applied_revision?, keys: BTreeMap::new() };
        for target in request.targets.iter().filter(|target| target.kind == "config") {
            changed.add(target.environment.as_ref()?, &target.name);
        }
        if !changed.keys.is_empty() && request.target_count > request.targets.len() as u64 {
            changed.keys =
                request.impact.environments.iter().map(|name| (Some(name.clone()), None)).collect();
        }
        (!changed.keys.is_empty()).then_some(changed)
    }

    pub fn add_transaction(&mut self, answer: &TransactionAnswer) {
        self.revision = self.revision.max(answer.revision);
        for result in answer.results.iter().filter(|result| result.unchanged != Some(true)) {
            self.add(&result.environment, &result.key);
        }
    }

    fn add(&mut self, environment: &str, key: &str) {
        let keys = self.keys.entry(Some(environment.to_owned())).or_insert_with(|| Some(BTreeSet::new()));
        if let Some(keys) = keys {
            keys.insert(key.to_owned());
        }
    }

    /// The keys by the environments that have or inherit them.
    async fn reach(&self, project: &ProjectClient) -> Result<BTreeMap<String, WrittenKeys>> {
        let list = project.request(operations::list_environments()).query("page_size", PAGE_SIZE_MAX);
        let environments = match list.pages::<EnvironmentBody>().all().await {
            Err(error) if error.code() == Some(Code::Forbidden) && !self.keys.contains_key(&None) => {
                Vec::new()
            }
            listed => listed?,
        };
        let mut bases: BTreeMap<&String, Option<&String>> =
            self.keys.keys().flatten().map(|name| (name, None)).collect();
        bases.extend(environments.iter().map(|environment| (&environment.name, environment.base.as_ref())));
        let mut reach = BTreeMap::new();
        for &name in bases.keys() {
            let below = std::iter::successors(Some(name), |name| bases.get(name).copied().flatten());
            let layers = below.take(bases.len() + 1).map(|name| Some(name.clone())).chain([None]);
            let found: Vec<&WrittenKeys> = layers.filter_map(|layer| self.keys.get(&layer)).collect();
            if !found.is_empty() {
                let known: Option<Vec<_>> = found.into_iter().cloned().collect();
                reach.insert(name.clone(), known.map(|sets| sets.into_iter().flatten().collect()));
            }
        }
        Ok(reach)
    }

    /// Waits for the readers. Fails unless each has applied the change, or only needs a restart for it.
    pub async fn await_readers(
        &self,
        target: &Target,
        project: &ProjectClient,
        timeout: Option<Duration>,
    ) -> Result<ReachedReaders> {
        let reach = self.reach(project).await.map_err(unknown)?;
        let wait = ReaderWait { project, revision: self.revision, reach, live: BTreeSet::new() };
        wait.run(LiveStatus::new(!target.is_verbose()), timeout.unwrap_or(TIMEOUT_DEFAULT)).await
    }

    /// An environment with live readers of the change, if no policy concerns the change. It is only for a hint, so a
    /// sample of the instances is enough.
    pub async fn unprotected_environment(&self, project: &ProjectClient) -> Option<String> {
        let policies = project.request(operations::list_policies()).pages::<PolicyBody>().all().await.ok()?;
        let reach = self.reach(project).await.ok()?;
        if policies.iter().any(|policy| reach.contains_key(&policy.environment)) {
            return None;
        }

        for (environment, keys) in reach {
            let call = instances_call(project, &environment, keys.as_ref());
            let (list, _) = list_instances(call, SAMPLE_SIZE).await.ok()?;
            if list.items.iter().any(|instance| instance.state != "lost" && reads(instance, keys.as_ref())) {
                return Some(environment);
            }
        }
        None
    }

    /// After a rollout, names the readers that still lack the change. The rollout has decided the exit status.
    pub async fn note_missing_readers(&self, project: &ProjectClient) {
        let Ok(reach) = self.reach(project).await else { return };
        let mut wait = ReaderWait { project, revision: self.revision, reach, live: BTreeSet::new() };
        let deadline = Instant::now() + AFTER_ROLLOUT_MAX;

        let answers = loop {
            let Ok(answers) = wait.read(&mut LiveStatus::new(false)).await else { return };
            if !answers.may_report_restart || Instant::now() >= deadline {
                break answers;
            }
            tokio::time::sleep(2 * PAUSE_MIN).await;
        };
        for line in answers.rejected.iter().chain(&answers.held_back).take(INSTANCES_SHOWN_MAX) {
            note(&format!("warning: {line}"));
        }
        if let Some(line) = answers.reached.restart_text() {
            note(&line);
        }
    }
}
