//! Bounds the requests in progress. An overloaded node refuses the excess before any work, and its queues stay short.
//!
//! A tenant that sends many requests never gets the last slots, so that other tenants are served at once. A tenant may
//! use up to [`SHARE`] times as many slots as are free. One such tenant gets 80 % of all slots, two get 44 % each.
//!
//! Only some of a tenant's requests run at a time. The rest wait in a queue of this tenant, where they delay no other
//! tenant. Refusals are paced, because clients that retry immediately would otherwise saturate the CPUs.
//!
//! Stale reads have a separate pool of the same size. Without a leader, all other requests wait for an election and
//! would otherwise occupy the slots that stale reads need.

use crate::problem::{Code, Problem};
use domain::{Actor, ProjectName};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, sleep_until, timeout};

/// Maximum number of slots that a tenant may use per free slot.
const SHARE: usize = 4;
/// A tenant may run one concurrent request per this many slots of the node.
const SLOTS_PER_TURN: usize = 8;
/// Maximum time that a request waits for its turn, or for its refusal.
const DELAY_MAX: Duration = Duration::from_secs(4);
/// The time between two refusals of a tenant.
const REFUSAL_INTERVAL: Duration = Duration::from_millis(5);
/// Maximum number of delayed refusals on the node. Further refusals are immediate.
const DELAYED_REFUSALS_MAX: usize = 4096;

/// The unit for counting requests: a project with all its API keys, a user, or a platform API key.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
enum Tenant {
    Project(ProjectName),
    Other(Actor),
}

impl Tenant {
    fn of(actor: &Actor) -> Self {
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
struct Counts {
    tenants: BTreeMap<Tenant, TenantLoad>,
    total: usize,
}

/// The slots of the node.
#[derive(Debug)]
pub(crate) struct RequestSlots {
    /// The number of slots; 0 means unlimited.
    max: usize,
    counts: Arc<Mutex<Counts>>,
    /// The slot counts of stale reads.
    stale: Arc<Mutex<Counts>>,
    delayed_refusals: Semaphore,
}

/// A slot, released on drop.
#[derive(Debug)]
pub(crate) struct RequestSlot {
    tenant: Tenant,
    counts: Arc<Mutex<Counts>>,
    turn: Option<OwnedSemaphorePermit>,
}

impl RequestSlots {
    pub(crate) fn new(max: usize) -> Self {
        Self {
            max,
            counts: Arc::default(),
            stale: Arc::default(),
            delayed_refusals: Semaphore::new(DELAYED_REFUSALS_MAX),
        }
    }

    /// Takes a slot and waits for the request's turn; `None` if there is no limit. Refuses the request if its tenant
    /// has used up its share, or if the wait times out. `accepts_stale`: whether a stale read is allowed.
    pub(crate) async fn take(
        &self,
        actor: &Actor,
        accepts_stale: bool,
    ) -> Result<Option<RequestSlot>, Problem> {
        if self.max == 0 {
            return Ok(None);
        }
        match self.reserve(Tenant::of(actor), if accepts_stale { &self.stale } else { &self.counts }) {
            Ok((mut slot, turns)) => {
                if let Ok(Ok(turn)) = timeout(DELAY_MAX, turns.acquire_owned()).await {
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

    /// A slot and the turns of its tenant, or the time of the refusal.
    fn reserve(
        &self,
        tenant: Tenant,
        all: &Arc<Mutex<Counts>>,
    ) -> Result<(RequestSlot, Arc<Semaphore>), Instant> {
        let now = Instant::now();
        let Counts { tenants, total } = &mut *lock(all);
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
            let refuse_at = own.next_refusal.clamp(now, now + DELAY_MAX);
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

fn lock(counts: &Mutex<Counts>) -> MutexGuard<'_, Counts> {
    counts.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;
    use domain::{ApiKeyId, KeyRef, UserId};

    fn key(project: &str, id: &str) -> Actor {
        let project = Some(ProjectName::parse(project).expect("a name"));
        Actor::ApiKey(KeyRef { project, id: ApiKeyId::parse(id).expect("an id") })
    }

    /// Takes slots until one is refused.
    fn all(slots: &RequestSlots, actor: &Actor) -> Vec<RequestSlot> {
        std::iter::from_fn(|| slots.reserve(Tenant::of(actor), &slots.counts).ok())
            .map(|(slot, _)| slot)
            .collect()
    }

    #[tokio::test(start_paused = true)]
    async fn busy_tenants_leave_slots_for_others() {
        let slots = RequestSlots::new(100);
        let first = all(&slots, &key("a", "k1"));
        assert_eq!(first.len(), 80);
        let refused =
            slots.take(&key("a", "k2"), false).await.expect_err("another API key of the same project");
        assert_eq!((refused.code(), refused.limit()), (Code::Overloaded, "requests"));
        let second = all(&slots, &key("b", "k1"));
        assert_eq!(second.len(), 16);
        let user = Actor::User(UserId::parse("u").expect("an id"));
        assert!(slots.take(&user, false).await.is_ok(), "a few slots are always free");
        drop((first, second));
        assert_eq!(all(&slots, &user).len(), 80, "released slots are free again");
        let counts = lock(&slots.counts);
        assert!(counts.total == 0 && counts.tenants.is_empty(), "{counts:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn the_queue_of_a_tenant_delays_no_other_tenant() {
        let (slots, busy, began) = (RequestSlots::new(SLOTS_PER_TURN), key("a", "k"), Instant::now());
        let running = slots.take(&busy, false).await.expect("the only turn");
        let mut next = Box::pin(slots.take(&busy, false));
        assert!(futures::poll!(&mut next).is_pending());
        slots.take(&key("b", "k"), false).await.expect("another turn");
        drop(running);
        let _running = next.await.expect("the free turn");
        assert_eq!(began.elapsed(), Duration::ZERO);
        slots.take(&busy, false).await.expect_err("no turn in time");
        assert_eq!((began.elapsed(), lock(&slots.counts).total), (DELAY_MAX, 1));
    }

    #[tokio::test(start_paused = true)]
    async fn only_frequent_refusals_are_delayed() {
        let (slots, busy) = (RequestSlots::new(10), key("a", "k"));
        let _used = all(&slots, &busy);
        tokio::time::sleep(REFUSAL_INTERVAL).await;
        for (requests, delay) in [(1, Duration::ZERO), (10, REFUSAL_INTERVAL * 10), (2000, DELAY_MAX)] {
            let began = Instant::now();
            let results = futures::future::join_all((0..requests).map(|_| slots.take(&busy, false))).await;
            assert!(results.iter().all(Result::is_err));
            assert_eq!(began.elapsed(), delay, "{requests} requests");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn without_a_limit_nothing_is_counted() {
        assert!(RequestSlots::new(0).take(&Actor::System, false).await.expect("admitted").is_none());
    }
}
