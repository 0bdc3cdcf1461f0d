//! Personal values, and the export and erasure of a user's rows. A new table with data of users belongs in [`FACTS`] and
//! in [`DELETIONS`].

use crate::administrator_check::AdministratorCheck;
use crate::epoch_outbox::raise_user;
use crate::error::{Meaning, SqlError};
use crate::row::SqlRow;
use crate::statement::{Value, values};
use crate::{Database, audit, users};
use application::ports::identity::{
    ErasedAccount, IdentityError, PersonalDataStore, PersonalFact, PersonalValue,
};
use application::{ResourceKind, UniqueField};
use async_trait::async_trait;
use domain::{Digest, Timestamp, UserId};

/// Maximum number of values in one transaction or query.
const BATCH_MAX: usize = 200;

const KEEP: &str = "INSERT INTO personal_values (digest, owner, salt, value, used_at)
    SELECT $1, $2, $3, $4, $5 WHERE NOT EXISTS (SELECT 1 FROM users WHERE id = $2 AND erased)
    ON CONFLICT (digest) DO UPDATE SET used_at = $5 WHERE personal_values.used_at < $5";

/// Deletes the values that no record refers to. The margin of a day covers clocks, and records that are written late.
pub(crate) const PRUNE: &str =
    "DELETE FROM personal_values WHERE used_at < (SELECT MIN(at) FROM audit) - 86400000";

const FACTS: &str = "
    SELECT 'network' AS kind, network AS value, seen_at AS at FROM sign_in_networks WHERE user_id = $1
    UNION SELECT 'session', TRIM(method || ' ' || address || ' ' || user_agent || ' ' || device), created_at
        FROM sessions WHERE user_id = $1
    UNION SELECT 'refresh', rotated_address || ' ' || COALESCE(rotated_agent, ''), last_used_at
        FROM sessions WHERE user_id = $1 AND rotated_address IS NOT NULL
    UNION SELECT 'role', TRIM(role || ' in ' || scope_kind || ' ' || scope)
            || COALESCE(', environments ' || environments, '') || COALESCE(', prefixes ' || key_prefixes, ''), granted_at
        FROM bindings WHERE subject_kind = 'user' AND subject = $1
    UNION SELECT 'group', group_name, NULL FROM group_members WHERE user_id = $1
    UNION SELECT 'provider', issuer || ' ' || subject, NULL FROM external_identities WHERE user_id = $1
    UNION SELECT 'password', '', NULL FROM users WHERE id = $1 AND password IS NOT NULL
    UNION SELECT 'second_factor', '', created_at FROM second_factors WHERE user_id = $1
    UNION SELECT 'security_key', name, created_at FROM security_keys WHERE user_id = $1
    UNION SELECT 'lock', '', NULL FROM user_locks WHERE user_id = $1
    UNION SELECT 'invitation', email, created_at FROM invitations WHERE email = (SELECT email FROM users WHERE id = $1)
    UNION SELECT 'audit_value', value, MAX(used_at) FROM personal_values
        WHERE owner IN ($1, (SELECT email FROM users WHERE id = $1)) GROUP BY value
    ORDER BY 1, 2";

/// Refresh tokens, recovery codes and security keys are deleted with the rows that they refer to.
const DELETIONS: [&str; 11] = [
    "DELETE FROM sessions WHERE user_id = $1",
    "DELETE FROM sign_in_networks WHERE user_id = $1",
    "DELETE FROM bindings WHERE subject_kind = 'user' AND subject = $1",
    "DELETE FROM group_members WHERE user_id = $1",
    "DELETE FROM external_identities WHERE user_id = $1",
    "DELETE FROM second_factors WHERE user_id = $1",
    "DELETE FROM pending_steps WHERE user_id = $1",
    "DELETE FROM user_locks WHERE user_id = $1",
    "DELETE FROM invitations WHERE invited_by = 'user:' || $1 OR email = (SELECT email FROM users WHERE id = $1)",
    // The invitations to former addresses. A later one is meant for the next holder of the address.
    "DELETE FROM invitations
     WHERE created_at <= (SELECT MAX(used_at) FROM personal_values WHERE owner = $1 AND value = invitations.email)",
    "DELETE FROM personal_values WHERE owner IN ($1, (SELECT email FROM users WHERE id = $1))",
];

