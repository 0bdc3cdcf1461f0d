//! Finds the versions of a flag that only refreshed its copies of segments. Nothing marks such a version, so the
//! documents are compared.

use super::Configs;
use crate::documents::history;
use crate::error::Error;
use crate::layers::is_flag_layer;
use crate::ports::{Freshness, View};
use crate::request::{RequestContext, yield_now};
use domain::{ConfigId, ConfigRevision, Content, FLAG_SCHEMA, Permission, Resource, Revision};

/// Maximum size of the versions of one layer that are passed over, in bytes.
const COMPARED_BYTES_MAX: usize = 2 * 1024 * 1024;
/// What a small version counts as, in bytes.
const VERSION_COST_BYTES: usize = 4 * 1024;

impl Configs {
    /// For each of these versions, the segments whose copies are all that it changed. `revision` is that of the read
    /// which listed them.
    pub async fn refreshed_segments(
        &self,
        ctx: &RequestContext,
        versions: &[Option<&ConfigRevision>],
        revision: Revision,
    ) -> Result<Vec<Vec<String>>, Error> {
        let view = self.replica.view(Freshness { min_revision: Some(revision), ..Freshness::STALE }).await?;
        let now = self.replica.now();
        let is_examined = |version: &&ConfigRevision| {
            let was_flag = version.schema.as_ref().is_some_and(|schema| schema.name.as_str() == FLAG_SCHEMA);
            (was_flag || is_flag_layer(&view.state, &version.id))
                && ctx.require(&view, Permission::DocumentRead, Resource::Config(&version.id), now).is_ok()
        };

        let mut refreshed = vec![Vec::new(); versions.len()];
        for (version, segments) in versions.iter().zip(&mut refreshed) {
            let Some(version) = version.filter(is_examined) else { continue };
            yield_now().await;
            let mut pair = view.archive.config_history(&version.id, Some(version.version.next()), 2)?;
            pair.retain(|stored| history::visible(&view, stored));
            if let Ok([after, before]) = <[ConfigRevision; 2]>::try_from(pair) {
                let bytes = text(&after).len();
                *segments = ctx.work(bytes, move || refreshed_between(&before, &after)).await?;
            }
        }
        Ok(refreshed)
    }
}

/// Whether the layer of a flag has only been refreshed since its last version whose revision is known.
pub(crate) fn is_only_refreshed(
    view: &View,
    id: &ConfigId,
    is_known: impl Fn(Revision) -> bool,
) -> Result<bool, Error> {
    let Some(current) = view.state.config(id).filter(|_| is_flag_layer(&view.state, id)) else {
        return Ok(false);
    };
    let Some(mut later) = view.archive.config_revision(id, current.version)? else { return Ok(false) };

    let mut bytes = 0;
    while bytes < COMPARED_BYTES_MAX {
        let earlier = view.archive.config_history(id, Some(later.version), 1)?.pop();
        let Some(earlier) = earlier.filter(|earlier| history::visible(view, earlier)) else { break };
        if refreshed_between(&earlier, &later).is_empty() {
            break;
        }
        bytes += text(&later).len().max(VERSION_COST_BYTES);
        if is_known(earlier.revision) {
            return Ok(true);
        }
        later = earlier;
    }
    Ok(false)
}

fn refreshed_between(before: &ConfigRevision, after: &ConfigRevision) -> Vec<String> {
    if has_same_form(before, after) {
        flag_rules::refreshed_segments(text(before), text(after))
    } else {
        Vec::new()
    }
}

fn has_same_form(before: &ConfigRevision, after: &ConfigRevision) -> bool {
    before.mode == after.mode
        && before.schema == after.schema
        && before.inherits_binding == after.inherits_binding
}

fn text(version: &ConfigRevision) -> &str {
    version.content.as_ref().map_or("", Content::as_str)
}
