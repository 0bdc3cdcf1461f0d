//! The use cases of Guardian, and the ports through which they access the outside world.
//!
//! One service for each area, one method for each use case: authorise, decide, commit, respond. Nothing here
//! knows how requests arrive, where state is stored, or how nodes communicate.

mod api_keys;
pub mod backups;
mod cluster;
mod commit;
mod configs;
mod contracts;
mod debug;
pub mod drop_in;
pub mod enrolment;
mod error;
pub mod fleet;
mod housekeeping;
pub mod identity;
pub mod jobs;
mod layers;
pub mod overview;
pub mod ports;
mod project_cache;
mod projects;
mod request;
mod review;
mod rollouts;
mod schemas;
mod secrets;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
mod transactions;
mod transfer;
mod watch;
mod webhooks;

pub use api_keys::{Access, CreateApiKey, CreatedApiKey};
pub use backups::check::{BackupCheck, BackupSchemas};
pub use cluster::{AddedMember, Cluster, UpdateMember};
pub use commit::change_result::{ChangeResult, CommitMode};
pub use commit::effects::Effect;
pub use configs::difference::{ComparedDocument, Difference, Versions, difference, difference_between};
pub use configs::document::{DocumentFault, compact};
pub use configs::history::LIST_CONTENT_BYTES_MAX;
pub use configs::key_filter::KeyFilter;
pub use configs::list_request::{ConfigList, Moment};
pub use configs::{
    CompareEnvironments, ComparedConfig, Configs, DeleteConfig, DifferingConfigs, DivergedConfig,
    PATCH_OPERATIONS_MAX, Patch, PatchConfig, PutConfig, Rollback, WrittenConfig,
};
pub use contracts::service::Contracts;
pub use domain::{EffectAction, ResourceKind};
pub use error::Error;
pub use error::failures::{
    BrokenDocuments, ContractViolation, DocumentFailure, PromotionConflict, PromotionConflicts, StepFailure,
};
pub use error::identity_limits::{IdentityLimit, UniqueField};
pub use housekeeping::purge::{PurgeReport, PurgeSelection, Purges};
pub use housekeeping::{AuditCopy, Housekeeping};
pub use identity::side_effects::TransferredLeadership;
pub use layers::{ConfigTag, EffectiveChange, LayerRef, ResolvedConfig};
pub use ports::Overload;
pub use project_cache::ProjectCache;
pub use projects::{
    BaseChange, ChangeProject, ChangedProject, CreateEnvironment, ProjectDetail, Projects, UpdateEnvironment,
};
pub use request::at_revision::AtRevision;
pub use request::context::{Origin, RequestContext};
pub use request::env::Env;
pub use request::instance::{EnrolledCaller, InstanceIdentity};
pub use request::paging::{Page, PageRequest};
pub use request::route::ChangeRoute;
pub use review::{
    Alerts, ChangeDetail, ChangeFilter, ChangeOffer, ChangeRequests, ChangeStates, ChangeSummary, Policies,
    ProposedChange,
};
pub use rollouts::judge::RolloutPhase;
pub use rollouts::progress::RolloutProgress;
pub use schemas::followers::{FAILURES_LISTED_MAX, PLAN_FAILURES_LISTED_MAX, PLAN_VIOLATIONS_MAX};
pub use schemas::{CreateSchema, FailuresPage, SchemaDetail, Schemas, UpdateSchema, UpdatedSchema};
pub use secrets::error::SecretError;
pub use secrets::keys::{KeyStatus, MemberKeys, RootKeyRotation, SecretKeys};
pub use secrets::{SecretCounts, SecretValues};
pub use transactions::plans::{CheckedPlan, PLAN_STEPS_MAX, PlanRefusal, PlanStep, Plans};
pub use transactions::{
    BindConfigs, Portion, Promote, PromotionStrategy, RestoreEnvironment, Step, StepKind, StepResult,
    Transact, TransactionResult, Transactions,
};
pub use transfer::{
    ConfigRecord, Counts, EnvironmentRecord, Export, ExportHeader, ExportLine, ExportRecord,
    IMPORT_PLANNED_BYTES_MAX, IMPORT_RETAINED_MAX, IMPORT_SCHEMA_VERSIONS_MAX, IMPORT_WINDOW_BYTES_MAX,
    Import, ImportFailure, ImportMode, ImportReport, ImportRequest, SchemaRecord, Totals, Transfer,
};
pub use watch::{ActiveWatch, OpenWatch, WatchPart, Watches};
pub use webhooks::{ChangedWebhook, UpdateWebhook, WebhookPorts, Webhooks};

pub(crate) use crate::commit::core::Core;
pub(crate) use request::yield_now::yield_now;

use identity::Identity;
use ports::{BackupSource, ClusterView, Consensus, KeyMint, Membership, SchemaEngine, StateReader};
use std::sync::Arc;

/// All services. They share one set of [`Ports`].
#[derive(Clone, Debug)]
pub struct Application {
    /// Projects and environments.
    pub projects: Projects,
    pub schemas: Schemas,
    /// Configs and their history.
    pub configs: Configs,
    /// Transactions: several changes as one revision.
    pub transactions: Transactions,
    /// Checks of several changes that depend on each other.
    pub plans: Plans,
    pub changes: Box<ChangeRequests>,
    pub policies: Policies,
    pub secrets: Box<SecretValues>,
    /// The root keys of secret values.
    pub secret_keys: Box<SecretKeys>,
    pub alerts: Alerts,
    pub contracts: Box<Contracts>,
    /// The instances that report.
    pub fleet: Box<fleet::Fleet>,
    /// `None` until [`Self::with_enrolments`] is called.
    pub enrolments: Option<Box<enrolment::Enrolments>>,
    /// `None` until [`Self::with_webhooks`] is called.
    pub webhooks: Option<Webhooks>,
    pub housekeeping: Housekeeping,
    /// The removal of deleted configs.
    pub purges: Purges,
    pub watches: Watches,
    /// Reads for clients of other systems.
    pub drop_in: Box<drop_in::DropInReads>,
    /// Reads across the environments of a project.
    pub overview: overview::Overview,
    /// Exports and imports.
    pub transfer: Box<Transfer>,
    /// API keys and authentication.
    pub access: Access,
    /// The cluster and its members.
    pub cluster: Cluster,
    /// The services for users and sign-in; `None` on a node without an identity database.
    pub identity: Option<Box<Identity>>,
}

