//! The limiter, and the portions that it grants.

use crate::ordered_lock::OrderedLock;
use crate::{arrival, deadline};
use parking_lot::{Mutex, MutexGuard};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep_until, timeout_at};

/// Keys that only remember their rate are removed once there are this many keys, or twice as many as last time.
const SWEPT_KEYS_MIN: usize = 64;

/// The limits of a [`Limiter`], in the unit of its amounts. An amount above a limit is granted if nothing else is.
#[derive(Clone, Copy, Debug)]
pub struct LimiterRules {
    /// The name in refusals and metrics.
    pub name: &'static str,
    pub key_max: usize,
    pub node_max: usize,
    /// The units that a key may [charge](LimiterPortion::charge) in a second; 0 means unlimited.
    pub per_second: u64,
    /// An idle key may at once charge as much as its rate allows in this time.
    pub burst: Duration,
}

impl LimiterRules {
    pub const UNLIMITED: usize = usize::MAX;

    /// Limits without a rate.
    pub const fn new(name: &'static str, key_max: usize, node_max: usize) -> Self {
        Self { name, key_max, node_max, per_second: 0, burst: Duration::ZERO }
    }
}

/// A limit was reached.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct LimiterRefusal {
    pub name: &'static str,
    /// Whether it is the limit of the node; otherwise it is that of the key.
    pub is_of_node: bool,
    pub max: usize,
}

/// How much of a limiter is in use.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct LimiterLoad {
    pub name: &'static str,
    pub used: usize,
    /// `None` if only keys have a limit.
    pub max: Option<usize>,
    pub waiting: usize,
}

/// A limiter. Waiters of one key are served in the order of their [`arrival()`], and only the first of each key waits
/// for the node. So a key waits behind at most one request of each other key. Clones share the counts.
#[derive(Clone, Debug)]
pub struct Limiter<K>(Arc<LimiterState<K>>);

#[derive(Debug)]
struct LimiterState<K> {
    rules: LimiterRules,
    counts: Mutex<LimiterCounts<K>>,
    line: WaitingLine,
}

#[derive(Debug)]
struct LimiterCounts<K> {
    keys: BTreeMap<K, KeyLoad>,
    used: usize,
    /// The waiters of all keys.
    waiting: usize,
    /// The waiters that have their key's portion, and wait for the node.
    waiting_for_node: usize,
    sweep_at: usize,
}

#[derive(Debug, Default)]
struct KeyLoad {
    used: usize,
    /// The portions of this key, granted or not.
    portions: usize,
    waiting: usize,
    /// The time at which the rate has covered all charges.
    covered: Option<Instant>,
    /// Made for the first waiter.
    line: Option<Arc<WaitingLine>>,
}

#[derive(Debug, Default)]
struct WaitingLine {
    /// Held by the first waiter.
    first: OrderedLock,
    freed: Notify,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum PortionStage {
    WaitsForKey,
    WaitsForNode,
    Granted,
}

/// An amount that is in use until this value is dropped.
#[derive(Debug)]
pub struct LimiterPortion<K: Ord> {
    limiter: Arc<LimiterState<K>>,
    key: K,
    amount: usize,
    stage: PortionStage,
}

fn fits(used: usize, amount: usize, max: usize) -> bool {
    max > 0 && (used == 0 || used.saturating_add(amount) <= max)
}

impl<K> LimiterState<K> {
    fn counts(&self) -> MutexGuard<'_, LimiterCounts<K>> {
        self.counts.lock()
    }

    fn refusal(&self, is_of_node: bool, key_max: usize) -> LimiterRefusal {
        LimiterRefusal {
            name: self.rules.name,
            is_of_node,
            max: if is_of_node { self.rules.node_max } else { key_max },
        }
    }

    /// When the rate allows the next work of a key; `None` if it does now.
    fn start(&self, load: &KeyLoad) -> Option<Instant> {
        load.covered?.checked_sub(self.rules.burst).filter(|start| *start > Instant::now())
    }
}

