//! The audited actions that are not changes to the replicated state.

use crate::ports::identity::ActionName;

/// Declares the actions, sorted by their string form.
macro_rules! audit_actions {
    ($($name:ident = $text:literal,)*) => {
        /// An action that is not a change to the replicated state. For those changes, see [`domain::ChangeAction`].
        #[derive(Clone, Copy, Debug, Eq, PartialEq)]
        #[expect(missing_docs, reason = "the string form of each action documents it")]
        pub enum AuditAction {
            $($name,)*
        }

        impl AuditAction {
            /// The stable string form of the action.
            pub const fn as_str(self) -> &'static str {
                match self {
                    $(Self::$name => $text,)*
                }
            }
        }
    };
}

audit_actions! {
    ApiKeyUse = "api_key.use",
    AuditExport = "audit.export",
    AuditGap = "audit.gap",
    AuditRead = "audit.read",
    AuditResume = "audit.resume",
    AuthBootstrap = "auth.bootstrap",
    AuthCode = "auth.code",
    AuthExternal = "auth.external",
    AuthLogin = "auth.login",
    AuthLogout = "auth.logout",
    AuthRefresh = "auth.refresh",
    AuthRegister = "auth.register",
    AuthReset = "auth.reset",
    AuthSecondFactor = "auth.second_factor",
    ClusterBackup = "cluster.backup",
    DatabaseOlder = "database.older",
    EnvironmentExport = "environment.export",
    FactorBegin = "factor.begin",
    FactorConfirm = "factor.confirm",
    FactorKeyAdd = "factor.key_add",
    FactorKeyRemove = "factor.key_remove",
    FactorRecovery = "factor.recovery",
    FactorRemove = "factor.remove",
    GroupAdd = "group.add",
    GroupDelete = "group.delete",
    GroupMirror = "group.mirror",
    GroupPut = "group.put",
    GroupRemove = "group.remove",
    MemberLead = "member.lead",
    MemberLog = "member.log",
    OrganisationDelete = "organisation.delete",
    OrganisationOwn = "organisation.own",
    OrganisationPut = "organisation.put",
    ProjectExport = "project.export",
    RequestRefused = "request.refused",
    RoleBind = "role.bind",
    RoleDelete = "role.delete",
    RolePut = "role.put",
    RoleUnbind = "role.unbind",
    SecretReveal = "secret.reveal",
    SecuritySuspicious = "security.suspicious",
    SecurityUndelivered = "security.undelivered",
    SessionEnd = "session.end",
    SessionEndAll = "session.end_all",
    UserChange = "user.change",
    UserConfirm = "user.confirm",
    UserCreate = "user.create",
    UserDeactivate = "user.deactivate",
    UserErase = "user.erase",
    UserExport = "user.export",
    UserInvite = "user.invite",
    UserKeys = "user.keys",
    UserLiftDelay = "user.lift_delay",
    UserLock = "user.lock",
    UserOffboard = "user.offboard",
    UserPassword = "user.password",
    UserResetPassword = "user.reset_password",
    UserUninvite = "user.uninvite",
}

impl From<AuditAction> for ActionName {
    fn from(action: AuditAction) -> Self {
        Self::stored(action.as_str())
    }
}
