//! Loading a schema together with all schemas of its project that it references, directly or indirectly.

use crate::violation::in_schema;
use application::ports::{Archive, SchemaFault, Violation};
use domain::limits::SCHEMA_USES_MAX;
use domain::{Content, ProjectName, SchemaId, SchemaName, SchemaUse, SchemaVersion, State};
use std::collections::BTreeMap;
use std::fmt;

/// Where a schema comes from, which decides what it may contain.
///
/// The first release (commit 2733500) left all checks to the `jsonschema` library. That library also accepts:
///
/// - patterns in the syntax of the `regex` crate;
/// - numbers of any length and any small exponent, which it rounds to doubles;
/// - a URI or an anchor that occurs twice in a schema, where the last one counts;
/// - a sub-schema with a dialect of its own;
/// - a target of a reference that violates the meta-schema, if it is under an unknown keyword.
///
/// These rules apply only to the parts that a new schema could not contain, so they never change the meaning of a schema
/// that a later release accepted.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum SchemaOrigin {
    /// A new schema, which may contain none of the above.
    Submitted,
    /// A line of an import.
    Exported,
    /// A registered version. The memory of its patterns is limited for each pattern, but not in total.
    Stored,
}

impl SchemaOrigin {
    /// Whether the schema may contain what only the first release accepted.
    pub(crate) fn is_lenient(self) -> bool {
        self != Self::Submitted
    }
}

/// One schema of a closure. A closure is a root schema, followed by all schemas that it references.
#[derive(Clone, Debug)]
pub(crate) struct ClosureSchema {
    /// Name and version; `None` for the root schema.
    pub is: Option<(SchemaName, SchemaVersion)>,
    pub text: Content,
    pub origin: SchemaOrigin,
    /// For each reference in this document that names no version: the version that it resolves to.
    pub newest: BTreeMap<SchemaName, SchemaVersion>,
    /// JSON Pointer to the reference in the root schema that led to this document.
    pub entry: String,
}

impl ClosureSchema {
    /// The root document. `uses` are its resolved references; empty for a schema that is not registered yet.
    pub(crate) fn first(text: Content, origin: SchemaOrigin, uses: &[SchemaUse]) -> Self {
        Self { is: None, text, origin, newest: newest(uses), entry: String::new() }
    }

    /// A violation in this document, reported at the reference in the root schema that led to the document.
    pub(crate) fn fault(&self, pointer: &str, keyword: &str, message: impl fmt::Display) -> Violation {
        match &self.is {
            None => in_schema(pointer, keyword, message),
            Some((name, version)) => {
                let place = if pointer.is_empty() { "its root" } else { pointer };
                let message = format!("in schema {name} version {version} at {place}: {message}");
                in_schema(&self.entry, "$ref", message)
            }
        }
    }
}

fn newest(uses: &[SchemaUse]) -> BTreeMap<SchemaName, SchemaVersion> {
    uses.iter().filter(|used| used.newest).map(|used| (used.name.clone(), used.version)).collect()
}

/// A referenced schema that is not loaded.
#[derive(Clone, Debug)]
pub(crate) struct UnloadedSchema {
    /// Index of the referring document.
    pub from: usize,
    /// JSON Pointer to the reference in that document.
    pub place: String,
    pub name: SchemaName,
    /// `None` if the newest version is not resolved yet.
    pub version: Option<SchemaVersion>,
}

/// The source of referenced schemas: only the schemas of the same project.
pub(crate) struct SchemaSource<'a> {
    pub project: &'a ProjectName,
    pub archive: &'a dyn Archive,
    /// For a schema that is not registered yet: its id, and the state in which its references are resolved.
    pub offered: Option<(&'a SchemaId, &'a State)>,
}

impl SchemaSource<'_> {
    /// Loads the wanted schema and appends it to `documents`.
    pub(crate) fn load(
        &self,
        documents: &mut Vec<ClosureSchema>,
        wanted: &UnloadedSchema,
    ) -> Result<(), SchemaFault> {
        let version = self.version(wanted)?;
        if wanted.version.is_none() {
            documents[wanted.from].newest.insert(wanted.name.clone(), version);
        }

        let is = Some((wanted.name.clone(), version));
        if documents.iter().any(|document| document.is == is) {
            return Ok(());
        }

        let from = &documents[wanted.from];
        let entry = if from.is.is_none() { wanted.place.clone() } else { from.entry.clone() };
        if documents.len() > SCHEMA_USES_MAX {
            let message = format!("the schema uses more than {SCHEMA_USES_MAX} others");
            return Err(SchemaFault::Invalid(vec![in_schema(&entry, "$ref", message)]));
        }

        let id = SchemaId { project: self.project.clone(), name: wanted.name.clone() };
        let missing = || SchemaFault::Missing(wanted.name.to_string(), version.0);
        let found = self.archive.schema_revision(&id, version)?.ok_or_else(missing)?;
        documents.push(ClosureSchema {
            is,
            text: found.schema,
            origin: SchemaOrigin::Stored,
            newest: newest(&found.uses),
            entry,
        });
        Ok(())
    }

    /// Resolves the wanted version. A reference can be invalid only in a schema that is not registered yet, because the
    /// references of registered schemas are already resolved.
    fn version(&self, wanted: &UnloadedSchema) -> Result<SchemaVersion, SchemaFault> {
        let name = &wanted.name;
        let Some((own, state)) = self.offered.filter(|_| wanted.from == 0) else {
            return wanted.version.ok_or_else(|| SchemaFault::Missing(name.to_string(), 0));
        };
        let refused = |message: String| SchemaFault::Invalid(vec![in_schema(&wanted.place, "$ref", message)]);
        let other = SchemaId { project: self.project.clone(), name: name.clone() };
        if state.schemas_lead_to(std::iter::once(other.clone()), own) {
            return Err(refused(format!("refers back to the schema itself through {name}")));
        }
        let series = state.schema(&other).ok_or_else(|| {
            refused(format!("refers to the schema {name}, which does not exist in the project"))
        })?;
        let version = wanted.version.unwrap_or(series.latest);
        if !series.has(version) {
            return Err(refused(format!("refers to version {version} of {name}, which does not exist")));
        }
        Ok(version)
    }
}
