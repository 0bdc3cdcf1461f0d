//! Writes a `ConfigMap` and restarts its workloads. Both steps compare with Kubernetes first, so they can be repeated,
//! and need no memory of an earlier process.

use super::content::{ConfigMapContent, REVISION, SOURCE, listed_keys};
use super::target::ConfigMapTarget;
use crate::board::TargetState;
use adapter_kubernetes::{ApiServerAccess, ConfigMapApply, Error, ServiceAccount, StoredConfigMap};
use guardian_toolkit::output::note;
use std::collections::BTreeSet;
use std::sync::Arc;

/// How often a write is tried at once while other clients change the `ConfigMap` between the read and the write.
const ATTEMPTS_MAX: u32 = 3;

/// Why a `ConfigMap` or its workloads are not current.
#[derive(Clone, Debug)]
pub struct ConfigMapProblem {
    pub state: TargetState,
    pub reason: String,
    /// Whether it may pass by itself, such as an outage of the API server.
    pub is_temporary: bool,
}

impl ConfigMapProblem {
    pub fn refusal(reason: String) -> Self {
        Self { state: TargetState::Rejected, reason, is_temporary: false }
    }

    pub fn pending(reason: String) -> Self {
        Self { state: TargetState::Pending, reason, is_temporary: true }
    }
}

/// The result of a comparison with Kubernetes.
#[derive(Debug, Default)]
pub struct ConfigMapPass {
    /// Whether the `ConfigMap` has the wanted content.
    pub is_current: bool,
    /// Whether it has the wanted or the last accepted content.
    pub is_written: bool,
    /// Whether the last accepted content had to be written again.
    pub is_repair: bool,
    /// The number of workloads that were restarted.
    pub restarts: usize,
    pub problems: Vec<ConfigMapProblem>,
}

#[derive(Debug)]
pub struct ConfigMapWriter {
    target: Arc<ConfigMapTarget>,
    access: ApiServerAccess,
    /// See [`ConfigMapTarget::source`].
    source: String,
    /// The last content that was written, or found unchanged in the `ConfigMap`.
    accepted: Option<ConfigMapContent>,
    /// Whether the wanted content has candidates, and was written before.
    pub holds_candidate: bool,
}

/// Why a write did not happen.
enum WriteObstacle {
    Api(Error),
    /// The `ConfigMap` is left to another agent.
    OtherAgent(ConfigMapProblem),
}

impl ConfigMapWriter {
    pub fn new(target: Arc<ConfigMapTarget>, project: &str) -> Self {
        let access = target.access.clone();
        Self { access, source: target.source(project), accepted: None, holds_candidate: false, target }
    }

    /// The digest of the last accepted content.
    pub fn digest(&self) -> Option<&String> {
        self.accepted.as_ref().map(|content| &content.digest)
    }

    /// The content that would undo a write of `wanted`.
    pub async fn replaced_by(
        &mut self,
        wanted: &ConfigMapContent,
    ) -> Result<ConfigMapContent, ConfigMapProblem> {
        if let Some(accepted) = &self.accepted {
            return Ok(accepted.clone());
        }
        let api = self.access.account(&self.target.namespace).map_err(|error| problem(&error))?;
        let stored = api.config_map(&self.target.name).await.map_err(|error| problem(&error))?;
        Ok(wanted.replaced_in(&stored.unwrap_or_default()))
    }

    /// Gives the `ConfigMap` the wanted content, or else the last accepted one. Then restarts the workloads that do
    /// not have that content.
    pub async fn pass(&mut self, wanted: Option<&ConfigMapContent>) -> ConfigMapPass {
        let mut pass = ConfigMapPass::default();
        let api = match self.access.account(&self.target.namespace) {
            Ok(api) => api,
            Err(error) => return ConfigMapPass { problems: vec![problem(&error)], ..pass },
        };
        match self.write(&api, wanted, &mut pass).await {
            Ok(()) => pass.is_current = wanted.is_some(),
            Err(WriteObstacle::OtherAgent(problem)) => pass.problems.push(problem),
            Err(WriteObstacle::Api(error)) => {
                pass.problems.push(problem(&error));
                if wanted.is_some() && matches!(error, Error::Refused { status: 400..=499, .. }) {
                    // The first refusal is the one to report.
                    let _ = self.write(&api, None, &mut pass).await;
                }
            }
        }
        if pass.is_written {
            self.restart(&api, &mut pass).await;
        }
        pass
    }

