//! Reads two versions of a config, to compare them.

use super::Configs;
use crate::configs::history;
use crate::documents::Versions;
use crate::error::Error;
use crate::ports::Freshness;
use crate::request::{AtRevision, RequestContext};
use domain::{ConfigId, Version};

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
        let content = |version: Version| match version {
            Version(0) => Ok(None),
            version => Self::read_version(&view, id, version).map(|stored| stored.item.content),
        };
        let versions = Versions { from, from_content: content(from)?, to, to_content: content(to)? };
        Ok(AtRevision::new(versions, &view))
    }
}
