//! Reads the configs of a project's environments, and downloads no document more often than it must.
//!
//! An environment gets from its base all that is known about a key for which it has no layer. So where its base was read
//! before, only the keys of its own layers are read.

use super::server::{self, KeyTrace, ServerBinding, ServerConfig, ServerConfigs};
use crate::built_in::{is_flag, is_segment};
use crate::by_keys::read_keys;
use crate::flag::has_kill;
use guardian_client::api::{
    BoundConfigBody, Code, ConfigItem, ConfigMeta, Document, LayerModeBody, operations,
};
use guardian_client::{PAGE_SIZE_MAX, ProjectClient};
use guardian_toolkit::failure::Result;
use std::collections::BTreeMap;

/// With more layers of its own, the list of an environment takes fewer requests than asking for their keys.
const OWN_KEYS_MAX: usize = 1000;

/// The reader for one command.
pub struct ServerReader<'a> {
    project: &'a ProjectClient,
    /// By schema.
    pins: BTreeMap<String, SchemaPins>,
    /// The environments that were read, without their own layers.
    inheritable: BTreeMap<String, ServerConfigs>,
}

/// The configs that are bound to a schema.
struct SchemaPins {
    /// The list has every binding that was made up to this revision.
    revision: u64,
    /// The pinned version, by environment and key.
    versions: BTreeMap<String, BTreeMap<String, Option<u64>>>,
}

impl<'a> ServerReader<'a> {
    pub fn new(project: &'a ProjectClient) -> Self {
        Self { project, pins: BTreeMap::new(), inheritable: BTreeMap::new() }
    }

    pub fn project(&self) -> &'a ProjectClient {
        self.project
    }

    /// The configs of an environment; `None` if it does not exist. Set `has_base` if the environment is known to have a
    /// base. Otherwise, the function infers it from the configs.
    pub async fn configs(&mut self, name: &str, has_base: bool) -> Result<Option<ServerConfigs>> {
        let environment = self.project.environment(name);
        let list = environment.request(operations::list_configs());
        let list = list.query("page_size", PAGE_SIZE_MAX).query("include", "content");
        let own_layers = async || list.clone().query("layer", "own").pages::<ConfigItem>().all().await;

        // The effective documents: those of the own layers if the others are known, or else all.
        let inherited = if has_base { self.inherited(name).await } else { None };
        let own = if inherited.is_some() { Some(own_layers().await?) } else { None };
        let keys: Vec<String> = own.iter().flatten().map(|item| item.meta.key.clone()).collect();
        let (mut configs, effective) = match inherited.filter(|_| keys.len() <= OWN_KEYS_MAX) {
            Some(inherited) => (without(inherited, &keys), read_keys(&environment, &keys).await?),
            None => match list.clone().pages::<ConfigItem>().all().await {
                Err(error) if error.code() == Some(Code::EnvironmentNotFound) => return Ok(None),
                items => (ServerConfigs::default(), items?),
            },
        };

        configs.has_base = has_base || effective.iter().any(|item| item.meta.layers.is_some());
        let mut bindings = BTreeMap::new();
        for item in &effective {
            let binding = self.binding(&item.meta).await?;
            describe(&mut configs, item, &binding);
            bindings.insert(item.meta.key.clone(), binding);
        }
        self.inheritable.insert(name.to_owned(), configs.clone());

        // With a base, the files are the environment's own layers, and not its effective documents.
        let own = match own {
            Some(own) => own,
            None if configs.has_base => own_layers().await?,
            None => effective,
        };
        for item in own {
            let ConfigMeta { key, version, mode, .. } = item.meta;
            let mode = mode.unwrap_or(LayerModeBody::Replace);
            let hidden = || Document::new("null").ok().filter(|_| mode == LayerModeBody::Hide);
            let Some(content) = item.content.or_else(hidden) else { continue };
            let binding = bindings.remove(&key).flatten();
            configs.own.insert(key, ServerConfig { version, content, mode, binding });
        }
        Ok(Some(configs))
    }

    /// What was read of the base that the environment has on the server. A caller who may not read the environment's
    /// settings learns the same from all its documents, and any other failure recurs there.
    async fn inherited(&self, name: &str) -> Option<ServerConfigs> {
        if self.inheritable.is_empty() {
            return None;
        }
        let base = server::environment(self.project, name).await.ok()?.base?;
        self.inheritable.get(&base).cloned()
    }

    /// The binding of a config, including its pinned version. A binding may be inherited from a base.
    async fn binding(&mut self, config: &ConfigMeta) -> Result<ServerBinding> {
        let Some(schema) = &config.schema else { return Ok(None) };
        if self.pins.get(&schema.name).is_none_or(|pins| pins.revision < config.revision) {
            let pins = Box::pin(self.read_pins(&schema.name, config.revision)).await?;
            self.pins.insert(schema.name.clone(), pins);
        }

        let versions = &self.pins[&schema.name].versions;
        let below = config.layers.iter().flatten().map(|layer| &layer.environment);
        let mut environments = [&config.environment].into_iter().chain(below);
        let pin = environments.find_map(|environment| versions.get(environment)?.get(&config.key));
        Ok(Some((schema.name.clone(), pin.copied().flatten())))
    }

    /// `seen` is a revision that was read before this call.
    async fn read_pins(&self, schema: &str, seen: u64) -> Result<SchemaPins> {
        let call = self.project.request(operations::list_bound_configs(schema));
        let first = call.clone().query("page_size", 1).send().await?;
        let revision = first.header("guardian-revision").and_then(|text| text.parse().ok()).unwrap_or(seen);

        let mut pins = SchemaPins { revision, versions: BTreeMap::new() };
        for bound in call.query("page_size", PAGE_SIZE_MAX).pages::<BoundConfigBody>().all().await? {
            pins.versions.entry(bound.environment).or_default().insert(bound.key, bound.pinned_version);
        }
        Ok(pins)
    }
}

fn without(mut configs: ServerConfigs, keys: &[String]) -> ServerConfigs {
    for key in keys {
        configs.traces.remove(key);
        configs.killed.remove(key);
        configs.built_in.remove(key);
    }
    configs
}

/// Adds what the effective document of a key shows.
fn describe(configs: &mut ServerConfigs, item: &ConfigItem, binding: &ServerBinding) {
    let ConfigItem { meta, content, .. } = item;
    let secrets = content.iter().flat_map(Document::secrets).cloned().collect();
    configs.traces.insert(meta.key.clone(), KeyTrace { secrets, schemas: binding.iter().cloned().collect() });
    if let Some(flag) = content.as_ref().filter(|flag| has_kill(flag)) {
        configs.killed.insert(meta.key.clone(), flag.clone());
    }
    if let Some(schema) = meta.schema.as_ref().filter(|_| is_flag(meta) || is_segment(meta)) {
        configs.built_in.insert(meta.key.clone(), schema.name.clone());
    }
}
