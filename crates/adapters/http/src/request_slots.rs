//! Bounds the requests in progress. An overloaded node refuses excess requests early, so its queues stay short.
//!
//! A request in progress holds a slot. A busy tenant never gets the last slots, so that other tenants need not wait. A
//! tenant's limit is [`SHARE`] times the number of free slots. So one busy tenant gets 80 % of all slots, and two get
//! 44 % each.
//!
//! Only some of a tenant's requests run at a time. The rest wait in a queue of this tenant, where they delay no other
//! tenant. Refusals are delayed, so that clients that retry immediately cannot saturate the CPUs.
//!
//! Each of three [pools](SlotPool) has its own slots, so requests that wait for an election or a revision cannot block
//! those that never wait.

use crate::problem::{Code, Problem};
use application::ports::{Consistency, Freshness};
use domain::{Actor, ProjectName};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, sleep_until, timeout};

/// A tenant's limit, as a multiple of the number of free slots.
const SHARE: usize = 4;
/// A tenant may run `max / SLOTS_PER_TURN` requests at a time.
const SLOTS_PER_TURN: usize = 8;
/// Maximum wait for a turn, and maximum delay of a refusal. Capped at half of the request timeout.
const DELAY_MAX: Duration = Duration::from_secs(4);
/// The time between two refusals of a tenant.
const REFUSAL_INTERVAL: Duration = Duration::from_millis(5);
/// Maximum number of delayed refusals on the node. Further refusals are immediate.
const DELAYED_REFUSALS_MAX: usize = 4096;

/// A kind of request with its own slots.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum SlotPool {
    /// Changes and linearizable reads, which need a leader.
    Leader,
    /// Stale reads that never wait.
    Stale,
    /// Reads that accept a stale state, but first wait for a leader or a revision.
    StaleAfterWait,
}

impl SlotPool {
    pub(crate) fn of(freshness: Freshness) -> Self {
        match freshness.consistency {
            Consistency::Linearizable => Self::Leader,
            _ if freshness == Freshness::STALE => Self::Stale,
            _ => Self::StaleAfterWait,
        }
    }

    /// The pool of a request with this query. Invalid values are refused later.
    pub(crate) fn of_query(query: &str) -> Self {
        let has = |start| query.split('&').any(|pair| pair.starts_with(start));
        match (has("consistency=stale"), has("min_revision=")) {
            (true, false) => Self::Stale,
            (true, true) => Self::StaleAfterWait,
            _ if has("consistency=linearizable-or-stale") => Self::StaleAfterWait,
            _ => Self::Leader,
        }
    }
}

/// The unit for counting requests: a project with all its API keys, a user, or a platform API key.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) enum Tenant {
    Project(ProjectName),
    Other(Actor),
}

impl Tenant {
    pub(crate) fn of(actor: &Actor) -> Self {
        match actor {
            Actor::ApiKey(key) => match &key.project {
                Some(project) => Self::Project(project.clone()),
                None => Self::Other(actor.clone()),
            },
            Actor::User(_) | Actor::System => Self::Other(actor.clone()),
        }
    }
}

/// A tenant with at least one slot.
#[derive(Debug)]
struct TenantLoad {
    slots: usize,
    turns: Arc<Semaphore>,
    next_refusal: Instant,
}

#[derive(Debug, Default)]
struct SlotCounts {
    tenants: BTreeMap<Tenant, TenantLoad>,
    total: usize,
}

/// The slots of the node.
#[derive(Debug)]
pub(crate) struct RequestSlots {
    /// The number of slots; 0 means unlimited.
    max: usize,
    delay_max: Duration,
    pools: [Arc<Mutex<SlotCounts>>; 3],
    delayed_refusals: Semaphore,
}

/// A slot, released on drop.
#[derive(Debug)]
pub(crate) struct RequestSlot {
    tenant: Tenant,
    counts: Arc<Mutex<SlotCounts>>,
    turn: Option<OwnedSemaphorePermit>,
}

impl RequestSlots {
    pub(crate) fn new(max: usize, request_timeout: Duration) -> Self {
        Self {
            max,
            // Stay below the request timeout. Otherwise a change that only waited here would end as `outcome_unknown`.
            delay_max: DELAY_MAX.min(request_timeout / 2),
            pools: Default::default(),
            delayed_refusals: Semaphore::new(DELAYED_REFUSALS_MAX),
        }
    }

    /// Takes a slot and waits for the request's turn; `None` if there is no limit. Refuses the request if its tenant
    /// has used up its share, or if the wait times out.
    pub(crate) async fn take(&self, actor: &Actor, pool: SlotPool) -> Result<Option<RequestSlot>, Problem> {
        if self.max == 0 {
            return Ok(None);
        }
        match self.reserve(Tenant::of(actor), pool) {
            Ok((mut slot, turns)) => {
                if let Ok(Ok(turn)) = timeout(self.delay_max, turns.acquire_owned()).await {
                    slot.turn = Some(turn);
                    return Ok(Some(slot));
                }
            }
            Err(refuse_at) => {
                if let Ok(_delayed) = self.delayed_refusals.try_acquire() {
                    sleep_until(refuse_at).await;
                }
            }
        }
        let detail = "this node has too many requests in progress; try again later, or use another node";
        Err(Problem::new(Code::Overloaded, detail).with("limit", "requests"))
    }

