//! Checks that the truth (the history that the cluster reports) is consistent: versions have no gaps, revisions
//! increase, and nothing contradicts anything else.

use super::commits::Commits;
use super::report::{Findings, Rule};
use super::world::World;
use crate::truth::Version;
use std::collections::BTreeMap;

pub(super) fn check(world: &World<'_>, commits: &Commits<'_>, findings: &mut Findings) {
    let truth = world.truth;
    for fault in &truth.faults {
        findings.add(Rule::Account, fault.clone());
    }
    for (key, versions) in &truth.keys {
        let named = |at: usize| format!("{key} version {}", versions[at].version);
        for (at, stored) in versions.iter().enumerate() {
            let before = at.checked_sub(1).map(|at| &versions[at]);
            check_step(&named(at), at as u64 + 1, before, stored, findings);
        }
    }
    for (name, versions) in &truth.schemas {
        for (at, stored) in versions.iter().enumerate() {
            let is_next = stored.version == at as u64 + 1;
            let grows = at.checked_sub(1).is_none_or(|at| versions[at].revision < stored.revision);
            if !is_next || !grows {
                let version = stored.version;
                let revision = stored.revision;
                let text = format!(
                    "schema {name}: version {version} at revision {revision} is out of order at position {}",
                    at + 1
                );
                findings.add(Rule::Versions, text);
            }
        }
    }
    check_unique(world, commits, findings);
    check_list(world, findings);
}

fn check_step(named: &str, number: u64, before: Option<&Version>, stored: &Version, findings: &mut Findings) {
    if stored.version != number {
        findings.add(Rule::Versions, format!("{named} is at position {number} in the history of its key"));
    }
    if let Some(before) = before.filter(|before| before.revision >= stored.revision) {
        let later = stored.revision;
        let earlier = before.revision;
        findings
            .add(Rule::Versions, format!("{named} has revision {later}, but its predecessor has {earlier}"));
    }
    let existed = before.is_some_and(Version::is_live);
    let fits = match stored.kind.as_str() {
        "create" => !existed,
        "update" | "rollback" | "delete" => existed,
        _ => false,
    };
    if !fits {
        let text = format!("{named} has the kind {}; the key existed before: {existed}", stored.kind);
        findings.add(Rule::Versions, text);
    }
    let digest = stored.content.as_ref().map(|content| &content.digest);
    if stored.claimed.as_ref() != digest {
        let text = format!("{named}: the document's digest is {digest:?}, not {:?}", stored.claimed);
        findings.add(Rule::Content, text);
    }
}

/// Each revision is one change, possibly of several configs. No change is later than the final revision.
fn check_unique(world: &World<'_>, commits: &Commits<'_>, findings: &mut Findings) {
    let truth = world.truth;
    let mut seen: BTreeMap<u64, (String, Option<usize>)> = BTreeMap::new();
    let keys = truth.keys.iter().flat_map(|(key, versions)| {
        versions.iter().map(move |stored| {
            let event = commits.of(key, stored.version).map(|event| event.number);
            (stored.revision, format!("{key} version {}", stored.version), event)
        })
    });
    let schemas = truth.schemas.iter().flat_map(|(name, versions)| {
        versions
            .iter()
            .map(move |stored| (stored.revision, format!("schema {name} version {}", stored.version), None))
    });
    for (revision, what, event) in keys.chain(schemas) {
        if revision <= truth.scene.born || revision > truth.revision {
            let born = truth.scene.born;
            let last = truth.revision;
            let text = format!("{what} has revision {revision}, which is outside of {born} to {last}");
            findings.add(Rule::Versions, text);
        }
        match seen.get(&revision) {
            Some((other, by)) if event.is_none() || event != *by => {
                findings.add(Rule::Versions, format!("revision {revision} made both {other} and {what}"));
            }
            Some(_) => {}
            None => {
                seen.insert(revision, (what, event));
            }
        }
    }
}

/// The final list agrees with the histories.
fn check_list(world: &World<'_>, findings: &mut Findings) {
    let truth = world.truth;
    let mut listed: BTreeMap<&str, _> = BTreeMap::new();
    for shown in &truth.list {
        if listed.insert(shown.key.as_str(), shown).is_some() {
            findings.add(Rule::Account, format!("the final list contains {} twice", shown.key));
        }
    }
    for key in truth.keys.keys() {
        let live = world.live(key, truth.revision);
        let wrong = match (live, listed.remove(key.as_str())) {
            (None, None) => None,
            (Some(live), None) => Some(format!("version {} is missing", live.version)),
            (None, Some(shown)) => {
                Some(format!("version {} is listed, but the config is deleted", shown.version))
            }
            (Some(live), Some(shown)) => live.differs(shown),
        };
        if let Some(wrong) = wrong {
            let revision = truth.revision;
            findings.add(Rule::Account, format!("{key}: the final list at revision {revision}: {wrong}"));
        }
    }
    for key in listed.keys() {
        findings.add(Rule::Account, format!("the final list contains {key}, which has no history"));
    }
}
