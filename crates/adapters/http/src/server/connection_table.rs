//! Tracks open connections and evicts idle ones. The limit per client address applies first, then the total limit.
//! Health probes have additional slots.

use parking_lot::{Mutex, MutexGuard};
use std::cmp::Reverse;
use std::collections::{HashMap, VecDeque};
use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

/// Prefix length of IPv6 addresses that count as one client: a client usually has a whole /64.
const CLIENT_PREFIX_BITS: u32 = 64;
/// Maximum number of times per second that an address may evict its own connections to open new ones. The search for an
/// idle connection is expensive.
const EVICTIONS_PER_SECOND_MAX: u32 = 200;
/// Minimum interval between two log lines about evictions.
const WARNING_INTERVAL: Duration = Duration::from_mins(1);

/// Limits of connections.
#[derive(Clone, Copy, Debug)]
pub(super) struct ConnectionLimits {
    /// Maximum in total.
    pub(super) total: usize,
    /// Maximum per address; `None` behind proxies, because all connections then come from the proxies.
    pub(super) per_address: Option<usize>,
    /// Additional slots for probes.
    pub(super) probes: usize,
}

#[derive(Debug)]
pub(super) struct ConnectionState {
    client: SocketAddr,
    began: Instant,
    /// The number of requests whose responses are not sent yet.
    in_flight: AtomicUsize,
    /// The number of requests since the connection began.
    requests: AtomicUsize,
    /// When the last request ended, in milliseconds since `began`.
    idle_since_ms: AtomicU64,
    /// The number of unsent response parts.
    unsent: AtomicUsize,
    /// When a part was last sent or added to an empty queue, in milliseconds since `began`.
    sent_ms: AtomicU64,
    /// Cancelled to evict the connection.
    pub(super) evicted: CancellationToken,
    /// Whether the connection only serves probes.
    pub(super) probes_only: bool,
}

impl ConnectionState {
    fn new(client: SocketAddr, probes_only: bool) -> Arc<Self> {
        Arc::new(Self {
            client,
            began: Instant::now(),
            in_flight: AtomicUsize::new(0),
            requests: AtomicUsize::new(0),
            idle_since_ms: AtomicU64::new(0),
            unsent: AtomicUsize::new(0),
            sent_ms: AtomicU64::new(0),
            evicted: CancellationToken::new(),
            probes_only,
        })
    }

    pub(super) fn client(&self) -> SocketAddr {
        self.client
    }

    pub(super) fn now_ms(&self) -> u64 {
        u64::try_from(self.began.elapsed().as_millis()).unwrap_or(u64::MAX)
    }

    pub(super) fn age(&self) -> Duration {
        self.began.elapsed()
    }

    pub(super) fn request_began(&self) {
        self.in_flight.fetch_add(1, Ordering::AcqRel);
        self.requests.fetch_add(1, Ordering::AcqRel);
    }

    pub(super) fn request_ended(&self) {
        self.idle_since_ms.store(self.now_ms(), Ordering::Release);
        self.in_flight.fetch_sub(1, Ordering::AcqRel);
    }

    pub(super) fn chunk_handed_over(&self) {
        if self.unsent.fetch_add(1, Ordering::AcqRel) == 0 {
            self.sent_ms.store(self.now_ms(), Ordering::Release);
        }
    }

    pub(super) fn chunk_sent(&self) {
        self.sent_ms.store(self.now_ms(), Ordering::Release);
        self.unsent.fetch_sub(1, Ordering::AcqRel);
    }

    /// Whether a request was received.
    pub(super) fn had_request(&self) -> bool {
        self.requests.load(Ordering::Acquire) > 0
    }

    /// Time since the last request ended; `None` while a request is pending.
    pub(super) fn idle(&self) -> Option<Duration> {
        let idle_ms = self.now_ms().saturating_sub(self.idle_since_ms.load(Ordering::Acquire));
        (self.in_flight.load(Ordering::Acquire) == 0).then(|| Duration::from_millis(idle_ms))
    }

    /// Time since a part was sent; `None` if no part is pending.
    pub(super) fn stalled(&self) -> Option<Duration> {
        let ms = self.now_ms().saturating_sub(self.sent_ms.load(Ordering::Acquire));
        (self.unsent.load(Ordering::Acquire) > 0).then(|| Duration::from_millis(ms))
    }

    /// The priority for eviction. Connections with no or few requests are evicted first; on a tie, the connection that
    /// has been idle longest. `None` while a request is pending.
    fn eviction_priority(&self) -> Option<(u32, Duration)> {
        // Only the binary magnitude of the count matters, so the idle time decides between connections of similar use.
        let used = self.requests.load(Ordering::Acquire).bit_width();
        self.idle().map(|idle| (u32::MAX - used, idle))
    }
}

