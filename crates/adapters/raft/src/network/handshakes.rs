//! Pending TLS handshakes, limited per address and in total. When a limit is exceeded, the oldest handshake is aborted.
//! That handshake is unlikely to come from a member, because members complete their handshakes in milliseconds.
//! Failures are counted and aggregated into one log line.

use parking_lot::{Mutex, MutexGuard};
use std::collections::HashMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::{HANDSHAKES_MAX, HANDSHAKES_PER_ADDRESS_MAX};
use crate::observe::Observer;

/// Shortest time between two log lines about failed handshakes.
pub(super) const LOG_INTERVAL: Duration = Duration::from_mins(1);

/// The pending handshakes of this node.
#[derive(Debug)]
pub(super) struct Handshakes {
    observer: Arc<dyn Observer>,
    inner: Mutex<HandshakeState>,
}

#[derive(Debug, Default)]
struct HandshakeState {
    /// The handshakes by address, the oldest first.
    under_way: HashMap<IpAddr, Vec<(u64, CancellationToken)>>,
    count: usize,
    next: u64,
    failed: u64,
    logged_at: Option<Instant>,
}

/// A pending handshake; its slot is released on drop.
#[derive(Debug)]
pub(super) struct Handshake {
    all: Arc<Handshakes>,
    address: SocketAddr,
    number: u64,
    pub(super) given_up: CancellationToken,
}

impl Handshakes {
    pub(super) fn new(observer: Arc<dyn Observer>) -> Arc<Self> {
        Arc::new(Self { observer, inner: Mutex::default() })
    }

    /// Registers a handshake. Aborts the oldest handshake if a limit is exceeded.
    pub(super) fn enter(self: &Arc<Self>, address: SocketAddr) -> Handshake {
        let key = address.ip().to_canonical();
        let given_up = CancellationToken::new();

        let mut inner = self.lock();
        if inner.under_way.get(&key).is_some_and(|own| own.len() >= HANDSHAKES_PER_ADDRESS_MAX) {
            inner.give_up_oldest(key);
        } else if inner.count >= HANDSHAKES_MAX
            && let Some(largest) = inner.largest()
        {
            inner.give_up_oldest(largest);
        }

        let number = inner.next;
        inner.next += 1;
        inner.count += 1;
        inner.under_way.entry(key).or_default().push((number, given_up.clone()));
        drop(inner);
        Handshake { all: self.clone(), address, number, given_up }
    }

    /// Counts a failed handshake. Logs at most one line per `LOG_INTERVAL`.
    pub(super) fn failed(&self, address: SocketAddr, cause: &str) {
        self.observer.handshake_failed();
        let failed = {
            let mut inner = self.lock();
            inner.failed += 1;
            if inner.logged_at.is_some_and(|at| at.elapsed() < LOG_INTERVAL) {
                return;
            }
            inner.logged_at = Some(Instant::now());
            std::mem::take(&mut inner.failed)
        };
        tracing::warn!(failed, %address, cause, "TLS handshakes failed on the peer port; the last address and cause are shown");
    }

    fn lock(&self) -> MutexGuard<'_, HandshakeState> {
        self.inner.lock()
    }
}

impl HandshakeState {
    fn largest(&self) -> Option<IpAddr> {
        self.under_way.iter().max_by_key(|(_, own)| own.len()).map(|(key, _)| *key)
    }

    fn give_up_oldest(&mut self, key: IpAddr) {
        let Some((number, given_up)) = self.under_way.get(&key).and_then(|own| own.first()).cloned() else {
            return;
        };
        given_up.cancel();
        self.remove(key, number);
    }

    fn remove(&mut self, key: IpAddr, number: u64) {
        let Some(own) = self.under_way.get_mut(&key) else { return };
        let Some(at) = own.iter().position(|(pending, _)| *pending == number) else { return };
        own.remove(at);
        self.count -= 1;
        if own.is_empty() {
            self.under_way.remove(&key);
        }
    }
}

impl Drop for Handshake {
    fn drop(&mut self) {
        self.all.lock().remove(self.address.ip().to_canonical(), self.number);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::network::fixture::FailedHandshakes;
    use crate::observe::NoRaftObserver;

    fn from(address: [u8; 4]) -> SocketAddr {
        (address, 4000).into()
    }

    #[tokio::test]
    async fn the_oldest_handshake_of_an_address_is_aborted() {
        let all = Handshakes::new(Arc::new(NoRaftObserver));
        let member = all.enter(from([10, 0, 0, 1]));
        let silent: Vec<_> =
            (0..=HANDSHAKES_PER_ADDRESS_MAX).map(|_| all.enter(from([10, 0, 0, 9]))).collect();
        let given_up: Vec<_> = silent.iter().filter(|handshake| handshake.given_up.is_cancelled()).collect();
        assert_eq!(given_up.len(), 1);
        assert!(silent[0].given_up.is_cancelled() && !member.given_up.is_cancelled());
        drop(silent);
        assert_eq!(all.lock().count, 1);
    }

    #[tokio::test]
    async fn beyond_the_total_limit_the_largest_address_loses_a_handshake() {
        let all = Handshakes::new(Arc::new(NoRaftObserver));
        let member = all.enter(from([10, 0, 0, 1]));
        let third = u8::try_from(HANDSHAKES_MAX / 3).expect("small");
        let last_bytes = (0..third).cycle().take(HANDSHAKES_MAX * 2);
        let many: Vec<_> = last_bytes.map(|last| all.enter(from([10, 9, 0, last]))).collect();
        assert!(!member.given_up.is_cancelled());
        let open = many.iter().filter(|handshake| !handshake.given_up.is_cancelled()).count();
        assert_eq!(open, HANDSHAKES_MAX - 1);
    }

    #[tokio::test(start_paused = true)]
    async fn failures_are_counted_and_logged_once_a_minute() {
        let counted = Arc::new(FailedHandshakes::default());
        let all = Handshakes::new(counted.clone());
        for _ in 0..10 {
            all.failed(from([10, 0, 0, 9]), "silent");
        }
        assert_eq!(counted.count(), 10);
        assert_eq!(all.lock().failed, 9, "later failures are counted for the next log line");
        tokio::time::sleep(LOG_INTERVAL).await;
        all.failed(from([10, 0, 0, 9]), "silent");
        assert_eq!(all.lock().failed, 0);
    }
}
