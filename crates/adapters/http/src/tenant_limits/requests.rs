//! Bounds the requests in progress. An overloaded node refuses excess requests early, so its queues stay short.
//!
//! A request in progress holds a slot. A busy tenant never gets the last slots, so that other tenants need not wait. A
//! tenant's limit is [`FREE_SLOTS_FACTOR`] times the number of free slots. So one busy tenant gets 80 % of all slots,
//! and two get 44 % each.
//!
//! Only some of a tenant's requests run at a time. The rest wait in a queue of this tenant, where they delay no other
//! tenant. Refusals are delayed, so that clients that retry immediately cannot saturate the CPUs.
//!
//! Each of four [pools](SlotPool) has its own slots, so requests that wait for an election or a revision cannot block
//! those that never wait.

use super::Tenant;
use crate::problem::{Code, Problem};
use application::ports::{Consistency, Freshness};
use limiter::{Limiter, LimiterList, LimiterPortion, LimiterRules};
use std::time::Duration;
use tokio::time::sleep_until;

/// A tenant's limit, as a multiple of the number of free slots.
const FREE_SLOTS_FACTOR: usize = 4;
/// A tenant may run `max / SLOTS_PER_TURN` requests at a time.
const SLOTS_PER_TURN: usize = 8;
/// Maximum delay of a refusal.
const DELAY_MAX: Duration = Duration::from_secs(4);
/// The rate at which a tenant gets its refusals.
const REFUSALS_PER_SECOND: u64 = 200;
/// Maximum number of delayed refusals on the node. Further refusals are immediate.
const DELAYED_REFUSALS_MAX: usize = 4096;
/// The minimum number of slots for reports. All instances of a node may report at the same moment, and a refused report
/// only comes again. The additional slots are for waiting: no more reports run than requests of another pool.
const REPORT_SLOTS_MIN: usize = 16_384;

/// A kind of request with its own slots.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum SlotPool {
    /// Changes and linearizable reads, which need a leader.
    Leader,
    /// Stale reads that never wait.
    Stale,
    /// Reads that accept a stale state, but first wait for a leader or a revision.
    StaleAfterWait,
    /// Reports and goodbyes of instances.
    Reports,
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

/// The slots of the node.
#[derive(Debug)]
pub(crate) struct RequestSlots {
    /// For each pool, its slots and the turns of its tenants. Empty without a limit.
    pools: Vec<(Limiter<Tenant>, Limiter<Tenant>)>,
    delayed_refusals: Limiter<Tenant>,
}

/// A slot with its turn, released on drop.
pub(crate) type RequestSlot = [LimiterPortion<Tenant>; 2];

impl RequestSlots {
    /// `max` is the number of requests that each pool may have in progress; 0 means unlimited.
    pub(crate) fn new(max: usize, list: &LimiterList) -> Self {
        let pool = |(name, slots)| {
            let turns = LimiterRules::new(name, max.div_ceil(SLOTS_PER_TURN), max);
            (
                list.add(Limiter::new(LimiterRules::new(name, slots, slots))),
                list.add_queue(Limiter::new(turns)),
            )
        };
        // In the order of the variants of `SlotPool`, which index the pools.
        let sizes = [
            ("requests", max),
            ("stale_requests", max),
            ("waiting_stale_requests", max),
            ("reports", max.max(REPORT_SLOTS_MIN)),
        ];
        let refusals = LimiterRules::new("refusals", DELAYED_REFUSALS_MAX, DELAYED_REFUSALS_MAX);
        Self {
            pools: sizes.into_iter().filter(|_| max > 0).map(pool).collect(),
            delayed_refusals: Limiter::new(LimiterRules { per_second: REFUSALS_PER_SECOND, ..refusals }),
        }
    }

    /// Takes a slot and waits for the request's turn; `None` if there is no limit. Refuses the request if its tenant
    /// has used up its share, or if its deadline passes.
    pub(crate) async fn take(&self, tenant: &Tenant, pool: SlotPool) -> Result<Option<RequestSlot>, Problem> {
        let Some((_, turns)) = self.pools.get(pool as usize) else { return Ok(None) };

        if let Some(slot) = self.slot(tenant, pool) {
            if let Ok(turn) = turns.take(tenant, 1).await {
                return Ok(Some([slot, turn]));
            }
        } else if let Ok(delayed) = self.delayed_refusals.try_take(tenant, 1) {
            // The delay slows down clients that retry at once. It ends by the deadline, so that the client gets this
            // refusal and not a timeout.
            sleep_until(delayed.charge_within(1, DELAY_MAX).min(limiter::deadline())).await;
        }

        let pool = turns.load().name;
        let detail = format!(
            "this node has too many requests in progress, or your project has used its share of them (pool `{pool}`); \
             try again later, or use another node"
        );
        Err(Problem::new(Code::Overloaded, detail).with("limit", "requests"))
    }

