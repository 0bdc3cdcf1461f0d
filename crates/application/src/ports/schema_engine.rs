//! Compiling JSON Schemas and checking documents against them.

use super::{Archive, ArchiveError, View};
use async_trait::async_trait;
use domain::{ConfigId, Content, Dialect, SchemaId, SchemaUse, SchemaVersion, Version};
use std::fmt;
use std::sync::Arc;

/// Maximum size of a document for [a short check](Validator::passes_short_check), in bytes.
pub const SHORT_CHECK_BYTES_MAX: usize = 2048;

/// A place where a document breaks its schema, or where a schema itself is invalid.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Violation {
    /// The place in the document, as a JSON Pointer (RFC 6901).
    pub pointer: String,
    /// The rule in the schema, as a JSON Pointer.
    pub schema_pointer: String,
    /// The keyword of the rule, such as `required`.
    pub keyword: String,
    /// The message. Quotes at most a short excerpt of the document.
    pub message: String,
}

impl Violation {
    /// The keyword for a number with too many digits or too large an exponent. It is then the only violation, because
    /// the document was not checked against the schema.
    pub const NUMBER_LIMIT: &str = "number";
    /// The keyword for a constant that the rule of a flag misreads, and for a segment whose condition is always true. The
    /// document then has no other kind of violation.
    pub const FLAG_CONSTANT: &str = "flag-constant";
}

/// A keyword of a valid schema that checks nothing.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct SchemaWarning {
    /// The position of the keyword in the schema, as a JSON Pointer.
    pub pointer: String,
    /// The keyword as it is written; truncated if it is long.
    pub keyword: String,
    /// The keyword or the format that was probably meant.
    pub suggestion: Option<&'static str>,
    pub message: String,
}

/// The warnings about one schema version, without those about the schemas that it refers to.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct SchemaWarnings {
    /// At most [`Self::LISTED_MAX`] warnings.
    pub listed: Vec<SchemaWarning>,
    /// The number of all warnings.
    pub total: u64,
    /// The first keyword that is almost certainly a misspelt check. A new version with one is refused.
    pub near_miss: Option<SchemaWarning>,
}

impl SchemaWarnings {
    /// Maximum number of warnings that are listed.
    pub const LISTED_MAX: usize = 20;
}

/// The reason why a document was not checked. Such an error does not mean that the document is invalid.
#[derive(Debug, thiserror::Error)]
pub enum CheckFault {
    /// The check exceeds the step limit for one document.
    #[error("the check needs more than {steps_max} steps")]
    TooExpensive {
        /// The limit, in steps.
        steps_max: u64,
    },
    /// The project has too many pending checks, or this check waited too long.
    #[error("too many schema checks of the project are waiting")]
    Busy,
    /// A document could not be read from the archive.
    #[error(transparent)]
    Archive(#[from] ArchiveError),
    /// The check failed internally.
    #[error("the check did not finish")]
    Failed,
}

/// The reason why a schema cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum SchemaFault {
    /// The schema is invalid, exceeds a limit, or refers to a schema that does not exist.
    #[error("the schema is not valid")]
    Invalid(Vec<Violation>),
    /// The body of a schema could not be read.
    #[error(transparent)]
    Archive(#[from] ArchiveError),
    /// The schema was not compiled.
    #[error(transparent)]
    Check(#[from] CheckFault),
    /// The archive lacks this version: state and archive disagree.
    #[error("schema {0} version {1} has no body")]
    Missing(String, u64),
}

/// A compiled schema.
#[async_trait]
pub trait Validator: Send + Sync {
    /// Checks a document. Returns at most 100 violations; none if the document satisfies the schema.
    async fn violations(&self, document: &Content) -> Result<Vec<Violation>, CheckFault>;

    /// Whether a check of microseconds, on this thread, proves that a document is valid. `false` means invalid or unknown.
    fn passes_short_check(&self, _document: &Content) -> bool {
        false
    }

    /// As [`Self::violations`], but the numbers that occur in `stored` are not limited. Such a number counts as the
    /// nearest double if it is beyond the limits. A flag may keep the misread constants of `stored`, and a
    /// segment its condition.
    async fn violations_allowing(
        &self,
        document: &Content,
        _stored: &Content,
    ) -> Result<Vec<Violation>, CheckFault> {
        self.violations(document).await
    }

    /// The keywords of the schema that check nothing.
    fn warnings(&self) -> SchemaWarnings {
        SchemaWarnings::default()
    }

    /// Whether any part of the schema has `"x-secret": true`.
    fn marks_secrets(&self) -> bool {
        false
    }

    /// The pointers to the values, other than `null`, that the schema marks in any of its branches. A mark inside an array
    /// counts for the array. Ends after one more than a config may have.
    async fn secret_pointers(&self, _document: &Content) -> Result<Vec<String>, CheckFault> {
        Ok(Vec::new())
    }

    /// Checks many documents, and returns the violations of each in the same order.
    ///
    /// - Reads and checks one document at a time, so it delays other checks by at most one document.
    /// - `None` for a document that the archive does not have.
    async fn survey(
        &self,
        archive: &Arc<dyn Archive>,
        documents: Vec<(ConfigId, Version)>,
    ) -> Result<Vec<Option<Vec<Violation>>>, CheckFault> {
        let mut results = Vec::with_capacity(documents.len());
        for (id, version) in documents {
            let content = archive.config_revision(&id, version)?.and_then(|revision| revision.content);
            results.push(match content {
                Some(content) => Some(self.violations(&content).await?),
                None => None,
            });
        }
        Ok(results)
    }
}

/// A compiled schema that a client submitted.
pub struct CompiledSchema {
    pub dialect: Dialect,
    /// The schema versions that its references resolved to.
    pub uses: Vec<SchemaUse>,
    pub validator: Arc<dyn Validator>,
}

impl fmt::Debug for CompiledSchema {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CompiledSchema").field("uses", &self.uses).finish_non_exhaustive()
    }
}

/// Compiles schemas. Resolves references only within the schemas of the project: no network, no files.
#[async_trait]
pub trait SchemaEngine: Send + Sync {
    /// Compiles a schema that a client submitted as `id`; references resolve in this view.
    async fn compile(
        &self,
        id: &SchemaId,
        schema: &Content,
        view: &View,
    ) -> Result<CompiledSchema, SchemaFault>;

    /// As [`Self::compile`], for a schema from an export: also accepts the syntax that only the first release accepted.
    async fn compile_exported(
        &self,
        id: &SchemaId,
        schema: &Content,
        view: &View,
    ) -> Result<CompiledSchema, SchemaFault> {
        self.compile(id, schema, view).await
    }

    /// The body of a built-in schema; `None` if the engine has none.
    fn built_in_schema(&self, _id: &SchemaId) -> Option<Content> {
        None
    }

    /// The validator of a registered version, whichever release registered it, or of the built-in schema. Cached,
    /// because versions are immutable.
    async fn committed(
        &self,
        id: &SchemaId,
        version: SchemaVersion,
        archive: &dyn Archive,
    ) -> Result<Arc<dyn Validator>, SchemaFault>;
}
