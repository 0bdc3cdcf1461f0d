//! Custom roles and role bindings.

use crate::administrator_check::AdministratorCheck;
use crate::connection::PooledConnection;
use crate::epoch_outbox::{raise_role, raise_subject};
use crate::error::SqlError;
use crate::list_columns::{limits, list, permissions};
use crate::role_columns::{
    actor_column, check_role_fits, read_actor, read_scope, scope_columns, subject, subject_columns,
};
use crate::row::SqlRow;
use crate::statement::values;
use crate::{Database, grants, users};
use application::identity::{BINDINGS_MAX, ROLES_MAX};
use application::ports::identity::{
    CustomRole, GrantHorizon, IdentityError, PutMode, RoleBinding, RoleMember, RoleScope, RoleStore, Subject,
};
use application::{IdentityLimit, ResourceKind};
use async_trait::async_trait;
use domain::{EnvironmentId, EnvironmentName, Grant, KeptField, RoleName, UserId};

fn binding(row: &SqlRow) -> Result<RoleBinding, SqlError> {
    let (environments, key_prefixes) = limits(row)?;
    Ok(RoleBinding {
        subject: subject(row)?,
        role: row.parsed("role", RoleName::parse)?,
        scope: read_scope(row)?.ok_or_else(|| SqlError::corrupt("scope_kind"))?,
        environments,
        key_prefixes,
        granted_by: read_actor(row, "granted_by")?,
        granted_at: row.time("granted_at")?,
    })
}

/// Stores a role binding and replaces an earlier one. Needs the directory lock.
pub(crate) async fn insert(
    transaction: &mut PooledConnection,
    binding: &RoleBinding,
) -> Result<(), IdentityError> {
    check_role_fits(transaction, &binding.role, &binding.scope).await?;
    let (subject_kind, subject) = subject_columns(&binding.subject);
    let (scope_kind, scope) = scope_columns(&binding.scope);

    // The binding that is replaced goes first, so that it does not count towards the limits.
    let remove = "DELETE FROM bindings
                  WHERE subject_kind = $1 AND subject = $2 AND scope_kind = $3 AND scope = $4";
    transaction.execute(remove, &values![subject_kind, subject, scope_kind, scope]).await?;
    let of_scope = "SELECT COUNT(*) AS n FROM bindings WHERE scope_kind = $1 AND scope = $2";
    let of_subject = "SELECT COUNT(*) AS n FROM bindings WHERE subject_kind = $1 AND subject = $2";
    for (count, kind, name) in [(of_scope, scope_kind, scope), (of_subject, subject_kind, subject)] {
        if transaction.count(count, &values![kind, name]).await? >= BINDINGS_MAX {
            return Err(IdentityError::Full(IdentityLimit::RoleGrants, BINDINGS_MAX));
        }
    }

    let insert = "INSERT INTO bindings (subject_kind, subject, scope_kind, scope, role, environments,
                                        key_prefixes, granted_by, granted_at)
                  VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9)";
    let environments = binding.environments.as_ref().map(|all| list(all.iter().map(EnvironmentName::as_str)));
    let key_prefixes = binding.key_prefixes.as_ref().map(|all| list(all.iter().map(String::as_str)));
    let values = values![
        subject_kind,
        subject,
        scope_kind,
        scope,
        binding.role.as_str(),
        environments,
        key_prefixes,
        actor_column(&binding.granted_by),
        binding.granted_at,
    ];
    transaction.execute(insert, &values).await?;
    Ok(())
}

/// Removes an environment from the role bindings of its project. Deletes bindings that have no environment left. Needs
/// the directory lock.
pub(crate) async fn narrow(
    transaction: &mut PooledConnection,
    id: &EnvironmentId,
) -> Result<(), IdentityError> {
    let find = "SELECT subject_kind, subject, environments, key_prefixes FROM bindings
                WHERE scope_kind = 'project' AND scope = $1 AND environments IS NOT NULL";
    for row in transaction.rows(find, &values![id.project.as_str()]).await? {
        let (Some(mut environments), _) = limits(&row)? else { continue };
        if !environments.remove(&id.name) {
            continue;
        }
        let subject = subject(&row)?;
        raise_subject(transaction, &subject).await?;
        let (kind, name) = subject_columns(&subject);
        if environments.is_empty() {
            let remove = "DELETE FROM bindings
                          WHERE scope_kind = 'project' AND scope = $1 AND subject_kind = $2 AND subject = $3";
            transaction.execute(remove, &values![id.project.as_str(), kind, name]).await?;
            continue;
        }
        let update = "UPDATE bindings SET environments = $4
                      WHERE scope_kind = 'project' AND scope = $1 AND subject_kind = $2 AND subject = $3";
        let environments = list(environments.iter().map(EnvironmentName::as_str));
        transaction.execute(update, &values![id.project.as_str(), kind, name, environments]).await?;
    }
    Ok(())
}

async fn must_exist(transaction: &mut PooledConnection, subject: &Subject) -> Result<(), IdentityError> {
    let (find, name, kind) = match subject {
        Subject::User(user) => ("SELECT id FROM users WHERE id = $1", user.as_str(), ResourceKind::User),
        Subject::Group(group) => {
            ("SELECT name FROM user_groups WHERE name = $1", group.as_str(), ResourceKind::Group)
        }
    };
    if transaction.any(find, &values![name]).await? { Ok(()) } else { Err(IdentityError::Missing(kind)) }
}

