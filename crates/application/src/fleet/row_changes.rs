//! When a row has changed in which way, and so what each peer needs of it. All numbers are positions in the log.
//!
//! The node that receives a report tells every peer. Trouble is also passed on by all who hear it, so that a broken link
//! delays no abort. Anything else is passed on only once a peer misses a member.

use super::record::RecordChange;

#[derive(Debug, Default)]
pub(crate) struct RowChanges {
    /// The last change beyond progress.
    changed: u64,
    /// The last such change that every peer must get from this node.
    owed: u64,
    /// The peer that has told the changes after a position: its origin, and that position.
    teller: Option<(u64, u64)>,
    /// The last progress that the instance has reported to this node.
    progressed: u64,
    /// The last progress that a peer has told.
    overheard: u64,
    /// The id of the arrival of the last harmless change that was not passed on.
    withheld: Option<(u64, u64)>,
}

/// The peer that reads a row.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RowReader {
    pub(crate) origin: u64,
    /// It has read everything up to here.
    pub(crate) complete: u64,
    /// Whether it misses a member.
    pub(crate) needs_relay: bool,
    /// Whether the last report of the row has arrived there.
    pub(crate) has_last_report: bool,
}

/// What a peer needs of a row.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum RowNeed {
    Record,
    Progress,
    /// At most the time of the last report.
    Contact,
}

impl RowChanges {
    /// Notes a change, and returns whether all peers must get it from this node. `peer` has told it, and `arrival` is
    /// that of the row's last report.
    pub(super) fn note(
        &mut self,
        change: RecordChange,
        position: u64,
        peer: Option<u64>,
        arrival: Option<(u64, u64)>,
    ) -> bool {
        match change {
            RecordChange::None | RecordChange::Contact => {}
            RecordChange::Counters | RecordChange::Progress if peer.is_some() => self.overheard = position,
            RecordChange::Counters | RecordChange::Progress => self.progressed = position,
            RecordChange::Harmless | RecordChange::Content => {
                // Even the teller may lack what was withheld of another member.
                let peer = peer.filter(|peer| self.withheld.is_none_or(|(origin, _)| origin == *peer));
                let told = self.teller.filter(|(teller, _)| Some(*teller) == peer);
                self.teller = told.or(peer.map(|peer| (peer, self.changed)));
                self.changed = position;

                self.withheld =
                    arrival.filter(|(origin, _)| change == RecordChange::Harmless && Some(*origin) == peer);
                if self.withheld.is_none() {
                    self.owed = position;
                }
            }
        }
        self.owed == position || self.progressed == position
    }

    /// Whether it withholds a change that the process `origin` received after its position `complete`.
    pub(super) fn withholds(&self, origin: u64, complete: u64) -> bool {
        self.withheld.is_some_and(|(source, sequence)| source == origin && sequence > complete)
    }

    pub(crate) fn need_of(&self, reader: RowReader) -> RowNeed {
        let is_new = |position: u64| position > reader.complete;
        let told = self.teller.filter(|(teller, _)| *teller == reader.origin);
        let lacks_change = is_new(told.map_or(self.changed, |(_, since)| since))
            && (is_new(self.owed) || reader.needs_relay);
        let lacks_progress = is_new(self.progressed)
            || (reader.needs_relay && !reader.has_last_report && is_new(self.overheard));

        if reader.complete == 0 || lacks_change {
            RowNeed::Record
        } else if !lacks_progress {
            RowNeed::Contact
        } else if !is_new(self.changed) {
            RowNeed::Progress
        } else {
            RowNeed::Record
        }
    }
}
