//! Checks of transactions. Either all parts are applied at one revision, or no part is applied. If they are applied,
//! all checks and preconditions must have held.

use super::changes::holds;
use super::commits::Commits;
use super::report::{Findings, Rule};
use super::world::World;
use crate::event::{Event, Outcome};
use crate::operation::{Effect, Operation, Part};

pub(super) fn check(events: &[Event], world: &World<'_>, commits: &Commits<'_>, findings: &mut Findings) {
    for event in events {
        let Operation::Transact { parts, serial } = &event.operation else { continue };
        if let Some(revision) = commits.revision(event) {
            for part in parts {
                if let Some(wrong) = committed(world, part, *serial, revision) {
                    let text = format!("at revision {revision} it was not applied completely: {wrong}");
                    findings.about(Rule::Transaction, event, text);
                }
            }
        } else if let Outcome::Transacted { revision, .. } = &event.outcome
            && !event.operation.is_change()
        {
            // If there are only checks, the response refers to the state at its revision.
            for part in parts {
                if !holds(part.guard(), world.newest(part.key(), *revision)) {
                    let text = format!("at revision {revision} this does not hold: {part}");
                    findings.about(Rule::Transaction, event, text);
                }
            }
        }
    }
}

/// Describes what is wrong with one part of a transaction that was committed at this revision.
fn committed(world: &World<'_>, part: &Part, serial: u64, revision: u64) -> Option<String> {
    if !holds(part.guard(), world.newest(part.key(), revision.saturating_sub(1))) {
        return Some(format!("the precondition of this part did not hold: {part}"));
    }
    let effect = part.effect()?;
    let made = world.newest(part.key(), revision).filter(|stored| stored.revision == revision);
    let Some(made) = made else { return Some(format!("{part} had no effect")) };
    let fits = made.serial() == Some(serial) && made.is_live() != matches!(effect, Effect::Delete);
    (!fits).then(|| format!("{part} resulted in a {} with the message {:?}", made.kind, made.message))
}