/// The connections of this node.
#[derive(Debug)]
pub(super) struct ConnectionTable {
    slots: ConnectionLimits,
    inner: Mutex<TableState>,
}

#[derive(Debug, Default)]
struct TableState {
    clients: HashMap<IpAddr, Vec<Arc<ConnectionState>>>,
    /// For each address that evicts its own connections: the start of the current second, and the number of evictions
    /// in that second.
    evictions: HashMap<IpAddr, (Instant, u32)>,
    total: usize,
    probes: VecDeque<Arc<ConnectionState>>,
    last_warning: Option<Instant>,
}

/// A slot of a connection, released on drop.
#[derive(Debug)]
pub(super) struct ConnectionSlot {
    table: Arc<ConnectionTable>,
    state: Arc<ConnectionState>,
}

impl ConnectionSlot {
    pub(super) fn state(&self) -> &Arc<ConnectionState> {
        &self.state
    }
}

impl Drop for ConnectionSlot {
    fn drop(&mut self) {
        self.table.lock().remove(&self.state);
    }
}

impl ConnectionTable {
    pub(super) fn new(slots: ConnectionLimits) -> Arc<Self> {
        Arc::new(Self { slots, inner: Mutex::default() })
    }

    /// Takes a slot.
    ///
    /// - At the limit of the address, an idle connection of this address is evicted.
    /// - At the total limit, an idle connection of the address with the most connections is evicted.
    /// - If no connection is idle, the new connection only serves probes.
    /// - `None` if the address exceeds [`EVICTIONS_PER_SECOND_MAX`]; the connection must be closed immediately.
    pub(super) fn enter(self: &Arc<Self>, client: SocketAddr) -> Option<ConnectionSlot> {
        let key = client_key(client.ip());
        let mut inner = self.lock();
        let own = inner.clients.get(&key).map_or(0, Vec::len);
        let is_address_full = self.slots.per_address.is_some_and(|max| own >= max);
        let is_node_full = inner.total >= self.slots.total;

        // An address at its own limit evicts only its own connections, so it cannot push out other clients.
        let has_room = if is_address_full {
            inner.warn("connection limit of a client address reached", client);
            if inner.exceeds_eviction_rate(key) {
                return None;
            }
            inner.evict(key)
        } else if is_node_full {
            inner.warn("connection limit of the node reached", client);
            inner.largest().is_some_and(|largest| inner.evict(largest))
        } else {
            true
        };

        let state = ConnectionState::new(client, !has_room);
        if has_room {
            inner.total += 1;
            inner.clients.entry(key).or_default().push(state.clone());
        } else {
            // A node without room must still answer its health probes. The newest connection always gets a slot, so
            // clients that hold theirs open cannot lock a probe out.
            if inner.probes.len() >= self.slots.probes
                && let Some(oldest) = inner.probes.pop_front()
            {
                oldest.evicted.cancel();
            }
            inner.probes.push_back(state.clone());
        }
        drop(inner);

        Some(ConnectionSlot { table: self.clone(), state })
    }

    fn lock(&self) -> MutexGuard<'_, TableState> {
        self.inner.lock()
    }
}

impl TableState {
    /// Evicts the address's connection with the highest eviction priority; false if all have pending requests.
    fn evict(&mut self, key: IpAddr) -> bool {
        let connections = self.clients.get(&key).into_iter().flatten();
        // On a tie, the oldest connection comes first.
        let spare = connections
            .filter_map(|state| Some((state.eviction_priority()?, state)))
            .min_by_key(|(priority, _)| Reverse(*priority));
        let Some(state) = spare.map(|(_, state)| state.clone()) else { return false };
        state.evicted.cancel();
        self.remove(&state);
        true
    }

    /// Records that an address evicted one of its own connections. Returns whether the address exceeds
    /// [`EVICTIONS_PER_SECOND_MAX`].
    fn exceeds_eviction_rate(&mut self, key: IpAddr) -> bool {
        let now = Instant::now();
        let (since, count) = self.evictions.entry(key).or_insert((now, 0));
        if now.duration_since(*since) >= Duration::from_secs(1) {
            *since = now;
            *count = 0;
        }
        *count = count.saturating_add(1);
        *count > EVICTIONS_PER_SECOND_MAX
    }

    /// The address with the most connections, among the addresses that have an idle connection.
    fn largest(&self) -> Option<IpAddr> {
        let idle =
            |connections: &Vec<Arc<ConnectionState>>| connections.iter().any(|state| state.idle().is_some());
        let clients = self.clients.iter().filter(|(_, connections)| idle(connections));
        clients.max_by_key(|(_, connections)| connections.len()).map(|(key, _)| *key)
    }

