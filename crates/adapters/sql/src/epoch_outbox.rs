//! The users affected by a change of rights.
//!
//! Raising a user's epoch in the cluster invalidates the rights that were resolved earlier. The epoch outbox queues the
//! users for whom this must be done. Users are added to the outbox in the same transaction as the change. If the change
//! deletes the rows through which the affected users are found, the users are added first.

use crate::Database;
use crate::connection::PooledConnection;
use crate::error::SqlError;
use crate::statement::values;
use application::ports::identity::{EpochOutbox, IdentityError, PendingEpoch, RoleScope, Subject};
use async_trait::async_trait;
use domain::{OrganisationName, ProjectName, RoleName, UserId};

/// Builds a statement that adds users to the outbox. `$touched` is a query that selects users and groups. A group
/// stands for its members and the members of its subgroups.
macro_rules! raise_touched {
    ($touched:literal) => {
        concat!(
            "INSERT INTO epoch_outbox (user_id)
             WITH RECURSIVE touched (kind, name) AS (",
            $touched,
            "), within (name) AS (
                 SELECT name FROM touched WHERE kind = 'group'
                 UNION
                 SELECT g.name FROM user_groups g JOIN within w ON g.parent = w.name
             )
             SELECT t.name FROM touched t JOIN users u ON u.id = t.name WHERE t.kind = 'user'
             UNION
             SELECT p.user_id FROM group_members p JOIN within w ON p.group_name = w.name"
        )
    };
}

const BY_SUBJECT: &str = raise_touched!(
    "SELECT 'user', id FROM users WHERE $1 = 'user' AND id = $2
     UNION ALL
     SELECT 'group', name FROM user_groups WHERE $1 = 'group' AND name = $2"
);
const BY_SCOPE: &str =
    raise_touched!("SELECT subject_kind, subject FROM bindings WHERE scope_kind = $1 AND scope = $2");
const BY_ROLE: &str = raise_touched!("SELECT subject_kind, subject FROM bindings WHERE role = $1");
const BY_PROJECT: &str = raise_touched!(
    "SELECT subject_kind, subject FROM bindings WHERE scope_kind = 'project' AND scope = $1
     UNION
     SELECT b.subject_kind, b.subject FROM bindings b
     JOIN organisation_projects o ON o.organisation = b.scope AND b.scope_kind = 'organisation'
     WHERE o.project = $1"
);

const BY_ORGANISATION: &str = raise_touched!(
    "SELECT subject_kind, subject FROM bindings WHERE scope_kind = 'organisation' AND scope = $1
     UNION
     SELECT b.subject_kind, b.subject FROM bindings b
     JOIN organisation_projects o ON o.project = b.scope AND b.scope_kind = 'project'
     WHERE o.organisation = $1"
);

/// Adds a user to the outbox.
pub(crate) async fn raise_user(transaction: &mut PooledConnection, user: &UserId) -> Result<(), SqlError> {
    transaction.execute("INSERT INTO epoch_outbox (user_id) VALUES ($1)", &values![user.as_str()]).await?;
    Ok(())
}

/// Adds a user, or all members of a group and its subgroups.
pub(crate) async fn raise_subject(
    transaction: &mut PooledConnection,
    subject: &Subject,
) -> Result<(), SqlError> {
    let (kind, name) = crate::role_columns::subject_columns(subject);
    transaction.execute(BY_SUBJECT, &values![kind, name]).await?;
    Ok(())
}

/// Adds all users with a role in exactly this scope.
pub(crate) async fn raise_scope(
    transaction: &mut PooledConnection,
    scope: &RoleScope,
) -> Result<(), SqlError> {
    let (kind, name) = crate::role_columns::scope_columns(scope);
    transaction.execute(BY_SCOPE, &values![kind, name]).await?;
    Ok(())
}

/// Adds all users with this role in any scope.
pub(crate) async fn raise_role(transaction: &mut PooledConnection, role: &RoleName) -> Result<(), SqlError> {
    transaction.execute(BY_ROLE, &values![role.as_str()]).await?;
    Ok(())
}

/// Adds all users with a role in a project or in the organisation that owns it.
pub(crate) async fn raise_project(
    transaction: &mut PooledConnection,
    project: &ProjectName,
) -> Result<(), SqlError> {
    transaction.execute(BY_PROJECT, &values![project.as_str()]).await?;
    Ok(())
}

/// Adds all users with a role in an organisation or in a project that it owns.
pub(crate) async fn raise_organisation(
    transaction: &mut PooledConnection,
    organisation: &OrganisationName,
) -> Result<(), SqlError> {
    transaction.execute(BY_ORGANISATION, &values![organisation.as_str()]).await?;
    Ok(())
}

#[async_trait]
impl EpochOutbox for Database {
    async fn pending(&self, limit: u32) -> Result<Vec<PendingEpoch>, IdentityError> {
        let page = "SELECT id, user_id FROM epoch_outbox ORDER BY id LIMIT $1";
        let rows = self.read(page, &values![limit]).await?;
        let pending = rows.iter().map(|row| {
            Ok::<_, SqlError>(PendingEpoch {
                id: row.get("id")?,
                user: row.parsed("user_id", UserId::parse)?,
            })
        });
        Ok(pending.collect::<Result<_, _>>()?)
    }

    async fn done(&self, ids: &[i64]) -> Result<(), IdentityError> {
        let mut transaction = self.begin().await?;
        // Delete in order, so that two transactions that remove the same entries do not deadlock.
        let mut ids = ids.to_vec();
        ids.sort_unstable();
        for id in ids {
            transaction.execute("DELETE FROM epoch_outbox WHERE id = $1", &values![id]).await?;
        }
        transaction.commit().await?;
        Ok(())
    }
}
