//! Retry rules for changes. A change is prepared on a view (a snapshot of the state) that may be outdated by the time
//! of the commit.
//!
//! - The first attempt may use the state that this node has applied. If its preparation fails, possibly because that
//!   state is stale, the change is retried on a linearizable view.
//! - If a commit is rejected because its preparation is outdated, the change is retried on a linearizable view.
//! - The changes of this node to one layer (the per-environment part of an inherited document) wait in a queue. A put
//!   that overwrites the layer whatever it contains needs no turn, because such puts do not outdate each other.
//! - An attempt waits while another change has a hold: a short lock that blocks conflicting writes.
//! - A change to layers takes such a hold itself after [`HOLD_AFTER_ATTEMPTS`] outdated attempts: on its key if it
//!   changes one config, otherwise on the project.
//! - After [`ATTEMPTS_MAX`] attempts the change fails with [`Error::Contended`].
//!
//! A command is proposed again only after a rejection, which proves that it changed nothing. Any other error of the
//! commit ends the attempts. In particular, after [`Error::OutcomeUnknown`] a new leader may still commit the command,
//! so another attempt could make the change twice.

use super::outcome::WriteOutcome;
use super::queues::QueuePlace;
use super::writer::Writer;
use crate::error::Error;
use crate::ports::{Consistency, Freshness};
use crate::request::RequestContext;
use domain::{Command, ConfigId, DeletionRequest, Operation, ProjectName, Receipt, Rejection, ReviewRefusal};
use std::sync::Arc;

/// Maximum number of attempts at a change. Concurrent changes can make an attempt outdated.
const ATTEMPTS_MAX: usize = 16;
/// After this many outdated attempts, a change takes a hold to block concurrent changes.
const HOLD_AFTER_ATTEMPTS: usize = 4;
/// Maximum number of waits, for holds on layers and for turns, that do not count as attempts.
const WAITS_MAX: usize = 64;
/// A change whose turn at a layer comes later than this fails, in milliseconds.
const QUEUE_WAIT_MS: i64 = 5000;

/// The changes that a hold blocks.
#[derive(Clone, Debug)]
enum HoldScope {
    /// Changes to the layers with the key of this config.
    Key(ConfigId),
    /// All changes to configs in the project.
    Project(ProjectName),
}

/// What the preparation of an attempt gives.
pub(crate) enum Preparation<T> {
    Ready(T),
    /// The preparation must be repeated in a newer view. It has given the project the seed for its first secret, has
    /// rebased a request, or has found that its view is outdated.
    Again,
}

impl<T> Preparation<T> {
    pub(crate) fn map<U>(self, form: impl FnOnce(T) -> U) -> Preparation<U> {
        match self {
            Self::Ready(prepared) => Preparation::Ready(form(prepared)),
            Self::Again => Preparation::Again,
        }
    }
}

/// The attempts at one change.
#[derive(Debug)]
pub(crate) struct Attempts {
    writer: Arc<Writer>,
    ctx: RequestContext,
    /// The freshness of the view that the current attempt uses.
    freshness: Freshness,
    /// The number of attempts so far, including the current one.
    count: usize,
    /// The number of waits that did not count as attempts.
    waits: usize,
    /// The hold of this change.
    held: Option<HoldScope>,
    /// The first place in the queue of a layer, once this change has its turn.
    place: Option<QueuePlace>,
}

impl Attempts {
    /// The first attempt uses the state that this node has applied.
    pub(crate) fn stale_first(writer: &Arc<Writer>, ctx: &RequestContext) -> Self {
        Self {
            writer: writer.clone(),
            ctx: ctx.clone(),
            freshness: Freshness::STALE,
            count: 0,
            waits: 0,
            held: None,
            place: None,
        }
    }

    /// Every attempt uses a linearizable view.
    pub(crate) fn linearizable(writer: &Arc<Writer>, ctx: &RequestContext) -> Self {
        Self { freshness: Freshness::LINEARIZABLE, ..Self::stale_first(writer, ctx) }
    }