impl<K: Clone + Ord> Limiter<K> {
    pub fn new(rules: LimiterRules) -> Self {
        let counts = LimiterCounts {
            keys: BTreeMap::new(),
            used: 0,
            waiting: 0,
            waiting_for_node: 0,
            sweep_at: SWEPT_KEYS_MIN,
        };
        Self(Arc::new(LimiterState { rules, counts: Mutex::new(counts), line: WaitingLine::default() }))
    }

    pub fn load(&self) -> LimiterLoad {
        let counts = self.0.counts();
        let LimiterRules { name, node_max, .. } = self.0.rules;
        let max = (node_max != LimiterRules::UNLIMITED).then_some(node_max);
        LimiterLoad { name, used: counts.used, max, waiting: counts.waiting }
    }

    /// Takes an amount now, or refuses. Ignores the rate.
    pub fn try_take(&self, key: &K, amount: usize) -> Result<LimiterPortion<K>, LimiterRefusal> {
        self.try_take_within(key, amount, |_| self.0.rules.key_max)
    }

    /// As [`Self::try_take`], with another limit for the key. `key_max` is given the amount that is free on the node.
    pub fn try_take_within(
        &self,
        key: &K,
        amount: usize,
        key_max: impl FnOnce(usize) -> usize,
    ) -> Result<LimiterPortion<K>, LimiterRefusal> {
        let mut counts = self.0.counts();
        let node_max = self.0.rules.node_max;
        let key_max = key_max(node_max.saturating_sub(counts.used));
        if !fits(counts.keys.get(key).map_or(0, |load| load.used), amount, key_max) {
            return Err(self.0.refusal(false, key_max));
        }
        if !fits(counts.used, amount, node_max) {
            return Err(self.0.refusal(true, key_max));
        }
        Ok(self.enter(&mut counts, key, amount, PortionStage::Granted))
    }

    /// Takes an amount whatever the limits, for something that can no longer be refused.
    pub fn force(&self, key: &K, amount: usize) -> LimiterPortion<K> {
        self.enter(&mut self.0.counts(), key, amount, PortionStage::Granted)
    }

    /// Waits for the key's earlier waiters, its limit, its rate, and then for the node. Refuses at the [`deadline()`], or
    /// as soon as the rate is known to miss it. Poll the future until it ends, or drop it: others wait behind it.
    pub async fn take(&self, key: &K, amount: usize) -> Result<LimiterPortion<K>, LimiterRefusal> {
        let LimiterRules { key_max, node_max, .. } = self.0.rules;
        let mut portion = {
            let mut counts = self.0.counts();
            let is_ready = |load: &KeyLoad| {
                load.waiting == 0 && fits(load.used, amount, key_max) && self.0.start(load).is_none()
            };
            if counts.waiting_for_node == 0
                && fits(counts.used, amount, node_max)
                && is_ready(counts.keys.get(key).unwrap_or(&KeyLoad::default()))
            {
                return Ok(self.enter(&mut counts, key, amount, PortionStage::Granted));
            }
            self.enter(&mut counts, key, amount, PortionStage::WaitsForKey)
        };
        let until = deadline();
        // Boxed, so that requests that do not wait have a small future.
        let _ = timeout_at(until, Box::pin(portion.wait(until))).await;
        match portion.stage {
            PortionStage::Granted => Ok(portion),
            stage => Err(self.0.refusal(stage == PortionStage::WaitsForNode, key_max)),
        }
    }

    fn enter(
        &self,
        counts: &mut LimiterCounts<K>,
        key: &K,
        amount: usize,
        stage: PortionStage,
    ) -> LimiterPortion<K> {
        if counts.keys.len() >= counts.sweep_at {
            let now = Instant::now();
            counts.keys.retain(|_, load| load.portions > 0 || load.covered.is_some_and(|at| at > now));
            counts.sweep_at = SWEPT_KEYS_MIN.max(counts.keys.len() * 2);
        }
        let load = counts.keys.entry(key.clone()).or_default();
        load.portions += 1;
        if stage == PortionStage::Granted {
            load.used += amount;
            counts.used += amount;
        } else {
            load.waiting += 1;
            counts.waiting += 1;
        }
        LimiterPortion { limiter: self.0.clone(), key: key.clone(), amount, stage }
    }

