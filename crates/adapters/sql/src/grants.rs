//! The grants of a user. They come from the roles given to the user, to the user's groups, or to the ancestors of those
//! groups. Roles apply in projects, in organisations and on the platform.

use crate::Database;
use crate::error::SqlError;
use crate::list_columns::{limits, permissions};
use crate::role_columns::read_scope;
use crate::row::SqlRow;
use crate::statement::values;
use application::ports::identity::{DirectRights, GrantHorizon, HolderStore, IdentityError, RoleHolder};
use async_trait::async_trait;
use domain::{BuiltInRole, Email, Grant, GroupName, ProjectName, RoleName, UserId};

/// If `$2` is true, an organisation role applies to the organisation's current projects; otherwise to all projects.
const GRANTS: &str = "
    WITH RECURSIVE mine (name) AS (
        SELECT group_name FROM group_members WHERE user_id = $1
        UNION
        SELECT g.parent FROM user_groups g JOIN mine m ON g.name = m.name WHERE g.parent IS NOT NULL
    )
    SELECT b.role, b.environments, b.key_prefixes, c.permissions,
           CASE b.scope_kind WHEN 'project' THEN b.scope WHEN 'organisation' THEN o.project END AS project
    FROM bindings b
    LEFT JOIN organisation_projects o ON $2 AND b.scope_kind = 'organisation' AND o.organisation = b.scope
    LEFT JOIN custom_roles c ON c.name = b.role
    WHERE ((b.subject_kind = 'user' AND b.subject = $1)
           OR (b.subject_kind = 'group' AND b.subject IN (SELECT name FROM mine)))
      AND (b.scope_kind <> 'organisation' OR o.project IS NOT NULL OR NOT $2)
      AND EXISTS (SELECT 1 FROM users u WHERE u.id = $1 AND u.active)";

/// `$1` is a project and `$2` a user; each may be empty.
const HOLDERS: &str = "
    WITH RECURSIVE placed AS (
        SELECT b.subject_kind, b.subject, b.scope_kind, b.scope, b.role, b.environments, b.key_prefixes,
               CASE b.scope_kind WHEN 'project' THEN b.scope WHEN 'organisation' THEN o.project END AS project
        FROM bindings b
        LEFT JOIN organisation_projects o ON b.scope_kind = 'organisation' AND o.organisation = b.scope
        WHERE $2 = '' OR b.subject_kind = 'group' OR b.subject = $2
    ), wanted AS (
        SELECT * FROM placed
        WHERE scope_kind = 'platform' OR project = $1 OR ($1 = '' AND $2 <> '' AND project IS NOT NULL)
    ), inner_groups (granted, name) AS (
        SELECT subject, subject FROM wanted WHERE subject_kind = 'group'
        UNION
        SELECT i.granted, g.name FROM user_groups g JOIN inner_groups i ON g.parent = i.name
    ), grouped AS (
        SELECT DISTINCT i.granted, m.user_id FROM inner_groups i JOIN group_members m ON m.group_name = i.name
        WHERE $2 = '' OR m.user_id = $2
    )
    SELECT u.id, u.email, g.granted, w.scope_kind, w.scope, w.role, w.environments, w.key_prefixes, w.project,
           c.permissions
    FROM wanted w
    LEFT JOIN grouped g ON w.subject_kind = 'group' AND g.granted = w.subject
    JOIN users u ON u.active AND u.id = CASE w.subject_kind WHEN 'user' THEN w.subject ELSE g.user_id END
    LEFT JOIN custom_roles c ON c.name = w.role
    LIMIT $3";

#[async_trait]
impl HolderStore for Database {
    async fn holders(
        &self,
        project: Option<&ProjectName>,
        user: Option<&UserId>,
        limit: u32,
    ) -> Result<Vec<RoleHolder>, IdentityError> {
        let project = project.map_or("", ProjectName::as_str);
        let user = user.map_or("", UserId::as_str);
        let rows = self.read(HOLDERS, &values![project, user, limit]).await?;
        Ok(rows.iter().map(holder).collect::<Result<_, _>>()?)
    }

    async fn direct_rights(&self, user: &UserId) -> Result<DirectRights, IdentityError> {
        let mut rights = DirectRights::default();
        let roles =
            "SELECT scope_kind, scope, role FROM bindings WHERE subject_kind = 'user' AND subject = $1";
        for row in self.read(roles, &values![user.as_str()]).await? {
            let scope = read_scope(&row)?.ok_or_else(|| SqlError::corrupt("scope_kind"))?;
            rights.roles.insert(scope, row.parsed("role", RoleName::parse)?);
        }

        let groups = "SELECT group_name FROM group_members WHERE user_id = $1";
        for row in self.read(groups, &values![user.as_str()]).await? {
            rights.groups.insert(row.parsed("group_name", GroupName::parse)?);
        }
        Ok(rights)
    }
}

/// The grants of an active user, in order of project and role, without duplicates.
pub(crate) async fn grants(
    database: &Database,
    user: &UserId,
    reach: GrantHorizon,
) -> Result<Vec<Grant>, IdentityError> {
    let rows = database.read(GRANTS, &values![user.as_str(), reach == GrantHorizon::Now]).await?;
    let mut grants = rows.iter().map(grant).collect::<Result<Vec<_>, _>>()?;
    grants.sort_by(|a, b| {
        (&a.project, a.role.as_str(), &a.environments, &a.key_prefixes).cmp(&(
            &b.project,
            b.role.as_str(),
            &b.environments,
            &b.key_prefixes,
        ))
    });
    grants.dedup();
    Ok(grants)
}

fn holder(row: &SqlRow) -> Result<RoleHolder, SqlError> {
    Ok(RoleHolder {
        user: row.parsed("id", UserId::parse)?,
        email: row.parsed("email", Email::parse)?,
        group: row.parsed_option("granted", GroupName::parse)?,
        scope: read_scope(row)?.ok_or_else(|| SqlError::corrupt("scope_kind"))?,
        grant: grant(row)?,
    })
}

fn grant(row: &SqlRow) -> Result<Grant, SqlError> {
    let role = row.parsed("role", RoleName::parse)?;
    let (environments, key_prefixes) = limits(row)?;
    let permissions = match BuiltInRole::parse(role.as_str()) {
        Some(built_in) => built_in.permissions(),
        None => permissions(row, "permissions")?,
    };
    let project = row.parsed_option("project", ProjectName::parse)?;
    Ok(Grant { role, permissions, project, environments, key_prefixes })
}
