//! Builds the identity services on their ports.

use super::access_tokens::AccessTokenIssuer;
use super::audit_progress::AuditProgress;
use super::audit_source::AuditSource;
use super::audit_trail::AuditTrail;
use super::callers::Callers;
use super::challenge::Challenges;
use super::changes::Changes;
use super::external::{GroupMirror, ProviderClient};
use super::factor_checks::FactorChecks;
use super::gap::AuditGaps;
use super::issuer_rights::{IssuerRights, Registrations};
use super::password::{Passwords, Reauthentication};
use super::password_reset::PasswordResets;
use super::pending_steps::PendingSteps;
use super::personal_values::PersonalValues;
use super::projector::StoppedAudit;
use super::rights::Rights;
use super::role_checks::RoleChecks;
use super::sign_in::{SessionIssuer, SignInSteps};
use super::sign_in_guard::SignInGuard;
use super::throttle::Throttling;
use super::{
    Account, Audit, Emails, Epochs, ExternalSignIn, Factors, Groups, Identity, IdentityPorts, IdentityRules,
    Invitations, KeyUses, Members, Organisations, Projector, Pruner, RoleHolders, Roles, SignIn,
    SignInDelays, UserLocks, Users,
};
use crate::commit::Committer;
use crate::last_use::ConfigUses;
use crate::node_ports::Ports;
use crate::replica::LocalReplica;
use parking_lot::Mutex;
use std::sync::Arc;

/// The parts that several services use.
struct Parts {
    replica: LocalReplica,
    committer: Committer,
    ports: IdentityPorts,
    rules: Arc<IdentityRules>,
    callers: Callers,
    guard: SignInGuard,
    changes: Changes,
    stopped_audit: Arc<Mutex<Option<StoppedAudit>>>,
}

impl Parts {
    fn new(node: &Ports, ports: IdentityPorts, rules: IdentityRules) -> Self {
        let replica = LocalReplica::new(node.state.clone(), node.env.clone());
        let committer = Committer::new(replica.clone(), node.consensus.clone());
        let audit = AuditTrail {
            env: replica.env.clone(),
            log: ports.audit.clone(),
            observer: ports.observer.clone(),
            queue: Arc::default(),
            personal: Arc::new(PersonalValues::new(ports.audit.clone(), ports.opaque.clone())),
        };

        let locks = UserLocks {
            replica: replica.clone(),
            store: ports.locks.clone(),
            audit: audit.clone(),
            seen: Arc::default(),
        };
        let progress = AuditProgress { log: ports.audit.clone(), reached: Arc::default() };
        let rights = Rights { roles: ports.roles.clone(), factors: ports.factors.clone(), progress, locks };
        let callers = Callers {
            committer: committer.clone(),
            replica: replica.clone(),
            users: ports.users.clone(),
            sessions: ports.sessions.clone(),
            rights,
        };

        let throttling = Throttling {
            env: replica.env.clone(),
            store: ports.throttle.clone(),
            sessions: ports.sessions.clone(),
            observer: ports.observer.clone(),
            suspicious_failures: rules.suspicious_failures,
        };
        let epochs = Epochs::new(
            replica.clone(),
            committer.clone(),
            ports.outbox.clone(),
            callers.rights.clone(),
            ports.observer.clone(),
        );
        let guard = SignInGuard { throttling, audit: audit.clone() };
        let changes = Changes { epochs, audit };

        Self {
            replica,
            committer,
            ports,
            rules: Arc::new(rules),
            callers,
            guard,
            changes,
            stopped_audit: Arc::default(),
        }
    }

    fn role_checks(&self) -> RoleChecks {
        RoleChecks { callers: self.callers.clone(), roles: self.ports.roles.clone() }
    }

    fn issuers(&self) -> IssuerRights {
        IssuerRights { callers: self.callers.clone(), roles: self.role_checks() }
    }

    fn projector(&self) -> Projector {
        Projector {
            replica: self.replica.clone(),
            source: AuditSource { replica: self.replica.clone(), log: self.ports.audit.clone() },
            stopped: self.stopped_audit.clone(),
            progress: self.callers.rights.progress.clone(),
            gaps: AuditGaps {
                env: self.replica.env.clone(),
                roles: self.ports.roles.clone(),
                organisations: self.ports.organisations.clone(),
                observer: self.ports.observer.clone(),
            },
            organisations: self.ports.organisations.clone(),
            epochs: self.changes.epochs.clone(),
        }
    }

    fn passwords(&self) -> Passwords {
        Passwords {
            env: self.replica.env.clone(),
            users: self.ports.users.clone(),
            hasher: self.ports.passwords.clone(),
            blocklist: self.ports.password_rules.clone(),
            rules: self.rules.clone(),
        }
    }

    fn reauthentication(&self) -> Reauthentication {
        Reauthentication { passwords: self.passwords(), guard: self.guard.clone() }
    }

    fn resets(&self) -> PasswordResets {
        PasswordResets {
            env: self.replica.env.clone(),
            sealer: self.ports.sealer.clone(),
            users: self.ports.users.clone(),
            issuers: self.issuers(),
        }
    }

    fn registrations(&self) -> Registrations {
        Registrations {
            admissions: self.ports.admissions.clone(),
            issuers: self.issuers(),
            epochs: self.changes.epochs.clone(),
            mode: self.rules.registration,
        }
    }

