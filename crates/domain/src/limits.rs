//! The limits of the replicated state. Each name says the unit.
//!
//! These limits are part of the contract with clients.

/// Maximum size of a JSON document, in bytes of its compact text.
pub const DOCUMENT_BYTES_MAX: usize = 1024 * 1024;
/// Maximum nesting of arrays and objects in a document or a schema.
pub const NESTING_MAX: usize = 64;
/// Maximum length of a config key, in bytes.
pub const CONFIG_KEY_BYTES_MAX: usize = 255;
/// Maximum length of a project or environment name, in bytes (an RFC 1123 label).
pub const NAME_BYTES_MAX: usize = 63;
/// Maximum length of a schema name, in bytes.
pub const SCHEMA_NAME_BYTES_MAX: usize = 63;
/// Maximum size of a JSON Schema, in bytes of its compact text.
pub const SCHEMA_BYTES_MAX: usize = 256 * 1024;
/// Maximum number of JSON values (objects, arrays, scalars) in one schema.
pub const SCHEMA_NODES_MAX: usize = 10_000;
/// Maximum number of `$ref`, `$dynamicRef` and `$recursiveRef` keywords in one schema.
pub const SCHEMA_REFS_MAX: usize = 500;
/// Maximum number of other schemas of the project that one schema may refer to, directly or indirectly. The limits on
/// values, references and regular expressions apply to all these schemas together.
pub const SCHEMA_USES_MAX: usize = 32;
/// Maximum time for which a change to a schema blocks writes to the documents bound to it, in milliseconds.
pub const SCHEMA_HOLD_MS: i64 = 1000;
/// Maximum number of config keys of one project that are held at the same time.
pub const KEY_HOLDS_MAX: usize = 64;
/// Maximum number of regular expressions (`pattern`, `patternProperties`) in one schema.
pub const SCHEMA_PATTERNS_MAX: usize = 200;
/// Maximum length of a regular expression in a schema, in bytes.
pub const SCHEMA_PATTERN_BYTES_MAX: usize = 1024;
/// Maximum length of a change message, in bytes.
pub const MESSAGE_BYTES_MAX: usize = 1000;
/// Maximum length of a description of an environment, in bytes.
pub const DESCRIPTION_BYTES_MAX: usize = 1000;
/// Maximum length of a display name of a project, in bytes.
pub const DISPLAY_NAME_BYTES_MAX: usize = 200;
/// Maximum length of a label of an API key, in bytes.
pub const KEY_LABEL_BYTES_MAX: usize = 100;
/// Maximum length of a request id, in bytes.
pub const REQUEST_ID_BYTES_MAX: usize = 128;
/// Length of a trace id (W3C trace context), in bytes.
pub const TRACE_ID_BYTES: usize = 32;
/// Default quota of API keys in one project. Also the maximum number of platform API keys.
pub const API_KEYS_PER_PROJECT_DEFAULT: u64 = 1000;
/// Default quota of live documents in one project.
pub const DOCUMENTS_PER_PROJECT_DEFAULT: u64 = 1_000_000;
/// Default quota of live documents in one project, in bytes.
pub const BYTES_PER_PROJECT_DEFAULT: u64 = 16 * 1024 * 1024 * 1024;
/// Default quota for the history of one project, in bytes, excluding the current documents. Applies if the project sets
/// neither a history quota nor a quota of document bytes.
pub const HISTORY_BYTES_PER_PROJECT_DEFAULT: u64 = 16 * 1024 * 1024 * 1024;
/// Minimum history quota, in bytes, if that quota is derived from the quota of document bytes.
pub const HISTORY_BYTES_PER_PROJECT_MIN: u64 = 16 * 1024 * 1024;
/// The derived history quota is the quota of document bytes times this factor.
pub const HISTORY_BYTES_PER_DOCUMENT_BYTE: u64 = 8;
/// The bytes that are charged for each version in the history, in addition to its document. This is the size of a row
/// with the longest message.
pub const HISTORY_ROW_BYTES: u64 = 1024;
/// Default quota of history versions in one project, excluding the current versions.
pub const HISTORY_VERSIONS_PER_PROJECT_DEFAULT: u64 = 1_000_000;
/// Default quota of schema versions in one project.
pub const SCHEMA_VERSIONS_PER_PROJECT_DEFAULT: u64 = 100_000;
/// Default quota of all schema versions in one project, in bytes.
pub const SCHEMA_BYTES_PER_PROJECT_DEFAULT: u64 = 256 * 1024 * 1024;
/// Number of versions kept for each config if the project sets no retention.
pub const RETENTION_VERSIONS_DEFAULT: u64 = 1000;
/// The usage of a history quota, in percent, at which extra pruning starts. Applies only to projects that set no
/// retention.
pub const HISTORY_FULL_PERCENT: u64 = 75;
/// The target size of the history after extra pruning, in percent of the quota.
pub const HISTORY_TRIMMED_PERCENT: u64 = 50;
/// Maximum value of any quota.
pub const QUOTA_MAX: u64 = 1 << 53;
/// Maximum number of versions that a retention may set for each config.
pub const RETENTION_VERSIONS_MAX: u64 = 1_000_000;
/// Maximum age that a retention may set, in milliseconds: 100 years.
pub const RETENTION_AGE_MS_MAX: i64 = 100 * 365 * 24 * 60 * 60 * 1000;
/// Maximum number of versions that one command prunes.
pub const PRUNED_VERSIONS_MAX: u64 = 10_000;
/// The retention of the audit chain in a cluster that starts with format version 3 or later, in milliseconds: 90 days.
/// Every replica applies this value to the first command, so another value needs a new format version.
pub const AUDIT_RETENTION_MS_DEFAULT: i64 = 90 * 24 * 60 * 60 * 1000;
/// Deleted configs that one command purges.
pub const PURGED_CONFIGS_MAX: usize = 1000;
/// Maximum number of key prefixes, and of environments, in the scope of one API key.
pub const API_KEY_SCOPES_MAX: usize = 64;
/// Maximum lifetime of an assistant's API key, in milliseconds.
pub const ASSISTANT_KEY_LIFETIME_MS: i64 = 30 * 24 * 60 * 60 * 1000;
/// Maximum number of alarms of one monitor that can still stop a change.
pub const ALARMS_PER_MONITOR_MAX: usize = 100;
/// Maximum size of a body with alarms, in bytes.
pub const ALARM_BODY_BYTES_MAX: usize = 256 * 1024;
/// The length to which the name and the service of an alarm are cut, in bytes.
pub const ALARM_TEXT_BYTES_MAX: usize = 200;
/// The time for which the deliveries of an alarm without a start count as one alarm, in milliseconds.
pub const UNDATED_ALARM_MS: i64 = 15 * 60 * 1000;
/// The time that an alarm gets to end after a change was taken back, in milliseconds.
pub const ALARM_SETTLING_MS: i64 = 5 * 60 * 1000;
/// The shortest guard in an environment that has a monitor, in seconds.
pub const MONITORED_GUARD_SECONDS: u32 = 15 * 60;
/// Maximum number of valid API keys for assistants that one user or API key has created in a project.
pub const ASSISTANT_KEYS_PER_CREATOR_MAX: usize = 10;
/// Maximum number of open proposals of one assistant.
pub const PROPOSALS_PER_ASSISTANT_MAX: usize = 10;
/// Maximum number of open proposals of all assistants of a project.
pub const ASSISTANT_PROPOSALS_PER_PROJECT_MAX: usize = 40;
/// Maximum size of the open proposals of all assistants of a project, in bytes.
pub const ASSISTANT_PROPOSAL_BYTES_MAX: u64 = 8 * 1024 * 1024;
/// Maximum time for which the previous secret stays valid after a rotation, in milliseconds: 30 days.
pub const API_KEY_OVERLAP_MS_MAX: u64 = 30 * 24 * 60 * 60 * 1000;
/// Default overlap after a rotation, in milliseconds: one day.
pub const API_KEY_OVERLAP_MS_DEFAULT: u64 = 24 * 60 * 60 * 1000;
/// Maximum number of environments in one project.
pub const ENVIRONMENTS_PER_PROJECT_MAX: usize = 1000;
/// Maximum number of environments in a chain: an environment, its base, the base of that base, and so on.
pub const ENVIRONMENTS_PER_CHAIN_MAX: usize = 4;
/// Maximum number of environments in a tree: a root environment and all environments that inherit from it.
pub const ENVIRONMENTS_PER_TREE_MAX: usize = 64;
/// Maximum number of changes to the base of one environment. Reads at earlier revisions need every earlier base.
pub const BASE_LINKS_MAX: usize = 1000;
/// Default quota of effective documents in one project.
pub const EFFECTIVE_DOCUMENTS_PER_PROJECT_DEFAULT: u64 = 1_000_000;
/// Maximum number of schemas in one project.
pub const SCHEMAS_PER_PROJECT_MAX: usize = 10_000;
/// Maximum length of an address of a member, in bytes.
pub const MEMBER_ADDRESS_BYTES_MAX: usize = 255;
/// Number of extra revisions that a restore skips, beyond those that a client may have seen. A watch can resume only
/// within the recent revisions that a node retains. The jump is larger than that window, so no watch can resume across
/// a restore.
pub const RESTORED_REVISIONS_SKIPPED: u64 = 1 << 24;
/// Maximum number of members of a cluster, including those without a vote.
pub const MEMBERS_MAX: usize = 7;
/// Maximum number of stored ids of removed members. The ids are stored so that they are never accepted again.
pub const RETIRED_MEMBERS_MAX: usize = 100_000;
/// Maximum number of projects in one cluster.
pub const PROJECTS_MAX: usize = 100_000;
/// Maximum number of operations in one transaction.
pub const TRANSACTION_OPERATIONS_MAX: usize = 2000;
/// Maximum number of operations in a small transaction. A transaction with more is *large*.
pub const SMALL_TRANSACTION_OPERATIONS_MAX: usize = 128;
/// Maximum number of stored receipts of large transactions in one project. Such a receipt takes up to 32 KB.
pub const LARGE_ANSWERS_PER_PROJECT_MAX: usize = 250;
/// Maximum number of stored receipts of large transactions in total.
pub const LARGE_ANSWERS_MAX: usize = 5000;
/// How long the receipt of a request with an idempotency key is stored, in milliseconds.
pub const RECEIPT_LIFETIME_MS: i64 = 24 * 60 * 60 * 1000;
/// Maximum number of stored receipts of one project, or of the platform. Beyond this limit, the oldest receipts are
/// evicted.
pub const ANSWERS_PER_PROJECT_MAX: usize = 10_000;
/// Maximum number of stored receipts in total. Beyond this limit, the project with the most receipts loses its oldest
/// receipts.
pub const ANSWERS_MAX: usize = 100_000;
/// Maximum number of expired receipts that one command removes.
pub const ANSWERS_CLEARED_MAX: usize = 8;
/// Maximum length of an idempotency key, in bytes.
pub const IDEMPOTENCY_KEY_BYTES_MAX: usize = 255;

