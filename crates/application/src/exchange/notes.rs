//! The leader's notes on the progress of rollouts. They expire unless the leader repeats them.

use domain::ChangeRequestId;
use rollout_rules::SteadyTime;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// Maximum size of a note, in bytes.
pub(crate) const NOTE_BYTES_MAX: usize = 64 * 1024;
/// A note is dropped this long after it was last published.
const NOTE_LIFETIME: Duration = Duration::from_secs(10);

/// An unchanged note is sent again after this time, so that it does not expire on other nodes.
const NOTE_REFRESH: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub(super) struct NoteRow {
    pub(super) text: Arc<str>,
    pub(super) published: SteadyTime,
    /// Its position among the changes that this node sends; 0 for the note of a peer, which only that peer sends.
    pub(super) position: u64,
    /// When it got its position.
    logged: SteadyTime,
    /// The process that published it; `None` for this one.
    origin: Option<u64>,
}

#[derive(Debug, Default)]
pub(super) struct RolloutNotes(BTreeMap<ChangeRequestId, NoteRow>);

impl RolloutNotes {
    pub(super) fn get(&self, id: &ChangeRequestId, now: SteadyTime) -> Option<Arc<str>> {
        self.0.get(id).filter(|note| now.since(note.published) < NOTE_LIFETIME).map(|note| note.text.clone())
    }

    /// Stores a note of this node. Returns whether its text is new.
    pub(super) fn publish(
        &mut self,
        id: &ChangeRequestId,
        text: Arc<str>,
        now: SteadyTime,
        next_position: impl FnOnce() -> u64,
    ) -> bool {
        let same = self.0.get_mut(id).filter(|known| known.text == text);
        let is_new = same.is_none();
        if let Some(recent) = same.filter(|known| now.since(known.logged) < NOTE_REFRESH) {
            recent.published = now;
        } else {
            let note = NoteRow { text, published: now, position: next_position(), logged: now, origin: None };
            self.insert(id.clone(), note);
        }
        is_new
    }

    /// Stores the note of a peer if it is newer.
    pub(super) fn merge(&mut self, id: ChangeRequestId, text: Arc<str>, published: SteadyTime, origin: u64) {
        if self.0.get(&id).is_none_or(|known| known.origin == Some(origin) || known.published <= published) {
            self.insert(
                id,
                NoteRow { text, published, position: 0, logged: published, origin: Some(origin) },
            );
        }
    }

    /// The notes of this node after a position, in order.
    pub(super) fn after(&self, position: u64) -> Vec<(&ChangeRequestId, &NoteRow)> {
        let mut notes: Vec<_> = self.0.iter().filter(|(_, note)| note.position > position).collect();
        notes.sort_by_key(|(_, note)| note.position);
        notes
    }

    /// The first note of a rollout drops the expired ones, so they do not accumulate.
    fn insert(&mut self, id: ChangeRequestId, note: NoteRow) {
        let now = note.published;
        if self.0.insert(id, note).is_none() {
            self.0.retain(|_, known| now.since(known.published) < NOTE_LIFETIME);
        }
    }
}
