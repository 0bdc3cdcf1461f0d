//! The schema engine: compiles schemas on a dedicated thread pool, and caches them.

use crate::closure::{ClosureSchema, SchemaOrigin, SchemaSource};
use crate::compile::{CompileStep, compile};
use crate::flag::{self, FlagValidator};
use crate::pool::Pool;
use crate::validator::CachedValidator;
use application::ports::{Archive, CompiledSchema, SchemaEngine, SchemaFault, Validator, View};
use async_trait::async_trait;
use domain::{BUILT_IN_VERSION, Content, ProjectName, SchemaId, SchemaName, SchemaVersion};
use moka::sync::Cache;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// Capacity of the cache of compiled schemas, in bytes (estimated).
pub const CACHE_WEIGHT_MAX: u64 = 256 * 1024 * 1024;

type CacheKey = (ProjectName, SchemaName, SchemaVersion);

/// Compiles JSON Schemas of drafts 4 to 2020-12 and caches the committed ones. Clones share the cache.
#[derive(Clone)]
pub struct JsonSchemaEngine {
    cache: Cache<CacheKey, Arc<CachedValidator>>,
    hits: Arc<AtomicU64>,
    misses: Arc<AtomicU64>,
    pool: Arc<Pool>,
}

impl fmt::Debug for JsonSchemaEngine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("JsonSchemaEngine").field("cached", &self.cache.entry_count()).finish_non_exhaustive()
    }
}

impl Default for JsonSchemaEngine {
    fn default() -> Self {
        Self::new()
    }
}

impl JsonSchemaEngine {
    /// An engine with an empty cache.
    pub fn new() -> Self {
        let cache = Cache::builder()
            .max_capacity(CACHE_WEIGHT_MAX)
            .weigher(|_: &CacheKey, validator: &Arc<CachedValidator>| {
                u32::try_from(validator.compiled.bytes).unwrap_or(u32::MAX)
            })
            .build();
        Self { cache, hits: Arc::default(), misses: Arc::default(), pool: Arc::new(Pool::new()) }
    }

    /// The hits and misses of the cache of compiled schemas.
    pub fn lookups(&self) -> (u64, u64) {
        (self.hits.load(Ordering::Relaxed), self.misses.load(Ordering::Relaxed))
    }

    /// Compiles a schema that is not registered yet; its references resolve in `view`.
    async fn compile_offered(
        &self,
        id: &SchemaId,
        schema: ClosureSchema,
        view: &View,
    ) -> Result<CompiledSchema, SchemaFault> {
        let source =
            SchemaSource { project: &id.project, archive: &*view.archive, offered: Some((id, &view.state)) };
        let validator = self.compile_closure(schema, &source).await?;
        let dialect = validator.compiled.dialect;
        let uses = validator.compiled.uses.clone();
        #[cfg(feature = "simulation")]
        if planted::is(planted::Fault::SchemaWithoutCheck) {
            let lax = Content::from_compact("true").map_err(|_| SchemaFault::Invalid(Vec::new()))?;
            let lax = ClosureSchema::first(lax, SchemaOrigin::Submitted, &[]);
            let validator = Arc::new(self.compile_closure(lax, &source).await?);
            return Ok(CompiledSchema { dialect, uses, validator });
        }
        Ok(CompiledSchema { dialect, uses, validator: Arc::new(validator) })
    }

    /// The compiled form of a registered version or of the built-in schema.
    async fn cached(
        &self,
        id: &SchemaId,
        version: SchemaVersion,
        archive: &dyn Archive,
    ) -> Result<Arc<CachedValidator>, SchemaFault> {
        let key = (id.project.clone(), id.name.clone(), version);
        if let Some(validator) = self.cache.get(&key) {
            self.hits.fetch_add(1, Ordering::Relaxed);
            return Ok(validator);
        }
        self.misses.fetch_add(1, Ordering::Relaxed);
        let first = if version == BUILT_IN_VERSION {
            ClosureSchema::first(flag::schema(id), SchemaOrigin::Submitted, &[])
        } else {
            let found = archive.schema_revision(id, version)?;
            let found = found.ok_or_else(|| SchemaFault::Missing(id.name.to_string(), version.0))?;
            ClosureSchema::first(found.schema, SchemaOrigin::Stored, &found.uses)
        };
        let source = SchemaSource { project: &id.project, archive, offered: None };
        let compiled = Arc::new(self.compile_closure(first, &source).await?);
        self.cache.insert(key, compiled.clone());
        Ok(compiled)
    }

    /// Compiles `first` with the schemas that it references; one round for each level of references.
    async fn compile_closure(
        &self,
        first: ClosureSchema,
        source: &SchemaSource<'_>,
    ) -> Result<CachedValidator, SchemaFault> {
        let mut documents = vec![first];
        loop {
            let given = documents.clone();
            let compiled = self.pool.run(source.project, move |_| compile(&given)).await?;
            match compiled.map_err(SchemaFault::Invalid)? {
                CompileStep::Wants(wants) => {
                    for wanted in &wants {
                        source.load(&mut documents, wanted)?;
                    }
                }
                CompileStep::Done(compiled) => {
                    let pool = self.pool.clone();
                    let project = source.project.clone();
                    return Ok(CachedValidator { compiled: Arc::from(compiled), pool, project });
                }
            }
        }
    }
}

#[async_trait]
impl SchemaEngine for JsonSchemaEngine {
    async fn compile(
        &self,
        id: &SchemaId,
        schema: &Content,
        view: &View,
    ) -> Result<CompiledSchema, SchemaFault> {
        self.compile_offered(id, ClosureSchema::first(schema.clone(), SchemaOrigin::Submitted, &[]), view)
            .await
    }

    async fn compile_exported(
        &self,
        id: &SchemaId,
        schema: &Content,
        view: &View,
    ) -> Result<CompiledSchema, SchemaFault> {
        self.compile_offered(id, ClosureSchema::first(schema.clone(), SchemaOrigin::Exported, &[]), view)
            .await
    }

    async fn committed(
        &self,
        id: &SchemaId,
        version: SchemaVersion,
        archive: &dyn Archive,
    ) -> Result<Arc<dyn Validator>, SchemaFault> {
        let validator = self.cached(id, version, archive).await?;
        if version == BUILT_IN_VERSION {
            let pool = self.pool.clone();
            return Ok(Arc::new(FlagValidator { shape: validator, pool, id: id.clone() }));
        }
        Ok(validator)
    }

    fn built_in_schema(&self, id: &SchemaId) -> Option<Content> {
        Some(flag::schema(id))
    }
}
