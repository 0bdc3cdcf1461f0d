//! Finds passwords and second factors by the key that they need, without reading them all.
//!
//! - A password hash is `bcrypt-hmac-sha384:` (19 characters), the name of its pepper, and 61 more characters.
//! - The bytes 2 to 5 of an encrypted secret identify its cluster key. In hexadecimal they are its reference.

use crate::Database;
use crate::error::SqlError;
use crate::row::SqlRow;
use crate::statement::{Statement, Value, values};
use application::ports::identity::IdentityError;
use application::ports::{CountsByKey, KeyedCredential, KeyedCredentialStore, SealedFactor};
use async_trait::async_trait;
use domain::UserId;
use std::time::Duration;

/// The deadline of a read. The overview of the keys must still respond in time if the database hangs.
const READ_TIMEOUT: Duration = Duration::from_secs(3);

/// A statement on the passwords of active users, with the column `key_name`.
macro_rules! on_passwords {
    ($select:literal, $rest:literal) => {
        Statement::from(concat!(
            $select,
            " FROM (SELECT email, CASE WHEN length(password) > 80
                                  THEN substr(password, 20, length(password) - 80) ELSE 'unknown' END AS key_name
                    FROM users WHERE active AND password IS NOT NULL) AS keyed ",
            $rest
        ))
    };
}

/// A statement on the secrets of authenticators, with the column `key_name`.
macro_rules! on_factors {
    ($select:literal, $rest:literal) => {
        Statement {
            postgres: on_factors!($select, "encode(substr(sealed, 2, 4), 'hex')", $rest),
            sqlite: on_factors!($select, "lower(hex(substr(sealed, 2, 4)))", $rest),
        }
    };
    ($select:literal, $key:literal, $rest:literal) => {
        concat!(
            $select,
            " FROM (SELECT user_id, sealed, confirmed, ",
            $key,
            " AS key_name FROM second_factors WHERE length(sealed) > 0) AS keyed ",
            $rest
        )
    };
}

async fn read_in_time<T>(
    database: &Database,
    statement: Statement,
    values: &[Value],
    parse: fn(&SqlRow) -> Result<T, SqlError>,
) -> Result<Vec<T>, IdentityError> {
    let read = tokio::time::timeout(READ_TIMEOUT, database.read(statement, values)).await;
    let rows = read.map_err(|late| IdentityError::Unavailable(late.into()))??;
    Ok(rows.iter().map(parse).collect::<Result<_, _>>()?)
}

#[async_trait]
impl KeyedCredentialStore for Database {
    async fn count_by_key(&self, what: KeyedCredential) -> Result<CountsByKey, IdentityError> {
        let statement = match what {
            KeyedCredential::Password => {
                on_passwords!("SELECT key_name, COUNT(*) AS total", "GROUP BY key_name")
            }
            KeyedCredential::SecondFactor => {
                on_factors!("SELECT key_name, COUNT(*) AS total", "WHERE confirmed GROUP BY key_name")
            }
        };
        let counts =
            read_in_time(self, statement, &[], |row| Ok((row.text("key_name")?, row.count::<u64>("total")?)));
        Ok(counts.await?.into_iter().collect())
    }

    async fn users_of_key(
        &self,
        what: KeyedCredential,
        reference: &str,
        limit: u32,
    ) -> Result<Vec<String>, IdentityError> {
        let statement = match what {
            KeyedCredential::Password => {
                on_passwords!("SELECT email", "WHERE key_name = $1 ORDER BY email LIMIT $2")
            }
            KeyedCredential::SecondFactor => on_factors!(
                "SELECT email",
                "JOIN users ON id = user_id WHERE confirmed AND key_name = $1 ORDER BY email LIMIT $2"
            ),
        };
        read_in_time(self, statement, &values![reference, limit], |row| row.text("email")).await
    }

    async fn factors_of_key(
        &self,
        reference: &str,
        after: Option<&UserId>,
        limit: u32,
    ) -> Result<Vec<SealedFactor>, IdentityError> {
        let statement = on_factors!(
            "SELECT user_id, sealed",
            "WHERE key_name = $1 AND user_id > $2 ORDER BY user_id LIMIT $3"
        );
        let values = values![reference, after.map_or("", UserId::as_str), limit];
        read_in_time(self, statement, &values, |row| {
            Ok(SealedFactor { user: row.parsed("user_id", UserId::parse)?, sealed: row.get("sealed")? })
        })
        .await
    }

    async fn replace_sealed(&self, before: &SealedFactor, sealed: &[u8]) -> Result<bool, IdentityError> {
        let mut transaction = Database::begin(self).await?;
        let update = "UPDATE second_factors SET sealed = $3 WHERE user_id = $1 AND sealed = $2";
        let changed = transaction
            .execute(update, &values![before.user.as_str(), before.sealed.as_slice(), sealed])
            .await?;
        transaction.commit().await?;
        Ok(changed == 1)
    }
}
