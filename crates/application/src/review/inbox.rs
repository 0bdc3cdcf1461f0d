//! The open change requests of all projects that concern one caller.

use super::ChangeRequests;
use crate::error::Error;
use crate::ports::Freshness;
use crate::request::{AtRevision, RequestContext};
use crate::write::{ChangeSummary, summary};
use domain::limits::CHANGE_LIFETIME_MS;
use domain::{Actor, ChangeRequest, Ending, PolicyDemand, State, Timestamp};

/// Maximum number of requests in an inbox.
const INBOX_MAX: usize = 200;

/// The requests that an inbox lists.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum InboxSelection {
    /// Those that lack an approval which the caller can give. None for an API key.
    #[default]
    ToApprove,
    /// The caller's own that can be applied now, and that no schedule will apply.
    ToApply,
    /// The caller's own that were rejected or are stale, for a week, unless they were retried or replaced.
    Stopped,
    /// The running rollouts that the caller may read.
    Rolling,
    /// The proposals of the caller's own assistants, or of nobody's, that the caller can confirm.
    ToConfirm,
}

impl ChangeRequests {
    /// The first requests of the selection, by project and number.
    pub async fn inbox(
        &self,
        ctx: &RequestContext,
        selection: InboxSelection,
        freshness: Freshness,
    ) -> Result<AtRevision<Vec<ChangeSummary>>, Error> {
        let view = self.replica.view(freshness).await?;
        let now = self.replica.now();
        ctx.check_credential(&view, now)?;

        let state = &view.state;
        let may_read = |request: &ChangeRequest| state.may_read_change(ctx.principal(), request, now);
        let is_candidate = |request: &&ChangeRequest| match selection {
            InboxSelection::ToApprove => needs_approval(ctx, state, request, now),
            InboxSelection::ToApply => is_own_without_schedule(ctx, request) && may_read(request),
            InboxSelection::Stopped => is_stopped(ctx, state, request, now),
            InboxSelection::Rolling => request.is_rolling() && may_read(request),
            InboxSelection::ToConfirm => {
                // A key that stems from the administrator key has no user behind it.
                let is_own = |user| request.excluded.is_empty() || request.excluded.contains(user);
                matches!(&ctx.actor, Actor::User(user) if is_own(user))
                    && may_read(request)
                    && state.may_confirm(ctx.principal(), request, now).is_ok()
            }
        };
        let ended = state.projects_with_changes().filter(|_| selection == InboxSelection::Stopped);
        let ended = ended.flat_map(|project| state.changes(project)).filter(|request| request.end.is_some());
        let summaries = state
            .open_changes()
            .chain(ended)
            .filter(is_candidate)
            .map(|request| summary(ctx, state, request, now));
        let selected = summaries.filter(|summary| {
            selection != InboxSelection::ToApply
                || (summary.is_ready && !summary.is_stale && summary.locked_by.is_none())
        });
        Ok(AtRevision::new(selected.take(INBOX_MAX).collect(), &view))
    }
}

fn is_stopped(ctx: &RequestContext, state: &State, request: &ChangeRequest, now: Timestamp) -> bool {
    if request.author != ctx.actor || state.visible_change(ctx.principal(), &request.id, now).is_err() {
        return false;
    }
    let is_stopped = match &request.end {
        None => request.ending_at(now).is_none() && state.is_stale(request),
        Some(end) => {
            (end.ending == Ending::Rejected || (request.overtaken().is_some() && end.by != ctx.actor))
                && now.0.saturating_sub(end.at.0) < CHANGE_LIFETIME_MS
        }
    };
    let follows_up =
        |other: &ChangeRequest| [other.retries, other.replaces].contains(&Some(request.id.number));
    is_stopped && !state.changes(&request.id.project).any(follows_up)
}

fn is_own_without_schedule(ctx: &RequestContext, request: &ChangeRequest) -> bool {
    request.author == ctx.actor && !request.starts_by_itself()
}

/// Whether the request lacks an approval that the caller can give.
fn needs_approval(ctx: &RequestContext, state: &State, request: &ChangeRequest, now: Timestamp) -> bool {
    let Actor::User(user) = &ctx.actor else { return false };
    let who = ctx.principal();
    if request.ending_at(now).is_some() || state.may_comment(who, request, now).is_err() {
        return false;
    }
    let Ok(approval) = state.approval_by(who, request, now) else { return false };

    let given = request.approvals.iter().find(|approval| approval.user == *user);
    let helps = |demand: &PolicyDemand| {
        demand.missing() > 0
            && given.is_none_or(|given| !given.environments.contains(&demand.environment.name))
            && approval.environments.contains(&demand.environment.name)
            && demand.approvers.as_ref().is_none_or(|listed| listed.contains(user))
    };
    let is_needed = (request.lacks_writer() && approval.covers_targets)
        || state.impact_of_change(request, now).demands.iter().any(helps);
    is_needed && !state.is_stale(request)
}
