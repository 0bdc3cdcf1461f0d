//! Registration and invitations.

use crate::connection::PooledConnection;
use crate::epoch_outbox::raise_user;
use crate::error::SqlError;
use crate::role_columns::{actor_column, check_role_fits, read_actor, read_scope, scope_columns};
use crate::row::SqlRow;
use crate::statement::values;
use crate::{Database, users};
use application::identity::INVITATIONS_MAX;
use application::ports::identity::{
    AdmissionStore, IdentityError, Invitation, NewInvitation, NewUser, RegisterBy, RoleBinding, RoleScope,
    Subject, User,
};
use application::{IdentityLimit, ResourceKind, UniqueField};
use async_trait::async_trait;
use domain::{Actor, BuiltInRole, Digest, Email, RoleName, Timestamp};

fn invitation(row: &SqlRow) -> Result<Invitation, SqlError> {
    let role = row.parsed_option("role", RoleName::parse)?;
    Ok(Invitation {
        token: row.digest("token")?,
        email: row.parsed("email", Email::parse)?,
        role: role.zip(read_scope(row)?),
        invited_by: read_actor(row, "invited_by")?,
        created_at: row.time("created_at")?,
        expires_at: row.time("expires_at")?,
    })
}

/// Deletes and returns the invitation of a token, if it is for this address and has not expired.
async fn take_invitation(
    transaction: &mut PooledConnection,
    token: Digest,
    new: &NewUser,
) -> Result<Invitation, IdentityError> {
    let take = "DELETE FROM invitations WHERE token = $1 AND email = $2 AND expires_at > $3
                RETURNING token, email, role, scope_kind, scope, invited_by, created_at, expires_at";
    let row = transaction.row(take, &values![token, new.email.as_str(), new.at]).await?;
    Ok(invitation(&row.ok_or(IdentityError::Missing(ResourceKind::Invitation))?)?)
}

#[async_trait]
impl AdmissionStore for Database {
    async fn register(&self, new: &NewUser, by: &RegisterBy) -> Result<User, IdentityError> {
        let mut transaction = self.begin_directory().await?;
        let role = match by {
            RegisterBy::Bootstrap => {
                if transaction.any("SELECT id FROM users LIMIT 1", &[]).await? {
                    return Err(IdentityError::Taken(UniqueField::FirstUser));
                }
                let role = RoleName::parse(BuiltInRole::PlatformAdmin.as_str()).expect("a role's name");
                Some((role, RoleScope::Platform, Actor::System))
            }
            RegisterBy::Invitation(token) => {
                let invited = take_invitation(&mut transaction, *token, new).await?;
                invited.role.map(|(role, scope)| (role, scope, invited.invited_by))
            }
            RegisterBy::Open => None,
        };

        let made = users::insert(&mut transaction, new).await?;
        if let Some((role, scope, granted_by)) = role {
            let binding = RoleBinding {
                subject: Subject::User(made.id.clone()),
                role,
                scope,
                environments: None,
                key_prefixes: None,
                granted_by,
                granted_at: new.at,
            };
            crate::roles::insert(&mut transaction, &binding).await?;
            raise_user(&mut transaction, &made.id).await?;
        }

        transaction.commit().await?;
        Ok(made)
    }

    async fn is_empty(&self) -> Result<bool, IdentityError> {
        Ok(self.read("SELECT id FROM users LIMIT 1", &[]).await?.is_empty())
    }

    async fn invite(&self, new: &NewInvitation) -> Result<(), IdentityError> {
        let mut transaction = self.begin_directory().await?;
        if let Some((role, scope)) = &new.role {
            check_role_fits(&mut transaction, role, scope).await?;
        }

        let (kind, scope) = new.role.as_ref().map_or(("", ""), |(_, scope)| scope_columns(scope));
        // Expired invitations and the invitation being replaced do not count towards the limit.
        let clear = "DELETE FROM invitations
                     WHERE expires_at <= $1 OR (email = $2 AND scope_kind = $3 AND scope = $4)";
        transaction.execute(clear, &values![new.created_at, new.email.as_str(), kind, scope]).await?;
        if transaction.count("SELECT COUNT(*) AS n FROM invitations", &[]).await? >= INVITATIONS_MAX {
            return Err(IdentityError::Full(IdentityLimit::Invitations, INVITATIONS_MAX));
        }

        let insert = "INSERT INTO invitations
                (token, email, role, scope_kind, scope, invited_by, created_at, expires_at)
            VALUES ($1, $2, $3, $4, $5, $6, $7, $8)";
        let values = values![
            new.token,
            new.email.as_str(),
            new.role.as_ref().map(|(role, _)| role.as_str()),
            kind,
            scope,
            actor_column(&new.invited_by),
            new.created_at,
            new.expires_at,
        ];
        transaction.execute(insert, &values).await?;
        transaction.commit().await?;
        Ok(())
    }

    async fn invitation(&self, token: &Digest) -> Result<Option<Invitation>, IdentityError> {
        let find = "SELECT token, email, role, scope_kind, scope, invited_by, created_at, expires_at
                    FROM invitations WHERE token = $1";
        let row = self.read_one(find, &values![*token]).await?;
        Ok(row.as_ref().map(invitation).transpose()?)
    }

    async fn invitations(&self, at: Timestamp, limit: u32) -> Result<Vec<Invitation>, IdentityError> {
        let page = "SELECT token, email, role, scope_kind, scope, invited_by, created_at, expires_at
                    FROM invitations WHERE expires_at > $1 ORDER BY created_at DESC, token LIMIT $2";
        let rows = self.read(page, &values![at, limit]).await?;
        Ok(rows.iter().map(invitation).collect::<Result<_, _>>()?)
    }

    async fn revoke(&self, token: &Digest) -> Result<bool, IdentityError> {
        let mut transaction = self.begin().await?;
        let done = transaction.execute("DELETE FROM invitations WHERE token = $1", &values![*token]).await?;
        transaction.commit().await?;
        Ok(done > 0)
    }
}
