//! Documents and schemas: the history is replayed and validated without a schema library.
//!
//! A binding follows the newest version of a schema or is pinned to one. The history does not say which, so the binding
//! is read from the operation that wrote the version.

use super::commits::Commits;
use super::report::{Findings, Rule};
use super::world::World;
use crate::document::satisfies;
use crate::operation::{Bind, Effect, SchemaRef};
use crate::truth::Version;
use std::collections::BTreeMap;

/// The binding of a version.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) enum BoundVersion {
    /// No binding.
    Free,
    /// Follows the newest version of a schema.
    Follow(String),
    /// Pinned to one version.
    Pin(SchemaRef),
    /// Unknown, because the writer is unknown.
    Unknown,
}

/// The binding of each version of each key.
pub(super) struct Bindings<'a>(BTreeMap<(&'a str, u64), BoundVersion>);

impl<'a> Bindings<'a> {
    pub(super) fn replay(world: &World<'a>, commits: &Commits<'_>) -> Self {
        let mut bindings = BTreeMap::new();
        for (key, versions) in &world.truth.keys {
            let mut held = BoundVersion::Free;
            for stored in versions {
                held = if stored.is_live() {
                    let event = commits.of(key, stored.version);
                    match event.and_then(|event| event.operation.effect_on(key)) {
                        Some((_, Effect::Put(bind, _))) => after(bind, held),
                        Some((_, Effect::Rollback(_))) => held,
                        _ => BoundVersion::Unknown,
                    }
                } else {
                    BoundVersion::Free
                };
                bindings.insert((key.as_str(), stored.version), held.clone());
            }
        }
        Self(bindings)
    }

    /// The binding of a version; an absent config has none.
    pub(super) fn of(&self, key: &str, version: Option<&Version>) -> BoundVersion {
        let live = version.filter(|version| version.is_live());
        live.map_or(BoundVersion::Free, |stored| {
            self.0.get(&(key, stored.version)).cloned().unwrap_or(BoundVersion::Unknown)
        })
    }
}

/// The binding after a write.
pub(super) fn after(bind: &Bind, before: BoundVersion) -> BoundVersion {
    match bind {
        Bind::Keep => before,
        Bind::Free => BoundVersion::Free,
        Bind::Follow(name) => BoundVersion::Follow(name.clone()),
        Bind::Pin(pin) => BoundVersion::Pin(pin.clone()),
    }
}

impl BoundVersion {
    /// The schema version of the binding at a revision; `Err` if it is unknown.
    pub(super) fn means(&self, world: &World<'_>, revision: u64) -> Result<Option<SchemaRef>, ()> {
        match self {
            Self::Free => Ok(None),
            Self::Pin(pin) => Ok(Some(pin.clone())),
            Self::Follow(name) => {
                let version = world.newest_schema(name, revision).ok_or(())?.version;
                Ok(Some(SchemaRef { name: name.clone(), version }))
            }
            Self::Unknown => Err(()),
        }
    }
}

/// Whether a document satisfies a schema version; true for schema versions that this crate did not make.
pub(super) fn is_satisfied(world: &World<'_>, schema: &SchemaRef, limit: Option<u64>) -> bool {
    let version = world.schema_version(&schema.name, schema.version);
    version.and_then(|stored| stored.maximum).is_none_or(|maximum| satisfies(limit, maximum))
}

pub(super) fn check(world: &World<'_>, bindings: &Bindings<'_>, findings: &mut Findings) {
    for (key, versions) in &world.truth.keys {
        for stored in versions.iter().filter(|stored| stored.is_live()) {
            check_written(world, bindings, key, stored, findings);
        }
    }
    for (name, versions) in &world.truth.schemas {
        for schema in versions {
            let pin = SchemaRef { name: name.clone(), version: schema.version };
            if schema.maximum.is_none() {
                let text =
                    format!("schema {name} version {} differs from every registered schema", schema.version);
                findings.add(Rule::Content, text);
            }
            for key in world.truth.keys.keys() {
                let Some(stored) = world.live(key, schema.revision) else { continue };
                let follows = bindings.of(key, Some(stored)) == BoundVersion::Follow(name.clone());
                let limit = stored.content.as_ref().and_then(|content| content.limit);
                if follows && !is_satisfied(world, &pin, limit) {
                    let version = schema.version;
                    let revision = schema.revision;
                    let text = format!(
                        "revision {revision}, which made schema {name} version {version} (maximum {:?}), left \
                         {key} version {} with limit {limit:?}",
                        schema.maximum, stored.version
                    );
                    findings.add(Rule::Schema, text);
                }
            }
        }
    }
}

/// A config version must name the schema version that applied when it was written, and its document must satisfy that
/// schema version.
fn check_written(
    world: &World<'_>,
    bindings: &Bindings<'_>,
    key: &str,
    stored: &Version,
    findings: &mut Findings,
) {
    let limit = stored.content.as_ref().and_then(|content| content.limit);
    let named = format!("{key} version {} (revision {})", stored.version, stored.revision);
    if let Ok(meant) = bindings.of(key, Some(stored)).means(world, stored.revision)
        && meant != stored.schema
    {
        let text = format!("{named} is bound to {meant:?}, but was checked against {:?}", stored.schema);
        findings.add(Rule::Schema, text);
    }
    let Some(schema) = &stored.schema else { return };
    let there = world.schema_version(&schema.name, schema.version);
    if there.is_none_or(|there| there.revision > stored.revision) {
        findings.add(Rule::Schema, format!("{named} names {schema:?}, which did not exist"));
    } else if !is_satisfied(world, schema, limit) {
        findings.add(Rule::Schema, format!("{named} has limit {limit:?} and violates {schema:?}"));
    }
}
