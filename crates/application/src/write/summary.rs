//! The status of a change request, as one caller may see it.

use crate::cohorts::RolloutProgress;
use crate::commit::ChangeWarning;
use crate::request::RequestContext;
use domain::access::authorize;
use domain::{
    Actor, ChangeRequest, Ending, EnvironmentId, Impact, KeyLabel, OvertakingChange, Permission, ProjectName,
    QueueWait, Resource, State, Timestamp,
};

#[derive(Clone, Debug)]
pub struct ChangeSummary {
    pub request: ChangeRequest,
    /// `None` while it is open.
    pub ending: Option<Ending>,
    pub is_stale: bool,
    /// The earlier step that cannot happen.
    pub lost_step: Option<u64>,
    /// Whether nothing but a lock or the validation of its documents could refuse it now.
    pub is_ready: bool,
    /// The request whose rollout locks one of its configs.
    pub locked_by: Option<u64>,
    /// For a request in the queue: the request that must end before it starts.
    pub waits_for: Option<u64>,
    /// The change that has made it stale, if the caller may read its config.
    pub overtaken_by: Option<OvertakingChange>,
    pub impact: Impact,
    /// Empty unless the request was just submitted, or is read with its diffs.
    pub warnings: Vec<ChangeWarning>,
    /// The name of the API key that is the author, if the caller may read that key.
    pub author_key: Option<KeyLabel>,
    /// `None` before its rollout starts, and in lists.
    pub progress: Option<Box<RolloutProgress>>,
    /// The request as which a user has confirmed this proposal of an assistant, while that is retained.
    pub confirmed_as: Option<u64>,
}

pub(crate) fn summary(
    ctx: &RequestContext,
    state: &State,
    request: &ChangeRequest,
    now: Timestamp,
) -> ChangeSummary {
    let ending = request.ending_at(now);
    let mut impact = match ending {
        None => state.impact_of_change(request, now),
        Some(_) => Impact { environments: request.environments.clone(), ..Impact::default() },
    };
    // A scheduled request meets the freezes of its own time.
    let start = request.window.ahead_of(now).not_before.unwrap_or(now);
    for demand in impact.demands.iter_mut().filter(|_| request.ends().is_none()) {
        demand.freeze =
            state.policy(&demand.environment).and_then(|policy| policy.rules.unbroken_freeze_at(start));
    }

    let key = if let Actor::ApiKey(key) = &request.author { state.api_key(key) } else { None };
    let author_key = key.filter(|key| {
        let owner = key.key.project.as_ref().map_or(Resource::Platform, Resource::Project);
        authorize(state, ctx.principal(), Permission::KeyRead, owner, now).is_ok()
    });
    let may_read = |by: &&OvertakingChange| {
        authorize(state, ctx.principal(), Permission::DocumentRead, Resource::Config(&by.layer), now).is_ok()
    };
    ChangeSummary {
        ending,
        is_stale: request.overtaken().is_some() || (ending.is_none() && state.is_stale(request)),
        overtaken_by: request.overtaken().filter(may_read).cloned(),
        waits_for: state
            .is_queued(request, now)
            .then(|| state.queue_wait(request, now))
            .flatten()
            .map(QueueWait::number),
        locked_by: (ending.is_none() && !request.is_rolling() && request.exemption.is_none())
            .then(|| state.locking_rollout(request))
            .flatten(),
        lost_step: state.lost_step(request),
        progress: None,
        confirmed_as: confirmation(state, request),
        warnings: Vec::new(),
        is_ready: request.rollout.is_none()
            && state.require_applicable(request, now).is_ok()
            && impact.refusal(true).is_none(),
        impact: visible_impact(ctx, state, &request.id.project, impact, now),
        author_key: author_key.map(|key| key.name.clone()),
        request: request.clone(),
    }
}

fn confirmation(state: &State, request: &ChangeRequest) -> Option<u64> {
    request.end.as_ref().filter(|_| request.needs_confirmation())?;
    let confirmed = state.changes(&request.id.project).find(|other| other.retries == Some(request.id.number));
    confirmed.map(|other| other.id.number)
}

/// Leaves out the environments that the caller may not read. The number of missing approvals still covers them.
pub(crate) fn visible_impact(
    ctx: &RequestContext,
    state: &State,
    project: &ProjectName,
    mut impact: Impact,
    now: Timestamp,
) -> Impact {
    impact.environments.retain(|name| {
        let id = EnvironmentId { project: project.clone(), name: name.clone() };
        authorize(state, ctx.principal(), Permission::EnvironmentRead, Resource::Environment(&id), now)
            .is_ok()
    });
    impact.demands.retain(|demand| impact.environments.contains(&demand.environment.name));
    impact
}

/// The order without the environments that the caller may not read.
pub(crate) fn visible_order(
    mut planned: domain::PlannedOrder,
    visible: &std::collections::BTreeSet<domain::EnvironmentName>,
) -> domain::PlannedOrder {
    for environments in planned.order.iter_mut().chain([&mut planned.skipped]) {
        environments.retain(|name| visible.contains(name));
    }
    planned.order.retain(|environments| !environments.is_empty());
    planned
}
