//! The requests that get a credential. They need none, and are safe to repeat.

use crate::answer::ApiResponse;
use crate::disposition::{AttemptFailure, Disposition};
use crate::error::Error;
use crate::nodes::{Extra, Nodes, new_request_id};
use crate::patience::patient;
use crate::request::Request;
use guardian_api::operation::{ApiRequest, InCluster};
use serde::de::DeserializeOwned;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The timeout of one attempt: longer than a node waits for an issuer.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(10);
/// After this time, no further round over the nodes begins.
const PATIENCE: Duration = Duration::from_secs(8);
const ROUND_PAUSE: Duration = Duration::from_millis(500);

/// Sends the request to one node after another. Gives up at once if no node accepts a connection.
pub(super) async fn post<T: DeserializeOwned>(
    nodes: &Nodes,
    request: ApiRequest<InCluster, T>,
) -> Result<T, Error> {
    let request = Request::declared(&[], request);
    if nodes.is_urgent {
        Box::pin(nodes.find_responsive()).await;
    }
    let request_id = new_request_id();
    let deadline = Instant::now() + PATIENCE;
    let mut tried = 0;
    let mut is_any_up = false;
    let mut earlier = None;
    loop {
        let extra = Extra { request_id: &request_id, limit: patient(ATTEMPT_TIMEOUT), ..Extra::default() };
        let (at, _) = nodes.endpoints.current();
        let failure = match nodes.attempt(&request, extra, &ApiResponse::read).await {
            Ok(answer) => return answer.json(),
            Err(failure) => failure,
        };
        let is_final = matches!(failure.disposition(), Disposition::Final | Disposition::Later);
        is_any_up |= !matches!(failure, AttemptFailure::Transport { sent: false, .. });
        tried += 1;
        let is_round_over = tried % nodes.endpoints.len() == 0;
        if !is_final {
            nodes.endpoints.leave(at);
        }
        let failure = failure.or_earlier(earlier.take());
        if is_final || (is_round_over && (!is_any_up || Instant::now() > deadline)) {
            return Err(failure.into_error(nodes.endpoints.list(), request_id));
        }
        earlier = Some(failure);
        if is_round_over {
            sleep(ROUND_PAUSE).await;
        }
    }
}
