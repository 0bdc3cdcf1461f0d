//! The metrics of a node as text, with current gauges.

use adapter_http::MetricsFormat;
use adapter_pki::ClientTls;
use adapter_raft::space::Level;
use adapter_raft::{NodeStats, RaftNode, StoredBytes};
use adapter_schema::JsonSchemaEngine;
use adapter_system::SystemClock;
use adapter_telemetry::{
    BackupGauges, DiskGauges, FileSizes, FleetGauges, JobGauges, Metrics, RaftGauges, RaftState,
    ReviewGauges, SecretGauges,
};
use application::backups::ScheduledBackups;
use application::fleet::{Fleet, InstanceState};
use application::jobs::JobPhase;
use application::ports::{Clock as _, KeyReport};
use application::{Configs, SecretValues};
use domain::{AlertKind, AuditEntry, ReviewCounts, Revision, Timestamp};
use limiter::LimiterList;
use parking_lot::Mutex;
use std::fmt::Debug;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Minimum interval between background measurements, which are too slow to run during a request.
const COUNT_INTERVAL: Duration = Duration::from_secs(10);
/// An API key that expires within this time counts as expiring: 14 days, in milliseconds.
const EXPIRING_WITHIN_MS: i64 = 14 * 24 * 60 * 60 * 1000;

/// The identity services of a node.
pub trait IdentityGaugeSource: Debug + Send + Sync {
    /// Sets the gauges for users and for the database. `revision` is the revision of this node's state.
    fn report(&self, metrics: &Metrics, revision: u64);
}

/// The metrics of a node, and the sources of its gauges.
#[derive(Debug)]
pub struct MetricSources {
    pub metrics: Arc<Metrics>,
    pub node: Arc<RaftNode>,
    pub schemas: JsonSchemaEngine,
    pub configs: Configs,
    pub fleet: Fleet,
    pub secrets: Arc<SecretValues>,
    pub identity: Option<Arc<dyn IdentityGaugeSource>>,
    pub tls: Option<ClientTls>,
    pub backups: Option<Arc<ScheduledBackups>>,
    pub limiters: LimiterList,
    pub data_dir: PathBuf,
}

#[derive(Debug)]
pub struct MetricsPage {
    of: MetricSources,
    /// The time of the last measurement.
    counted: Mutex<Option<Instant>>,
}

impl MetricsPage {
    /// The page of a node. Starts the first measurement.
    pub fn new(of: MetricSources) -> Self {
        let page = Self { of, counted: Mutex::default() };
        page.count();
        page
    }

    /// Sets the gauges to their present values.
    pub(crate) fn refresh(&self) -> &Metrics {
        let metrics = &self.of.metrics;
        let stats = self.of.node.stats();
        self.count();
        if let Some(identity) = &self.of.identity {
            identity.report(metrics, stats.revision);
        }
        if let Some(tls) = &self.of.tls {
            metrics.certificate_expires("http", tls.not_after().0 / 1000);
        }
        metrics.raft(gauges(&stats, self.of.node.health().leader_known));
        metrics.peers(&self.of.node.peer_lags());
        metrics.state(stats.revision, stats.configs);
        metrics.read_only(stats.read_only);
        let header = self.of.node.header();
        metrics.audit_chain(header.audit_entries(), header.audit_retention_ms.map_or(0, seconds));
        metrics.reviews(review_gauges(&self.of.node.review_counts()));
        self.report_fleet();
        self.report_secrets();
        metrics.checkpoint_backlog(stats.checkpoint_backlog_bytes);
        metrics.disk(DiskGauges {
            free_bytes: stats.space.free,
            limit_bytes: stats.space.limit,
            low: stats.space.level != Level::Ample,
            refusing: stats.space.cluster != Level::Ample,
        });
        let (hits, misses) = self.of.schemas.lookups();
        metrics.cache("schemas", hits, misses);
        let (hits, misses) = self.of.configs.merge_lookups();
        metrics.cache("merged_documents", hits, misses);
        self.report_jobs(stats.leads());
        for load in self.of.limiters.loads() {
            metrics.limit(load.name, load.used, load.max, load.waiting);
        }
        metrics
    }

    /// Renders all metrics. After an error, logs it and returns an empty text.
    pub fn render(&self, format: MetricsFormat) -> String {
        let metrics = self.refresh();
        let text = match format {
            MetricsFormat::Text => metrics.text(),
            MetricsFormat::OpenMetrics => metrics.openmetrics(),
        };
        text.unwrap_or_else(|error| {
            tracing::error!(%error, "metrics not rendered");
            String::new()
        })
    }

