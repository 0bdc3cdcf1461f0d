//! The commands of schemas.

use crate::entities::SchemaCommands;
use crate::entities::rules::{Decision, EntityCommand, within};
use crate::limits::{SCHEMA_REFS_MAX, SCHEMAS_PER_PROJECT_MAX};
use crate::{
    CommandProperties, CommandWeight, Event, Limit, NewSchemaVersion, Permission, Rejection, Resource,
    Schema, SchemaCreation, SchemaId, SchemaMode, SchemaUpdate, SchemaUse, SchemaVersion,
};

/// Maximum number of referring schemas that are listed when a deletion is rejected.
const USERS_LISTED_MAX: usize = 10;

impl<'a> EntityCommand<'a> for SchemaCommands<'a> {
    fn properties(&self) -> CommandProperties<'a> {
        let (id, weight) = match *self {
            Self::CreateSchema(SchemaCreation { id, schema, .. })
            | Self::UpdateSchema(SchemaUpdate { id, schema, .. }) => {
                (id, CommandWeight::Grows { content_bytes: schema.as_str().len() })
            }
            Self::HoldSchema { id, .. } | Self::DeleteSchema { id, .. } => (id, CommandWeight::Steady),
        };
        CommandProperties::new(Some(&id.project), weight)
    }

    fn decide(&self, decision: &Decision<'_>) -> Result<Vec<Event>, Rejection> {
        match *self {
            Self::CreateSchema(creation) => decision.create_schema(creation),
            Self::UpdateSchema(update) => decision.update_schema(update),
            Self::HoldSchema { id, hold } => decision.hold_schema(id, *hold),
            Self::DeleteSchema { id, expected } => decision.delete_schema(id, *expected),
        }
    }
}

impl Decision<'_> {
    fn create_schema(&self, creation: &SchemaCreation) -> Result<Vec<Event>, Rejection> {
        let SchemaCreation { id, schema, dialect, mode, uses } = creation;
        self.require(Permission::SchemaWrite, Resource::Project(&id.project))?;
        self.existing_project(&id.project)?;
        // A schema of the project hides the built-in one, which must not happen to configs that are bound to that.
        if self.state.schema(id).is_some() || (self.state.is_built_in(id) && self.state.bound_count(id) > 0) {
            return Err(Rejection::SchemaExists(id.clone()));
        }
        within(Limit::SchemasPerProject, self.state.schemas(&id.project).count(), SCHEMAS_PER_PROJECT_MAX)?;
        self.references_hold(id, uses)?;
        self.room_for_schema(&id.project, schema)?;

        Ok(vec![Event::SchemaRegistered(NewSchemaVersion {
            id: id.clone(),
            version: self
                .next_schema_version(self.state.retired_schemas.get(id).copied().unwrap_or_default()),
            first: true,
            schema: schema.clone(),
            dialect: *dialect,
            mode: *mode,
            uses: uses.clone(),
        })])
    }

    /// Rejects the version if its check is outdated: after the revision `checked`, a document that follows the schema
    /// was written, or an environment's base changed. This does not apply under [`SchemaMode::Ratchet`], which allows
    /// failing documents.
    fn update_schema(&self, update: &SchemaUpdate) -> Result<Vec<Event>, Rejection> {
        let SchemaUpdate { id, schema, dialect, mode, expected, checked, uses } = update;
        self.require(Permission::SchemaWrite, Resource::Project(&id.project))?;
        let current = self.expected_schema(id, *expected)?;
        self.require_secrets(self.state.secrets_checked_by(id))?;

        let mode = mode.unwrap_or(current.mode);
        if mode == SchemaMode::Strict
            && (current.bound_changed > *checked || self.state.is_relinked(&id.project, *checked))
        {
            return Err(Rejection::BoundDocumentsChanged(id.clone()));
        }
        self.references_hold(id, uses)?;
        self.room_for_schema(&id.project, schema)?;

        Ok(vec![Event::SchemaRegistered(NewSchemaVersion {
            id: id.clone(),
            version: self.next_schema_version(current.latest),
            first: false,
            schema: schema.clone(),
            dialect: *dialect,
            mode,
            uses: uses.clone(),
        })])
    }

    fn hold_schema(&self, id: &SchemaId, hold: bool) -> Result<Vec<Event>, Rejection> {
        self.require(Permission::SchemaWrite, Resource::Project(&id.project))?;
        self.expected_schema(id, None)?;
        Ok(vec![Event::SchemaHeld { id: id.clone(), hold }])
    }

    fn delete_schema(&self, id: &SchemaId, expected: Option<SchemaVersion>) -> Result<Vec<Event>, Rejection> {
        self.require(Permission::SchemaDelete, Resource::Project(&id.project))?;
        let current = self.expected_schema(id, expected)?;
        let bound_documents = self.state.bound_count(id);
        if bound_documents > 0 {
            return Err(Rejection::SchemaInUse { id: id.clone(), bound_documents });
        }
        let users = self.state.schemas(&id.project).filter(|other| other.uses.contains(&id.name));
        let by: Vec<_> = users.map(|user| user.id.name.clone()).take(USERS_LISTED_MAX).collect();
        if !by.is_empty() {
            return Err(Rejection::SchemaUsed { id: id.clone(), by });
        }
        Ok(vec![Event::SchemaDeleted { id: id.clone(), version: current.latest }])
    }

    /// Checks that the references still resolve to the same versions and form no cycle. Schemas in a cycle could never
    /// be deleted.
    fn references_hold(&self, id: &SchemaId, uses: &[SchemaUse]) -> Result<(), Rejection> {
        if uses.len() > SCHEMA_REFS_MAX {
            let limit = Limit::ReferencesPerSchema;
            let max = SCHEMA_REFS_MAX as u64;
            return Err(Rejection::LimitReached { limit, max });
        }

        let other =
            |reference: &SchemaUse| SchemaId { project: id.project.clone(), name: reference.name.clone() };
        let holds = |reference: &SchemaUse| {
            self.state.schema(&other(reference)).is_some_and(|schema| {
                schema.has(reference.version) && (!reference.newest || reference.version == schema.latest)
            })
        };
        if uses.iter().all(holds) && !self.state.schemas_lead_to(uses.iter().map(other), id) {
            Ok(())
        } else {
            Err(Rejection::ReferencesOutdated(id.clone()))
        }
    }

    fn next_schema_version(&self, last: SchemaVersion) -> SchemaVersion {
        SchemaVersion(self.state.next_number(last.0))
    }

    fn expected_schema(&self, id: &SchemaId, expected: Option<SchemaVersion>) -> Result<&Schema, Rejection> {
        self.existing_project(&id.project)?;
        let current = self.state.schema(id).ok_or_else(|| Rejection::SchemaNotFound(id.clone()))?;
        match expected {
            Some(expected) if expected != current.latest => {
                Err(Rejection::SchemaVersionConflict { id: id.clone(), expected, current: current.latest })
            }
            _ => Ok(current),
        }
    }
}
