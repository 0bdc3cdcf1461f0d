//! Promotions: apply changes from one environment to the layers of another.
//!
//! A promotion covers the changes to a layer since its last promotion to the same environment. The changes are applied
//! with a three-way merge, so the target keeps its other values. All changes are one transaction.

mod conflicts;
mod layer;
mod secrets;

use super::{
    Capacity, Portion, Step, Transact, TransactionResult, Transactions, is_conflict, unchanged,
    unchanged_since,
};
use crate::commit::require_first_step;
use crate::documents::history::{Instant, require_unpurged};
use crate::error::{BrokenDocuments, DocumentFailure, Error, FAILURES_LISTED_MAX, StepFailure};
use crate::layers::is_based;
use crate::ports::{Freshness, View};
use crate::replica::require_environment;
use crate::request::{RequestContext, yield_now};
use crate::write::{Attempts, WriteOutcome};
use conflicts::ConflictList;
use domain::limits::TRANSACTION_OPERATIONS_MAX;
use domain::{
    ConfigKey, EnvironmentId, KeyFilter, Message, Permission, Precondition, Rejection, Revision, Version,
};
use exact_json::{MergeSide, ThreeWayMerge};
use layer::PromotedLayer;
use std::collections::{BTreeMap, BTreeSet};

/// How to resolve a conflict, which arises if both environments changed the same value.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum PromotionStrategy {
    /// Take the value of the source.
    From,
    /// Keep the value of the target.
    To,
    /// Replace the target's layers with the source's layers.
    Copy,
}

#[derive(Clone, Debug)]
pub struct Promote {
    /// The environment whose changes are applied.
    pub from: EnvironmentId,
    /// The environment that receives the changes.
    pub to: EnvironmentId,
    pub filter: KeyFilter,
    /// Only changes to the source after this revision are promoted; `None` means since the last promotion.
    pub since: Option<Revision>,
    /// `None` refuses the promotion if there is a conflict.
    pub strategy: Option<PromotionStrategy>,
    /// JSON Pointers to values of the target that the promotion must not change.
    pub exclude: BTreeSet<String>,
    /// More such pointers for single configs. The empty pointer leaves the whole config as it is.
    pub keep: BTreeMap<ConfigKey, BTreeSet<String>>,
    /// Whether to delete configs that the source deleted.
    pub deletes: bool,
    /// The revision at which the promotion was planned. No config in the promotion may have changed since then.
    pub expected: Option<Revision>,
    pub portion: Portion,
    pub message: Message,
}

impl Promote {
    fn check_kept(&self) -> Result<(), Error> {
        let invalid = |message| Error::Invalid { field: "keep", message };
        for (key, pointers) in &self.keep {
            if !self.filter.covers(key) {
                return Err(invalid(format!("names {key}, which the promotion does not select")));
            }
            ThreeWayMerge::new(pointers.clone(), None)
                .map_err(|(pointer, rule)| invalid(format!("{pointer:?} {rule}")))?;
        }
        Ok(())
    }
}

impl Transactions {
    /// Applies the changes from one environment to another, as one revision or not at all.
    pub async fn promote(
        &self,
        ctx: &RequestContext,
        request: Promote,
    ) -> Result<WriteOutcome<TransactionResult>, Error> {
        if request.from == request.to {
            return Err(Error::Invalid {
                field: "to",
                message: "must differ from the source environment".to_owned(),
            });
        }
        request.check_kept()?;
        let ctx = &ctx.with_write_options(|options| options.prunes = true);

        let promote = || async {
            let view = self.replica.view(Freshness::LINEARIZABLE).await?;
            if let Some(earlier) = self.writer.replayed_in(ctx, &view).await? {
                let answer = |earlier| async {
                    self.may_promote(ctx, &view, &request)?;
                    self.restored_before(&request.to, earlier).await
                };
                return earlier.and_then_async(answer).await;
            }

            self.may_promote(ctx, &view, &request)?;
            require_first_step(ctx, &view.state, &request.to, |key| request.filter.covers(key))?;
            let mut left_out = Vec::new();
            let steps = promoted_steps(ctx, &view, &request, &mut left_out).await?;
            let mut done = if steps.is_empty() {
                unchanged(ctx, view.state.revision())
            } else {
                let transaction = Transact { steps: steps.clone(), message: request.message.clone() };
                self.transact(ctx, transaction).await.map_err(|error| named(error, &steps))?
            };
            if let WriteOutcome::Changed(changed) = &mut done {
                changed.item.secrets_left_out = left_out;
            }
            Ok(done)
        };
        Attempts::repeat(&self.writer, ctx, promote, is_conflict).await
    }

