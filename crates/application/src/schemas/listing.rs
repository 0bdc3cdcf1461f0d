//! Reads of one schema: its versions, and the configs that are bound to it.

use super::{SchemaDetail, Schemas, detail};
use crate::error::Error;
use crate::ports::Freshness;
use crate::request::{Page, PageRequest, RequestContext};
use domain::{
    BUILT_IN_VERSION, Config, ConfigId, Permission, Resource, ResourceKind, SchemaId, SchemaVersion,
};

impl Schemas {
    /// A version of a schema; the newest if `version` is `None`.
    pub async fn get(
        &self,
        ctx: &RequestContext,
        id: &SchemaId,
        version: Option<SchemaVersion>,
        freshness: Freshness,
    ) -> Result<SchemaDetail, Error> {
        let resource = Resource::Project(&id.project);
        let view = self.replica.authorized_view(ctx, freshness, Permission::SchemaRead, resource).await?;
        view.state
            .project(&id.project)
            .ok_or_else(|| Error::not_found(ResourceKind::Project, &id.project))?;

        if version.is_none_or(|version| version == BUILT_IN_VERSION)
            && let Some(built_in) = self.built_in(&view, id)
        {
            return Ok(built_in);
        }
        let schema = view.state.schema(id).ok_or_else(|| Error::no_schema(id))?;
        detail(&view, schema, version.unwrap_or(schema.latest))
    }

    /// The versions of a schema, newest first. A page has only versions that are older than `page.after`.
    pub async fn versions(
        &self,
        ctx: &RequestContext,
        id: &SchemaId,
        page: PageRequest<SchemaVersion>,
        freshness: Freshness,
    ) -> Result<Page<SchemaDetail, SchemaVersion>, Error> {
        let resource = Resource::Project(&id.project);
        let view = self.replica.authorized_view(ctx, freshness, Permission::SchemaRead, resource).await?;
        view.state
            .project(&id.project)
            .ok_or_else(|| Error::not_found(ResourceKind::Project, &id.project))?;

        if let Some(built_in) = self.built_in(&view, id) {
            return Ok(Page::take([built_in].into_iter(), page.size, &view, |_| BUILT_IN_VERSION));
        }

        let schema = view.state.schema(id).ok_or_else(|| Error::no_schema(id))?;
        let below = page.after.unwrap_or(SchemaVersion(u64::MAX));
        let versions = schema.all_versions().rev().filter(|version| *version < below);
        let page = Page::take(versions, page.size, &view, |version| *version);
        let items = page.items.iter().map(|version| detail(&view, schema, *version));
        let items = items.collect::<Result<_, _>>()?;
        Ok(Page { items, next: page.next, revision: page.revision, stale_for_ms: page.stale_for_ms })
    }

    /// The configs that are bound to any version of a schema, sorted by environment and key. Lists only configs that
    /// the caller may read.
    pub async fn bound(
        &self,
        ctx: &RequestContext,
        id: &SchemaId,
        page: PageRequest<ConfigId>,
        freshness: Freshness,
    ) -> Result<Page<Config, ConfigId>, Error> {
        let resource = Resource::Project(&id.project);
        let view = self.replica.authorized_view(ctx, freshness, Permission::SchemaRead, resource).await?;
        view.state
            .project(&id.project)
            .ok_or_else(|| Error::not_found(ResourceKind::Project, &id.project))?;
        if !view.state.is_built_in(id) {
            view.state.schema(id).ok_or_else(|| Error::no_schema(id))?;
        }

        let after = page.after.as_ref().filter(|after| after.project == id.project);
        let may_read = self.may_read(ctx, &view);
        let bound = view.state.bound_after(id, after).filter(|config| may_read(&config.id));
        Ok(Page::take(bound.cloned(), page.size, &view, |config| config.id.clone()))
    }
}
