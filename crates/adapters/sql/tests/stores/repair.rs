//! A database of the release of format 1 gets the current schema and keeps its rows.

use crate::databases::{DatabaseKind, TestDatabases};
use crate::opening::{run, schema};
use adapter_sql::{Database, DatabaseSettings, OpenError, migrate};
use application::ports::identity::{GrantHorizon, RoleStore};
use domain::UserId;
use secrecy::ExposeSecret as _;
use sqlx::migrate::{Migration, MigrationType, Migrator};
use sqlx::postgres::PgConnectOptions;
use sqlx::{ConnectOptions as _, Connection as _, PgConnection, SqlSafeStr as _, SqliteConnection};

const POSTGRES: &str = include_str!("../../../../../migrations/repair/postgres/original.sql");
const SQLITE: &str = include_str!("../../../../../migrations/repair/sqlite/original.sql");

/// A user who has a role through a group.
const ROWS: [&str; 4] = [
    "INSERT INTO users VALUES ('ann', 'ann@example.org', 'Ann', NULL, TRUE, FALSE, 7, 7)",
    "INSERT INTO user_groups VALUES ('team', 'Team', NULL, 7)",
    "INSERT INTO group_people VALUES ('team', 'ann')",
    "INSERT INTO bindings VALUES ('group', 'team', 'project', 'shop', 'editor', NULL, NULL, 'system', 7)",
];

async fn original(kind: DatabaseKind<'_>, databases: &TestDatabases<'_>) -> DatabaseSettings {
    let migrator = |sql: &'static str| {
        let first = Migration::new(1, "identity".into(), MigrationType::Simple, sql.into_sql_str(), false);
        Migrator::with_migrations(vec![first])
    };
    let settings = databases.empty();
    let url = settings.url.expose_secret();
    match kind {
        DatabaseKind::Postgres(_) => {
            let mut connection = PgConnection::connect(url).await.expect("connected");
            migrator(POSTGRES).run_direct(None, &mut connection, false).await.expect("migrated");
        }
        DatabaseKind::Sqlite => {
            let mut connection = SqliteConnection::connect(&format!("{url}?mode=rwc")).await.expect("opened");
            migrator(SQLITE).run_direct(None, &mut connection, false).await.expect("migrated");
        }
    }
    for row in ROWS {
        run(kind, &settings, row).await;
    }
    settings
}

async fn check_rows(database: &Database) {
    let ann = UserId::parse("ann").expect("an id");
    let grants = RoleStore::grants(database, &ann, GrantHorizon::Now).await.expect("a result");
    let grants: Vec<_> = grants
        .iter()
        .map(|grant| (grant.role.as_str(), grant.project.as_ref().map(ToString::to_string)))
        .collect();
    assert_eq!(grants, [("editor", Some("shop".to_owned()))]);
}

/// The words of the schema. SQLite keeps the spacing of the original statements, and quotes a renamed table.
async fn schema_words(kind: DatabaseKind<'_>, settings: &DatabaseSettings) -> Vec<String> {
    let mut text = schema(kind, settings).await.1;
    if let DatabaseKind::Sqlite = kind {
        text = text.replace('"', "").replace("CONSTRAINT invitations_place", "CONSTRAINT invitations_scope");
    }
    let code = text.lines().filter(|line| !line.trim_start().starts_with("--"));
    code.flat_map(str::split_whitespace).map(str::to_owned).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn nodes_that_start_at_once_repair_the_database() {
    for kind in [DatabaseKind::postgres(), DatabaseKind::Sqlite] {
        let databases = TestDatabases::new(kind);
        let settings = original(kind, &databases).await;
        let nodes = (0..8).map(|_| settings.clone());
        let nodes = nodes.map(|settings| tokio::spawn(async move { Database::open(&settings, true).await }));
        for node in nodes.collect::<Vec<_>>() {
            check_rows(&node.await.expect("no panic").expect("opened")).await;
        }
        let fresh = databases.migrated().await;
        assert_eq!(schema_words(kind, &settings).await, schema_words(kind, &fresh).await);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failed_repair_changes_nothing() {
    for kind in [DatabaseKind::postgres(), DatabaseKind::Sqlite] {
        let databases = TestDatabases::new(kind);
        let settings = original(kind, &databases).await;
        // The repair fails at this table, after it has renamed the columns.
        run(kind, &settings, "CREATE TABLE group_members (id BIGINT)").await;
        let before = schema(kind, &settings).await;
        let failed = migrate(&settings).await.expect_err("the name is in use");
        assert!(format!("{failed:?}").contains("group_members"), "{failed:?}");
        assert_eq!(schema(kind, &settings).await, before);
        run(kind, &settings, "DROP TABLE group_members").await;
        check_rows(&Database::open(&settings, true).await.expect("repaired")).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_server_is_not_repaired_while_a_node_uses_it() {
    let kind = DatabaseKind::postgres();
    let databases = TestDatabases::new(kind);
    let settings = original(kind, &databases).await;
    let options: PgConnectOptions = settings.url.expose_secret().parse().expect("an address");
    let mut node = options.application_name("guardian").connect().await.expect("connected");
    let refused = migrate(&settings).await.expect_err("a node is connected");
    assert!(
        matches!(refused, OpenError::InUse { connections: 1 }) && refused.is_unavailable(),
        "{refused:?}"
    );
    sqlx::query("SELECT place FROM bindings").execute(&mut node).await.expect("the node still works");
    // The server notices a closed connection a little later, but a new name at once.
    sqlx::query("SET application_name = 'other'").execute(&mut node).await.expect("renamed");
    check_rows(&Database::open(&settings, true).await.expect("repaired")).await;
}
