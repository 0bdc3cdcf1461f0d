//! Moves the messages of the fleet's table between the members. Each node pulls from each other member in a loop, on a
//! connection of its own. The peer holds a pull until it has something to say.

use super::{NodeState, RaftNode};
use crate::network::{FleetFailure, PeerError, ServedFleet};
use crate::type_config::NodeId;
use application::exchange::MemberExchange;
use openraft::async_runtime::WatchReceiver as _;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tokio_util::sync::{CancellationToken, DropGuard};
use tokio_util::task::TaskTracker;

/// Time limit of a pull.
const PULL_TIMEOUT: Duration = Duration::from_secs(5);
/// The pause between two pulls, in which urgent changes collect.
const COALESCING_PAUSE: Duration = Duration::from_millis(20);
const RETRY_PAUSE: Duration = Duration::from_millis(500);
/// The pause after a refusal.
const REFUSAL_PAUSE: Duration = Duration::from_secs(2);
/// How often the membership is compared with the running pulls.
const MEMBERSHIP_INTERVAL: Duration = Duration::from_millis(500);

impl RaftNode {
    /// Exchanges the table with those of the other members until the node stops. Only the first call has an effect.
    pub fn exchange_fleet(&self, exchange: Arc<MemberExchange>) {
        if self.shared.fleet.set(ServedFleet::new(exchange.clone(), self.stop.clone())).is_err() {
            return;
        }
        exchange.set_peers(&self.shared.other_members());
        let following = follow_members(self.shared.clone(), exchange, self.tasks.clone());
        self.tasks.spawn(self.stop.clone().run_until_cancelled_owned(following));
    }
}

impl NodeState {
    /// The other members; those of the settings until the node knows a membership.
    fn other_members(&self) -> Vec<NodeId> {
        let metrics = self.raft.server_metrics();
        let stored = metrics.borrow_watched().membership_config.clone();
        let mut ids: Vec<NodeId> = stored.membership().nodes().map(|(id, _)| *id).collect();
        if ids.is_empty() {
            ids = self.peers.ids();
        }
        ids.retain(|id| *id != self.node_id);
        ids
    }
}

/// Keeps one loop of pulls running for each other member.
async fn follow_members(shared: Arc<NodeState>, exchange: Arc<MemberExchange>, tasks: TaskTracker) {
    let mut running: BTreeMap<NodeId, DropGuard> = BTreeMap::new();
    loop {
        let members = shared.other_members();
        exchange.set_peers(&members);

        // Dropping the guard of a former member stops its pulls.
        running.retain(|id, _| members.contains(id));
        for id in members {
            running.entry(id).or_insert_with(|| {
                let stop = CancellationToken::new();
                let pulling = pull_forever(shared.clone(), exchange.clone(), id);
                tasks.spawn(stop.clone().run_until_cancelled_owned(pulling));
                stop.drop_guard()
            });
        }
        sleep(MEMBERSHIP_INTERVAL).await;
    }
}

async fn pull_forever(shared: Arc<NodeState>, exchange: Arc<MemberExchange>, peer: NodeId) {
    loop {
        let pause = match pull_once(&shared, &exchange, peer).await {
            Ok(true) => Duration::ZERO,
            Ok(false) => COALESCING_PAUSE,
            Err(error) => {
                exchange.pull_failed(peer);
                tracing::debug!(node = peer, %error, "instances of a member not read");
                match error {
                    FleetFailure::Peer(PeerError::Refused { .. }) | FleetFailure::Malformed(_) => {
                        REFUSAL_PAUSE
                    }
                    FleetFailure::Peer(_) | FleetFailure::NotServed => RETRY_PAUSE,
                }
            }
        };
        sleep(pause).await;
    }
}

/// Returns whether the peer has more to send at once.
async fn pull_once(
    shared: &NodeState,
    exchange: &MemberExchange,
    peer: NodeId,
) -> Result<bool, FleetFailure> {
    let news =
        shared.peers.pull_fleet(peer, exchange.pull(peer)?.into(), Instant::now() + PULL_TIMEOUT).await?;
    Ok(exchange.receive(peer, &news)?)
}
