//! The flags that use a segment.

use super::Overview;
use crate::checks::segment_users;
use crate::error::Error;
use crate::ports::Freshness;
use crate::replica::require_environment;
use crate::request::{AtRevision, RequestContext};
use domain::{ConfigId, Permission, Resource};

/// The layers of flags that have a copy of a segment.
#[derive(Clone, Debug)]
pub struct SegmentUses {
    /// Those that the caller may read.
    pub flags: Vec<ConfigId>,
    /// The number of the others.
    pub hidden: usize,
}

impl Overview {
    /// The flags that use a segment, also in the environments that inherit it. Any other config has none.
    pub async fn used_by(
        &self,
        ctx: &RequestContext,
        id: &ConfigId,
        freshness: Freshness,
    ) -> Result<AtRevision<SegmentUses>, Error> {
        let read = Permission::DocumentRead;
        let view = self.replica.authorized_view(ctx, freshness, read, Resource::Config(id)).await?;
        require_environment(&view, &id.environment_id())?;
        if !view.state.stack(id).exists() {
            return Err(Error::no_config(id));
        }

        let mut flags = segment_users(ctx, &view, id).await?;
        let total = flags.len();
        let now = self.replica.now();
        flags.retain(|flag| ctx.require(&view, read, Resource::Config(flag), now).is_ok());
        Ok(AtRevision::new(SegmentUses { hidden: total - flags.len(), flags }, &view))
    }
}
