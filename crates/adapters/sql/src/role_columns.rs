//! Converts subjects, scopes and actors to and from columns. A subject or a scope takes two columns (kind and name),
//! and an actor takes one. Also checks that roles and organisations exist.

use crate::connection::PooledConnection;
use crate::error::SqlError;
use crate::row::SqlRow;
use crate::statement::values;
use application::ResourceKind;
use application::ports::identity::{IdentityError, RoleScope, Subject};
use domain::{
    Actor, ApiKeyId, BuiltInRole, GroupName, KeyRef, OrganisationName, ProjectName, RoleName, UserId,
};

/// The kind and the name of a subject.
pub(crate) fn subject_columns(subject: &Subject) -> (&'static str, &str) {
    match subject {
        Subject::User(user) => ("user", user.as_str()),
        Subject::Group(group) => ("group", group.as_str()),
    }
}

/// Reads a subject.
pub(crate) fn subject(row: &SqlRow) -> Result<Subject, SqlError> {
    match row.text("subject_kind")?.as_str() {
        "user" => row.parsed("subject", UserId::parse).map(Subject::User),
        "group" => row.parsed("subject", GroupName::parse).map(Subject::Group),
        _ => Err(SqlError::corrupt("subject_kind")),
    }
}

/// The kind and the name of a scope; the name of the platform is empty.
pub(crate) fn scope_columns(scope: &RoleScope) -> (&'static str, &str) {
    match scope {
        RoleScope::Platform => ("platform", ""),
        RoleScope::Organisation(name) => ("organisation", name.as_str()),
        RoleScope::Project(name) => ("project", name.as_str()),
    }
}

/// Reads a scope; `None` for the empty kind.
pub(crate) fn read_scope(row: &SqlRow) -> Result<Option<RoleScope>, SqlError> {
    match row.text("scope_kind")?.as_str() {
        "" => Ok(None),
        "platform" => Ok(Some(RoleScope::Platform)),
        "organisation" => {
            row.parsed("scope", OrganisationName::parse).map(|name| Some(RoleScope::Organisation(name)))
        }
        "project" => row.parsed("scope", ProjectName::parse).map(|name| Some(RoleScope::Project(name))),
        _ => Err(SqlError::corrupt("scope_kind")),
    }
}

/// An actor as text. Unlike the `Display` text of [`Actor`], it contains the project of an API key.
pub(crate) fn actor_column(actor: &Actor) -> String {
    match actor {
        Actor::ApiKey(KeyRef { project: Some(project), id }) => format!("api-key:{project}/{id}"),
        Actor::System | Actor::ApiKey(_) | Actor::User(_) => actor.to_string(),
    }
}

/// Reads an actor.
pub(crate) fn read_actor(row: &SqlRow, column: &str) -> Result<Actor, SqlError> {
    let text = row.text(column)?;
    let corrupt = |_| SqlError::corrupt(column);
    match text.split_once(':') {
        None if text == "system" => Ok(Actor::System),
        Some(("user", id)) => UserId::parse(id).map(Actor::User).map_err(corrupt),
        Some(("api-key", key)) => {
            let (project, id) = key.split_once('/').map_or((None, key), |(project, id)| (Some(project), id));
            let project = project.map(ProjectName::parse).transpose().map_err(corrupt)?;
            Ok(Actor::ApiKey(KeyRef { project, id: ApiKeyId::parse(id).map_err(corrupt)? }))
        }
        _ => Err(SqlError::corrupt(column)),
    }
}

/// Checks that this role may be granted in this scope. Fails with `Missing(Role | Organisation)`. Does
/// not check projects, which are not in the database.
pub(crate) async fn check_role_fits(
    transaction: &mut PooledConnection,
    role: &RoleName,
    scope: &RoleScope,
) -> Result<(), IdentityError> {
    let fits = match BuiltInRole::parse(role.as_str()) {
        Some(BuiltInRole::PlatformAdmin) => *scope == RoleScope::Platform,
        Some(_) => *scope != RoleScope::Platform,
        None => {
            transaction.any("SELECT name FROM custom_roles WHERE name = $1", &values![role.as_str()]).await?
        }
    };
    if !fits {
        return Err(IdentityError::Missing(ResourceKind::Role));
    }
    if let RoleScope::Organisation(name) = scope {
        let find = "SELECT name FROM organisations WHERE name = $1";
        if !transaction.any(find, &values![name.as_str()]).await? {
            return Err(IdentityError::Missing(ResourceKind::Organisation));
        }
    }
    Ok(())
}
