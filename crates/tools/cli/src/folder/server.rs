//! The state of a project on the server: configs with their documents and bindings.

use crate::built_in::{is_flag, is_segment};
use crate::flag::has_kill;
use guardian_client::api::{
    BoundConfigBody, Code, ConfigItem, ConfigMeta, Document, EnvironmentBody, LayerModeBody, SchemaItem,
    operations,
};
use guardian_client::{PAGE_SIZE_MAX, ProjectClient};
use guardian_toolkit::failure::Result;
use std::collections::{BTreeMap, BTreeSet};

/// A config on the server.
#[derive(Clone, Debug)]
pub struct ServerConfig {
    pub version: u64,
    pub content: Document,
    /// How the document combines with the base's document.
    pub mode: LayerModeBody,
    /// The binding, which may be inherited.
    pub binding: ServerBinding,
}

/// The name of a schema, and the version if it is pinned.
pub type SchemaPin = (String, Option<u64>);
/// The binding of a config; `None` without one.
pub type ServerBinding = Option<SchemaPin>;

/// The configs of an environment.
#[derive(Clone, Debug, Default)]
pub struct ServerConfigs {
    /// The environment's own layers, by key.
    pub own: BTreeMap<String, ServerConfig>,
    /// Whether the environment has a base.
    pub has_base: bool,
    /// The effective documents of the killed flags, by key.
    pub killed: BTreeMap<String, Document>,
    /// The schema of each flag and segment, by key, including the inherited ones.
    pub built_in: BTreeMap<String, String>,
    /// By key, including the inherited configs.
    pub traces: BTreeMap<String, KeyTrace>,
}

/// What can make a value of a key secret: the pointers that are sealed in some layer, and the bound schemas.
#[derive(Clone, Debug, Default)]
pub struct KeyTrace {
    pub secrets: BTreeSet<String>,
    pub schemas: BTreeSet<SchemaPin>,
}

impl KeyTrace {
    pub fn add(&mut self, other: Self) {
        self.secrets.extend(other.secrets);
        self.schemas.extend(other.schemas);
    }
}

pub async fn environment(project: &ProjectClient, name: &str) -> Result<EnvironmentBody> {
    Ok(project.environment(name).request(operations::get_environment()).json().await?)
}

/// The entity tag of a response, for `If-Match`. A proxy that compresses the response marks the tag as weak.
pub fn entity_tag(response: &guardian_client::ApiResponse) -> Option<String> {
    response.header("etag").map(|tag| tag.trim_start_matches("W/").to_owned())
}

/// The configs of an environment; `None` if it does not exist. Set `has_base` if the environment is known to have a
/// base. Otherwise, the function infers it from the configs.
pub async fn configs(
    project: &ProjectClient,
    environment: &str,
    has_base: bool,
) -> Result<Option<ServerConfigs>> {
    let list = project.environment(environment).request(operations::list_configs());
    let list = list.query("page_size", PAGE_SIZE_MAX).query("include", "content");
    let configs = match list.clone().pages::<ConfigItem>().all().await {
        Err(error) if error.code() == Some(Code::EnvironmentNotFound) => return Ok(None),
        items => items?,
    };

    let mut bindings = bindings(project, &configs).await?;
    let has_base = has_base || configs.iter().any(|item| item.meta.layers.is_some());

    let trace = |item: &ConfigItem| KeyTrace {
        secrets: item.content.iter().flat_map(Document::secrets).cloned().collect(),
        schemas: bindings.get(&item.meta.key).into_iter().flatten().cloned().collect(),
    };
    let traces = configs.iter().map(|item| (item.meta.key.clone(), trace(item))).collect();
    let killed = configs.iter().filter_map(|item| {
        Some((item.meta.key.clone(), item.content.as_ref().filter(|flag| has_kill(flag))?.clone()))
    });
    let killed = killed.collect();
    let built_in = configs.iter().map(|item| &item.meta).filter(|meta| is_flag(meta) || is_segment(meta));
    let built_in = built_in.filter_map(|meta| Some((meta.key.clone(), meta.schema.as_ref()?.name.clone())));
    let built_in = built_in.collect();

    // With a base, the first list has the effective documents, but the files are the environment's own layers.
    let items = if has_base { list.query("layer", "own").pages().all().await? } else { configs };
    let mut own = BTreeMap::new();
    for item in items {
        let ConfigMeta { key, version, mode, .. } = item.meta;
        let mode = mode.unwrap_or(LayerModeBody::Replace);
        let hidden = || Document::new("null").ok().filter(|_| mode == LayerModeBody::Hide);
        let Some(content) = item.content.or_else(hidden) else { continue };
        let binding = bindings.remove(&key).flatten();
        own.insert(key, ServerConfig { version, content, mode, binding });
    }
    Ok(Some(ServerConfigs { own, has_base, killed, built_in, traces }))
}

/// The keys of the configs that were deleted in an environment.
pub async fn deleted(project: &ProjectClient, environment: &str) -> Result<BTreeSet<String>> {
    let list = project.environment(environment).request(operations::list_configs()).query("deleted", true);
    let items = list.query("page_size", PAGE_SIZE_MAX).pages::<ConfigItem>().all().await?;
    Ok(items.into_iter().map(|item| item.meta.key).collect())
}

/// The binding of each config, including its pinned version. A binding may be inherited from a base.
async fn bindings(project: &ProjectClient, items: &[ConfigItem]) -> Result<BTreeMap<String, ServerBinding>> {
    let pins = pins(project, items).await?;
    let binding = |item: &ConfigItem| {
        let schema = item.meta.schema.as_ref()?;
        let own = [&item.meta.environment].into_iter();
        let below = item.meta.layers.iter().flatten().map(|layer| &layer.environment);
        let pin = own.chain(below).find_map(|environment| {
            pins.get(&(schema.name.clone(), environment.clone(), item.meta.key.clone()))
        });
        Some((schema.name.clone(), pin.copied().flatten()))
    };
    Ok(items.iter().map(|item| (item.meta.key.clone(), binding(item))).collect())
}

/// The pinned version of each bound config, by schema, environment and key.
async fn pins(
    project: &ProjectClient,
    items: &[ConfigItem],
) -> Result<BTreeMap<(String, String, String), Option<u64>>> {
    let mut schemas: Vec<&str> = items
        .iter()
        .filter_map(|item| item.meta.schema.as_ref())
        .map(|schema| schema.name.as_str())
        .collect();
    schemas.sort_unstable();
    schemas.dedup();
    let mut pins = BTreeMap::new();
    for schema in schemas {
        let call = project.request(operations::list_bound_configs(schema)).query("page_size", PAGE_SIZE_MAX);
        let bound = call.pages::<BoundConfigBody>().all().await?;
        let pin =
            |item: BoundConfigBody| ((schema.to_owned(), item.environment, item.key), item.pinned_version);
        pins.extend(bound.into_iter().map(pin));
    }
    Ok(pins)
}

pub async fn environments(project: &ProjectClient) -> Result<Vec<EnvironmentBody>> {
    Ok(project.request(operations::list_environments()).pages().all().await?)
}

pub async fn schemas(project: &ProjectClient) -> Result<Vec<SchemaItem>> {
    Ok(project.request(operations::list_schemas()).query("page_size", PAGE_SIZE_MAX).pages().all().await?)
}
