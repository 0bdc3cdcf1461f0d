//! How a watch opens a state stream, and moves it between nodes.

use super::WatchConnection;
use crate::call::Call;
use crate::error::Error;
use crate::secrets::{REVEAL, SecretReading};
use crate::watch::state_link::{StateLink, StateNews};
use crate::watch::{ConfigOrigin, NodeRounds};
use guardian_api::{Code, UnreadableConfig};
use reqwest::Response;
use std::sync::atomic::Ordering;

/// At least this many connections are tried before a node without a leader or the root key is accepted.
const NODES_ASSUMED: usize = 3;

impl WatchConnection {
    pub(super) async fn connect_state(&mut self) -> Result<(), Error> {
        let call = self
            .calls
            .watch
            .clone()
            .query("form", "state")
            .query(REVEAL, self.calls.secrets != SecretReading::Sealed);
        let resumed = self.state_id.iter().fold(call.clone(), |call, id| call.header("Last-Event-ID", id));
        let key = call.key_in_file();
        let rounds = self.calls.rounds.clone();
        let answer = open(rounds.as_ref(), resumed, self.state_id.is_some()).await;
        // As in `connect_changes`.
        let is_restored = matches!(&answer, Err(error) if error.code() == Some(Code::Behind));
        let response = if is_restored { open(rounds.as_ref(), call, false).await } else { answer }?;
        let endpoints = self.calls.watch.endpoints();
        endpoints.streams.fetch_add(1, Ordering::Relaxed);
        if self.delivered.synced().is_some() {
            endpoints.reconnected.notify_waiters();
        }
        let origin = ConfigOrigin::of(response.headers());
        if is_restored || self.delivered.is_from_other_cluster(&origin) {
            self.delivered.forget_revisions();
            self.state_id = None;
        }
        self.delivered.set_origin(origin);
        self.link = StateLink::of(&response, endpoints, key);
        self.attach(response);
        Ok(())
    }

    /// Records why the stream has failed, or that it works.
    pub(super) fn note_failure(&self, cause: Option<&str>) {
        if let Some(rounds) = &self.calls.rounds {
            let (_, node) = self.calls.watch.endpoints().current();
            rounds.set_failure(cause.map(|cause| format!("{node}: {cause}")));
        }
    }

    /// Moves the whole client away from the node of the state stream.
    pub(super) fn leave_node(&mut self) {
        if let Some(link) = &self.link {
            self.calls.watch.endpoints().leave(link.node);
        }
        self.disconnect();
    }

    /// Takes a complete state or a heartbeat, and leaves the node if another one may do better.
    pub(super) fn receive_news(&mut self, news: StateNews, id: Option<&str>) {
        // One URL may be a load balancer.
        let has_untried_nodes = self.moves + 1 < self.calls.watch.endpoints().len().max(NODES_ASSUMED);
        let mut is_leaderless = false;
        match news {
            StateNews::State(state) if state.has_error_of_node() && has_untried_nodes => {
                self.moves += 1;
                return self.leave_node();
            }
            StateNews::State(state) => state.deliver(&mut self.delivered, &mut self.extras, &mut self.ready),
            StateNews::Heartbeat(heartbeat) => {
                is_leaderless = heartbeat.leaderless;
                self.delivered.complete(heartbeat.revision, &mut self.ready);
            }
        }
        if let Some(rounds) = &self.calls.rounds {
            rounds.note_leader(!is_leaderless);
        }

        self.state_id = id.map(str::to_owned);
        let Some(link) = &self.link else { return };
        let mut errors = self.extras.unreadable.values().chain(self.extras.candidates.errors.values());
        if !is_leaderless && !errors.any(UnreadableConfig::is_of_node) {
            self.moves = 0;
            // An instance follows its reports: only the stream learns that their node is cut off, and cohorts
            // name their credential.
            if self.calls.stable.is_some() && link.is_apart(&self.calls.watch) {
                self.disconnect();
            }
        } else if has_untried_nodes || link.has_stayed(is_leaderless) {
            self.moves += 1;
            self.leave_node();
        }
    }
}

async fn open(rounds: Option<&NodeRounds>, call: Call, resumes: bool) -> Result<Response, Error> {
    match rounds {
        Some(rounds) => Box::pin(rounds.open(call, resumes)).await,
        None => Ok(call.download().await?.response),
    }
}
