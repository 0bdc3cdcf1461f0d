//! Copies and moves a config to another key: one transaction with its layers in all environments.

use super::promote::named;
use super::{
    Capacity, Portion, Step, StepKind, Transact, TransactionResult, Transactions, is_conflict,
    unchanged_since,
};
use crate::commit::{ChangeResult, require_first_step};
use crate::error::{Error, Hazard};
use crate::layers::present;
use crate::ports::{Freshness, View};
use crate::request::{RequestContext, yield_now};
use crate::secrets::with_seals;
use crate::write::{Attempts, WriteOutcome};
use domain::limits::TRANSACTION_OPERATIONS_MAX;
use domain::{
    BindingChange, ChangeKind, Config, ConfigId, ConfigKey, Content, EnvironmentId, LayerMode, Message,
    Permission, Precondition, ProjectName, Receipt, Rejection, Resource, ResourceKind, Revision, Version,
};

/// The environment has no layer of its own.
const NO_LAYER: Precondition = Precondition::Version(Version(0));

#[derive(Clone, Debug)]
pub struct CopyConfig {
    pub project: ProjectName,
    pub from: ConfigKey,
    /// A key that no environment has.
    pub to: ConfigKey,
    /// Whether to delete the old key.
    pub is_move: bool,
    /// Whether to move a flag whose percentages then select other users.
    pub allows_new_buckets: bool,
    /// The revision of a dry run. The config may not have changed since then.
    pub expected: Option<Revision>,
    pub message: Message,
}

impl CopyConfig {
    /// The history stays with the old key, so the default message leads from each key to the other.
    fn message_or_default(&self) -> Message {
        if self.message != Message::default() {
            return self.message.clone();
        }
        let verb = if self.is_move { "Move" } else { "Copy" };
        Message::parse(&format!("{verb} {} to {}", self.from, self.to)).unwrap_or_default()
    }
}

impl Transactions {
    /// Copies or moves a config in all environments, as one revision or not at all. The results are sorted by
    /// environment and key.
    pub async fn copy(
        &self,
        ctx: &RequestContext,
        request: CopyConfig,
    ) -> Result<WriteOutcome<TransactionResult>, Error> {
        if request.from == request.to {
            return Err(Error::Invalid {
                field: "to",
                message: "the new key must differ from the old one".to_owned(),
            });
        }

        // A move makes nothing in its documents new.
        let stored =
            [Hazard::Plaintext, Hazard::IdleRule, Hazard::OddUser].into_iter().filter(|_| request.is_move);
        let allowed = stored.chain(request.allows_new_buckets.then_some(Hazard::NewBuckets));
        let ctx = &ctx.with_write_options(|options| options.allowed.extend(allowed));
        let copy = || async {
            let view = self.replica.view(Freshness::LINEARIZABLE).await?;
            if let Some(earlier) = self.writer.replayed_in(ctx, &view).await? {
                return earlier.and_then_async(|earlier| self.copied_before(ctx, &request, earlier)).await;
            }

            let steps = self.copy_steps(ctx, &view, &request).await?;
            let transaction = Transact { steps: steps.clone(), message: request.message_or_default() };
            let copied = Box::pin(self.transact(ctx, transaction)).await;
            copied.map_err(|error| named(error, &steps))
        };
        // A key that is taken stays taken, so only a concurrent change to the old key is worth another attempt.
        let is_outdated = |rejection: &Rejection| {
            is_conflict(rejection) && !matches!(rejection, Rejection::VersionConflict { expected: None, .. })
        };
        Attempts::repeat(&self.writer, ctx, copy, is_outdated).await?.map(|mut done| {
            done.results.retain(|result| result.step != StepKind::Check);
            done.results.sort_by(|a, b| a.id.cmp(&b.id));
            Ok(done)
        })
    }

    /// For a retry: rebuilds the result of the first request.
    async fn copied_before(
        &self,
        ctx: &RequestContext,
        request: &CopyConfig,
        earlier: ChangeResult<Receipt>,
    ) -> Result<ChangeResult<TransactionResult>, Error> {
        let view = self.replica.view(Freshness::LINEARIZABLE).await?;
        let mut results = Vec::new();
        for environment in self.copied_environments(ctx, &view, request)? {
            if view.state.layer_changed(&environment.config(&request.to)).is_some() {
                results.extend(self.restored_before(&environment, earlier.clone()).await?.item.results);
            }
        }
        earlier.map(|_| Ok(TransactionResult { results, secrets_left_out: Vec::new() }))
    }

    /// All environments of the project. The caller must be able to read both keys in each, so that no layer is left
    /// behind unseen. The transaction checks the permission to change each layer.
    fn copied_environments(
        &self,
        ctx: &RequestContext,
        view: &View,
        request: &CopyConfig,
    ) -> Result<Vec<EnvironmentId>, Error> {
        let now = self.replica.now();
        let all: Vec<_> =
            view.state.environments(&request.project).map(|environment| environment.id.clone()).collect();
        let may_read = |id: ConfigId| self.require_read(ctx, view, &id).is_ok();
        let may_read_both = |environment: &EnvironmentId| {
            may_read(environment.config(&request.from)) && may_read(environment.config(&request.to))
        };

        if all.is_empty() || !all.iter().all(may_read_both) {
            // This refusal names no environment.
            ctx.require(view, Permission::DocumentRead, Resource::Project(&request.project), now)?;
        }
        if view.state.project(&request.project).is_none() {
            return Err(Error::not_found(ResourceKind::Project, &request.project));
        }
        Ok(all)
    }

