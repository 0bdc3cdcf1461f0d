//! Reads two versions of a config, to compare them.

use super::Configs;
use crate::configs::history;
use crate::documents::Versions;
use crate::error::Error;
use crate::ports::{Freshness, View};
use crate::request::{AtRevision, RequestContext};
use domain::{ConfigId, Content, Version};

impl Configs {
    /// Two versions of a config. `to` defaults to the newest version, and `from` to the version before `to`.
    pub async fn versions(
        &self,
        ctx: &RequestContext,
        id: &ConfigId,
        from: Option<Version>,
        to: Option<Version>,
        freshness: Freshness,
    ) -> Result<AtRevision<Versions>, Error> {
        let view = self.readable(ctx, id, freshness).await?;
        let to = to.unwrap_or(history::newest(&view, id)?);
        // Version numbers have gaps after a restore, so the previous version is not always `to - 1`.
        let gaps = view.state.version_gaps(id);
        let from = from.unwrap_or(Version(gaps.member(gaps.rank(to.0).saturating_sub(1))));
        let from_content = self.compared_content(ctx, &view, id, from).await?;
        let to_content = self.compared_content(ctx, &view, id, to).await?;
        let versions = Versions { key: Some(id.key.to_string()), from, from_content, to, to_content };
        Ok(AtRevision::new(versions, &view))
    }

    async fn compared_content(
        &self,
        ctx: &RequestContext,
        view: &View,
        id: &ConfigId,
        version: Version,
    ) -> Result<Option<Content>, Error> {
        if version == Version(0) {
            return Ok(None);
        }
        let stored = Self::read_version(view, id, version)?.item;
        self.cover(ctx, view).document(id, stored.revision, stored.content).await
    }
}
