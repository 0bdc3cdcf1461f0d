//! What a new schema version with `x-secret` needs: a seed for the project, and warnings about stored plaintext.

use super::Schemas;
use crate::error::Error;
use crate::layers::present;
use crate::ports::{SchemaWarning, SchemaWarnings, Validator, View};
use crate::request::RequestContext;
use crate::secrets::first_exposed;
use domain::{ConfigId, Permission, Resource, SchemaId};
use std::sync::Arc;

/// Maximum number of documents that a new schema version searches for plaintext.
const SEARCHED_MAX: usize = 1000;

impl Schemas {
    /// Prepares the project for a new schema version. Returns its warnings, with the stored plaintext that it marks.
    pub(super) async fn admit_schema(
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
            // These warnings come first, so that the limit drops others before them.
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

        if self.writer.sealer(ctx, view).needs_seed(&id.project)? {
            self.writer.create_seed(ctx, &id.project).await?;
        }

        let followers = view.state.followers_after(id, None).flat_map(|layer| view.state.bound_by(layer));
        let followers: Vec<ConfigId> = followers.take(SEARCHED_MAX + 1).collect();
        let mut is_partial = followers.len() > SEARCHED_MAX;
        for config in followers.iter().take(SEARCHED_MAX) {
            let resource = Resource::Config(config);
            if ctx.require(view, Permission::DocumentRead, resource, self.replica.now()).is_err() {
                is_partial = true;
                continue;
            }

            let resolved = present(view, config, self.replica.merger(ctx)).await?;
            if let Some(stored) = resolved.and_then(|resolved| resolved.config.content)
                && let Some(pointer) = first_exposed(std::slice::from_ref(schema), &stored).await?
            {
                let name = format!("{}/{}", config.environment, config.key);
                let pointer = &pointer[..pointer.floor_char_boundary(100)];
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
