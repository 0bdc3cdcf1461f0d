//! A read of keys, which waits while its index is not above the client's.
//!
//! The index is the last revision that changed what the request names. A client may bring an index above this node's
//! revision. Then either the node is behind, and must not return older data than the client has, or the index is from
//! another system, and counts as the current one. Only a leader can tell which.

use super::key_name::{KvName, KvTarget};
use super::query::KvQuery;
use super::{DIALECT, entries};
use application::drop_in::{KeySelection, ProjectReading};
use application::ports::Consistency;
use axum::response::Response;
use domain::{ProjectName, Revision};
use drop_in::{Code, DropInCall, DropInError, WaitEnd};
use http::{HeaderValue, StatusCode};
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

/// After this time without a message, a leader no longer counts as known.
const LEADER_SILENCE_MAX: Duration = Duration::from_secs(3);
/// A node that stops or is behind holds a blocking query this long, because clients repeat one at once.
const HOLD: Duration = Duration::from_secs(1);
/// The pause for each selected key before a waiting query looks again, so that a large prefix in a busy environment
/// does not occupy a thread.
const PAUSE_PER_KEY: Duration = Duration::from_micros(20);

/// One request for keys.
pub(super) struct KvRead<'a> {
    pub(super) call: &'a DropInCall<'a>,
    pub(super) project: &'a ProjectName,
    pub(super) name: KvName,
    pub(super) query: KvQuery,
}

/// What the request names, at one revision.
struct KvSnapshot<'a> {
    reading: ProjectReading<'a>,
    selection: KeySelection,
    index: Revision,
    contact: LeaderContact,
}

/// What a response says about its freshness.
#[derive(Clone, Copy)]
enum LeaderContact {
    /// A leader confirmed the state during this request.
    Confirmed,
    /// The node heard from a leader this many milliseconds ago.
    Heard(u64),
    /// The node knows no leader, and last heard from one this many milliseconds ago.
    Lost(u64),
}

impl<'a> KvRead<'a> {
    pub(super) async fn respond(&self) -> Result<Response, DropInError> {
        let first = self.as_asked().await?;
        if first.index > self.query.index {
            return self.response(first).await;
        }
        Box::pin(self.block(first)).await
    }

    async fn block(&self, first: KvSnapshot<'a>) -> Result<Response, DropInError> {
        let began = Instant::now();
        let deadline = began + self.query.wait;
        let held = deadline.min(began + HOLD);
        let environment = first.reading.environment(&self.name.environment);
        let mut known = self.known_index(&first);
        drop(first);

        let mut wait = self.call.wait(&environment).await?;
        if known.is_none() {
            sleep_until(held).await;
            known = self.known_index(&self.as_asked().await?);
        }
        let known = known.ok_or_else(|| {
            let detail = "this node is behind the index of the request, and knows no leader";
            DropInError::Refused(Code::NoLeader, detail.to_owned())
        })?;

        loop {
            let now = self.again().await?;
            if now.index > known {
                return self.response(now).await;
            }

            let keys = u32::try_from(now.selection.keys().len()).unwrap_or(u32::MAX);
            drop(now);
            let paused = deadline.min(Instant::now() + PAUSE_PER_KEY * keys);
            match wait.until(deadline).await {
                WaitEnd::Changed => sleep_until(paused).await,
                // Read as asked, so that a node that was cut off meanwhile does not say that nothing has changed.
                WaitEnd::Elapsed => return self.response(self.as_asked().await?).await,
                WaitEnd::Stopping => {
                    sleep_until(held).await;
                    return self.response(self.again().await?).await;
                }
            }
        }
    }

    /// The index above which the client has not seen the data; `None` if this node may be behind the client.
    fn known_index(&self, snapshot: &KvSnapshot<'_>) -> Option<Revision> {
        if snapshot.reading.revision() >= self.query.index {
            return Some(self.query.index);
        }
        matches!(snapshot.contact, LeaderContact::Confirmed).then_some(snapshot.index)
    }

