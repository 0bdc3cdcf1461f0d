//! Idempotency keys: a retried request is applied once, and every later response is marked as a replay. A different
//! request with the same key is refused.

use super::bounds::RevisionBounds;
use super::commits::Commits;
use super::report::{Findings, Rule};
use super::world::World;
use crate::event::{Event, Outcome};
use std::collections::BTreeMap;

/// The requests sent with one key.
struct RequestGroup<'a> {
    events: Vec<&'a Event>,
    /// The changes that were applied, keyed by serial number and revision. A deletion outside a transaction
    /// has no serial number.
    made: BTreeMap<(Option<u64>, u64), &'a Event>,
}

/// The requests of all keys.
pub(super) struct Replays<'a>(BTreeMap<u64, RequestGroup<'a>>);

impl<'a> Replays<'a> {
    pub(super) fn new(events: &'a [Event], commits: &Commits<'_>) -> Self {
        let mut keys: BTreeMap<u64, RequestGroup<'a>> = BTreeMap::new();
        for event in events {
            let Some(token) = event.token else { continue };
            let sent =
                keys.entry(token).or_insert(RequestGroup { events: Vec::new(), made: BTreeMap::new() });
            sent.events.push(event);
            let promised = event.outcome.revision().filter(|_| event.outcome.is_acknowledged());
            for revision in promised.into_iter().chain(commits.revision(event)) {
                sent.made.entry((event.operation.serial(), revision)).or_insert(event);
            }
        }
        Self(keys)
    }

    /// The revision of this request's change, made by any attempt.
    pub(super) fn made(&self, event: &Event) -> Option<u64> {
        let sent = self.0.get(&event.token?)?;
        let own = |((serial, _), _): &(&(Option<u64>, u64), _)| *serial == event.operation.serial();
        sent.made.iter().find(own).map(|((_, revision), _)| *revision)
    }

    /// The revision of a change by another request with the key.
    fn made_by_another(&self, event: &Event) -> Option<u64> {
        let sent = self.0.get(&event.token?)?;
        let other = |((serial, _), _): &(&(Option<u64>, u64), _)| *serial != event.operation.serial();
        sent.made.iter().find(other).map(|((_, revision), _)| *revision)
    }

    pub(super) fn check(&self, world: &World<'_>, time: &RevisionBounds<'_>, findings: &mut Findings) {
        for sent in self.0.values() {
            let mut made = sent.made.iter();
            if let (Some(((_, one), event)), Some(((_, two), other))) = (made.next(), made.next()) {
                let text =
                    format!("requests with the key were applied at revision {one} and at revision {two}");
                findings.between(Rule::Replay, event, other, text);
            }
            for (at, event) in sent.events.iter().enumerate() {
                let same = |other: &&&Event| other.operation.serial() == event.operation.serial();
                let before = &sent.events[..at];
                let first = before.iter().filter(same).find(|other| other.outcome.is_acknowledged());
                if let Some(first) =
                    first.filter(|first| event.outcome.is_acknowledged() && first.outcome != event.outcome)
                {
                    findings.between(Rule::Replay, event, first, "its response differs from the earlier one");
                }
                let asked = before.iter().filter(same).any(|other| other.may_have_happened());
                if event.replayed && !asked {
                    findings.about(
                        Rule::Replay,
                        event,
                        "its response is marked as a replay, but no earlier attempt was made",
                    );
                }
                if let Some(wrong) = self.attempt(event, world, time) {
                    findings.about(Rule::Replay, event, wrong);
                }
            }
        }
    }

    /// Describes what is wrong with the response to one attempt, given the changes made with the idempotency key.
    fn attempt(&self, event: &Event, world: &World<'_>, time: &RevisionBounds<'_>) -> Option<String> {
        let floor = time.floor(event);
        let ceiling = time.ceiling(event);
        let own = self.made(event);
        let other = self.made_by_another(event);
        let reused = "idempotency_key_reused";
        match &event.outcome {
            Outcome::Refused { code, .. } if code == reused => {
                let right = other.is_some_and(|made| made <= ceiling);
                (!right).then(|| "no other request was applied with the key".to_owned())
            }
            // This refusal is correct only if an earlier attempt made the change, and the resulting version
            // has been pruned since, so that the response cannot be replayed.
            Outcome::Refused { code, .. } if code == "history_pruned" => {
                let made = own.filter(|made| *made <= ceiling);
                let gone = made.zip(event.operation.key()).is_some_and(|(made, key)| {
                    let version = world.newest(key, made).map(|stored| stored.version);
                    version.is_some_and(|version| version < world.oldest(key, ceiling))
                });
                (!gone).then(|| "it reports history_pruned, but made no pruned version".to_owned())
            }
            Outcome::Refused { status: 503 | 507 | 408, .. } => None,
            Outcome::Refused { code, .. } => {
                let made = own.or(other).filter(|made| *made <= floor)?;
                let should = if own.is_some() { "the earlier response" } else { reused };
                Some(format!("the key was used at revision {made}: {code} instead of {should}"))
            }
            outcome if outcome.is_acknowledged() => {
                let made = own.filter(|made| *made <= floor && !event.replayed);
                made.map(|made| {
                    format!("it was already applied at revision {made}, but is not marked as a replay")
                })
            }
            _ => None,
        }
    }
}
