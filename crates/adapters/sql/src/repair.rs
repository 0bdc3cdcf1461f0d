//! Repairs a database that the release of format 1 created.
//!
//! That release had another text of migration 1, with other names for one table and seven columns. The repair renames
//! them and stores the checksum of the current text, in one transaction. It changes no other database.

use crate::error::{OpenError, SqlError};
use crate::statement::Statement;
use sqlx::{Connection as _, PgConnection, SqliteConnection};

/// The name under which nodes of all releases connect to a server. The repair finds running nodes by it.
pub(crate) const APPLICATION_NAME: &str = "guardian";

/// Migration 1 as the release of format 1 applied it. Only its checksum is used.
pub(crate) const ORIGINAL: Statement = Statement {
    postgres: include_str!("../../../../migrations/repair/postgres/original.sql"),
    sqlite: include_str!("../../../../migrations/repair/sqlite/original.sql"),
};

const RENAME: Statement = Statement {
    postgres: include_str!("../../../../migrations/repair/postgres/rename.sql"),
    sqlite: include_str!("../../../../migrations/repair/sqlite/rename.sql"),
};

/// Changes one row if the database needs the repair. The lock on that row makes concurrent repairs wait, and they then
/// change no row.
const CLAIM: &str = "UPDATE _sqlx_migrations SET checksum = $1 WHERE version = 1 AND checksum = $2";

/// Counts the connections of running nodes. Connections that migrate have another application name.
const NODE_CONNECTIONS: &str =
    "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND application_name = $1";

/// The checksums of the two texts of migration 1.
pub(crate) struct Checksums {
    pub(crate) original: Vec<u8>,
    pub(crate) current: Vec<u8>,
}

/// Repairs a PostgreSQL database that has the table of migrations. Fails with [`OpenError::InUse`] while a node is
/// connected, because the new names would break a node of format 1.
pub(crate) async fn postgres(connection: &mut PgConnection, checksums: Checksums) -> Result<(), OpenError> {
    let mut transaction = connection.begin().await.map_err(SqlError::from)?;
    let claim = sqlx::query(CLAIM).bind(checksums.current).bind(checksums.original);
    let needed = claim.execute(&mut *transaction).await.map_err(SqlError::from)?.rows_affected() > 0;
    if needed {
        let count =
            sqlx::query_scalar(NODE_CONNECTIONS).bind(APPLICATION_NAME).fetch_one(&mut *transaction).await;
        let connections: i64 = count.map_err(SqlError::from)?;
        if connections > 0 {
            return Err(OpenError::InUse { connections });
        }
        tracing::info!("renaming the tables and columns of an identity database of format 1");
        sqlx::raw_sql(RENAME.postgres).execute(&mut *transaction).await.map_err(SqlError::from)?;
    }
    Ok(transaction.commit().await.map_err(SqlError::from)?)
}

/// Repairs a SQLite database that has the table of migrations. Must be called in a transaction.
pub(crate) async fn sqlite(transaction: &mut SqliteConnection, checksums: Checksums) -> Result<(), SqlError> {
    let claim = sqlx::query(CLAIM).bind(checksums.current).bind(checksums.original);
    if claim.execute(&mut *transaction).await?.rows_affected() > 0 {
        tracing::info!("renaming the tables and columns of an identity database of format 1");
        sqlx::raw_sql(RENAME.sqlite).execute(transaction).await?;
    }
    Ok(())
}
