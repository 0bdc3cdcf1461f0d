//! The things that give a user access, and what ending each of them means.

use crate::ports::identity::RoleScope;
use domain::{ChangeRequestId, Digest, GroupName, InstanceName, KeyRef, SessionId, WebhookId};
use secrecy::SecretString;

/// Something that gives a user access, or acts in the user's name.
#[derive(Clone, Debug)]
pub enum Holding {
    Account,
    Session(SessionId),
    Role(RoleScope),
    Group(GroupName),
    Invitation(Digest),
    /// A reset token, by the number of its audit record.
    PasswordReset(u64),
    ApiKey(KeyRef),
    JoinToken(KeyRef),
    /// A trust rule, with its name.
    TrustRule(KeyRef, String),
    Webhook(WebhookId),
    ChangeRequest(ChangeRequestId),
    Approval(ChangeRequestId),
}

#[derive(Clone, Debug)]
pub struct OffboardingItem {
    pub holding: Holding,
    /// A text by which a person recognises it.
    pub name: String,
    /// Why it counts as the user's, unless it is a part of the account.
    pub reason: Option<String>,
    /// The instances that a join token has enrolled.
    pub instances: Vec<InstanceName>,
    /// Whether it is handed over, instead of revoked.
    pub is_kept: bool,
    pub is_done: bool,
    /// Why its step has failed, or would be refused.
    pub obstacle: Option<String>,
    /// The new secret after a hand-over; returned only once.
    pub secret: Option<SecretString>,
}

impl Holding {
    /// Unique among the holdings of a user. For a credential, it is the resource of its hand-over in the audit.
    pub fn id(&self) -> String {
        match self {
            Self::Account => "account".to_owned(),
            Self::Session(id) => format!("session:{id}"),
            Self::Role(RoleScope::Platform) => "platform".to_owned(),
            Self::Role(RoleScope::Organisation(name)) => format!("organisation:{name}"),
            Self::Role(RoleScope::Project(name)) => format!("project:{name}"),
            Self::Group(name) => format!("group:{name}"),
            Self::Invitation(id) => format!("invitation:{id}"),
            Self::PasswordReset(number) => format!("reset:{number}"),
            Self::ApiKey(key) | Self::JoinToken(key) | Self::TrustRule(key, _) => key.to_string(),
            Self::Webhook(id) => id.path(),
            Self::ChangeRequest(id) => id.path(),
            Self::Approval(id) => format!("{}/approval", id.path()),
        }
    }

    /// The name in the API.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Account => "account",
            Self::Session(_) => "session",
            Self::Role(_) => "role",
            Self::Group(_) => "group",
            Self::Invitation(_) => "invitation",
            Self::PasswordReset(_) => "password_reset",
            Self::ApiKey(_) => "api_key",
            Self::JoinToken(_) => "join_token",
            Self::TrustRule(..) => "trust_rule",
            Self::Webhook(_) => "webhook",
            Self::ChangeRequest(_) => "change_request",
            Self::Approval(_) => "approval",
        }
    }

    pub fn can_hand_over(&self) -> bool {
        matches!(self, Self::ApiKey(_) | Self::JoinToken(_) | Self::TrustRule(..) | Self::Webhook(_))
    }
}

impl OffboardingItem {
    pub(super) fn new(holding: Holding, name: impl Into<String>) -> Self {
        let name = name.into();
        Self {
            holding,
            name,
            reason: None,
            instances: Vec::new(),
            is_kept: false,
            is_done: false,
            obstacle: None,
            secret: None,
        }
    }

    #[must_use]
    pub(super) fn because(self, reason: String) -> Self {
        Self { reason: Some(reason), ..self }
    }

    /// What its step stops or changes.
    pub fn effect(&self) -> &'static str {
        match self.holding {
            Holding::Account => "the user can no longer sign in",
            Holding::Session(_) => "the session ends",
            Holding::Role(_) => "the user loses the role",
            Holding::Group(_) => "the user leaves the group",
            Holding::Invitation(_) => "nobody can register with it",
            Holding::PasswordReset(_) => "the token stops working, if it is still unused",
            Holding::ApiKey(_) if self.is_kept => "programs are refused until they have the new secret",
            Holding::ApiKey(_) => "programs that use it are refused",
            Holding::JoinToken(_) if self.is_kept => "it enrols no more, and its instances keep their access",
            Holding::JoinToken(_) => "it enrols no more, and its instances lose their access",
            Holding::TrustRule(..) if self.is_kept => "it admits the same jobs; check who can run them",
            Holding::TrustRule(..) => "the jobs that it admits are refused",
            Holding::Webhook(_) if self.is_kept => "deliveries go on with a new secret; check who reads them",
            Holding::Webhook(_) => "deliveries stop",
            Holding::ChangeRequest(_) => "it is withdrawn, or its rollout is aborted",
            Holding::Approval(_) => "the request loses this approval",
        }
    }
}
