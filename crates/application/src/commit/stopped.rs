//! Finds the scheduled requests that a command stops, so that its caller can be warned.

use super::warning::StoppedRequests;
use super::warning::{ChangeWarning, WarningCode};
use crate::request::{ChangeRoute, RequestContext};
use domain::{
    Actor, ChangeRequest, ChangeRequestId, ChangeTarget, Command, ContractCommand, Ending, State, Timestamp,
};
use std::collections::BTreeSet;

/// Maximum number of requests that the warnings of one command name.
const NAMED_MAX: usize = 5;

/// The scheduled requests that could happen before a command, and that it may concern.
pub(crate) struct WatchedSchedule(Vec<ChangeRequestId>);

impl WatchedSchedule {
    pub(crate) fn before(ctx: &RequestContext, state: &State, command: &Command) -> Self {
        let scheduled: Vec<_> = match (command, command.properties().project) {
            _ if ctx.actor == Actor::System => Vec::new(),
            (
                Command::Contract(ContractCommand::Checked { command, .. })
                | Command::Change(domain::ChangeCommand::WithConsequences { command, .. }),
                _,
            ) => {
                return Self::before(ctx, state, command);
            }
            (_, Some(project)) => state.scheduled(project).collect(),
            (Command::RevokeApiKey { .. }, None) => {
                state.open_changes().filter(|request| request.window.not_before.is_some()).collect()
            }
            (_, None) => Vec::new(),
        };
        if scheduled.is_empty() || (command.writes_documents() && !shares_key(command, &scheduled)) {
            return Self(Vec::new());
        }

        // The preview of a proposal has the bare change, which does not name the request that it replaces.
        let replaced = if let ChangeRoute::Propose(terms) = &ctx.route { terms.replaces } else { None };
        let is_watched = |request: &&ChangeRequest| {
            !request.is_rolling()
                && request.ends().is_none()
                && command.ended_request().or(replaced) != Some(request.id.number)
                && !state.is_stale(request)
                && !is_overtaken(state, request)
        };
        Self(scheduled.into_iter().filter(is_watched).map(|request| request.id.clone()).collect())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The warnings for the state after the command.
    pub(crate) fn warnings(&self, ctx: &RequestContext, after: &State, now: Timestamp) -> Vec<ChangeWarning> {
        let warning = |request: &ChangeRequest| {
            let unless_aborted = match &request.end {
                Some(end) if end.ending == Ending::Withdrawn => false,
                None if after.is_stale(request) => false,
                None if is_overtaken(after, request) => true,
                _ => return None,
            };
            Some(stop_warning(ctx, after, request, now, unless_aborted))
        };

        let mut warnings: Vec<_> = self.0.iter().filter_map(|id| warning(after.change(id)?)).collect();
        if warnings.len() > NAMED_MAX {
            let all = format!("this change stops {} scheduled requests in all", warnings.len());
            let stopped = Some(StoppedRequests::Total(warnings.len() as u64));
            warnings.splice(
                NAMED_MAX..,
                [ChangeWarning { stopped, ..ChangeWarning::new(WarningCode::Overtaken, all) }],
            );
        }
        warnings
    }
}

pub(crate) fn stop_warning(
    ctx: &RequestContext,
    state: &State,
    request: &ChangeRequest,
    now: Timestamp,
    unless_aborted: bool,
) -> ChangeWarning {
    let start = request.window.not_before.filter(|_| state.may_read_change(ctx.principal(), request, now));
    let time = start.map_or_default(|start| format!(" for {start}"));
    let number = request.id.number;
    let condition = if unless_aborted { ", unless the rollout is aborted" } else { "" };
    let message = format!(
        "with this change, change request {number}, which is scheduled{time}, can no longer be applied{condition}"
    );
    let stopped = Some(StoppedRequests::One { number, not_before: start, unless_aborted });
    ChangeWarning { stopped, ..ChangeWarning::new(WarningCode::Overtaken, message) }
}

/// Whether a scheduled request may concern a key of the command. Writes to other keys skip the costlier checks.
fn shares_key(command: &Command, scheduled: &[&ChangeRequest]) -> bool {
    let keys: BTreeSet<_> = command.layers().into_iter().map(|id| &id.key).collect();
    let has_key = |target: &ChangeTarget| target.layer().is_none_or(|id| keys.contains(&id.key));
    scheduled.iter().flat_map(|request| &request.targets).any(has_key)
}

/// Whether the end of a rollout will make the request stale.
fn is_overtaken(state: &State, request: &ChangeRequest) -> bool {
    !request.has_edits()
        && state.locking_rollout(request).is_some_and(|rolling| request.awaited().all(|step| step != rolling))
}
