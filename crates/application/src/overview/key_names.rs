//! The names of the API keys that have acted in a project.

use super::Overview;
use crate::ports::{Consistency, Freshness};
use crate::request::RequestContext;
use domain::access::authorize;
use domain::{ApiKeyId, KeyRef, Permission, ProjectName, Resource};
use std::collections::BTreeMap;

impl Overview {
    /// The names of those `actors` that are API keys which the caller may read. `freshness` is that of the read that
    /// has found the actors: after a stale one, the caller's permissions are unconfirmed, so it gets no names. A name
    /// that could be taken for the address of a user is left out.
    pub async fn key_names(
        &self,
        ctx: &RequestContext,
        project: Option<&ProjectName>,
        freshness: Freshness,
        actors: Vec<&str>,
    ) -> BTreeMap<String, String> {
        if freshness.consistency != Consistency::Linearizable {
            return BTreeMap::new();
        }
        let Ok(view) = self.replica.view(Freshness::STALE).await else { return BTreeMap::new() };
        let name = |actor: &str| {
            let id = ApiKeyId::parse(actor.strip_prefix("api-key:")?).ok()?;
            let find = |project| view.state.api_key(&KeyRef { project, id: id.clone() });
            let key = find(project.cloned()).or_else(|| find(None))?;
            let owner = key.key.project.as_ref().map_or(Resource::Platform, Resource::Project);
            authorize(&view.state, ctx.principal(), Permission::KeyRead, owner, self.replica.now()).ok()?;
            (!key.name.as_str().contains('@')).then(|| (actor.to_owned(), key.name.as_str().to_owned()))
        };
        actors.into_iter().filter_map(name).collect()
    }
}
