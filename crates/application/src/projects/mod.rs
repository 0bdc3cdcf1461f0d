//! Use cases for projects and environments.

mod environments;

pub use environments::{BaseChange, CreateEnvironment, UpdateEnvironment};

use crate::commit::ChangeResult;
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::Freshness;
use crate::replica::LocalReplica;
use crate::request::{AtRevision, Page, PageRequest, RequestContext};
use crate::write::{WriteOutcome, Writer};
use domain::{
    Actor, Command, DisplayName, KeyRef, Permission, Project, ProjectName, ProjectUpdate, Quotas, Receipt,
    Resource, ResourceKind, Retention, SuspensionChange, Usage,
};
use std::sync::Arc;

/// Use cases for projects and environments.
#[derive(Clone)]
pub struct Projects {
    replica: LocalReplica,
    writer: Arc<Writer>,
}

debug_by_name!(Projects);

/// A change to a project; `None` leaves a value unchanged.
#[derive(Clone, Debug)]
pub struct ChangeProject {
    pub name: ProjectName,
    pub display_name: Option<DisplayName>,
    pub quotas: Option<Quotas>,
    pub retention: Option<Retention>,
}

/// A project after a change.
#[derive(Clone, Debug)]
pub struct ChangedProject {
    pub project: Project,
    /// Whether the caller may read the project. If not, it may see only the values that it has set.
    pub is_readable: bool,
}

/// A project with its usage.
#[derive(Clone, Debug)]
pub struct ProjectDetail {
    pub project: Project,
    pub usage: Usage,
    pub api_keys: u64,
}

impl Projects {
    pub(crate) fn new(writer: Arc<Writer>) -> Self {
        Self { replica: writer.replica.clone(), writer }
    }

    /// Creates a project with its environment `default`.
    pub async fn create(
        &self,
        ctx: &RequestContext,
        name: ProjectName,
        display_name: DisplayName,
    ) -> Result<ChangeResult<Project>, Error> {
        self.writer.commit(ctx, Command::CreateProject { name, display_name }).await?.changed()?.map(
            |receipt| match receipt {
                Receipt::Project(project) => Ok(project),
                _ => Err(Error::unexpected_receipt()),
            },
        )
    }

    /// Changes the display name, the quotas or the retention of a project; `None` leaves a value unchanged.
    pub async fn change(
        &self,
        ctx: &RequestContext,
        request: ChangeProject,
    ) -> Result<WriteOutcome<ChangedProject>, Error> {
        let ChangeProject { name, display_name, quotas, retention } = request;
        let is_readable =
            self.replica.permits(ctx, Permission::ProjectRead, Resource::Project(&name)).await?;

        let mut update = ProjectUpdate { name, display_name, quotas, retention, kept: ctx.kept.clone() };
        if !update.kept.is_empty() {
            // A change request shows these values.
            let state = self.replica.view(Freshness::LINEARIZABLE).await?.state;
            if let Some(stored) = state.project(&update.name) {
                update = update.over(stored);
            }
        }

        let command = Command::ChangeProject(update);
        self.writer.commit(ctx, command).await?.map(|receipt| match receipt {
            Receipt::Project(project) => Ok(ChangedProject { project, is_readable }),
            _ => Err(Error::unexpected_receipt()),
        })
    }

    /// Suspends or resumes a project.
    pub async fn set_suspension(
        &self,
        ctx: &RequestContext,
        change: SuspensionChange,
    ) -> Result<ChangeResult<Project>, Error> {
        self.replica
            .authorized_view(ctx, Freshness::LINEARIZABLE, Permission::QuotaWrite, Resource::Platform)
            .await?;
        self.writer.commit(ctx, Command::Suspension(change)).await?.changed()?.map(|receipt| match receipt {
            Receipt::Project(project) => Ok(project),
            _ => Err(Error::unexpected_receipt()),
        })
    }

    /// Deletes a project that has no configs.
    pub async fn delete(&self, ctx: &RequestContext, name: ProjectName) -> Result<WriteOutcome<()>, Error> {
        self.writer.commit(ctx, Command::DeleteProject { name }).await?.map(|_| Ok(()))
    }

    /// A project with its usage.
    pub async fn get(
        &self,
        ctx: &RequestContext,
        name: &ProjectName,
        freshness: Freshness,
    ) -> Result<AtRevision<ProjectDetail>, Error> {
        let view = self
            .replica
            .authorized_view(ctx, freshness, Permission::ProjectRead, Resource::Project(name))
            .await?;
        let project =
            view.state.project(name).ok_or_else(|| Error::not_found(ResourceKind::Project, name))?;
        let api_keys = view.state.plain_api_keys(Some(name)).count() as u64;
        let detail = ProjectDetail { project: project.clone(), usage: view.state.usage(name), api_keys };
        Ok(AtRevision::new(detail, &view))
    }

    /// The projects that the caller may read, sorted by name.
    pub async fn list(
        &self,
        ctx: &RequestContext,
        page: PageRequest<ProjectName>,
        freshness: Freshness,
    ) -> Result<Page<Project, ProjectName>, Error> {
        let permission = Permission::ProjectRead;
        let now = self.replica.now();
        let view = match &ctx.actor {
            // A user is never refused for lack of permission: the list is only filtered, and may be empty. An API key
            // is refused unless it has the permission to read projects.
            Actor::User(_) => {
                let view = self.replica.view(freshness).await?;
                ctx.check_credential(&view, now)?;
                view
            }
            Actor::ApiKey(KeyRef { project: Some(own), .. }) => {
                self.replica.authorized_view(ctx, freshness, permission, Resource::Project(own)).await?
            }
            Actor::ApiKey(_) | Actor::System => {
                self.replica.authorized_view(ctx, freshness, permission, Resource::Platform).await?
            }
        };

        let visible = view
            .state
            .projects_after(page.after.as_ref())
            .filter(|project| ctx.require(&view, permission, Resource::Project(&project.name), now).is_ok())
            .cloned();
        Ok(Page::take(visible, page.size, &view, |project| project.name.clone()))
    }
}
