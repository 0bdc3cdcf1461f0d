//! Tests of opening a database: the schema version is checked, the schema matches its snapshot in the repository, and
//! migrations can run concurrently.

use crate::databases::{DatabaseKind, TestDatabases, stores};
use adapter_sql::{Database, DatabaseSettings, OpenError, migrate, schema_version};
use application::ports::identity::UserStore;
use application::testing::identity_conformance;
use domain::{Timestamp, UserId};
use sqlx::migrate::Migrator;
use sqlx::{Connection, PgConnection, SqliteConnection};
use std::path::Path;

/// Selects the tables and indexes as SQL statements, sorted by name.
const POSTGRES_SCHEMA: &str = r#"
WITH lines AS (
    SELECT attrelid AS id, attnum AS place, '' AS name, format('%I %s', attname, format_type(atttypid, atttypmod))
        || CASE WHEN attcollation = '"C"'::regcollation THEN ' COLLATE "C"' ELSE '' END
        || CASE WHEN attnotnull THEN ' NOT NULL' ELSE '' END
        || CASE WHEN attidentity = 'a' THEN ' GENERATED ALWAYS AS IDENTITY' ELSE '' END
        || COALESCE(' DEFAULT ' || pg_get_expr(adbin, adrelid), '') AS line
    FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
    WHERE attnum > 0 AND NOT attisdropped
    UNION ALL
    SELECT conrelid, 10000, conname, format('CONSTRAINT %I %s', conname, pg_get_constraintdef(oid))
    FROM pg_constraint WHERE contype <> 'n'
), statements AS (
    SELECT id, '' AS name, format(E'CREATE TABLE %s (\n    %s\n)', id::regclass,
        string_agg(line, E',\n    ' ORDER BY place, name)) AS statement
    FROM lines GROUP BY id
    UNION ALL
    SELECT indrelid, indexrelid::regclass::text, pg_get_indexdef(indexrelid, 0, true)
    FROM pg_index WHERE NOT EXISTS (SELECT FROM pg_constraint WHERE conindid = indexrelid)
)
SELECT statement || ';' FROM statements JOIN pg_class ON pg_class.oid = id
WHERE relkind = 'r' AND relnamespace = current_schema()::regnamespace AND relname <> '_sqlx_migrations'
ORDER BY relname COLLATE "C", name COLLATE "C""#;
const SQLITE_SCHEMA: &str = "SELECT sql || ';' FROM sqlite_master
    WHERE sql IS NOT NULL AND tbl_name NOT IN ('_sqlx_migrations', 'sqlite_sequence')
    ORDER BY tbl_name, type DESC, name";

/// Runs a statement outside of the program's own connections.
pub async fn run(kind: DatabaseKind<'_>, settings: &DatabaseSettings, statement: &'static str) {
    let url = secrecy::ExposeSecret::expose_secret(&settings.url);
    match kind {
        DatabaseKind::Postgres(_) => {
            let mut connection = PgConnection::connect(url).await.expect("connected");
            sqlx::query(statement).execute(&mut connection).await.expect("done");
        }
        DatabaseKind::Sqlite => {
            let mut connection = SqliteConnection::connect(url).await.expect("connected");
            sqlx::query(statement).execute(&mut connection).await.expect("done");
        }
    }
}

/// Applies a migration that the next release could have: new columns and a new table.
async fn migrate_to_next_version(kind: DatabaseKind<'_>, settings: &DatabaseSettings) {
    for statement in [
        "ALTER TABLE users ADD COLUMN next_locale TEXT NOT NULL DEFAULT 'en'",
        "ALTER TABLE audit ADD COLUMN next_region TEXT",
        "CREATE TABLE next_devices (id TEXT PRIMARY KEY, user_id TEXT NOT NULL REFERENCES users (id))",
        "INSERT INTO _sqlx_migrations (version, description, success, checksum, execution_time)
         SELECT MAX(version) + 1, 'next', TRUE, '', 0 FROM _sqlx_migrations",
    ] {
        run(kind, settings, statement).await;
    }
}

/// The stores still pass their conformance tests after the next schema version has changed their tables.
async fn check_stores_work_with_the_next_version(kind: DatabaseKind<'_>) {
    let databases = TestDatabases::new(kind);
    let open = async || {
        let settings = databases.migrated().await;
        migrate_to_next_version(kind, &settings).await;
        stores(&Database::open(&settings, false).await.expect("the next version is accepted"))
    };
    Box::pin(identity_conformance::users::all(&open)).await;
    Box::pin(identity_conformance::audit::all(&open)).await;
}

