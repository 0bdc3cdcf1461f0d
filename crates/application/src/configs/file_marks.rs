//! Lists the marks by which `guardian apply` tells its own changes from others.

use super::Configs;
use crate::error::Error;
use crate::ports::Freshness;
use crate::replica::require_environment;
use crate::request::{Page, PageRequest, RequestContext};
use domain::{ChangeRequest, ConfigId, ConfigKey, Digest, EnvironmentId, Permission, Resource, Timestamp};
use std::collections::{BTreeMap, BTreeSet};

/// What a folder has last done to one config.
#[derive(Clone, Debug)]
pub struct FileMark {
    pub key: ConfigKey,
    /// The digest of the file that was last applied.
    pub file: Option<Digest>,
    /// Whether a change from a folder is about to write the config.
    pub is_pending: bool,
    /// What the caller's earlier commits will write once their requests are ready.
    pub proposed: Vec<ProposedFile>,
}

#[derive(Clone, Copy, Debug)]
pub struct ProposedFile {
    pub request: u64,
    /// `None` for a deletion.
    pub digest: Option<Digest>,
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

        let is_listed =
            |id: &&ConfigId| id.environment == environment.name && Some(&id.key) > page.after.as_ref();
        let mut pending = BTreeSet::new();
        let mut proposed: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for request in state.open_changes_of(&environment.project).filter(|request| request.is_from_folder())
        {
            let layers = request.layers().filter(is_listed);
            if request.is_rolling() || state.is_queued(request, now) {
                pending.extend(layers.map(|id| &id.key));
            } else if request.author == ctx.actor && starts_when_ready(request, now) {
                let marks = request.edit.iter().flat_map(|edit| &edit.terms.files);
                let files: BTreeMap<_, _> = marks.map(|mark| (&mark.id, mark.file)).collect();
                for id in layers {
                    let digest = files.get(id).copied().unwrap_or_else(|| state.file_mark(id));
                    proposed
                        .entry(&id.key)
                        .or_default()
                        .push(ProposedFile { request: request.id.number, digest });
                }
            }
        }

        let marked = state.file_marks_after(environment, page.after.as_ref()).take(page.size + 1);
        let requested = pending.iter().chain(proposed.keys()).copied();
        let keys: BTreeSet<_> = marked.map(|(id, _)| &id.key).chain(requested).collect();
        let mark = |key: &ConfigKey| FileMark {
            key: key.clone(),
            file: state.file_mark(&environment.config(key)),
            is_pending: pending.contains(key),
            proposed: proposed.get(key).cloned().unwrap_or_default(),
        };
        Ok(Page::take(keys.into_iter().map(mark), page.size, &view, |mark| mark.key.clone()))
    }
}

/// A scheduled request is meant to differ from the folder until its time, and one that somebody must apply may come from
/// another branch.
fn starts_when_ready(request: &ChangeRequest, now: Timestamp) -> bool {
    request.starts_by_itself() && request.window.not_before.is_none() && request.ending_at(now).is_none()
}