    /// Reads with the consistency of the request. A stale read asks the leader if it has a reason to doubt its state.
    async fn as_asked(&self) -> Result<KvSnapshot<'a>, DropInError> {
        let mut consistency = self.query.consistency;
        let mut reading = self.open(consistency).await?;
        if consistency == Consistency::Stale {
            let age = reading.stale_for_ms().map(Duration::from_millis);
            let is_silent = age.is_none_or(|age| age > LEADER_SILENCE_MAX);
            if self.query.stale_max.is_some_and(|limit| age.is_none_or(|age| age > limit)) {
                consistency = Consistency::Linearizable;
            } else if is_silent || reading.revision() < self.query.index {
                consistency = Consistency::LinearizableOrStale;
            }
        }
        if consistency != self.query.consistency {
            drop(reading);
            reading = self.open(consistency).await?;
        }
        self.select(reading, consistency).await
    }

    /// Reads during the wait. A state that follows a confirmed one of the same request needs no confirmation.
    async fn again(&self) -> Result<KvSnapshot<'a>, DropInError> {
        if self.query.consistency == Consistency::Stale {
            return self.as_asked().await;
        }
        let snapshot = self.select(self.open(Consistency::Stale).await?, Consistency::Stale).await?;
        Ok(KvSnapshot { contact: LeaderContact::Confirmed, ..snapshot })
    }

    async fn open(&self, consistency: Consistency) -> Result<ProjectReading<'a>, DropInError> {
        Ok(self.call.reads.open(self.call.ctx, DIALECT, self.project, consistency).await?)
    }

    async fn select(
        &self,
        reading: ProjectReading<'a>,
        consistency: Consistency,
    ) -> Result<KvSnapshot<'a>, DropInError> {
        let environment = &self.name.environment;
        let selection = match &self.name.target {
            KvTarget::Key(key) => reading.select_key(environment, key).await?,
            KvTarget::Prefix(prefix) => reading.select(environment, prefix).await?,
        };
        let mut index = selection.changed.max(Revision(1));
        // As in Consul, any change ends the wait for an empty prefix. Spring Cloud Consul waits for its prefixes in
        // turn, and most are empty: it would see a change only after all those waits.
        if self.query.form.has_prefix() && selection.keys().is_empty() {
            index = index.max(reading.last_change(environment));
        }
        let contact = match (reading.stale_for_ms(), consistency) {
            (None, _) => LeaderContact::Confirmed,
            (Some(ms), Consistency::Stale) => LeaderContact::Heard(ms),
            (Some(ms), _) => LeaderContact::Lost(ms),
        };
        Ok(KvSnapshot { reading, selection, index, contact })
    }

    async fn response(&self, snapshot: KvSnapshot<'a>) -> Result<Response, DropInError> {
        let KvSnapshot { reading, selection, index, contact } = snapshot;
        let is_narrowed = selection.is_narrowed;
        let mut response = if selection.keys().is_empty() {
            let mut empty = Response::default();
            *empty.status_mut() = StatusCode::NOT_FOUND;
            empty
        } else {
            entries::found(self.call, &reading, selection, &self.name, &self.query).await?
        };
        let (knows_leader, silent_ms) = match contact {
            LeaderContact::Confirmed => ("true", 0),
            LeaderContact::Heard(ms) => ("true", ms),
            LeaderContact::Lost(ms) => ("false", ms),
        };
        let headers = response.headers_mut();
        headers.insert("x-consul-index", index.0.into());
        headers.insert("x-consul-knownleader", HeaderValue::from_static(knows_leader));
        headers.insert("x-consul-lastcontact", silent_ms.into());
        if is_narrowed {
            headers.insert("x-consul-results-filtered-by-acls", HeaderValue::from_static("true"));
        }
        Ok(response)
    }
}