    /// Prepares a command and commits it. Retries if the preparation was outdated. `command` extracts the command from
    /// the result of `prepare`; for `is_outdated`, see [`Self::committed`]. Returns the last preparation and the
    /// result.
    pub(crate) async fn commit<T, F: Future<Output = Result<Preparation<T>, Error>>>(
        mut self,
        prepare: impl Fn(Freshness) -> F,
        command: fn(&T) -> &Command,
        is_outdated: fn(&Rejection) -> bool,
    ) -> Result<(T, WriteOutcome<Receipt>), Error> {
        loop {
            let prepared = prepare(self.start()?).await;
            let Some(Preparation::Ready(prepared)) = self.prepared(prepared).await? else { continue };

            // The changes that this one has waited for have probably outdated its preparation.
            if self.queue(command(&prepared)).await? {
                continue;
            }

            let changed = self.writer.commit(&self.ctx, command(&prepared).clone()).await;
            if let Some(changed) = self.committed(changed, is_outdated).await? {
                return Ok((prepared, changed));
            }
        }
    }

    /// Runs `change`, and runs it again each time it is rejected as outdated.
    pub(crate) async fn repeat<T, F: Future<Output = Result<T, Error>>>(
        writer: &Arc<Writer>,
        ctx: &RequestContext,
        change: impl Fn() -> F,
        is_outdated: fn(&Rejection) -> bool,
    ) -> Result<T, Error> {
        let mut attempts = Self::linearizable(writer, ctx);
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

        // The last attempt may have failed only because this node lags, and another stale view could fail again.
        if self.count > 0 {
            self.freshness = Freshness::LINEARIZABLE;
        }
        self.count += 1;
        Ok(self.freshness)
    }

    /// Whether so many checks were outdated that a change to a schema should take a hold, or take it again.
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