/// Maximum length of an e-mail address, in bytes (RFC 5321 section 4.5.3.1.3, without the brackets).
pub const EMAIL_BYTES_MAX: usize = 254;
/// Maximum length of the part before the `@`, in bytes (RFC 5321 section 4.5.3.1.1).
pub const EMAIL_LOCAL_BYTES_MAX: usize = 64;
/// Maximum number of a user's grants that an access token or a command carries. If a user has more, the grants are
/// looked up instead of being read from the token.
pub const GRANTS_MAX: usize = 64;
/// Maximum number of users with an epoch in the replicated state.
pub const EPOCHS_MAX: usize = 1_000_000;
/// Maximum number of users whose epoch one command raises.
pub const EPOCHS_RAISED_MAX: usize = 1000;
/// Maximum total size of the documents in one command, in bytes. A command must fit into one message between members.
pub const COMMAND_CONTENT_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Maximum length of the name of a route, in bytes.
pub const ROUTE_NAME_BYTES_MAX: usize = 160;
/// Maximum length of the name of a flag's variant in a report, in bytes.
pub const VARIANT_NAME_BYTES_MAX: usize = 64;
/// Maximum number of routes that a plan ignores.
pub const IGNORED_ROUTES_MAX: usize = 50;
/// How long the key of `guardian recover-access` is valid, in milliseconds.
pub const RECOVERY_API_KEY_LIFETIME_MS: i64 = 60 * 60 * 1000;
/// Maximum number of approvals that a policy demands.
pub const APPROVALS_MAX: usize = 10;
/// Maximum number of approvers that a policy lists, and of approvals of one change request.
pub const APPROVERS_MAX: usize = 100;
/// Maximum number of freezes in a policy.
pub const FREEZES_MAX: usize = 50;
/// Maximum number of weekly freezes in a policy.
pub const WEEKLY_FREEZES_MAX: usize = 14;
/// Maximum number of open change requests in one project.
pub const OPEN_CHANGES_PER_PROJECT_MAX: usize = 100;
/// Maximum number of change requests of a project that wait only for their turn.
pub const QUEUED_CHANGES_PER_PROJECT_MAX: usize = 32;
/// Maximum number of retained change requests in one project. Beyond it, the oldest ended ones are removed.
pub const CHANGES_PER_PROJECT_MAX: usize = 1000;
/// Maximum size of the change requests of one project with their comments, in bytes.
pub const CHANGE_BYTES_PER_PROJECT_MAX: u64 = 64 * 1024 * 1024;
/// For how long a change request without an end of its window stays open, in milliseconds: 7 days.
pub const CHANGE_LIFETIME_MS: i64 = 7 * 24 * 60 * 60 * 1000;
/// For how long a change request is retained after its end, in milliseconds: 90 days.
pub const CHANGE_RETENTION_MS: i64 = 90 * 24 * 60 * 60 * 1000;
/// How far ahead the window of a change request may be, in days.
pub const WINDOW_DAYS_MAX: i64 = 90;
/// Maximum number of comments on one change request.
pub const COMMENTS_PER_CHANGE_MAX: usize = 100;
/// Maximum length of a comment, in bytes.
pub const COMMENT_BYTES_MAX: usize = 4000;
/// Maximum number of retained alerts in one project.
pub const ALERTS_PER_PROJECT_MAX: usize = 1000;
/// Maximum number of changed configs that one alert lists, and of harmed service groups.
pub const CHANGES_PER_ALERT_MAX: usize = 20;
/// Maximum number of webhooks in one project.
pub const WEBHOOKS_PER_PROJECT_MAX: usize = 20;
/// Maximum number of labels of an instance, and of a selector.
pub const LABELS_MAX: usize = 16;
/// Maximum number of stages in a rollout plan, with the last one for everyone.
pub const STAGES_PER_PLAN_MAX: usize = 11;
/// Maximum number of targets of all the steps that a scheduled request awaits.
pub const EARLIER_TARGETS_MAX: usize = 4000;
/// Maximum number of environments that one stage names.
pub const ENVIRONMENTS_PER_STAGE_MAX: usize = 100;
/// Maximum number of events that a stage may wait for.
pub const STAGE_EVENTS_MAX: u32 = 1_000_000_000;
/// Maximum number of exceptions in a policy.
pub const EXCEPTIONS_PER_POLICY_MAX: usize = 20;
/// Maximum number of keys in one exception, and of prefixes.
pub const KEYS_PER_EXCEPTION_MAX: usize = 100;
/// A pause of a rollout opens an alert after this time, in milliseconds: a day.
pub const PAUSE_ALERT_MS: i64 = 24 * 60 * 60 * 1000;
/// Maximum bake time of a stage, in seconds: 7 days.
pub const BAKE_SECONDS_MAX: u32 = 7 * 24 * 60 * 60;
/// Maximum time for which a stage may wait, in seconds: a day.
pub const STAGE_TIMEOUT_SECONDS_MAX: u32 = 24 * 60 * 60;
/// Maximum number of failed instances after which a plan aborts.
pub const FAILURES_TOLERATED_MAX: u32 = 10_000;
/// Maximum number of metric checks in a plan.
pub const CHECKS_PER_PLAN_MAX: usize = 5;
/// Maximum length of the query of a metric check, in bytes.
pub const CHECK_QUERY_BYTES_MAX: usize = 2000;
/// Maximum interval of a metric check, in seconds.
pub const CHECK_INTERVAL_SECONDS_MAX: u32 = 3600;
/// Maximum number of rollouts in progress that reach one environment.
pub const ROLLOUTS_PER_ENVIRONMENT_MAX: usize = 8;
/// For how long after a change its guard waits for a process that starts with it, in milliseconds.
pub const START_WAIT_MS: i64 = 7 * 24 * 60 * 60 * 1000;
/// Maximum number of guards of one project that wait for a start. Beyond it, the oldest ends untested.
pub const WAITING_GUARDS_PER_PROJECT_MAX: usize = 100;
/// Maximum number of services for whose start one guard waits.
pub const AWAITED_SERVICES_MAX: usize = 100;
/// A direct write gets no guard while so many guards of its project watch.
pub const GUARDED_WRITES_PER_PROJECT_MAX: usize = 32;
/// Maximum number of instances in one switch back.
pub const SWITCHED_INSTANCES_MAX: usize = 20;
/// Maximum number of switch backs that a rollout remembers. The oldest one that has ended makes room.
pub const SWITCH_BACKS_MAX: usize = 200;
/// Maximum number of contracts of one config, and of consumers that a change request waives.
pub const CONTRACTS_PER_CONFIG_MAX: usize = 50;
/// Maximum number of contracts in one project.
pub const CONTRACTS_PER_PROJECT_MAX: usize = 1000;
/// Maximum size of the schema of a contract, in bytes.
pub const CONTRACT_BYTES_MAX: usize = 64 * 1024;

/// Maximum number of secret values in one layer.
pub const SECRETS_PER_CONFIG_MAX: usize = 256;

/// Maximum number of earlier seeds of a project. Each rotation of the root key adds one.
pub const EARLIER_SEEDS_MAX: usize = 256;

/// Maximum length of the pointer to a secret value, in bytes.
pub const SECRET_POINTER_BYTES_MAX: usize = 255;
