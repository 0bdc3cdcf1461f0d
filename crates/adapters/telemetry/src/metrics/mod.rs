//! All metrics of one node, in a separate registry, so that tests can run several nodes in a process.

use crate::backups::{BackupGauges, Backups};
use crate::caches::CacheMetrics;
use crate::configs::ConfigMetrics;
use crate::database::{DatabaseGauges, DatabaseMetrics};
use crate::disk::{DiskGauges, DiskMetrics};
use crate::fleet::{FleetGauges, FleetMetrics};
use crate::http::Http;
use crate::identity::{IdentityGauges, IdentityMetrics};
use crate::jobs::{JobGauges, JobMetrics};
use crate::openmetrics::openmetrics;
use crate::peers::PeerMetrics;
use crate::raft::{Raft, RaftGauges};
use crate::register::{MetricInfo, MetricsError, Registry, gauges};
use crate::reviews::{ReviewGauges, ReviewMetrics};
use crate::secrets::{SecretGauges, SecretMetrics};
use crate::storage::{FileSizes, Storage};
use crate::watch::WatchMetrics;
use prometheus::IntGaugeVec;

/// The metrics of one node.
#[derive(Debug)]
pub struct Metrics {
    pub(crate) registry: Registry,
    http: Http,
    configs: ConfigMetrics,
    raft: Raft,
    peers: PeerMetrics,
    watch: WatchMetrics,
    identity: IdentityMetrics,
    database: DatabaseMetrics,
    storage: Storage,
    disk: DiskMetrics,
    caches: CacheMetrics,
    certificates: IntGaugeVec,
    backups: Backups,
    jobs: JobMetrics,
    reviews: ReviewMetrics,
    fleet: FleetMetrics,
    secrets: SecretMetrics,
}

impl Metrics {
    /// Creates all metrics at zero. `version` is the program's version; `commit` is empty if the build did not set it.
    pub fn new(version: &str, commit: &str) -> Result<Self, MetricsError> {
        let registry = Registry::new()?;
        let build = gauges(
            &registry,
            "guardian_build_info",
            "Version and commit of the program, as labels. Always 1.",
            &[("version", &[]), ("commit", &[])],
        )?;
        build.with_label_values(&[version, commit]).set(1);
        Ok(Self {
            http: Http::new(&registry)?,
            configs: ConfigMetrics::new(&registry)?,
            raft: Raft::new(&registry)?,
            peers: PeerMetrics::new(&registry)?,
            watch: WatchMetrics::new(&registry)?,
            identity: IdentityMetrics::new(&registry)?,
            database: DatabaseMetrics::new(&registry)?,
            storage: Storage::new(&registry)?,
            disk: DiskMetrics::new(&registry)?,
            caches: CacheMetrics::new(&registry)?,
            certificates: gauges(
                &registry,
                "guardian_certificate_not_after_seconds",
                "When a certificate of this node expires, in seconds since 1970: http (for clients), peer (for \
                 members) or authority (the CA of the peer certificates).",
                &[("certificate", &["http", "peer", "authority"])],
            )?,
            backups: Backups::new(&registry)?,
            jobs: JobMetrics::new(&registry)?,
            reviews: ReviewMetrics::new(&registry)?,
            fleet: FleetMetrics::new(&registry)?,
            secrets: SecretMetrics::new(&registry)?,
            registry,
        })
    }

    /// The declarations of all metrics.
    pub fn declared(&self) -> Vec<MetricInfo> {
        self.registry.declared()
    }

    /// Counts the start of a request. Must be followed by [`Self::http_finished`].
    pub fn http_started(&self) {
        self.http.started();
    }

    /// Counts the end of a request. `route` is the matched template, such as `/v1/projects/{project}`, or
    /// [`crate::UNMATCHED_ROUTE`]; anything that does not start with a slash counts as unmatched.
    pub fn http_finished(&self, method: &str, route: &str, status: u16, seconds: f64) {
        self.http.finished(method, route, status, seconds);
    }

    /// Counts a refusal. `limit` is the fixed name of the limit that was reached; empty if there is none.
    pub fn http_refused(&self, code: &'static str, limit: &str) {
        self.http.refused(code, limit);
    }

    /// Counts an operation on a config. Both labels are fixed words, such as `put` and `ok`.
    pub fn config_operation(&self, operation: &'static str, status: &'static str) {
        self.configs.operation(operation, status);
    }

