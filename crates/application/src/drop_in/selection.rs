//! The configs of one response, chosen from the state alone, and the last revision that changed any of them.

use super::ProjectReading;
use crate::error::Error;
use crate::layers::ResolvedConfig;
use crate::request::yield_now;
use domain::{
    ApiKey, ConfigId, ConfigKey, EnvironmentId, EnvironmentName, KeyFilter, Permission, Resource, Revision,
};
use std::collections::BTreeSet;
use std::ops::Bound;

/// Maximum number of keys in one selection.
pub const SELECTED_KEYS_MAX: usize = 20_000;
/// Maximum size of the layers of one selection whose documents are read, in bytes.
pub const SELECTED_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Other requests get their turn after this many keys.
const KEYS_PER_TURN: usize = 256;

/// The existing configs that a request names and that its caller may read.
#[derive(Clone, Debug)]
pub struct KeySelection {
    environment: EnvironmentId,
    keys: Vec<SelectedKey>,
    /// No config that the request names was written or deleted after this revision. It grows with each such change, and
    /// stays the same when other keys change. It is at least 1.
    pub changed: Revision,
    /// The size of all layers, in bytes. No merged document is larger than its layers.
    pub bytes: usize,
    /// Whether the caller's scope covers only a part of the prefix.
    pub is_narrowed: bool,
}

/// A config of a selection.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct SelectedKey {
    pub key: ConfigKey,
    /// The last revision that may have changed its effective document.
    pub revision: Revision,
}

impl KeySelection {
    /// The configs, sorted by key.
    pub fn keys(&self) -> &[SelectedKey] {
        &self.keys
    }
}

