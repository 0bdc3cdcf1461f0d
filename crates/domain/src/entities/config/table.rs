//! The tables of live and deleted configs, and the indexes of their bindings.

use super::share::share_names;
use crate::entities::project::usage::ConfigUsage;
use crate::{
    Config, ConfigId, DeletedConfig, EnvironmentId, ProjectName, Revision, SchemaId, SchemaName, State,
    Version,
};
use std::ops::Bound;
use std::sync::Arc;

impl State {
    pub fn config(&self, id: &ConfigId) -> Option<&Config> {
        self.configs.get(id).map(Arc::as_ref)
    }

    /// The number of live configs.
    pub fn config_count(&self) -> u64 {
        self.configs.len() as u64
    }

    /// The oldest version of a config in the history; 0 and 1 both mean that nothing was pruned.
    pub fn oldest_retained(&self, id: &ConfigId) -> Version {
        let live = self.config(id).map(|config| config.oldest);
        live.or_else(|| self.retired_config(id).map(|retired| retired.oldest)).unwrap_or_default()
    }

    /// The live and the deleted configs of a project, each with the version of its last change.
    pub fn all_configs<'a>(
        &'a self,
        project: &'a ProjectName,
    ) -> impl Iterator<Item = (&'a ConfigId, Version)> + 'a {
        let environments = self.environments(project);
        environments.flat_map(move |environment| {
            let live = self
                .configs_from(&environment.id, Bound::Unbounded)
                .map(|config| (&config.id, config.version));
            let gone = self.retired_configs_from(&environment.id, Bound::Unbounded);
            live.chain(gone.map(|(id, retired)| (id, retired.version)))
        })
    }

    /// The tombstone of a deleted config; `None` while the config is live.
    pub fn retired_config(&self, id: &ConfigId) -> Option<DeletedConfig> {
        self.retired_configs.get(id).cloned()
    }

    /// The deleted configs of an environment starting at `from`, sorted by key.
    pub fn retired_configs_from<'a>(
        &'a self,
        environment: &'a EnvironmentId,
        from: Bound<&crate::ConfigKey>,
    ) -> impl Iterator<Item = (&'a ConfigId, DeletedConfig)> + 'a {
        self.retired_configs
            .range((config_bound(environment, from), Bound::Unbounded))
            .map(|(id, retired)| (id, retired.clone()))
            .take_while(move |(id, _)| {
                id.project == environment.project && id.environment == environment.name
            })
    }

    /// The configs of an environment starting at `from`, sorted by key.
    pub fn configs_from<'a>(
        &'a self,
        environment: &'a EnvironmentId,
        from: Bound<&crate::ConfigKey>,
    ) -> impl Iterator<Item = &'a Config> + 'a {
        self.configs
            .range((config_bound(environment, from), Bound::Unbounded))
            .map(|(_, config)| config.as_ref())
            .take_while(move |config| {
                config.id.project == environment.project && config.id.environment == environment.name
            })
    }

    /// The configs bound to a schema, including pinned configs, in order, starting after `after`.
    pub fn bound_after<'a>(
        &'a self,
        schema: &SchemaId,
        after: Option<&ConfigId>,
    ) -> impl Iterator<Item = &'a Config> + use<'a> {
        let start = after.map_or(Bound::Unbounded, |id| Bound::Excluded(id.clone()));
        let bound = self.bound.get(schema).into_iter();
        bound
            .flat_map(move |set| set.range((start.clone(), Bound::Unbounded)))
            .filter_map(|id| self.config(id))
    }

    /// The configs that follow the newest version of a schema, in order, starting after `after`.
    pub fn followers_after<'a>(
        &'a self,
        schema: &SchemaId,
        after: Option<&ConfigId>,
    ) -> impl Iterator<Item = &'a Config> + use<'a> {
        self.bound_after(schema, after)
            .filter(|config| config.binding.as_ref().is_some_and(|binding| binding.pinned.is_none()))
    }

    /// The configs that follow the newest version of a schema and changed after `since`, in order of change.
    pub fn followers_since(&self, schema: &SchemaId, since: Revision) -> impl Iterator<Item = &Config> {
        let start = Bound::Included((since.next(), ConfigId::smallest()));
        let by_age = self.followers_by_age.get(schema).into_iter();
        by_age
            .flat_map(move |by_age| by_age.range((start.clone(), Bound::Unbounded)))
            .filter_map(|(_, id)| self.config(id))
    }

    /// The number of configs with a binding to a schema. Configs that only inherit the binding do not count.
    pub fn bound_count(&self, schema: &SchemaId) -> u64 {
        self.bound.get(schema).map_or(0, |set| set.len() as u64)
    }

    pub(crate) fn load_config(&mut self, config: Config) {
        self.insert_config(config, None);
    }

    /// Inserts a config, or replaces `before`.
    pub(crate) fn insert_config(&mut self, mut config: Config, before: Option<&Config>) {
        let preceding = || self.configs.get_prev(&config.id).map(|(_, near)| &**near);
        if let Some(near) = before.or_else(preceding) {
            share_names(&mut config, near);
        }

        if let Some(binding) = &config.binding {
            let schema = config.id.schema_id(&binding.schema);
            if binding.pinned.is_none() {
                let followers = self.followers_by_age.entry(schema.clone()).or_default();
                followers.insert((config.revision, config.id.clone()));
            }
            // Inserting an existing entry would needlessly copy the tree nodes on its path.
            if self.bound.get(&schema).is_none_or(|bound| !bound.contains(&config.id)) {
                self.bound.entry(schema).or_default().insert(config.id.clone());
            }
        }

        let above = self.seen_above(&config.id);
        let id = config.id.clone();
        let now = ConfigUsage::by(&config, above);
        let config = Arc::new(config);
        let before = self.configs.insert(id.clone(), config.clone());
        self.count_layer(Some(&config), before.as_deref());
        let before = before.map_or_default(|config| ConfigUsage::by(&config, above));
        self.count(&id.project, &now, &before);
    }

    pub(crate) fn insert_retired(&mut self, id: ConfigId, retired: DeletedConfig) {
        self.note_deletion(id.environment_id(), retired.revision);
        let project = id.project.clone();
        let now = ConfigUsage::by_retired(&retired);
        let before = self.retired_configs.insert(id, retired);
        let before = before.map_or_default(|before| ConfigUsage::by_retired(&before));
        self.count(&project, &now, &before);
    }

    pub(crate) fn remove_retired(&mut self, id: &ConfigId) -> Option<DeletedConfig> {
        // Removing a missing entry would needlessly copy the tree nodes on its path.
        if !self.retired_configs.contains_key(id) {
            return None;
        }
        let retired = self.retired_configs.remove(id)?;
        self.count(&id.project, &ConfigUsage::default(), &ConfigUsage::by_retired(&retired));
        Some(retired)
    }

    /// Removes a config from the derived indexes of bound configs. `next` is the schema that the config is bound to
    /// after the change. If the schema stays the same, the config stays in `bound`.
    pub(crate) fn unbind(&mut self, config: &Config, next: Option<&SchemaName>) {
        let Some(binding) = config.binding.as_ref() else { return };
        let schema = config.id.schema_id(&binding.schema);
        let stays = next == Some(&binding.schema);

        if binding.pinned.is_none()
            && let Some(followers) = self.followers_by_age.get_mut(&schema)
        {
            followers.remove(&(config.revision, config.id.clone()));
            if followers.is_empty() {
                self.followers_by_age.remove(&schema);
            }
        }

        if !stays && let Some(set) = self.bound.get_mut(&schema) {
            set.remove(&config.id);
            if set.is_empty() {
                self.bound.remove(&schema);
            }
        }
    }
}

/// Converts a bound on the keys of an environment into a bound on config ids.
fn config_bound(environment: &EnvironmentId, from: Bound<&crate::ConfigKey>) -> Bound<ConfigId> {
    let id = |key: crate::ConfigKey| ConfigId {
        project: environment.project.clone(),
        environment: environment.name.clone(),
        key,
    };
    match from {
        Bound::Unbounded => Bound::Included(id(crate::ConfigKey::min())),
        Bound::Included(key) => Bound::Included(id(key.clone())),
        Bound::Excluded(key) => Bound::Excluded(id(key.clone())),
    }
}
