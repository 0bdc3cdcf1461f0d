//! The replicated entities, and the list of their commands, events, audit actions and kinds. The lists only grow: a
//! stored command must decode in every later release.
//!
//! Each entity has one module with its rows, its commands and its events. [`rules`] says what it implements, and
//! [`State`](crate::State) declares its tables.

#![expect(clippy::enum_variant_names, reason = "the variants have the names that are stored")]

pub mod alert;
pub mod api_key;
mod audit_chain;
pub mod change;
pub mod cluster;
pub mod config;
pub mod contract;
mod declare;
pub mod enrolment;
pub mod environment;
pub mod hand_over;
pub mod history;
pub mod member;
mod numbered;
pub mod policy;
pub mod project;
pub mod receipt;
pub mod rollout;
pub mod rules;
pub mod schema;
pub mod seed;
mod user;
pub mod webhook;

use crate::{
    Admission, AdmissionRequest, ApiKey, AuditAnchor, AuditPosition, ChainAnchor, ClusterBootstrap,
    ClusterId, ConfigId, ConfigTombstone, ConfigWrite, DeletionRequest, Digest, DisplayName,
    EnvironmentDefinition, EnvironmentId, EnvironmentName, Epoch, KeyRef, KeyRotation, LayerForm, MemberId,
    Message, NewApiKey, NewConfigVersion, NewEnvironmentVersion, NewKeySecret, NewMember, NewReceipt,
    NewSchemaVersion, Operation, ProjectBounds, ProjectName, ProjectUpdate, PruneRange, PrunedVersions,
    PurgeRequest, PurgedConfig, Revision, RightsVersion, SchemaCreation, SchemaId, SchemaUpdate,
    SchemaVersion, UserId, Version,
};
use declare::{change_actions, entity_enum, resource_kinds};
use rules::{EntityCommand, EntityEvent};
use serde::Serialize;

