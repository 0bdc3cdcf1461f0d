//! Databases for tests.

use adapter_sql::{Database, DatabaseSettings, migrate};
use application::testing::identity_conformance::Stores;
use parking_lot::Mutex;
use postgres_fixture::Server;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tempfile::TempDir;

/// The kinds of database.
#[derive(Clone, Copy, Debug)]
pub enum DatabaseKind<'a> {
    Postgres(&'a Server),
    Sqlite,
}

impl DatabaseKind<'static> {
    /// The PostgreSQL server that all tests share.
    pub fn postgres() -> Self {
        Self::Postgres(Server::shared())
    }
}

/// Creates databases; their folders are deleted on drop.
#[derive(Debug)]
pub struct TestDatabases<'a> {
    kind: DatabaseKind<'a>,
    folders: Mutex<Vec<TempDir>>,
}

impl<'a> TestDatabases<'a> {
    pub fn new(kind: DatabaseKind<'a>) -> Self {
        Self { kind, folders: Mutex::default() }
    }

    /// Settings of a new database without a schema.
    pub fn empty(&self) -> DatabaseSettings {
        match self.kind {
            DatabaseKind::Postgres(server) => patient(server.empty()),
            DatabaseKind::Sqlite => {
                let folder = tempfile::tempdir().expect("a folder");
                let settings = file(folder.path());
                self.folders.lock().push(folder);
                settings
            }
        }
    }

    /// Settings of a new database with the newest schema.
    pub async fn migrated(&self) -> DatabaseSettings {
        match self.kind {
            DatabaseKind::Postgres(server) => patient(server.copy_of("identity", migrate_elsewhere)),
            DatabaseKind::Sqlite => {
                let settings = self.empty();
                migrate(&settings).await.expect("an empty database can be migrated");
                settings
            }
        }
    }

    /// The stores on a new database.
    pub async fn stores(&self) -> Stores {
        let settings = self.migrated().await;
        stores(&Database::open(&settings, false).await.expect("a migrated database can be opened"))
    }
}

/// The stores on a database.
pub fn stores(database: &Database) -> Stores {
    let one = Arc::new(database.clone());
    Stores {
        users: one.clone(),
        emails: one.clone(),
        admissions: one.clone(),
        outbox: one.clone(),
        locks: one.clone(),
        roles: one.clone(),
        holders: one.clone(),
        groups: one.clone(),
        organisations: one.clone(),
        sessions: one.clone(),
        factors: one.clone(),
        security_keys: one.clone(),
        pending_steps: one.clone(),
        external: one.clone(),
        throttle: one.clone(),
        key_uses: one.clone(),
        config_uses: one.clone(),
        audit: one,
    }
}

/// Settings of an SQLite file in a folder.
pub fn file(folder: &Path) -> DatabaseSettings {
    patient(format!("sqlite:{}", folder.join("identity.db").display()))
}

/// Settings with longer timeouts, for slow test machines, and several connections.
pub fn patient(url: String) -> DatabaseSettings {
    let waits = Duration::from_secs(20);
    DatabaseSettings { acquire_timeout: waits, statement_timeout: waits, ..DatabaseSettings::new(url.into()) }
}

/// Migrates on a separate thread, outside the test's runtime.
fn migrate_elsewhere(url: &str) {
    std::thread::scope(|scope| {
        let work = scope.spawn(|| {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
            runtime.expect("a runtime").block_on(migrate(&patient(url.to_owned())))
        });
        work.join().expect("no panic").expect("an empty database can be migrated");
    });
}
