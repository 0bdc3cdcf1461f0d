//! Matches each change in the [`Truth`](crate::Truth) (the history that the cluster reports) with the client operation
//! that made it.
//!
//! - Writes, rollbacks, transactions and schema versions carry a serial number.
//! - A deletion outside a transaction has no serial number: it is identified by the revision in its
//!   acknowledgement. A deletion without an acknowledgement must match a delete request with an unknown
//!   outcome.
//! - Several attempts with one idempotency key are one change, assigned to the first attempt that may have
//!   made it.

use super::bounds::RevisionBounds;
use super::report::{Findings, Rule};
use super::world::World;
use crate::event::{Event, Outcome};
use crate::operation::{Operation, Part, Precondition};
use crate::truth::Version;
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

/// The operation that made each change.
#[derive(Default)]
pub(super) struct Commits<'a> {
    /// The operation by key and version.
    configs: BTreeMap<(&'a str, u64), &'a Event>,
    /// The revision of each operation, keyed by operation number.
    revisions: BTreeMap<usize, u64>,
}

impl<'a> Commits<'a> {
    /// The operation that made a version, if it is certain.
    pub(super) fn of(&self, key: &str, version: u64) -> Option<&'a Event> {
        self.configs.get(&(key, version)).copied()
    }

    /// All assignments: key, version, operation.
    pub(super) fn configs(&self) -> impl Iterator<Item = (&'a str, u64, &'a Event)> {
        self.configs.iter().map(|((key, version), event)| (*key, *version, *event))
    }

    /// The revision of an operation, if it is certain.
    pub(super) fn revision(&self, event: &Event) -> Option<u64> {
        self.revisions.get(&event.number).copied()
    }

    pub(super) fn match_up(events: &'a [Event], world: &World<'a>, findings: &mut Findings) -> Self {
        let mut commits = Self::default();
        let mut serials: BTreeMap<u64, &Event> = BTreeMap::new();
        for event in events {
            let Some(serial) = event.operation.serial() else { continue };
            let first = serials.entry(serial).or_insert(event);
            if !first.may_have_happened() && event.may_have_happened() {
                *first = event;
            }
        }
        for (key, versions) in &world.truth.keys {
            for stored in versions.iter().filter(|stored| stored.is_live() || stored.serial().is_some()) {
                let what = format!("{key} version {} (revision {})", stored.version, stored.revision);
                let event = stored.serial().and_then(|serial| serials.get(&serial).copied());
                let event = event.filter(|event| event.operation.effect_on(key).is_some());
                let Some(event) = event else {
                    let text = format!("{what} with message {:?} was requested by no client", stored.message);
                    findings.add(Rule::Requested, text);
                    continue;
                };
                commits.configs.insert((key, stored.version), event);
                commits.note(event, &what, stored.revision, findings);
            }
        }
        for (name, versions) in &world.truth.schemas {
            for stored in versions {
                let what = format!("schema {name} version {} (revision {})", stored.version, stored.revision);
                let first = world.truth.scene.schemas.iter().find(|start| start.name == *name);
                if stored.version == 1 && first.is_some_and(|start| start.digest == stored.digest) {
                    continue;
                }
                let event = stored.serial.and_then(|serial| serials.get(&serial).copied());
                match event.map(|event| (event, &event.operation)) {
                    Some((event, Operation::Schema { name: own, digest, .. })) if own == name => {
                        if *digest != stored.digest {
                            findings.about(
                                Rule::Content,
                                event,
                                format!("{what} differs from the requested schema"),
                            );
                        }
                        commits.note(event, &what, stored.revision, findings);
                    }
                    _ => findings.add(Rule::Requested, format!("{what} was requested by no client")),
                }
            }
        }
        for key in world.truth.keys.keys() {
            commits.match_deletions(events, key, world.versions(key), findings);
        }
        commits
    }

    fn note(&mut self, event: &Event, what: &str, revision: u64, findings: &mut Findings) {
        if let Some(other) = self.revisions.insert(event.number, revision) {
            let parts = matches!(event.operation, Operation::Transact { .. });
            if !parts {
                let text = format!("it was applied at revision {other}, and again as {what}");
                findings.about(Rule::Once, event, text);
            } else if other != revision {
                let text =
                    format!("a part of it was applied at revision {other}, but another part is {what}");
                findings.about(Rule::Transaction, event, text);
            }
        }
        if matches!(event.outcome, Outcome::Refused { .. } | Outcome::Unsent { .. }) {
            findings.about(Rule::Refused, event, format!("it was refused, but was applied as {what}"));
        }
    }

    /// Assigns the acknowledged deletions of a key.
    fn match_deletions(
        &mut self,
        events: &'a [Event],
        key: &'a str,
        versions: &'a [Version],
        findings: &mut Findings,
    ) {
        let mut promised: BTreeMap<u64, &Event> = BTreeMap::new();
        for event in events {
            if let (Operation::Delete { key: own, .. }, Outcome::Written { revision, .. }) =
                (&event.operation, &event.outcome)
                && own == key
                && let Some(other) = first(promised.entry(*revision), event)
                && (event.token.is_none() || event.token != other.token)
            {
                let text = "another deletion of the key was acknowledged at the same revision";
                findings.between(Rule::Once, event, other, text);
            }
        }
        for stored in versions.iter().filter(|stored| !stored.is_live() && stored.serial().is_none()) {
            if let Some(event) = promised.get(&stored.revision) {
                let is_attempt = |other: &&Event| other.token == event.token && other.may_have_happened();
                let first = event.token.and_then(|_| events.iter().find(is_attempt));
                let event = first.unwrap_or(event);
                self.configs.insert((key, stored.version), event);
                self.revisions.insert(event.number, stored.revision);
            }
        }
    }

    /// Every deletion in the history that was not acknowledged must match a delete request with an unknown outcome. A
    /// request that named a version can only match the deletion that directly follows that version. The other requests
    /// are matched in the order of revisions. This finds an assignment if one exists, although there may be several.
    pub(super) fn check_orphans(
        &self,
        events: &[Event],
        world: &World<'_>,
        time: &RevisionBounds<'_>,
        findings: &mut Findings,
    ) {
        let promised = events.iter().filter(|event| event.outcome.is_acknowledged());
        let promised: BTreeSet<u64> = promised.filter_map(|event| event.token).collect();
        for (key, versions) in &world.truth.keys {
            let mut asked = BTreeSet::new();
            // All attempts with one idempotency key count as one deletion. If any attempt was acknowledged, that
            // deletion is already assigned.
            let unknown = events.iter().filter(|event| {
                event.outcome.is_unknown()
                    && event.token.is_none_or(|token| !promised.contains(&token) && asked.insert(token))
            });
            let mut named: BTreeMap<u64, u64> = BTreeMap::new();
            let mut free = Vec::new();
            for event in unknown {
                let floor = time.floor(event);
                match &event.operation {
                    Operation::Delete { key: own, guard: Precondition::Version(at) } if own == key => {
                        let lowest = named.entry(at + 1).or_insert(floor);
                        *lowest = floor.min(*lowest);
                    }
                    Operation::Delete { key: own, guard: Precondition::Present } if own == key => {
                        free.push(floor);
                    }
                    _ => {}
                }
            }
            free.sort_unstable();
            let mut free = free.into_iter().peekable();
            let orphans =
                versions.iter().filter(|stored| !stored.is_live() && self.of(key, stored.version).is_none());
            for stored in orphans {
                let is_named = named.get(&stored.version).is_some_and(|floor| *floor < stored.revision);
                if !is_named && free.next_if(|floor| *floor < stored.revision).is_none() {
                    let version = stored.version;
                    let revision = stored.revision;
                    let text =
                        format!("{key}: version {version} (revision {revision}) was deleted by no client");
                    findings.add(Rule::Requested, text);
                }
            }
        }
    }
}

