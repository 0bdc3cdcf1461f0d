//! Path parameters of users, groups, roles and organisations.

use super::path::{names, params, text};
use crate::problem::{Code, Problem};
use crate::subject::subject;
use application::ports::identity::Subject;
use axum::extract::FromRequestParts;
use domain::{Digest, GroupName, OrganisationName, ProjectName, ProviderName, RoleName, SessionId, UserId};
use http::request::Parts;

names! {
    /// A user.
    UserPath {
        user: UserId = UserId::parse,
    }

    /// A session of a user.
    UserSessionPath {
        user: UserId = UserId::parse,
        session: SessionId = SessionId::parse,
    }

    /// A session of the caller.
    SessionPath {
        session: SessionId = SessionId::parse,
    }

    /// An invitation.
    InvitationPath {
        invitation: Digest = invitation,
    }

    /// A security key of the caller.
    SecurityKeyPath {
        security_key: Digest = security_key,
    }

    /// A custom role.
    RolePath {
        role: RoleName = RoleName::parse,
    }

    /// A group.
    GroupPath {
        group: GroupName = GroupName::parse,
    }

    /// A user in a group.
    GroupUserPath {
        group: GroupName = GroupName::parse,
        user: UserId = UserId::parse,
    }

    /// An organisation.
    OrganisationPath {
        organisation: OrganisationName = OrganisationName::parse,
    }

    /// A project of an organisation.
    OrganisationProjectPath {
        organisation: OrganisationName = OrganisationName::parse,
        project: ProjectName = ProjectName::parse,
    }

    /// A subject with a role in an organisation.
    OrganisationMemberPath {
        organisation: OrganisationName = OrganisationName::parse,
        subject: Subject = subject,
    }

    /// A subject with a role in a project.
    ProjectMemberPath {
        project: ProjectName = ProjectName::parse,
        subject: Subject = subject,
    }

    /// A subject with a role on the platform.
    PlatformMemberPath {
        subject: Subject = subject,
    }

    /// An identity provider.
    ProviderPath {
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
