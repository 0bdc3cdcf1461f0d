//! The events of configs.

use crate::audit::change::AuditChange;
use crate::entities::ConfigEvents;
use crate::entities::project::usage::ConfigUsage;
use crate::entities::rules::EntityEvent;
use crate::{
    ArchivedContent, ChangeAction, ChangeKind, Commit, Config, ConfigId, ConfigRevision, ConfigTombstone,
    DeletedConfig, EffectAction, Event, EventEffect, LayerMode, LayersHold, NewConfigVersion, Permission,
    ProjectName, Receipt, Resource, ResourceKind, SchemaId, SchemaName, SchemaRef, State, Version,
    WriteReceipt,
};
use std::collections::BTreeSet;

impl<'a> EntityEvent<'a> for ConfigEvents<'a> {
    fn evolve(&self, state: &mut State, committed: &Commit) {
        match *self {
            Self::ConfigPut(new) => put_config(state, committed, new),
            Self::ConfigDeleted(ConfigTombstone { id, version, near, .. }) => {
                delete_config(state, committed, id, *version);
                state.note_near(committed, &id.project, near);
            }
            Self::ConfigUnchanged { .. } => {}
            Self::LayersHeld { project, hold } => {
                if let Some(project) = state.projects.get_mut(project) {
                    let request_id = committed.request_id.clone();
                    project.layers_hold = hold.then_some(LayersHold { at: committed.at, request_id });
                }
            }
            Self::KeyHeld { id, hold } => hold_key(state, committed, id, *hold),
        }
    }

    fn audit(&self) -> Option<AuditChange<'a>> {
        let held = |hold: bool| if hold { ChangeAction::LayersHold } else { ChangeAction::LayersRelease };
        Some(match *self {
            Self::ConfigPut(new) => audited_put(new),
            Self::ConfigDeleted(ConfigTombstone { id, version, message, .. }) => AuditChange {
                message: Some(message.as_str()),
                ..AuditChange::new(ChangeAction::ConfigDelete, id).at(version.0)
            },
            Self::ConfigUnchanged { .. } => return None,
            Self::LayersHeld { project, hold } => AuditChange::new(held(*hold), project),
            Self::KeyHeld { id, hold } => AuditChange::new(held(*hold), id),
        })
    }

    fn effect(&self, before: &State) -> Option<EventEffect<'a>> {
        let (id, version, put) = match *self {
            Self::ConfigPut(new) => (&new.id, new.version, Some(new)),
            Self::ConfigDeleted(tombstone) => (&tombstone.id, tombstone.version, None),
            Self::ConfigUnchanged { .. } | Self::LayersHeld { .. } | Self::KeyHeld { .. } => return None,
        };
        let current = before.config(id).map(|config| config.version);
        let action = put.map_or(EffectAction::Delete, |_| EffectAction::of_write(current.is_some()));
        Some(EventEffect {
            from_version: Some(current.unwrap_or_default()),
            to_version: Some(version),
            before: current.map(|version| ArchivedContent::Config(id, version)),
            after: put.filter(|new| new.mode != LayerMode::Hide).map(|new| &new.content),
            ..EventEffect::new(
                action,
                ResourceKind::Config,
                id,
                Some((Permission::DocumentRead, Resource::Config(id))),
            )
        })
    }

    fn receipt(&self, after: &State, events: &[Event]) -> Option<Receipt> {
        let writes = events.iter().filter_map(written);
        let has_several = writes.clone().nth(1).is_some();
        match *self {
            // A transaction's receipt has only the versions, not the rows.
            _ if has_several && writes.clone().any(|write| write.unchanged) => {
                Some(Receipt::Writes(writes.collect()))
            }
            _ if has_several => Some(Receipt::Versions(writes.map(|write| write.version).collect())),
            Self::ConfigPut(new) => after.config(&new.id).cloned().map(Receipt::Config),
            Self::ConfigDeleted(tombstone) => Some(Receipt::ConfigDeleted(tombstone.version)),
            Self::ConfigUnchanged { id, version } => after
                .config(id)
                .filter(|config| config.version == *version)
                .cloned()
                .map(Receipt::ConfigUnchanged),
            Self::LayersHeld { .. } | Self::KeyHeld { .. } => None,
        }
    }
}

fn written(event: &Event) -> Option<WriteReceipt> {
    match event {
        Event::ConfigPut(NewConfigVersion { version, .. })
        | Event::ConfigDeleted(ConfigTombstone { version, .. }) => {
            Some(WriteReceipt { version: *version, unchanged: false })
        }
        Event::ConfigUnchanged { version, .. } => Some(WriteReceipt { version: *version, unchanged: true }),
        _ => None,
    }
}

fn audited_put(new: &NewConfigVersion) -> AuditChange<'_> {
    let (from_environment, from_version) = match &new.kind {
        ChangeKind::Promote { environment, from } => (Some(environment.as_str()), Some(from.0)),
        ChangeKind::Rollback { from } | ChangeKind::Undelete { from } => (None, Some(from.0)),
        ChangeKind::Create
        | ChangeKind::Update
        | ChangeKind::Patch
        | ChangeKind::Import
        | ChangeKind::Delete => (None, None),
    };
    AuditChange {
        binding: new.binding.as_ref().map(|binding| match binding.pinned {
            Some(version) => format!("{}@{version}", binding.schema),
            None => binding.schema.to_string(),
        }),
        digest: Some(new.digest),
        from_environment,
        from_version,
        message: Some(new.message.as_str()),
        mode: new.mode,
        unsealed: (!new.unsealed.is_empty()).then_some(&new.unsealed),
        schema: new.schema.as_ref().map(|schema| format!("{}@{}", schema.name, schema.version)),
        ..AuditChange::new(ChangeAction::ConfigPut, &new.id).at(new.version.0)
    }
}

