//! What a new schema version with `x-secret` needs: a seed for the project, and no stored plaintext at its marks.

use super::Schemas;
use crate::error::{Error, Hazard};
use crate::ports::{SchemaWarnings, Validator, View};
use crate::request::{RequestContext, yield_now};
use crate::secrets::{exposed_pointers, listed, place_text};
use domain::{ConfigId, Permission, Resource, Revision, SchemaId};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The search for plaintext ends once it has found this many layers.
const FOUND_MAX: usize = 100;

impl Schemas {
    /// Prepares the project for a new schema version. Returns its warnings.
    pub(super) async fn admit_schema(
        &self,
        ctx: &RequestContext,
        view: &View,
        id: &SchemaId,
        schema: &Arc<dyn Validator>,
    ) -> Result<SchemaWarnings, Error> {
        if schema.marks_secrets() && self.writer.sealer(ctx, view).needs_seed(&id.project)? {
            self.writer.create_seed(ctx, &id.project).await?;
        }
        Ok(schema.warnings())
    }

    /// Fails if the version marks values that are stored as plaintext. Sealing them unasked would cut off their readers.
    pub(super) async fn refuse_stored_plaintext(
        &self,
        ctx: &RequestContext,
        view: &View,
        id: &SchemaId,
        schema: &Arc<dyn Validator>,
    ) -> Result<(), Error> {
        if !ctx.refuses(Hazard::Plaintext) {
            return Ok(());
        }
        let mut exposed = Self::exposed_layers(view, id, schema, Revision(0)).await?;
        if exposed.is_empty() {
            return Ok(());
        }

        let now = self.replica.now();
        exposed.retain(|(layer, _)| {
            ctx.require(view, Permission::DocumentRead, Resource::Config(layer), now).is_ok()
        });
        let places = exposed.iter().flat_map(|(layer, pointers)| {
            pointers
                .iter()
                .map(move |pointer| format!("{} of {}/{}", place_text(pointer), layer.environment, layer.key))
        });
        let places = listed(places).unwrap_or_else(|| "values of configs that you may not read".to_owned());
        let cause =
            format!("the schema marks stored plaintext with x-secret: {places}; seal these values first");
        Err(Error::unsafe_change(Hazard::Plaintext, exposed.first().map(|(layer, _)| layer), cause))
    }

    /// The first layers of the schema's followers that were written after `since` and have plaintext at marks of this
    /// version, each with those pointers.
    pub(crate) async fn exposed_layers(
        view: &View,
        id: &SchemaId,
        schema: &Arc<dyn Validator>,
        since: Revision,
    ) -> Result<Vec<(ConfigId, Vec<String>)>, Error> {
        let mut exposed: Vec<(ConfigId, Vec<String>)> = Vec::new();
        if !schema.marks_secrets() {
            return Ok(exposed);
        }

        let state = &view.state;
        for follower in state.followers_after(id, None) {
            let mut layers = BTreeMap::from([(&follower.id, follower)]);
            for config in state.bound_by(follower) {
                layers.extend(state.stack(&config).layers.into_iter().map(|layer| (&layer.id, layer)));
            }
            layers.retain(|_, layer| {
                layer.revision > since && exposed.iter().all(|(known, _)| *known != layer.id)
            });

            for layer in layers.into_values() {
                yield_now().await;
                let stored =
                    view.archive.config_revision(&layer.id, layer.version)?.ok_or(Error::Contended)?;
                let Some(content) = stored.content else { continue };
                let pointers = exposed_pointers(std::slice::from_ref(schema), &content).await?;
                if !pointers.is_empty() {
                    exposed.push((layer.id.clone(), pointers));
                }
            }
            if exposed.len() >= FOUND_MAX {
                break;
            }
        }
        Ok(exposed)
    }
}
