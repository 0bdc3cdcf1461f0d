//! The status of the agent: the followed environments, and the state of each target.

use super::Source;
use super::answer::{AgentResponse, Refusal};
use crate::board::{TargetState, TargetStatus};
use guardian_client::api::Code;
use guardian_toolkit::exit;
use guardian_toolkit::failure::Failure;
use guardian_toolkit::follow::Replica;
use guardian_toolkit::program::{ProgramWork, WorkStatus};
use hyper::StatusCode;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct Status {
    pub project: String,
    pub environments: Vec<EnvironmentStatus>,
    /// The files, folders and `ConfigMap`s that the agent writes.
    pub targets: Vec<TargetStatus>,
    /// The access log or the metrics from which the agent counts requests.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub work: Option<WorkStatus>,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct EnvironmentStatus {
    pub name: String,
    /// The id of the cluster that sent the configs; empty without configs.
    pub cluster_id: String,
    /// The revision of the configs; 0 without configs.
    pub revision: u64,
    /// Where the configs are from: `cluster`, `stale` or `cache`; `None` without configs.
    pub source: Option<String>,
    /// Milliseconds since a node last confirmed the configs, which happens at least every minute.
    pub stale_for_ms: Option<u64>,
    /// The reason why the environment cannot be followed.
    pub reason: Option<String>,
    /// The configs that the agent retains although the server no longer has them, each with the reason.
    pub retained: Vec<String>,
    /// The rollouts whose cohort the agent is in.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub candidates: Vec<CandidateStatus>,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct CandidateStatus {
    pub change_request: u64,
    /// `pending`, `applied` or `rejected`.
    pub state: String,
    /// Why it was rejected.
    pub reason: Option<String>,
}

impl Status {
    /// The current status.
    pub fn of(source: &Source) -> Self {
        let environments =
            source.followed.iter().map(|(name, followed)| environment(name, &followed.replica.borrow()));
        Self {
            project: source.project.clone(),
            environments: environments.collect(),
            targets: targets(source),
            work: source.work.as_ref().map(ProgramWork::status),
        }
    }
}

fn environment(name: &str, replica: &Replica) -> EnvironmentStatus {
    let retained = replica.state.iter().flat_map(|state| &state.retained);
    let untried = replica.untried().into_iter().map(|id| (id, "pending", None));
    let tried = replica.verdicts().iter().map(|(id, verdict)| {
        (*id, if verdict.is_ok() { "applied" } else { "rejected" }, verdict.clone().err())
    });
    let candidate = |(change_request, state, reason): (u64, &str, _)| CandidateStatus {
        change_request,
        state: state.to_owned(),
        reason,
    };
    EnvironmentStatus {
        name: name.to_owned(),
        cluster_id: replica.state.as_ref().map_or_default(|state| state.origin.cluster_id.clone()),
        revision: replica.state.as_ref().map_or(0, |state| state.revision),
        source: replica.state.is_some().then(|| source_name(replica).to_owned()),
        stale_for_ms: replica.age().map(|age| u64::try_from(age.as_millis()).unwrap_or(u64::MAX)),
        reason: replica.trouble.as_ref().map(|trouble| trouble.message().to_owned()),
        retained: retained.map(|(key, retained)| retained.explain(key)).collect(),
        candidates: tried.chain(untried).map(candidate).collect(),
    }
}

fn source_name(replica: &Replica) -> &'static str {
    if replica.is_confirmed() {
        "cluster"
    } else if replica.is_stale() {
        "stale"
    } else {
        "cache"
    }
}

/// The status of the targets. If the credential is refused, the targets of the environment are `unauthorized`.
/// So is a target with a secret that the credential may not read.
pub fn targets(source: &Source) -> Vec<TargetStatus> {
    let mut targets: Vec<TargetStatus> =
        source.board.subscribe().borrow().iter().map(|entry| entry.status.clone()).collect();
    for followed in source.followed.values() {
        let Replica { state, trouble, .. } = followed.replica.borrow().clone();
        for at in &followed.targets {
            let mut errors = state.iter().flat_map(|state| state.unreadable.values());
            if errors.any(|error| error.is_forbidden() && targets[*at].reason.as_ref() == Some(&error.detail))
            {
                targets[*at].state = TargetState::Unauthorized;
            }
        }
        // An exceeded quota has the same exit status as a refused credential, but the credential is valid.
        let is_refused = |trouble: &Arc<Failure>| {
            trouble.status == exit::FORBIDDEN && trouble.code != Some(Code::QuotaExceeded)
        };
        let Some(trouble) = trouble.filter(is_refused) else { continue };
        for at in &followed.targets {
            targets[*at].state = TargetState::Unauthorized;
            targets[*at].reason = Some(trouble.message().to_owned());
        }
    }
    targets
}

/// Succeeds if every target was written at least once, and the configs of every environment are known.
pub fn ready(source: &Source) -> Result<AgentResponse, Refusal> {
    let unknown = source.followed.iter().find(|(_, followed)| followed.replica.borrow().state.is_none());
    let unknown = unknown.map(|(name, _)| format!("the environment {name} is not known yet"));
    let entries = source.board.subscribe();
    let entries = entries.borrow();
    let unwritten = entries.iter().find(|entry| !entry.is_written).map(|entry| {
        let reason = entry.status.reason.as_deref().unwrap_or("it is not written yet");
        format!("{}: {reason}", entry.status.path)
    });
    match unwritten.or(unknown) {
        None => Ok(AgentResponse::text("ok\n")),
        Some(detail) => {
            Err(Refusal::new(StatusCode::SERVICE_UNAVAILABLE, "not_ready", "Agent is not ready", detail))
        }
    }
}
