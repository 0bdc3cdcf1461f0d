//! The built-in schemas of flags and segments. Each is in no list of schemas, has only the version 0, and cannot be changed.

use guardian_client::api::{BindingBody, BindingField, Code, ConfigMeta, SchemaVersionBody, operations};
use guardian_client::{Error, FLAG_SCHEMA, ProjectClient};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};

/// The version of the built-in schema. The versions of a project's schemas begin at 1.
pub const BUILT_IN_VERSION: u64 = 0;
pub const SEGMENT_SCHEMA: &str = "guardian.segment";

/// Whether a config is a feature flag. The name of its schema does not tell: a project may have a schema of that name.
pub fn is_flag(config: &ConfigMeta) -> bool {
    config
        .schema
        .as_ref()
        .is_some_and(|schema| schema.version == BUILT_IN_VERSION && schema.name == FLAG_SCHEMA)
}

pub fn is_segment(config: &ConfigMeta) -> bool {
    config
        .schema
        .as_ref()
        .is_some_and(|schema| schema.version == BUILT_IN_VERSION && schema.name == SEGMENT_SCHEMA)
}

/// The version of the schema that has the name of the built-in one in a project. `None` on a cluster without flags.
pub async fn version(project: &ProjectClient) -> std::result::Result<Option<u64>, Error> {
    version_of(project, FLAG_SCHEMA).await
}

async fn version_of(project: &ProjectClient, name: &str) -> std::result::Result<Option<u64>, Error> {
    match project.request(operations::get_schema(name)).json::<SchemaVersionBody>().await {
        Err(error) if error.code() == Some(Code::SchemaNotFound) => Ok(None),
        schema => Ok(Some(schema?.item.version)),
    }
}

/// The binding of a new flag. Fails if it would mean a schema of the project.
pub async fn flag_binding(project: &ProjectClient) -> Result<BindingField> {
    // A caller who may not read schemas can still write flags.
    if let Ok(Some(version)) = version(project).await
        && version != BUILT_IN_VERSION
    {
        let message = format!("the project has its own schema {FLAG_SCHEMA}, which hides that of flags");
        return Err(Failure::new(exit::CONFLICT, message)
            .advise("bind its configs to a copy with another name, and delete it"));
    }
    Ok(BindingField::Named(BindingBody { name: FLAG_SCHEMA.to_owned(), version: None }))
}

/// Fails if the name means the built-in schema. A schema that is registered under this name would hide it.
pub async fn require_other(project: &ProjectClient, name: &str) -> Result {
    if [FLAG_SCHEMA, SEGMENT_SCHEMA].contains(&name)
        && version_of(project, name).await? == Some(BUILT_IN_VERSION)
    {
        return Err(Failure::usage(format!(
            "the schema {name} is built in, and cannot be changed or deleted"
        )));
    }
    Ok(())
}