entity_enum! {
    /// A request to change the replicated state.
    Command: EntityCommand,
    nested {
        Alert(alert::AlertCommand),
        Change(change::ChangeCommand),
        Contract(contract::commands::ContractCommand),
        Enrolment(enrolment::EnrolmentCommand),
        HandOver(hand_over::HandOver),
        Policy(policy::PolicyCommand),
        Rollout(rollout::commands::RolloutCommand),
        Seed(seed::SeedCommand),
        Suspension(crate::SuspensionChange),
        Webhook(webhook::WebhookCommand),
    }
    ApiKeyCommands {
        /// Creates an API key of a project, or of the platform if `project` is `None`.
        CreateApiKey { project: Option<ProjectName>, key: NewApiKey },
        /// Permanently revokes an API key.
        RevokeApiKey { key: KeyRef },
        /// Replaces the secret of an API key. The previous secret stays valid for `overlap_ms` milliseconds.
        RotateApiKey(payload: KeyRotation),
        /// Adds permissions to an API key.
        ExtendApiKey(payload: crate::KeyExtension),
        /// Creates an API key that only reads and proposes, with a part of the actor's rights.
        CreateAssistantKey { project: ProjectName, key: NewApiKey },
        /// Creates an API key that only sends alarms.
        CreateMonitorKey { project: ProjectName, key: NewApiKey },
        /// Stores the alarms of the monitor that is the actor.
        ReceiveAlarms(payload: crate::AlarmDelivery),
    }
    AuditCommands {
        /// Sets the audit anchor: the start and the end of the audit log in the database. System actor only.
        AnchorAudit { cut: AuditPosition, end: AuditPosition },
        /// Sets for how long the entries of the audit chain are retained, in milliseconds; `None` retains all.
        SetAuditRetention { age_ms: Option<i64> },
        /// Permanently removes the oldest entries of the audit chain, and the changes of their revisions. The proposer has
        /// verified the chain up to `through`. System actor only.
        PruneAudit { through: ChainAnchor },
    }
    ClusterCommands {
        /// Sets the cluster's id and format version, and creates the first administrator key. Accepted once.
        Bootstrap(payload: ClusterBootstrap),
        /// Makes the cluster read-only for maintenance, or writable again. A read-only cluster accepts only upkeep.
        SetReadOnly { on: bool },
        /// Raises the active format version. All members must support the new version.
        ActivateVersion { version: u32 },
        /// Skips the revision and version numbers of lost changes, as a restore does. Proposed only when a cluster is
        /// recovered from the data of one member. System actor only.
        Recover,
        /// Ends [the rules of the first release](crate::ApplyRules::FirstRelease), and keeps the history of that release's
        /// projects unlimited. Changes nothing in any other state. System actor only.
        Migrate,
    }
    ConfigCommands {
        /// Writes a whole document.
        PutConfig { write: ConfigWrite, message: Message },
        /// Deletes a config; its history stays.
        DeleteConfig(payload: DeletionRequest),
        /// Applies all operations as one revision, or none of them.
        Transact { operations: Vec<Operation>, message: Message },
        /// Wraps a command that changes an environment that has a base or is a base. The proposer has validated all
        /// affected effective documents at the revision `checked`.
        Layered {
            checked: Revision,
            command: Box<Command>,
            /// For a put: the form of its layer, if the check used nothing else of it. Writes that keep it outdate nothing.
            #[serde(default, skip_serializing_if = "Option::is_none")]
            overwrites: Option<LayerForm>,
            /// For a change to flags or segments: the state from which the copies of segments were made.
            #[serde(default, skip_serializing_if = "Option::is_none")]
            segments: Option<Box<crate::SegmentStamp>>,
        },
        /// Blocks or unblocks config changes by other requests in a project. A change that involves bases must validate the
        /// affected documents, and must start over if another request writes one of them meanwhile. If that keeps
        /// happening, it blocks the other requests briefly.
        HoldLayers { project: ProjectName, hold: bool },
        /// As [`Self::HoldLayers`], but only for the layers with the key of this config. One request holds a key at a time.
        HoldKey { id: ConfigId, hold: bool },
    }
    EnvironmentCommands {
        /// Creates an environment.
        CreateEnvironment { id: EnvironmentId },
        /// Creates an environment with a base, or changes the base or the description of an existing environment.
        DefineEnvironment(payload: EnvironmentDefinition),
        /// Deletes an environment without configs.
        DeleteEnvironment { id: EnvironmentId },
    }
    HistoryCommands {
        /// Permanently removes old versions from the history; the newest version stays. Only the system actor proposes this
        /// command, to enforce the retention of each project.
        PruneHistory { pruned: Vec<PruneRange> },
        /// Permanently removes deleted configs with their history. Their version numbers are still never reused.
        PurgeDeleted(payload: PurgeRequest),
        /// Sets how long after its deletion a config is purged, in milliseconds; `None` means never.
        SetPurgePolicy { project: ProjectName, after_ms: Option<i64> },
    }
    MemberCommands {
        /// Permits a node to join the cluster. A learner gets a vote when it is admitted again as a voter.
        AdmitMember(payload: AdmissionRequest),
        /// Permanently removes a member; its id is never accepted again.
        RetireMember { id: MemberId },
        /// Permits a member to change its addresses.
        UpdateMember {
            member: NewMember,
            /// Only on the way to the leader, which knows the addresses and fills them in.
            #[serde(default, skip_serializing_if = "crate::KeptFields::is_empty")]
            kept: crate::KeptFields,
        },
    }
    ProjectCommands {
        /// Creates a project with its environment `default`.
        CreateProject { name: ProjectName, display_name: DisplayName },
        /// Changes the display name, the quotas or the retention of a project. `None` leaves a value unchanged.
        ChangeProject(payload: ProjectUpdate),
        /// Deletes a project without configs, together with its environments, schemas and API keys.
        DeleteProject { name: ProjectName },
    }
    SchemaCommands {
        /// Creates a schema with its first version. The name must be unused.
        CreateSchema(payload: SchemaCreation),
        /// Registers a new version of a schema. The proposer has validated all documents that follow the schema against the
        /// new version, at the revision `checked`.
        UpdateSchema(payload: SchemaUpdate),
        /// Blocks or unblocks writes of documents that follow a schema. A schema change must validate these documents, and
        /// must start over if one of them is written meanwhile. If that keeps happening, it blocks the writes briefly.
        HoldSchema { id: SchemaId, hold: bool },
        /// Deletes a schema that no config is bound to and no other schema refers to.
        DeleteSchema { id: SchemaId, expected: Option<SchemaVersion> },
    }
    UserCommands {
        /// Raises the epochs of these users. This invalidates their access tokens and any grants that were already looked
        /// up. System actor only.
        RaiseEpochs { users: Vec<UserId> },
        /// As `RaiseEpochs`, and records that the identity database has these changes from `version` on. System actor only.
        RecordRightsChange { users: Vec<UserId>, version: RightsVersion },
        /// Records that a user is erased, so that an older identity database cannot undo it. System actor only.
        RecordErasure { user: UserId },
        /// Locks a user and raises the user's epoch, or removes the lock. The lock needs no identity database.
        SetUserLock { user: UserId, on: bool },
    }
}

