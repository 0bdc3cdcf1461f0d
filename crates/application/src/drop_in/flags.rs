//! The configs that a caller may evaluate as flags. What was prepared from them serves every caller with the same scope,
//! for as long as the environment has the same version.

use super::selection::bounded;
use super::{KeySelection, ProjectReading};
use crate::error::Error;
use crate::last_use::is_use;
use domain::{
    ConfigKey, EnvironmentId, EnvironmentName, FLAG_SCHEMA, Permission, Revision, SchemaId, SchemaName,
};
use std::collections::BTreeSet;

/// The rights of a caller in one environment. Only a reading that has checked them makes one.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct FlagScope {
    environment: EnvironmentId,
    /// The key prefixes of which the caller gets all configs.
    readable: Vec<String>,
    /// The key prefixes of which the caller gets the flags.
    evaluable: Vec<String>,
}

/// Differs after every change to the stored documents that an environment gets, or to which of them are flags.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct EnvironmentVersion {
    /// For the environment and each base: its creation, its last new base, its last changed layer and its last purge.
    chain: Vec<[Revision; 4]>,
    has_flag_schema: bool,
}

impl FlagScope {
    fn may_read(&self, key: &ConfigKey) -> bool {
        self.readable.iter().any(|prefix| key.as_str().starts_with(prefix))
    }

    fn may_evaluate(&self, key: &ConfigKey) -> bool {
        self.evaluable.iter().any(|prefix| key.as_str().starts_with(prefix))
    }
}

impl ProjectReading<'_> {
    /// Fails if the caller may neither read nor evaluate any part of the environment, or if that does not exist.
    pub fn flag_scope(&self, environment: &EnvironmentName) -> Result<FlagScope, Error> {
        let environment = self.environment(environment);
        let evaluable = self.narrowed(Permission::FlagEvaluate, &environment, "").unwrap_or_default();
        let readable = match self.narrowed(Permission::DocumentRead, &environment, "") {
            Err(refusal) if evaluable.is_empty() => return Err(refusal),
            prefixes => prefixes.unwrap_or_default(),
        };
        self.enter(&environment)?;
        Ok(FlagScope { environment, readable, evaluable })
    }

    pub fn version_of(&self, scope: &FlagScope) -> EnvironmentVersion {
        let state = &self.view.state;
        let revisions = |id: &EnvironmentId| {
            let environment = state.environment(id)?;
            let purged = state.purge_mark(id).map_or_default(|mark| mark.revision);
            Some([environment.revision, environment.linked(), state.last_layer_change(id), purged])
        };
        let schema =
            SchemaName::parse(FLAG_SCHEMA).map(|name| SchemaId { project: self.project.clone(), name });
        EnvironmentVersion {
            chain: state.chain(&scope.environment).iter().filter_map(revisions).collect(),
            has_flag_schema: schema.is_ok_and(|id| state.is_built_in(&id)),
        }
    }

    /// Selects all that the caller may evaluate as flags, and notes their use. Deletions do not show in `changed`:
    /// compare the keys.
    pub async fn select_flags(&self, environment: &EnvironmentName) -> Result<KeySelection, Error> {
        let scope = self.flag_scope(environment)?;
        let chain = self.view.state.chain(&scope.environment);
        let mut keys = BTreeSet::new();
        for prefix in &scope.readable {
            keys.extend(self.live_keys(&chain, prefix)?);
        }

        for layer in chain.iter().filter(|_| !scope.evaluable.is_empty() && scope.readable != [""]) {
            let bound = bounded(self.flag_keys(layer).filter(|key| scope.may_evaluate(key)))?;
            keys.extend(bound.into_iter().filter(|key| self.is_flag(&scope.environment.config(key))));
        }

        self.note_flags(&scope, keys.iter());
        self.selection(scope.environment, keys, false).await
    }

    /// Whether the caller's reads count as uses of the configs.
    pub fn counts_as_use(&self) -> bool {
        is_use(self.ctx, &self.view.state)
    }

    /// Notes that the caller has got these keys, which are all of its scope.
    pub fn note_flags<'k>(&self, scope: &FlagScope, keys: impl Iterator<Item = &'k ConfigKey>) {
        // Where the caller may only evaluate, it gets only the flags, and the other configs are not in use by it.
        self.note_bulk(&scope.environment, &scope.readable);
        let flags = keys.filter(|key| !scope.may_read(key));
        self.uses.note_selection(self.ctx, &self.view.state, &scope.environment, flags);
    }

    /// The keys of the environment's own layers that are bound to a schema with the name of the built-in one.
    fn flag_keys<'a>(&'a self, environment: &'a EnvironmentId) -> impl Iterator<Item = &'a ConfigKey> {
        let least = ConfigKey::least_with("").map(|key| environment.config(&key));
        least.zip(SchemaName::parse(FLAG_SCHEMA).ok()).into_iter().flat_map(move |(least, name)| {
            let later = self.view.state.bound_after(&least.schema_id(&name), Some(&least));
            let own = later.take_while(|layer| layer.id.environment == environment.name);
            self.view.state.config(&least).into_iter().chain(own).map(|layer| &layer.id.key)
        })
    }
}
