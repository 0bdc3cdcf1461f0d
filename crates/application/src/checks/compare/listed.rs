//! What the response says about the effective documents that a change affects.

use super::{Comparison, DocumentSource};
use crate::commit::{COMPARED_BYTES_MAX, Effect, LayerEffects, add_differences};
use crate::error::Error;
use crate::ports::View;
use crate::request::yield_now;
use domain::{ConfigId, EffectAction, ResourceKind};

/// Maximum number of changed documents that a dry run lists: those of the largest transaction, in a chain of
/// environments.
const CHANGED_LISTED_MAX: usize =
    domain::limits::TRANSACTION_OPERATIONS_MAX * domain::limits::ENVIRONMENTS_PER_CHAIN_MAX;
/// Once the listed documents reach this size, in bytes, a dry run lists further documents without their content.
const CHANGED_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Maximum number of configs that a response lists as losing their inherited schema.
const UNBOUND_LISTED_MAX: usize = 100;

impl Comparison<'_> {
    /// Adds a changed document to the response if the caller may read it. Otherwise a dry run counts it.
    pub(super) fn note(&mut self, id: &ConfigId, now: &DocumentSource, earlier: &DocumentSource) {
        let is_listed = self.ctx.dry_run && self.changed.len() < CHANGED_LISTED_MAX;
        let is_unbound = earlier.schema.is_some()
            && now.schema.is_none()
            && !now.layers.is_empty()
            && !self.written.contains(id)
            && !self.after.state.is_abstract(&id.environment_id())
            && self.unbound.len() < UNBOUND_LISTED_MAX;
        if !self.ctx.dry_run && !is_unbound {
            return;
        }

        if self.may_read(id) {
            self.changed.extend(is_listed.then(|| id.clone()));
            self.unbound.extend(is_unbound.then(|| id.clone()));
        } else if self.ctx.dry_run && !self.named.contains(id) {
            // The count follows from which layers a document has, so it reveals nothing of their content.
            self.unreadable.get_or_insert_with(|| (id.project.clone(), 0)).1 += 1;
        }
    }

    /// The effects on effective documents.
    pub(in crate::checks) async fn effects(self) -> Result<LayerEffects, Error> {
        let mut effects = Vec::new();
        let mut bytes = 0;
        for id in &self.changed {
            yield_now().await;
            let version = |view: &View| view.state.config(id).map_or_default(|layer| layer.version);
            let before = self.document_before(id).await?;
            let after = self.document_after(id).await?;
            let unbound = self.unbound.contains(id);
            if before == after && !unbound {
                continue;
            }

            let action = match (&before, &after) {
                (None, _) => EffectAction::Create,
                (_, None) => EffectAction::Delete,
                _ => EffectAction::Update,
            };
            bytes += [&before, &after].into_iter().flatten().map(|text| text.as_str().len()).sum::<usize>();
            let is_small = bytes <= COMPARED_BYTES_MAX;
            effects.push(Effect {
                from_version: is_small.then(|| version(self.before)),
                to_version: Some(version(&self.after)),
                before: before.filter(|_| is_small),
                after: after.filter(|_| is_small),
                is_too_large: !is_small,
                unbound,
                ..Effect::plain(action, ResourceKind::Config, id.to_string())
            });
        }

        // The diffs need the contents, so they are made before the contents beyond the limit are dropped.
        add_differences(self.ctx, &mut effects).await?;
        let mut listed = 0;
        for effect in &mut effects {
            listed += effect.bytes();
            if listed > CHANGED_BYTES_MAX {
                effect.from_version = None;
                effect.before = None;
                effect.after = None;
            }
        }

        effects.extend(self.unreadable.map(|(project, unreadable)| Effect {
            unreadable,
            ..Effect::plain(EffectAction::Update, ResourceKind::Environment, format!("{project}/*"))
        }));
        Ok(LayerEffects { effects, unbound: self.unbound })
    }
}
