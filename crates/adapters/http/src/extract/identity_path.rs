//! Path parameters of users, groups, roles and organisations.

use super::path::{ProjectNameParam, name_params, names, params, text};
use crate::problem::{Code, Problem};
use crate::subject::{GROUP, subject};
use application::ports::identity::Subject;
use axum::extract::FromRequestParts;
use domain::{Digest, GroupName, OrganisationName, ProjectName, ProviderName, RoleName, SessionId, UserId};
use http::request::Parts;
use utoipa::IntoParams;

/// The pattern of a user id or a prefixed group name. Ids and names allow the same characters.
fn subject_pattern() -> String {
    format!("^({GROUP})?{}", GroupName::PATTERN.trim_start_matches('^'))
}

name_params! {
    GroupNameParam: GroupName::PATTERN, GroupName::BYTES_MAX;
    OrganisationNameParam: OrganisationName::PATTERN, OrganisationName::BYTES_MAX;
    ProviderNameParam: ProviderName::PATTERN, ProviderName::BYTES_MAX;
    RoleNameParam: RoleName::PATTERN, RoleName::BYTES_MAX;
    SessionIdParam: SessionId::PATTERN, SessionId::BYTES_MAX;
    SubjectParam: subject_pattern(), GROUP.len() + GroupName::BYTES_MAX;
    UserIdParam: UserId::PATTERN, UserId::BYTES_MAX;
}

names! {
    /// A user.
    UserPath {
        /// The user's id.
        #[param(value_type = UserIdParam, inline)]
        user: UserId = UserId::parse,
    }
}

names! {
    /// A session of a user.
    UserSessionPath {
        /// The user's id.
        #[param(value_type = UserIdParam, inline)]
        user: UserId = UserId::parse,
        /// The session's id.
        #[param(value_type = SessionIdParam, inline)]
        session: SessionId = SessionId::parse,
    }
}

names! {
    /// A session of the caller.
    SessionPath {
        /// The session's id.
        #[param(value_type = SessionIdParam, inline)]
        session: SessionId = SessionId::parse,
    }
}

names! {
    /// An invitation.
    InvitationPath {
        /// The invitation's id.
        #[param(value_type = String, max_length = 64, pattern = "^[0-9a-f]{64}$")]
        invitation: Digest = invitation,
    }
}

names! {
    /// A security key of the caller.
    SecurityKeyPath {
        /// The key's id.
        #[param(value_type = String, max_length = 64, pattern = "^[0-9a-f]{64}$")]
        security_key: Digest = security_key,
    }
}

names! {
    /// A custom role.
    RolePath {
        /// The role's name.
        #[param(value_type = RoleNameParam, inline, example = "release-manager")]
        role: RoleName = RoleName::parse,
    }
}

names! {
    /// A group.
    GroupPath {
        /// The group's name.
        #[param(value_type = GroupNameParam, inline, example = "on-call")]
        group: GroupName = GroupName::parse,
    }
}

names! {
    /// A user in a group.
    GroupUserPath {
        /// The group's name.
        #[param(value_type = GroupNameParam, inline, example = "on-call")]
        group: GroupName = GroupName::parse,
        /// The user's id.
        #[param(value_type = UserIdParam, inline)]
        user: UserId = UserId::parse,
    }
}

names! {
    /// An organisation.
    OrganisationPath {
        /// The organisation's name.
        #[param(value_type = OrganisationNameParam, inline, example = "acme")]
        organisation: OrganisationName = OrganisationName::parse,
    }
}

names! {
    /// A project of an organisation.
    OrganisationProjectPath {
        /// The organisation's name.
        #[param(value_type = OrganisationNameParam, inline, example = "acme")]
        organisation: OrganisationName = OrganisationName::parse,
        /// The project's name.
        #[param(value_type = ProjectNameParam, inline, example = "demo")]
        project: ProjectName = ProjectName::parse,
    }
}

names! {
    /// A subject with a role in an organisation.
    OrganisationMemberPath {
        /// The organisation's name.
        #[param(value_type = OrganisationNameParam, inline, example = "acme")]
        organisation: OrganisationName = OrganisationName::parse,
        /// A user id, or `group:` followed by a group name.
        #[param(value_type = SubjectParam, inline)]
        subject: Subject = subject,
    }
}

names! {
    /// A subject with a role in a project.
    ProjectMemberPath {
        /// The project's name.
        #[param(value_type = ProjectNameParam, inline, example = "demo")]
        project: ProjectName = ProjectName::parse,
        /// A user id, or `group:` followed by a group name.
        #[param(value_type = SubjectParam, inline)]
        subject: Subject = subject,
    }
}

names! {
    /// A subject with a role on the platform.
    PlatformMemberPath {
        /// A user id, or `group:` followed by a group name.
        #[param(value_type = SubjectParam, inline)]
        subject: Subject = subject,
    }
}

names! {
    /// An identity provider.
    ProviderPath {
        /// The provider's name.
        #[param(value_type = ProviderNameParam, inline, example = "corporate")]
        provider: ProviderName = provider,
    }
}

fn provider(text: &str) -> Result<ProviderName, Problem> {
    ProviderName::parse(text)
        .map_err(|_| Problem::new(Code::ProviderNotFound, "there is no such identity provider"))
}

fn invitation(text: &str) -> Result<Digest, Problem> {
    digest(text, "invitation", "an invitation")
}

fn security_key(text: &str) -> Result<Digest, Problem> {
    digest(text, "security_key", "a security key")
}

fn digest(text: &str, field: &str, owner: &str) -> Result<Digest, Problem> {
    Digest::parse(text).ok_or_else(|| {
        Problem::new(Code::InvalidName, format!("the id of {owner} has 64 hexadecimal digits"))
            .with("field", field)
            .with("pattern", "^[0-9a-f]{64}$")
    })
}