async fn check_schema_must_be_known(kind: DatabaseKind<'_>) {
    let databases = TestDatabases::new(kind);
    let settings = databases.empty();
    if let DatabaseKind::Sqlite = kind {
        let missing = Database::open(&settings, false).await;
        assert!(matches!(missing, Err(OpenError::Unavailable(_))), "a missing file: {missing:?}");
        let url = secrecy::ExposeSecret::expose_secret(&settings.url);
        std::fs::write(url.strip_prefix("sqlite:").expect("a file"), "").expect("an empty file");
    }
    let old = Database::open(&settings, false).await.expect_err("a database without a schema");
    assert!(matches!(old, OpenError::Older { found: 0, needed } if needed == schema_version()), "{old:?}");
    Database::open(&settings, true).await.expect("migrated").ping().await.expect("the database responds");
    Database::open(&settings, true).await.expect("migrated again");
    Database::open(&settings, false).await.expect("the schema is current");
    migrate_to_next_version(kind, &settings).await;
    for migrates in [false, true] {
        let opened = Database::open(&settings, migrates).await.expect("the next version is accepted");
        opened.ping().await.expect("the database responds");
    }
    let newer = "INSERT INTO _sqlx_migrations (version, description, success, checksum, execution_time)
                 VALUES (900, 'later', TRUE, '', 0)";
    run(kind, &settings, newer).await;
    for migrates in [false, true] {
        let refused = Database::open(&settings, migrates).await.expect_err("a newer schema");
        assert!(matches!(refused, OpenError::Newer { found: 900, .. }), "{refused:?}");
    }
    let text = OpenError::Newer { found: 900, known: schema_version() }.to_string();
    assert!(text.contains("900") && text.contains("newer release"), "{text}");
}

/// A database can be migrated from every earlier schema version to the newest one. A user created before the migration
/// still exists afterwards.
pub async fn check_earlier_versions_are_upgraded(kind: DatabaseKind<'_>) {
    let folder = match kind {
        DatabaseKind::Postgres(_) => "postgres",
        DatabaseKind::Sqlite => "sqlite",
    };
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../migrations").join(folder);
    for version in 1..schema_version() {
        let mut migrator = Migrator::new(path.as_path()).await.expect("the migrations");
        migrator.migrations.to_mut().retain(|migration| migration.version <= version);
        let databases = TestDatabases::new(kind);
        let settings = databases.empty();
        let url = secrecy::ExposeSecret::expose_secret(&settings.url);
        match kind {
            DatabaseKind::Postgres(_) => {
                let mut connection = PgConnection::connect(url).await.expect("connected");
                migrator.run_direct(None, &mut connection, false).await.expect("an earlier version");
            }
            DatabaseKind::Sqlite => {
                let file = format!("{url}?mode=rwc");
                let mut connection = SqliteConnection::connect(&file).await.expect("connected");
                migrator.run_direct(None, &mut connection, false).await.expect("an earlier version");
            }
        }
        // A restore reads the revocations from the database of 0.3.0 or 0.4.0, without migrating it.
        assert_eq!(Database::open_for_reading(&settings).await.is_ok(), version >= 5, "version {version}");
        let user = "INSERT INTO users
                (id, email, name, password, active, second_factor_required, created_at, updated_at)
            VALUES ('ann', 'ann@example.org', 'Ann', NULL, TRUE, FALSE, 7, 7)";
        run(kind, &settings, user).await;
        let old = Database::open(&settings, false).await.expect_err("an older schema");
        assert!(matches!(old, OpenError::Older { found, .. } if found == version), "{old:?}");
        let database = Database::open(&settings, true).await.expect("upgraded");
        let user = UserStore::get(&database, &UserId::parse("ann").expect("an id")).await.expect("a result");
        assert_eq!(user.expect("the user exists").created_at, Timestamp(7));
    }
}

