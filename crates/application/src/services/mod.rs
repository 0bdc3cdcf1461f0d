//! Builds all services, from the lowest layer up. Each gets the ports and the services that it uses, and no others.

mod side_effects;

pub use side_effects::TransferredLeadership;

use crate::api_keys::Access;
use crate::candidates::{CandidateEviction, Candidates};
use crate::checks::{ContractChecks, DocumentChecks};
use crate::cluster::Cluster;
use crate::cohorts::Cohorts;
use crate::commit::Committer;
use crate::configs::Configs;
use crate::contracts::Contracts;
use crate::debug::debug_by_name;
use crate::drop_in::DropInReads;
use crate::enrolment::{EnrolmentPorts, Enrolments};
use crate::error::Error;
use crate::exchange::MemberExchange;
use crate::fleet::{Fleet, FleetTable};
use crate::housekeeping::{Housekeeping, Purges};
use crate::identity::Identity;
use crate::jobs::Job;
use crate::key_rotation::{KeyRotationPorts, KeyRotations};
use crate::last_use::ConfigUses;
use crate::node_ports::Ports;
use crate::offboarding::Offboarding;
use crate::overview::{AccessReports, Overview};
use crate::plans::Plans;
use crate::ports::{Keyring, MetricSource, RootKeys};
use crate::projects::Projects;
use crate::replica::LocalReplica;
use crate::review::{Alerts, ChangeRequests, Policies};
use crate::rollouts::Rollouts;
use crate::schemas::Schemas;
use crate::secrets::{SecretKeys, SecretValues};
use crate::transactions::Transactions;
use crate::transfer::Transfer;
use crate::warnings::ProjectWarnings;
use crate::watch::Watches;
use crate::webhooks::{WebhookPorts, Webhooks};
use crate::write::Writer;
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
    pub rollouts: Box<Rollouts>,
    pub policies: Policies,
    pub secrets: Arc<SecretValues>,
    /// The root keys of secret values.
    pub secret_keys: Box<SecretKeys>,
    /// The keys of the members.
    pub key_rotations: Box<KeyRotations>,
    pub alerts: Alerts,
    pub warnings: Box<ProjectWarnings>,
    pub contracts: Box<Contracts>,
    /// The instances that report.
    pub fleet: Box<Fleet>,
    /// What this node tells the other members outside the replicated log.
    pub exchange: Arc<MemberExchange>,
    /// `None` without its [ports](OptionalPorts).
    pub enrolments: Option<Box<Enrolments>>,
    /// `None` without its [ports](OptionalPorts).
    pub webhooks: Option<Webhooks>,
    pub housekeeping: Housekeeping,
    /// The removal of deleted configs.
    pub purges: Purges,
    pub watches: Watches,
    /// Reads for clients of other systems.
    pub drop_in: Box<DropInReads>,
    /// Reads across the environments of a project.
    pub overview: Overview,
    /// Who may do what.
    pub access_reports: Box<AccessReports>,
    /// Exports and imports.
    pub transfer: Box<Transfer>,
    /// API keys and authentication.
    pub access: Access,
    /// The cluster and its members.
    pub cluster: Cluster,
    /// The services for users and sign-in; `None` on a node without an identity database.
    pub identity: Option<Box<Identity>>,
    eviction: CandidateEviction,
}

/// The ports that a node may lack. A use case that needs a missing one is refused.
#[derive(Clone, Default)]
pub struct OptionalPorts {
    /// The identity services. With them, the audit chain is pruned only as far as their audit log has it.
    pub identity: Option<Box<Identity>>,
    /// The keys of secret values.
    pub keyring: Option<Arc<dyn Keyring>>,
    /// The status and the rotation of the keyring's root keys.
    pub root_keys: Option<Arc<dyn RootKeys>>,
    /// The other keys of this node.
    pub keys: Option<KeyRotationPorts>,
    /// The servers that answer the metric checks of rollouts.
    pub metrics: Option<Arc<dyn MetricSource>>,
    pub webhooks: Option<WebhookPorts>,
    pub enrolment: Option<EnrolmentPorts>,
}

debug_by_name!(OptionalPorts);