    #[cfg(test)]
    pub(crate) fn keys(&self) -> usize {
        self.0.counts().keys.len()
    }
}

impl<K: Ord> LimiterCounts<K> {
    fn of(&mut self, key: &K) -> &mut KeyLoad {
        self.keys.get_mut(key).expect("a key with a portion has a load")
    }
}

impl<K: Ord> LimiterPortion<K> {
    /// Counts units against the rate of the key. Later portions wait until the rate has covered them.
    pub fn charge(&self, units: usize) {
        self.charge_within(units, Duration::MAX);
    }

    /// As [`Self::charge`], but first forgives the key's debt beyond `debt_max`. Returns when that debt is covered.
    pub fn charge_within(&self, units: usize, debt_max: Duration) -> Instant {
        let cost = (units as u64).saturating_mul(1_000_000).checked_div(self.limiter.rules.per_second);
        let now = Instant::now();
        let mut counts = self.limiter.counts();
        let load = counts.of(&self.key);
        let start = now + load.covered.map_or(Duration::ZERO, |at| at.duration_since(now)).min(debt_max);
        load.covered = cost.map(|cost| start + Duration::from_micros(cost));
        start
    }

    /// Gives back all but `amount`.
    pub fn shrink(&mut self, amount: usize) {
        let limiter = self.limiter.clone();
        let amount = amount.min(self.amount);
        self.give_back(&mut limiter.counts(), self.amount - amount);
        self.amount = amount;
    }

    fn give_back(&self, counts: &mut LimiterCounts<K>, amount: usize) {
        if self.stage == PortionStage::Granted {
            counts.used -= amount;
            if counts.waiting_for_node > 0 {
                self.limiter.line.freed.notify_one();
            }
        }
        let load = counts.of(&self.key);
        load.used -= amount;
        if let Some(line) = &load.line {
            line.freed.notify_one();
        }
    }

    async fn wait(&mut self, until: Instant) {
        let limiter = self.limiter.clone();
        let line = limiter.counts().of(&self.key).line.get_or_insert_default().clone();
        let _first_of_key = line.first.lock(arrival()).await;
        loop {
            let start = limiter.start(limiter.counts().of(&self.key));
            match start {
                Some(start) if start > until => return,
                Some(start) => sleep_until(start).await,
                None if self.take_of_key() => break,
                None => line.freed.notified().await,
            }
        }
        let _first_of_node = limiter.line.first.lock(Instant::now()).await;
        while !self.take_of_node() {
            limiter.line.freed.notified().await;
        }
    }

    fn take_of_key(&mut self) -> bool {
        let mut counts = self.limiter.counts();
        let load = counts.of(&self.key);
        // An earlier portion may have been charged, and dropped, since the caller looked at the rate.
        let is_free =
            fits(load.used, self.amount, self.limiter.rules.key_max) && self.limiter.start(load).is_none();
        if is_free {
            load.used += self.amount;
            counts.waiting_for_node += 1;
            self.stage = PortionStage::WaitsForNode;
        }
        is_free
    }

    fn take_of_node(&mut self) -> bool {
        let mut counts = self.limiter.counts();
        let is_free = fits(counts.used, self.amount, self.limiter.rules.node_max);
        if is_free {
            counts.of(&self.key).waiting -= 1;
            counts.used += self.amount;
            counts.waiting -= 1;
            counts.waiting_for_node -= 1;
            self.stage = PortionStage::Granted;
        }
        is_free
    }
}

impl<K: Ord> Drop for LimiterPortion<K> {
    fn drop(&mut self) {
        let mut counts = self.limiter.counts();
        if self.stage != PortionStage::WaitsForKey {
            self.give_back(&mut counts, self.amount);
        }
        let waited = usize::from(self.stage != PortionStage::Granted);
        counts.waiting -= waited;
        counts.waiting_for_node -= usize::from(self.stage == PortionStage::WaitsForNode);
        let load = counts.of(&self.key);
        load.waiting -= waited;
        load.portions -= 1;
        if load.portions == 0 && load.covered.is_none_or(|at| at <= Instant::now()) {
            counts.keys.remove(&self.key);
        }
    }
}
