//! What the proposer adds to the order of environments: where instances read a change.

use super::by_name::RESTART_TIME;
use super::writer::Writer;
use crate::candidates::{AffectedKeys, differing_keys, keys_above};
use crate::error::Error;
use crate::ports::View;
use crate::request::RequestContext;
use domain::limits::DOCUMENT_BYTES_MAX;
use domain::{
    ChangeRequest, Command, EnvironmentId, EnvironmentName, Impact, PlannedOrder, ProjectName, State,
};
use std::collections::BTreeSet;

impl Writer {
    /// The environments in which instances would get other documents, if the command changes several.
    pub(super) async fn read_in(
        &self,
        ctx: &RequestContext,
        view: &View,
        project: &ProjectName,
        command: &Command,
    ) -> Result<BTreeSet<EnvironmentName>, Error> {
        let reached =
            self.read_environments(&view.state, project, &keys_above(&view.state, command.layers()));
        if reached.len() < 2 {
            return Ok(reached);
        }

        // An environment may override the change. A command that builds on the queue cannot be tried yet.
        let Some((after, committed)) = self.view_after(ctx, view, command).await? else { return Ok(reached) };
        let (name, before) = (project.clone(), view.clone());
        let compare = move || differing_keys(&name, &before, after.state, &committed);
        Ok(self.read_environments(&view.state, project, &ctx.work(DOCUMENT_BYTES_MAX, compare).await?))
    }

    /// The environments in which instances read a changed key; empty if the change reaches only one. While this node may
    /// lack some instances, every environment that can have any counts.
    fn read_environments(
        &self,
        state: &State,
        project: &ProjectName,
        changed: &AffectedKeys,
    ) -> BTreeSet<EnvironmentName> {
        let is_partial = self.cohorts.has_partial_fleet(state, project);
        let read = changed.iter().filter(|_| changed.len() > 1).filter(|(name, keys)| {
            let id = EnvironmentId { project: project.clone(), name: (*name).clone() };
            let is_concrete = state.environment(&id).is_some_and(|environment| !environment.is_abstract());
            let readers = self.readers(state, &id, RESTART_TIME);
            (is_partial && is_concrete)
                || readers.iter().any(|reads| keys.iter().any(|key| reads.covers(key)))
        });
        read.map(|(name, _)| name.clone()).collect()
    }

    /// The order of a previewed change. Without a request, it is that of the plan which the policies demand.
    pub(super) fn previewed_order(
        &self,
        state: &State,
        project: &ProjectName,
        changed: &AffectedKeys,
        (impact, request): (&Impact, Option<&ChangeRequest>),
    ) -> Option<PlannedOrder> {
        let read = self.read_environments(state, project, changed);
        let mut planned = if let Some(request) = request {
            PlannedOrder::of(request)?
        } else {
            let staged = || impact.demands.iter().filter(|demand| demand.min_plan.is_some());
            let plan = staged()
                .filter_map(|demand| demand.min_plan.as_ref())
                .max_by_key(|plan| plan.bake_seconds())?;
            let order =
                state.order_of(project, plan, &read, staged().map(|demand| demand.environment.name.clone()));
            PlannedOrder { seconds: plan.in_order(&order).bake_seconds(), order, skipped: BTreeSet::new() }
        };

        // A base rarely has instances of its own, so nobody expects it to test a change.
        let is_skipped = |name: &&EnvironmentName| {
            let id = EnvironmentId { project: project.clone(), name: (*name).clone() };
            !read.contains(*name) && !name.is_production() && state.subtree(&id).len() == 1
        };
        if read.iter().any(EnvironmentName::is_production) {
            planned.skipped = changed.keys().filter(is_skipped).cloned().collect();
        }
        Some(planned)
    }
}
