//! Checks of each committed change: its document, its precondition, and the version that its writer had read before.
//! "The truth" is the history that the cluster reports.

use super::commits::Commits;
use super::report::{Findings, Rule};
use super::world::World;
use crate::event::Event;
use crate::operation::{Effect, Precondition};
use crate::truth::Version;

pub(super) fn check(world: &World<'_>, commits: &Commits<'_>, findings: &mut Findings) {
    for (key, version, event) in commits.configs() {
        let Some(stored) = world.version(key, version) else { continue };
        let before = world.before(key, stored);
        let Some((guard, effect)) = event.operation.effect_on(key) else { continue };
        check_content(world, key, stored, (event, effect), findings);
        if !holds(guard, before) {
            let was =
                before.map_or("nothing".to_owned(), |stored| format!("{} {}", stored.kind, stored.version));
            findings.about(
                Rule::Precondition,
                event,
                format!("it became version {version}, although its precondition does not hold after {was}"),
            );
        }
        if let (Precondition::Version(_), Effect::Put(_, document)) = (guard, effect)
            && let Some(prev) = document.prev
            && before.and_then(Version::serial) != Some(prev)
        {
            let was = before.map_or("nothing", |stored| stored.message.as_str());
            let text = format!("its writer had read serial {prev}, but the replaced version has {was:?}");
            findings.about(Rule::Predecessor, event, text);
        }
    }
}

/// Whether a precondition holds, given the newest version of the config. That version may be a deletion.
pub(super) fn holds(guard: Precondition, newest: Option<&Version>) -> bool {
    let live = newest.filter(|stored| stored.is_live());
    match guard {
        Precondition::Absent => live.is_none(),
        Precondition::Present => live.is_some(),
        Precondition::Version(version) => live.is_some_and(|stored| stored.version == version),
    }
}

fn check_content(
    world: &World<'_>,
    key: &str,
    stored: &Version,
    (event, effect): (&Event, Effect<'_>),
    findings: &mut Findings,
) {
    let wrong = match (effect, &stored.content) {
        (Effect::Put(_, document), Some(content)) => {
            let same = content.digest == document.digest && content.serial == Some(document.serial);
            let fits = stored.kind != "rollback" && stored.from.is_none();
            (!same || !fits).then(|| format!("the truth has a {} with another document", stored.kind))
        }
        (Effect::Rollback(to), Some(content)) => {
            let source = world.version(key, to).filter(|source| source.revision < stored.revision);
            let digest = source.and_then(|source| source.content.as_ref()).map(|content| &content.digest);
            if stored.kind != "rollback" || stored.from != Some(to) {
                Some(format!("the truth has a {} from {:?}", stored.kind, stored.from))
            } else if digest != Some(&content.digest) {
                Some(format!("its document differs from that of version {to}"))
            } else {
                None
            }
        }
        (Effect::Delete, None) => None,
        (_, content) => Some(format!("the truth has a {} with {content:?}", stored.kind)),
    };
    if let Some(wrong) = wrong {
        let text = format!("as version {} (revision {}): {wrong}", stored.version, stored.revision);
        findings.about(Rule::Content, event, text);
    }
}
