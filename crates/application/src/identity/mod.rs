//! Users: authentication, accounts, roles and the audit log.
//!
//! There is one service for each area, and each service declares the ports that it uses. The rights of a user are
//! stored in the identity database and copied into access tokens. When a user loses rights, [`Epochs`] raises the
//! user's epoch, a counter in the replicated state, so that every node refuses older tokens.

mod access_tokens;
mod account;
mod actions;
mod anonymous;
mod approvers;
mod audit;
mod audit_progress;
mod audit_resume;
mod audit_source;
mod audit_stream;
mod audit_trail;
mod build;
mod cache;
mod callers;
mod chain;
mod challenge;
mod changes;
mod created_keys;
mod durations;
mod emails;
mod entry_records;
mod epochs;
mod erased_account;
mod external;
mod factor_checks;
mod factors;
mod gap;
mod groups;
mod holders;
mod invitations;
mod issuer_rights;
mod key_uses;
mod leavers;
mod locks;
mod lost_changes;
mod manual_locks;
mod members;
mod network;
mod organisations;
mod page;
mod password;
mod password_reset;
mod pending_steps;
mod personal_data;
pub(crate) mod personal_values;
mod ports;
mod projector;
mod prune;
mod queue;
mod refusals;
mod restore_check;
mod rights;
mod role_checks;
mod roles;
mod rules;
mod security_keys;
mod sign_in;
mod sign_in_delays;
mod sign_in_guard;
mod throttle;
mod upkeep;
mod users;
mod views;

pub use crate::error::AuditStop;
pub use account::{Account, ChangePassword, Me, ResetPassword};
pub use actions::AuditAction;
pub use anonymous::AnonymousCaller;
pub use audit::{Audit, BulkRead, RefusedRequest};
pub use audit_resume::AuditResumption;
pub use audit_source::DATABASE_USE_MS;
pub use audit_stream::{AuditBatch, StreamStart};
pub use chain::{ChainVerification, next_head, verify_audit};
pub use created_keys::{CREATED_KEYS_MAX, CreatedKeys};
pub use emails::Emails;
pub use epochs::Epochs;
pub use external::{ExternalSignIn, FinishExternal, ProviderRedirect};
pub use factors::{Enrolment, Factors, RecoveryCodes};
pub use groups::{Groups, PutGroup};
pub(crate) use holders::RoleHolders;
pub use invitations::{CreateInvitation, CreatedInvitation, Invitations};
pub use key_uses::KeyUses;
pub use locks::UserLocks;
pub use lost_changes::{
    LostChangeReport, LostChangeWarning, RevocationStep, find_lost_changes, is_replaced_secret,
};
pub use members::{KeptLimits, Members, PutMember};
pub use organisations::{Organisations, PutOrganisation};
pub use page::UnversionedPage;
pub use personal_data::PersonalData;
pub use ports::IdentityPorts;
pub use projector::Projector;
pub use prune::{PruneCounts, Pruner};
pub use restore_check::{IdentityMismatch, compare_with_backup};
pub use roles::{PutRole, Roles};
pub use rules::{IdentityRules, RegistrationMode};
pub use security_keys::{AddedKey, FactorMethods};
pub use sign_in::{
    AnswerChallenge, AuthenticatedUser, Bootstrap, Challenge, FactorAnswer, KeyChallenge, Login,
    PendingLogin, Refresh, Register, SessionTokens, SignIn, SignInCode, SignInEmail, SignInResult,
};
pub use sign_in_delays::SignInDelays;
pub use upkeep::IdentityHost;
pub use users::{ChangedUser, CreateUser, PasswordReset, Users};

use std::sync::Arc;

/// Maximum number of users.
pub const USERS_MAX: u64 = 100_000;
/// Maximum number of custom roles.
pub const ROLES_MAX: u64 = 1000;
/// Maximum number of groups.
pub const GROUPS_MAX: u64 = 10_000;
/// Maximum depth of nested groups; the outermost group counts as 1.
pub const GROUP_DEPTH_MAX: u32 = 8;
/// Maximum number of organisations.
pub const ORGANISATIONS_MAX: u64 = 10_000;
/// Maximum number of role bindings per scope, and per user or group.
pub const BINDINGS_MAX: u64 = 10_000;
/// Maximum number of open invitations.
pub const INVITATIONS_MAX: u64 = 10_000;
/// Maximum number of pending sign-ins through providers.
pub const PENDING_MAX: u64 = 10_000;
/// Number of days for which the last use of an API key is stored.
pub const KEY_USE_RETENTION_DAYS: i64 = 400;
/// Maximum length of a stored user agent and device name, in bytes; longer ones are truncated.
pub const CLIENT_TEXT_BYTES_MAX: usize = 256;
/// Number of recovery codes of a user.
pub const RECOVERY_CODES: usize = 10;

/// All identity services, on the same ports.
#[derive(Clone, Debug)]
pub struct Identity {
    /// Sign-in, refresh, logout, registration and authentication of access tokens.
    pub sign_in: SignIn,
    /// Sign-in through identity providers.
    pub external: ExternalSignIn,
    /// Account self-service.
    pub account: Account,
    pub factors: Factors,
    /// Administration of users.
    pub users: Users,
    pub delays: SignInDelays,
    /// Invitations to register.
    pub invitations: Invitations,
    /// Role bindings.
    pub members: Members,
    pub roles: Roles,
    pub(crate) holders: Arc<RoleHolders>,
    pub groups: Groups,
    /// Organisations and the projects that they own.
    pub organisations: Organisations,
    /// The last uses of API keys.
    pub key_uses: KeyUses,
    /// The last uses of configs.
    pub config_uses: crate::last_use::ConfigUses,
    pub audit: Audit,
    /// The e-mail addresses of actors.
    pub emails: Emails,
    /// Writes an audit record for each change to the replicated state.
    pub projector: Projector,
    /// Raises the epochs of users whose rights changed.
    pub epochs: Epochs,
    /// Notices a database that is older than the cluster.
    pub locks: UserLocks,
    /// Prunes expired records.
    pub pruner: Pruner,
}
