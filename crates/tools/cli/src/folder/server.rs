//! The state of a project on the server: configs with their documents and bindings.

use guardian_client::api::{ConfigItem, Document, EnvironmentBody, LayerModeBody, SchemaItem, operations};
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

/// The keys of the configs that were deleted in an environment.
pub async fn deleted(project: &ProjectClient, environment: &str) -> Result<BTreeSet<String>> {
    let list = project.environment(environment).request(operations::list_configs()).query("deleted", true);
    let items = list.query("page_size", PAGE_SIZE_MAX).pages::<ConfigItem>().all().await?;
    Ok(items.into_iter().map(|item| item.meta.key).collect())
}

pub async fn environments(project: &ProjectClient) -> Result<Vec<EnvironmentBody>> {
    Ok(project.request(operations::list_environments()).pages().all().await?)
}

pub async fn schemas(project: &ProjectClient) -> Result<Vec<SchemaItem>> {
    Ok(project.request(operations::list_schemas()).query("page_size", PAGE_SIZE_MAX).pages().all().await?)
}
