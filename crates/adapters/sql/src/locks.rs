//! The rights version of the database, and the users who are locked because the database lacks their changes.

use crate::connection::PooledConnection;
use crate::error::SqlError;
use crate::statement::{Statement, int, values};
use crate::{Database, users};
use application::ports::identity::{
    IdentityError, LockStore, LockSummary, LostRightsChanges, User, UserLockStatus,
};
use async_trait::async_trait;
use domain::{RightsVersion, Timestamp, UserId};

/// Returns a row if the tables that [`LockStore::lock`] changes have their rows. `pg_restore` commits table after table,
/// and adds each constraint after the rows of its tables. A SQLite database is restored as a whole.
const IS_RESTORED: Statement = Statement {
    postgres: "SELECT 1 FROM pg_constraint
               WHERE conrelid IN (to_regclass('sessions'), to_regclass('invitations'), to_regclass('user_locks'))
                 AND conname IN ('sessions_user_id_fkey', 'invitations_pkey', 'user_locks_user_id_fkey')
               HAVING count(*) = 3",
    sqlite: "SELECT 1",
};

fn being_restored() -> SqlError {
    SqlError::Unavailable("the database is incomplete: a restore is running or has failed".into())
}

/// Locks those of the users that exist, and returns them.
async fn insert(transaction: &mut PooledConnection, users: &[UserId]) -> Result<Vec<UserId>, SqlError> {
    let insert = "INSERT INTO user_locks (user_id) SELECT id FROM users WHERE id = $1
                  ON CONFLICT (user_id) DO UPDATE SET user_id = excluded.user_id";
    let mut found = Vec::new();
    for user in users {
        if transaction.execute(insert, &values![user.as_str()]).await? > 0 {
            found.push(user.clone());
        }
    }
    Ok(found)
}

#[async_trait]
impl LockStore for Database {
    async fn lock_status(&self, user: Option<&UserId>) -> Result<UserLockStatus, IdentityError> {
        let select = "SELECT version, (SELECT count(*) FROM user_locks WHERE user_id = $1) AS locks
                      FROM rights_version";
        let row = self.read_one(select, &values![user.map_or("", UserId::as_str)]).await?;
        let row = row.ok_or_else(being_restored)?;
        Ok(UserLockStatus {
            version: RightsVersion(row.count("version")?),
            is_locked: row.get::<i64>("locks")? > 0,
        })
    }

    async fn advance(&self, known: RightsVersion) -> Result<Option<RightsVersion>, IdentityError> {
        let mut transaction = self.begin().await?;
        let update = "UPDATE rights_version SET version = version + 1 WHERE version >= $1 RETURNING version";
        let row = transaction.row(update, &values![int(known.0)]).await?;
        transaction.commit().await?;
        Ok(row.map(|row| row.count("version").map(RightsVersion)).transpose()?)
    }

    async fn lock(&self, lost: &LostRightsChanges) -> Result<Option<Vec<UserId>>, IdentityError> {
        let mut transaction = self.begin_directory().await?;
        if !transaction.any(IS_RESTORED, &[]).await? {
            return Err(being_restored().into());
        }
        let update = "UPDATE rights_version SET version = $2, older_at = $3 WHERE version = $1";
        if transaction.execute(update, &values![int(lost.from.0), int(lost.to.0), lost.at]).await? == 0 {
            return Ok(None);
        }
        let found = insert(&mut transaction, &lost.users).await?;
        transaction.execute("INSERT INTO epoch_outbox (user_id) SELECT user_id FROM user_locks", &[]).await?;
        transaction.execute("DELETE FROM sessions", &[]).await?;
        transaction.execute("DELETE FROM invitations", &[]).await?;
        transaction.commit().await?;
        Ok(Some(found))
    }

    async fn note_lost_record(&self, number: u64, at: Timestamp) -> Result<bool, IdentityError> {
        let mut transaction = self.begin().await?;
        let update = "UPDATE rights_version SET lost_record = $1, older_at = $2 WHERE lost_record <> $1";
        let changed = transaction.execute(update, &values![int(number), at]).await?;
        transaction.commit().await?;
        Ok(changed > 0)
    }

    async fn locked(&self, after: Option<&UserId>, limit: u32) -> Result<Vec<User>, IdentityError> {
        let page =
            "SELECT u.id, u.email, u.name, u.active, u.second_factor_required, u.created_at, u.updated_at
                    FROM user_locks l JOIN users u ON u.id = l.user_id
                    WHERE u.active AND l.user_id > $1 ORDER BY l.user_id LIMIT $2";
        let rows = self.read(page, &values![after.map_or("", UserId::as_str), limit]).await?;
        Ok(rows.iter().map(users::user).collect::<Result<_, _>>()?)
    }

    async fn summary(&self) -> Result<LockSummary, IdentityError> {
        let select = "SELECT older_at,
                (SELECT count(*) FROM user_locks l JOIN users u ON u.id = l.user_id WHERE u.active) AS locks
            FROM rights_version";
        let row = self.read_one(select, &[]).await?.ok_or_else(being_restored)?;
        Ok(LockSummary {
            locked: row.count("locks")?,
            older_at: row.get::<Option<i64>>("older_at")?.map(Timestamp),
        })
    }

    async fn unlock(&self, user: &UserId) -> Result<bool, IdentityError> {
        let mut transaction = self.begin().await?;
        let user = values![user.as_str()];
        if transaction.execute("DELETE FROM user_locks WHERE user_id = $1", &user).await? == 0 {
            return Ok(false);
        }
        transaction.execute("DELETE FROM sessions WHERE user_id = $1", &user).await?;
        transaction.commit().await?;
        Ok(true)
    }
}
