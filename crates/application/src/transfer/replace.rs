//! Deletes entities that are not in the file: configs first, then environments and schemas.

use super::import::{Import, ImportMode};
use crate::commit::add_warnings;
use crate::error::Error;
use crate::ports::{Freshness, View};
use crate::transactions::{Step, Transact, is_conflict};
use crate::write::{Attempts, WriteOutcome};
use domain::limits::SMALL_TRANSACTION_OPERATIONS_MAX;
use domain::{
    Config, ConfigKey, EffectAction, Environment, EnvironmentId, EnvironmentName, LayerMode, Precondition,
    ResourceKind, Schema, SchemaId, SchemaName,
};
use std::cmp::Reverse;
use std::collections::{BTreeMap, VecDeque};
use std::ops::Bound;

impl Import {
    /// Deletes the configs, environments and schemas of the project that are not in the file. If the file is an export
    /// of one environment, only configs are deleted.
    pub(super) async fn delete_the_rest(&mut self) -> Result<(), Error> {
        let view = self.fresh().await?;
        let project = self.project.clone();
        if let Some(only) = self.scope.clone() {
            return self.delete_configs(&[EnvironmentId { project, name: only }]).await;
        }

        // Both checks come before the first deletion, so that a file that they refuse deletes nothing.
        self.refuse_missing_lines()?;
        let schemas = self.schemas_to_delete(&view)?;

        let roots = view.state.environments(&project).filter(|environment| environment.base().is_none());
        for tree in roots.map(|root| view.state.subtree(&root.id)).collect::<Vec<_>>() {
            self.delete_configs(&tree).await?;
        }

        // Delete environments before their bases, because an environment cannot be deleted while it is a base.
        let mut environments: Vec<&Environment> = view.state.environments(&project).collect();
        environments.sort_by_key(|environment| Reverse(view.state.chain(&environment.id).len()));
        let names = environments.into_iter().map(|environment| environment.id.name.clone());
        for name in names.filter(|name| !self.known.has_environment(name)).collect::<Vec<EnvironmentName>>() {
            if self.ctx.dry_run {
                self.report.effect(
                    EffectAction::Delete,
                    ResourceKind::Environment,
                    format!("{project}/{name}"),
                );
            } else {
                let id = EnvironmentId { project: project.clone(), name };
                let gone = self.tools.projects.delete_environment(&self.ctx, id, true).await?.changed()?;
                self.report.revision = gone.revision;
            }
            self.report.environments.deleted += 1;
        }

        for id in schemas {
            if self.ctx.dry_run {
                self.report.effect(
                    EffectAction::Delete,
                    ResourceKind::Schema,
                    format!("{project}/{}", id.name),
                );
            } else {
                let gone = self.tools.schemas.delete(&self.ctx, id, None).await?.changed()?;
                self.report.revision = gone.revision;
            }
            self.report.schemas.deleted += 1;
        }
        Ok(())
    }

    /// Whether the import deletes an environment or a schema. This is known only at the end of the file.
    pub(super) fn deletes_more_than_configs(&self, view: &View) -> bool {
        let (state, project) = (&view.state, &self.project);
        self.mode == ImportMode::Replace
            && self.scope.is_none()
            && (state.environments(project).any(|present| !self.known.has_environment(&present.id.name))
                || state.schemas(project).any(|present| !self.mentions(&present.id.name)))
    }

    /// Fails if the file needs an environment or a schema that it does not list. The import would have to delete it.
    fn refuse_missing_lines(&self) -> Result<(), Error> {
        let mut environments =
            self.configs_to_keep.iter().map(|id| &id.environment).chain(&self.known.layered);
        let environment = environments.find(|name| !self.known.has_environment(name));
        let schema = self.bound_schemas.iter().find(|name| !self.mentions(name));
        let missing = match (environment, schema) {
            (Some(name), _) => format!("environment {name}"),
            (None, Some(name)) => format!("schema {name}"),
            (None, None) => return Ok(()),
        };
        let message =
            format!("{missing} is not in the file, but another line needs it, so nothing is deleted");
        Err(Error::Invalid { field: "mode", message })
    }

