//! Opens a state stream at one node after another, for as long as it takes. Unlike a call, it has no deadline, and only
//! `Guardian-Retry: never` ends it: any other response is a failure of its node.

use crate::call::Call;
use crate::disposition::{AttemptFailure, Disposition};
use crate::error::{Error, root};
use crate::nodes::{Extra, new_request_id};
use crate::patience::patient;
use crate::transport::Transport;
use backon::{BackoffBuilder as _, ExponentialBuilder};
use guardian_api::{Code, HEARTBEAT_HEADER};
use reqwest::Response;
use std::mem;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use uuid::Uuid;

/// The pauses between two rounds. Jitter makes them up to twice as long.
const PAUSE_MIN: Duration = Duration::from_millis(50);
const PAUSE_MAX: Duration = Duration::from_secs(1);
const RETRY_AFTER_MAX: Duration = Duration::from_mins(1);
/// The first node of several must not use up the time of a start.
const FIRST_TIMEOUT: Duration = Duration::from_secs(2);
/// Longer than a node waits before it answers `behind`.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(8);
/// How long an accepted stream may still take after the default timeout of a start.
const START_GRACE: Duration = Duration::from_secs(2);

/// Remembers how a stream fares. Clones share it.
#[derive(Clone, Debug, Default)]
pub(crate) struct NodeRounds(watch::Sender<StreamStatus>);

#[derive(Debug, Default)]
struct StreamStatus {
    failure: Option<String>,
    /// Whether a node has accepted the stream since its last failure.
    is_accepted: bool,
    /// Since when no node with a leader has been heard.
    lost_at: Option<Instant>,
}

impl NodeRounds {
    /// `None` if a state or a heartbeat has arrived since.
    pub(crate) fn failure(&self) -> Option<String> {
        self.0.borrow().failure.clone()
    }

    /// Waits until a start should ask for stale configs. A node that has accepted the stream by `limit` is probably
    /// only busy, and more streams would delay it further, so it gets more time.
    pub(crate) async fn start_overdue(&self, limit: Duration) {
        sleep(limit).await;
        let mut status = self.0.subscribe();
        drop(timeout(patient(START_GRACE), status.wait_for(|status| !status.is_accepted)).await);
    }

    pub(crate) fn longest_pause() -> Duration {
        PAUSE_MAX.mul_f64(1.0 + f64::from(Uuid::now_v7().as_bytes()[15]) / 255.0)
    }

    pub(crate) fn set_failure(&self, failure: Option<String>) {
        if failure.is_some() {
            self.note_leader(false);
        }
        self.0.send_modify(|status| {
            status.is_accepted = failure.is_none();
            status.failure = failure;
        });
    }

    /// Records whether the stream comes from a node with a leader.
    pub(crate) fn note_leader(&self, is_heard: bool) {
        self.0.send_modify(|status| {
            status.lost_at = (!is_heard).then(|| status.lost_at.unwrap_or_else(Instant::now));
        });
    }

    /// For how long no node with a leader has been heard.
    #[cfg(feature = "open-feature")]
    pub(crate) fn outage(&self) -> Duration {
        self.0.borrow().lost_at.map_or(Duration::ZERO, |at| at.elapsed())
    }

    /// Also fails if every node is behind the id with which the call `resumes`.
    pub(super) async fn open(&self, call: Call, resumes: bool) -> Result<Response, Error> {
        call.request.check_head()?;
        let endpoints = call.endpoints();
        let pauses = ExponentialBuilder::new().with_min_delay(PAUSE_MIN).with_max_delay(PAUSE_MAX);
        let mut pauses = pauses.with_jitter().without_max_times().build();
        let mut limit = if resumes || endpoints.len() == 1 { ATTEMPT_TIMEOUT } else { FIRST_TIMEOUT };
        let mut codes = vec![None; endpoints.len()];
        loop {
            for _ in 0..endpoints.len() {
                let (at, node) = endpoints.current();
                let failure = match attempt(&call, patient(mem::replace(&mut limit, ATTEMPT_TIMEOUT))).await {
                    Ok(Ok(response)) => {
                        self.0.send_modify(|status| status.is_accepted = true);
                        return Ok(response);
                    }
                    Ok(Err(failure)) => failure,
                    Err(error) if error.is_temporary() || matches!(error, Error::InvalidAnswer { .. }) => {
                        AttemptFailure::Transport { source: error.into(), sent: false }
                    }
                    Err(error) => {
                        self.set_failure(Some(error.to_string()));
                        return Err(error);
                    }
                };
                let advice = failure.advice();
                let wait = failure.retry_after().unwrap_or(PAUSE_MAX);
                codes[at] = failure.code();
                let error = failure.into_error(node.to_owned(), String::new());
                self.set_failure(Some(format!("{node}: {}", root(&error))));
                let is_unanimous = codes.iter().all(|code| *code == codes[at]);
                match (codes[at], advice) {
                    (Some(Code::Behind), _) if is_unanimous && resumes => return Err(error),
                    (_, Some(Disposition::Final)) => return Err(error),
                    (_, Some(Disposition::Later)) => {
                        sleep(wait.min(RETRY_AFTER_MAX)).await;
                        break;
                    }
                    _ => endpoints.leave(at),
                }
            }
            sleep(pauses.next().unwrap_or(PAUSE_MAX)).await;
        }
    }
}

/// Asks the node in use, and once more if a refused token can be renewed. The outer error is that of the credential.
async fn attempt(call: &Call, limit: Duration) -> Result<Result<Response, AttemptFailure>, Error> {
    let Transport { nodes, credential, .. } = &*call.transport;
    let request_id = new_request_id();
    let mut may_renew = true;
    loop {
        let token = credential.token(nodes).await?;
        let extra = Extra { request_id: &request_id, token: token.as_ref(), body: None, limit };
        let failure = match nodes.attempt(&call.request, extra, &async |response| Ok(response)).await {
            Ok(response) if response.headers().contains_key(HEARTBEAT_HEADER) => return Ok(Ok(response)),
            Ok(response) => {
                let detail = "the response is not a state stream".to_owned();
                AttemptFailure::Foreign { status: response.status().as_u16(), detail }
            }
            Err(failure) => failure,
        };
        match token.filter(|_| may_renew && failure.code() == Some(Code::Unauthenticated)) {
            Some(token) if credential.renew(nodes, &token).await? => may_renew = false,
            _ => return Ok(Err(failure)),
        }
    }
}
