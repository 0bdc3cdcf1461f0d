//! The schema engine of imports. An export may contain schemas that only the first release accepted.

use crate::ports::{Archive, CompiledSchema, SchemaEngine, SchemaFault, Validator, View};
use async_trait::async_trait;
use domain::{Content, SchemaId, SchemaVersion};
use std::sync::Arc;

/// Compiles every schema with [`SchemaEngine::compile_exported`].
pub(super) struct ImportEngine(pub(super) Arc<dyn SchemaEngine>);

#[async_trait]
impl SchemaEngine for ImportEngine {
    async fn compile(
        &self,
        id: &SchemaId,
        schema: &Content,
        view: &View,
    ) -> Result<CompiledSchema, SchemaFault> {
        self.0.compile_exported(id, schema, view).await
    }

    async fn committed(
        &self,
        id: &SchemaId,
        version: SchemaVersion,
        archive: &dyn Archive,
    ) -> Result<Arc<dyn Validator>, SchemaFault> {
        self.0.committed(id, version, archive).await
    }
}
