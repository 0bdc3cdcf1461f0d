//! Decides whether a refused write becomes a change request, and completes the terms of a request.

use super::writer::Writer;
use crate::error::Error;
use crate::ports::Freshness;
use crate::request::{ChangeRoute, QueueManner, RequestContext, WriteTurn};
use domain::access::Denial;
use domain::{ChangeRequestId, ProjectName, Rejection, RequestStart, RequestTerms, ReviewRefusal};

/// A scheduled time may lie this far in the past, for slow clocks and slow users.
const PAST_TIME_MS_MAX: i64 = 5 * 60 * 1000;

impl Writer {
    /// The context with which a write goes on after this refusal; `None` if the refusal stands. The new context has no
    /// turn.
    pub(crate) async fn next_route(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
        error: &Error,
    ) -> Result<Option<RequestContext>, Error> {
        let Some(WriteTurn { terms, manner }) = ctx.write_options().turn.clone() else { return Ok(None) };
        let state = self.replica.view(Freshness::STALE).await?.state;
        let now = self.replica.now();
        let waits_for = async |number: u64| {
            // This node may not know of that request yet.
            let state = self.replica.view(Freshness::LINEARIZABLE).await?.state;
            let other = state.change(&ChangeRequestId { project: project.clone(), number });
            let ends_by_itself =
                other.is_none_or(|other| !other.is_rolling() || state.is_automatic(other, now));
            let is_allowed =
                manner == QueueManner::Always || (manner == QueueManner::IfAutomatic && ends_by_itself);
            Ok::<_, Error>(is_allowed && state.has_edits())
        };

        let mut next = ctx.with_write_options(|options| options.turn = None);
        let becomes_request = match rejection(error) {
            Some(Rejection::Review(refusal)) => match **refusal {
                // It then meets the lock itself, unless it changes nothing. A folder would leave marks that soon mislead.
                ReviewRefusal::Queued(number) if !waits_for(number).await? => {
                    return Ok(ctx.write_options().files.is_empty().then_some(next));
                }
                ReviewRefusal::Queued(_) | ReviewRefusal::AutomaticRolloutRequired(_) => true,
                ReviewRefusal::RolloutInProgress(number) => waits_for(number).await?,
                ReviewRefusal::RequestRequired { .. }
                | ReviewRefusal::RolloutRequired(_)
                | ReviewRefusal::Frozen { .. } => terms.start == RequestStart::WhenReady,
                _ => false,
            },
            // The caller may be one who can only propose.
            _ if lacks_permission(error) => terms.start == RequestStart::WhenReady,
            // The write may have been made from a document that an earlier request will leave.
            rejection => {
                let misses_document =
                    matches!(
                        rejection,
                        Some(Rejection::VersionConflict { .. } | Rejection::ConfigNotFound(_))
                    ) || matches!(error, Error::NotFound { .. } | Error::PatchFailed { .. });
                let has_queue = || {
                    state
                        .open_changes_of(project)
                        .any(|other| other.is_rolling() || state.is_queued(other, now))
                };
                misses_document && manner != QueueManner::Never && state.has_edits() && has_queue()
            }
        };
        if !becomes_request {
            return Ok(None);
        }

        next = next.with_write_options(|options| options.passed_turn = Some(manner));
        next.route = ChangeRoute::Propose(Box::new(terms));
        self.settle_terms(&mut next, project).await?;
        Ok(Some(next))
    }

    /// Checks the time of a proposal, and gives it what it takes over from the request that it replaces.
    pub(crate) async fn settle_terms(
        &self,
        ctx: &mut RequestContext,
        project: &ProjectName,
    ) -> Result<(), Error> {
        let ChangeRoute::Propose(asked) = &ctx.route else { return Ok(()) };
        let mut terms = RequestTerms::clone(asked);
        let now = self.replica.now();
        if let Some(start) = terms.window.not_before.filter(|start| start.0 < now.0 - PAST_TIME_MS_MAX) {
            let message =
                format!("{start} is in the past; without a time, the change starts as soon as it may");
            return Err(Error::Invalid { field: "not_before", message });
        }

        let freshness = if terms.replaces.is_some() { Freshness::LINEARIZABLE } else { Freshness::STALE };
        let state = self.replica.view(freshness).await?.state;
        let replaced = terms
            .replaces
            .and_then(|number| state.change(&ChangeRequestId { project: project.clone(), number }));
        if let Some(old) = replaced.filter(|old| old.author == ctx.actor) {
            let ahead = old.window.ahead_of(now);
            terms.window.not_before = terms.window.not_before.or(ahead.not_before);
            terms.window.not_after =
                terms.window.not_after.or(ahead.not_after.filter(|end| Some(*end) > terms.window.not_before));

            // A request without a plan gets the minimum plan by itself, and a kill needs none.
            let demands = state.impact_of_change(old, now).demands;
            let own_plan = old
                .given_plan()
                .filter(|plan| demands.iter().all(|demand| demand.min_plan.as_ref() != Some(*plan)));
            terms.plan = terms.plan.or(own_plan.cloned());
            *ctx = ctx.with_write_options(|options| {
                options.duration_ms = options.duration_ms.or(old.duration_ms());
            });
        }

        // Until all members know of the queue, a request starts by itself only if it has a time.
        if terms.start != RequestStart::Manual && !state.has_edits() {
            terms.window.not_before.get_or_insert(now);
        }
        ctx.route = ChangeRoute::Propose(Box::new(terms));
        Ok(())
    }
}

/// The rejection in an error, also if it concerns one operation of a transaction.
fn rejection(error: &Error) -> Option<&Rejection> {
    match error {
        Error::Step { error, .. } => rejection(error),
        Error::Rejected(Rejection::Operation { rejection, .. }) => Some(rejection),
        Error::Rejected(rejection) | Error::Withheld(rejection) => Some(rejection),
        _ => None,
    }
}

fn lacks_permission(error: &Error) -> bool {
    match error {
        Error::Step { error, .. } => lacks_permission(error),
        Error::Forbidden(denial) => matches!(denial, Denial::MissingPermission(_)),
        _ => matches!(rejection(error), Some(Rejection::Denied(Denial::MissingPermission(_)))),
    }
}
