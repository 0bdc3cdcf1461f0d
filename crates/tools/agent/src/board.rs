//! The board: the shared state of each target (a file, folder or `ConfigMap` that the agent writes). The status
//! endpoint, the metrics and waiting tasks read it.

use super::reload::ReloadOutcome;
use guardian_toolkit::follow::{ConfigsByKey, Replica};
use guardian_toolkit::output::note;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::sync::Arc;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use tokio::sync::watch;

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum TargetState {
    /// The target has the newest content.
    Applied,
    /// The newest content cannot be written, or its check failed. The old content stays.
    Rejected,
    /// There is no config yet, the server no longer has it, or the target is held back with another one.
    Pending,
    /// The target has the newest content, but the application could not be reloaded.
    ReloadFailed,
    /// The credential is refused. The content stays.
    Unauthorized,
}

impl TargetState {
    pub const ALL: [Self; 5] =
        [Self::Applied, Self::Rejected, Self::Pending, Self::ReloadFailed, Self::Unauthorized];

    /// The name in the status and the metrics.
    pub fn name(self) -> &'static str {
        match self {
            Self::Applied => "applied",
            Self::Rejected => "rejected",
            Self::Pending => "pending",
            Self::ReloadFailed => "reload_failed",
            Self::Unauthorized => "unauthorized",
        }
    }
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct TargetStatus {
    pub path: String,
    pub state: TargetState,
    /// The revision of the content; 0 if the target was never written.
    pub revision: u64,
    /// The version of the config, if the target is made from a single config.
    pub version: Option<u64>,
    /// The reason for the state.
    pub reason: Option<String>,
    /// When the target entered this state (RFC 3339).
    pub at: String,
    /// How often the target was written again, because another process had changed or removed it.
    pub repairs: u64,
    /// The change requests whose candidates are in the content.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub change_requests: BTreeSet<u64>,
    /// What is known about the last reload by this process, unless it has failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reload: Option<ReloadEvidence>,
    /// Why that reload is unconfirmed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reload_reason: Option<String>,
}

/// Whether an application is known to have taken its content.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ReloadEvidence {
    Confirmed,
    Unconfirmed,
}

/// The tracked state of a target.
#[derive(Clone, Debug)]
pub struct Entry {
    /// The status. That Guardian refuses the credential is not stored here.
    pub status: TargetStatus,
    /// The configs from which the content was made.
    pub applied: Option<Arc<ConfigsByKey>>,
    /// Whether the content is on disk. After a restart, `applied` is known before a missing file is restored.
    pub is_written: bool,
    /// The last `Replica::generation` (a change counter) that the target has processed.
    pub handled: u64,
    /// The reason why the application could not be reloaded.
    pub reload_failure: Option<String>,
    /// The change requests that ran in the state that the target has processed.
    pub handled_requests: BTreeSet<u64>,
    /// While the content has candidates: the stable configs that were accepted before.
    fallback: Option<Arc<ConfigsByKey>>,
}

impl Entry {
    /// The last accepted configs without candidates.
    pub fn stable(&self) -> Option<&Arc<ConfigsByKey>> {
        self.fallback.as_ref().or(self.applied.as_ref())
    }

    /// Whether the target has processed the newest state. The copy on disk counts only if no server can be reached.
    pub fn has_handled(&self, replica: &Replica) -> bool {
        replica.is_answered() && self.handled == replica.generation()
    }
}

/// The outcome of an update of a target.
#[derive(Clone, Debug)]
pub struct UpdateOutcome {
    pub state: TargetState,
    /// The reason; `None` for [`TargetState::Applied`].
    pub reason: Option<String>,
    /// The revision, the version and the configs of the new content; `None` if the content did not change.
    pub applied: Option<(u64, Option<u64>, Arc<ConfigsByKey>)>,
    /// The `Replica::generation` that this update processed.
    pub handled: u64,
}

/// What an update of a target did with candidates.
#[derive(Debug, Default)]
pub struct CandidateUse {
    /// The change requests that ran in the processed state.
    pub handled: BTreeSet<u64>,
    /// Those whose candidates are in the content.
    pub written: BTreeSet<u64>,
    /// The stable configs that were accepted before them.
    pub fallback: Option<Arc<ConfigsByKey>>,
}

/// The state of all targets, by index.
#[derive(Debug)]
pub struct Board(watch::Sender<Vec<Entry>>);

impl Board {
    /// Creates the board. Each item is a target's path and the configs that the previous run wrote to the target.
    pub fn new(targets: impl Iterator<Item = (String, Option<Arc<ConfigsByKey>>)>) -> Self {
        let entry = |(path, applied)| {
            let state = TargetState::Pending;
            let status = TargetStatus {
                path,
                state,
                revision: 0,
                version: None,
                reason: None,
                at: now(),
                repairs: 0,
                change_requests: BTreeSet::new(),
                reload: None,
                reload_reason: None,
            };
            Entry {
                status,
                applied,
                is_written: false,
                handled: 0,
                reload_failure: None,
                handled_requests: BTreeSet::new(),
                fallback: None,
            }
        };
        Self(watch::Sender::new(targets.map(entry).collect()))
    }

    /// Subscribes to the state of all targets.
    pub fn subscribe(&self) -> watch::Receiver<Vec<Entry>> {
        self.0.subscribe()
    }