/// The name of the schema's snapshot, and the schema as SQL statements.
pub async fn schema(kind: DatabaseKind<'_>, settings: &DatabaseSettings) -> (&'static str, String) {
    let url = secrecy::ExposeSecret::expose_secret(&settings.url);
    let (name, statements) = match kind {
        DatabaseKind::Postgres(_) => {
            let mut connection = PgConnection::connect(url).await.expect("connected");
            let all = sqlx::query_scalar::<_, String>(POSTGRES_SCHEMA).fetch_all(&mut connection).await;
            ("schema-postgres.sql", all.expect("the schema"))
        }
        DatabaseKind::Sqlite => {
            let mut connection = SqliteConnection::connect(url).await.expect("connected");
            let all = sqlx::query_scalar::<_, String>(SQLITE_SCHEMA).fetch_all(&mut connection).await;
            ("schema-sqlite.sql", all.expect("the schema"))
        }
    };
    (name, statements.join("\n") + "\n")
}

/// The newest schema equals the committed snapshot. The diff of that snapshot shows what a migration changes.
async fn check_schema_is_committed(kind: DatabaseKind<'_>) {
    let databases = TestDatabases::new(kind);
    let (name, schema) = schema(kind, &databases.migrated().await).await;
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../tests/snapshots").join(name);
    if std::env::var_os("UPDATE").is_some() {
        std::fs::write(&path, &schema).expect("the file is writable");
    }
    let committed = std::fs::read_to_string(&path).expect("the file exists");
    assert!(committed == schema, "{name} differs; run with UPDATE=1 if the change is intended:\n{schema}");
}

async fn check_many_migrate_at_once(kind: DatabaseKind<'_>) {
    for _ in 0..3 {
        let databases = TestDatabases::new(kind);
        let settings = databases.empty();
        let all: Vec<_> = (0..8)
            .map(|_| {
                let settings = settings.clone();
                tokio::spawn(async move { Database::open(&settings, true).await })
            })
            .collect();
        for opening in all {
            opening.await.expect("no panic").expect("opened").ping().await.expect("the database responds");
        }
    }
}

async fn check_changed_migration_is_refused(kind: DatabaseKind<'_>) {
    let databases = TestDatabases::new(kind);
    let settings = databases.migrated().await;
    run(kind, &settings, "UPDATE _sqlx_migrations SET checksum = '' WHERE version = 1").await;
    let refused = migrate(&settings).await.expect_err("an edited migration");
    assert!(matches!(refused, OpenError::Failed(_)), "{refused:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn postgres_opens_only_with_a_known_schema_version() {
    check_schema_must_be_known(DatabaseKind::postgres()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn sqlite_opens_only_with_a_known_schema_version() {
    check_schema_must_be_known(DatabaseKind::Sqlite).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn stores_work_with_the_next_schema_version() {
    check_stores_work_with_the_next_version(DatabaseKind::postgres()).await;
    check_stores_work_with_the_next_version(DatabaseKind::Sqlite).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn earlier_schema_versions_are_migrated() {
    check_earlier_versions_are_upgraded(DatabaseKind::postgres()).await;
    check_earlier_versions_are_upgraded(DatabaseKind::Sqlite).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_committed_schema_is_up_to_date() {
    check_schema_is_committed(DatabaseKind::postgres()).await;
    check_schema_is_committed(DatabaseKind::Sqlite).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn concurrent_migrations_of_postgres_succeed() {
    check_many_migrate_at_once(DatabaseKind::postgres()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn concurrent_migrations_of_sqlite_succeed() {
    check_many_migrate_at_once(DatabaseKind::Sqlite).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_changed_migration_is_refused() {
    check_changed_migration_is_refused(DatabaseKind::postgres()).await;
    check_changed_migration_is_refused(DatabaseKind::Sqlite).await;
}

#[tokio::test]
async fn the_database_file_is_readable_only_by_its_owner() {
    use std::os::unix::fs::PermissionsExt;
    let databases = TestDatabases::new(DatabaseKind::Sqlite);
    let settings = databases.migrated().await;
    let database = Database::open(&settings, false).await.expect("opened");
    application::ports::identity::AuditLog::append(&database, &[]).await.expect("nothing");
    database.ping().await.expect("the database responds");
    let url = secrecy::ExposeSecret::expose_secret(&settings.url);
    let path = std::path::Path::new(url.strip_prefix("sqlite:").expect("a file"));
    for entry in std::fs::read_dir(path.parent().expect("a folder")).expect("a folder") {
        let entry = entry.expect("an entry");
        let mode = entry.metadata().expect("metadata").permissions().mode() & 0o777;
        assert_eq!(mode, 0o600, "{}", entry.path().display());
    }
}
