//! The database schema and its versions. Forward only: a released migration is never edited.

use crate::connection::PooledConnection;
use crate::database::sqlite_options;
use crate::error::{OpenError, SqlError};
use crate::postgres_pool::postgres_options;
use crate::repair::{self, Checksums};
use crate::settings::{DatabaseSettings, DatabaseTarget};
use crate::statement::Statement;
use sqlx::migrate::{Migrate, MigrateError, Migration, MigrationType, Migrator};
use sqlx::{ConnectOptions, Connection as _, PgConnection, SqlSafeStr};
use std::path::Path;
use std::time::Duration;

/// Each migration: its version, its name, and its SQL for both databases.
const MIGRATIONS: &[(i64, &str, Statement)] = &[
    (
        1,
        "identity",
        Statement {
            postgres: include_str!("../../../../migrations/postgres/0001_identity.sql"),
            sqlite: include_str!("../../../../migrations/sqlite/0001_identity.sql"),
        },
    ),
    (
        2,
        "sign_in_networks",
        Statement {
            postgres: include_str!("../../../../migrations/postgres/0002_sign_in_networks.sql"),
            sqlite: include_str!("../../../../migrations/sqlite/0002_sign_in_networks.sql"),
        },
    ),
    (
        3,
        "api_key_uses",
        Statement {
            postgres: include_str!("../../../../migrations/postgres/0003_api_key_uses.sql"),
            sqlite: include_str!("../../../../migrations/sqlite/0003_api_key_uses.sql"),
        },
    ),
    (
        4,
        "format_3",
        Statement {
            postgres: include_str!("../../../../migrations/postgres/0004_format_3.sql"),
            sqlite: include_str!("../../../../migrations/sqlite/0004_format_3.sql"),
        },
    ),
    (
        5,
        "format_4",
        Statement {
            postgres: include_str!("../../../../migrations/postgres/0005_format_4.sql"),
            sqlite: include_str!("../../../../migrations/sqlite/0005_format_4.sql"),
        },
    ),
    (
        6,
        "format_6",
        Statement {
            postgres: include_str!("../../../../migrations/postgres/0006_format_6.sql"),
            sqlite: include_str!("../../../../migrations/sqlite/0006_format_6.sql"),
        },
    ),
];

/// The oldest schema version from which this release can read the users and the audit log.
pub(crate) const READABLE_VERSION_MIN: i64 = 5;

/// The application name of the connection that migrates a server.
const MIGRATION_NAME: &str = "guardian migrate";
/// Retries, and the pause between them, for opening a SQLite file that another process is creating.
const NEW_FILE_TRIES: u32 = 40;
const NEW_FILE_PAUSE: Duration = Duration::from_millis(50);

/// The newest schema version of this release.
pub fn schema_version() -> i64 {
    MIGRATIONS.last().map_or(0, |(version, _, _)| *version)
}

fn migration(version: i64, name: &'static str, sql: &'static str) -> Migration {
    Migration::new(version, name.into(), MigrationType::Simple, sql.into_sql_str(), false)
}

fn first_checksums(text: fn(&Statement) -> &'static str) -> Checksums {
    let (version, name, current) = &MIGRATIONS[0];
    let checksum = |statement| migration(*version, name, text(statement)).checksum.into_owned();
    Checksums { original: checksum(&repair::ORIGINAL), current: checksum(current) }
}

fn migrator(text: fn(&Statement) -> &'static str) -> Migrator {
    let all = MIGRATIONS.iter().map(|(version, name, statement)| migration(*version, name, text(statement)));
    let mut migrator = Migrator::with_migrations(all.collect());
    // `check` decides whether a newer schema is acceptable.
    migrator.set_ignore_missing(true);
    migrator
}

/// Migrates the database to the newest schema version of this release. Does not change a newer schema. May run
/// concurrently.
pub async fn migrate(settings: &DatabaseSettings) -> Result<(), OpenError> {
    match settings.target()? {
        DatabaseTarget::Postgres => {
            // A separate connection without time limits, because migrations may take long. The migrator takes
            // an advisory lock.
            let mut connection = tokio::time::timeout(
                settings.acquire_timeout.max(Duration::from_secs(1)),
                postgres_options(settings)?.application_name(MIGRATION_NAME).connect(),
            )
            .await
            .map_err(|_| SqlError::Unavailable("the database did not respond in time".into()))?
            .map_err(SqlError::from)?;
            let done = migrate_server(&mut connection).await;
            // Closing the connection releases the lock, even after a failure.
            connection.close().await.ok();
            done
        }
        DatabaseTarget::Sqlite(path) => migrate_file(settings, &path).await,
    }
}

