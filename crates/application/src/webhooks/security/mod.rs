//! The leader's job that posts sign-ins, refusals, suspicious activity and changes of rights to the operator's endpoint.
//!
//! The audit log is its outbox. Each run reads the cursor from the database, so a new leader needs nothing from the old
//! one. Two nodes that both believe that they lead can only repeat events.

mod blockage;
mod event;

use super::WebhookPorts;
use super::delivery::{ASKED_PAUSE_MAX, ATTEMPT_TIMEOUT};
use super::dispatch::{RETRY_PAUSE_MAX, RETRY_PAUSE_MIN};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::identity::{Audit, AuditBatch, StreamStart};
use crate::jobs::{Job, JobError, JobFuture, JobHandle, JobPlan, JobResult, JobTime, Leadership};
use crate::ports::identity::{StreamCursor, WebhookCursorStore};
use crate::ports::{AttemptCause, Clock, DeliveryAttempt, OutgoingMessage};
use async_trait::async_trait;
use blockage::Blockage;
use domain::WebhookSecret;
use event::{SecurityEvent, is_security_event};
use std::sync::Arc;
use std::time::Duration;

const INTERVAL: Duration = Duration::from_millis(500);
/// A run stores its cursor and ends after this time. A new leader repeats at most the events of one run.
const RUN_TIME_MAX: Duration = Duration::from_secs(5);

/// Where security events go. `Debug` hides it, because a URL may contain a token.
#[derive(Clone)]
pub struct SecurityEndpoint {
    pub url: String,
    /// Each message gets one signature for each.
    pub secrets: Vec<WebhookSecret>,
}
debug_by_name!(SecurityEndpoint);

/// The webhook of the platform.
pub struct SecurityWebhook {
    pub endpoint: SecurityEndpoint,
    pub audit: Audit,
    pub cursors: Arc<dyn WebhookCursorStore>,
    pub ports: WebhookPorts,
    pub clock: Arc<dyn Clock>,
    pub leadership: Arc<dyn Leadership>,
}
debug_by_name!(SecurityWebhook);

impl SecurityWebhook {
    pub fn job(self) -> Box<dyn Job> {
        Box::new(SecurityJob { own: self, pause: Duration::ZERO, blockage: Blockage::default() })
    }
}

struct SecurityJob {
    own: SecurityWebhook,
    /// The pause after the last attempt; zero if it succeeded.
    pause: Duration,
    blockage: Blockage,
}

/// An attempt that the endpoint did not accept.
struct FailedPost {
    /// `None` if there was no response.
    status: Option<u16>,
    retry_after: Option<Duration>,
    cause: String,
}

impl SecurityJob {
    async fn deliver(&mut self, time: JobTime) -> JobResult {
        // The cursor belongs to the cluster that uses the database.
        self.own.audit.require_own_database().await?;
        let stored = self.own.cursors.webhook_cursor().await?;
        let mut cursor = match stored {
            Some(cursor) => cursor,
            None => self.own.audit.read_forwards(StreamStart::Now).await?.cursor,
        };
        let result = self.advance(&mut cursor, time).await;
        if stored != Some(cursor) {
            self.own.cursors.store_webhook_cursor(cursor).await?;
        }
        result.map(|()| Some(format!("delivered up to audit record {}", cursor.0.number)))
    }

    /// Moves the cursor over each record that is delivered, is passed over, or is no security event.
    async fn advance(&mut self, cursor: &mut StreamCursor, time: JobTime) -> Result<(), JobError> {
        let deadline = self.own.clock.steady() + RUN_TIME_MAX;
        loop {
            let batch = self.read(cursor).await?;
            for stored in &batch.records {
                if is_security_event(stored) {
                    Box::pin(self.deliver_or_pass_over(&SecurityEvent::whole(stored), Some(stored))).await?;
                    self.pause = Duration::ZERO;
                }
                *cursor = StreamCursor::of(stored);
                if self.own.clock.steady() >= deadline || self.own.leadership.term() != time.term {
                    return Ok(());
                }
            }
            *cursor = batch.cursor;
            if !batch.has_more {
                return Ok(());
            }
        }
    }

    /// The next records. If some are lost, the endpoint is told first, and the cursor moves over them.
    async fn read(&mut self, cursor: &mut StreamCursor) -> Result<AuditBatch, JobError> {
        match self.own.audit.read_forwards(StreamStart::After(*cursor)).await {
            Err(error @ (Error::AuditCursorPruned { .. } | Error::AuditCursorUnknown)) => {
                let gap = SecurityEvent::gap(*cursor, &error.to_string(), self.own.clock.now());
                Box::pin(self.deliver_or_pass_over(&gap, None)).await?;
                self.pause = Duration::ZERO;
                *cursor = self.own.audit.oldest_cursor().await?;
                Ok(self.own.audit.read_forwards(StreamStart::After(*cursor)).await?)
            }
            other => Ok(other?),
        }
    }

    async fn post(&self, event: &SecurityEvent) -> Result<(), FailedPost> {
        let SecurityWebhook { endpoint, ports, clock, .. } = &self.own;
        let at = clock.now();
        let id = event.id.clone();
        let body = event.body();
        let message =
            OutgoingMessage { id, at, body, secrets: endpoint.secrets.clone(), timeout: ATTEMPT_TIMEOUT };
        let reply = ports.egress.post(&endpoint.url, &message).await;
        let retry_after = reply.as_ref().ok().and_then(|reply| reply.retry_after);
        let attempt = DeliveryAttempt {
            event_id: message.id,
            event_type: event.kind.clone(),
            cause: AttemptCause::Event,
            at,
            duration_ms: clock.now().0.saturating_sub(at.0).try_into().unwrap_or(0),
            result: reply.map(|reply| reply.status).map_err(|error| error.to_string()),
        };
        (ports.observe)(&attempt);
        if attempt.is_delivered() {
            return Ok(());
        }
        let (status, cause) = match attempt.result {
            Ok(status) => (Some(status), format!("the endpoint responded with status {status}")),
            Err(cause) => (None, cause),
        };
        Err(FailedPost { status, retry_after, cause })
    }

    /// Lengthens the pause, and returns the error that ends the run.
    fn wait_after(&mut self, failure: FailedPost) -> JobError {
        let asked = failure.retry_after.unwrap_or_default().min(ASKED_PAUSE_MAX);
        self.pause = (self.pause * 2).clamp(RETRY_PAUSE_MIN, RETRY_PAUSE_MAX).max(asked);
        failure.cause.into()
    }
}

#[async_trait]
impl Job for SecurityJob {
    fn plan(&self) -> JobPlan {
        JobPlan {
            name: "security-webhook",
            failure: "security events not delivered",
            is_of_leader: true,
            interval: INTERVAL,
        }
    }

    async fn due(&self, time: JobTime) -> Option<Duration> {
        Some(self.pause.saturating_sub(time.rested))
    }

    fn run<'a>(&'a mut self, time: JobTime, _: &'a JobHandle) -> JobFuture<'a> {
        Box::pin(self.deliver(time))
    }
}