    /// Checks the permissions for both environments. The transaction checks the permission to change each config.
    fn may_promote(&self, ctx: &RequestContext, view: &View, request: &Promote) -> Result<(), Error> {
        let now = self.replica.now();
        for environment in [&request.from, &request.to] {
            ctx.require_keys(&request.filter, view, Permission::DocumentRead, environment, now)?;
        }
        ctx.require_keys(&request.filter, view, Permission::DocumentWrite, &request.to, now)?;
        require_environment(view, &request.from)?;
        require_environment(view, &request.to)
    }
}

/// The operations that apply the changes. Fails if there are conflicts, or if a config changed after the plan.
async fn promoted_steps(
    ctx: &RequestContext,
    view: &View,
    request: &Promote,
    left_out: &mut Vec<(ConfigKey, String)>,
) -> Result<Vec<Step>, Error> {
    let prefer = match request.strategy {
        Some(PromotionStrategy::From | PromotionStrategy::Copy) => Some(MergeSide::Theirs),
        Some(PromotionStrategy::To) => Some(MergeSide::Ours),
        None => None,
    };

    let mut steps = Vec::new();
    let mut conflicts = ConflictList::default();
    let max = TRANSACTION_OPERATIONS_MAX;
    let mut capacity = Capacity::new("promotion", &request.portion, max);
    for key in changed_keys(view, request)?.into_iter().filter(|key| request.portion.covers(key)) {
        yield_now().await;
        let layer = PromotedLayer {
            ctx,
            view,
            request,
            from: request.from.config(&key),
            to: request.to.config(&key),
        };
        let step = layer.step(prefer, &mut conflicts, left_out).await?;
        if let Some(expected) = request.expected {
            unchanged_since(view, &layer.from, step.as_ref().map(Step::id), expected)?;
        }

        let Some(step) = step else { continue };
        let content = if let Step::Put { content, .. } = &step { Some(content) } else { None };
        if !capacity.admits(content)? {
            break;
        }
        steps.push(if request.expected.is_some() { guarded(view, step) } else { step });
    }

    // A conflict does not end the loop, so that the refusal can name the others too.
    conflicts.finish().map(|()| steps)
}

/// The keys of the source that match the filter. A deleted key is included if deletions are promoted, or if it was
/// deleted after the promotion was planned. Fails if the filter explicitly names a key that is not in the result.
fn changed_keys(view: &View, request: &Promote) -> Result<BTreeSet<ConfigKey>, Error> {
    let mut keys = BTreeSet::new();
    let from = &request.from;
    if let Some(revision) = request.expected {
        require_unpurged(view, from, Instant { revision, time: None })?;
    }

    for range in request.filter.ranges() {
        let Some(start) = range.start(None) else { continue };
        let live = view.state.configs_from(from, start.as_ref()).map(|layer| &layer.id.key);
        keys.extend(live.take_while(|key| range.covers(key)).cloned());
        let is_wanted =
            |deleted: Revision| request.deletes || request.expected.is_some_and(|planned| deleted > planned);
        if request.deletes || request.expected.is_some() {
            let gone = view.state.retired_configs_from(from, start.as_ref());
            let gone = gone.take_while(|(id, _)| range.covers(&id.key));
            keys.extend(gone.filter(|(_, gone)| is_wanted(gone.revision)).map(|(id, _)| id.key.clone()));
        }
    }

    match request.filter.keys().iter().find(|key| !keys.contains(*key)) {
        Some(missing) => Err(Error::no_config(&from.config(missing))),
        None => Ok(keys),
    }
}

/// Changes the operation's precondition to cover the effective document, not just the environment's own layer. The
/// operation then also fails if the config changes in a base between this view and the commit.
fn guarded(view: &View, mut step: Step) -> Step {
    let id = step.id();
    let tag = view.state.layer_tag(id).filter(|_| is_based(view, &id.environment_id()));
    if let (Some(tag), Step::Put { expected, .. } | Step::Delete { expected, .. }) = (tag, &mut step) {
        *expected = Precondition::Tag(tag);
    }
    step
}

/// Rewrites the error to name configs instead of operations, because the caller never sees the operations of a
/// promotion or a copy.
pub(super) fn named(error: Error, steps: &[Step]) -> Error {
    match error {
        Error::Step { error, .. } => *error,
        Error::Rejected(Rejection::Operation { rejection, .. }) => Error::Rejected(*rejection),
        Error::StepsInvalid(failures) => {
            let failure = |StepFailure { step, violations }| {
                let id = steps.get(step)?.id().clone();
                Some(DocumentFailure { id, version: Version::default(), layers: Vec::new(), violations })
            };
            let total = failures.len() as u64;
            let failures = failures.into_iter().filter_map(failure).take(FAILURES_LISTED_MAX).collect();
            Error::ChangeBreaksDocuments(BrokenDocuments { total, failures })
        }
        error => error,
    }
}