#[async_trait]
impl RoleStore for Database {
    async fn grants(&self, user: &UserId, reach: GrantHorizon) -> Result<Vec<Grant>, IdentityError> {
        grants::grants(self, user, reach).await
    }

    async fn bind(&self, binding: &RoleBinding) -> Result<(), IdentityError> {
        let mut transaction = self.begin_directory().await?;
        must_exist(&mut transaction, &binding.subject).await?;
        let guard = AdministratorCheck::before(&mut transaction).await?;
        insert(&mut transaction, binding).await?;
        guard.after(&mut transaction).await?;
        raise_subject(&mut transaction, &binding.subject).await?;
        transaction.commit().await?;
        Ok(())
    }

    async fn unbind(&self, subject: &Subject, scope: &RoleScope) -> Result<bool, IdentityError> {
        let mut transaction = self.begin_directory().await?;
        let guard = AdministratorCheck::before(&mut transaction).await?;
        let remove = "DELETE FROM bindings
                      WHERE subject_kind = $1 AND subject = $2 AND scope_kind = $3 AND scope = $4";
        let (subject_kind, name) = subject_columns(subject);
        let (scope_kind, at) = scope_columns(scope);
        if transaction.execute(remove, &values![subject_kind, name, scope_kind, at]).await? == 0 {
            return Ok(false);
        }
        guard.after(&mut transaction).await?;
        raise_subject(&mut transaction, subject).await?;
        transaction.commit().await?;
        Ok(true)
    }

    async fn members(
        &self,
        scope: &RoleScope,
        after: Option<&Subject>,
        limit: u32,
    ) -> Result<Vec<RoleMember>, IdentityError> {
        // `subject_kind DESC` lists users before groups.
        let page = "SELECT b.subject_kind, b.subject, b.scope_kind, b.scope, b.role, b.environments,
                           b.key_prefixes, b.granted_by, b.granted_at, u.id, u.email, u.name, u.active,
                           u.second_factor_required, u.created_at, u.updated_at
                    FROM bindings b LEFT JOIN users u ON b.subject_kind = 'user' AND u.id = b.subject
                    WHERE b.scope_kind = $1 AND b.scope = $2
                      AND (b.subject_kind < $3 OR (b.subject_kind = $3 AND b.subject > $4))
                    ORDER BY b.subject_kind DESC, b.subject LIMIT $5";
        let (scope_kind, scope) = scope_columns(scope);
        let (kind, name) = after.map_or(("user", ""), subject_columns);
        let rows = self.read(page, &values![scope_kind, scope, kind, name, limit]).await?;
        let members = rows.iter().map(|row| {
            let binding = binding(row)?;
            let user = match &binding.subject {
                Subject::User(_) => Some(users::user(row)?),
                Subject::Group(_) => None,
            };
            Ok::<_, SqlError>(RoleMember { binding, user })
        });
        Ok(members.collect::<Result<_, _>>()?)
    }

    async fn custom(&self) -> Result<Vec<CustomRole>, IdentityError> {
        let all = "SELECT name, description, permissions, updated_at FROM custom_roles ORDER BY name";
        let rows = self.read(all, &[]).await?;
        let roles = rows.iter().map(|row| {
            Ok::<_, SqlError>(CustomRole {
                name: row.parsed("name", RoleName::parse)?,
                description: row.text("description")?,
                permissions: permissions(row, "permissions")?,
                updated_at: row.time("updated_at")?,
            })
        });
        Ok(roles.collect::<Result<_, _>>()?)
    }

    async fn put_custom(&self, role: &CustomRole, mode: &PutMode) -> Result<CustomRole, IdentityError> {
        let mut transaction = self.begin_directory().await?;
        let find = "SELECT description FROM custom_roles WHERE name = $1";
        let mut role = role.clone();
        let before = transaction.row(find, &values![role.name.as_str()]).await?;
        mode.check(ResourceKind::Role, before.is_some())?;
        if let Some(before) = before {
            mode.kept.keep(KeptField::Description, &mut role.description, &before.get("description")?);
        }
        let put = "INSERT INTO custom_roles (name, description, permissions, updated_at)
                   VALUES ($1, $2, $3, $4)
                   ON CONFLICT (name) DO UPDATE SET description = excluded.description,
                       permissions = excluded.permissions, updated_at = excluded.updated_at";
        let permissions = list(role.permissions.iter().map(|permission| permission.as_str()));
        let values = values![role.name.as_str(), role.description.as_str(), permissions, role.updated_at];
        transaction.execute(put, &values).await?;
        if transaction.count("SELECT COUNT(*) AS n FROM custom_roles", &[]).await? > ROLES_MAX {
            return Err(IdentityError::Full(IdentityLimit::CustomRoles, ROLES_MAX));
        }
        raise_role(&mut transaction, &role.name).await?;
        transaction.commit().await?;
        Ok(role)
    }

    async fn delete_custom(&self, name: &RoleName) -> Result<bool, IdentityError> {
        let mut transaction = self.begin_directory().await?;
        let name_value = &values![name.as_str()];
        if transaction.execute("DELETE FROM custom_roles WHERE name = $1", name_value).await? == 0 {
            return Ok(false);
        }
        raise_role(&mut transaction, name).await?;
        transaction.execute("DELETE FROM bindings WHERE role = $1", name_value).await?;
        transaction.execute("DELETE FROM invitations WHERE role = $1", name_value).await?;
        transaction.commit().await?;
        Ok(true)
    }
}
