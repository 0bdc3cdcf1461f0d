//! The calls of an urgent client, which do not wait for a frozen node.
//!
//! A call that has no result after a second begins again at the next node, while its earlier attempts go on. So a slow
//! cluster still gets its whole time. A change is made once, because all attempts have the same idempotency key.

use crate::credential::Credential;
use crate::error::Error;
use crate::nodes::{PROMPT_RESPONSE, new_request_id};
use crate::patience::patient;
use crate::request::Request;
use crate::transport::Transport;
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use guardian_api::Code;
use reqwest::Response;
use tokio::time::timeout;

impl Transport {
    /// Runs at most one series of attempts for each node, and stays with the node that responds first.
    pub(crate) async fn race<T>(
        &self,
        request: &Request,
        read: &impl AsyncFn(Response) -> Result<T, reqwest::Error>,
    ) -> Result<T, Error> {
        // A series is dropped when another one wins, which must not interrupt the renewal of a token.
        if matches!(self.credential, Credential::Session(_) | Credential::ShortLived(_)) {
            self.credential.token(&self.nodes).await?;
        }

        let endpoints = &self.nodes.endpoints;
        let request_id = new_request_id();
        let deadline = self.deadline(request);
        let mut series = FuturesUnordered::new();
        series.push(self.retry(request, &request_id, deadline, read));
        let mut failure: Option<Error> = None;
        loop {
            match timeout(patient(PROMPT_RESPONSE), series.next()).await {
                Ok(Some(Ok((answer, at)))) => {
                    endpoints.choose(at);
                    return Ok(answer);
                }
                Ok(Some(Err(error))) if !request.is_change() => return Err(error),
                // Another series may still make the change.
                Ok(Some(Err(error))) => {
                    if failure.as_ref().is_none_or(|earlier| weight(&error) > weight(earlier)) {
                        failure = Some(error);
                    }
                }
                Ok(None) => break,
                Err(_) if failure.as_ref().is_some_and(is_verdict) => break,
                Err(_) if failure.is_none() && series.len() < endpoints.len() => {
                    let (at, _) = endpoints.current();
                    endpoints.note_silence(at);
                    endpoints.leave(at);
                    // Until the next node responds, the other series must not wait there too.
                    endpoints.note_silence(endpoints.current().0);
                    series.push(self.retry(request, &request_id, deadline, read));
                }
                Err(_) => {}
            }
        }
        Err(failure.expect("every series that has ended has failed"))
    }
}

/// Whether a node has refused the change itself, after it looked for the receipt of another attempt.
fn is_verdict(error: &Error) -> bool {
    matches!(error, Error::Refused(_)) && !error.is_temporary() && error.code() != Some(Code::Unauthenticated)
}

/// Of the errors of several series, the call returns the heaviest.
fn weight(error: &Error) -> u8 {
    if is_verdict(error) { 2 } else { u8::from(matches!(error, Error::OutcomeUnknown { .. })) }
}