entity_enum! {
    /// A change to the replicated state. It carries everything that the state and the archive need.
    Event: EntityEvent,
    nested {
        Alert(alert::AlertEvent),
        Change(change::ChangeEvent),
        Contract(contract::events::ContractEvent),
        Enrolment(enrolment::EnrolmentEvent),
        HandOver(hand_over::HandOverEvent),
        Policy(policy::PolicyEvent),
        Rollout(Box<rollout::events::RolloutEvent>),
        Seed(seed::SeedEvent),
        Suspension(crate::SuspensionChange),
        Webhook(webhook::WebhookEvent),
    }
    ApiKeyEvents {
        /// An API key was created.
        ApiKeyCreated { key: ApiKey },
        /// An API key was revoked.
        ApiKeyRevoked { key: KeyRef },
        /// The secret of an API key was rotated.
        ApiKeyRotated(payload: NewKeySecret),
        /// An environment was deleted, so it was removed from the scope of an API key. This keeps the key from accessing a
        /// later environment of the same name.
        ApiKeyNarrowed { key: KeyRef, environment: EnvironmentName },
        /// An API key got more permissions.
        ApiKeyExtended { key: ApiKey },
        /// A monitor sent alarms.
        AlarmsReceived(payload: crate::AlarmArrival),
    }
    AuditEvents {
        /// The audit anchor was set.
        AuditAnchored { anchor: AuditAnchor },
        /// The retention of the audit chain was set, in milliseconds; `None` retains all entries.
        AuditRetentionSet { age_ms: Option<i64> },
        /// The entries of the audit chain up to and including `through` were pruned.
        AuditPruned { through: ChainAnchor },
    }
    ClusterEvents {
        /// The cluster id and the first format version were set.
        ClusterNamed { cluster_id: ClusterId, active_version: u32 },
        /// The cluster became read-only, or writable again.
        ReadOnlySet { on: bool },
        /// The active format version was raised.
        VersionActivated { version: u32 },
        /// A new cluster was made from a backup, or from the data of one member. The changes after the revision `from` are
        /// lost.
        ClusterRestored { cluster_id: ClusterId, from: Revision },
    }
    ConfigEvents {
        /// A document was written.
        ConfigPut(payload: NewConfigVersion),
        /// A config was deleted.
        ConfigDeleted(payload: ConfigTombstone),
        /// A put changed neither the document nor the binding, so the config keeps its version.
        ConfigUnchanged { id: ConfigId, version: Version },
        /// Config changes by other requests in the project were blocked or unblocked.
        LayersHeld { project: ProjectName, hold: bool },
        /// Changes by other requests to the layers with the key of this config were blocked or unblocked.
        KeyHeld { id: ConfigId, hold: bool },
    }
    EnvironmentEvents {
        /// An environment was created.
        EnvironmentCreated { id: EnvironmentId },
        /// An environment was created with a base, or its base or description changed.
        EnvironmentDefined(payload: NewEnvironmentVersion),
        /// An environment was deleted.
        EnvironmentDeleted { id: EnvironmentId },
    }
    HistoryEvents {
        /// Old versions of a config were pruned.
        HistoryPruned(payload: PrunedVersions),
        /// A deleted config was removed with its history.
        ConfigPurged(payload: PurgedConfig),
        /// The time after which the deleted configs of a project are purged was changed.
        PurgePolicySet { project: ProjectName, after_ms: Option<i64> },
    }
    MemberEvents {
        /// A node was permitted to join the cluster.
        MemberAdmitted(payload: Admission),
        /// A member was removed; its id is never accepted again.
        MemberRetired { id: MemberId },
        /// A member was permitted to change its addresses.
        MemberUpdated { member: NewMember },
    }
    ProjectEvents {
        /// A project was created.
        ProjectCreated { name: ProjectName, display_name: DisplayName },
        /// The display name of a project was changed.
        ProjectUpdated { name: ProjectName, display_name: DisplayName },
        /// The quotas or the retention of a project were changed.
        ProjectBounded(payload: ProjectBounds),
        /// A project was deleted. Comes after the deletions of its contents.
        ProjectDeleted { name: ProjectName },
    }
    ReceiptEvents {
        /// The receipt of this command was stored under its idempotency key. Always the last event.
        ReceiptStored(payload: NewReceipt),
        /// A stored receipt expired or was evicted.
        ReceiptExpired { key: Digest },
    }
    SchemaEvents {
        /// A schema version was registered.
        SchemaRegistered(payload: NewSchemaVersion),
        /// Writes of documents that follow a schema were blocked or unblocked.
        SchemaHeld { id: SchemaId, hold: bool },
        /// A schema was deleted. If the name is used again, versions continue after `version`.
        SchemaDeleted { id: SchemaId, version: SchemaVersion },
    }
    UserEvents {
        /// A user's epoch was raised. Grants that were looked up in an earlier epoch are no longer accepted.
        EpochRaised { user: UserId, epoch: Epoch },
        /// The identity database has the newest changes to the rights of these users from `version` on.
        RightsChanged { users: Vec<UserId>, version: RightsVersion },
        /// A user was erased in the identity database.
        UserErased { user: UserId },
        /// An administrator locked a user, or removed the lock.
        UserLockSet { user: UserId, on: bool },
    }
}

