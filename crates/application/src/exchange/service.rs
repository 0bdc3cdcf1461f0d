//! One node's side of the exchange. Each node pulls from each other member in a loop: it sends its cursor, and the peer
//! responds with what has changed since. Locks are taken in this order: peers, rows, then notes, usage or
//! refusals. Subscribers are called without these locks, and must not call the exchange.

use super::limited::{LimitedReport, LimitedTable};
use super::messages::{ExchangeNews, ExchangePull};
use super::notes::{NOTE_BYTES_MAX, RolloutNotes};
use super::usage::{UsageBucket, UsageLog};
use crate::debug::debug_by_name;
use crate::fleet::{FleetPeer, FleetTable, PullCursor, locked};
use domain::{Actor, ChangeRequestId, Timestamp};
use parking_lot::Mutex;
use rollout_rules::SteadyTime;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Maximum number of lost members that one pull names.
const LOST_MAX: usize = 16;

type UsageSubscriber = Box<dyn Fn(UsageBucket, u32) + Send>;

pub struct MemberExchange {
    table: Arc<FleetTable>,
    notes: Mutex<RolloutNotes>,
    usage: Mutex<UsageLog>,
    limited: Mutex<LimitedTable>,
    usage_subscribers: Mutex<Vec<UsageSubscriber>>,
    has_peers: AtomicBool,
}

debug_by_name!(MemberExchange);

/// When a pull should get its response.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum PullReadiness {
    Now,
    /// Somebody may wait for the changes, but many more are likely to follow.
    Shortly,
    /// There are changes that can wait for a second.
    Soon,
    /// There are no changes.
    Idle,
}

impl MemberExchange {
    pub fn new(table: Arc<FleetTable>) -> Self {
        Self {
            table,
            notes: Mutex::default(),
            usage: Mutex::default(),
            limited: Mutex::default(),
            usage_subscribers: Mutex::default(),
            has_peers: AtomicBool::new(false),
        }
    }

    /// Publishes the leader's note on the progress of a rollout. It is dropped after 10 seconds, unless it is published
    /// again. A note of more than 64 KiB is ignored.
    pub fn publish(&self, id: &ChangeRequestId, note: Arc<str>) {
        if note.len() > NOTE_BYTES_MAX {
            tracing::warn!(bytes = note.len(), "the progress of a rollout is too large to publish");
            return;
        }
        // A peer has one cursor for instances and notes, so they share their positions.
        let mut rows = locked(&self.table.rows);
        if locked(&self.notes).publish(id, note, self.table.now(), || rows.next_position()) {
            rows.urgent = rows.position;
            drop(rows);
            self.table.wake();
        }
    }

    /// The newest note on a rollout that any node has published.
    pub fn note(&self, id: &ChangeRequestId) -> Option<Arc<str>> {
        locked(&self.notes).get(id, self.table.now())
    }

    /// Tells the other members of one request under a rate limit: within a second, or at once when the bucket has
    /// `urgent_at` requests that they do not know.
    pub fn share_usage(&self, bucket: UsageBucket, urgent_at: u32) {
        if self.has_peers.load(Ordering::Relaxed)
            && locked(&self.usage).count(bucket, urgent_at, || self.table.now())
        {
            self.table.wake();
        }
    }

    pub(crate) fn count_refusal(&self, actor: &Actor, limit: &str, now: Timestamp) {
        locked(&self.limited).own.count(actor, limit, now);
    }

    pub(crate) fn limited(&self, now: Timestamp) -> LimitedReport {
        let peers = locked(&self.table.peers);
        let limited = locked(&self.limited);
        let silent = peers.iter().filter(|(id, peer)| !peer.is_heard || !limited.peers.contains_key(*id));
        LimitedReport { principals: limited.sums(now), unreported_members: silent.count() }
    }

    /// Subscribes to the numbers of requests that other members have admitted.
    pub fn on_usage(&self, subscriber: impl Fn(UsageBucket, u32) + Send + 'static) {
        locked(&self.usage_subscribers).push(Box::new(subscriber));
    }

    /// Subscribes to the moments at which a waiting pull may have become [`PullReadiness::Now`].
    pub fn on_urgency(&self, subscriber: impl Fn() + Send + 'static) {
        locked(&self.table.subscribers).push(Box::new(subscriber));
    }

    /// Sets the node ids of the other members.
    pub fn set_peers(&self, ids: &[u64]) {
        let mut peers = locked(&self.table.peers);
        let removed: Vec<_> = peers.keys().copied().filter(|id| !ids.contains(id)).collect();
        for id in removed {
            lose_peer(&mut peers, id);
            peers.remove(&id);
        }
        locked(&self.limited).peers.retain(|id, _| ids.contains(id));
        for id in ids {
            peers.entry(*id).or_default();
        }
        self.has_peers.store(!ids.is_empty(), Ordering::Relaxed);
    }