    /// Counts a dry run. `operation` is the same as in [`Self::config_operation`], or `other`.
    pub fn dry_run(&self, operation: &'static str) {
        self.configs.dry_run(operation);
    }

    /// Counts a write that was refused because of the config's version.
    pub fn version_conflict(&self) {
        self.configs.version_conflict();
    }

    /// Counts a write that was refused because of schema violations.
    pub fn validation_error(&self) {
        self.configs.validation_error();
    }

    /// Counts the start of a watch. Must be followed by [`Self::watch_closed`].
    pub fn watch_opened(&self) {
        self.watch.opened();
    }

    /// Counts the end of a watch.
    pub fn watch_closed(&self) {
        self.watch.closed();
    }

    /// Counts an event sent to a watcher; `event` is a fixed word, such as `put`.
    pub fn watch_sent(&self, event: &'static str) {
        self.watch.sent(event);
    }

    /// Counts a sign-in attempt; `outcome` is a fixed word, such as `success`.
    pub fn sign_in(&self, outcome: &'static str) {
        self.identity.sign_in(outcome);
    }

    /// Counts an event for operators; `event` is a fixed word, such as `suspicious`.
    pub fn identity_event(&self, event: &'static str) {
        self.identity.event(event);
    }

    /// Counts audit records that were dropped because the write queue was full.
    pub fn audit_dropped(&self, records: u64) {
        self.identity.audit_dropped(records);
    }

    /// Sets the gauges of users and the identity database.
    pub fn identity(&self, gauges: IdentityGauges) {
        self.identity.report(gauges);
    }

    /// Sets the number of users whose rights changed and whose old access tokens are not invalidated yet.
    pub fn epochs_pending(&self, users: u64) {
        self.identity.epochs_pending(users);
    }

    /// Sets the number of locked users, and when the identity database was last found to be older than the cluster.
    pub fn user_locks(&self, users: u64, older_at_seconds: i64) {
        self.identity.locks(users, older_at_seconds);
    }

    /// Sets the gauges of the connections to the identity database.
    pub fn database(&self, gauges: DatabaseGauges) {
        self.database.report(gauges);
    }

    /// Records a statement of the identity database. `operation` is a fixed word, such as `select`.
    pub fn database_query(&self, operation: &'static str, seconds: f64) {
        self.database.queried(operation, seconds);
    }

    /// Sets the gauges of the consensus.
    pub fn raft(&self, gauges: RaftGauges) {
        self.raft.report(gauges);
    }

    /// Sets the lag of each peer, in log entries, by member name. `peers` is empty on followers.
    pub fn peers(&self, peers: &[(String, u64)]) {
        self.peers.report(peers);
    }

    /// Records the round-trip time of a heartbeat to a member.
    pub fn peer_answered(&self, peer: &str, seconds: f64) {
        self.peers.answered(peer, seconds);
    }

    /// Records an applied batch of log entries.
    pub fn apply(&self, seconds: f64, entries: u64) {
        self.raft.applied(seconds, entries);
    }

    /// Records the time from a proposal to its outcome.
    pub fn proposed(&self, seconds: f64) {
        self.raft.proposed(seconds);
    }

    /// Records how long a linearizable read waited.
    pub fn read_confirmed(&self, seconds: f64) {
        self.raft.read_confirmed(seconds);
    }

    /// Records log entries that wait for a flush.
    pub fn log_append(&self, bytes: usize) {
        self.raft.appended(bytes);
    }

    /// Records a flush of appended log entries to the disk.
    pub fn log_flush(&self, entries: usize, bytes: usize, seconds: f64) {
        self.raft.flushed(entries, bytes, seconds);
    }

    /// Counts a failed handshake at the peer port.
    pub fn peer_handshake_failed(&self) {
        self.raft.handshake_failed();
    }

    /// Records a written snapshot.
    pub fn snapshot(&self, seconds: f64) {
        self.raft.snapshot(seconds);
    }

    /// Counts a snapshot from the leader that replaced the state of this node.
    pub fn snapshot_installed(&self) {
        self.raft.snapshot_installed();
    }

    /// Counts a member whose log went backwards.
    pub fn log_regressed(&self) {
        self.raft.log_regressed();
    }

