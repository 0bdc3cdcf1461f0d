//! Binding many configs to a schema at once, without sending their documents.

use super::{Capacity, Portion, Step, Transact, TransactionResult, Transactions, is_conflict, unchanged};
use crate::commit::require_first_step;
use crate::error::Error;
use crate::ports::{Freshness, View};
use crate::replica::require_environment;
use crate::request::{RequestContext, yield_now};
use crate::write::{Attempts, WriteOutcome};
use domain::limits::TRANSACTION_OPERATIONS_MAX;
use domain::{
    Binding, BindingChange, ChangeKind, Config, ConfigId, Content, EnvironmentId, FLAG_SCHEMA, KeyFilter,
    LayerMode, Message, Permission, Precondition, SEGMENT_SCHEMA,
};

/// A change to the binding of many configs.
#[derive(Clone, Debug)]
pub struct BindConfigs {
    pub environment: EnvironmentId,
    pub filter: KeyFilter,
    /// The new binding; `None` removes it.
    pub binding: Option<Binding>,
    pub portion: Portion,
    pub message: Message,
}

impl Transactions {
    /// Binds all live configs that match the filter in one transaction, and checks each document against the schema.
    /// Configs that already have this binding are unchanged, and so are flags and segments that only a prefix matches.
    /// See [`Portion`] for more than fit into one transaction.
    pub async fn bind(
        &self,
        ctx: &RequestContext,
        request: BindConfigs,
    ) -> Result<WriteOutcome<TransactionResult>, Error> {
        // Each operation expects the version that was read. A concurrent write is then a conflict, and is read again.
        let bind = || async {
            let view = self.replica.view(Freshness::LINEARIZABLE).await?;
            if let Some(earlier) = self.writer.replayed_in(ctx, &view).await? {
                let (permission, now) = (Permission::DocumentRead, self.replica.now());
                let answer = |earlier| async {
                    ctx.require_keys(&request.filter, &view, permission, &request.environment, now)?;
                    self.restored_before(&request.environment, earlier).await
                };
                return earlier.and_then_async(answer).await;
            }

            let steps = self.binding_steps(ctx, &view, &request).await?;
            if steps.is_empty() {
                return Ok(unchanged(ctx, view.state.revision()));
            }
            self.transact(ctx, Transact { steps, message: request.message.clone() }).await
        };
        Attempts::repeat(&self.writer, ctx, bind, is_conflict).await
    }

    async fn binding_steps(
        &self,
        ctx: &RequestContext,
        view: &View,
        request: &BindConfigs,
    ) -> Result<Vec<Step>, Error> {
        let BindConfigs { environment, filter, binding, .. } = request;
        let now = self.replica.now();
        // Read permission is needed too, because the documents are read and an error may quote them.
        ctx.require_keys(filter, view, Permission::DocumentRead, environment, now)?;
        ctx.require_keys(filter, view, Permission::DocumentWrite, environment, now)?;
        require_environment(view, environment)?;
        require_first_step(ctx, &view.state, environment, |key| filter.covers(key))?;

        let max = TRANSACTION_OPERATIONS_MAX;
        let mut steps = Vec::new();
        let mut capacity = Capacity::new("prefix", &request.portion, max);
        for config in differing(view, request) {
            yield_now().await;
            // The version is missing only if a concurrent write replaced it and it was then pruned.
            let stored = view.archive.config_revision(&config.id, config.version)?.ok_or(Error::Contended)?;
            let content = stored.content.unwrap_or_else(Content::empty);
            if !capacity.admits(Some(&content))? {
                break;
            }
            steps.push(Step::Put {
                id: config.id.clone(),
                content,
                mode: Some(config.mode),
                binding: BindingChange::Set(binding.clone()),
                expected: Precondition::Version(config.version),
                kind: ChangeKind::Update,
            });
        }
        Ok(steps)
    }
}

/// The live configs that match the filter and have a different binding, sorted by key.
fn differing(view: &View, request: &BindConfigs) -> Vec<Config> {
    let is_skipped = |id: &ConfigId| {
        !request.filter.keys().contains(&id.key)
            && [FLAG_SCHEMA, SEGMENT_SCHEMA].iter().any(|schema| view.state.has_built_in(id, schema))
    };

    let mut selected = Vec::new();
    for range in request.filter.ranges() {
        let Some(from) = range.start(None) else { continue };
        let configs = view.state.configs_from(&request.environment, from.as_ref());
        let others = configs
            .take_while(|config| range.covers(&config.id.key))
            .filter(|config| request.portion.covers(&config.id.key))
            .filter(|config| config.binding != request.binding || config.inherits_binding)
            .filter(|config| config.mode != LayerMode::Hide && !is_skipped(&config.id));
        // One more than fits, so that `Capacity` notices an excess.
        selected.extend(others.take(TRANSACTION_OPERATIONS_MAX + 1 - selected.len()).cloned());
    }
    selected
}
