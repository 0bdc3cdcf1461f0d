//! Schemas that mark secrets with `"x-secret": true`.

use crate::error::Error;
use crate::ports::{SchemaEngine, Validator, View};
use domain::{Binding, ConfigId, ConfigWrite, Content, State};
use std::sync::Arc;

/// The bindings that may check a part of the written layer: its own, those of the layers above, and `others`.
pub(super) fn bindings_of(state: &State, write: &ConfigWrite, others: &[Binding]) -> Vec<Binding> {
    let id = &write.id;
    let mut bindings = Vec::new();
    let above = state.subtree(&id.environment_id()).into_iter().skip(1);
    let above = above.filter_map(|above| state.config(&above.config(&id.key))?.binding.as_ref());
    for binding in state.binding_with(id, &write.binding).into_iter().chain(above).chain(others) {
        if !bindings.contains(binding) {
            bindings.push(binding.clone());
        }
    }
    bindings
}

/// The schemas of these bindings that mark secrets. In a version from before the project's seed, the keyword is the
/// annotation that it was then.
pub(crate) async fn marking(
    engine: &dyn SchemaEngine,
    view: &View,
    id: &ConfigId,
    bindings: &[Binding],
) -> Result<Vec<Arc<dyn Validator>>, Error> {
    let Some(seed) = view.state.seed(&id.project) else { return Ok(Vec::new()) };
    let mut validators = Vec::new();
    for binding in bindings {
        // The check of the write refuses an unknown schema.
        let Ok(Some(bound)) = view.state.effective_schema(id, Some(binding)) else { continue };
        let schema_id = id.schema_id(&bound.name);
        let Some(schema) = view.state.schema(&schema_id).filter(|schema| schema.revision > seed.since) else {
            continue;
        };
        let validator = engine.committed(&schema_id, bound.version, &*view.archive).await?;
        if !validator.marks_secrets() {
            continue;
        }

        let is_after_seed = bound.version == schema.latest || {
            let pinned = view.archive.schema_revision(&schema_id, bound.version)?;
            pinned.is_none_or(|pinned| pinned.revision > seed.since)
        };
        if is_after_seed {
            validators.push(validator);
        }
    }
    Ok(validators)
}

pub(super) async fn marked_pointers(
    schemas: &[Arc<dyn Validator>],
    content: &Content,
) -> Result<Vec<String>, Error> {
    let mut pointers = Vec::new();
    for schema in schemas {
        pointers.extend(schema.secret_pointers(content).await?);
    }
    Ok(pointers)
}

/// The pointers that a schema marks, and at which the stored document has plaintext.
pub(crate) async fn exposed_pointers(
    schemas: &[Arc<dyn Validator>],
    stored: &Content,
) -> Result<Vec<String>, Error> {
    let is_plain = |pointer: &String| stored.secrets().iter().all(|place| place.pointer != *pointer);
    Ok(marked_pointers(schemas, stored).await?.into_iter().filter(is_plain).collect())
}
