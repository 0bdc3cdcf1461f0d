//! Organisations, which own projects.

use crate::connection::PooledConnection;
use crate::epoch_outbox::{raise_organisation, raise_project, raise_scope};
use crate::error::{Meaning, SqlError};
use crate::row::SqlRow;
use crate::statement::values;
use crate::{Database, roles};
use application::identity::ORGANISATIONS_MAX;
use application::ports::identity::{
    DeletedResource, IdentityError, Organisation, OrganisationStore, OwnerChange, PutMode, RoleScope,
};
use application::{IdentityLimit, ResourceKind};
use async_trait::async_trait;
use domain::{KeyLabel, OrganisationName, ProjectName};

fn organisation(row: &SqlRow) -> Result<Organisation, SqlError> {
    Ok(Organisation {
        name: row.parsed("name", OrganisationName::parse)?,
        label: row.parsed("label", KeyLabel::parse)?,
        second_factor_required: row.get("second_factor_required")?,
        created_at: row.time("created_at")?,
    })
}

/// Whether an organisation requires a second factor; false if it does not exist.
async fn requires(transaction: &mut PooledConnection, name: &OrganisationName) -> Result<bool, SqlError> {
    let find = "SELECT name FROM organisations WHERE name = $1 AND second_factor_required";
    transaction.any(find, &values![name.as_str()]).await
}

#[async_trait]
impl OrganisationStore for Database {
    async fn put(&self, new: &Organisation, mode: &PutMode) -> Result<Organisation, IdentityError> {
        let mut transaction = self.begin_directory().await?;
        let find =
            "SELECT name, label, second_factor_required, created_at FROM organisations WHERE name = $1";
        let before = transaction.row(find, &values![new.name.as_str()]).await?;
        let before = before.as_ref().map(organisation).transpose()?;
        mode.check(ResourceKind::Organisation, before.is_some())?;
        let new = new.over(before.as_ref(), &mode.kept);
        let required = before.is_some_and(|before| before.second_factor_required);
        let put = "INSERT INTO organisations (name, label, second_factor_required, created_at)
                   VALUES ($1, $2, $3, $4)
                   ON CONFLICT (name) DO UPDATE SET label = excluded.label,
                       second_factor_required = excluded.second_factor_required";
        let values =
            values![new.name.as_str(), new.label.as_str(), new.second_factor_required, new.created_at];
        transaction.execute(put, &values).await?;
        let count = transaction.count("SELECT COUNT(*) AS n FROM organisations", &[]).await?;
        if count > ORGANISATIONS_MAX {
            return Err(IdentityError::Full(IdentityLimit::Organisations, ORGANISATIONS_MAX));
        }
        if new.second_factor_required && !required {
            raise_organisation(&mut transaction, &new.name).await?;
        }
        transaction.commit().await?;
        Ok(new)
    }

    async fn delete(&self, name: &OrganisationName) -> Result<bool, IdentityError> {
        let mut transaction = self.begin_directory().await?;
        raise_scope(&mut transaction, &RoleScope::Organisation(name.clone())).await?;
        let name = &values![name.as_str()];
        for delete in [
            "DELETE FROM bindings WHERE scope_kind = 'organisation' AND scope = $1",
            "DELETE FROM invitations WHERE scope_kind = 'organisation' AND scope = $1",
        ] {
            transaction.execute(delete, name).await?;
        }
        if transaction.execute("DELETE FROM organisations WHERE name = $1", name).await? == 0 {
            return Ok(false);
        }
        transaction.commit().await?;
        Ok(true)
    }

    async fn list(
        &self,
        after: Option<&OrganisationName>,
        limit: u32,
    ) -> Result<Vec<Organisation>, IdentityError> {
        let page = "SELECT name, label, second_factor_required, created_at FROM organisations
                    WHERE name > $1 ORDER BY name LIMIT $2";
        let rows = self.read(page, &values![after.map_or("", OrganisationName::as_str), limit]).await?;
        Ok(rows.iter().map(organisation).collect::<Result<_, _>>()?)
    }

    async fn own(
        &self,
        project: &ProjectName,
        from: Option<&OrganisationName>,
        to: Option<&OrganisationName>,
    ) -> Result<OwnerChange, IdentityError> {
        let mut transaction = self.begin_directory().await?;
        let find = "SELECT organisation FROM organisation_projects WHERE project = $1";
        let before = transaction.row(find, &values![project.as_str()]).await?;
        let before = before.map(|row| row.parsed("organisation", OrganisationName::parse)).transpose()?;
        if before.as_ref() != from {
            return Ok(OwnerChange::By(before));
        }

        let remove = "DELETE FROM organisation_projects WHERE project = $1";
        transaction.execute(remove, &values![project.as_str()]).await?;
        if let Some(name) = to {
            let insert = "INSERT INTO organisation_projects (project, organisation) VALUES ($1, $2)";
            let values = values![project.as_str(), name.as_str()];
            transaction.execute(insert, &values).await.or_missing(ResourceKind::Organisation)?;
        }

        // Raise the epochs of the users who lose the project and of those who gain it.
        for name in from.into_iter().chain(to) {
            raise_scope(&mut transaction, &RoleScope::Organisation(name.clone())).await?;
        }
        // The new owner's demand for a second factor also concerns those with a role only in the project.
        if let Some(name) = to
            && requires(&mut transaction, name).await?
        {
            raise_project(&mut transaction, project).await?;
        }

        transaction.commit().await?;
        Ok(OwnerChange::Moved)
    }

    async fn projects(&self, name: &OrganisationName) -> Result<Vec<ProjectName>, IdentityError> {
        let all = "SELECT project FROM organisation_projects WHERE organisation = $1 ORDER BY project";
        let rows = self.read(all, &values![name.as_str()]).await?;
        let projects = rows.iter().map(|row| row.parsed("project", ProjectName::parse));
        Ok(projects.collect::<Result<_, _>>()?)
    }

    async fn named_projects(&self) -> Result<Vec<(ProjectName, Option<OrganisationName>)>, IdentityError> {
        let all = "SELECT named.project AS project, owned.organisation AS organisation
                   FROM (SELECT scope AS project FROM bindings WHERE scope_kind = 'project'
                         UNION SELECT scope FROM invitations WHERE scope_kind = 'project'
                         UNION SELECT project FROM organisation_projects) AS named
                       LEFT JOIN organisation_projects AS owned ON owned.project = named.project
                   ORDER BY named.project";
        let rows = self.read(all, &[]).await?;
        let projects = rows.iter().map(|row| {
            let owner = row.parsed_option("organisation", OrganisationName::parse)?;
            Ok::<_, SqlError>((row.parsed("project", ProjectName::parse)?, owner))
        });
        Ok(projects.collect::<Result<_, _>>()?)
    }

    async fn forget(&self, gone: &DeletedResource) -> Result<(), IdentityError> {
        let mut transaction = self.begin_directory().await?;
        let project = match gone {
            DeletedResource::Project(project) => project,
            DeletedResource::Environment(id) => {
                roles::narrow(&mut transaction, id).await?;
                transaction.commit().await?;
                return Ok(());
            }
        };
        raise_project(&mut transaction, project).await?;
        let project = &values![project.as_str()];
        for delete in [
            "DELETE FROM bindings WHERE scope_kind = 'project' AND scope = $1",
            "DELETE FROM invitations WHERE scope_kind = 'project' AND scope = $1",
            "DELETE FROM organisation_projects WHERE project = $1",
        ] {
            transaction.execute(delete, project).await?;
        }
        transaction.commit().await?;
        Ok(())
    }
}