    /// The next pull from a peer, encoded.
    pub fn pull(&self, peer: u64) -> Result<Vec<u8>, serde_json::Error> {
        let mut peers = locked(&self.table.peers);
        let relay = peers.iter().any(|(id, other)| *id != peer && !other.is_heard);
        let pull = peers.get_mut(&peer).map_or_else(ExchangePull::default, |own| {
            own.lost_in_pull = own.lost.len();
            ExchangePull {
                cursor: own.cursor,
                origin: self.table.origin(),
                wanted: own.wanted.clone(),
                relay,
                differences: true,
                lost: own.lost.clone(),
                refusals: locked(&self.limited).peers.get(&peer).map_or(0, |counts| counts.edition),
            }
        });
        serde_json::to_vec(&pull)
    }

    /// Records that a pull has failed.
    pub fn pull_failed(&self, peer: u64) {
        lose_peer(&mut locked(&self.table.peers), peer);
    }

    pub fn readiness(&self, pull: &ExchangePull) -> PullReadiness {
        let cursor = pull.cursor;
        if cursor.origin != self.table.origin()
            || cursor.complete < cursor.position
            || !pull.wanted.is_empty()
            || !pull.lost.is_empty()
        {
            return PullReadiness::Now;
        }

        let has_refusals = self.has_refusals_for(pull);
        let rows = locked(&self.table.rows);
        let usage = locked(&self.usage);
        if rows.urgent > cursor.position || usage.urgent > cursor.usage {
            PullReadiness::Now
        } else if rows.awaited > cursor.position {
            PullReadiness::Shortly
        } else if rows.position > cursor.position || usage.has_news(cursor.usage) || has_refusals {
            PullReadiness::Soon
        } else {
            PullReadiness::Idle
        }
    }

    fn has_refusals_for(&self, pull: &ExchangePull) -> bool {
        let is_new = pull.cursor.origin != self.table.origin();
        is_new || pull.refusals != locked(&self.limited).own.edition
    }

    /// The response to a pull, encoded.
    pub fn respond(&self, pull: &ExchangePull) -> Result<Vec<u8>, serde_json::Error> {
        let origin = self.table.origin();
        let now = self.table.now();
        // The positions of an earlier process mean nothing to this one, so such a cursor starts over.
        let cursor = if pull.cursor.origin == origin { pull.cursor } else { PullCursor::default() };
        let mut news = ExchangeNews { cursor: PullCursor { origin, ..cursor }, ..ExchangeNews::default() };
        for lost in pull.lost.iter().take(LOST_MAX) {
            locked(&self.table.rows).pass_on(lost.origin, lost.complete);
        }

        news.fill(&locked(&self.table.rows), &locked(&self.notes), pull);
        news.readers = locked(&self.table.readers).after(cursor.position);
        (news.usage, news.cursor.usage) = locked(&self.usage).read(cursor.usage, now);
        news.refusals = self.has_refusals_for(pull).then(|| locked(&self.limited).own.news());
        news.sent = self.table.now();
        serde_json::to_vec(&news)
    }

    /// Merges the response of a peer. Returns whether the peer has more to send at once.
    pub fn receive(&self, peer: u64, message: &[u8]) -> Result<bool, serde_json::Error> {
        let now = self.table.now();
        let mut news: ExchangeNews = serde_json::from_slice(message)?;
        let usage = std::mem::take(&mut news.usage);
        let has_more = news.cursor.complete < news.cursor.position;
        locked(&self.table.readers).merge(std::mem::take(&mut news.readers));

        let mut peers = locked(&self.table.peers);
        if let Some(counts) = news.refusals.take().filter(|_| peers.contains_key(&peer)) {
            locked(&self.limited).peers.insert(peer, counts);
        }

        // Another origin means that the peer has restarted. The other members may have heard more of its old process
        // than this node has.
        if peers.get(&peer).is_some_and(|known| known.cursor.origin != news.cursor.origin) {
            lose_peer(&mut peers, peer);
        }
        let Some(peer) = peers.get_mut(&peer) else { return Ok(false) };
        if peer.cursor.origin != news.cursor.origin {
            *peer = FleetPeer::default();
        }

        // What a pull asks for is kept until here, because its response may be lost.
        peer.wanted.clear();
        peer.lost.drain(..std::mem::take(&mut peer.lost_in_pull));
        peer.cursor = news.cursor;
        peer.is_heard |= !has_more;
        peer.heard_at = now;
        peer.uptime = news.sent.since(SteadyTime::START);

        let mut rows = locked(&self.table.rows);
        let urgent = rows.urgent;
        news.merge(&mut rows, &mut locked(&self.notes), peer, now);
        let is_urgent = rows.urgent != urgent;

        // The locks are released first, because subscribers run code of other modules.
        drop((rows, peers));
        if is_urgent {
            self.table.wake();
        }
        for notify in &*locked(&self.usage_subscribers) {
            for (bucket, requests) in &usage {
                notify(*bucket, *requests);
            }
        }
        Ok(has_more)
    }
}

/// Marks a peer as unheard, and has the next pulls ask the others for its last news.
fn lose_peer(peers: &mut BTreeMap<u64, FleetPeer>, id: u64) {
    let Some(peer) = peers.get_mut(&id).filter(|peer| peer.is_heard) else { return };
    peer.is_heard = false;
    let cursor = peer.cursor;
    for (other_id, other) in peers {
        if *other_id != id && other.lost.len() < LOST_MAX {
            other.lost.push(cursor);
        }
    }
}
