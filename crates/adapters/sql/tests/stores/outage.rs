//! Tests with a database server that stops and starts again.

use crate::databases::{patient, stores};
use adapter_sql::{Database, DatabaseSettings, OpenError};
use application::ports::identity::IdentityError;
use domain::UserId;
use postgres_fixture::Server;
use std::net::TcpListener;
use std::time::Duration;
use tokio::time::Instant;

/// Settings with a short wait for a connection. A pause of the machine can exceed it, so calls that must succeed are
/// repeated.
fn settings(url: String) -> DatabaseSettings {
    DatabaseSettings { acquire_timeout: Duration::from_secs(1), ..patient(url) }
}

/// Repeats a call while the database is unavailable.
pub async fn retried<T, F: Future<Output = Result<T, IdentityError>>>(mut call: impl FnMut() -> F) -> T {
    let deadline = Instant::now() + Duration::from_secs(30);
    loop {
        match call().await {
            Err(IdentityError::Unavailable(_)) if Instant::now() < deadline => {}
            result => return result.expect("the database is available"),
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

/// Acknowledged writes are present after the server is back.
#[tokio::test(flavor = "multi_thread")]
async fn acknowledged_writes_survive_a_restart_of_the_server() {
    let Some(server) = Server::start() else { return };
    let url = server.empty();
    let writer = stores(&Database::open(&patient(url.clone()), true).await.expect("opened"));
    let database = Database::open_later(&settings(url), true).expect("the address is valid");
    is_back(&database).await;
    let stores = stores(&database);
    let user = UserId::parse("ada").expect("a constant");
    let new = application::ports::identity::NewUser {
        id: user.clone(),
        email: domain::Email::parse("ada@example.org").expect("a constant"),
        name: domain::KeyLabel::parse("Ada").expect("a constant"),
        password: None,
        identity: None,
        second_factor_required: false,
        at: domain::Timestamp(1),
    };
    writer.users.create(&new).await.expect("created");
    server.stop();
    for _ in 0..3 {
        let began = Instant::now();
        let read = stores.users.get(&user).await;
        assert!(matches!(read, Err(IdentityError::Unavailable(_))), "{read:?}");
        let write = stores.users.create(&new).await;
        assert!(matches!(write, Err(IdentityError::Unavailable(_))), "{write:?}");
        assert!(database.ping().await.is_err_and(|error| error.is_unavailable()));
        assert!(began.elapsed() < Duration::from_secs(10), "no call waits for long");
    }
    server.resume();
    is_back(&database).await;
    assert!(retried(|| stores.users.get(&user)).await.is_some());
}

pub async fn is_back(database: &Database) {
    let deadline = Instant::now() + Duration::from_secs(30);
    while database.ping().await.is_err() {
        assert!(Instant::now() < deadline, "the server comes back");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_server_that_was_down_at_the_start_is_migrated_later() {
    let Some(server) = Server::start() else { return };
    let settings = settings(server.empty());
    server.stop();
    let refused = Database::open(&settings, true).await.expect_err("the server is down");
    assert!(refused.is_unavailable(), "{refused:?}");
    let database = Database::open_later(&settings, true).expect("the address is valid");
    let checks_only = Database::open_later(&settings, false).expect("the address is valid");
    let stores = stores(&database);
    assert!(matches!(stores.admissions.is_empty().await, Err(IdentityError::Unavailable(_))));
    server.resume();
    let old = loop {
        match checks_only.ping().await.expect_err("the database is not migrated yet") {
            away if away.is_unavailable() => tokio::time::sleep(Duration::from_millis(50)).await,
            other => break other,
        }
    };
    assert!(matches!(old, OpenError::Older { found: 0, .. }), "{old:?}");
    assert!(
        matches!(stores.admissions.is_empty().await, Err(IdentityError::Unavailable(_))),
        "before the migration"
    );
    is_back(&database).await;
    assert!(retried(|| stores.admissions.is_empty()).await);
    // Another node has migrated it.
    is_back(&checks_only).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_read_is_retried_when_its_connection_was_closed() {
    let Some(server) = Server::start() else { return };
    let database = Database::open(&patient(server.empty()), true).await.expect("opened");
    database.ping().await.expect("the database responds");
    server.stop();
    server.resume();
    database.ping().await.expect("the read succeeds despite closed connections");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_server_that_does_not_respond_is_unavailable() {
    // Accepts connections and never responds, as behind a broken network.
    let listener = TcpListener::bind(("127.0.0.1", 0)).expect("bound");
    let url = format!("postgres://u@{}/d", listener.local_addr().expect("an address"));
    let began = Instant::now();
    for migrates in [true, false] {
        let refused = Database::open(&settings(url.clone()), migrates).await.expect_err("no server listens");
        assert!(matches!(refused, OpenError::Unavailable(_)), "{refused:?}");
    }
    assert!(began.elapsed() < Duration::from_secs(10));
}

#[tokio::test(flavor = "multi_thread")]
async fn open_connections_end_when_the_server_turns_read_only_or_the_address_moves() {
    let Some(server) = Server::start() else { return };
    let first = settings(server.empty());
    let second = settings(server.empty());
    let database = Database::open_later(&first, true).expect("the address is valid");
    is_back(&database).await;
    server.run("ALTER SYSTEM SET default_transaction_read_only = on");
    server.run("SELECT pg_reload_conf()");
    let deadline = Instant::now() + Duration::from_mins(1);
    while !format!("{:?}", database.ping().await).contains("the server is read-only") {
        assert!(Instant::now() < deadline, "the read-only server is noticed");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    server.run("ALTER SYSTEM RESET default_transaction_read_only");
    server.run("SELECT pg_reload_conf()");
    is_back(&database).await;
    database.change_url(second.url).expect("a valid address");
    let moved = loop {
        match database.ping().await.expect_err("no connection to the first database is used") {
            slow if slow.is_unavailable() => assert!(Instant::now() < deadline, "{slow:?}"),
            other => break other,
        }
    };
    assert!(matches!(moved, OpenError::Older { found: 0, .. }), "{moved:?}");
    assert!(database.change_url("sqlite:identity.db".into()).is_err());
}