    fn factor_checks(&self) -> FactorChecks {
        FactorChecks {
            env: self.replica.env.clone(),
            factors: self.ports.factors.clone(),
            keys: self.ports.security_keys.clone(),
            relying_party: self.ports.relying_party.clone(),
            pending: PendingSteps { env: self.replica.env.clone(), store: self.ports.pending_steps.clone() },
            totp: self.ports.totp.clone(),
            opaque: self.ports.opaque.clone(),
        }
    }

    fn steps(&self) -> SignInSteps {
        let tokens = AccessTokenIssuer {
            replica: self.replica.clone(),
            access: self.ports.access.clone(),
            rights: self.callers.rights.clone(),
            cache: Arc::default(),
            address_book: self.changes.audit.personal.clone(),
            rules: self.rules.clone(),
        };
        let challenges = Challenges {
            env: self.replica.env.clone(),
            sealer: self.ports.sealer.clone(),
            users: self.ports.users.clone(),
            factors: self.ports.factors.clone(),
        };
        let sessions = SessionIssuer {
            store: self.ports.sessions.clone(),
            opaque: self.ports.opaque.clone(),
            tokens,
            guard: self.guard.clone(),
            epochs: self.changes.epochs.clone(),
            rules: self.rules.clone(),
        };
        SignInSteps { challenges, factors: self.factor_checks(), sessions }
    }

    fn sign_in(&self, steps: SignInSteps) -> SignIn {
        SignIn {
            callers: self.callers.clone(),
            passwords: self.passwords(),
            steps,
            registrations: self.registrations(),
            guard: self.guard.clone(),
            bootstrap: self.rules.bootstrap,
        }
    }

    fn external(&self, steps: SignInSteps) -> ExternalSignIn {
        let client = ProviderClient {
            env: self.replica.env.clone(),
            providers: self.ports.providers.clone(),
            external: self.ports.external.clone(),
            opaque: self.ports.opaque.clone(),
        };
        let mirror = GroupMirror {
            groups: self.ports.groups.clone(),
            epochs: self.changes.epochs.clone(),
            audit: self.changes.audit.clone(),
        };
        ExternalSignIn {
            client,
            users: self.ports.users.clone(),
            mirror,
            registrations: self.registrations(),
            steps,
            guard: self.guard.clone(),
        }
    }

    fn account(&self) -> Account {
        Account {
            callers: self.callers.clone(),
            sessions: self.ports.sessions.clone(),
            factors: self.ports.factors.clone(),
            reauthentication: self.reauthentication(),
            resets: self.resets(),
            changes: self.changes.clone(),
        }
    }

    fn users(&self) -> Users {
        Users {
            callers: self.callers.clone(),
            store: self.ports.users.clone(),
            sessions: self.ports.sessions.clone(),
            passwords: self.passwords(),
            resets: self.resets(),
            changes: self.changes.clone(),
        }
    }

    fn invitations(&self) -> Invitations {
        Invitations {
            checks: self.role_checks(),
            admissions: self.ports.admissions.clone(),
            opaque: self.ports.opaque.clone(),
            projector: self.projector(),
            audit: self.changes.audit.clone(),
            rules: self.rules.clone(),
        }
    }

    fn organisations(&self) -> Organisations {
        Organisations {
            checks: self.role_checks(),
            store: self.ports.organisations.clone(),
            projector: self.projector(),
            changes: self.changes.clone(),
        }
    }

    fn pruner(&self) -> Pruner {
        Pruner {
            committer: self.committer.clone(),
            replica: self.replica.clone(),
            sessions: self.ports.sessions.clone(),
            throttle: self.ports.throttle.clone(),
            key_uses: self.ports.key_uses.clone(),
            config_uses: self.ports.config_uses.clone(),
            audit: self.ports.audit.clone(),
            audit_retention: self.rules.audit_retention,
        }
    }
}

impl Identity {
    /// Builds all services on the given ports.
    pub fn new(node: &Ports, ports: IdentityPorts, rules: IdentityRules) -> Box<Self> {
        let build = Parts::new(node, ports, rules);
        let steps = build.steps();
        let callers = &build.callers;
        let changes = &build.changes;
        let emails = Emails { callers: callers.clone(), emails: build.ports.emails.clone() };

        Box::new(Self {
            sign_in: build.sign_in(steps.clone()),
            external: build.external(steps),
            account: build.account(),
            factors: Factors {
                callers: callers.clone(),
                checks: build.factor_checks(),
                reauthentication: build.reauthentication(),
                changes: changes.clone(),
            },
            users: build.users(),
            delays: SignInDelays { callers: callers.clone(), guard: build.guard.clone() },
            holders: Arc::new(RoleHolders { callers: callers.clone(), store: build.ports.holders.clone() }),
            invitations: build.invitations(),
            members: Members {
                checks: build.role_checks(),
                projector: build.projector(),
                changes: changes.clone(),
            },
            roles: Roles {
                callers: callers.clone(),
                store: build.ports.roles.clone(),
                changes: changes.clone(),
            },
            groups: Groups {
                callers: callers.clone(),
                store: build.ports.groups.clone(),
                changes: changes.clone(),
            },
            organisations: build.organisations(),
            key_uses: KeyUses::new(build.replica.env.clone(), build.ports.key_uses.clone()),
            config_uses: ConfigUses::new(build.replica.clone(), Some(build.ports.config_uses.clone())),
            audit: Audit {
                callers: callers.clone(),
                trail: changes.audit.clone(),
                projector: Arc::new(build.projector()),
                refusals: Arc::default(),
                emails: Arc::new(emails.clone()),
            },
            emails,
            projector: build.projector(),
            epochs: changes.epochs.clone(),
            locks: callers.rights.locks.clone(),
            pruner: build.pruner(),
        })
    }
}
