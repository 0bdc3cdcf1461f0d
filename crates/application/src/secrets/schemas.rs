//! Schemas that mark secrets with `"x-secret": true`.

use crate::layers::present;
use crate::ports::{SchemaEngine, SchemaWarning, SchemaWarnings, Validator, View};
use crate::{Core, Error, RequestContext};
use domain::limits::SECRETS_FORMAT_VERSION;
use domain::{Binding, ConfigId, ConfigWrite, Content, Permission, Resource, SchemaId, State};
use std::sync::Arc;

/// Maximum number of documents that a new schema version searches for plaintext.
const SEARCHED_MAX: usize = 1000;

/// The bindings that may check a part of the written layer: its own, those of the layers above, and `others`.
pub(super) fn bindings_of(state: &State, write: &ConfigWrite, others: &[Binding]) -> Vec<Binding> {
    let (id, mut found) = (&write.id, Vec::new());
    let above = state.subtree(&id.environment_id()).into_iter().skip(1);
    let above = above.filter_map(|above| state.config(&above.config(&id.key))?.binding.as_ref());
    for binding in state.binding_with(id, &write.binding).into_iter().chain(above).chain(others) {
        if !found.contains(binding) {
            found.push(binding.clone());
        }
    }
    found
}

/// The schemas of these bindings that mark secrets. In a version from before the project's seed, the keyword is the
/// annotation that it was then.
pub(super) async fn marking(
    engine: &dyn SchemaEngine,
    view: &View,
    id: &ConfigId,
    bindings: &[Binding],
) -> Result<Vec<Arc<dyn Validator>>, Error> {
    let (Some(seed), mut found) = (view.state.seed(&id.project), Vec::new()) else { return Ok(Vec::new()) };
    for binding in bindings {
        // The check of the write refuses an unknown schema.
        let Ok(Some(bound)) = view.state.effective_schema(id, Some(binding)) else { continue };
        let schema_id = id.schema_id(&bound.name);
        let Some(schema) = view.state.schema(&schema_id).filter(|one| one.revision > seed.since) else {
            continue;
        };
        let validator = engine.committed(&schema_id, bound.version, &*view.archive).await?;
        if validator.marks_secrets()
            && (bound.version == schema.latest
                || view
                    .archive
                    .schema_revision(&schema_id, bound.version)?
                    .is_none_or(|one| one.revision > seed.since))
        {
            found.push(validator);
        }
    }
    Ok(found)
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

/// The first pointer that a schema marks, and at which the stored document has plaintext.
pub(super) async fn first_exposed(
    schemas: &[Arc<dyn Validator>],
    stored: &Content,
) -> Result<Option<String>, Error> {
    let is_plain = |pointer: &String| stored.secrets().iter().all(|place| place.pointer != *pointer);
    Ok(marked_pointers(schemas, stored).await?.into_iter().find(is_plain))
}

impl Core {
    /// Prepares the project for a new schema version. Returns its warnings, with the stored plaintext that it marks.
    pub(crate) async fn admit_schema(
        &self,
        ctx: &RequestContext,
        view: &View,
        id: &SchemaId,
        schema: &Arc<dyn Validator>,
    ) -> Result<SchemaWarnings, Error> {
        let mut warnings = schema.warnings();
        if !schema.marks_secrets() {
            return Ok(warnings);
        }
        let mut warn = |message| {
            warnings.total += 1;
            warnings.listed.insert(
                0,
                SchemaWarning {
                    pointer: String::new(),
                    keyword: "x-secret".to_owned(),
                    suggestion: None,
                    message,
                },
            );
            warnings.listed.truncate(SchemaWarnings::LISTED_MAX);
        };
        if view.state.header().active_version < SECRETS_FORMAT_VERSION {
            warn(format!(
                "x-secret seals nothing in a version from before format version {SECRETS_FORMAT_VERSION}"
            ));
            return Ok(warnings);
        }
        Box::pin(self.sow(ctx, view, &id.project)).await?;
        let followers = view.state.followers_after(id, None).flat_map(|layer| view.state.bound_by(layer));
        let followers: Vec<ConfigId> = followers.take(SEARCHED_MAX + 1).collect();
        let mut is_partial = followers.len() > SEARCHED_MAX;
        for config in followers.iter().take(SEARCHED_MAX) {
            if ctx
                .require(view, Permission::DocumentRead, Resource::Config(config), self.env.clock.now())
                .is_err()
            {
                is_partial = true;
            } else if let Some(stored) =
                present(view, config, self.merger(ctx)).await?.and_then(|one| one.config.content)
                && let Some(pointer) = first_exposed(std::slice::from_ref(schema), &stored).await?
            {
                let (name, pointer) = (
                    format!("{}/{}", config.environment, config.key),
                    &pointer[..pointer.floor_char_boundary(100)],
                );
                warn(format!(
                    "{name} keeps plaintext at {pointer:?} until it is written again; give it a new value"
                ));
            }
        }
        if is_partial {
            warn(
                "not all bound documents were searched; each keeps its plaintext until it is written again"
                    .to_owned(),
            );
        }
        Ok(warnings)
    }
}
