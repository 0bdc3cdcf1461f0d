//! The result of a change: committed, replayed, or a dry run.

use super::effects::Effect;
use super::warning::ChangeWarning;
use crate::commit::effects::LayerEffects;
use crate::error::Error;
use crate::ports::Freshness;
use crate::replica::LocalReplica;
use crate::request::RequestContext;
use domain::{ConfigId, Outcome, Receipt, ResourceKind, Revision, State};
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Clone, Debug)]
pub struct ChangeResult<T> {
    /// The changed entity.
    pub item: T,
    /// The revision of the change. In a dry run, the revision that it was evaluated on.
    pub revision: Revision,
    /// Whether the change was committed, replayed, or a dry run.
    pub mode: CommitMode,
    /// Configs in inheriting environments that lose their inherited schema. The list is truncated, and has only configs
    /// that the caller may read.
    pub unbound: Vec<ConfigId>,
    /// What the caller may not have meant.
    pub warnings: Vec<ChangeWarning>,
    /// In the dry run of a change that a policy can concern: what the policies demand.
    pub impact: Option<Box<domain::Impact>>,
    /// In a dry run: the copy of the state that it changed.
    pub(crate) after: Option<Arc<State>>,
}

/// How a change was made.
#[derive(Clone, Debug)]
pub enum CommitMode {
    /// The change was committed.
    Committed,
    /// An earlier request with the same idempotency key committed the change.
    Replayed,
    /// Nothing was committed; these are the changes that the request would make.
    DryRun(Vec<Effect>),
}

impl<T> ChangeResult<T> {
    pub fn new(item: T, revision: Revision, mode: CommitMode) -> Self {
        Self { item, revision, mode, unbound: Vec::new(), warnings: Vec::new(), impact: None, after: None }
    }

    /// The same result with another entity.
    pub(crate) fn map<U>(self, form: impl FnOnce(T) -> Result<U, Error>) -> Result<ChangeResult<U>, Error> {
        let Self { item, revision, mode, unbound, warnings, impact, after } = self;
        Ok(ChangeResult { item: form(item)?, revision, mode, unbound, warnings, impact, after })
    }

    /// A state that contains the change; after a dry run, the copy that it changed.
    pub(crate) async fn state_after(&self, replica: &LocalReplica) -> Result<Arc<State>, Error> {
        if let Some(after) = &self.after {
            return Ok(after.clone());
        }

        // The outcome may come from the leader before this node has applied the change.
        Ok(replica.view(Freshness { min_revision: Some(self.revision), ..Freshness::STALE }).await?.state)
    }

    /// Adds the effects on effective documents to the result.
    pub(crate) fn with_layers(mut self, layers: LayerEffects) -> Self {
        self.unbound = layers.unbound;
        if let CommitMode::DryRun(effects) = &mut self.mode {
            let configs =
                effects.iter().enumerate().filter(|(_, effect)| effect.kind == ResourceKind::Config);
            let places: BTreeMap<String, usize> =
                configs.map(|(at, effect)| (effect.name.clone(), at)).collect();
            for effect in layers.effects {
                // The existing effect describes only the layer, so replace it with the effect on the effective
                // document.
                match places.get(&effect.name) {
                    Some(at) => effects[*at] = effect,
                    None => effects.push(effect),
                }
            }
        }
        self
    }
}

impl ChangeResult<Receipt> {
    /// The result of an outcome. A rejection becomes an error that the caller may read.
    pub(crate) async fn of(
        replica: &LocalReplica,
        ctx: &RequestContext,
        outcome: Outcome,
    ) -> Result<Self, Error> {
        match outcome {
            Outcome::Accepted { revision, receipt } => {
                Ok(Self::new(receipt, revision, CommitMode::Committed))
            }
            Outcome::Replayed { revision, receipt } => Ok(Self::new(receipt, revision, CommitMode::Replayed)),
            Outcome::Rejected { rejection, .. } => Err(replica.refusal(ctx, rejection).await),
        }
    }

    /// The same result without the entity.
    pub(crate) fn done(self) -> ChangeResult<()> {
        let Self { revision, mode, unbound, warnings, impact, after, .. } = self;
        ChangeResult { item: (), revision, mode, unbound, warnings, impact, after }
    }
}