/// The interfaces (ports) through which the services access the outside world.
#[derive(Clone)]
pub struct Ports {
    /// Commits commands.
    pub consensus: Arc<dyn Consensus>,
    /// Reads state.
    pub state: Arc<dyn StateReader>,
    /// Compiles schemas and checks documents.
    pub schemas: Arc<dyn SchemaEngine>,
    /// Generates and parses secrets of API keys.
    pub keys: Arc<dyn KeyMint>,
    /// Reads the status of the cluster.
    pub cluster: Arc<dyn ClusterView>,
    /// Changes the membership.
    pub membership: Arc<dyn Membership>,
    /// Makes backups.
    pub backups: Arc<dyn BackupSource>,
    /// Clock and ids.
    pub env: Env,
}

impl std::fmt::Debug for Ports {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Ports").finish_non_exhaustive()
    }
}

impl Core {
    fn new(ports: &Ports) -> Self {
        Self {
            consensus: ports.consensus.clone(),
            state: ports.state.clone(),
            env: ports.env.clone(),
            merged: Arc::default(),
            write_queues: Arc::default(),
            fleet: Arc::new(fleet::FleetTable::new(ports.env.clone())),
            checks: Arc::new(commit::checks::ReaderChecks::new(ports.schemas.clone())),
            secrets: Arc::default(),
            is_trial: false,
        }
    }
}

impl Application {
    /// Builds all services on the given ports.
    pub fn new(ports: &Ports) -> Self {
        let core = Core::new(ports);
        let engine = &ports.schemas;
        let (projects, schemas) =
            (Projects::new(core.clone(), engine.clone()), Schemas::new(core.clone(), engine.clone()));
        let configs = Configs::new(core.clone(), engine.clone());
        let transactions = Transactions::new(core.clone(), configs.clone(), engine.clone());
        Self {
            plans: Plans::new(core.clone(), engine.clone()),
            purges: Purges::new(core.clone()),
            changes: Box::new(ChangeRequests::new(core.clone(), engine.clone(), transactions.clone())),
            policies: Policies { core: core.clone(), users: None },
            alerts: Alerts { core: core.clone() },
            webhooks: None,
            secrets: Box::new(SecretValues { core: core.clone() }),
            secret_keys: Box::new(SecretKeys {
                core: core.clone(),
                members: ports.cluster.clone(),
                roots: None,
            }),
            contracts: Box::new(Contracts { core: core.clone() }),
            fleet: Box::new(fleet::Fleet::new(core.clone())),
            enrolments: None,
            housekeeping: Housekeeping::new(core.clone()),
            watches: Watches::new(core.clone()),
            drop_in: Box::new(drop_in::DropInReads::new(core.clone())),
            overview: overview::Overview::new(core.clone()),
            transfer: Box::new(Transfer::new(
                core.clone(),
                projects.clone(),
                transactions.clone(),
                engine.clone(),
            )),
            projects,
            schemas,
            configs,
            transactions,
            access: Access::new(core.clone(), ports.keys.clone()),
            cluster: Cluster::new(
                core,
                ports.cluster.clone(),
                ports.membership.clone(),
                ports.backups.clone(),
            ),
            identity: None,
        }
    }

    /// Adds the identity services. The audit chain is then pruned only as far as their audit log has it.
    #[must_use]
    pub fn with_identity(self, identity: Box<Identity>) -> Self {
        self.core().secrets.reveals.audit.get_or_init(|| identity.audit.clone());
        let housekeeping = self.housekeeping.with_audit_copy(Arc::new(identity.projector.clone()));
        let policies = Policies { users: Some(Arc::new(identity.emails.clone())), ..self.policies };
        Self { housekeeping, policies, identity: Some(identity), ..self }
    }

    /// Adds the servers that answer the metric checks of rollouts. Only the first call counts.
    #[must_use]
    pub fn with_metrics(self, source: Arc<dyn ports::MetricSource>) -> Self {
        self.core().checks.metrics.get_or_init(|| source);
        self
    }

    /// Adds the keys of secret values. Only the first call counts.
    #[must_use]
    pub fn with_keyring(self, keyring: Arc<dyn ports::Keyring>) -> Self {
        self.core().secrets.keyring.get_or_init(|| keyring);
        self
    }

    pub(crate) fn core(&self) -> &Core {
        &self.alerts.core
    }

    /// Adds the status and the rotation of the keyring's root keys.
    #[must_use]
    pub fn with_root_keys(mut self, roots: Arc<dyn ports::RootKeys>) -> Self {
        self.secret_keys.roots = Some(roots);
        self
    }

    /// Adds the webhooks.
    #[must_use]
    pub fn with_webhooks(self, ports: WebhookPorts) -> Self {
        Self { webhooks: Some(Webhooks { core: self.alerts.core.clone(), ports }), ..self }
    }

    /// The identity services. Fails with [`Error::IdentityUnavailable`] on a node without an identity
    /// database.
    pub fn identity(&self) -> Result<&Identity, Error> {
        self.identity.as_deref().ok_or(Error::IdentityUnavailable(None))
    }
}