fn value(row: &SqlRow) -> Result<PersonalValue, SqlError> {
    Ok(PersonalValue {
        owner: row.text("owner")?,
        salt: row.digest("salt")?,
        value: row.text("value")?,
        used_at: row.time("used_at")?,
    })
}

fn fact(row: &SqlRow) -> Result<PersonalFact, SqlError> {
    let at = row.get::<Option<i64>>("at")?.map(Timestamp);
    Ok(PersonalFact { kind: row.text("kind")?, value: row.text("value")?, at })
}

#[async_trait]
impl PersonalDataStore for Database {
    async fn keep_values(&self, values: &[PersonalValue]) -> Result<(), IdentityError> {
        for batch in values.chunks(BATCH_MAX) {
            let mut transaction = self.begin().await?;
            // An erasure takes the same lock, so it misses no value.
            audit::hold(&mut transaction).await?;
            for personal in batch {
                let row = values![
                    personal.digest(),
                    personal.owner.as_str(),
                    personal.salt,
                    personal.value.as_str(),
                    personal.used_at
                ];
                transaction.execute(KEEP, &row).await?;
            }
            transaction.commit().await?;
        }
        Ok(())
    }

    async fn values(&self, digests: &[Digest]) -> Result<Vec<(Digest, PersonalValue)>, IdentityError> {
        let mut found = Vec::new();
        for batch in digests.chunks(BATCH_MAX) {
            let places: Vec<_> = (1..=batch.len()).map(|number| format!("${number}")).collect();
            let select = format!("SELECT * FROM personal_values WHERE digest IN ({})", places.join(", "));
            let wanted: Vec<_> = batch.iter().copied().map(Value::from).collect();
            for row in self.reader().await?.select(&select, &wanted).await? {
                found.push((row.digest("digest")?, value(&row)?));
            }
        }
        Ok(found)
    }

    async fn invited(&self, email: &str) -> Result<Option<PersonalValue>, IdentityError> {
        let select = "SELECT owner, salt, value, used_at FROM personal_values WHERE owner = $1 ORDER BY digest LIMIT 1";
        Ok(self.read_one(select, &values![email]).await?.as_ref().map(value).transpose()?)
    }

    async fn facts(&self, user: &UserId) -> Result<Vec<PersonalFact>, IdentityError> {
        let rows = self.read(FACTS, &values![user.as_str()]).await?;
        Ok(rows.iter().map(fact).collect::<Result<_, _>>()?)
    }

    async fn erase(&self, account: &ErasedAccount) -> Result<(), IdentityError> {
        let ErasedAccount { id, email, name, at } = account;
        let mut transaction = self.begin_directory().await?;
        users::hold(&mut transaction, id).await?.ok_or(IdentityError::Missing(ResourceKind::User))?;
        audit::hold(&mut transaction).await?;
        let guard = AdministratorCheck::before(&mut transaction).await?;
        for deletion in DELETIONS {
            transaction.execute(deletion, &values![id.as_str()]).await?;
        }
        let update =
            "UPDATE users SET email = $2, name = $3, updated_at = $4, password = NULL, active = FALSE,
                             erased = TRUE WHERE id = $1";
        let row = values![id.as_str(), email.as_str(), name.as_str(), *at];
        transaction.execute(update, &row).await.or_taken(UniqueField::Email)?;
        guard.after(&mut transaction).await?;
        raise_user(&mut transaction, id).await?;
        transaction.commit().await?;
        if !matches!(self.truncate_log().await, Ok(true)) {
            tracing::warn!(user = %id, "erased data is still in the files of SQLite: repeat the erasure");
        }
        Ok(())
    }

    async fn is_erased(&self, user: &UserId) -> Result<bool, IdentityError> {
        let select = "SELECT id FROM users WHERE id = $1 AND erased AND NOT active";
        Ok(self.read_one(select, &values![user.as_str()]).await?.is_some())
    }
}
