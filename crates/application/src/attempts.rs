//! Retry rules for changes. A change is prepared on a view (a snapshot of the state) that may be outdated by the time
//! of the commit.
//!
//! - The first attempt may use the state that this node has applied. If its preparation fails, possibly because that
//!   state is stale, the change is retried on a linearizable view.
//! - If a commit is rejected because its preparation is outdated, the change is retried on a linearizable view.
//! - An attempt waits while another change has a hold: a short lock that blocks conflicting writes.
//! - A change to layers (the per-environment parts of inherited documents) takes such a hold itself after
//!   [`HOLD_AFTER_ATTEMPTS`] outdated attempts.
//! - After [`ATTEMPTS_MAX`] attempts the change fails with [`Error::Contended`].

use crate::ports::{Consistency, Freshness};
use crate::{ChangeResult, Core, Error, RequestContext};
use domain::{Command, ConfigId, EnvironmentId, ProjectName, Receipt, Rejection};

/// Maximum number of attempts at a change. Concurrent changes can make an attempt outdated.
const ATTEMPTS_MAX: usize = 16;
/// After this many outdated attempts, a change takes a hold to block concurrent changes. It takes the hold again each
/// time that this many more attempts were outdated.
const HOLD_AFTER_ATTEMPTS: usize = 4;

/// The attempts at one change.
#[derive(Debug)]
pub(crate) struct Attempts {
    core: Core,
    ctx: RequestContext,
    /// The freshness of the view that the current attempt uses.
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

    /// Prepares a command and commits it. Retries if the preparation was outdated. `command` extracts the command from
    /// the result of `prepare`; for `is_outdated`, see [`Self::committed`]. Returns the last preparation and the
    /// result.
    pub(crate) async fn commit<T, F: Future<Output = Result<T, Error>>>(
        mut self,
        prepare: impl Fn(Freshness) -> F,
        command: fn(&T) -> &Command,
        is_outdated: fn(&Rejection) -> bool,
    ) -> Result<(T, ChangeResult<Receipt>), Error> {
        loop {
            let prepared = prepare(self.start()?).await;
            let Some(prepared) = self.prepared(prepared).await? else { continue };
            let changed = self.core.commit(&self.ctx, command(&prepared).clone()).await;
            if let Some(changed) = self.committed(changed, is_outdated).await? {
                return Ok((prepared, changed));
            }
        }
    }

    /// Runs `change`, and runs it again each time it is rejected as outdated.
    pub(crate) async fn repeat<T, F: Future<Output = Result<T, Error>>>(
        core: &Core,
        ctx: &RequestContext,
        change: impl Fn() -> F,
        is_outdated: fn(&Rejection) -> bool,
    ) -> Result<T, Error> {
        let mut attempts = Self::linearizable(core, ctx);
        loop {
            attempts.start()?;
            let done = change().await;
            if let Some(done) = attempts.committed(done, is_outdated).await? {
                return Ok(done);
            }
        }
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

    /// Whether so many checks were outdated that the change should take a hold, or take it again.
    pub(crate) fn needs_hold(&self) -> bool {
        !self.ctx.dry_run && self.count.is_multiple_of(HOLD_AFTER_ATTEMPTS)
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

    /// Handles the result of the commit. Returns `None` if the caller must try again because the preparation was
    /// outdated. A rejection counts as outdated if the checked schema or layers have changed, or if `is_outdated`
    /// returns true for it. Waits while a hold blocks writes.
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
        if self.needs_hold() && self.core.hold_layers(&self.ctx, project, true).await.is_ok() {
            self.held = Some(project.clone());
        }
    }
}

/// Whether a stale view could have caused the error.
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
