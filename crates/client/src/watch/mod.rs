//! The changes in an environment, once and in order, even across reconnections.

mod allowance;
mod candidates;
mod connection;
mod delivered;
mod origin;
mod rounds;
mod silence;
mod stale;
mod stale_round;
mod state_link;
mod state_parts;
mod update;

use crate::call::Call;
use crate::error::Error;
use crate::secrets::SecretReading;
use connection::WatchConnection;
use futures_util::stream::{self, BoxStream};
use futures_util::{Stream, StreamExt as _};
use guardian_api::UnreadableConfig;
use silence::LastArrival;
use std::collections::BTreeMap;
use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;
use update::WatchExtras;

pub use allowance::ReportAllowance;
pub use candidates::OfferedCandidates;
pub use origin::ConfigOrigin;
pub(crate) use rounds::NodeRounds;
pub use stale::StaleConfigs;
pub use update::{ConfigDeletion, WatchUpdate};

/// Selects the configs that a watch follows, by key or by key prefix. At most 100 keys and prefixes are allowed in
/// total. The default is every config.
#[derive(Clone, Debug, Default)]
pub struct Selection {
    pub keys: Vec<String>,
    /// Prefixes of keys.
    pub prefixes: Vec<String>,
}

impl Selection {
    /// Every config of the environment.
    pub fn all() -> Self {
        Self::default()
    }

    /// Adds a config.
    #[must_use]
    pub fn key(mut self, key: impl Into<String>) -> Self {
        self.keys.push(key.into());
        self
    }

    /// Adds the configs whose keys begin with `prefix`.
    #[must_use]
    pub fn prefix(mut self, prefix: impl Into<String>) -> Self {
        self.prefixes.push(prefix.into());
        self
    }

    pub(crate) fn contains(&self, key: &str) -> bool {
        (self.keys.is_empty() && self.prefixes.is_empty())
            || self.keys.iter().any(|selected| selected == key)
            || self.prefixes.iter().any(|prefix| key.starts_with(prefix))
    }
}

/// The changes in an environment as a stream.
///
/// - It begins with the current state: one [`WatchUpdate::Put`] for each config, then [`WatchUpdate::Synced`].
/// - Each later change is delivered once, in the order of the revisions. If the connection fails, the watch continues
///   at the next node. If the server no longer has all the missed changes, the watch compares the old state with the
///   new one: changed configs are delivered as [`WatchUpdate::Put`] with their newest document, and missing ones as
///   [`WatchUpdate::Deleted`].
/// - A connection counts as failed if no bytes arrive for 30 to 75 s, depending on the heartbeat of the server. One
///   event may take longer.
/// - An error ends the stream, for example when the API key was revoked or the project deleted, or when a config gets a
///   secret value that the credential may not read or that no node can open.
pub struct Watch {
    events: BoxStream<'static, Result<(WatchUpdate, WatchExtras), Error>>,
    arrival: LastArrival,
    extras: WatchExtras,
}

/// The calls of a watch.
#[derive(Clone, Debug)]
pub(crate) struct WatchCalls {
    pub(crate) watch: Call,
    /// For an instance: the list of the same configs without candidates.
    pub(crate) stable: Option<Call>,
    pub(crate) secrets: SecretReading,
    /// Whether to use the state stream at nodes that have it.
    pub(crate) wants_state: bool,
    /// Present if the watch takes only a state stream, and tries the nodes until it gets one.
    pub(crate) rounds: Option<NodeRounds>,
}

impl WatchCalls {
    /// A pause before the next connection, shortened to what the rounds allow.
    pub(crate) fn pause(&self, wanted: Duration) -> Duration {
        if self.rounds.is_some() { wanted.min(NodeRounds::longest_pause()) } else { wanted }
    }
}

impl Watch {
    pub(crate) async fn start(calls: WatchCalls) -> Result<Self, Error> {
        let arrival = LastArrival::default();
        let mut connection = WatchConnection::new(calls, arrival.clone());
        Box::pin(connection.connect()).await?;
        let events = stream::unfold(Some(connection), async |connection| {
            let mut connection = connection?;
            match connection.next().await {
                Ok(event) => Some((Ok((event, connection.extras())), Some(connection))),
                Err(error) => Some((Err(error), None)),
            }
        });
        Ok(Self { events: events.boxed(), arrival, extras: WatchExtras::default() })
    }

    /// The candidates that belong to the last [`WatchUpdate::Synced`]. Only the watch of an instance has any: see
    /// [`EnvironmentClient::watch_as`](crate::EnvironmentClient::watch_as).
    pub fn candidates(&self) -> Arc<OfferedCandidates> {
        self.extras.candidates.clone()
    }

    /// The stable configs whose newest documents could not be read at the last [`WatchUpdate::Synced`], by key. Only
    /// [`EnvironmentClient::watch_state`](crate::EnvironmentClient::watch_state) has any.
    pub fn unreadable(&self) -> Arc<BTreeMap<String, UnreadableConfig>> {
        self.extras.unreadable.clone()
    }

    /// How long the report of the last [`WatchUpdate::Synced`] may wait. Only a state stream allows a delay.
    pub fn report_allowance(&self) -> ReportAllowance {
        self.extras.report_allowance
    }

    /// The time since the watch last read bytes; `None` if it is disconnected, or if its connection has received
    /// nothing yet. The watch reads only while it is polled. Use this to tell a slow event from a silent node.
    pub fn idle_time(&self) -> Option<Duration> {
        self.arrival.elapsed()
    }
}

impl Stream for Watch {
    type Item = Result<WatchUpdate, Error>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.events.poll_next_unpin(context).map_ok(|(event, extras)| {
            self.extras = extras;
            event
        })
    }
}

impl fmt::Debug for Watch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Watch")
    }
}