fn put_config(state: &mut State, committed: &Commit, new: &NewConfigVersion) {
    let NewConfigVersion { id, version, binding, content, digest, created_at, mode, .. } = new;
    // A config that is created again continues the history of its tombstone.
    let before = state.configs.get(id).cloned();
    let (last, oldest, gaps, history) = if let Some(before) = &before {
        state.unbind(before, binding.as_ref().map(|binding| &binding.schema));
        // The current document becomes part of the history.
        let history = before.past_documents().saturating_add(before.bytes.into());
        (before.version, before.oldest, before.gaps.clone(), history)
    } else if let Some(retired) = state.remove_retired(id) {
        (retired.version, retired.oldest, retired.gaps, retired.past_bytes)
    } else {
        Default::default()
    };

    let config = Config {
        id: id.clone(),
        version: *version,
        revision: committed.revision,
        binding: binding.clone(),
        inherits_binding: new.inherits_binding,
        mode: *mode,
        digest: *digest,
        bytes: u32::try_from(content.as_str().len()).unwrap_or(u32::MAX),
        created_at: *created_at,
        updated_at: committed.at,
        updated_by: committed.author().clone(),
        oldest,
        past_bytes: state.counted(history),
        gaps: gaps.continued(last.0, version.0),
    };

    // This outdates any check of a new schema version that has not seen this document.
    if let Some(binding) = binding.as_ref().filter(|binding| binding.pinned.is_none())
        && let Some(schema) = state.schemas.get_mut(&id.schema_id(&binding.schema))
    {
        schema.bound_changed = committed.revision;
    }
    state.note_near(committed, &id.project, &new.near);

    state.insert_config(config, before.as_deref());
    state.mark(new, committed.revision, before.is_none());
}

fn delete_config(state: &mut State, committed: &Commit, id: &ConfigId, version: Version) {
    let oldest = state.oldest_retained(id);
    let gaps = state.gaps_before(id, version);
    let mut past_bytes = 0;
    if let Some(config) = state.configs.remove(id) {
        state.unbind(&config, None);
        past_bytes = state.counted(config.past_documents().saturating_add(config.bytes.into())).unwrap_or(0);
        state.count_layer(None, Some(&config));
        let before = ConfigUsage::by(&config, state.seen_above(id));
        state.count(&id.project, &ConfigUsage::default(), &before);
    }

    // The tombstone keeps the version from being reused, and shows an earlier check that the layer has changed.
    let retired = DeletedConfig { version, revision: committed.revision, oldest, past_bytes, gaps };
    state.insert_retired(id.clone(), retired);
}

/// Also removes the expired holds, whose requests never released them.
fn hold_key(state: &mut State, committed: &Commit, id: &ConfigId, hold: bool) {
    let Some(project) = state.projects.get_mut(&id.project) else { return };
    project.key_holds.retain(|key, held| *key != id.key && held.is_live(committed.at));
    if hold {
        let request_id = committed.request_id.clone();
        project.key_holds.insert(id.key.clone(), LayersHold { at: committed.at, request_id });
    }
}

impl State {
    /// Sets `bound_changed` of each schema in `near`, because this revision may have changed an effective document that
    /// follows the schema.
    fn note_near(&mut self, committed: &Commit, project: &ProjectName, near: &BTreeSet<SchemaName>) {
        for name in near {
            if let Some(schema) =
                self.schemas.get_mut(&SchemaId { project: project.clone(), name: name.clone() })
            {
                schema.bound_changed = committed.revision;
            }
        }
    }
}

impl Commit {
    /// The config versions that these events add to the archive.
    pub fn config_revisions(&self) -> impl Iterator<Item = ConfigRevision> + '_ {
        self.events.iter().filter_map(|event| match event {
            Event::ConfigPut(NewConfigVersion {
                id,
                version,
                kind,
                schema,
                content,
                digest,
                created_at,
                message,
                mode,
                inherits_binding,
                ..
            }) => Some(ConfigRevision {
                id: id.clone(),
                version: *version,
                revision: self.revision,
                kind: kind.clone(),
                schema: schema
                    .as_ref()
                    .map(|schema| SchemaRef { name: schema.name.clone(), version: schema.version }),
                content: (*mode != LayerMode::Hide).then(|| content.clone()),
                digest: *digest,
                message: message.clone(),
                at: self.at,
                created_at: *created_at,
                by: self.author().clone(),
                review_outcome: self.review_outcome(),
                mode: *mode,
                inherits_binding: *inherits_binding,
            }),
            Event::ConfigDeleted(ConfigTombstone { id, version, created_at, message, .. }) => {
                Some(ConfigRevision {
                    id: id.clone(),
                    version: *version,
                    revision: self.revision,
                    kind: crate::ChangeKind::Delete,
                    schema: None,
                    content: None,
                    digest: crate::Digest::default(),
                    message: message.clone(),
                    at: self.at,
                    created_at: *created_at,
                    by: self.author().clone(),
                    review_outcome: self.review_outcome(),
                    mode: LayerMode::Replace,
                    inherits_binding: false,
                })
            }
            _ => None,
        })
    }
}