    fn slot(&self, tenant: &Tenant, pool: SlotPool) -> Option<LimiterPortion<Tenant>> {
        let (slots, _) = self.pools.get(pool as usize)?;
        slots.try_take_within(tenant, 1, |free| FREE_SLOTS_FACTOR * free).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt as _;
    use futures::future::join_all;
    use tokio::time::Instant;

    fn slots(max: usize) -> RequestSlots {
        RequestSlots::new(max, &LimiterList::default())
    }

    /// Takes all slots that the tenant gets, without turns.
    fn all(slots: &RequestSlots, tenant: &str) -> Vec<LimiterPortion<Tenant>> {
        std::iter::from_fn(|| slots.slot(&Tenant::named(tenant), SlotPool::Leader)).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn busy_tenants_leave_slots_for_others() {
        let slots = slots(100);
        let held = [all(&slots, "a"), all(&slots, "b"), all(&slots, "c")];
        assert_eq!(held.each_ref().map(Vec::len), [80, 16, 4]);
        let refused = slots.take(&Tenant::named("d"), SlotPool::Leader).await.expect_err("no slot");
        assert_eq!((refused.code(), refused.limit()), (Code::Overloaded, "requests"));
        assert!(
            slots.take(&Tenant::named("a"), SlotPool::Stale).await.is_ok(),
            "each pool has its own slots"
        );
        drop(held);
        assert_eq!(all(&slots, "b").len(), 80);
    }

    #[tokio::test(start_paused = true)]
    async fn the_queue_of_a_tenant_delays_no_other_tenant_and_ends_at_the_deadline() {
        let slots = slots(8);
        let busy = Tenant::named("a");
        let deadline = Instant::now() + Duration::from_secs(1);
        let times = limiter::RequestTimes::new(Duration::from_secs(1), Duration::from_secs(1));
        let _running = slots.take(&busy, SlotPool::Leader).await.expect("a turn");
        let mut queued = Box::pin(limiter::with_deadline(Some(times), slots.take(&busy, SlotPool::Leader)));
        assert!(queued.as_mut().now_or_never().is_none());
        assert!(
            slots.take(&Tenant::named("b"), SlotPool::Leader).now_or_never().is_some_and(|slot| slot.is_ok())
        );
        assert_eq!((queued.await.is_err(), Instant::now()), (true, deadline));
    }

    #[tokio::test(start_paused = true)]
    async fn the_load_of_a_pool_includes_the_queues_of_its_tenants() {
        let list = LimiterList::default();
        let busy = Tenant::named("a");
        let slots = RequestSlots::new(8, &list);
        let _running = slots.take(&busy, SlotPool::Stale).await.expect("a turn");
        let mut queued = Box::pin(slots.take(&busy, SlotPool::Stale));
        assert!(queued.as_mut().now_or_never().is_none());
        let loads: Vec<_> =
            list.loads().iter().map(|load| (load.name, load.used, load.max, load.waiting)).collect();
        assert_eq!(loads[..2], [("requests", 0, Some(8), 0), ("stale_requests", 2, Some(8), 1)]);
        let refused = queued.await.expect_err("no turn");
        assert!(format!("{refused:?}").contains("pool `stale_requests`"), "{refused:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn only_frequent_refusals_are_delayed() {
        let slots = slots(10);
        let busy = Tenant::named("a");
        let began = Instant::now();
        let _held = all(&slots, "a");
        let refuse =
            async || slots.take(&busy, SlotPool::Leader).await.err().map(|_| began.elapsed().as_millis());
        let delays = join_all((0..1000).map(|_| refuse())).await;
        assert_eq!(
            (delays[0], delays[1], delays[200], delays[999]),
            (Some(0), Some(5), Some(1000), Some(4000))
        );
    }

    #[tokio::test(start_paused = true)]
    async fn the_reports_of_a_whole_fleet_wait_and_take_no_slot_of_its_reads() {
        let slots = slots(256);
        let fleet = Tenant::named("a");
        let waiting: Vec<_> = std::iter::from_fn(|| slots.slot(&fleet, SlotPool::Reports)).collect();
        assert_eq!(waiting.len(), 13_108);
        assert!(slots.take(&fleet, SlotPool::Stale).await.is_ok());
        assert!(slots.take(&Tenant::named("b"), SlotPool::Reports).await.is_ok());
    }

    #[tokio::test(start_paused = true)]
    async fn no_more_reports_run_than_the_limit_allows() {
        let slots = slots(1);
        let other = Tenant::named("b");
        let running = slots.take(&Tenant::named("a"), SlotPool::Reports).await.expect("a turn");
        let mut queued = Box::pin(slots.take(&other, SlotPool::Reports));
        assert!(queued.as_mut().now_or_never().is_none());
        drop(running);
        assert!(queued.await.is_ok());
    }

    #[test]
    fn reads_that_may_wait_are_not_in_the_pool_of_stale_reads() {
        for (query, pool) in [
            ("", SlotPool::Leader),
            ("min_revision=3", SlotPool::Leader),
            ("prefix=a&consistency=stale", SlotPool::Stale),
            ("consistency=stale&min_revision=3", SlotPool::StaleAfterWait),
            ("consistency=linearizable-or-stale", SlotPool::StaleAfterWait),
        ] {
            assert_eq!(SlotPool::of_query(query), pool, "{query}");
        }
        let waits = Freshness { min_revision: Some(domain::Revision(3)), ..Freshness::STALE };
        let pools = [Freshness::LINEARIZABLE, Freshness::STALE, waits].map(SlotPool::of);
        assert_eq!(pools, [SlotPool::Leader, SlotPool::Stale, SlotPool::StaleAfterWait]);
    }

    #[tokio::test]
    async fn without_a_limit_nothing_is_counted() {
        assert!(matches!(slots(0).take(&Tenant::Anonymous, SlotPool::Leader).await, Ok(None)));
    }
}
