//! The replicated state: the metadata of all entities, without document bodies.
//!
//! All tables are persistent (copy-on-write) ordered maps, so a clone is a cheap consistent snapshot. Derived tables
//! are rebuilt from the others, and are neither stored nor hashed. The module of each entity reads and writes its
//! tables.

mod apply;
mod decide;
pub(crate) mod demands;
mod evolve;
pub(crate) mod gate;
mod header;
pub(crate) mod impact;
mod restore;
pub(crate) mod revocations;
pub(crate) mod table;
#[cfg(test)]
mod tests;

pub use crate::entities::environment::layers::{LayerStack, RelatedList};
pub use apply::ApplyResult;
pub use decide::decide;
pub use evolve::evolve;
pub use header::{ApplyRules, Header};
pub use restore::{Restore, RestoreError};

use crate::layer::LayerTotals;
use crate::{
    Alert, ApiKey, ChangeRequest, ChangeRequestId, Config, ConfigId, DeletedConfig, Digest, Environment,
    EnvironmentId, EnvironmentName, Epoch, KeyRef, LastNumbers, MemberId, Policy, Project, ProjectName,
    PurgeMark, Revision, RightsVersion, Schema, SchemaId, SchemaVersion, StoredReceipt, Usage, UserId,
    Webhook,
};
use imbl::{OrdMap, OrdSet};
use std::sync::Arc;
use table::{StoredTable, TableKey, state_tables};

state_tables! {
    rows {
        projects: 1 Project(ProjectName => Project) in Project, by name;
        environments: 2 Environment(EnvironmentId => Environment) in Environment, by id with State::set_environment;
        schemas: 3 Schema(SchemaId => Schema) in Schema, by id with State::insert_schema;
        /// Live configs. They are kept in an `Arc`, because each change to a persistent map copies several tree nodes,
        /// including the values in them.
        configs: 4 Config(ConfigId => Config) in Arc<Config>, by id with State::load_config;
        api_keys: 7 ApiKey(KeyRef => ApiKey) in ApiKey, by key with State::insert_api_key;
        policies: 12 Policy(EnvironmentId => Policy) in Policy, by id;
        changes: 13 ChangeRequest(ChangeRequestId => ChangeRequest) in Arc<ChangeRequest>, by id with State::insert_change;
        alerts: 14 Alert(crate::AlertId => Alert) in Alert, by id;
        webhooks: 15 Webhook(crate::WebhookId => Webhook) in Webhook, by id;
        contracts: 17 Contract(crate::ContractId => crate::Contract) in crate::Contract, by id;
        enrolment_rules: 19 EntryRule(KeyRef => crate::EnrolmentRule) in crate::EnrolmentRule, by key;
        enrolled: 20 Enrolled(crate::EnrolledId => crate::EnrolledInstance) in crate::EnrolledInstance, by id;
        seeds: 21 Seed(ProjectName => crate::ProjectSeed) in crate::ProjectSeed, by project;
    }
    pairs {
        /// Deleted configs.
        retired_configs: 5 RetiredConfig(ConfigId => DeletedConfig) with State::insert_retired;
        /// The last versions of deleted schemas.
        retired_schemas: 6 RetiredSchema(SchemaId => SchemaVersion);
        /// The stored receipts of idempotency keys, in an `Arc` for the same reason as the configs.
        answers: 8 Answer(Digest => StoredReceipt) in Arc<StoredReceipt>, with State::insert_receipt;
        /// Removed members, with the revisions of their removal.
        retired_members: 9 RetiredMember(MemberId => Revision);
        /// The current epochs of users.
        epochs: 10 Epoch(UserId => Epoch);
        /// What remains of the purged configs of each environment.
        purge_marks: 11 PurgeMark(EnvironmentId => PurgeMark) with State::set_purge_mark;
        /// The last numbers of the change requests, alerts and webhooks of each project.
        numbers: 16 LastNumbers(ProjectName => LastNumbers);
        /// The last revision at which a rollout in each environment started, grew or ended.
        rollout_marks: 18 RolloutMark(EnvironmentId => Revision);
        /// The secret pointers of live and deleted layers.
        secret_marks: 22 SecretMarks(ConfigId => crate::SecretMarks);
        /// The digests of the files from which live and deleted layers were last applied.
        file_marks: 23 FileMark(ConfigId => Digest);
        /// The version of the newest change to the rights of each user.
        rights_versions: 40 RightsVersion(UserId => RightsVersion);
        /// Erased users, with the revisions that recorded it.
        erased_users: 45 ErasedUser(UserId => Revision);
        /// The digests of the replaced secrets of administrator keys, with the revisions that replaced them.
        replaced_admin_keys: 41 ReplacedAdminKey(Digest => Revision);
        /// The users whom an administrator has locked, with the revisions of their locks.
        user_locks: 52 UserLock(UserId => Revision);
    }
    derived {
        /// The change requests whose end is not recorded.
        open_changes: OrdSet<ChangeRequestId>,
        /// The change requests that are rolling.
        rolling: OrdSet<ChangeRequestId>,
        /// The change requests whose guards watch.
        guarding: OrdSet<ChangeRequestId>,
        /// The change requests whose rollouts Guardian has aborted or undone because of their content.
        harmful: OrdSet<ChangeRequestId>,
        /// API keys by the digest of their secrets.
        keys_by_hash: OrdMap<Digest, KeyRef>,
        /// For each base, the environments that inherit from it directly.
        above: OrdMap<EnvironmentId, OrdSet<EnvironmentName>>,
        /// The abstract environments.
        abstracts: OrdSet<EnvironmentId>,
        /// The layer totals of each environment that has or had layers.
        layer_totals: OrdMap<EnvironmentId, LayerTotals>,
        /// The layers that merge or hide.
        needing_base: OrdSet<ConfigId>,
        /// The configs bound to each schema.
        bound: OrdMap<SchemaId, OrdSet<ConfigId>>,
        /// The usage of each project; projects without usage have no entry.
        usage: OrdMap<ProjectName, Usage>,
        /// The configs that follow each schema, by the revision of their last change. Each schema has a single set
        /// of `(revision, config)` pairs. A separate set per revision would waste memory, because even the smallest set
        /// allocates room for sixteen entries.
        followers_by_age: OrdMap<SchemaId, OrdSet<(Revision, ConfigId)>>,
        /// The stored receipts by their revision, the oldest first.
        answers_by_age: OrdMap<Revision, Digest>,
        /// The stored receipts by revision, for each project and for the platform.
        answers_by_project: OrdMap<Option<ProjectName>, OrdMap<Revision, Digest>>,
        /// As `answers_by_project`, with only the receipts of large transactions.
        large_answers: OrdMap<Option<ProjectName>, OrdMap<Revision, Digest>>,
    }
}

impl State {
    /// The values of the cluster as a whole.
    pub fn header(&self) -> &Header {
        &self.header
    }

    /// The revision of the last accepted command.
    pub fn revision(&self) -> Revision {
        self.header.revision
    }
}
