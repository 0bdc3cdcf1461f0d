//! Lists the marks by which `guardian apply` tells its own changes from others.

use super::Configs;
use crate::error::Error;
use crate::ports::Freshness;
use crate::replica::require_environment;
use crate::request::{Page, PageRequest, RequestContext};
use domain::{ConfigKey, Digest, EnvironmentId, Permission, Resource};
use std::collections::BTreeSet;

/// What a folder has last done to one config.
#[derive(Clone, Debug)]
pub struct FileMark {
    pub key: ConfigKey,
    /// The digest of the file that was last applied.
    pub file: Option<Digest>,
    /// Whether a change from a folder is about to write the config.
    pub is_pending: bool,
}

impl Configs {
    /// The marks of the live and deleted configs of an environment that the caller may read, sorted by key.
    pub async fn file_marks(
        &self,
        ctx: &RequestContext,
        environment: &EnvironmentId,
        page: PageRequest<ConfigKey>,
        freshness: Freshness,
    ) -> Result<Page<FileMark, ConfigKey>, Error> {
        let resource = Resource::Configs(environment, "");
        let view = self.replica.authorized_view(ctx, freshness, Permission::DocumentRead, resource).await?;
        require_environment(&view, environment)?;
        let (state, now) = (&view.state, self.replica.now());

        let requests = state.open_changes_of(&environment.project);
        let requests = requests.filter(|request| {
            request.is_from_folder() && (request.is_rolling() || state.is_queued(request, now))
        });
        let layers =
            requests.flat_map(domain::ChangeRequest::layers).filter(|id| id.environment == environment.name);
        let pending: BTreeSet<_> =
            layers.map(|id| &id.key).filter(|key| Some(*key) > page.after.as_ref()).collect();

        let marked = state.file_marks_after(environment, page.after.as_ref()).take(page.size + 1);
        let keys: BTreeSet<_> = marked.map(|(id, _)| &id.key).chain(pending.iter().copied()).collect();
        let mark = |key: &ConfigKey| FileMark {
            key: key.clone(),
            file: state.file_mark(&environment.config(key)),
            is_pending: pending.contains(key),
        };
        Ok(Page::take(keys.into_iter().map(mark), page.size, &view, |mark| mark.key.clone()))
    }
}