    async fn write(
        &mut self,
        api: &ServiceAccount,
        wanted: Option<&ConfigMapContent>,
        pass: &mut ConfigMapPass,
    ) -> Result<(), WriteObstacle> {
        let mut attempts = 0;
        loop {
            let stored = api.config_map(&self.target.name).await.map_err(WriteObstacle::Api)?;
            let stored = stored.as_ref();
            let source = self.source.as_str();
            let is_stored = |content: &ConfigMapContent| stored.is_some_and(|own| content.is_in(own, source));

            // Intact content from an agent with this source counts as accepted, so a restart does not forget it.
            if !self.accepted.as_ref().is_some_and(is_stored)
                && let Some(found) = stored.and_then(|own| ConfigMapContent::stored_in(own, &self.source))
            {
                self.accepted = Some(found);
            }

            let Some(content) = wanted.or(self.accepted.as_ref()).cloned() else { return Ok(()) };
            if !is_stored(&content) {
                if let Some(problem) = stored.and_then(|own| self.other_agent(own, &content)) {
                    return Err(WriteObstacle::OtherAgent(problem));
                }

                let apply = ConfigMapApply {
                    name: &self.target.name,
                    data: &content.data,
                    annotations: content.annotations(&self.source),
                    version: stored.map(|own| own.version.as_str()),
                    force: self.target.force || stored.is_some_and(|own| self.has_only_edits(own, &content)),
                };

                attempts += 1;
                if let Err(error) = api.apply_config_map(&apply).await {
                    // A conflict that is not about a field means that another client has written since the read.
                    let is_outdated =
                        matches!(error, Error::Refused { status: 409, .. }) && !error.is_field_conflict();
                    if is_outdated && attempts < ATTEMPTS_MAX {
                        continue;
                    }
                    return Err(WriteObstacle::Api(error));
                }
                pass.is_repair = self.accepted.as_ref().is_some_and(|own| own.digest == content.digest);
            }

            self.accepted = Some(content);
            pass.is_written = true;
            return Ok(());
        }
    }

    /// The reason to leave the `ConfigMap` alone. Two agents would otherwise undo each other's writes, and restart the
    /// workloads each time. Of two with different sources, the one that started later wins.
    fn other_agent(&self, stored: &StoredConfigMap, content: &ConfigMapContent) -> Option<ConfigMapProblem> {
        let source = stored.annotations.get(SOURCE)?;
        if *source != self.source {
            let reason =
                format!("another agent has taken it over, for {source:?}; stop one, and restart the other");
            return self.accepted.is_some().then_some(ConfigMapProblem::refusal(reason));
        }
        // An agent outside the cohort cannot tell a running candidate from one that a dead agent has left behind. So it
        // writes the stable content, and the candidate gives way.
        if self.holds_candidate && ConfigMapContent::stored_in(stored, &self.source).is_some() {
            let reason = "another agent has replaced the candidate; run only one agent for a ConfigMap";
            return Some(ConfigMapProblem::refusal(reason.to_owned()));
        }
        let later = content.later_revision_in(stored)?;
        let reason = format!(
            "it has the later revision {later}; if the cluster has lost that revision, remove the annotation {REVISION}"
        );
        Some(ConfigMapProblem::pending(reason))
    }

    /// Whether every key with another value is one of the agent that was edited. An edit makes its client the owner of
    /// the key, so a repair needs force. A key that the agent never had, or that another manager applies, is no edit.
    fn has_only_edits(&self, stored: &StoredConfigMap, content: &ConfigMapContent) -> bool {
        let accepted = self.accepted.iter().flat_map(|accepted| accepted.data.keys()).map(String::as_str);
        let own: BTreeSet<&str> = listed_keys(stored).chain(accepted).collect();
        let mut differing = content
            .data
            .iter()
            .filter(|(key, value)| stored.data.get(*key).is_some_and(|other| other != *value));
        differing.all(|(key, _)| own.contains(key.as_str()) && !stored.applied_by_others.contains(key))
    }

    async fn restart(&self, api: &ServiceAccount, pass: &mut ConfigMapPass) {
        let Some(content) = &self.accepted else { return };
        let annotation = self.target.pod_annotation();
        for workload in &self.target.restart {
            match api.annotate_pods(workload, &annotation, &content.digest).await {
                Ok(false) => {}
                Ok(true) => {
                    pass.restarts += 1;
                    note(&format!("{}: restarting {workload}", self.target.path()));
                }
                Err(error) => {
                    let cause = problem(&error);
                    let reason = format!("{workload} cannot be restarted: {}", cause.reason);
                    pass.problems.push(ConfigMapProblem {
                        state: TargetState::ReloadFailed,
                        reason,
                        ..cause
                    });
                }
            }
        }
    }
}

fn problem(error: &Error) -> ConfigMapProblem {
    let advice = if error.is_field_conflict() { "; `force = true` takes the keys over" } else { "" };
    let state = match error {
        Error::Refused { status: 401 | 403, .. } => TargetState::Unauthorized,
        _ => TargetState::Rejected,
    };
    let is_temporary = match error {
        Error::Refused { status: 409, .. } => !error.is_field_conflict(),
        Error::Refused { status, .. } => matches!(status, 408 | 429 | 500..),
        Error::Request(_) | Error::Failed(_) => true,
    };
    ConfigMapProblem { state, reason: format!("Kubernetes: {}{advice}", error.with_causes()), is_temporary }
}