impl Application {
    pub fn new(ports: &Ports, optional: OptionalPorts) -> Self {
        let OptionalPorts { identity, keyring, root_keys, keys, metrics, webhooks, enrolment } = optional;
        let engine = &ports.schemas;
        let clock = &ports.env.clock;
        let replica = LocalReplica::new(ports.state.clone(), ports.env.clone());
        let committer = Committer::new(replica.clone(), ports.consensus.clone());

        let audit = identity.as_ref().map(|identity| identity.audit.clone());
        let secrets = Arc::new(SecretValues::new(keyring.clone(), clock.clone(), audit));
        let uses = match &identity {
            Some(identity) => identity.config_uses.clone(),
            None => ConfigUses::new(replica.clone(), None),
        };
        let candidates = Arc::new(Candidates::new(clock.clone()));
        let fleet = Arc::new(FleetTable::new(ports.env.clone()));
        let exchange = Arc::new(MemberExchange::new(fleet.clone()));
        let cohorts = Cohorts {
            candidates: candidates.clone(),
            fleet: fleet.clone(),
            exchange: exchange.clone(),
            clock: clock.clone(),
        };

        let documents =
            DocumentChecks { replica: replica.clone(), engine: engine.clone(), secrets: secrets.clone() };
        let contracts = Arc::new(ContractChecks::new(engine.clone(), secrets.clone(), clock.clone()));
        let writer = Writer::new(
            committer.clone(),
            documents,
            contracts.clone(),
            cohorts.clone(),
            metrics.clone(),
            uses.clone(),
        );

        let schemas = Schemas::new(writer.clone(), engine.clone());
        let transactions = Transactions::new(writer.clone());
        let purges = Purges { replica: replica.clone(), writer: writer.clone() };
        let requests = ChangeRequests {
            replica: replica.clone(),
            committer: committer.clone(),
            writer: writer.clone(),
            cohorts: cohorts.clone(),
            engine: engine.clone(),
            schemas: schemas.clone(),
            transactions: transactions.clone(),
        };
        let policies = Policies {
            replica: replica.clone(),
            writer: writer.clone(),
            users: identity.as_ref().map(|identity| Arc::new(identity.emails.clone())),
        };
        let contracts = Contracts {
            replica: replica.clone(),
            committer: committer.clone(),
            writer: writer.clone(),
            checks: contracts,
            fleet: fleet.clone(),
            candidates: candidates.clone(),
            secrets: secrets.clone(),
        };
        Self {
            projects: Projects::new(writer.clone()),
            configs: Configs {
                replica: replica.clone(),
                writer: writer.clone(),
                secrets: secrets.clone(),
                candidates: candidates.clone(),
                uses: uses.clone(),
            },
            plans: Plans { replica: replica.clone(), writer: writer.clone(), engine: engine.clone() },
            changes: Box::new(requests.clone()),
            rollouts: Box::new(Rollouts {
                replica: replica.clone(),
                committer: committer.clone(),
                requests,
                cohorts,
                metrics,
            }),
            policies: policies.clone(),
            secret_keys: Box::new(SecretKeys {
                replica: replica.clone(),
                committer: committer.clone(),
                members: ports.cluster.clone(),
                keyring,
                roots: root_keys,
            }),
            key_rotations: Box::new(KeyRotations {
                replica: replica.clone(),
                members: ports.cluster.clone(),
                ports: keys,
            }),
            alerts: Alerts { replica: replica.clone(), committer: committer.clone() },
            warnings: Box::new(ProjectWarnings {
                replica: replica.clone(),
                committer: committer.clone(),
                key_uses: identity.as_ref().map(|identity| identity.key_uses.clone()),
                projector: identity.as_ref().map(|identity| identity.projector.clone()),
            }),
            contracts: Box::new(contracts.clone()),
            fleet: Box::new(Fleet {
                replica: replica.clone(),
                committer: committer.clone(),
                table: fleet.clone(),
                uses: uses.clone(),
            }),
            enrolments: enrolment.map(|ports| {
                Box::new(Enrolments { replica: replica.clone(), committer: committer.clone(), ports })
            }),
            webhooks: webhooks.map(|ports| Webhooks {
                secrets: secrets.clone(),
                users: identity.as_ref().map(|identity| Arc::new(identity.emails.clone())),
                replica: replica.clone(),
                committer: committer.clone(),
                ports,
            }),
            housekeeping: Housekeeping {
                replica: replica.clone(),
                committer: committer.clone(),
                purges: purges.clone(),
                audit_copy: identity.as_ref().map(|identity| Arc::new(identity.projector.clone()) as _),
            },
            watches: Watches {
                replica: replica.clone(),
                secrets: secrets.clone(),
                candidates: candidates.clone(),
                fleet: fleet.clone(),
                uses: uses.clone(),
                pages: Arc::default(),
                report_waits: Arc::default(),
            },
            eviction: CandidateEviction { replica: replica.clone(), candidates },
            drop_in: Box::new(DropInReads {
                replica: replica.clone(),
                secrets: secrets.clone(),
                fleet,
                uses: uses.clone(),
            }),
            overview: Overview { replica: replica.clone(), uses },
            access_reports: Box::new(AccessReports {
                replica: replica.clone(),
                holders: identity.as_ref().map(|identity| identity.holders.clone()),
            }),
            transfer: Box::new(Transfer::new(writer, secrets.clone(), engine.clone(), contracts, policies)),
            access: Access {
                replica: replica.clone(),
                committer: committer.clone(),
                mint: ports.keys.clone(),
            },
            cluster: Cluster {
                replica,
                committer,
                members: ports.cluster.clone(),
                membership: ports.membership.clone(),
                backups: ports.backups.clone(),
                exchange: exchange.clone(),
            },
            schemas,
            transactions,
            purges,
            secrets,
            exchange,
            identity,
        }
    }

    /// The jobs that need no setting and no optional port.
    pub fn jobs(&self) -> Vec<Box<dyn Job>> {
        vec![
            self.changes.job(),
            self.rollouts.job(),
            self.contracts.job(),
            self.fleet.job(),
            self.fleet.harm_job(),
            self.warnings.job(),
            Box::new(self.eviction.clone()),
        ]
    }

    /// The use cases of offboarding. Fails as [`Self::identity`] does.
    pub fn offboarding(&self) -> Result<Offboarding<'_>, Error> {
        Ok(Offboarding { identity: self.identity()?, access: &self.access, webhooks: self.webhooks.as_ref() })
    }

    /// The identity services. Fails with [`Error::IdentityUnavailable`] on a node without an identity
    /// database.
    pub fn identity(&self) -> Result<&Identity, Error> {
        self.identity.as_deref().ok_or(Error::IdentityUnavailable(None))
    }
}
