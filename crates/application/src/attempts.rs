//! The retry rules for changes that are prepared on a possibly outdated view.
//!
//! - The first attempt may use the state that this node has applied. A failed preparation is final only
//!   on a linearizable view.
//! - If a commit is rejected because its preparation is outdated, the change is retried on a linearizable view.
//! - While a change to a schema or to layers blocks writes, an attempt waits.
//! - After [`HOLD_AFTER_ATTEMPTS`] outdated checks, a change to layers briefly blocks other changes to layers.
//! - After [`ATTEMPTS_MAX`] attempts the change fails with [`Error::Contended`].

use crate::ports::{Consistency, Freshness};
use crate::{Core, Error, RequestContext};
use domain::{ConfigId, EnvironmentId, ProjectName, Rejection};

/// Maximum number of attempts at a change. Concurrent changes can make an attempt outdated.
const ATTEMPTS_MAX: usize = 16;
/// Number of outdated layer checks after which a change takes a hold, which blocks concurrent changes. The hold is
/// taken again each time this many further checks are outdated.
const HOLD_AFTER_ATTEMPTS: usize = 4;

/// The attempts at one change.
#[derive(Debug)]
pub(crate) struct Attempts {
    core: Core,
    ctx: RequestContext,
    /// The view of the current attempt.
    freshness: Freshness,
    /// The number of attempts so far, including the current one.
    count: usize,
    /// The project in which this change blocks other changes to layers.
    held: Option<ProjectName>,
}

impl Attempts {
    /// The first attempt uses the state that this node has applied.
    pub(crate) fn stale_first(core: &Core, ctx: &RequestContext) -> Self {
        Self { core: core.clone(), ctx: ctx.clone(), freshness: Freshness::STALE, count: 0, held: None }
    }

    /// Every attempt uses a linearizable view.
    pub(crate) fn linearizable(core: &Core, ctx: &RequestContext) -> Self {
        Self { freshness: Freshness::LINEARIZABLE, ..Self::stale_first(core, ctx) }
    }

    /// Starts the next attempt. Returns the freshness of its view; fails after the last attempt.
    pub(crate) fn start(&mut self) -> Result<Freshness, Error> {
        if self.count == ATTEMPTS_MAX {
            return Err(Error::Contended);
        }
        if self.count > 0 {
            self.freshness = Freshness::LINEARIZABLE;
        }
        self.count += 1;
        Ok(self.freshness)
    }

    /// The number of attempts so far, including the current one.
    pub(crate) fn count(&self) -> usize {
        self.count
    }

    /// Handles the result of the preparation. Returns `None` if the error may come from a stale view, so the caller
    /// must try again. Waits while a hold blocks writes.
    pub(crate) async fn prepared<T>(&mut self, result: Result<T, Error>) -> Result<Option<T>, Error> {
        match result {
            Ok(prepared) => Ok(Some(prepared)),
            Err(error) if self.freshness.consistency == Consistency::Stale && depends_on_view(&error) => {
                Ok(None)
            }
            Err(error) => self.committed(Err(error), |_| false).await,
        }
    }

    /// Handles the result of the commit. Returns `None` if the preparation was outdated: a document check is outdated,
    /// or `is_outdated` returns true for the rejection. Waits while a hold blocks writes.
    pub(crate) async fn committed<T>(
        &mut self,
        result: Result<T, Error>,
        is_outdated: fn(&Rejection) -> bool,
    ) -> Result<Option<T>, Error> {
        let done = match result {
            Ok(done) => Ok(Some(done)),
            Err(error) => self.outdated(error, is_outdated).await.map(|()| None),
        };
        if !matches!(done, Ok(None))
            && let Some(project) = self.held.take()
        {
            // The hold expires by itself; this only releases it earlier.
            drop(self.core.hold_layers(&self.ctx, &project, false).await);
        }
        done
    }

    /// Succeeds if the change can be attempted again; otherwise fails with the error.
    async fn outdated(&mut self, error: Error, is_outdated: fn(&Rejection) -> bool) -> Result<(), Error> {
        let Error::Rejected(rejection) = &error else { return Err(error) };
        let rejection = match rejection {
            Rejection::Operation { rejection, .. } => rejection,
            rejection => rejection,
        };
        match rejection {
            Rejection::CheckOutdated(_) => Ok(()),
            Rejection::LayersChanged(ConfigId { project, .. })
            | Rejection::TreeChanged(EnvironmentId { project, .. }) => {
                self.hold_layers(project).await;
                Ok(())
            }
            Rejection::LayersHeld(project) if !self.ctx.dry_run => {
                self.core.wait_for_layers_release(project, &self.ctx.request_id).await
            }
            Rejection::SchemaHeld(schema) if !self.ctx.dry_run => {
                self.core.wait_for_schema_release(schema).await
            }
            rejection if is_outdated(rejection) => Ok(()),
            _ => Err(error),
        }
    }

    /// Blocks other changes to layers if they repeatedly invalidate the check of this change. If the caller lacks the
    /// permission to block them, the change is only retried.
    async fn hold_layers(&mut self, project: &ProjectName) {
        if !self.ctx.dry_run
            && self.count.is_multiple_of(HOLD_AFTER_ATTEMPTS)
            && self.core.hold_layers(&self.ctx, project, true).await.is_ok()
        {
            self.held = Some(project.clone());
        }
    }
}

/// Whether the error might not occur on another view.
fn depends_on_view(error: &Error) -> bool {
    !matches!(
        error,
        Error::NoLeader
            | Error::Overloaded
            | Error::Behind { .. }
            | Error::ChecksBusy
            | Error::CheckTooExpensive { .. }
            | Error::DiskFull
            | Error::OutcomeUnknown
            | Error::Internal(_)
    )
}