change_actions! {
    AlertAcknowledge = "alert.acknowledge",
    AlertOpen = "alert.open",
    AlertResolve = "alert.resolve",
    ApiKeyAlarm = "api_key.alarm",
    ApiKeyCreate = "api_key.create",
    ApiKeyGrant = "api_key.grant",
    ApiKeyNarrow = "api_key.narrow",
    ApiKeyRevoke = "api_key.revoke",
    ApiKeyRotate = "api_key.rotate",
    AuditAnchor = "audit.anchor",
    AuditPrune = "audit.prune",
    AuditRetention = "audit.retention",
    ChangeAbort = "change.abort",
    ChangeApply = "change.apply",
    ChangeApprove = "change.approve",
    ChangeComment = "change.comment",
    ChangeEmergency = "change.emergency",
    ChangeExempt = "change.exempt",
    ChangeExpire = "change.expire",
    ChangeOvertake = "change.overtake",
    ChangePropose = "change.propose",
    ChangeQueue = "change.queue",
    ChangeRebase = "change.rebase",
    ChangeReject = "change.reject",
    ChangeUnapprove = "change.unapprove",
    ChangeWithdraw = "change.withdraw",
    ClusterActivate = "cluster.activate",
    ClusterName = "cluster.name",
    ClusterReadOnly = "cluster.read_only",
    ClusterRestore = "cluster.restore",
    ConfigDelete = "config.delete",
    ConfigPrune = "config.prune",
    ConfigPurge = "config.purge",
    ConfigPut = "config.put",
    ContractDelete = "contract.delete",
    ContractRegister = "contract.register",
    ContractResume = "contract.resume",
    ContractSuspend = "contract.suspend",
    CredentialHandOver = "credential.hand_over",
    EnvironmentCreate = "environment.create",
    EnvironmentDelete = "environment.delete",
    EnvironmentUpdate = "environment.update",
    InstanceDeregister = "instance.deregister",
    InstanceEnrol = "instance.enrol",
    JoinTokenCreate = "join_token.create",
    JoinTokenDelete = "join_token.delete",
    // Changes no config. A write to layers held other writers back, because they had overtaken it several times.
    LayersHold = "layers.hold",
    LayersRelease = "layers.release",
    MemberAdmit = "member.admit",
    MemberRetire = "member.retire",
    MemberUpdate = "member.update",
    PolicyDelete = "policy.delete",
    PolicySet = "policy.set",
    ProjectBound = "project.bound",
    ProjectCreate = "project.create",
    ProjectDelete = "project.delete",
    ProjectMark = "project.mark",
    ProjectPurgePolicy = "project.purge_policy",
    ProjectResume = "project.resume",
    ProjectSecretPolicy = "project.secret_policy",
    ProjectSuspend = "project.suspend",
    ProjectUpdate = "project.update",
    RightsVersion = "rights.version",
    RolloutAdmit = "rollout.admit",
    RolloutGuard = "rollout.guard",
    RolloutPause = "rollout.pause",
    RolloutRecall = "rollout.recall",
    RolloutRelease = "rollout.release",
    RolloutResume = "rollout.resume",
    RolloutStage = "rollout.stage",
    RolloutStart = "rollout.start",
    RolloutSwitchBack = "rollout.switch_back",
    RolloutUndo = "rollout.undo",
    SchemaDelete = "schema.delete",
    SchemaHold = "schema.hold",
    SchemaRegister = "schema.register",
    SchemaRelease = "schema.release",
    SeedCreate = "seed.create",
    SeedReplace = "seed.replace",
    SeedRewrap = "seed.rewrap",
    TrustRuleCreate = "trust_rule.create",
    TrustRuleDelete = "trust_rule.delete",
    UserEpoch = "user.epoch",
    UserLockCreate = "user_lock.create",
    UserLockDelete = "user_lock.delete",
    WebhookCreate = "webhook.create",
    WebhookDelete = "webhook.delete",
    WebhookDisable = "webhook.disable",
    WebhookRotate = "webhook.rotate",
    WebhookSeal = "webhook.seal",
    WebhookSkip = "webhook.skip",
    WebhookUpdate = "webhook.update",
}
resource_kinds! {
    Alert = "alert" "alert",
    ApiKey = "api_key" "API key",
    ChangeRequest = "change_request" "change request",
    Config = "config" "config",
    Contract = "contract" "contract",
    Environment = "environment" "environment",
    Group = "group" "group",
    IdentityProvider = "identity_provider" "identity provider",
    Instance = "instance" "instance",
    Invitation = "invitation" "invitation",
    JoinToken = "join_token" "join token",
    /// A member of the cluster, or a subject with a role.
    Member = "member" "member",
    Organisation = "organisation" "organisation",
    Policy = "policy" "policy",
    Project = "project" "project",
    Role = "role" "role",
    Schema = "schema" "schema",
    SchemaVersion = "schema_version" "schema version",
    SecondFactor = "second_factor" "second factor",
    Session = "session" "session",
    TrustRule = "trust_rule" "trust rule",
    User = "user" "user",
    /// A version of a config.
    Version = "version" "version",
    Webhook = "webhook" "webhook",
    WebhookEvent = "event" "event",
}
