//! Reads the stable configs that the nodes have without a leader, for a start during an outage.

use super::state_link::{StateLink, StateNews};
use super::{ConfigOrigin, Selection, StaleConfigs};
use crate::call::Call;
use crate::credential::Credential;
use crate::environment::EnvironmentClient;
use crate::error::{Error, root};
use crate::nodes::{Extra, Nodes, new_request_id};
use crate::patience::patient;
use crate::secrets::{REVEAL, SecretReading};
use futures_util::StreamExt as _;
use futures_util::future::join_all;
use reqwest::Response;
use sse_stream::SseByteStream;
use std::cmp::Reverse;
use std::time::Duration;
use tokio::time::{sleep, timeout};

const ROUND_TIMEOUT: Duration = Duration::from_secs(2);
const AGE_HEADER: &str = "Guardian-Stale-For-Ms";

impl EnvironmentClient {
    /// Asks all nodes at once for their stable configs, and returns those with the highest revision. It needs no
    /// leader, and takes at most 2 s. Its error, [`Error::NotStarted`], names each node with its last failure.
    pub async fn stale_configs(&self, selection: Selection) -> Result<StaleConfigs, Error> {
        self.stale_round(selection, ROUND_TIMEOUT).await
    }

    /// As [`Self::stale_configs`], but waits first, so that it ends with the timeout of a call that begins now. Run
    /// it beside that call, and drop it if the call succeeds.
    pub async fn stale_configs_by_timeout(&self, selection: Selection) -> Result<StaleConfigs, Error> {
        let limit = self.watch_call(&selection).watch.transport.timeout;
        self.stale_configs_within(selection, limit).await
    }

    /// Asks in the last part of `limit`, so that a start which gets its configs soon adds no load.
    pub(crate) async fn stale_configs_within(
        &self,
        selection: Selection,
        limit: Duration,
    ) -> Result<StaleConfigs, Error> {
        let last_part = ROUND_TIMEOUT.min(limit / 2);
        sleep(limit.saturating_sub(last_part)).await;
        self.stale_round(selection, last_part).await
    }

    async fn stale_round(&self, selection: Selection, limit: Duration) -> Result<StaleConfigs, Error> {
        let calls = self.watch_call(&selection);
        let call = calls.watch.query("form", "state").query("consistency", "stale");
        let call = call.query(REVEAL, calls.secrets != SecretReading::Sealed);

        let mut states = Vec::new();
        let mut failures = Vec::new();
        for answer in join_all(call.endpoints().urls().iter().map(|url| ask(&call, url, limit))).await {
            match answer {
                Ok(state) => states.push(state),
                Err(failure) => failures.push(failure),
            }
        }
        failures.sort();

        let best = states
            .into_iter()
            .max_by_key(|state| (state.revision, Reverse((state.unreadable.len(), state.age))));
        best.ok_or_else(|| Error::NotStarted(failures.join("; ")))
    }
}

/// The error has the URL, and also the failure of the request before this one.
async fn ask(call: &Call, url: &str, limit: Duration) -> Result<StaleConfigs, String> {
    let node = call.transport.nodes.only(url);
    let cause = match timeout(patient(limit), Box::pin(read(call, &node))).await {
        Ok(Ok(state)) => return Ok(state),
        Ok(Err(cause)) => cause,
        Err(_) => {
            node.endpoints.failures.last(url).unwrap_or_else(|| "it has sent no state in time".to_owned())
        }
    };

    Err(match call.endpoints().failures.last(url).filter(|earlier| *earlier != cause) {
        Some(earlier) => format!("{url}: {earlier}, and then: {cause}"),
        None => format!("{url}: {cause}"),
    })
}

async fn read(call: &Call, node: &Nodes) -> Result<StaleConfigs, String> {
    let response = open(call, node).await?;
    let mut link =
        StateLink::of(&response, &node.endpoints, None).ok_or("the response is not a state stream")?;
    let age_ms = response.headers().get(AGE_HEADER).and_then(|value| value.to_str().ok()?.parse().ok());
    let mut configs = StaleConfigs {
        node: node.endpoints.list(),
        age: Duration::from_millis(age_ms.unwrap_or_default()),
        origin: ConfigOrigin::of(response.headers()),
        ..StaleConfigs::default()
    };

    let mut events = SseByteStream::new(response.bytes_stream()).boxed();
    while let Some(Ok(event)) = events.next().await {
        let (Some(name), Some(data)) = (&event.event, &event.data) else { continue };
        // The parser's words could quote a secret value.
        let news = link.receive(name, data).map_err(|_| "an event of the stream is invalid")?;
        if let Some(StateNews::State(parts)) = news {
            parts.fill(&mut configs);
            return Ok(configs);
        }
    }
    Err("the stream has ended without a state".to_owned())
}

async fn open(call: &Call, node: &Nodes) -> Result<Response, String> {
    let token = match &call.transport.credential {
        Credential::ShortLived(source) => Box::pin(source.token_without_waiting(node)).await.map(Some),
        credential => credential.token(node).await,
    };
    let token = token.map_err(|error| root(&error))?;

    let request_id = new_request_id();
    // The round has the time limit.
    let extra = Extra { request_id: &request_id, token: token.as_ref(), body: None, limit: Duration::MAX };
    node.attempt(&call.request, extra, &async |response| Ok(response))
        .await
        .map_err(|failure| failure.cause())
}
