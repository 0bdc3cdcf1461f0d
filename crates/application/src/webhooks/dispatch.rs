//! The leader's job that starts the deliveries of webhooks, and commits their cursors. It never waits for an endpoint.

use super::delivery::{DeliveryProgress, DeliveryRound, ENTRIES_PER_READ, EndpointState};
use super::{Webhooks, events};
use crate::error::Error;
use crate::jobs::{Job, JobFuture, JobHandle, JobPlan, JobTime, Leadership};
use crate::ports::{Freshness, View};
use crate::request::yield_now;
use async_trait::async_trait;
use domain::{Command, ProjectName, Revision, Webhook, WebhookCommand, WebhookPause, WebhookProgress};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

const INTERVAL: Duration = Duration::from_millis(500);
/// The pause after the first failure. It doubles up to [`RETRY_PAUSE_MAX`].
pub(super) const RETRY_PAUSE_MIN: Duration = Duration::from_secs(1);
pub(super) const RETRY_PAUSE_MAX: Duration = Duration::from_mins(1);
/// After failures for this long, in milliseconds, a webhook is disabled: three days.
const FAILING_MS_MAX: i64 = 3 * 24 * 60 * 60 * 1000;
/// The shortest time between two commits of cursors.
const COMMIT_PAUSE: Duration = Duration::from_secs(30);
/// A cursor without deliveries is committed after this time, or once it is [`CURSOR_LAG_MAX`] revisions behind. The
/// audit chain can then be pruned, and the next leader has little to read.
const IDLE_COMMIT_PAUSE: Duration = Duration::from_hours(1);
const CURSOR_LAG_MAX: u64 = 10_000;
/// Maximum number of reads of the audit chain in one run.
const READS_PER_RUN_MAX: usize = 512;
/// Maximum number of cursors in one command.
const CURSORS_PER_COMMAND_MAX: usize = 1000;

struct DispatchJob {
    own: Webhooks,
    leadership: Arc<dyn Leadership>,
    /// The term that the fields below belong to.
    term: Option<u64>,
    /// By the revision that created the webhook.
    endpoints: BTreeMap<Revision, Arc<EndpointState>>,
    /// The revision up to which the audit chain was searched for events.
    scanned: Revision,
    /// The uptime of the last commit.
    committed: Option<Duration>,
}

impl Webhooks {
    pub fn job(&self, leadership: Arc<dyn Leadership>) -> Box<dyn Job> {
        let endpoints = BTreeMap::new();
        let scanned = Revision(0);
        Box::new(DispatchJob {
            own: self.clone(),
            leadership,
            term: None,
            endpoints,
            scanned,
            committed: None,
        })
    }
}

impl DispatchJob {
    /// Reads the new entries once for all webhooks. Returns the first revision with events of each project.
    async fn scan(&mut self, view: &View) -> Result<BTreeMap<ProjectName, Revision>, Error> {
        let mut first = BTreeMap::new();
        let mut scanned = self.scanned;
        for _ in 0..READS_PER_RUN_MAX {
            if scanned >= view.state.revision() {
                break;
            }
            for entry in view.archive.audit_entries(scanned, ENTRIES_PER_READ)? {
                for project in events::projects(&entry)? {
                    first.entry(project).or_insert(entry.revision);
                }
                scanned = entry.revision;
            }
            yield_now().await;
        }
        self.scanned = scanned;
        Ok(first)
    }

    /// Starts a round if the endpoint is free and may have events. `quiet` is a range of revisions without events.
    fn start(&mut self, webhook: &Webhook, quiet: (Revision, Revision), time: JobTime) {
        let endpoint = self.endpoints.entry(webhook.created_revision).or_default().clone();
        let mut state = endpoint.state();
        if state.is_busy {
            return;
        }

        // The stored webhook has changed. Failures and pauses start afresh, but the position never moves back.
        if state.seen != webhook.revision {
            let position = state.position.max(webhook.cursor);
            let sent = if position == state.position { state.sent } else { 0 };
            let has_delivered = state.has_delivered;
            let seen = webhook.revision;
            let failing_since = webhook.failing_since;
            *state = DeliveryProgress {
                position,
                sent,
                seen,
                failing_since,
                has_delivered,
                ..DeliveryProgress::default()
            };
        }

        if state.position >= quiet.0 {
            state.position = state.position.max(quiet.1);
        }
        if state.is_gone || state.position >= self.scanned {
            return;
        }

        if state.failures > 0 {
            let pause = RETRY_PAUSE_MIN.saturating_mul(2_u32.saturating_pow(state.failures - 1));
            let paused_at = *state.paused_at.get_or_insert(time.uptime);
            if !time.left(paused_at, pause.min(RETRY_PAUSE_MAX)).is_zero() {
                return;
            }
        }
        if self.own.replica.env.clock.steady() < state.not_before {
            return;
        }

        state.is_busy = true;
        state.paused_at = None;
        drop(state);
        let own = self.own.clone();
        let leadership = self.leadership.clone();
        let webhook = webhook.clone();
        let round =
            DeliveryRound { own, endpoint, webhook, through: self.scanned, leadership, term: time.term };
        self.own.ports.egress.detach(Box::pin(round.run()));
    }