    fn remove(&mut self, state: &Arc<ConnectionState>) {
        if state.probes_only {
            self.probes.retain(|connection| !Arc::ptr_eq(connection, state));
            return;
        }

        // An evicted connection is removed twice: at its eviction, and when its slot is dropped.
        let key = client_key(state.client.ip());
        let Some(connections) = self.clients.get_mut(&key) else { return };
        let Some(at) = connections.iter().position(|connection| Arc::ptr_eq(connection, state)) else {
            return;
        };
        connections.remove(at);
        self.total -= 1;
        if connections.is_empty() {
            self.clients.remove(&key);
            self.evictions.remove(&key);
        }
    }

    fn warn(&mut self, what: &str, client: SocketAddr) {
        if self.last_warning.is_none_or(|at| at.elapsed() >= WARNING_INTERVAL) {
            self.last_warning = Some(Instant::now());
            tracing::warn!(%client, connections = self.total, "{what}: closing idle connections");
        }
    }
}

/// The key of a client: its IPv4 address, or the network of its IPv6 address.
fn client_key(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(address) => {
            let mask = u128::MAX << (u128::BITS - CLIENT_PREFIX_BITS);
            IpAddr::V6(Ipv6Addr::from_bits(address.to_bits() & mask))
        }
        address @ IpAddr::V4(_) => address,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn table(total: usize, per_address: usize) -> Arc<ConnectionTable> {
        ConnectionTable::new(ConnectionLimits { total, per_address: Some(per_address), probes: 2 })
    }

    fn client(address: &str) -> SocketAddr {
        SocketAddr::new(address.parse().expect("an address"), 4000)
    }

    fn enter(table: &Arc<ConnectionTable>, address: &str) -> ConnectionSlot {
        table.enter(client(address)).expect("a slot")
    }

    #[tokio::test(start_paused = true)]
    async fn connections_of_an_address_are_evicted_at_a_limited_rate() {
        let table = table(100, 2);
        let places: Vec<_> = (0..1000).filter_map(|_| table.enter(client("10.0.0.1"))).collect();
        assert_eq!(places.len(), 2 + EVICTIONS_PER_SECOND_MAX as usize);
        assert!(!enter(&table, "10.0.0.2").state().probes_only, "other addresses are not affected");
        tokio::time::advance(Duration::from_secs(1)).await;
        assert!(!enter(&table, "10.0.0.1").state().probes_only);
    }

    #[tokio::test(start_paused = true)]
    async fn at_its_limit_an_address_loses_its_own_idle_connections() {
        let table = table(100, 2);
        let other = enter(&table, "10.0.0.2");
        let silent = enter(&table, "10.0.0.1");
        let busy = enter(&table, "10.0.0.1");
        busy.state().request_began();
        let third = enter(&table, "10.0.0.1");
        assert!(silent.state().evicted.is_cancelled() && !busy.state().evicted.is_cancelled());
        third.state().request_began();
        let fourth = enter(&table, "10.0.0.1");
        assert!(fourth.state().probes_only, "no connection is idle");
        assert!(!enter(&table, "10.0.0.3").state().probes_only);
        assert!(!other.state().evicted.is_cancelled());
        drop(third);
        assert!(!enter(&table, "10.0.0.1").state().probes_only);
    }

    #[tokio::test(start_paused = true)]
    async fn connections_with_fewer_requests_are_evicted_first() {
        let table = table(2, 100);
        let good = enter(&table, "10.0.0.1");
        let bad = enter(&table, "10.0.0.1");
        for _ in 0..10 {
            good.state().request_began();
            good.state().request_ended();
        }
        bad.state().request_began();
        bad.state().request_ended();
        tokio::time::sleep(Duration::from_secs(5)).await;
        let _third = enter(&table, "10.0.0.2");
        assert!(bad.state().evicted.is_cancelled() && !good.state().evicted.is_cancelled());
    }

    #[tokio::test(start_paused = true)]
    async fn probes_have_additional_slots() {
        let table = table(1, 1);
        let only = enter(&table, "10.0.0.1");
        only.state().request_began();
        let probes: Vec<ConnectionSlot> = (0..3).map(|_| enter(&table, "10.0.0.2")).collect();
        assert!(probes.iter().all(|probe| probe.state().probes_only));
        let evicted: Vec<bool> = probes.iter().map(|probe| probe.state().evicted.is_cancelled()).collect();
        assert_eq!(evicted, [true, false, false], "the oldest is evicted");
    }

    #[test]
    fn ipv6_clients_are_counted_by_network() {
        let key = |text: &str| client_key(text.parse().expect("an address"));
        assert_eq!(key("2001:db8:1:2::1"), key("2001:db8:1:2:ffff::9"));
        assert_ne!(key("2001:db8:1:2::1"), key("2001:db8:1:3::1"));
        assert_eq!(key("::ffff:10.0.0.1"), key("10.0.0.1"));
    }
}
