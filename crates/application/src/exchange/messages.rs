//! The messages between members: a pull with a cursor, and what has changed since. A cursor of another process gets
//! everything.
//!
//! Times in a message are on the sender's steady clock, next to the time of sending, so they are ages. A report that
//! only repeats the last one travels without its content. One that differs only in progress travels as that
//! difference, if the peer asks for differences. A peer that lacks the rest asks for the record by name.

use super::limited::RefusalCounts;
use super::notes::RolloutNotes;
use super::usage::UsageBucket;
use crate::fleet::{
    Arrival, FORGOTTEN_AFTER, FleetPeer, FleetRows, InstanceKey, InstanceRecord, PullCursor, ReaderNews,
    ReportDifference, RowNeed, RowReader,
};
use domain::{ChangeRequestId, EnvironmentId};
use rollout_rules::SteadyTime;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A message ends once its rows count for this many bytes.
const MESSAGE_BYTES: usize = 1024 * 1024;
/// What a row counts for if it is skipped, or sent without its content.
const CONTACT_BYTES: usize = 256;
/// Maximum number of reports that one pull asks for by name.
const WANTED_MAX: usize = 64;

/// A peer's request for changes.
#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub struct ExchangePull {
    pub(super) cursor: PullCursor,
    /// The process that asks, so that it does not get its own news back.
    pub(super) origin: u64,
    pub(super) wanted: Vec<InstanceKey>,
    /// Whether the peer misses a member, and so also needs all that other nodes have told.
    pub(super) relay: bool,
    /// Always true. A member of 0.5.0 reads it, and would otherwise send whole records.
    pub(super) differences: bool,
    /// How far the peer had read the members that it has just lost.
    pub(super) lost: Vec<PullCursor>,
    /// The edition of the refusal counts that the peer has.
    pub(super) refusals: u64,
}

#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub(super) struct ExchangeNews {
    /// The cursor of the next pull.
    pub(super) cursor: PullCursor,
    pub(super) sent: SteadyTime,
    pub(super) records: Vec<(InstanceKey, InstanceRecord)>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) progress: Vec<(InstanceKey, ReportDifference)>,
    /// Repeated reports: the instance, the edition of its report, and the new arrival.
    pub(super) contacts: Vec<(InstanceKey, (u64, u64), Arrival)>,
    pub(super) notes: Vec<(ChangeRequestId, Arc<str>, SteadyTime)>,
    /// `None` if unchanged.
    pub(super) watchers: Option<Vec<(EnvironmentId, u64)>>,
    pub(super) usage: Vec<(UsageBucket, u32)>,
    pub(super) readers: Vec<ReaderNews>,
    /// `None` if unchanged.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) refusals: Option<RefusalCounts>,
}

impl ExchangePull {
    pub fn decode(message: &[u8]) -> Result<Self, serde_json::Error> {
        serde_json::from_slice(message)
    }
}

impl ExchangeNews {
    /// Adds the instances and notes after its cursor, and advances the cursor.
    pub(super) fn fill(&mut self, rows: &FleetRows, notes: &RolloutNotes, pull: &ExchangePull) {
        if rows.watchers_changed > self.cursor.position {
            self.watchers = Some(rows.watchers.iter().map(|(id, count)| (id.clone(), *count)).collect());
        }
        let wanted = pull.wanted.iter().take(WANTED_MAX);
        self.records.extend(wanted.filter_map(|key| Some((key.clone(), rows.row(key)?.record.clone()))));

        // Instances and notes share one cursor, so they are added in the order of their positions.
        let mut instances = rows.log.range(self.cursor.position.saturating_add(1)..).peekable();
        let mut notes = notes.after(self.cursor.position).into_iter().peekable();
        let mut bytes = 0;
        while instances.peek().is_some() || notes.peek().is_some() {
            if bytes >= MESSAGE_BYTES {
                // `complete` stays behind `position`, which tells the peer to pull again at once.
                return;
            }
            let next_instance = instances.peek().map_or(u64::MAX, |(position, _)| **position);
            if let Some((id, note)) = notes.next_if(|(_, note)| note.position < next_instance) {
                self.notes.push((id.clone(), note.text.clone(), note.published));
                bytes += note.text.len() + CONTACT_BYTES;
                self.cursor.position = note.position;
            } else if let Some((position, key)) = instances.next() {
                bytes += self.add(rows, key, pull).unwrap_or(CONTACT_BYTES);
                self.cursor.position = *position;
            }
        }

        self.cursor.position = rows.position;
        self.cursor.complete = rows.position;
    }

    /// Adds one instance. Returns about its size if more than a contact is sent.
    fn add(&mut self, rows: &FleetRows, key: &InstanceKey, pull: &ExchangePull) -> Option<usize> {
        let row = rows.row(key)?;
        let last = row.record.last.as_ref();
        let is_of_peer = last.is_some_and(|last| last.arrival.origin == pull.origin);
        let need = row.changes.need_of(RowReader {
            origin: pull.origin,
            complete: self.cursor.complete,
            needs_relay: pull.relay,
            has_last_report: is_of_peer,
        });

        if need == RowNeed::Progress
            && let Some(progress) = last.map(ReportDifference::of)
        {
            self.progress.push((key.clone(), progress));
            return Some(row.bytes / 2);
        }
        if need != RowNeed::Contact {
            self.records.push((key.clone(), row.record.clone()));
            return Some(row.bytes);
        }
        let last = last?;
        if (pull.relay && !is_of_peer) || last.arrival.origin == self.cursor.origin {
            self.contacts.push((key.clone(), last.edition, last.arrival));
        }
        None
    }

    pub(super) fn merge(
        self,
        rows: &mut FleetRows,
        notes: &mut RolloutNotes,
        peer: &mut FleetPeer,
        now: SteadyTime,
    ) {
        let offset = peer.offset(self.sent, now);
        if let Some(watchers) = self.watchers {
            peer.watchers = watchers.into_iter().collect();
        }

        for (key, mut record) in self.records {
            record.shift(offset);
            if record.silent(now) < FORGOTTEN_AFTER {
                // An instance that finds no room is asked for again at its next contact.
                _ = rows.merge(key, record, Some(self.cursor.origin), now);
            }
        }

        for (key, progress) in self.progress {
            match rows.row(&key).and_then(|row| progress.restore(&row.record, offset)) {
                Some(record) => _ = rows.merge(key, record, Some(self.cursor.origin), now),
                None => ask_for(key, peer),
            }
        }

        for (key, edition, arrival) in self.contacts {
            let arrival = Arrival { at: offset.convert(arrival.at), ..arrival };
            match rows.row(&key).and_then(|row| row.record.last.as_ref()) {
                Some(last) if last.edition == edition => rows.repeat(key, arrival),
                Some(last) if !arrival.is_after(last.arrival) => {}
                _ => ask_for(key, peer),
            }
        }

        for (id, text, published) in self.notes {
            notes.merge(id, text, offset.convert(published), self.cursor.origin);
        }
    }
}

/// Makes the next pull fetch the record of an instance.
fn ask_for(key: InstanceKey, peer: &mut FleetPeer) {
    if peer.wanted.len() < WANTED_MAX {
        peer.wanted.push(key);
    } else {
        // Too many are missing: read the whole table again.
        peer.cursor = PullCursor { position: 0, complete: 0, ..peer.cursor };
    }
}
