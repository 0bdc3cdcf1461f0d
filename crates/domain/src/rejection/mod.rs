//! The reasons why the replicated state rejects a command. All replicas compute the same rejection. Variants are only
//! added.

mod limit;

pub use limit::Limit;

use crate::access::Denial;
use crate::{
    Actor, ApiKeyId, ConfigId, EnvironmentId, EnvironmentName, MemberId, ProjectName, SchemaId, SchemaName,
    SchemaVersion, Timestamp, Version,
};
use serde::{Deserialize, Serialize};

/// The reason why a command was rejected. Nothing changed.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub enum Rejection {
    /// The principal lacks a permission, or its credential is not valid.
    #[error("{0}")]
    Denied(Denial),
    /// The command would issue or control an API key with permissions that the principal does not have.
    #[error("an API key cannot have more permissions than its creator, or wider networks")]
    GrantExceedsOwn,
    /// The cluster already has an id.
    #[error("the cluster is already bootstrapped")]
    AlreadyBootstrapped,
    #[error("project {0} exists")]
    ProjectExists(ProjectName),
    /// The project does not exist.
    #[error("project {0} does not exist")]
    ProjectNotFound(ProjectName),
    /// The project still contains configs.
    #[error("project {0} still contains configs")]
    ProjectNotEmpty(ProjectName),
    #[error("environment {} of project {} exists", .0.name, .0.project)]
    EnvironmentExists(EnvironmentId),
    /// The environment does not exist.
    #[error("project {} has no environment {}", .0.project, .0.name)]
    EnvironmentNotFound(EnvironmentId),
    /// The environment still contains configs.
    #[error("environment {} of project {} still contains configs", .0.name, .0.project)]
    EnvironmentNotEmpty(EnvironmentId),
    #[error("schema {} of project {} exists", .0.name, .0.project)]
    SchemaExists(SchemaId),
    /// The schema does not exist.
    #[error("project {} has no schema {}", .0.project, .0.name)]
    SchemaNotFound(SchemaId),
    /// The binding names a schema, or a schema version, that does not exist.
    #[error("project {} has no {}", .id.project, missing_schema(.id, *.version))]
    BindingUnknown {
        /// The named schema.
        id: SchemaId,
        /// The named version; `None` for the newest.
        version: Option<SchemaVersion>,
    },
    /// Configs are bound to the schema.
    #[error("{bound_documents} documents are bound to schema {}", .id.name)]
    SchemaInUse {
        id: SchemaId,
        /// The number of configs that are bound to it.
        bound_documents: u64,
    },
    /// The schema's newest version is not the expected one.
    #[error("schema {} is at version {current}, expected {expected}", .id.name)]
    SchemaVersionConflict {
        id: SchemaId,
        /// The version that the client expected.
        expected: SchemaVersion,
        /// The newest version.
        current: SchemaVersion,
    },
    /// The document was not checked against the schema version that its binding now resolves to. The caller
    /// checks again and retries.
    #[error("the schema of {0} changed during the check")]
    CheckOutdated(ConfigId),
    /// After the new schema version was checked, another request wrote a document that follows the schema. The caller
    /// checks again and retries.
    #[error("documents bound to schema {} changed during the check", .0.name)]
    BoundDocumentsChanged(SchemaId),
    /// The config does not exist.
    #[error("environment {} of project {} has no config {}", .0.environment, .0.project, .0.key)]
    ConfigNotFound(ConfigId),
    /// The config does not meet the precondition.
    #[error("config {id} does not meet the precondition")]
    VersionConflict {
        id: ConfigId,
        /// The version in the precondition; `None` if the precondition names no version.
        expected: Option<Version>,
        /// The current version; 0 if the config does not exist.
        current: Version,
        /// The actor of the last change; `None` if the config does not exist.
        updated_by: Option<Actor>,
        /// The time of the last change; `None` if the config does not exist.
        updated_at: Option<Timestamp>,
    },
    /// An operation was rejected, so its whole transaction was rejected.
    #[error("operation {operation}: {rejection}")]
    Operation {
        /// The index of the operation, from 0.
        operation: u32,
        rejection: Box<Rejection>,
    },
    /// Two operations of a transaction concern the same config.
    #[error("config {0} is in more than one operation")]
    ConfigRepeated(ConfigId),
    /// The idempotency key was used for a different request.
    #[error("the idempotency key was used for another request")]
    IdempotencyKeyReused,
    /// The API key's id or secret is already in use.
    #[error("API key {0} exists")]
    ApiKeyExists(ApiKeyId),
    /// The API key does not exist.
    #[error("API key {0} does not exist")]
    ApiKeyNotFound(ApiKeyId),
    /// The change would exceed a quota of the project.
    #[error("project {project} has a quota of {max} {limit} and uses {used}")]
    QuotaExceeded {
        project: ProjectName,
        /// The quota.
        limit: Limit,
        /// The value of the quota.
        max: u64,
        /// The current usage.
        used: u64,
    },
    /// Everything that the command would prune is already pruned, or must be retained.
    #[error("there is nothing to prune")]
    NothingToPrune,
    /// The member id belonged to a removed member.
    #[error("member {0} was removed, and its id is never used again: give the machine a new id and disk")]
    MemberRetired(MemberId),
    /// A limit of the cluster or of a request is reached.
    #[error("the limit is {max} {limit}")]
    LimitReached {
        limit: Limit,
        /// The value of the limit.
        max: u64,
    },
    /// An operator has made the cluster read-only.
    #[error("the cluster is read-only for maintenance")]
    ReadOnly,
    /// Other schemas refer to the schema.
    #[error("schema {} is used by {}", .id.name, listed(.by))]
    SchemaUsed {
        id: SchemaId,
        /// The first few schemas that refer to this schema.
        by: Vec<SchemaName>,
    },
    /// A reference of the schema now resolves to another version, or forms a cycle. The caller resolves the references
    /// again and retries.
    #[error("a schema referenced by schema {} changed during the check", .0.name)]
    ReferencesOutdated(SchemaId),
    /// Writes of documents that follow the schema are blocked while the schema is being changed. The caller waits and
    /// retries.
    #[error("schema {} is being changed", .0.name)]
    SchemaHeld(SchemaId),
    /// The environment does not have the expected version.
    #[error("environment {} is at version {current}, expected {expected}", .id.name)]
    EnvironmentVersionConflict {
        id: EnvironmentId,
        /// The version that the client expected.
        expected: Version,
        /// The current version.
        current: Version,
    },
    /// The base does not exist.
    #[error("project {} has no environment {} to use as a base", .0.project, .0.name)]
    BaseUnknown(EnvironmentId),
    /// The environment would be its own base, directly or indirectly.
    #[error("environment {} would be its own base", .0.name)]
    BaseCycle(EnvironmentId),
    /// Other environments have this one as their base.
    #[error("environment {} is the base of {}", .id.name, environments(.by))]
    EnvironmentIsBase {
        id: EnvironmentId,
        /// The first few environments that have this base.
        by: Vec<EnvironmentName>,
    },
    /// The layer needs a base, because it merges with a document or hides one.
    #[error("config {0} merges with or hides a config of the base, but the environment has no base")]
    BaseRequired(ConfigId),
    /// The config is inherited, so this environment has no layer to delete.
    #[error("config {0} is inherited from the base; hide it instead")]
    Inherited(ConfigId),
    /// An input of the check has changed since: a base, a schema, or a layer with the config's key. The caller checks
    /// again and retries.
    #[error("a layer, base or schema that affects {0} changed during the check")]
    LayersChanged(ConfigId),
    /// A change to an environment's base was checked, but a layer, a base or a schema has changed since. The caller
    /// checks again and retries.
    #[error("a layer, base or schema related to environment {} changed during the check", .0.name)]
    TreeChanged(EnvironmentId),
    /// Another request is changing layers or bases, and blocks config changes in the project. The caller waits and
    /// retries.
    #[error("a base in project {0} is being changed")]
    LayersHeld(ProjectName),
    /// Another request is changing a layer with the key of this config, and blocks other changes to these layers. The
    /// caller waits and retries.
    #[error("another request is changing a layer of {0}")]
    KeyHeld(ConfigId),
    /// A refusal that concerns a policy, a change request, a rollout, a contract, an alert or a webhook.
    #[error("{0}")]
    Review(Box<crate::ReviewRefusal>),
    /// A refusal that concerns a join token, a trust rule or an enrolled instance.
    #[error("{0}")]
    Enrolment(Box<crate::EnrolmentRefusal>),
    #[error("project {0} is suspended, and takes no changes and no new credentials")]
    ProjectSuspended(ProjectName),
    #[error(
        "API key {0} is the last one that has every permission, without an expiry or another limit: rotate it instead"
    )]
    LastAdministratorKey(ApiKeyId),
}

fn missing_schema(id: &SchemaId, version: Option<SchemaVersion>) -> String {
    match version {
        Some(version) => format!("version {version} of schema {}", id.name),
        None => format!("schema {}", id.name),
    }
}

fn environments(names: &[EnvironmentName]) -> String {
    names.iter().map(EnvironmentName::as_str).collect::<Vec<_>>().join(", ")
}

fn listed(names: &[SchemaName]) -> String {
    names.iter().map(SchemaName::as_str).collect::<Vec<_>>().join(", ")
}