    /// What the state should learn about a webhook now, if anything.
    fn progress(&self, webhook: &Webhook, time: JobTime) -> Option<WebhookProgress> {
        let state = self.endpoints.get(&webhook.created_revision)?.state();
        let is_hopeless =
            |since: domain::Timestamp| state.failures > 0 && time.now.0 - since.0 >= FAILING_MS_MAX;
        let disabled = match state.failing_since {
            _ if state.is_gone => Some(WebhookPause::Gone),
            Some(since) if is_hopeless(since) => Some(WebhookPause::Failing),
            _ => None,
        };
        let has_rested = |pause| self.committed.is_none_or(|at| time.left(at, pause).is_zero());
        // The last commit is an entry itself, so a lag of one is no reason for another.
        let lag = state.position.0.saturating_sub(webhook.cursor.0);
        let has_news = (state.has_delivered && lag > 0)
            || state.failing_since != webhook.failing_since
            || lag >= CURSOR_LAG_MAX;
        let is_idle_due =
            lag > 1 && time.left(self.committed.unwrap_or_default(), IDLE_COMMIT_PAUSE).is_zero();
        let is_due = disabled.is_some() || (has_rested(COMMIT_PAUSE) && (has_news || is_idle_due));
        (is_due && state.seen == webhook.revision).then(|| WebhookProgress {
            id: webhook.id.clone(),
            seen: state.seen,
            cursor: state.position,
            failing_since: state.failing_since,
            disabled,
        })
    }

    async fn commit(&mut self, enabled: &[&Webhook], time: JobTime) -> Result<(), Error> {
        let mut progress = Vec::new();
        for webhook in enabled {
            if let Some(found) = self.progress(webhook, time) {
                self.endpoints
                    .get(&webhook.created_revision)
                    .inspect(|endpoint| endpoint.state().has_delivered = false);
                progress.push(found);
            }
        }
        for part in progress.chunks(CURSORS_PER_COMMAND_MAX) {
            self.committed = Some(time.uptime);
            let ctx = self.own.replica.system_context();
            self.own
                .committer
                .commit(&ctx, Command::Webhook(WebhookCommand::Advance { progress: part.to_vec() }))
                .await?;
        }
        Ok(())
    }
}

#[async_trait]
impl Job for DispatchJob {
    fn plan(&self) -> JobPlan {
        JobPlan {
            name: "webhooks",
            failure: "webhooks not dispatched",
            is_of_leader: true,
            interval: INTERVAL,
        }
    }

    async fn due(&self, _: JobTime) -> Option<Duration> {
        let state = self.own.replica.view(Freshness::STALE).await.ok()?.state;
        let has_work =
            !self.endpoints.is_empty() || state.all_webhooks().any(|webhook| webhook.disabled.is_none());
        has_work.then_some(Duration::ZERO)
    }

    fn run<'a>(&'a mut self, time: JobTime, _: &'a JobHandle) -> JobFuture<'a> {
        Box::pin(async move {
            let view = self.own.replica.view(Freshness::STALE).await?;
            let mut enabled: Vec<&Webhook> = view.state.all_webhooks().collect();
            enabled.retain(|webhook| webhook.disabled.is_none());
            if self.term != time.term {
                self.term = time.term;
                self.endpoints = BTreeMap::new();
            }
            let wanted: std::collections::BTreeSet<Revision> =
                enabled.iter().map(|webhook| webhook.created_revision).collect();
            self.endpoints.retain(|created, endpoint| wanted.contains(created) || endpoint.state().is_busy);
            // Deliveries read for themselves what was written before the search began.
            if self.endpoints.is_empty() || self.scanned < view.state.header().audit_pruned() {
                self.scanned = view.state.revision();
            }
            let from = self.scanned;
            let first = self.scan(&view).await?;
            for webhook in &enabled {
                let quiet_until =
                    first.get(&webhook.id.project).map_or(self.scanned, |first| Revision(first.0 - 1));
                self.start(webhook, (from, quiet_until), time);
            }
            self.commit(&enabled, time).await?;
            Ok(None)
        })
    }
}
