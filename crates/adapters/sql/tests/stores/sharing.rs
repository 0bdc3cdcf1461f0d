//! Several processes on one database, cancelled requests, and statement timeouts.

use crate::databases::{DatabaseKind, TestDatabases, stores};
use crate::outage::{is_back, retried};
use adapter_sql::Database;
use application::identity::verify_audit;
use application::ports::identity::{ActionName, ActorName, AuditLog, AuditOutcome, NewAuditRecord};
use domain::Timestamp;
use futures::future::join_all;
use std::time::Duration;

pub fn record(action: &str) -> NewAuditRecord {
    NewAuditRecord {
        at: Timestamp(1),
        actor: ActorName::stored("system"),
        address: String::new(),
        user_agent: String::new(),
        action: ActionName::stored(action),
        resource: String::new(),
        project: None,
        outcome: AuditOutcome::Success,
        request_id: "r".into(),
        trace_id: String::new(),
        revision: None,
        detail: "{}".into(),
    }
}

/// Three pools on one database act as three processes: SQLite's file locks also apply between connections of one
/// process.
async fn check_three_share(kind: DatabaseKind<'_>) {
    let databases = TestDatabases::new(kind);
    let settings = databases.migrated().await;
    let mut three = Vec::new();
    for _ in 0..3 {
        three.push(Database::open(&settings, false).await.expect("opened"));
    }
    let writes = (0..90).map(|n| {
        let database = three[n % 3].clone();
        tokio::spawn(async move { database.append(&[record(&format!("a{n}"))]).await })
    });
    for write in join_all(writes).await {
        write.expect("no panic").expect("written");
    }
    let verified = verify_audit(&three[0], None).await.expect("the chain");
    assert_eq!((verified.records, verified.first_bad), (90, None));
}

/// Requests cancelled at any point leave no changes and no locks.
async fn check_cancelled_requests(kind: DatabaseKind<'_>) {
    let databases = TestDatabases::new(kind);
    let settings = databases.migrated().await;
    let database = Database::open(&settings, false).await.expect("opened");
    let mut done = 0;
    for micros in (0..4000).step_by(40) {
        let records = [record("first"), record("second"), record("third")];
        let work = database.append(&records);
        if let Ok(result) = tokio::time::timeout(Duration::from_micros(micros), work).await {
            result.expect("written");
            done += 1;
        }
    }
    database.append(&[record("last")]).await.expect("no lock is left");
    let verified = verify_audit(&database, None).await.expect("the chain");
    assert_eq!(verified.first_bad, None, "one chain");
    assert_eq!(verified.records % 3, 1, "all or nothing");
    assert!(verified.records > 3 * done, "acknowledged records are stored");
}

async fn check_text_that_postgres_cannot_store(kind: DatabaseKind<'_>) {
    let databases = TestDatabases::new(kind);
    let stores = databases.stores().await;
    let odd = NewAuditRecord { user_agent: "nul\0nul".into(), ..record("a") };
    stores.audit.append(&[odd]).await.expect("the audit accepts any record");
    let page = stores.audit.chain(1, 10).await.expect("the chain");
    assert_eq!(page.records[0].record.user_agent, "nul\u{fffd}nul");
    let verified = verify_audit(stores.audit.as_ref(), None).await.expect("the chain");
    assert_eq!(verified.first_bad, None, "the chain covers the text as it is stored");
}

#[tokio::test(flavor = "multi_thread")]
async fn three_processes_share_a_server() {
    check_three_share(DatabaseKind::postgres()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn three_processes_share_a_file() {
    check_three_share(DatabaseKind::Sqlite).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn cancelled_requests_leave_no_changes_on_a_server() {
    check_cancelled_requests(DatabaseKind::postgres()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn cancelled_requests_leave_no_changes_in_a_file() {
    check_cancelled_requests(DatabaseKind::Sqlite).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn any_text_can_be_audited() {
    check_text_that_postgres_cannot_store(DatabaseKind::postgres()).await;
    check_text_that_postgres_cannot_store(DatabaseKind::Sqlite).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_statement_that_waits_too_long_is_cancelled() {
    let databases = TestDatabases::new(DatabaseKind::postgres());
    let mut settings = databases.migrated().await;
    let reader = stores(&Database::open(&settings, false).await.expect("opened"));
    settings.statement_timeout = Duration::from_millis(300);
    let database = Database::open_later(&settings, false).expect("the address is valid");
    is_back(&database).await;
    let url = secrecy::ExposeSecret::expose_secret(&settings.url);
    let mut other = <sqlx::PgConnection as sqlx::Connection>::connect(url).await.expect("connected");
    sqlx::query("BEGIN").execute(&mut other).await.expect("begun");
    sqlx::query("SELECT * FROM audit_chain FOR UPDATE").execute(&mut other).await.expect("locked");
    let waited = database.append(&[record("a")]).await;
    assert!(matches!(waited, Err(application::ports::identity::IdentityError::Unavailable(_))), "{waited:?}");
    sqlx::query("ROLLBACK").execute(&mut other).await.expect("rolled back");
    // A pause of the machine can exceed the timeout too, even after the commit.
    let next = [record("a")];
    let mut attempts = 0_usize;
    retried(|| {
        attempts += 1;
        database.append(&next)
    })
    .await;
    let stored = reader.audit.chain(1, 10).await.expect("the chain").records.len();
    assert!((1..=attempts).contains(&stored), "{stored} records after {attempts} attempts");
}
