//! The feed and the search of all projects that a caller may read. Each shows of a project exactly what the project's
//! own activity or search would show.

use super::key_walk::KeyWalk;
use super::reach::{Reach, require_reader};
use super::search::search_walk;
use super::{Activity, ActivityOptions, ActivityPosition, FoundConfig, Overview, ProjectPart};
use crate::error::Error;
use crate::ports::{Freshness, View};
use crate::request::{Page, PageRequest, RequestContext, permitted_projects, yield_now};
use domain::{ConfigKey, EnvironmentName, ProjectName, Timestamp};
use std::collections::BTreeSet;

/// Selects configs in every project.
#[derive(Clone, Debug, Default)]
pub struct ConfigSelection {
    /// The environments; all if empty. A project need not have them.
    pub environments: BTreeSet<EnvironmentName>,
    /// The prefix of the keys; may be empty.
    pub prefix: String,
}

/// The place of a config in a search of all projects.
pub type SearchPosition = (ProjectName, ConfigKey);

impl ConfigSelection {
    fn of(&self, project: ProjectName) -> ProjectPart {
        ProjectPart { project, environments: self.environments.clone(), prefix: self.prefix.clone() }
    }
}

impl Overview {
    /// As [`Self::activity`], for all projects in which the caller may read documents.
    pub async fn feed(
        &self,
        ctx: &RequestContext,
        selection: &ConfigSelection,
        options: &ActivityOptions,
        page: PageRequest<ActivityPosition>,
        freshness: Freshness,
    ) -> Result<Activity, Error> {
        let view = self.replica.view(freshness).await?;
        let now = self.replica.now();

        let mut reaches: Vec<Reach> = Vec::new();
        for project in readable_projects(ctx, &view, now)? {
            reaches.extend(selection.of(project).visible_reaches(ctx, &view, now));
            yield_now().await;
        }
        self.changes(ctx, &view, &reaches, selection.environments.len() == 1, options, page).await
    }

    /// As [`Self::search`], for all projects in which the caller may read documents, sorted by project and key. The
    /// limits of work count for the page, not for each project.
    pub async fn search_all_projects(
        &self,
        ctx: &RequestContext,
        selection: &ConfigSelection,
        text: &str,
        page: PageRequest<SearchPosition>,
        freshness: Freshness,
    ) -> Result<Page<(ProjectName, FoundConfig), SearchPosition>, Error> {
        let view = self.view_for_walk(page.at, freshness).await?;
        let now = self.replica.now();
        let mut projects = readable_projects(ctx, &view, now)?;
        projects.retain(|project| page.after.as_ref().is_none_or(|(first, _)| project >= first));

        let mut walk = KeyWalk::new(&self.replica, ctx, view, page.at, page.size)?;
        let mut items = Vec::new();
        let mut last = page.after;
        for project in projects {
            let after = last.as_ref().filter(|(own, _)| *own == project).map(|(_, key)| key.clone());
            walk.enter(selection.of(project.clone()).visible_reaches(ctx, &walk.view, now), after);
            let found = search_walk(ctx, &mut walk, text, items.len()).await?;
            items.extend(found.into_iter().map(|config| (project.clone(), config)));

            // A page that is full at a project's first key continues after the last key of an earlier project.
            last = walk.last_key().map(|key| (project, key.clone())).or(last);
            if walk.is_cut() {
                break;
            }
            yield_now().await;
        }

        let next = last.filter(|_| walk.is_cut());
        Ok(Page { items, next, revision: walk.instant.revision, stale_for_ms: walk.view.stale_for_ms })
    }
}

/// The projects in which the caller may read some documents, sorted by name.
fn readable_projects(ctx: &RequestContext, view: &View, now: Timestamp) -> Result<Vec<ProjectName>, Error> {
    permitted_projects(ctx, view, now, |project| require_reader(ctx, view, project, now))
}
