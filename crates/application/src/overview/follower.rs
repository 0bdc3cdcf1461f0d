//! Follows a project without its documents: says which parts a client should read again.
//!
//! The follower compares this node's state with what it saw last. It has no queue, and a burst of changes is one result.

use super::reach::{Reach, require_reader};
use super::{Overview, ProjectPart};
use crate::error::Error;
use crate::layers::is_relinked;
use crate::ports::{CHANGES_READ_MAX, ChangePosition, ChangeQuery, Changes, Freshness, View};
use crate::replica::LocalReplica;
use crate::request::RequestContext;
use domain::{
    ConfigKey, EnvironmentId, EnvironmentName, KeyFilter, Permission, ProjectName, Resource, Revision,
};
use std::collections::BTreeSet;

/// A part of a project other than its configs.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ProjectTopic {
    /// The display name, the quotas or the retention.
    Project,
    Environments,
    Schemas,
}

/// What changed up to a revision.
#[derive(Clone, Debug)]
pub struct ProjectChanges {
    pub revision: Revision,
    pub configs: Vec<ChangedKeys>,
    pub topics: Vec<ProjectTopic>,
}

/// The configs of an environment that may have changed, in its own layers or in its bases.
#[derive(Clone, Debug)]
pub struct ChangedKeys {
    pub environment: EnvironmentName,
    /// `None` if any config may have changed.
    pub keys: Option<BTreeSet<ConfigKey>>,
}

/// An open stream of the changes of a project.
#[derive(Debug)]
pub struct ProjectFollower {
    replica: LocalReplica,
    ctx: RequestContext,
    project: ProjectName,
    revision: Revision,
    /// The marks at `revision`; `None` if they are unknown.
    marks: Option<[Mark; 3]>,
}

/// The number of entities of a topic, and a sum that grows with each change to one of them.
type Mark = (usize, u64);

const TOPICS: [(ProjectTopic, Permission); 3] = [
    (ProjectTopic::Project, Permission::ProjectRead),
    (ProjectTopic::Environments, Permission::EnvironmentRead),
    (ProjectTopic::Schemas, Permission::SchemaRead),
];

fn marks(view: &View, project: &ProjectName) -> [Mark; 3] {
    let add = |(count, sum): Mark, number: u64| (count + 1, sum.wrapping_add(number));
    [
        view.state.project(project).map(|stored| stored.revision.0).into_iter().fold((0, 0), add),
        view.state
            .environments(project)
            .map(|environment| environment.revision.0 + environment.version.0)
            .fold((0, 0), add),
        view.state.schemas(project).map(|schema| schema.revision.0).fold((0, 0), add),
    ]
}

impl Overview {
    /// Follows a project after a revision, or from now. Needs no leader.
    pub async fn follow(
        &self,
        ctx: &RequestContext,
        project: ProjectName,
        after: Option<Revision>,
    ) -> Result<ProjectFollower, Error> {
        let mut view = self.replica.view(Freshness { min_revision: after, ..Freshness::STALE }).await?;
        let now = self.replica.now();
        if require_reader(ctx, &view, &project, now).is_err() {
            // This node may lag behind the change that gives the permission.
            view = self.replica.view(Freshness::LINEARIZABLE).await?;
            require_reader(ctx, &view, &project, now)?;
        }
        let revision = after.unwrap_or(view.state.revision());
        let marks = (revision == view.state.revision()).then(|| marks(&view, &project));
        Ok(ProjectFollower { replica: self.replica.clone(), ctx: ctx.clone(), project, revision, marks })
    }
}

impl ProjectFollower {
    /// The revision up to which changes were reported.
    pub fn revision(&self) -> Revision {
        self.revision
    }

    /// The changes since the last call that the caller may see. Fails if the caller may no longer read the project.
    pub async fn poll(&mut self) -> Result<Option<ProjectChanges>, Error> {
        let view = self.replica.view(Freshness::STALE).await?;
        let now = self.replica.now();
        require_reader(&self.ctx, &view, &self.project, now)?;
        let revision = view.state.revision();
        if revision <= self.revision {
            return Ok(None);
        }

        let present = marks(&view, &self.project);
        let mut topics = Vec::new();
        for (at, (topic, permission)) in TOPICS.into_iter().enumerate() {
            if self.marks.is_none_or(|marks| marks[at] != present[at])
                && self.ctx.require(&view, permission, Resource::Project(&self.project), now).is_ok()
            {
                topics.push(topic);
            }
        }

        let mut configs = Vec::new();
        if view.state.environments(&self.project).any(|environment| self.has_changed(&view, &environment.id))
        {
            let project = self.project.clone();
            let environments = BTreeSet::new();
            let whole = ProjectPart { project, environments, prefix: String::new() };
            for Reach { id, keys } in whole.reaches(&self.ctx, &view, now)? {
                let Some(filter) = keys else { continue };
                let keys = self.changed_keys(&view, &id, &filter)?;
                if keys.as_ref().is_none_or(|keys| !keys.is_empty()) {
                    configs.push(ChangedKeys { environment: id.name, keys });
                }
            }
        }

        self.revision = revision;
        self.marks = Some(present);
        Ok((!configs.is_empty() || !topics.is_empty()).then_some(ProjectChanges {
            revision,
            configs,
            topics,
        }))
    }

    fn has_changed(&self, view: &View, id: &EnvironmentId) -> bool {
        view.state.layers_changed(id) > self.revision || is_relinked(view, id, self.revision)
    }

    /// The keys that changed in the environment or below; `None` if they are too many or unknown.
    fn changed_keys(
        &self,
        view: &View,
        id: &EnvironmentId,
        filter: &KeyFilter,
    ) -> Result<Option<BTreeSet<ConfigKey>>, Error> {
        if is_relinked(view, id, self.revision) {
            return Ok(None);
        }
        let mut keys = BTreeSet::new();
        let after = ChangePosition::end_of(self.revision);
        let through = view.state.revision();
        for environment in
            view.state.chain(id).iter().filter(|environment| self.has_changed(view, environment))
        {
            match view.archive.config_changes(&ChangeQuery { environment, filter, after, through })? {
                Changes::Retained { changes, up_to } if up_to == ChangePosition::end_of(through) => {
                    keys.extend(changes.iter().map(|change| change.config.id.key.clone()));
                }
                Changes::Retained { .. } | Changes::Gone => return Ok(None),
            }
        }
        Ok(Some(keys).filter(|keys| keys.len() <= CHANGES_READ_MAX))
    }
}
