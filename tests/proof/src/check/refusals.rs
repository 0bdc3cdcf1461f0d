//! Checks of refusals. Each refusal must be correct for at least one state that the operation may have observed.
//!
//! Refusals currently have no revision, so a range of revisions is searched. The range starts at the highest revision
//! returned before the operation began. It ends before the first change that began after the operation ended. A refusal
//! with a revision is checked at that revision.

use super::bounds::RevisionBounds;
use super::explain::{StateRange, explains};
use super::replays::Replays;
use super::report::{Findings, Rule};
use super::schemas::Bindings;
use super::world::World;
use crate::event::{Event, Outcome};

/// The bounds of the states that an operation may have observed.
pub(super) struct Bounds<'a> {
    pub(super) world: &'a World<'a>,
    pub(super) time: &'a RevisionBounds<'a>,
    pub(super) replays: &'a Replays<'a>,
}

pub(super) fn check(events: &[Event], bounds: &Bounds<'_>, bindings: &Bindings<'_>, findings: &mut Findings) {
    let Bounds { world, time, replays } = bounds;
    for event in events {
        let Outcome::Refused { status, code, revision, .. } = &event.outcome else { continue };
        // The node was unavailable, its disk was full, or the request body timed out. Such a refusal says nothing about
        // the state.
        if matches!(*status, 503 | 507 | 408) {
            continue;
        }
        let fresh = event.operation.freshness();
        let asked = fresh.min_revision.unwrap_or_default();
        // A stale read may return any state, even a state from before the project was created.
        let low = if fresh.stale { asked } else { time.floor(event).max(asked) };
        let (low, mut high) = revision.map_or((low, time.ceiling(event)), |exact| (exact, exact));
        // Once another attempt has made the change, a retry is replayed without a check of its precondition. So a
        // version conflict must come from a state before that change.
        if code.ends_with("version_conflict")
            && let Some(made) = replays.made(event)
        {
            high = high.min(made.saturating_sub(1));
        }
        let met = StateRange { world, bindings, low, high };
        if !explains(&met, event) {
            let text = format!("no state from revision {low} to {high} explains {status} {code}");
            findings.about(Rule::Refusal, event, text);
        }
    }
}