    /// The schemas that are missing from the file, each before the schemas that it refers to. Fails if a schema that
    /// stays refers to one of them.
    fn schemas_to_delete(&self, view: &View) -> Result<Vec<SchemaId>, Error> {
        let schemas = || view.state.schemas(&self.project);
        let missing = schemas().filter(|schema| !self.mentions(&schema.id.name));
        let mut missing: BTreeMap<&SchemaName, &Schema> =
            missing.map(|schema| (&schema.id.name, schema)).collect();
        // For each schema, the number of schemas that refer to it and are not in `order` yet.
        let mut referrers: BTreeMap<&SchemaName, usize> = BTreeMap::new();
        for name in schemas().flat_map(|schema| &schema.uses) {
            *referrers.entry(name).or_default() += 1;
        }

        let mut unused: VecDeque<&SchemaName> =
            missing.keys().copied().filter(|name| !referrers.contains_key(name)).collect();
        let mut order = Vec::new();
        while let Some(name) = unused.pop_front() {
            let Some(schema) = missing.remove(name) else { continue };
            order.push(schema.id.clone());
            for name in &schema.uses {
                if *referrers.entry(name).and_modify(|count| *count -= 1).or_default() == 0 {
                    unused.push_back(name);
                }
            }
        }

        let Some(used) = missing.values().next() else { return Ok(order) };
        let message = format!(
            "schema {} is not in the file, but a version of another schema refers to it, so nothing is deleted",
            used.id.name
        );
        Err(Error::Invalid { field: "mode", message })
    }

    async fn fresh(&self) -> Result<View, Error> {
        Ok(self.tools.replica.view(Freshness::LINEARIZABLE).await?)
    }

    /// Deletes the configs of one inheritance tree of environments, in transactions. Configs that changed concurrently
    /// are examined again.
    async fn delete_configs(&mut self, tree: &[EnvironmentId]) -> Result<(), Error> {
        let mut after: Option<ConfigKey> = None;
        let mut attempts = Attempts::linearizable(&self.tools.writer, &self.ctx);
        loop {
            let view = self.tools.replica.view(attempts.start()?).await?;
            let steps = self.next_deletions(&view, tree, after.as_ref());
            let Some(last) = steps.last().map(|step| step.id().key.clone()) else { return Ok(()) };
            let count = steps.len() as u64;
            let request = Transact { steps, message: self.message.clone() };
            let done =
                self.tools.transactions.transact(&self.ctx, request).await.and_then(WriteOutcome::changed);
            let Some(done) = attempts.committed(done, is_conflict).await? else { continue };

            // The limit on attempts applies to each transaction, not to the whole deletion.
            attempts = Attempts::linearizable(&self.tools.writer, &self.ctx);
            self.report.revision = done.revision;
            self.report.configs.deleted += count;
            add_warnings(&mut self.report.warnings, done.warnings);
            if self.ctx.dry_run {
                let ids = done.item.results.iter().map(|result| result.id.to_string());
                ids.for_each(|name| self.report.effect(EffectAction::Delete, ResourceKind::Config, name));
            }
            after = Some(last);
        }
    }

    /// Whether the file lacks a config. A file of effective documents lacks the hidden configs, but deleting such a
    /// layer would make its config visible.
    fn is_gone(&self, config: &Config) -> bool {
        !self.configs_to_keep.contains(&config.id) && (self.has_modes || config.mode != LayerMode::Hide)
    }

    /// All deletions in one environment.
    pub(super) fn deletions<'a>(
        &'a self,
        view: &'a View,
        id: &'a EnvironmentId,
    ) -> impl Iterator<Item = Step> {
        view.state.configs_from(id, Bound::Unbounded).filter(|config| self.is_gone(config)).map(deletion)
    }

    /// The deletions of one transaction. All layers of a key are deleted together, because a document that lacks some
    /// of its layers may break its schema.
    fn next_deletions(&self, view: &View, tree: &[EnvironmentId], after: Option<&ConfigKey>) -> Vec<Step> {
        let from = after.map_or(Bound::Unbounded, Bound::Excluded);
        let configs = tree
            .iter()
            .map(|id| view.state.configs_from(id, from).filter(|config| self.is_gone(config)).peekable());
        let mut configs: Vec<_> = configs.collect();

        let mut steps: Vec<Step> = Vec::new();
        while steps.len() < SMALL_TRANSACTION_OPERATIONS_MAX {
            let first = configs.iter_mut().filter_map(|own| own.peek().copied());
            let Some(key) = first.map(|config| &config.id.key).min() else { break };
            let of_key = configs.iter_mut().filter_map(|own| own.next_if(|config| config.id.key == *key));
            let layers: Vec<Step> = of_key.map(deletion).collect();
            if steps.len() + layers.len() > SMALL_TRANSACTION_OPERATIONS_MAX {
                break;
            }
            steps.extend(layers);
        }
        steps
    }
}

fn deletion(config: &Config) -> Step {
    Step::Delete { id: config.id.clone(), expected: Precondition::Version(config.version) }
}
