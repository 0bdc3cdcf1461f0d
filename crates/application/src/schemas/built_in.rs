//! The built-in schema, in the form in which registered schemas are read.

use super::{SchemaDetail, Schemas};
use crate::ports::{SchemaWarnings, View};
use domain::{
    Actor, BUILT_IN_VERSION, Dialect, NumberGaps, Revision, Schema, SchemaId, SchemaMode, SchemaRevision,
};
use std::collections::BTreeSet;

impl Schemas {
    /// The built-in schema, if the id means it. It counts as created with the project.
    pub(super) fn built_in(&self, view: &View, id: &SchemaId) -> Option<SchemaDetail> {
        let project = view.state.project(&id.project).filter(|_| view.state.is_built_in(id))?;
        let body = self.engine.built_in_schema(id)?;
        let dialect = Dialect::Draft202012;
        let at = project.created_at;
        let revision = Revision::default();

        let schema = Schema {
            id: id.clone(),
            latest: BUILT_IN_VERSION,
            first: BUILT_IN_VERSION,
            dialect,
            mode: SchemaMode::Strict,
            created_at: at,
            created_by: Actor::System,
            revision,
            bound_changed: revision,
            uses: BTreeSet::new(),
            held_at: None,
            bytes: 0,
            gaps: NumberGaps::default(),
        };

        let version = SchemaRevision {
            id: id.clone(),
            version: BUILT_IN_VERSION,
            revision,
            schema: body,
            dialect,
            at,
            by: Actor::System,
            uses: Vec::new(),
        };

        Some(SchemaDetail {
            schema,
            version,
            bound_documents: view.state.bound_count(id),
            revision: view.state.revision(),
            stale_for_ms: view.stale_for_ms,
            warnings: SchemaWarnings::default(),
        })
    }
}
