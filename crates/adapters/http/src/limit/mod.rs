//! Rate limits per principal and per address: one limiter per class, each with a bounded number of keys.
//! Failed sign-ins are throttled separately, by the use cases and cluster-wide.
//!
//! With cluster-wide limits, each node also charges its buckets for the requests that the other members report.

mod buckets;
mod class;
mod clock;
mod header;
mod rules;

pub(crate) use class::Class;
pub(crate) use header::LimitState;
pub use rules::{LimitRules, RateLimit};

use crate::problem::{Code, Problem};
use application::exchange::{MemberExchange, UsageBucket};
use buckets::Buckets;
use clock::TokioClock;
use governor::clock::Clock as _;
use governor::middleware::StateInformationMiddleware;
use governor::{Quota, RateLimiter};
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher, Hash, RandomState};
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

/// Maximum number of principals and addresses that get their own bucket. Near this limit, all clients share
/// [`SHARED_KEYS`] buckets.
const KEYS_MAX: usize = 100_000;
/// Number of shared buckets.
const SHARED_KEYS: u64 = 1024;
/// Number of requests between two removals of idle keys.
const PRUNE_EVERY: u32 = 16 * 1024;
/// IPv6 addresses with the same prefix of this length share a limit, because one customer usually controls a whole such
/// network.
const IPV6_PREFIX_BITS: u32 = 64;
/// The other members are told at once when a principal has used the limit divided by this number.
const URGENT_DIVISOR: u32 = 32;
/// Requests that the nodes together admitted above a limit delay later ones by at most this many windows.
const DEBT_WINDOWS_MAX: u32 = 2;

type KeyedLimiter = RateLimiter<u64, Buckets, TokioClock, StateInformationMiddleware>;

/// The limiters of the node.
pub(crate) struct RateLimits {
    limiters: Arc<[Option<ClassLimiter>; Class::ALL.len()]>,
    hasher: RandomState,
    /// Passes usage to the other members; `None` if the limits hold for each node.
    members: Option<Arc<MemberExchange>>,
}

/// The request exceeds its limit.
#[derive(Debug)]
pub(crate) struct LimitExcess {
    /// The state of the limit, for the headers.
    pub(crate) limit_state: LimitState,
    /// Whole seconds until the next request is admitted, at least 1.
    pub(crate) retry_after: u64,
}

impl From<LimitExcess> for Problem {
    fn from(exceeded: LimitExcess) -> Self {
        Self::new(Code::RateLimited, "too many requests; the headers state the limit and when to retry")
            .retry_after(exceeded.retry_after)
            .at_limit(exceeded.limit_state.class().as_str())
    }
}

impl RateLimits {
    pub(crate) fn new(rules: &LimitRules) -> Self {
        let limiter = |class: Class| class.limit(rules).and_then(|limit| ClassLimiter::new(class, limit));
        Self { limiters: Arc::new(Class::ALL.map(limiter)), hasher: RandomState::new(), members: None }
    }

    /// As [`Self::new`]. If the rules say so, usage is exchanged with the other members.
    pub(crate) fn of_member(rules: &LimitRules, exchange: &Arc<MemberExchange>) -> Self {
        let limits = Self::new(rules);
        if !rules.cluster_wide {
            return limits;
        }

        let limiters = limits.limiters.clone();
        exchange.on_usage(move |bucket, requests| {
            if let Some(Some(limiter)) = limiters.get(usize::from(bucket.class)) {
                limiter.charge(bucket.principal, requests);
            }
        });
        Self { members: Some(exchange.clone()), ..limits }
    }

    /// Counts a request of a principal; `None` if its class has no limit.
    pub(crate) fn principal(&self, class: Class, who: &impl Hash) -> Result<Option<LimitState>, LimitExcess> {
        let members = self.members.as_ref().filter(|_| class != Class::Report);
        let Some((members, limiter)) = members.zip(self.limiters[class as usize].as_ref()) else {
            return self.check(class, &(0_u8, who));
        };

        // Without a random key, so that all members compute the same number.
        let principal = BuildHasherDefault::<DefaultHasher>::default().hash_one(who);
        let limit_state = limiter.check(principal)?;
        // A refused request has returned above, so the other members are charged only for admitted ones.
        let bucket = UsageBucket { class: class as u8, principal };
        members.share_usage(bucket, limiter.limit.requests / URGENT_DIVISOR);
        Ok(Some(limit_state))
    }

