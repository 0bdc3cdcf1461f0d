//! The database can be restored from a `pg_dump` dump, as docs/backups.md describes.

use crate::databases::{DatabaseKind, TestDatabases};
use crate::sharing::record;
use adapter_sql::{Database, DatabaseSettings, OpenError};
use application::identity::verify_audit;
use application::ports::identity::{AuditLog, IdentityError, LockStore as _, LostRightsChanges};
use domain::{RightsVersion, Timestamp};
use secrecy::ExposeSecret as _;
use std::process::Command;

fn run(program: &str, arguments: &[&str]) {
    let output =
        Command::new(program).args(arguments).output().expect("the programs of PostgreSQL can be run");
    assert!(output.status.success(), "{program}: {}", String::from_utf8_lossy(&output.stderr));
}

fn url(settings: &DatabaseSettings) -> &str {
    settings.url.expose_secret()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restored_dump_replaces_the_database() {
    let databases = TestDatabases::new(DatabaseKind::postgres());
    let old = databases.migrated().await;
    let new = databases.empty();
    let database = Database::open(&old, false).await.expect("opened");
    database.append(&["a", "b", "c"].map(record)).await.expect("written");
    let folder = tempfile::tempdir().expect("a folder");
    let dump = folder.path().join("identity.dump");
    let dump = dump.to_str().expect("paths are UTF-8");
    run("pg_dump", &["--format=custom", "--file", dump, url(&old)]);
    run("pg_restore", &["--exit-on-error", "--dbname", url(&new), dump]);
    let restored = Database::open(&new, false).await.expect("a database with the current schema");
    let verified = verify_audit(&restored, None).await.expect("the chain can be read");
    assert_eq!((verified.records, verified.first_bad), (3, None));
    restored.append(&[record("d")]).await.expect("written");
}

/// Locking with half of the rows would set the version, and leave the users that come later unlocked.
#[tokio::test(flavor = "multi_thread")]
async fn nobody_is_locked_before_a_restore_has_all_rows() {
    let databases = TestDatabases::new(DatabaseKind::postgres());
    let settings = databases.migrated().await;
    let database = Database::open(&settings, false).await.expect("opened");
    let folder = tempfile::tempdir().expect("a folder");
    let dump = folder.path().join("identity.dump").display().to_string();
    run("pg_dump", &["--format=custom", "--file", &dump, url(&settings)]);
    run(
        "psql",
        &["--no-psqlrc", "--command", "DROP SCHEMA public CASCADE; CREATE SCHEMA public", url(&settings)],
    );
    assert!(matches!(database.ping().await, Err(OpenError::Older { found: 0, .. })));
    let lost = LostRightsChanges {
        from: RightsVersion(0),
        to: RightsVersion(1),
        users: Vec::new(),
        at: Timestamp(1),
    };
    for section in ["--section=pre-data", "--section=data", "--section=post-data"] {
        let early = database.lock(&lost).await;
        assert!(matches!(early, Err(IdentityError::Unavailable(_))), "before {section}: {early:?}");
        run("pg_restore", &["--exit-on-error", section, "--dbname", url(&settings), &dump]);
    }
    assert_eq!(database.lock(&lost).await.expect("the restore is complete"), Some(Vec::new()));
}
