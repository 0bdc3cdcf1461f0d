//! What an instance reports, and what a node knows about an instance. Nodes exchange reports, so their fields keep
//! their names.

use super::measures::MeasureCounters;
use super::routes::RouteReports;
use domain::{Actor, ConfigKey, ConsumerName, InstanceName, KeyFilter, Labels, Revision, SignalCounts};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

/// The whole state of an instance. It replaces the previous report.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct InstanceReport {
    pub identity: InstanceIdentity,
    /// Differs at each start of the process.
    pub boot_id: String,
    /// The instance has processed all changes up to this revision.
    pub applied: Revision,
    pub reads: Arc<KeyFilter>,
    /// The stable configs that it refuses, with the reasons.
    pub rejected: Vec<(ConfigKey, String)>,
    /// What it did with candidates, by change request.
    pub changes: BTreeMap<u64, CandidateVerdict>,
    /// The consumers whose contracts it relies on; empty for all contracts of its keys.
    pub consumers: BTreeSet<ConsumerName>,
    /// A minimal client sends none of it.
    #[serde(default)]
    pub vitals: InstanceVitals,
}

/// What places an instance in a cohort.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct InstanceIdentity {
    pub name: InstanceName,
    pub labels: Arc<Labels>,
    /// Whether a join token or a trust rule fixed the labels. Otherwise they are only claims.
    pub is_enrolled: bool,
}

/// What a report says about the process.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub struct InstanceVitals {
    /// `None` without a health check.
    pub health: Option<InstanceHealth>,
    /// Why the checks fail while it is starting.
    pub start_failure: Option<String>,
    pub is_stopping: bool,
    /// The change requests whose candidates it takes, or has taken without being ready yet.
    pub pending: BTreeSet<u64>,
    /// By change request: the time from taking the candidate to the start of the last successful check.
    pub proven_ms: BTreeMap<u64, u64>,
    /// Since the start of the process.
    pub signals: SignalCounts,
    /// A client that names itself also reports `pending`.
    pub sdk: Option<String>,
    pub reloads_by_restart: bool,
    /// The revision for which it asks to restart.
    pub restart_for: Option<Revision>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub measures: Option<Box<MeasureCounters>>,
    /// `None` from a minimal client, which is no evidence that its routes work.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub routes: Option<Box<RouteReports>>,
    /// Why the node has dropped a measure, a signal or the routes of this report.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub measure_fault: Option<String>,
    /// The keys whose newest stable version it lacks, because it refuses another key.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub held_back: BTreeSet<ConfigKey>,
    /// If that list is cut: the revision of the stable configs that it runs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub held_back_since: Option<Revision>,
    /// The keys of its candidates that the application has neither bound nor read.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub unused: BTreeSet<ConfigKey>,
    /// The keys that it reads only at its start.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub at_start: BTreeSet<ConfigKey>,
    /// The keys that it has read at its start, and that have changed since.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub needs_restart: BTreeSet<ConfigKey>,
    /// The error that ends the process.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub crash: Option<String>,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum InstanceHealth {
    Ok,
    Starting,
    /// With the reason, which may be empty.
    Failing(String),
}

/// What an instance did with a candidate.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum CandidateVerdict {
    Applied,
    /// With the reason, which may be empty.
    Rejected(String),
}

/// What a node knows about an instance at one moment.
#[derive(Clone, Debug)]
pub struct KnownInstance {
    pub credential: Actor,
    pub report: Arc<InstanceReport>,
    /// The time since its last report or its shutdown.
    pub silent: Duration,
    /// Whether it has shut down, was forgotten by an administrator, or has lost its credential.
    pub has_left: bool,
    /// The age of its last restart without a shutdown.
    pub restarted: Option<Duration>,
    /// The number of such restarts.
    pub restarts: u32,
    /// Whether two processes report with its id.
    pub is_duplicate: bool,
}

/// What the instances of one service have in common.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) enum ServiceKey<'a> {
    Label(&'a str),
    Credential(&'a Actor),
}

impl KnownInstance {
    pub(crate) fn service(&self) -> ServiceKey<'_> {
        let label = self.report.identity.labels.iter().find(|(name, _)| name.as_str() == "service");
        label.map_or(ServiceKey::Credential(&self.credential), |(_, value)| ServiceKey::Label(value.as_str()))
    }
}

impl InstanceReport {
    pub fn is_ready(&self) -> bool {
        matches!(self.vitals.health, None | Some(InstanceHealth::Ok))
    }

    pub fn is_failing(&self) -> bool {
        matches!(self.vitals.health, Some(InstanceHealth::Failing(_)))
    }

    /// Whether it reads none of these keys while it runs.
    pub(crate) fn reads_only_at_start<'a>(&self, mut keys: impl Iterator<Item = &'a ConfigKey>) -> bool {
        let at_start = &self.vitals.at_start;
        !at_start.is_empty() && keys.all(|key| at_start.contains(key) || !self.reads.covers(key))
    }

    /// The change requests whose candidates it has or takes.
    pub(crate) fn candidates(&self) -> impl Iterator<Item = u64> {
        self.changes.keys().chain(&self.vitals.pending).copied()
    }

    /// Whether it comes from a minimal client, which names no SDK and does not announce the candidates that it takes.
    pub(crate) fn is_minimal_client(&self) -> bool {
        self.vitals.sdk.is_none()
    }

    /// Whether it says only that the process runs well. Such a report misleads if it is read late: the process may have
    /// a successor by then. Any other report may be the last one before a crash.
    pub fn is_routine(&self) -> bool {
        self.is_ready()
            && !self.vitals.is_stopping
            && self.vitals.crash.is_none()
            && self.vitals.pending.is_empty()
            && self.changes.values().all(|verdict| *verdict == CandidateVerdict::Applied)
    }

    /// Why its health check fails, unless it is stopping, or blames a config or a candidate for that.
    pub fn unexplained_failure(&self) -> Option<&str> {
        let Some(InstanceHealth::Failing(reason)) = &self.vitals.health else { return None };
        let blames = !self.rejected.is_empty()
            || self.changes.values().any(|verdict| *verdict != CandidateVerdict::Applied);
        (!blames && !self.vitals.is_stopping).then_some(reason)
    }
}
