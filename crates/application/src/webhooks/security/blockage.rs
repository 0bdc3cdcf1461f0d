//! Passes over an event that blocks the security webhook.
//!
//! A status does not say whether the event or the endpoint is at fault. So an event is passed over only if the endpoint
//! accepts another real event, and then refuses this one again. That other event is first the reduced form of the same
//! record, so that a caller cannot hide an action behind a text that the endpoint dislikes. If that fails too, it is a
//! later event. An endpoint that accepts nothing therefore loses nothing.

use super::event::{SecurityEvent, is_security_event};
use super::{FailedPost, RUN_TIME_MAX, SecurityJob};
use crate::identity::StreamStart;
use crate::jobs::JobError;
use crate::ports::identity::{AuditRecord, StreamCursor};

/// The number of failures in a row after which an event is suspected, if they may have been temporary.
const FAILURES_MIN: u32 = 5;

/// What the job remembers of the event that failed last. A new leader begins anew.
#[derive(Default)]
pub(super) struct Blockage {
    event_id: String,
    failures: u32,
    /// Where the search for a later event continues.
    searched: Option<StreamCursor>,
}

impl Blockage {
    /// Counts a failure, and returns whether the event may be its cause.
    fn suspects(&mut self, event: &SecurityEvent, failure: &FailedPost) -> bool {
        if self.event_id != event.id {
            *self = Self { event_id: event.id.clone(), ..Self::default() };
        }
        if failure.asks_for_pause() {
            return false;
        }
        self.failures = self.failures.saturating_add(1);
        // A refusal costs no pause, or a caller could cause refusals faster than they are passed over.
        let is_refusal = matches!(failure.status, Some(400..=407 | 409..=499));
        is_refusal || self.failures >= FAILURES_MIN
    }
}

impl FailedPost {
    fn asks_for_pause(&self) -> bool {
        self.status == Some(429) || (self.status == Some(503) && self.retry_after.is_some())
    }
}

/// What the endpoint accepted in place of an event.
#[derive(Clone, Copy, Eq, PartialEq)]
enum Substitute {
    Reduced,
    LaterEvent,
}

impl SecurityJob {
    /// Succeeds if later events may follow. `record` is `None` for the notice of a gap.
    pub(super) async fn deliver_or_pass_over(
        &mut self,
        event: &SecurityEvent,
        record: Option<&AuditRecord>,
    ) -> Result<(), JobError> {
        let Err(failure) = self.post(event).await else { return Ok(()) };
        let is_suspected = self.blockage.suspects(event, &failure);
        let status = failure.status;
        let error = self.wait_after(failure);
        if !is_suspected {
            return Err(error);
        }
        let Some(substitute) = self.post_substitute(record).await? else { return Err(error) };

        // The endpoint may just have recovered, or may now fail for another reason.
        let Err(again) = self.post(event).await else { return Ok(()) };
        if again.status != status || again.asks_for_pause() {
            return Err(self.wait_after(again));
        }

        let number = record.map(|record| record.number);
        let is_reduced = substitute == Substitute::Reduced;
        self.own.audit.record_undelivered(number, &event.kind, &again.cause, is_reduced).await?;
        tracing::warn!(event = event.id, cause = again.cause, is_reduced, "security event passed over");
        Ok(())
    }

    async fn post_substitute(
        &mut self,
        record: Option<&AuditRecord>,
    ) -> Result<Option<Substitute>, JobError> {
        if let Some(record) = record {
            match self.post(&SecurityEvent::reduced(record)).await {
                Ok(()) => return Ok(Some(Substitute::Reduced)),
                Err(failure) if failure.asks_for_pause() => return Err(self.wait_after(failure)),
                Err(_) => {}
            }
        }
        let Some(later) = self.later_event(record).await? else { return Ok(None) };
        Ok(self.post(&SecurityEvent::whole(&later)).await.is_ok().then_some(Substitute::LaterEvent))
    }

    /// The next untried event with another action or outcome than the blocked one. After the last, it starts over.
    async fn later_event(&mut self, blocked: Option<&AuditRecord>) -> Result<Option<AuditRecord>, JobError> {
        let differs = |stored: &AuditRecord| {
            blocked.is_none_or(|own| {
                own.record.action != stored.record.action || own.record.outcome != stored.record.outcome
            })
        };
        let deadline = self.own.clock.steady() + RUN_TIME_MAX;
        loop {
            let after = self.blockage.searched.take().or(blocked.map(StreamCursor::of));
            let batch =
                self.own.audit.read_forwards(after.map_or(StreamStart::Oldest, StreamStart::After)).await?;
            if let Some(found) =
                batch.records.into_iter().find(|stored| is_security_event(stored) && differs(stored))
            {
                self.blockage.searched = Some(StreamCursor::of(&found));
                return Ok(Some(found));
            }
            self.blockage.searched = batch.has_more.then_some(batch.cursor);
            if !batch.has_more || self.own.clock.steady() >= deadline {
                return Ok(None);
            }
        }
    }
}