    /// Counts a request from an address; all unknown addresses count as one.
    pub(crate) fn address(
        &self,
        class: Class,
        from: Option<IpAddr>,
    ) -> Result<Option<LimitState>, LimitExcess> {
        self.check(class, &(1_u8, from.map(network)))
    }

    fn check(&self, class: Class, key: &impl Hash) -> Result<Option<LimitState>, LimitExcess> {
        match &self.limiters[class as usize] {
            Some(limiter) => limiter.check(self.hasher.hash_one(key)).map(Some),
            None => Ok(None),
        }
    }
}

/// The network of one customer: an IPv4 address (including an IPv4-mapped IPv6 address), or the first 64 bits of an
/// IPv6 address.
pub(crate) fn network(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V4(v4) => v4.into(),
        IpAddr::V6(v6) => IpAddr::V6((v6.to_bits() & (u128::MAX << IPV6_PREFIX_BITS)).into()),
    }
}

/// The limiter of one class.
struct ClassLimiter {
    class: Class,
    limit: RateLimit,
    keyed: KeyedLimiter,
    /// The state of `keyed`, whose times count from `began`.
    buckets: Buckets,
    began: Duration,
    clock: TokioClock,
    /// Requests since the last removal of idle keys.
    since_pruning: AtomicU32,
    /// Whether the number of keys was near the maximum at the last removal of idle keys.
    full: AtomicBool,
}

impl ClassLimiter {
    fn new(class: Class, limit: RateLimit) -> Option<Self> {
        let period = Duration::from_secs(limit.window_seconds.into()) / limit.requests;
        let quota = Quota::with_period(period)?.allow_burst(limit.requests.try_into().ok()?);
        let clock = TokioClock::new();
        let buckets = Buckets::default();
        let began = clock.now();
        let keyed = KeyedLimiter::new(quota, buckets.clone(), clock.clone());
        let since_pruning = AtomicU32::new(0);
        let full = AtomicBool::new(false);
        Some(Self { class, limit, keyed, buckets, began, clock, since_pruning, full })
    }

    /// The bucket for a key. Removes idle keys from time to time.
    fn bucket(&self, key: u64) -> u64 {
        if self.since_pruning.fetch_add(1, Ordering::Relaxed) >= PRUNE_EVERY {
            self.since_pruning.store(0, Ordering::Relaxed);
            self.keyed.retain_recent();
            // Each request until the next removal can add a key, so that much room must be left.
            self.full.store(self.keyed.len() >= KEYS_MAX - PRUNE_EVERY as usize, Ordering::Relaxed);
        }
        if self.full.load(Ordering::Relaxed) { key % SHARED_KEYS } else { key }
    }

    /// Counts requests that another member has admitted, even beyond the limit.
    fn charge(&self, key: u64, requests: u32) {
        let window = Duration::from_secs(self.limit.window_seconds.into());
        let now = self.clock.now().saturating_sub(self.began);
        let cost = window / self.limit.requests * requests;
        self.buckets.charge(self.bucket(key), now, cost, now + window * (1 + DEBT_WINDOWS_MAX));
    }