    fn require_read(&self, ctx: &RequestContext, view: &View, id: &ConfigId) -> Result<(), Error> {
        ctx.require(view, Permission::DocumentRead, Resource::Config(id), self.replica.now())
    }

    /// An operation on each key in each environment. The checks among them fail if a layer appears or changes before
    /// the commit, which for a change request may be days later.
    async fn copy_steps(
        &self,
        ctx: &RequestContext,
        view: &View,
        request: &CopyConfig,
    ) -> Result<Vec<Step>, Error> {
        let environments = self.copied_environments(ctx, view, request)?;
        if !environments
            .iter()
            .any(|environment| view.state.config(&environment.config(&request.from)).is_some())
        {
            return Err(Error::not_found(ResourceKind::Config, &request.from));
        }

        let max = TRANSACTION_OPERATIONS_MAX;
        let mut capacity = Capacity::new("copy", &Portion::Whole, max);
        let mut steps = Vec::new();
        for environment in &environments {
            yield_now().await;
            let from = environment.config(&request.from);
            let to = environment.config(&request.to);
            require_free(view, &to)?;
            require_first_step(ctx, &view.state, environment, |key| {
                *key == request.from || *key == request.to
            })?;
            if let Some(expected) = request.expected {
                unchanged_since(view, &from, Some(&from), expected)?;
            }

            let Some(layer) = view.state.config(&from) else {
                // An API key of the whole project can use an abstract environment only if it names it.
                let carrier = self.seal_carrier(ctx, view, &from, &to).await?;
                let absent = carrier.is_none().then_some(to).into_iter().chain([from]);
                let readable = absent.filter(|id| self.require_read(ctx, view, id).is_ok());
                steps.extend(carrier);
                steps.extend(readable.map(|id| Step::Check { id, expected: NO_LAYER }));
                continue;
            };
            let content = self.copied_content(ctx, view, layer).await?;
            capacity.admits(Some(&content))?;
            steps.push(put_like(layer, to, content));

            let expected = Precondition::Version(layer.version);
            steps.push(if request.is_move {
                Step::Delete { id: from, expected }
            } else {
                Step::Check { id: from, expected }
            });
        }
        Ok(steps)
    }

    /// The document of a layer. Ciphertext is bound to its key, so the secrets are open, and the transaction seals them.
    async fn copied_content(
        &self,
        ctx: &RequestContext,
        view: &View,
        layer: &Config,
    ) -> Result<Content, Error> {
        self.require_read(ctx, view, &layer.id)?;
        let stored = view.archive.config_revision(&layer.id, layer.version)?.ok_or(Error::Contended)?;
        let content = stored.content.unwrap_or_else(Content::empty);

        let content = self.writer.checks.secrets.revealed(ctx, view, &layer.id, &content).await?;
        Ok(with_seals(content, view.state.marks(&layer.id).into_iter().flat_map(|marks| &marks.pointers)))
    }

    /// An empty override with the seals of a deleted layer, if its environment inherits an object.
    async fn seal_carrier(
        &self,
        ctx: &RequestContext,
        view: &View,
        from: &ConfigId,
        to: &ConfigId,
    ) -> Result<Option<Step>, Error> {
        let Some(marks) = view.state.marks(from) else { return Ok(None) };
        let inherited =
            present(view, from, self.replica.merger(ctx)).await?.and_then(|found| found.config.content);
        let is_object = inherited.is_some_and(|content| content.as_str().starts_with('{'));
        Ok(Content::from_compact("{}").ok().filter(|_| is_object).map(|empty| Step::Put {
            id: to.clone(),
            content: with_seals(empty, &marks.pointers),
            mode: Some(LayerMode::Merge),
            binding: BindingChange::Inherit,
            expected: NO_LAYER,
            kind: ChangeKind::Create,
        }))
    }
}

fn require_free(view: &View, id: &ConfigId) -> Result<(), Error> {
    let Some(taken) = view.state.config(id) else { return Ok(()) };
    Err(Error::Rejected(Rejection::VersionConflict {
        id: id.clone(),
        expected: None,
        current: taken.version,
        updated_by: Some(taken.updated_by.clone()),
        updated_at: Some(taken.updated_at),
    }))
}

/// Creates a layer with the mode and the binding of another.
fn put_like(layer: &Config, id: ConfigId, content: Content) -> Step {
    let binding = if layer.inherits_binding {
        BindingChange::Inherit
    } else {
        BindingChange::Set(layer.binding.clone())
    };
    Step::Put { id, content, mode: Some(layer.mode), binding, expected: NO_LAYER, kind: ChangeKind::Create }
}