async fn migrate_server(connection: &mut PgConnection) -> Result<(), OpenError> {
    let table = sqlx::query(HAS_TABLE.postgres).fetch_optional(&mut *connection).await;
    if table.map_err(SqlError::from)?.is_some() {
        repair::postgres(connection, first_checksums(|migration| migration.postgres)).await?;
    }
    migrator(|migration| migration.postgres).run_direct(None, connection, false).await.map_err(meaning)
}

/// Migrates a SQLite file in one transaction. SQLite allows one writer, so concurrent migrations wait and then find
/// nothing to do.
async fn migrate_file(settings: &DatabaseSettings, path: &Path) -> Result<(), OpenError> {
    make_private(path).map_err(|error| OpenError::Unavailable(Box::new(error)))?;
    let options = sqlite_options(settings, path).busy_timeout(NEW_FILE_PAUSE * NEW_FILE_TRIES);
    let mut tries = 0;
    let mut connection = loop {
        // Retry, because SQLite does not wait for the locks of other processes when it enables the write-ahead log.
        match options.connect().await.map_err(SqlError::from) {
            Err(SqlError::Unavailable(_)) if tries < NEW_FILE_TRIES => {
                tries += 1;
                tokio::time::sleep(NEW_FILE_PAUSE).await;
            }
            other => break other?,
        }
    };
    let mut transaction = connection.begin_with("BEGIN IMMEDIATE").await.map_err(SqlError::from)?;
    let table = sqlx::query(HAS_TABLE.sqlite).fetch_optional(&mut *transaction).await;
    if table.map_err(SqlError::from)?.is_some() {
        repair::sqlite(&mut transaction, first_checksums(|migration| migration.sqlite)).await?;
    }
    run_within(&mut *transaction).await?;
    transaction.commit().await.map_err(SqlError::from)?;
    connection.close().await.map_err(SqlError::from)?;
    Ok(())
}

async fn run_within(connection: &mut impl Migrate) -> Result<(), OpenError> {
    migrator(|migration| migration.sqlite).run_direct(None, connection, false).await.map_err(meaning)
}

/// Creates the file if it does not exist, readable only by its owner: it contains session and password
/// digests. SQLite creates its other files with the same mode.
fn make_private(path: &Path) -> std::io::Result<()> {
    let mut options = std::fs::OpenOptions::new();
    options.write(true).create(true).truncate(false);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.open(path).map(|_| ())
}

fn meaning(error: MigrateError) -> OpenError {
    match error {
        MigrateError::Execute(error) => SqlError::from(error).into(),
        other => OpenError::Failed(Box::new(other)),
    }
}

const HAS_TABLE: Statement = Statement {
    postgres: "SELECT tablename FROM pg_tables
               WHERE tablename = '_sqlx_migrations' AND schemaname = current_schema()",
    sqlite: "SELECT name FROM sqlite_master WHERE type = 'table' AND name = '_sqlx_migrations'",
};

/// Checks that this release can use the schema. The schema version must be the newest that the release knows, or one
/// higher. A version that is one higher is safe, because no migration breaks the previous release
/// (`migrations/README.md`).
pub(crate) async fn check(connection: &mut PooledConnection) -> Result<(), OpenError> {
    check_at_least(connection, schema_version()).await
}

/// As [`check`], but the migrations after the version `needed` may be missing.
pub(crate) async fn check_at_least(connection: &mut PooledConnection, needed: i64) -> Result<(), OpenError> {
    let mut found = Vec::new();
    if connection.any(HAS_TABLE, &[]).await? {
        let applied = "SELECT version FROM _sqlx_migrations WHERE success ORDER BY version";
        for row in connection.rows(applied, &[]).await? {
            found.push(row.get::<i64>("version")?);
        }
    }
    let newest = found.last().copied().unwrap_or(0);
    if newest > schema_version() + 1 {
        return Err(OpenError::Newer { found: newest, known: schema_version() });
    }
    if (1..=needed).any(|version| !found.contains(&version)) {
        return Err(OpenError::Older { found: newest, needed: schema_version() });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks that a folder contains exactly the migrations in `MIGRATIONS`.
    fn check_folder(folder: &str) {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../migrations").join(folder);
        let mut files: Vec<_> = std::fs::read_dir(path)
            .expect("the folder of migrations")
            .map(|entry| entry.expect("an entry").file_name().into_string().expect("a name"))
            .collect();
        files.sort();
        let listed: Vec<_> =
            MIGRATIONS.iter().map(|(version, name, _)| format!("{version:04}_{name}.sql")).collect();
        assert_eq!(files, listed, "{folder}");
    }

    #[test]
    fn every_migration_file_is_listed_and_versions_have_no_gap() {
        check_folder("postgres");
        check_folder("sqlite");
        let versions: Vec<_> = MIGRATIONS.iter().map(|(version, _, _)| *version).collect();
        assert_eq!(versions, (1..=schema_version()).collect::<Vec<_>>());
    }
}