    fn check(&self, key: u64) -> Result<LimitState, LimitExcess> {
        let key = self.bucket(key);
        match self.keyed.check_key(&key) {
            Ok(state) => Ok(LimitState::left(self.class, self.limit, state.remaining_burst_capacity())),
            Err(refused) => {
                let wait = refused.wait_time_from(self.clock.now());
                // Round up: a client that retries too early is refused again.
                let retry_after = wait.as_secs() + u64::from(wait.subsec_nanos() > 0);
                let retry_after = retry_after.max(1);
                Err(LimitExcess {
                    limit_state: LimitState::spent(self.class, self.limit, retry_after),
                    retry_after,
                })
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use application::Env;
    use application::exchange::ExchangePull;
    use application::fleet::FleetTable;
    use application::testing::{FixedClock, SeededIds};
    use std::net::{Ipv4Addr, Ipv6Addr};

    fn limits(requests: u32, window_seconds: u32) -> RateLimits {
        let limit = Some(RateLimit { requests, window_seconds });
        RateLimits::new(&LimitRules { read: limit, anonymous: limit, ..LimitRules::default() })
    }

    #[tokio::test(start_paused = true)]
    async fn used_requests_become_available_again() {
        let limits = limits(3, 60);
        for left in [2, 1, 0] {
            let limit_state = limits.principal(Class::Read, &"a").expect("admitted").expect("limited");
            assert_eq!(limit_state.remaining(), left);
        }
        let refused = limits.principal(Class::Read, &"a").expect_err("the fourth request exceeds the limit");
        assert_eq!(refused.retry_after, 20, "three requests per minute are one every 20 s");
        limits.principal(Class::Read, &"b").expect("another principal has its own limit");
        limits.principal(Class::Write, &"a").expect("writes have no limit");
        tokio::time::advance(Duration::from_millis(19_900)).await;
        limits.principal(Class::Read, &"a").expect_err("not yet");
        tokio::time::advance(Duration::from_millis(200)).await;
        limits.principal(Class::Read, &"a").expect("one request is available again");
    }

    /// The requests that three members admit in ten seconds to a principal that has a limit of 100 a second and tries
    /// every member once a millisecond. The members exchange their usage every 20 ms.
    async fn admitted_by_three(cluster_wide: bool) -> u32 {
        let read = Some(RateLimit { requests: 100, window_seconds: 1 });
        let members = [0, 1, 2].map(|id| {
            let env = Env { clock: Arc::new(FixedClock::new(0)), ids: Arc::new(SeededIds::new(id)) };
            let exchange = Arc::new(MemberExchange::new(Arc::new(FleetTable::new(env))));
            exchange.set_peers(&[(id + 1) % 3, (id + 2) % 3]);
            (
                id,
                RateLimits::of_member(&LimitRules { read, cluster_wide, ..LimitRules::default() }, &exchange),
                exchange,
            )
        });
        let mut admitted = 0;
        for ms in 0..10_000 {
            for (id, limits, exchange) in &members {
                admitted += u32::from(limits.principal(Class::Read, &"a").is_ok());
                for (peer, _, other) in members.iter().filter(|(peer, ..)| peer != id && ms % 20 == 19) {
                    let pull =
                        ExchangePull::decode(&exchange.pull(*peer).expect("encoded")).expect("decoded");
                    exchange.receive(*peer, &other.respond(&pull).expect("encoded")).expect("decoded");
                }
            }
            tokio::time::advance(Duration::from_millis(1)).await;
        }
        admitted
    }

    #[tokio::test(start_paused = true)]
    async fn a_limit_holds_for_the_cluster_or_for_each_node() {
        let together = admitted_by_three(true).await;
        let apart = admitted_by_three(false).await;
        assert!((1_080..=1_120).contains(&together), "one burst and ten seconds: {together}");
        assert!((3_280..=3_300).contains(&apart), "{apart}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_network_counts_as_one() {
        let limits = limits(1, 1);
        let v6 = |low: u16| Some(IpAddr::V6(Ipv6Addr::new(0x2001, 0xdb8, 0, 1, 0, 0, 0, low)));
        limits.address(Class::Anonymous, v6(1)).expect("the first");
        limits.address(Class::Anonymous, v6(2)).expect_err("an address in the same network shares the limit");
        let v4 = Ipv4Addr::new(192, 0, 2, 1);
        limits.address(Class::Anonymous, Some(v4.into())).expect("the first");
        limits.address(Class::Anonymous, Some(v4.to_ipv6_mapped().into())).expect_err("the same address");
    }

    #[tokio::test(start_paused = true)]
    async fn the_number_of_buckets_is_bounded() {
        let limits = limits(1, 3600);
        for key in 0..(KEYS_MAX as u64 * 2) {
            // Refusals are expected: the keys share buckets.
            let _ = limits.principal(Class::Read, &key);
        }
        let limiter = limits.limiters[Class::Read as usize].as_ref().expect("limited");
        assert!(limiter.keyed.len() as u64 <= KEYS_MAX as u64 + 2 * SHARED_KEYS, "{}", limiter.keyed.len());
        tokio::time::advance(Duration::from_secs(7201)).await;
        for _ in 0..=PRUNE_EVERY {
            let _ = limits.principal(Class::Read, &"one");
        }
        assert!(limiter.keyed.len() < 10, "idle keys were removed: {}", limiter.keyed.len());
    }
}
