//! Tells readers of a history which versions of a flag only refreshed its copies of segments.

use super::Configs;
use crate::documents::history;
use crate::edits::refreshed_between;
use crate::error::Error;
use crate::layers::is_flag_layer;
use crate::ports::Freshness;
use crate::request::{RequestContext, yield_now};
use domain::{ConfigRevision, FLAG_SCHEMA, Permission, Resource, Revision};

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
                let bytes = after.content.as_ref().map_or(0, |content| content.as_str().len());
                *segments = ctx.work(bytes, move || refreshed_between(&before, &after)).await?;
            }
        }
        Ok(refreshed)
    }
}