impl ProjectReading<'_> {
    /// Selects one config, or none if it does not exist.
    pub async fn select_key(
        &self,
        environment: &EnvironmentName,
        key: &ConfigKey,
    ) -> Result<KeySelection, Error> {
        let environment = self.readable(environment, key)?.environment_id();
        let mut selection = self.selection(environment, BTreeSet::from([key]), false).await?;
        if let Some(only) = selection.keys.first() {
            selection.changed = only.revision;
            self.uses.note_fetch(self.ctx, &self.view.state, &selection.environment.config(key));
        }
        Ok(selection)
    }

    /// Selects the configs whose keys begin with any text. Fails if the caller may read no part of the prefix.
    pub async fn select(&self, environment: &EnvironmentName, prefix: &str) -> Result<KeySelection, Error> {
        let environment = self.environment(environment);
        let prefixes = self.narrowed(Permission::DocumentRead, &environment, prefix)?;
        self.enter(&environment)?;
        self.note_bulk(&environment, &prefixes);

        let chain = self.view.state.chain(&environment);
        let mut keys = BTreeSet::new();
        let mut deleted = Revision::default();
        for prefix in &prefixes {
            keys.extend(self.live_keys(&chain, prefix)?);
            deleted = deleted.max(self.last_deletion(&chain, prefix));
        }
        let selection = self.selection(environment, keys, prefixes != [prefix]).await?;
        Ok(KeySelection { changed: selection.changed.max(deleted), ..selection })
    }

    pub(super) fn note_bulk(&self, environment: &EnvironmentId, prefixes: &[String]) {
        let prefixes = prefixes.iter().filter(|prefix| ConfigKey::is_prefix(prefix)).cloned();
        let prefixes: BTreeSet<_> = prefixes.collect();
        if !prefixes.is_empty() {
            let filter = KeyFilter::new(BTreeSet::new(), prefixes);
            self.uses.note_list(self.ctx, &self.view.state, environment, &filter);
        }
    }

    /// The configs of a selection of this reading, with their effective documents as they are stored.
    pub(super) async fn sealed_documents(
        &self,
        selection: &KeySelection,
    ) -> Result<Vec<ResolvedConfig>, Error> {
        if selection.bytes > SELECTED_BYTES_MAX {
            return Err(too_many(&format!("{SELECTED_BYTES_MAX} bytes")));
        }
        let mut configs = Vec::with_capacity(selection.keys.len());
        for (at, selected) in selection.keys.iter().enumerate() {
            if at % KEYS_PER_TURN == KEYS_PER_TURN - 1 {
                yield_now().await;
            }
            configs.extend(self.present(&selection.environment.config(&selected.key)).await?);
        }
        Ok(configs)
    }

    /// The prefix if the caller has the permission on all of it, and otherwise the prefixes of its scopes within it.
    pub(super) fn narrowed(
        &self,
        permission: Permission,
        environment: &EnvironmentId,
        prefix: &str,
    ) -> Result<Vec<String>, Error> {
        let check = |prefix: &str| {
            self.ctx.require(&self.view, permission, Resource::Configs(environment, prefix), self.now)
        };
        let Err(refusal) = check(prefix) else { return Ok(vec![prefix.to_owned()]) };

        let of_key = self.view.state.key_of(&self.ctx.actor).into_iter().flat_map(ApiKey::named_prefixes);
        let grants = self.ctx.user_rights.iter().flat_map(|rights| &rights.grants);
        let scoped = grants.filter_map(|grant| grant.key_prefixes.as_ref()).flatten().chain(of_key);
        let within: BTreeSet<&String> =
            scoped.filter(|own| own.starts_with(prefix) && check(own).is_ok()).collect();
        if within.is_empty() { Err(refusal) } else { Ok(within.into_iter().cloned().collect()) }
    }

    /// The keys with the prefix that have a layer in one of the environments.
    pub(super) fn live_keys(&self, chain: &[EnvironmentId], prefix: &str) -> Result<Vec<ConfigKey>, Error> {
        let Some(first) = ConfigKey::least_with(prefix) else { return Ok(Vec::new()) };
        let keys = self.view.state.layer_keys(chain, Bound::Included(&first));
        bounded(keys.take_while(|key| key.as_str().starts_with(prefix)))
    }

    /// The last revision that deleted a layer with the prefix. With very many deletions, any change counts.
    fn last_deletion(&self, chain: &[EnvironmentId], prefix: &str) -> Revision {
        let Some(first) = ConfigKey::least_with(prefix) else { return Revision::default() };
        let last = |environment: &EnvironmentId| {
            let deleted = self.view.state.retired_configs_from(environment, Bound::Included(&first));
            let mut deleted = deleted.take_while(|(id, _)| id.key.as_str().starts_with(prefix));
            let newest = deleted.by_ref().take(SELECTED_KEYS_MAX).map(|(_, gone)| gone.revision).max();
            if deleted.next().is_some() {
                Some(self.view.state.last_layer_change(environment))
            } else {
                newest
            }
        };
        chain.iter().filter_map(last).max().unwrap_or_default()
    }

    pub(super) async fn selection<K: std::borrow::Borrow<ConfigKey>>(
        &self,
        environment: EnvironmentId,
        keys: BTreeSet<K>,
        is_narrowed: bool,
    ) -> Result<KeySelection, Error> {
        if keys.len() > SELECTED_KEYS_MAX {
            return Err(too_many(&format!("{SELECTED_KEYS_MAX} configs")));
        }

        let state = &self.view.state;
        // A new environment or base may change any key, and a purge forgets which key was deleted.
        let floor = |id: &EnvironmentId| {
            let own = state.environment(id).map(|present| present.revision.max(present.linked()));
            own.max(state.purge_mark(id).map(|mark| mark.revision))
        };
        let changed = state.chain(&environment).iter().filter_map(floor).max().unwrap_or_default();

        let mut selection = KeySelection { environment, keys: Vec::new(), changed, bytes: 0, is_narrowed };
        for (at, key) in keys.iter().enumerate() {
            if at % KEYS_PER_TURN == KEYS_PER_TURN - 1 {
                yield_now().await;
            }
            let id: ConfigId = selection.environment.config(key.borrow());
            let stack = state.stack(&id);
            selection.changed = selection.changed.max(stack.revision);
            if stack.exists() {
                selection.bytes += stack.layers.iter().map(|layer| layer.bytes as usize).sum::<usize>();
                selection.keys.push(SelectedKey { key: id.key, revision: stack.revision });
            }
        }
        Ok(selection)
    }
}

pub(super) fn bounded<'a>(keys: impl Iterator<Item = &'a ConfigKey>) -> Result<Vec<ConfigKey>, Error> {
    let keys: Vec<ConfigKey> = keys.take(SELECTED_KEYS_MAX + 1).cloned().collect();
    if keys.len() > SELECTED_KEYS_MAX {
        Err(too_many(&format!("{SELECTED_KEYS_MAX} configs")))
    } else {
        Ok(keys)
    }
}

fn too_many(limit: &str) -> Error {
    let message = format!(
        "one response may have at most {limit}; ask for a longer prefix, or use an API key with a narrower scope"
    );
    Error::Invalid { field: "prefix", message }
}
