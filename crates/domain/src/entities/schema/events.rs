//! The events and the table of schemas.

use crate::audit::change::AuditChange;
use crate::entities::SchemaEvents;
use crate::entities::rules::EntityEvent;
use crate::{
    ApplyRules, ArchivedContent, ChangeAction, Commit, EffectAction, Event, EventEffect, NewSchemaVersion,
    NumberGaps, Permission, ProjectName, Receipt, Resource, ResourceKind, Schema, SchemaId, SchemaName,
    SchemaRevision, SchemaVersion, State, Version,
};
use std::collections::BTreeSet;

impl<'a> EntityEvent<'a> for SchemaEvents<'a> {
    fn evolve(&self, state: &mut State, committed: &Commit) {
        match *self {
            Self::SchemaRegistered(new) => register_schema(state, committed, new),
            Self::SchemaHeld { id, hold } => {
                if let Some(schema) = state.schemas.get_mut(id) {
                    schema.held_at = hold.then_some(committed.at);
                }
            }
            Self::SchemaDeleted { id, version } => delete_schema(state, id, *version),
        }
    }

    fn audit(&self) -> Option<AuditChange<'a>> {
        Some(match *self {
            Self::SchemaRegistered(NewSchemaVersion { id, version, schema, uses, .. }) => AuditChange {
                digest: Some(schema.digest()),
                references: (!uses.is_empty())
                    .then(|| uses.iter().map(|used| format!("{}@{}", used.name, used.version)).collect()),
                ..AuditChange::new(ChangeAction::SchemaRegister, id).at(version.0)
            },
            Self::SchemaHeld { id, hold: true } => AuditChange::new(ChangeAction::SchemaHold, id),
            Self::SchemaHeld { id, hold: false } => AuditChange::new(ChangeAction::SchemaRelease, id),
            Self::SchemaDeleted { id, version } => {
                AuditChange::new(ChangeAction::SchemaDelete, id).at(version.0)
            }
        })
    }

    fn effect(&self, before: &State) -> Option<EventEffect<'a>> {
        let effect = |action, id: &'a SchemaId| {
            EventEffect::new(
                action,
                ResourceKind::Schema,
                id,
                Some((Permission::SchemaRead, Resource::Project(&id.project))),
            )
        };
        match *self {
            Self::SchemaRegistered(NewSchemaVersion { id, version, schema, .. }) => {
                let latest = before.schema(id).map(|schema| schema.latest);
                Some(EventEffect {
                    from_version: Some(Version(latest.unwrap_or_default().0)),
                    to_version: Some(Version(version.0)),
                    before: latest.map(|latest| ArchivedContent::Schema(id, latest)),
                    after: Some(schema),
                    ..effect(EffectAction::of_write(latest.is_some()), id)
                })
            }
            Self::SchemaHeld { .. } => None,
            Self::SchemaDeleted { id, version } => Some(EventEffect {
                from_version: Some(Version(version.0)),
                ..effect(EffectAction::Delete, id)
            }),
        }
    }

    fn receipt(&self, after: &State, _: &[Event]) -> Option<Receipt> {
        match *self {
            Self::SchemaRegistered(NewSchemaVersion { id, .. }) => Some(Receipt::Schema {
                schema: after.schema(id)?.clone(),
                bound_documents: after.bound_count(id),
            }),
            Self::SchemaHeld { .. } | Self::SchemaDeleted { .. } => None,
        }
    }
}

fn register_schema(state: &mut State, committed: &Commit, new: &NewSchemaVersion) {
    let NewSchemaVersion { id, version, first, dialect, mode, uses, schema: content } = new;
    let earlier = state.schemas.get(id).filter(|_| !first);
    let mut all_uses = earlier.map_or_default(|schema| schema.uses.clone());
    all_uses.extend(uses.iter().map(|used| used.name.clone()));
    let bytes = earlier.map_or(0, |schema| schema.bytes).saturating_add(content.as_str().len() as u64);

    let schema = Schema {
        id: id.clone(),
        latest: *version,
        first: earlier.map_or(*version, |schema| schema.first),
        dialect: *dialect,
        mode: *mode,
        created_at: committed.at,
        created_by: committed.author().clone(),
        revision: committed.revision,
        bound_changed: earlier.map_or(committed.revision, |schema| schema.bound_changed),
        uses: all_uses,
        held_at: None,
        bytes: state.counted(bytes).unwrap_or(0),
        gaps: earlier
            .map_or_else(NumberGaps::default, |schema| schema.gaps.continued(schema.latest.0, version.0)),
    };

    state.retired_schemas.remove(id);
    state.insert_schema(schema);
}

fn delete_schema(state: &mut State, id: &SchemaId, version: SchemaVersion) {
    if let Some(schema) = state.schemas.remove(id) {
        state.count_schema(&id.project, None, Some(&schema));
    }
    state.retired_schemas.insert(id.clone(), version);
}

impl State {
    pub fn schema(&self, id: &SchemaId) -> Option<&Schema> {
        self.schemas.get(id)
    }

    /// The schemas of a project, in order.
    pub fn schemas<'a>(&'a self, project: &'a ProjectName) -> impl Iterator<Item = &'a Schema> + 'a {
        let first = crate::SchemaName::min();
        let start = SchemaId { project: project.clone(), name: first };
        self.schemas
            .range(start..)
            .map(|(_, schema)| schema)
            .take_while(move |schema| schema.id.project == *project)
    }

    /// Whether any schema in `from` is `to` or refers to `to`, directly or indirectly. References in all versions
    /// count.
    pub fn schemas_lead_to(&self, from: impl Iterator<Item = SchemaId>, to: &SchemaId) -> bool {
        let mut open: Vec<_> = from.collect();
        let mut seen = BTreeSet::new();
        while let Some(id) = open.pop() {
            if id == *to {
                return true;
            }
            if let Some(schema) = self.schema(&id).filter(|_| seen.insert(id.clone())) {
                let used = |name: &SchemaName| SchemaId { project: id.project.clone(), name: name.clone() };
                open.extend(schema.uses.iter().map(used));
            }
        }
        false
    }

    pub(crate) fn insert_schema(&mut self, schema: Schema) {
        let now = schema.clone();
        let before = self.schemas.insert(now.id.clone(), schema);
        self.count_schema(&now.id.project, Some(&now), before.as_ref());
    }
}

impl Commit {
    /// The schema versions that these events add to the archive.
    pub fn schema_revisions(&self) -> impl Iterator<Item = SchemaRevision> + '_ {
        self.events.iter().filter_map(|event| match event {
            Event::SchemaRegistered(NewSchemaVersion { id, version, schema, dialect, uses, .. }) => {
                Some(SchemaRevision {
                    id: id.clone(),
                    version: *version,
                    revision: self.revision,
                    schema: schema.clone(),
                    dialect: *dialect,
                    at: self.at,
                    by: self.author().clone(),
                    uses: uses.clone(),
                })
            }
            _ => None,
        })
    }

    /// The schemas that these events delete, each with its newest version. The archive removes all versions up to and
    /// including that version.
    pub fn schemas_gone(&self) -> impl Iterator<Item = (&SchemaId, SchemaVersion)> + '_ {
        self.events.iter().filter_map(|event| match event {
            Event::SchemaDeleted { id, version } if self.rules == ApplyRules::Current => Some((id, *version)),
            _ => None,
        })
    }
}