    /// Stores the outcomes of an update of targets. Readers see all of them at once.
    pub fn set(&self, outcomes: impl Iterator<Item = (usize, (UpdateOutcome, CandidateUse))>) {
        self.change(outcomes, |entry, (outcome, candidates)| {
            entry.handled_requests = candidates.handled;
            entry.fallback = candidates.fallback;
            entry.status.change_requests = candidates.written;
            let UpdateOutcome { mut state, mut reason, applied, handled } = outcome;
            entry.handled = handled;
            if let Some((revision, version, configs)) = applied {
                entry.status.revision = revision;
                entry.status.version = version;
                entry.applied = Some(configs);
                entry.is_written = true;
            }
            if let (TargetState::Applied, Some(failure)) = (state, &entry.reload_failure) {
                state = TargetState::ReloadFailed;
                reason = Some(failure.clone());
            }
            entry.status.state = state;
            entry.status.reason = reason;
        });
    }

    /// Records that the content from the previous run is on disk.
    pub fn restored(&self, target: usize) {
        self.0.send_modify(|entries| entries[target].is_written = true);
    }

    /// Records that a target has its stable content again, or no content if there are no `configs`.
    pub fn reverted(&self, target: usize, configs: Option<Arc<ConfigsByKey>>, version: Option<u64>) {
        self.0.send_modify(|entries| {
            let entry = &mut entries[target];
            let revisions =
                configs.iter().flat_map(|configs| configs.values()).map(|config| config.meta.revision);
            entry.status.revision = revisions.max().unwrap_or_default();
            entry.status.version = version;
            entry.status.change_requests.clear();
            entry.is_written = configs.is_some();
            entry.applied = configs;
            entry.fallback = None;
            note(&format!("{}: the candidate is taken back", entry.status.path));
        });
    }

    /// Records that the content was changed or removed, and has been written again.
    pub fn repaired(&self, target: usize) {
        self.0.send_modify(|entries| {
            let entry = &mut entries[target];
            entry.is_written = true;
            entry.status.repairs += 1;
            note(&format!("{}: repaired, because it was changed or removed", entry.status.path));
        });
    }

    /// Records that the content was removed, and cannot be written again.
    pub fn lost(&self, target: usize) {
        self.0.send_if_modified(|entries| std::mem::take(&mut entries[target].is_written));
    }

    /// Stores the result of a reload of the application that uses these targets.
    pub fn reloaded(&self, targets: &[usize], outcome: &ReloadOutcome) {
        let (evidence, doubt) = match outcome {
            ReloadOutcome::Confirmed => (Some(ReloadEvidence::Confirmed), None),
            ReloadOutcome::Unconfirmed(reason) | ReloadOutcome::NotRunning(reason) => {
                (Some(ReloadEvidence::Unconfirmed), Some(reason))
            }
            ReloadOutcome::Failed(_) | ReloadOutcome::Refused(..) => (None, None),
        };
        if let (Some(_), [first, others @ ..]) = (evidence, targets) {
            let path = self.0.borrow()[*first].status.path.clone();
            let others =
                if others.is_empty() { String::new() } else { format!(" and {} more", others.len()) };
            let result =
                doubt.map_or_else(|| "confirmed".to_owned(), |doubt| format!("unconfirmed: {doubt}"));
            note(&format!("{path}{others}: the reload is {result}"));
        }

        self.change(targets.iter().map(|target| (*target, outcome.failure())), |entry, failure| {
            entry.reload_failure = failure.cloned();
            let status = &mut entry.status;
            status.reload = evidence;
            status.reload_reason = doubt.cloned();
            match (status.state, failure) {
                (TargetState::Applied | TargetState::ReloadFailed, Some(failure)) => {
                    status.state = TargetState::ReloadFailed;
                    status.reason = Some(failure.clone());
                }
                (TargetState::ReloadFailed, None) => {
                    status.state = TargetState::Applied;
                    status.reason = None;
                }
                _ => {}
            }
        });
    }

    /// Changes entries, each with its own value. Logs a status if the state or the content has changed.
    fn change<T>(&self, targets: impl Iterator<Item = (usize, T)>, change: impl Fn(&mut Entry, T)) {
        self.0.send_if_modified(|entries| {
            let mut is_modified = false;
            for (target, value) in targets {
                let entry = &mut entries[target];
                let before = entry.status.clone();
                let configs = entry.applied.clone();
                let handled = entry.handled;
                change(entry, value);
                let status = &mut entry.status;
                let same_state = (status.state, &status.reason) == (before.state, &before.reason);
                if !same_state {
                    status.at = now();
                }
                let new_content = match (&configs, &entry.applied) {
                    (Some(old), Some(new)) => !Arc::ptr_eq(old, new),
                    (old, new) => old.is_some() != new.is_some(),
                };
                if !same_state || new_content {
                    note(&line(status));
                }
                is_modified |= *status != before || new_content || entry.handled != handled;
            }
            is_modified
        });
    }
}

/// The log line for a status.
fn line(status: &TargetStatus) -> String {
    let TargetStatus { path, state, revision, version, reason, .. } = status;
    let version = version.map_or_default(|version| format!(" version {version},"));
    let reason = reason.as_ref().map_or_default(|reason| format!(": {reason}"));
    let requests: Vec<String> =
        status.change_requests.iter().map(|id| format!(", change request {id}")).collect();
    format!("{path}: {},{version} revision {revision}{}{reason}", state.name(), requests.concat())
}

fn now() -> String {
    OffsetDateTime::now_utc().format(&Rfc3339).unwrap_or_default()
}
