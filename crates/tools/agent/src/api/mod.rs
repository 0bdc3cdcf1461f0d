//! The local API: the read operations of Guardian's API, served from the agent's memory.

mod access;
mod answer;
mod configs;
mod listen;
mod metrics;
mod query;
mod secrets;
mod served;
mod status;

use super::board::Board;
use super::core::FollowedEnvironment;
use access::ListenerAccess;
use answer::{AgentResponse, Refusal};
use guardian_toolkit::follow::{Replica, ReplicaState};
use guardian_toolkit::program::ProgramWork;
use hyper::{Method, Request};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

pub use listen::{listeners, serve};
pub use status::targets;

/// The data that the local API serves.
#[derive(Debug)]
pub struct Source {
    pub project: String,
    /// The environments by name.
    pub followed: BTreeMap<String, FollowedEnvironment>,
    /// The state of the targets.
    pub board: Arc<Board>,
    /// The maximum age of served configs.
    pub max_stale: Option<Duration>,
    /// Whether the secret values in the configs are ciphertext.
    pub is_sealed: bool,
    /// Present if the agent counts the requests of its application.
    pub work: Option<ProgramWork>,
}

impl Source {
    /// Returns the configs of an environment and their age. Fails if there are none yet, or if they are too old.
    fn current(&self, replica: &Replica) -> Result<(Arc<ReplicaState>, Duration), Refusal> {
        let Some((state, age)) = replica.state.clone().zip(replica.age()) else {
            let reason =
                replica.trouble.as_ref().map_or("no node has answered yet", |trouble| trouble.message());
            return Err(Refusal::unavailable(reason));
        };
        match self.max_stale {
            Some(max) if age > max => {
                let detail = format!(
                    "the configs are {} s old; max_stale_seconds is {}",
                    age.as_secs(),
                    max.as_secs()
                );
                Err(Refusal::unavailable(detail))
            }
            _ => Ok((state, age)),
        }
    }
}

/// Responds to a request.
async fn answer<B>(
    source: &Source,
    access: &ListenerAccess,
    request: &Request<B>,
) -> Result<AgentResponse, Refusal> {
    let path = request.uri().path();
    if !matches!(*request.method(), Method::GET | Method::HEAD) {
        return Err(Refusal::not_served("the agent only reads; send changes to a node"));
    }
    match path {
        "/livez" => return Ok(AgentResponse::text("ok\n")),
        "/readyz" => return status::ready(source),
        "/metrics" => {
            let text = metrics::text(source).map_err(|error| Refusal::internal(error.to_string()))?;
            return Ok(AgentResponse::text(&text));
        }
        _ => {}
    }
    access.check(request.headers())?;
    if path == "/status" {
        return AgentResponse::json(&status::Status::of(source));
    }
    configs::answer(source, access, path, request.uri().query().unwrap_or_default(), request.headers()).await
}
