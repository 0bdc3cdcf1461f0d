//! The schema engine: compiles schemas, caches them, and validates documents. All work runs on a dedicated thread pool,
//! except short checks of small documents.

use crate::closure::{ClosureSchema, SchemaOrigin, SchemaSource};
use crate::compile::{CompileStep, CompiledProgram, compile};
use crate::evaluate::{CHECK_STEPS_MAX, Stop};
use crate::flag::{self, FlagValidator};
use crate::pool::Pool;
use crate::violation::in_schema;
use application::ports::{
    Archive, CheckFault, CompiledSchema, SchemaEngine, SchemaFault, SchemaWarnings, Validator, View,
    Violation,
};
use async_trait::async_trait;
use domain::{
    BUILT_IN_VERSION, ConfigId, Content, ProjectName, SchemaId, SchemaName, SchemaVersion, Version,
};
use moka::sync::Cache;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

/// Capacity of the cache of compiled schemas, in bytes (estimated).
pub const CACHE_WEIGHT_MAX: u64 = 256 * 1024 * 1024;
/// A survey validates many stored documents against one schema. It is split into this many concurrent parts.
const SURVEY_PARTS: usize = 2;
/// Limits of one turn on the thread pool, in documents and in approximate steps. When a limit is reached, another
/// project gets its turn.
const TURN_DOCUMENTS: usize = 64;
const TURN_STEPS: u64 = CHECK_STEPS_MAX / 20;
/// A turn also ends after documents of this size, in bytes: each is parsed, and may first be merged from its layers.
const TURN_BYTES: usize = 1024 * 1024;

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

/// A cached compiled schema.
struct CachedValidator {
    compiled: Arc<CompiledProgram>,
    pool: Arc<Pool>,
    project: ProjectName,
}

#[async_trait]
impl Validator for CachedValidator {
    async fn violations(&self, document: &Content) -> Result<Vec<Violation>, CheckFault> {
        // Try a short check on this thread first: most checks cost less than a switch to the thread pool.
        if self.compiled.passes_short_check(document) {
            tokio::task::consume_budget().await;
            return Ok(Vec::new());
        }
        self.check(document.clone(), None).await
    }

    async fn violations_allowing(
        &self,
        document: &Content,
        stored: &Content,
    ) -> Result<Vec<Violation>, CheckFault> {
        self.check(document.clone(), Some(stored.clone())).await
    }

    fn marks_secrets(&self) -> bool {
        !self.compiled.program.secrets.is_empty()
    }

    async fn secret_pointers(&self, document: &Content) -> Result<Vec<String>, CheckFault> {
        let compiled = self.compiled.clone();
        let document = document.clone();
        let search = move |_: &AtomicBool| {
            let value = exact_json::parse(document.as_str()).ok_or(CheckFault::Failed)?;
            crate::secrets::pointers(&compiled.program, &value)
                .ok_or(CheckFault::TooExpensive { steps_max: CHECK_STEPS_MAX })
        };
        self.pool.run(&self.project, search).await?
    }

    fn warnings(&self) -> SchemaWarnings {
        self.compiled.warnings.clone()
    }

    async fn survey(
        &self,
        archive: &Arc<dyn Archive>,
        mut documents: Vec<(ConfigId, Version)>,
    ) -> Result<Vec<Option<Vec<Violation>>>, CheckFault> {
        let second = documents.split_off(documents.len().div_ceil(SURVEY_PARTS));
        let (first, second) =
            tokio::join!(self.survey_part(archive, documents), self.survey_part(archive, second));
        let mut found = first?;
        found.extend(second?);
        Ok(found)
    }
}

impl CachedValidator {
    /// Validates a document on the thread pool. The numbers of `stored` are not limited.
    async fn check(&self, document: Content, stored: Option<Content>) -> Result<Vec<Violation>, CheckFault> {
        let compiled = self.compiled.clone();
        let work = move |cancelled: &AtomicBool| compiled.check(&document, stored.as_ref(), cancelled);
        match self.pool.run(&self.project, work).await? {
            Ok(evaluated) => Ok(evaluated.violations),
            Err(Stop::TooExpensive) => Err(CheckFault::TooExpensive { steps_max: CHECK_STEPS_MAX }),
            Err(Stop::Cancelled) => Err(CheckFault::Busy),
        }
    }

    /// Validates documents one after another, taking turns with other projects.
    async fn survey_part(
        &self,
        archive: &Arc<dyn Archive>,
        documents: Vec<(ConfigId, Version)>,
    ) -> Result<Vec<Option<Vec<Violation>>>, CheckFault> {
        let documents = Arc::new(documents);
        let mut found = Vec::new();
        while found.len() < documents.len() {
            let compiled = self.compiled.clone();
            let archive = archive.clone();
            let from = found.len();
            let documents = documents.clone();
            let work = move |cancelled: &AtomicBool| {
                survey_turn(&compiled, &*archive, &documents[from..], cancelled)
            };
            found.extend(self.pool.run(&self.project, work).await??);
        }
        Ok(found)
    }
}

/// Reads and validates the documents of one turn, at least one document.
fn survey_turn(
    compiled: &CompiledProgram,
    archive: &dyn Archive,
    documents: &[(ConfigId, Version)],
    cancelled: &AtomicBool,
) -> Result<Vec<Option<Vec<Violation>>>, CheckFault> {
    let mut found = Vec::new();
    let mut steps = 0;
    let mut bytes = 0;

    for (id, version) in documents.iter().take(TURN_DOCUMENTS) {
        let content = archive.config_revision(id, *version)?.and_then(|revision| revision.content);
        bytes += content.as_ref().map_or(0, |content| content.as_str().len());
        found.push(match content.map(|content| compiled.check(&content, None, cancelled)) {
            None => None,
            Some(Ok(evaluated)) => {
                steps += evaluated.steps;
                Some(evaluated.violations)
            }
            // A document whose check is too expensive counts as invalid.
            Some(Err(Stop::TooExpensive)) => {
                steps += CHECK_STEPS_MAX;
                let message = format_args!("the check needs more than {CHECK_STEPS_MAX} steps");
                Some(vec![in_schema("", "", message)])
            }
            Some(Err(Stop::Cancelled)) => return Err(CheckFault::Busy),
        });

        if steps > TURN_STEPS || bytes > TURN_BYTES {
            break;
        }
    }
    Ok(found)
}