/// Inserts the event. If the entry is occupied, returns the existing event.
fn first<'a>(place: Entry<'_, u64, &'a Event>, event: &'a Event) -> Option<&'a Event> {
    match place {
        Entry::Occupied(taken) => Some(taken.get()),
        Entry::Vacant(free) => {
            free.insert(event);
            None
        }
    }
}

/// Every acknowledged change is in the history, and matches its acknowledgement.
pub(super) fn check_acknowledged(events: &[Event], world: &World<'_>, findings: &mut Findings) {
    for event in events {
        let wrong = match (&event.operation, &event.outcome) {
            (
                Operation::Put { key, .. } | Operation::Rollback { key, .. },
                Outcome::Written { revision, shown },
            ) => {
                let Some(shown) = shown else { continue };
                match world.version(key, shown.version) {
                    None => Some(format!("the truth has no version {} of {key}", shown.version)),
                    Some(stored) if stored.revision != *revision => Some(format!(
                        "the truth has version {} at revision {}",
                        stored.version, stored.revision
                    )),
                    Some(stored) if stored.serial() != event.operation.serial() => Some(format!(
                        "version {} of the truth has the message {:?}",
                        stored.version, stored.message
                    )),
                    Some(stored) => stored.differs(shown).map(|wrong| format!("its response has {wrong}")),
                }
            }
            (Operation::Transact { .. }, Outcome::Transacted { revision, versions }) => {
                transacted(world, event, *revision, versions)
            }
            (Operation::Delete { key, .. }, Outcome::Written { revision, .. }) => {
                let there = world.newest(key, *revision).filter(|stored| stored.revision == *revision);
                match there {
                    Some(stored) if !stored.is_live() => None,
                    Some(stored) => Some(format!("revision {revision} is a {} of {key}", stored.kind)),
                    None => Some(format!("the truth has no deletion of {key} at revision {revision}")),
                }
            }
            (Operation::Schema { name, serial, .. }, Outcome::Registered { revision, version, digest }) => {
                match world.schema_version(name, *version) {
                    None => Some(format!("the truth has no version {version} of {name}")),
                    Some(stored) if stored.revision != *revision || stored.serial != Some(*serial) => {
                        let serial = stored.serial;
                        let revision = stored.revision;
                        Some(format!("version {version} has serial {serial:?} and revision {revision}"))
                    }
                    Some(stored) if stored.digest != *digest => {
                        Some("its response contains another schema".to_owned())
                    }
                    Some(_) => None,
                }
            }
            _ => None,
        };
        if let Some(wrong) = wrong {
            findings.about(Rule::Acknowledged, event, wrong);
        }
    }
}

/// The difference between a transaction and its acknowledgement.
fn transacted(world: &World<'_>, event: &Event, revision: u64, versions: &[(String, u64)]) -> Option<String> {
    let Operation::Transact { parts, serial } = &event.operation else { return None };
    parts.iter().zip(versions).find_map(|(part, (key, version))| match part.effect() {
        // Another rule checks preconditions; here only the returned version is compared.
        None => {
            let Part::Check { at, .. } = part else { return None };
            (version != at).then(|| format!("{part} is reported as version {version}"))
        }
        Some(_) => match world.version(key, *version) {
            None => Some(format!("the truth has no version {version} of {key}")),
            Some(stored) if stored.revision != revision || stored.serial() != Some(*serial) => {
                let message = &stored.message;
                let revision = stored.revision;
                Some(format!(
                    "{key} version {version} of the truth has the message {message:?} and revision {revision}"
                ))
            }
            Some(_) => None,
        },
    })
}
