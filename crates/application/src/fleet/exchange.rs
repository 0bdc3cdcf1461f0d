//! The exchange between the tables of the members. Each node pulls from each other member in a loop: it sends its
//! cursor, and the peer responds with what has changed since. A cursor of another process gets the whole table.
//!
//! Times in a message are on the sender's steady clock, next to the time of sending, so they are ages. A report that
//! only repeats the last one travels without its content.

use super::peers::{FleetPeer, PullCursor};
use super::record::{Arrival, InstanceRecord, Micros};
use super::rows::{FORGOTTEN_AFTER, FleetRows, InstanceKey, LoggedRow};
use super::table::{FleetTable, locked};
use super::usage::UsageBucket;
use domain::{EnvironmentId, NumberedId};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// A message ends once its rows count for this many bytes.
const MESSAGE_BYTES: usize = 1024 * 1024;
/// What a row counts for if it is skipped, or sent without its content.
const CONTACT_BYTES: usize = 256;
/// Maximum number of reports that one pull asks for by name.
const WANTED_MAX: usize = 64;

/// A peer's request for changes.
#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub struct FleetPull {
    cursor: PullCursor,
    wanted: Vec<InstanceKey>,
    /// Whether the peer misses a member, and so also needs the contacts that other nodes had.
    relay: bool,
}

/// When a pull should get its response.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum PullReadiness {
    Now,
    /// There are changes that can wait for a second.
    Soon,
    /// There are no changes.
    Idle,
}

#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(default)]
struct FleetNews {
    /// The cursor of the next pull.
    cursor: PullCursor,
    sent: Micros,
    records: Vec<(InstanceKey, InstanceRecord)>,
    /// Repeated reports: the instance, the edition of its report, and the new arrival.
    contacts: Vec<(InstanceKey, (u64, u64), Arrival)>,
    notes: Vec<(NumberedId, Arc<str>, Micros)>,
    /// `None` if unchanged.
    watchers: Option<Vec<(EnvironmentId, u64)>>,
    usage: Vec<(UsageBucket, u32)>,
    readers: Vec<super::readers::ReaderNews>,
}

impl FleetPull {
    pub fn decode(message: &[u8]) -> Result<Self, serde_json::Error> {
        serde_json::from_slice(message)
    }
}

impl FleetTable {
    /// Sets the function that is called when a waiting pull may have become [`PullReadiness::Now`]. Only the first call
    /// has an effect.
    pub fn on_urgency(&self, listener: impl Fn() + Send + Sync + 'static) {
        self.urgency_listener.get_or_init(|| Box::new(listener));
    }

    /// Sets the node ids of the other members.
    pub fn set_peers(&self, ids: &[u64]) {
        let mut peers = locked(&self.peers);
        peers.retain(|id, _| ids.contains(id));
        for id in ids {
            peers.entry(*id).or_default();
        }
        self.has_peers.store(!ids.is_empty(), Ordering::Relaxed);
    }

    /// The next pull from a peer, encoded.
    pub fn pull(&self, peer: u64) -> Result<Vec<u8>, serde_json::Error> {
        let mut peers = locked(&self.peers);
        let relay = peers.iter().any(|(id, other)| *id != peer && !other.is_heard);
        let pull = peers.get_mut(&peer).map_or_else(FleetPull::default, |own| FleetPull {
            cursor: own.cursor,
            wanted: std::mem::take(&mut own.wanted),
            relay,
        });
        serde_json::to_vec(&pull)
    }

    /// Records that a pull has failed.
    pub fn pull_failed(&self, peer: u64) {
        if let Some(peer) = locked(&self.peers).get_mut(&peer) {
            peer.is_heard = false;
        }
    }

    pub fn readiness(&self, pull: &FleetPull) -> PullReadiness {
        let cursor = pull.cursor;
        if cursor.origin != self.origin() || cursor.complete < cursor.position || !pull.wanted.is_empty() {
            return PullReadiness::Now;
        }
        let (rows, usage) = (locked(&self.rows), locked(&self.usage));
        if rows.urgent > cursor.position || usage.urgent > cursor.usage {
            PullReadiness::Now
        } else if rows.position > cursor.position || usage.has_news(cursor.usage) {
            PullReadiness::Soon
        } else {
            PullReadiness::Idle
        }
    }