    /// A slot and its tenant's concurrency semaphore, or the time at which to refuse.
    fn reserve(&self, tenant: Tenant, pool: SlotPool) -> Result<(RequestSlot, Arc<Semaphore>), Instant> {
        let (now, all) = (Instant::now(), &self.pools[pool as usize]);
        let SlotCounts { tenants, total } = &mut *lock(all);
        let share = SHARE * self.max.saturating_sub(*total);
        if share == 0 && !tenants.contains_key(&tenant) {
            return Err(now);
        }
        let own = tenants.entry(tenant.clone()).or_insert_with(|| TenantLoad {
            slots: 0,
            turns: Arc::new(Semaphore::new(self.max.div_ceil(SLOTS_PER_TURN))),
            next_refusal: now,
        });
        if own.slots >= share {
            let refuse_at = own.next_refusal.clamp(now, now + self.delay_max);
            own.next_refusal = refuse_at + REFUSAL_INTERVAL;
            return Err(refuse_at);
        }
        own.slots += 1;
        *total += 1;
        Ok((RequestSlot { tenant, counts: all.clone(), turn: None }, own.turns.clone()))
    }
}

impl Drop for RequestSlot {
    fn drop(&mut self) {
        let mut counts = lock(&self.counts);
        counts.total -= 1;
        match counts.tenants.get_mut(&self.tenant) {
            Some(own) if own.slots > 1 => own.slots -= 1,
            _ => {
                counts.tenants.remove(&self.tenant);
            }
        }
    }
}

fn lock(counts: &Mutex<SlotCounts>) -> MutexGuard<'_, SlotCounts> {
    counts.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;
    use domain::{ApiKeyId, KeyRef, UserId};

    const TIMEOUT: Duration = Duration::from_secs(10);

    fn key(project: &str, id: &str) -> Actor {
        let project = Some(ProjectName::parse(project).expect("a name"));
        Actor::ApiKey(KeyRef { project, id: ApiKeyId::parse(id).expect("an id") })
    }

    /// Takes slots until one is refused.
    fn all(slots: &RequestSlots, actor: &Actor) -> Vec<RequestSlot> {
        std::iter::from_fn(|| slots.reserve(Tenant::of(actor), SlotPool::Leader).ok())
            .map(|(slot, _)| slot)
            .collect()
    }

    #[tokio::test(start_paused = true)]
    async fn busy_tenants_leave_slots_for_others() {
        let slots = RequestSlots::new(100, TIMEOUT);
        let first = all(&slots, &key("a", "k1"));
        assert_eq!(first.len(), 80);
        let refused = slots
            .take(&key("a", "k2"), SlotPool::Leader)
            .await
            .expect_err("another API key of the same project");
        assert_eq!((refused.code(), refused.limit()), (Code::Overloaded, "requests"));
        let second = all(&slots, &key("b", "k1"));
        assert_eq!(second.len(), 16);
        let user = Actor::User(UserId::parse("u").expect("an id"));
        assert!(slots.take(&user, SlotPool::Leader).await.is_ok(), "a few slots are always free");
        drop((first, second));
        assert_eq!(all(&slots, &user).len(), 80, "released slots are free again");
        let counts = lock(&slots.pools[0]);
        assert!(counts.total == 0 && counts.tenants.is_empty(), "{counts:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn the_queue_of_a_tenant_delays_no_other_tenant() {
        let (slots, busy, began) =
            (RequestSlots::new(SLOTS_PER_TURN, TIMEOUT), key("a", "k"), Instant::now());
        let running = slots.take(&busy, SlotPool::Leader).await.expect("the only turn");
        let mut next = Box::pin(slots.take(&busy, SlotPool::Leader));
        assert!(futures::poll!(&mut next).is_pending());
        slots.take(&key("b", "k"), SlotPool::Leader).await.expect("another turn");
        drop(running);
        let _running = next.await.expect("the free turn");
        assert_eq!(began.elapsed(), Duration::ZERO);
        slots.take(&busy, SlotPool::Leader).await.expect_err("no turn in time");
        assert_eq!((began.elapsed(), lock(&slots.pools[0]).total), (DELAY_MAX, 1));
    }

    #[tokio::test(start_paused = true)]
    async fn only_frequent_refusals_are_delayed() {
        let (slots, busy) = (RequestSlots::new(10, TIMEOUT), key("a", "k"));
        let _used = all(&slots, &busy);
        tokio::time::sleep(REFUSAL_INTERVAL).await;
        for (requests, delay) in [(1, Duration::ZERO), (10, REFUSAL_INTERVAL * 10), (2000, DELAY_MAX)] {
            let began = Instant::now();
            let results =
                futures::future::join_all((0..requests).map(|_| slots.take(&busy, SlotPool::Leader))).await;
            assert!(results.iter().all(Result::is_err));
            assert_eq!(began.elapsed(), delay, "{requests} requests");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_request_is_refused_before_its_timeout() {
        let (timeout, busy, began) = (Duration::from_secs(1), key("a", "k"), Instant::now());
        let slots = RequestSlots::new(SLOTS_PER_TURN, timeout);
        let _running = slots.take(&busy, SlotPool::Leader).await.expect("the only turn");
        let results = futures::future::join_all((0..1000).map(|_| slots.take(&busy, SlotPool::Leader))).await;
        assert!(results.iter().all(Result::is_err) && began.elapsed() < timeout);
    }

    #[test]
    fn reads_that_may_wait_are_not_in_the_pool_of_stale_reads() {
        for (query, pool) in [
            ("", SlotPool::Leader),
            ("consistency=linearizable&min_revision=9", SlotPool::Leader),
            ("limit=1&consistency=stale", SlotPool::Stale),
            ("min_revision=9&consistency=stale", SlotPool::StaleAfterWait),
            ("consistency=linearizable-or-stale", SlotPool::StaleAfterWait),
        ] {
            assert_eq!(SlotPool::of_query(query), pool, "{query}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn without_a_limit_nothing_is_counted() {
        assert!(
            RequestSlots::new(0, TIMEOUT)
                .take(&Actor::System, SlotPool::Leader)
                .await
                .expect("admitted")
                .is_none()
        );
    }
}
