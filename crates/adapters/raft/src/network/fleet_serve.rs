//! Serves the fleet's table to the other members. A pull is held until the table has something to send.

use super::error::FleetFailure;
use application::exchange::{ExchangePull, MemberExchange, PullReadiness};
use bytes::Bytes;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};
use tokio_util::sync::CancellationToken;

/// In a large fleet, how long changes are batched if a rollout may be waiting for them. The rules of rollouts expect a
/// report at the leader within 200 ms.
const SHORT_BATCH_INTERVAL: Duration = Duration::from_millis(125);
/// How long changes wait that are not urgent, such as repeated reports.
const BATCH_INTERVAL: Duration = Duration::from_secs(1);
/// How long a pull is held if nothing changes.
const HOLD_MAX: Duration = Duration::from_secs(3);

/// The table that a node serves to its peers.
pub(crate) struct ServedFleet {
    exchange: Arc<MemberExchange>,
    urgency: watch::Receiver<()>,
    stop: CancellationToken,
}

impl ServedFleet {
    pub(crate) fn new(exchange: Arc<MemberExchange>, stop: CancellationToken) -> Self {
        let (wake, urgency) = watch::channel(());
        exchange.on_urgency(move || wake.send_replace(()));
        Self { exchange, urgency, stop }
    }

    /// Responds to the pull of a peer, once there is reason to.
    pub(crate) async fn respond(&self, message: &[u8]) -> Result<Bytes, FleetFailure> {
        let pull = ExchangePull::decode(message)?;
        let mut urgency = self.urgency.clone();
        let began = Instant::now();
        loop {
            // Marked before the table is read, so that a change in between still ends the wait below.
            urgency.mark_unchanged();
            let hold = match self.exchange.readiness(&pull) {
                PullReadiness::Now => Duration::ZERO,
                PullReadiness::Shortly => SHORT_BATCH_INTERVAL,
                PullReadiness::Soon => BATCH_INTERVAL,
                PullReadiness::Idle => HOLD_MAX,
            };
            let now = Instant::now();
            if now >= began + hold {
                break;
            }

            // Only urgent changes wake the pull, because a wake for each report would cost more than these looks.
            let next_look = (began + hold).min(now + SHORT_BATCH_INTERVAL);
            // A node that stops sends what it has.
            if self.stop.run_until_cancelled(timeout_at(next_look, urgency.changed())).await.is_none() {
                break;
            }
        }
        Ok(self.exchange.respond(&pull)?.into())
    }
}