    /// The response to a pull, encoded.
    pub fn respond(&self, pull: &FleetPull) -> Result<Vec<u8>, serde_json::Error> {
        let (origin, now) = (self.origin(), self.now());
        let cursor = if pull.cursor.origin == origin { pull.cursor } else { PullCursor::default() };
        let mut news = FleetNews { cursor: PullCursor { origin, ..cursor }, ..FleetNews::default() };
        news.fill(&locked(&self.rows), pull);
        news.readers = locked(&self.readers).after(cursor.position);
        (news.usage, news.cursor.usage) = locked(&self.usage).read(cursor.usage, now);
        news.sent = self.now();
        serde_json::to_vec(&news)
    }

    /// Merges the response of a peer. Returns whether the peer has more to send at once.
    pub fn receive(&self, peer: u64, message: &[u8]) -> Result<bool, serde_json::Error> {
        let now = self.now();
        let mut news: FleetNews = serde_json::from_slice(message)?;
        let (usage, has_more) =
            (std::mem::take(&mut news.usage), news.cursor.complete < news.cursor.position);
        locked(&self.readers).merge(std::mem::take(&mut news.readers));
        let mut peers = locked(&self.peers);
        let Some(peer) = peers.get_mut(&peer) else { return Ok(false) };
        if peer.cursor.origin != news.cursor.origin {
            *peer = FleetPeer::default();
        }
        peer.cursor = news.cursor;
        peer.is_heard |= !has_more;
        let mut rows = locked(&self.rows);
        let urgent = rows.urgent;
        news.merge(&mut rows, peer, now);
        let is_urgent = rows.urgent != urgent;
        drop((rows, peers));
        if is_urgent {
            self.wake();
        }
        if let Some(listener) = self.usage_listener.get() {
            for (bucket, requests) in usage {
                listener(bucket, requests);
            }
        }
        Ok(has_more)
    }
}

impl FleetNews {
    /// Adds the rows after its cursor, and advances the cursor.
    fn fill(&mut self, rows: &FleetRows, pull: &FleetPull) {
        if rows.watchers_changed > self.cursor.position {
            self.watchers = Some(rows.watchers.iter().map(|(id, count)| (id.clone(), *count)).collect());
        }
        let wanted = pull.wanted.iter().take(WANTED_MAX);
        self.records.extend(wanted.filter_map(|key| Some((key.clone(), rows.row(key)?.record.clone()))));
        let mut bytes = 0;
        for (position, logged) in rows.log.range(self.cursor.position.saturating_add(1)..) {
            if bytes >= MESSAGE_BYTES {
                return;
            }
            bytes += self.add(rows, logged, pull.relay).unwrap_or(CONTACT_BYTES);
            self.cursor.position = *position;
        }
        (self.cursor.position, self.cursor.complete) = (rows.position, rows.position);
    }

    /// Adds one row. Returns its size if it is sent with its content.
    fn add(&mut self, rows: &FleetRows, logged: &LoggedRow, relay: bool) -> Option<usize> {
        match logged {
            LoggedRow::Note(id) => {
                let note = rows.notes.get(id)?;
                self.notes.push((id.clone(), note.text.clone(), note.published));
                Some(note.text.len() + CONTACT_BYTES)
            }
            LoggedRow::Instance(key) => {
                let row = rows.row(key)?;
                if row.changed > self.cursor.complete {
                    self.records.push((key.clone(), row.record.clone()));
                    return Some(row.bytes);
                }
                let last = row.record.last.as_ref()?;
                if relay || last.arrival.origin == self.cursor.origin {
                    self.contacts.push((key.clone(), last.edition, last.arrival));
                }
                None
            }
        }
    }

    fn merge(self, rows: &mut FleetRows, peer: &mut FleetPeer, now: Micros) {
        let offset = peer.offset(self.sent, now);
        if let Some(watchers) = self.watchers {
            peer.watchers = watchers.into_iter().collect();
        }
        for (key, mut record) in self.records {
            record.shift(offset);
            if record.silent(now) < FORGOTTEN_AFTER {
                // An instance that finds no room is asked for again at its next contact.
                _ = rows.merge(key, record, true, now);
            }
        }
        for (key, edition, arrival) in self.contacts {
            let arrival = Arrival { at: arrival.at.saturating_add(offset), ..arrival };
            match rows.row(&key).and_then(|row| row.record.last.as_ref()) {
                Some(last) if last.edition == edition => rows.repeat(key, arrival),
                Some(last) if !arrival.is_after(last.arrival) => {}
                _ if peer.wanted.len() < WANTED_MAX => peer.wanted.push(key),
                // Too many are missing: read the whole table again.
                _ => (peer.cursor.position, peer.cursor.complete) = (0, 0),
            }
        }
        for (id, text, published) in self.notes {
            rows.merge_note(&id, text, published.saturating_add(offset), self.cursor.origin);
        }
    }
}
