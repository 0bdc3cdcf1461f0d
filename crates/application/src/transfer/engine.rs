//! The schema engine of imports. An export may contain schemas that only the first release accepted.

use crate::ports::{Archive, CompiledSchema, SchemaEngine, SchemaFault, Validator, View};
use async_trait::async_trait;
use domain::{Content, SchemaId, SchemaVersion};
use std::sync::Arc;

/// Compiles every schema with [`SchemaEngine::compile_exported`].
pub(super) struct ImportEngine {
    inner: Arc<dyn SchemaEngine>,
    is_planning: bool,
}

impl ImportEngine {
    pub(super) fn new(inner: Arc<dyn SchemaEngine>) -> Self {
        Self { inner, is_planning: false }
    }

    /// An engine that bypasses the cache, because the versions in a planned state are not really registered.
    pub(super) fn for_planning(inner: Arc<dyn SchemaEngine>) -> Self {
        Self { inner, is_planning: true }
    }
}

#[async_trait]
impl SchemaEngine for ImportEngine {
    async fn compile(
        &self,
        id: &SchemaId,
        schema: &Content,
        view: &View,
    ) -> Result<CompiledSchema, SchemaFault> {
        self.inner.compile_exported(id, schema, view).await
    }

    async fn committed(
        &self,
        id: &SchemaId,
        version: SchemaVersion,
        archive: &dyn Archive,
    ) -> Result<Arc<dyn Validator>, SchemaFault> {
        if self.is_planning {
            return Err(SchemaFault::Missing(id.name.to_string(), version.0));
        }
        self.inner.committed(id, version, archive).await
    }
}
