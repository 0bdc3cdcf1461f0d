//! Retention: at least the configured number of newest versions is retained; pruned versions are the oldest
//! ones and are not returned.

use super::report::{Findings, Rule};
use super::world::World;
use crate::event::{Event, Outcome};
use crate::operation::Operation;

pub(super) fn check(events: &[Event], world: &World<'_>, findings: &mut Findings) {
    pruned(world, findings);
    retained(world, findings);
    for event in events {
        let (Operation::Old { key, .. }, Outcome::Found { revision, shown }) =
            (&event.operation, &event.outcome)
        else {
            continue;
        };
        let oldest = world.oldest(key, *revision);
        if shown.version < oldest {
            let text = format!("at revision {revision} the oldest retained version is {oldest}");
            findings.about(Rule::Retention, event, text);
        }
    }
}

/// Each pruning removed only versions beyond the retention.
fn pruned(world: &World<'_>, findings: &mut Findings) {
    let retention = world.truth.scene.retention;
    for (key, pruned) in &world.truth.pruned {
        let mut before = 1;
        for pruning in pruned {
            let newest = world.newest(key, pruning.revision).map_or(0, |newest| newest.version);
            let left = (newest + 1).saturating_sub(pruning.oldest);
            if retention.is_none_or(|least| left < least) {
                let revision = pruning.revision;
                let oldest = pruning.oldest;
                let text = format!(
                    "{key}: revision {revision} retained versions {oldest} to {newest}, but the retention is {retention:?}"
                );
                findings.add(Rule::Retention, text);
            }
            if pruning.oldest <= before {
                let text = format!(
                    "{key}: revision {} left {} as the oldest version, after {before}",
                    pruning.revision, pruning.oldest
                );
                findings.add(Rule::Retention, text);
            }
            before = pruning.oldest;
        }
    }
}

/// The versions readable at the end are the newest versions and have no gaps. There are at least as many as the
/// retention requires.
fn retained(world: &World<'_>, findings: &mut Findings) {
    let truth = world.truth;
    for (key, versions) in &truth.keys {
        let retained = truth.retained.get(key).map_or(&[][..], Vec::as_slice);
        let oldest = retained.first().copied();
        let newest = versions.last().map(|stored| stored.version);
        let gapless =
            retained.windows(2).all(|two| two[0] + 1 == two[1]) && retained.last().copied() == newest;
        if !gapless {
            findings.add(
                Rule::Retention,
                format!("{key}: versions {retained:?} are readable, but the newest is {newest:?}"),
            );
        }
        // More versions may have been pruned while the history was read.
        let later =
            truth.pruned.get(key).into_iter().flatten().filter(|pruning| pruning.revision > truth.revision);
        let mut possible = later.map(|pruning| pruning.oldest).chain([world.oldest(key, truth.revision)]);
        let right = oldest.is_none_or(|oldest| possible.any(|possible| possible == oldest));
        let least = truth.scene.retention.unwrap_or(u64::MAX).min(newest.unwrap_or(0));
        if !right || (retained.len() as u64) < least {
            let text = format!(
                "{key}: versions {retained:?} of {newest:?} are readable, but at least {least} must be retained"
            );
            findings.add(Rule::Retention, text);
        }
    }
}
