//! Checks a schema against all limits and compiles it to a program.

use crate::closure::{ClosureSchema, SchemaOrigin, UnloadedSchema};
use crate::evaluate::{CheckResult, Stop, evaluate, passes_short_check};
use crate::json_reader::JsonFault;
use crate::link::{LinkedProgram, link};
use crate::program::Program;
use crate::value::Json;
use crate::violation::in_schema;
use crate::{cost, dialect, limits, meta};
use application::ports::SHORT_CHECK_BYTES_MAX;
use application::ports::{SchemaWarnings, Violation};
use domain::limits::SCHEMA_NODES_MAX;
use domain::{Content, Dialect, SchemaUse};
use std::sync::atomic::AtomicBool;

/// Estimated memory of a compiled schema per byte of its text.
const BYTES_PER_BYTE: usize = 8;

/// A compiled schema that satisfies all limits.
pub(crate) struct CompiledProgram {
    pub dialect: Dialect,
    pub program: Program,
    /// The schema versions that it references.
    pub uses: Vec<SchemaUse>,
    pub warnings: SchemaWarnings,
    /// Estimated memory, in bytes.
    pub bytes: usize,
}

/// The result of a compilation attempt.
pub(crate) enum CompileStep {
    Done(Box<CompiledProgram>),
    /// These schemas must be loaded first.
    Wants(Vec<UnloadedSchema>),
}

/// Compiles the first document. The other documents are the schemas that it references. Fails with the schema's
/// violations.
pub(crate) fn compile(documents: &[ClosureSchema]) -> Result<CompileStep, Vec<Violation>> {
    let mut values = Vec::with_capacity(documents.len());
    let mut left = SCHEMA_NODES_MAX;
    for document in documents {
        let value = limits::parse(document, &mut left);
        values.push(value.map_err(|message| vec![document.fault("", "", message)])?);
    }

    let Some(value) = values.first() else { return Ok(CompileStep::Wants(Vec::new())) };
    if !value.is_schema() {
        return Err(vec![in_schema("", "type", "a schema must be an object or a boolean")]);
    }
    let dialect = dialect::of(value).map_err(|violation| vec![violation])?;

    // A stored schema was checked against its meta-schema when it was registered.
    let is_stored = documents[0].origin == SchemaOrigin::Stored;
    let broken = if is_stored { Vec::new() } else { meta::broken(dialect, value) };
    if !broken.is_empty() {
        return Err(broken);
    }

    for (document, value) in documents.iter().zip(&values).skip(1) {
        if dialect::of(value).ok() != Some(dialect) {
            return Err(vec![document.fault(
                "",
                "$schema",
                "its dialect differs from that of the schema that refers to it",
            )]);
        }
    }

    let linked = link(documents, &values, dialect).map_err(|violation| vec![violation])?;
    let LinkedProgram { program, wants, uses, refused, warnings } = linked;
    if !wants.is_empty() {
        return Ok(CompileStep::Wants(wants));
    }
    if !refused.is_empty() {
        return Err(refused);
    }

    cost::bound(&program).map_err(|violation| vec![violation])?;
    let text: usize = documents.iter().map(|document| document.text.as_str().len()).sum();
    let pointers: usize = warnings.listed.iter().map(|warning| warning.pointer.len()).sum();
    let bytes = text * BYTES_PER_BYTE + program.pattern_bytes + pointers;
    Ok(CompileStep::Done(Box::new(CompiledProgram {
        dialect,
        program,
        uses: uses.into_iter().collect(),
        warnings,
        bytes,
    })))
}

impl CompiledProgram {
    /// Whether a short check (microseconds) proves that a small document is valid. `false` means invalid or unknown.
    pub(crate) fn passes_short_check(&self, document: &Content) -> bool {
        let text = document.as_str();
        text.len() <= SHORT_CHECK_BYTES_MAX
            && Json::read(text).is_ok_and(|value| passes_short_check(&self.program, &value))
    }

    /// Validates a document. The numbers that occur in `stored` are not limited.
    pub(crate) fn check(
        &self,
        document: &Content,
        stored: Option<&Content>,
        cancelled: &AtomicBool,
    ) -> Result<CheckResult, Stop> {
        let unreadable = |violation| Ok(CheckResult { violations: vec![violation], steps: 0 });
        let known = stored.map_or_default(|stored| Json::numbers_beyond_limits(stored.as_str()));
        match Json::read_rounding(document.as_str(), &mut |number| known.contains(number)) {
            Ok(value) => evaluate(&self.program, &value, cancelled),
            Err(JsonFault::NotJson(error)) => {
                unreadable(in_schema("", "", format_args!("the document is not JSON: {error}")))
            }
            Err(JsonFault::Number(pointer, error)) => {
                unreadable(in_schema(&pointer, Violation::NUMBER_LIMIT, error))
            }
        }
    }
}
