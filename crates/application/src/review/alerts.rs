//! Use cases for alerts.

use super::visible_alert::VisibleAlert;
use crate::commit::{ChangeResult, Committer};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::{Freshness, View};
use crate::replica::LocalReplica;
use crate::request::{Page, PageRequest, RequestContext, permitted_projects};
use domain::{
    Alert, AlertCommand, AlertId, AlertState, Command, Permission, ProjectName, Resource, ResourceKind,
    Timestamp,
};
use std::cmp::Reverse;

#[derive(Clone)]
pub struct Alerts {
    pub(crate) replica: LocalReplica,
    pub(crate) committer: Committer,
}
debug_by_name!(Alerts);

impl Alerts {
    /// The alerts of the project and of the environments that the caller may read, the newest first.
    pub async fn list(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
        state: Option<AlertState>,
        page: PageRequest<u64>,
        freshness: Freshness,
    ) -> Result<Page<VisibleAlert, u64>, Error> {
        let read = Permission::EnvironmentRead;
        let now = self.replica.now();
        let view = self.replica.authorized_view(ctx, freshness, read, Resource::Project(project)).await?;
        view.state.project(project).ok_or_else(|| Error::not_found(ResourceKind::Project, project))?;

        let is_listed = |alert: &&Alert| {
            page.after.is_none_or(|after| alert.id.number < after) && is_shown(ctx, &view, alert, state, now)
        };
        let alerts = view.state.alerts(project).rev().filter(is_listed);
        let alerts = alerts.map(|alert| VisibleAlert::of(alert, ctx, &view.state, now));
        Ok(Page::take(alerts, page.size, &view, |shown| shown.alert.id.number))
    }

    /// As [`Self::list`], for all projects whose alerts the caller may read, sorted by project.
    pub async fn list_all(
        &self,
        ctx: &RequestContext,
        state: Option<AlertState>,
        page: PageRequest<AlertId>,
        freshness: Freshness,
    ) -> Result<Page<VisibleAlert, AlertId>, Error> {
        let view = self.replica.view(freshness).await?;
        let now = self.replica.now();
        let may_read = |project: &ProjectName| {
            ctx.require(&view, Permission::EnvironmentRead, Resource::Project(project), now)
        };
        let projects = permitted_projects(ctx, &view, now, may_read)?;

        let is_later = |id: &AlertId| {
            let after = page.after.as_ref();
            after.is_none_or(|after| {
                (&id.project, Reverse(id.number)) > (&after.project, Reverse(after.number))
            })
        };
        let alerts = projects.iter().flat_map(|project| view.state.alerts(project).rev());
        let alerts = alerts.filter(|alert| is_later(&alert.id) && is_shown(ctx, &view, alert, state, now));
        let alerts = alerts.map(|alert| VisibleAlert::of(alert, ctx, &view.state, now));
        Ok(Page::take(alerts, page.size, &view, |shown| shown.alert.id.clone()))
    }

    /// Changes nothing if the alert is no longer open.
    pub async fn acknowledge(
        &self,
        ctx: &RequestContext,
        id: &AlertId,
    ) -> Result<ChangeResult<VisibleAlert>, Error> {
        let changed =
            self.committer.commit(ctx, Command::Alert(AlertCommand::Acknowledge { id: id.clone() })).await?;
        let state = changed.state_after(&self.replica).await?;
        let alert = state.alert(id).ok_or_else(|| Error::not_found(ResourceKind::Alert, id.number))?;
        changed.map(|_| Ok(VisibleAlert::of(alert, ctx, &state, self.replica.now())))
    }
}

/// Whether the alert has the wanted state, and the caller may read its environment.
fn is_shown(
    ctx: &RequestContext,
    view: &View,
    alert: &Alert,
    state: Option<AlertState>,
    now: Timestamp,
) -> bool {
    let may_read =
        |id| ctx.require(view, Permission::EnvironmentRead, Resource::Environment(&id), now).is_ok();
    state.is_none_or(|state| alert.state == state) && alert.environment().is_none_or(may_read)
}