    /// Counts a change of the known leader.
    pub fn leader_changed(&self) {
        self.raft.leader_changed();
    }

    /// Sets the revision of the state and its number of configs.
    pub fn state(&self, revision: u64, configs: u64) {
        self.storage.state(revision, configs);
    }

    /// Sets whether the cluster refuses changes for maintenance.
    pub fn read_only(&self, read_only: bool) {
        self.storage.read_only(read_only);
    }

    /// Sets the number of entries of the audit chain, and its retention; 0 seconds mean that all entries are retained.
    pub fn audit_chain(&self, entries: u64, retention_seconds: u64) {
        self.storage.audit_chain(entries, retention_seconds);
    }

    /// Sets the age of the oldest entry of the audit chain.
    pub fn audit_chain_age(&self, seconds: u64) {
        self.storage.audit_chain_age(seconds);
    }

    /// Counts a gap in the audit.
    pub fn audit_gap(&self) {
        self.identity.audit_gap();
    }

    /// Sets the number of deleted configs that are not purged.
    pub fn deleted_configs(&self, configs: u64) {
        self.storage.deleted_configs(configs);
    }

    /// Sets the number of API keys that expire soon.
    pub fn api_keys_expiring(&self, keys: u64) {
        self.storage.api_keys_expiring(keys);
    }

    /// Sets the sizes of the node's files.
    pub fn files(&self, sizes: FileSizes) {
        self.storage.files(sizes);
    }

    /// Records a checkpoint.
    pub fn checkpoint(&self, seconds: f64) {
        self.storage.checkpoint(seconds);
    }

    /// Sets the size of the changes that wait for a checkpoint.
    pub fn checkpoint_backlog(&self, bytes: u64) {
        self.storage.checkpoint_backlog(bytes);
    }

    /// Sets the gauges of disk space.
    pub fn disk(&self, gauges: DiskGauges) {
        self.disk.report(gauges);
    }

    /// Sets the hits and misses of a cache since the process started. `cache` is a fixed word, such as `schemas`.
    pub fn cache(&self, cache: &'static str, hits: u64, misses: u64) {
        self.caches.report(cache, hits, misses);
    }

    /// Sets when a certificate expires, in seconds since 1970. `certificate` is `http`, `peer` or `authority`.
    pub fn certificate_expires(&self, certificate: &'static str, at: i64) {
        self.certificates.with_label_values(&[certificate]).set(at);
    }

    /// Sets the metrics of scheduled backups.
    pub fn backups(&self, gauges: BackupGauges) {
        self.backups.report(gauges);
    }

    /// Sets the metrics of a background job.
    pub fn job(&self, gauges: JobGauges<'_>) {
        self.jobs.job(gauges);
    }

    /// Sets how much of a limit is used, and how many requests wait for it.
    pub fn limit(&self, name: &'static str, used: usize, max: Option<usize>, waiting: usize) {
        self.jobs.limit(name, used, max, waiting);
    }

    /// Sets the gauges of policies, change requests and webhooks.
    pub fn reviews(&self, gauges: ReviewGauges) {
        self.reviews.report(gauges);
    }

    /// Sets the number of open alerts of a kind.
    pub fn open_alerts(&self, kind: &'static str, count: u64) {
        self.reviews.open_alerts(kind, count);
    }

    /// Sets the metrics of instances, rollouts and contracts.
    pub fn fleet(&self, gauges: FleetGauges) {
        self.fleet.report(gauges);
    }

    /// Sets the metrics of secret values.
    pub fn secrets(&self, gauges: SecretGauges) {
        self.secrets.report(gauges);
    }

    /// Records an attempt to deliver a message to a webhook. Both labels are fixed words, such as `test` and `refused`.
    pub fn webhook_attempt(&self, cause: &'static str, result: &'static str, seconds: f64) {
        self.reviews.attempt(cause, result, seconds);
    }

    /// Every metric in the Prometheus text format 0.0.4 (`text/plain; version=0.0.4`).
    pub fn text(&self) -> Result<String, MetricsError> {
        self.registry.text()
    }

    /// Every metric in `OpenMetrics` 1.0 (`application/openmetrics-text; version=1.0.0`).
    pub fn openmetrics(&self) -> Result<String, MetricsError> {
        self.registry.text().map(|text| openmetrics(&text))
    }
}

#[cfg(test)]
mod tests;
