//! Serves the fleet's table to the other members. A pull is held until the table has something to send.

use super::error::FleetFailure;
use application::exchange::{ExchangePull, MemberExchange, PullReadiness};
use bytes::Bytes;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};
use tokio_util::sync::CancellationToken;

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
        let mut next_batch = began + BATCH_INTERVAL;
        loop {
            urgency.mark_unchanged();
            let now = Instant::now();
            match self.exchange.readiness(&pull) {
                PullReadiness::Now => break,
                PullReadiness::Soon if now >= next_batch => break,
                _ if now >= began + HOLD_MAX => break,
                _ if now >= next_batch => next_batch += BATCH_INTERVAL,
                _ => {}
            }
            // A node that stops sends what it has.
            if self.stop.run_until_cancelled(timeout_at(next_batch, urgency.changed())).await.is_none() {
                break;
            }
        }
        Ok(self.exchange.respond(&pull)?.into())
    }
}