    fn report_fleet(&self) {
        let metrics = &self.of.metrics;
        let state = self.of.node.applied_state();
        let instances = self.of.fleet.counts(&state);
        let reports = self.of.fleet.table().report_counts();
        metrics.fleet(FleetGauges {
            instances: InstanceState::ALL.map(|state| instances.of(state)),
            reports: [reports.changed, reports.repeated, reports.refused],
            rollouts: state.rollouts().count() as u64,
            waiting_guards: state.guards().filter(|request| request.awaits_start()).count() as u64,
            contracts: state.contract_counts().into(),
        });
        for (kind, count) in state.open_alert_counts() {
            let label = match kind {
                AlertKind::EmergencyChange => "emergency",
                AlertKind::WebhookDisabled => "webhook",
                other => other.name(),
            };
            metrics.open_alerts(label, count);
        }
    }

    fn report_secrets(&self) {
        let report = KeyReport::among(&self.of.node.jobs().statuses()).unwrap_or_default();
        let counts = self.of.secrets.counts();
        self.of.metrics.secrets(SecretGauges {
            root_keys: [report.keys.usable.len() as u64, report.keys.faults.len() as u64],
            seeds: [report.open, report.pending, report.memory_only, report.unavailable],
            reveals: [counts.revealed, counts.failed],
        });
    }

    fn report_jobs(&self, leads: bool) {
        let metrics = &self.of.metrics;
        let jobs = self.of.node.jobs().statuses();
        let since_1970 = |at: Option<Timestamp>| at.map_or(0, |at| at.0 / 1000);
        for job in &jobs {
            metrics.job(JobGauges {
                name: &job.name,
                is_running: job.phase == JobPhase::Running,
                has_failed: job.phase != JobPhase::Standby
                    && job.last_run.as_ref().is_some_and(|run| run.has_failed),
                successes: job.runs - job.failures,
                failures: job.failures,
                last_run_at: since_1970(job.last_run.as_ref().map(|run| run.started_at)),
                last_success_at: since_1970(job.succeeded_at),
                next_run_at: since_1970(job.next_run_at),
                progress: job.progress.as_ref().map_or(0, |progress| progress.done),
            });
        }
        if let Some(backups) = &self.of.backups {
            let figures = backups.figures();
            let names = [ScheduledBackups::BACKUP_JOB, ScheduledBackups::INCREMENT_JOB];
            metrics.backups(BackupGauges {
                newest_at: figures.newest.0 / 1000,
                complete_up_to: figures.complete_up_to.0 / 1000,
                interval_seconds: backups
                    .schedule
                    .times
                    .interval_seconds(SystemClock.now())
                    .unwrap_or_default(),
                increment_seconds: backups.schedule.increment_every.as_secs(),
                of_others: if leads { figures.of_others } else { 0 },
                failures: jobs
                    .iter()
                    .filter(|job| names.contains(&job.name.as_str()))
                    .map(|job| job.failures)
                    .sum(),
            });
        }
    }

    /// Measures file sizes, expiring API keys and the age of the audit chain in the background. A later scrape shows the
    /// result.
    fn count(&self) {
        let mut counted = self.counted.lock();
        if counted.is_some_and(|at| at.elapsed() < COUNT_INTERVAL) {
            return;
        }
        *counted = Some(Instant::now());
        drop(counted);
        let metrics = self.of.metrics.clone();
        let node = Arc::downgrade(&self.of.node);
        let data_dir = self.of.data_dir.clone();
        tokio::task::spawn_blocking(move || {
            let StoredBytes { log, state, snapshots } = StoredBytes::measure(&data_dir);
            metrics.files(FileSizes { log, state, snapshots });
            let now = SystemClock.now();
            if let Some(node) = node.upgrade() {
                let until = Timestamp(now.0.saturating_add(EXPIRING_WITHIN_MS));
                metrics.api_keys_expiring(node.api_keys_expiring(now, until));
                let oldest = node.audit_entries(Revision(0), 2);
                match oldest.map(|oldest| oldest.iter().filter_map(AuditEntry::at).find(|at| at.is_known())) {
                    Ok(at) => metrics.audit_chain_age(at.map_or(0, |at| seconds(now.0.saturating_sub(at.0)))),
                    Err(error) => tracing::warn!(%error, "age of the audit chain not measured"),
                }
                metrics.deleted_configs(node.deleted_configs());
            }
        });
    }
}

/// Whole seconds; 0 for a negative time.
fn seconds(ms: i64) -> u64 {
    u64::try_from(ms / 1000).unwrap_or(0)
}

fn review_gauges(counts: &ReviewCounts) -> ReviewGauges {
    ReviewGauges {
        protected_environments: counts.protected_environments,
        open_changes: counts.open_changes,
        webhooks_enabled: counts.webhooks_enabled,
        webhooks_failing: counts.webhooks_failing,
        webhooks_disabled: counts.webhooks_disabled,
    }
}

fn gauges(stats: &NodeStats, has_leader: bool) -> RaftGauges {
    RaftGauges {
        state: match stats.state {
            1 => RaftState::Candidate,
            2 => RaftState::Leader,
            3 => RaftState::Learner,
            _ => RaftState::Follower,
        },
        has_leader,
        term: stats.term,
        applied_index: stats.applied_index,
        committed_index: Some(stats.committed_index),
        proposals_in_flight: stats.proposals_in_flight,
    }
}