        // A hold must last through the retries, because it is what lets one of them succeed.
        let will_retry = matches!(done, Ok(None));
        if !will_retry && let Some(scope) = self.held.take() {
            // The hold expires by itself; this only releases it earlier.
            drop(self.commit_hold(&scope, false).await);
        }
        done
    }

    /// Succeeds if the change can be attempted again; otherwise fails with the error.
    async fn outdated(&mut self, error: Error, is_outdated: fn(&Rejection) -> bool) -> Result<(), Error> {
        // Only a rejection is retried. A command whose outcome is unknown may be in the log already.
        let Error::Rejected(rejection) = &error else { return Err(error) };
        let (rejection, is_transaction) = match rejection {
            Rejection::Operation { rejection, .. } => (&**rejection, true),
            rejection => (rejection, false),
        };

        // Every arm but the last allows a retry, and names what a hold would have to block for it to succeed.
        let scope = match rejection {
            Rejection::CheckOutdated(_) => None,
            Rejection::Review(refusal)
                if matches!(
                    **refusal,
                    ReviewRefusal::ContractsOutdated
                        | ReviewRefusal::ExemptionOutdated
                        | ReviewRefusal::RebaseOutdated
                ) =>
            {
                None
            }
            Rejection::LayersChanged(id) if is_transaction => Some(HoldScope::Project(id.project.clone())),
            Rejection::LayersChanged(id) => Some(HoldScope::Key(id.clone())),
            Rejection::TreeChanged(id) => Some(HoldScope::Project(id.project.clone())),
            Rejection::LayersHeld(project) if !self.ctx.dry_run => {
                self.writer.wait_for_layers_release(project, &self.ctx.request_id).await?;
                self.discount_wait();
                None
            }
            Rejection::KeyHeld(id) => {
                self.writer.wait_for_key_release(id, &self.ctx.request_id).await?;
                self.discount_wait();
                None
            }
            Rejection::SchemaHeld(schema) if !self.ctx.dry_run => {
                self.writer.wait_for_schema_release(schema).await?;
                None
            }
            // A patch of a base names the version that it has read.
            Rejection::VersionConflict { id, .. } if self.place.is_some() && is_outdated(rejection) => {
                Some(HoldScope::Key(id.clone()))
            }
            rejection if is_outdated(rejection) => None,
            _ => return Err(error),
        };

        if self.count == ATTEMPTS_MAX {
            // Fail here and not in `start`, so that a hold is released.
            return Err(Error::Contended);
        }

        // Retries alone could starve, because a node near the leader wins every race (ADR 0026).
        match scope {
            Some(scope) if !self.ctx.dry_run && self.count >= HOLD_AFTER_ATTEMPTS => self.hold(scope).await,
            _ => Ok(()),
        }
    }

    /// Does not count the current attempt, which only had to wait.
    fn discount_wait(&mut self) {
        // The count may drop to 0, and then `start` would keep the stale view.
        self.freshness = Freshness::LINEARIZABLE;
        if self.waits < WAITS_MAX {
            self.waits += 1;
            self.count = self.count.saturating_sub(1);
        }
    }

    /// Waits for the earlier changes of this node to the same layer. Returns whether there were any: the command is
    /// then outdated. The turn lasts until the change ends.
    async fn queue(&mut self, command: &Command) -> Result<bool, Error> {
        let Some(id) = contended_layer(command).filter(|_| !self.ctx.dry_run) else {
            self.place = None;
            return Ok(false);
        };
        // With a hold, the change is itself what the others wait for.
        if self.place.is_some() || self.held.is_some() {
            return Ok(false);
        }

        let place = self.writer.queues.join(id);
        let began = self.writer.replica.now();
        let has_waited = place.turn().await;
        if has_waited {
            // The change before this one ends within the time limits of the consensus, so this check is not far off.
            if self.writer.replica.now().0.saturating_sub(began.0) > QUEUE_WAIT_MS {
                return Err(Error::Contended);
            }
            self.discount_wait();
        }

        self.place = Some(place);
        Ok(has_waited)
    }

    /// Blocks the changes that repeatedly outdate the check of this change. If they cannot be blocked, for example
    /// because the caller lacks the permission, the change is only retried.
    async fn hold(&mut self, scope: HoldScope) -> Result<(), Error> {
        while self.waits < WAITS_MAX {
            match self.commit_hold(&scope, true).await {
                Ok(()) => {
                    self.held = Some(scope);
                    break;
                }
                Err(Error::Rejected(Rejection::KeyHeld(id))) => {
                    self.waits += 1;
                    self.writer.wait_for_key_release(&id, &self.ctx.request_id).await?;
                }
                Err(_) => break,
            }
        }
        Ok(())
    }

    async fn commit_hold(&self, scope: &HoldScope, hold: bool) -> Result<(), Error> {
        // The idempotency key belongs to the change. If the hold used it, the change would get the hold's receipt.
        let ctx = RequestContext { idempotency: None, ..self.ctx.clone() };
        let command = match scope.clone() {
            HoldScope::Key(id) => Command::HoldKey { id, hold },
            HoldScope::Project(project) => Command::HoldLayers { project, hold },
        };
        self.writer.committer.commit(&ctx, command).await.map(drop)
    }
}

/// The layer in whose queue a command waits; for a transaction, the first layer that it changes. `None` if other
/// changes to the layer do not outdate the command.
fn contended_layer(command: &Command) -> Option<&ConfigId> {
    let Command::Layered { command, overwrites: None, .. } = command else { return None };
    match &**command {
        Command::PutConfig { write, .. } => Some(&write.id),
        Command::DeleteConfig(DeletionRequest { id, .. }) => Some(id),
        Command::Transact { operations, .. } => operations
            .iter()
            .filter(|operation| !matches!(operation, Operation::Check { .. }))
            .map(Operation::id)
            .min(),
        _ => None,
    }
}

/// Whether a stale view could have caused the error.
fn depends_on_view(error: &Error) -> bool {
    !matches!(
        error,
        Error::NoLeader
            | Error::Overloaded(_)
            | Error::Behind { .. }
            | Error::ChecksBusy
            | Error::CheckTooExpensive { .. }
            | Error::DiskFull(_)
            | Error::OutcomeUnknown
            | Error::Internal(_)
    )
}
