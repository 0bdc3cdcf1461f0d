//! Repeats a request of `guardian dev` while its node starts, elects a leader or gets no CPU time.

use crate::terminal;
use anyhow::{Context as _, bail, ensure};
use reqwest::{RequestBuilder, StatusCode};
use serde_json::Value;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Pause before a retry.
pub(super) const RETRY_PAUSE: Duration = Duration::from_millis(50);
/// Pause after a 429. Without it, the retries would use up the rate limit.
const RATE_LIMIT_PAUSE: Duration = Duration::from_secs(1);
/// How often the user is told what the start still waits for.
const NOTICE_INTERVAL: Duration = Duration::from_secs(30);
/// Time limit of a request with all its attempts.
const ATTEMPTS_TIMEOUT: Duration = Duration::from_mins(5);

/// A complete response.
#[derive(Debug)]
pub(super) struct NodeReply {
    pub(super) status: StatusCode,
    body: String,
}

impl NodeReply {
    /// The body of a success. A refusal is an error with its status and body.
    pub(super) fn json(&self) -> anyhow::Result<Value> {
        ensure!(self.status.is_success(), "{}: {}", self.status, self.body);
        if self.body.is_empty() {
            return Ok(Value::Null);
        }
        Ok(serde_json::from_str(&self.body)?)
    }

    fn is_temporary(&self) -> bool {
        matches!(
            self.status,
            StatusCode::REQUEST_TIMEOUT
                | StatusCode::TOO_MANY_REQUESTS
                | StatusCode::SERVICE_UNAVAILABLE
                | StatusCode::GATEWAY_TIMEOUT
        )
    }
}

/// Sends the request until it gets a final response. An attempt that failed may still have taken effect.
pub(super) async fn send(request: RequestBuilder) -> anyhow::Result<NodeReply> {
    let (client, request) = request.build_split();
    let request = request?;
    let what = format!("{} {}", request.method(), request.url());
    let deadline = Instant::now() + ATTEMPTS_TIMEOUT;
    let mut notice_at = Instant::now() + NOTICE_INTERVAL;

    loop {
        let copy = request.try_clone().context("the request cannot be repeated")?;
        let mut pause = RETRY_PAUSE;
        let failure = match attempt(&client, copy).await {
            Ok(reply) if !reply.is_temporary() => return Ok(reply),
            Ok(reply) => {
                if reply.status == StatusCode::TOO_MANY_REQUESTS {
                    pause = RATE_LIMIT_PAUSE;
                }
                format!("{}: {}", reply.status, reply.body)
            }
            Err(error) => format!("{:#}", anyhow::Error::from(error.without_url())),
        };

        if Instant::now() >= deadline {
            bail!("{what} did not succeed within {ATTEMPTS_TIMEOUT:?}: {failure}");
        }
        if Instant::now() >= notice_at {
            terminal::print_error(format_args!(
                "The cluster is still starting. Repeating {what} after: {failure}"
            ));
            notice_at = Instant::now() + NOTICE_INTERVAL;
        }
        sleep(pause).await;
    }
}

async fn attempt(client: &reqwest::Client, request: reqwest::Request) -> reqwest::Result<NodeReply> {
    let response = client.execute(request).await?;
    let status = response.status();
    Ok(NodeReply { status, body: response.text().await? })
}
