//! The checker decides whether a correct cluster could have produced the history that the clients recorded.
//!
//! The cluster assigns one global revision to every change, and every response states the revision that it
//! reflects. So the checker does not need to search for a valid order: [`Truth`] has all changes with their revisions.
//! The checker compares each response with the state at its revision, and checks that the order of revisions agrees
//! with real time. This is strict serializability of the whole state, not only per key.
//!
//! The checker can check only what the responses show. A refusal has no revision, so the checker accepts it if any
//! state that the request may have observed explains it. If several deletions have an unknown outcome, the checker does
//! not decide which of them took effect.

mod bounds;
mod changes;
mod commits;
mod consistency;
mod explain;
mod reads;
mod refusals;
mod replays;
mod report;
mod retention;
mod schemas;
mod transactions;
mod watches;
mod world;

pub use report::{Report, Rule, Violation};
pub use watches::check_watcher;

use crate::event::{Event, Outcome};
use crate::truth::Truth;
use bounds::RevisionBounds;
use commits::Commits;
use refusals::Bounds;
use replays::Replays;
use report::Findings;
use world::World;

/// Checks a history against the truth. `events` must be complete: nothing else may have changed the test project.
pub fn check(events: &[Event], truth: &Truth) -> Report {
    let mut findings = Findings::default();
    let world = World::new(truth);
    let commits = Commits::match_up(events, &world, &mut findings);
    consistency::check(&world, &commits, &mut findings);
    let time = RevisionBounds::new(events, &world, &commits);
    commits.check_orphans(events, &world, &time, &mut findings);
    let bindings = schemas::Bindings::replay(&world, &commits);
    commits::check_acknowledged(events, &world, &mut findings);
    changes::check(&world, &commits, &mut findings);
    transactions::check(events, &world, &commits, &mut findings);
    let replays = Replays::new(events, &commits);
    replays.check(&world, &time, &mut findings);
    retention::check(events, &world, &mut findings);
    time.check(events, &commits, &mut findings);
    reads::check(events, &world, &mut findings);
    reads::check_floors(events, &mut findings);
    schemas::check(&world, &bindings, &mut findings);
    refusals::check(
        events,
        &Bounds { world: &world, time: &time, replays: &replays },
        &bindings,
        &mut findings,
    );
    for event in events {
        if let Outcome::Odd { why, .. } = &event.outcome {
            findings.about(Rule::Form, event, format!("the response violates the API description: {why}"));
        }
    }
    findings.report(events.len())
}
