//! The retry rule for every change that is prepared on a view which may be outdated.
//!
//! - The first attempt may use the state that this node has applied. A failed preparation is final only
//!   on a linearizable view.
//! - A commit that is rejected because the preparation is outdated is attempted again, on a linearizable view.
//! - While a change to a schema or to layers blocks writes, an attempt waits.
//! - After [`HOLD_AFTER_ATTEMPTS`] outdated checks, a change to layers briefly blocks other changes to layers.
//! - After [`ATTEMPTS_MAX`] attempts the change fails with [`Error::Contended`].

use crate::ports::{Consistency, Freshness};
use crate::{Core, Error, RequestContext};
use domain::{ConfigId, EnvironmentId, ProjectName, Rejection};

/// Maximum number of attempts at a change. Concurrent changes can make an attempt outdated.
const ATTEMPTS_MAX: usize = 16;
/// Number of outdated checks of layers after which concurrent changes are held back. The hold is repeated after the
/// same number.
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
    /// The project in which this change holds back other changes to layers.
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

    /// The result of the preparation; `None` if an error may be due to a stale view, so that the next attempt
    /// decides. Waits while writes are held back.
    pub(crate) async fn prepared<T>(&mut self, result: Result<T, Error>) -> Result<Option<T>, Error> {
        match result {
            Ok(prepared) => Ok(Some(prepared)),
            Err(error) if self.freshness.consistency == Consistency::Stale && depends_on_view(&error) => {
                Ok(None)
            }
            Err(error) => self.committed(Err(error), |_| false).await,
        }
    }

    /// The result of the commit; `None` if the preparation was outdated. Either `is_outdated` or a check of documents
    /// decides that. Waits while writes are held back.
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

/// Whether another view may change the error.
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
