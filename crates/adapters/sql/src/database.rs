//! The database: its pools, reads and transactions.

use crate::connection::PooledConnection;
use crate::error::{OpenError, SqlError};
use crate::migrations;
use crate::postgres_pool::{PostgresPool, postgres_options};
use crate::query_observer::QueryObserver;
use crate::row::SqlRow;
use crate::settings::{ANSWER_SLACK, DatabaseSettings, DatabaseTarget};
use crate::statement::{Statement, Value};
use limiter::{Limiter, LimiterRules};
use parking_lot::Mutex;
use secrecy::SecretString;
use sqlx::ConnectOptions;
use sqlx::sqlite::{
    SqliteConnectOptions, SqliteJournalMode, SqlitePool, SqlitePoolOptions, SqliteSynchronous,
};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::OnceCell;

/// The attempts, such as sign-ins, that wait for unfinished attempts with the same throttle key.
const WAITING_ATTEMPTS: LimiterRules = LimiterRules::new("waiting_sign_ins", 32, 256);

/// Maximum number of retries of a read on another connection. Changes are never retried.
const READ_RETRIES: u32 = 2;

/// All identity stores, in one database. Clones share their connections.
#[derive(Clone, Debug)]
pub struct Database {
    pools: Pools,
    settings: DatabaseSettings,
    /// The URL for new connections. It takes the place of the URL in `settings`.
    url: Arc<Mutex<SecretString>>,
    migrate: bool,
    /// Set once the schema version has been checked. Nothing is read or written until then.
    prepared: Arc<OnceCell<()>>,
    observer: QueryObserver,
    /// Slots for sign-ins that wait until other attempts with the same throttle key have finished.
    pub(crate) wait_slots: Limiter<String>,
}

/// The connections of this process to its database.
#[derive(Clone, Copy, Debug)]
pub struct Connections {
    /// The number of open connections.
    pub open: u32,
    /// The number of idle connections.
    pub idle: usize,
    /// The maximum number of open connections.
    pub max: u32,
}

#[derive(Clone, Debug)]
enum Pools {
    Postgres(PostgresPool),
    /// SQLite has one writer at a time. Writers of this process wait in the pool, which is fair and needs no
    /// polling. Only writers of other processes wait for the lock of the file.
    Sqlite {
        readers: SqlitePool,
        writer: SqlitePool,
    },
}

impl Database {
    /// Opens the database. With `migrate`, first brings the schema up to date. Otherwise the schema must already have
    /// the version of this release. In both cases, a schema that is one version newer is accepted.
    pub async fn open(settings: &DatabaseSettings, migrate: bool) -> Result<Self, OpenError> {
        let database = Self::open_later(settings, migrate)?;
        match database.prepare().await {
            Ok(()) => Ok(database),
            Err(error) => Err(database.explain(error).await),
        }
    }

    /// Opens the database for a command that only reads the users and the audit log. Such a command also meets the
    /// database of the previous release, which it must not migrate.
    pub async fn open_for_reading(settings: &DatabaseSettings) -> Result<Self, OpenError> {
        let database = Self::open_later(settings, false)?;
        let check = async || {
            migrations::check_at_least(&mut database.any_writer().await?, migrations::READABLE_VERSION_MIN)
                .await
        };
        if let Err(error) = database.prepared.get_or_try_init(check).await {
            return Err(database.explain(error).await);
        }
        Ok(database)
    }

    /// As [`Self::open`], for a node that starts while its database is unavailable: [`Self::ping`] opens the database
    /// later. Until then all calls fail with
    /// [`IdentityError::Unavailable`](application::ports::identity::IdentityError::Unavailable).
    pub fn open_later(settings: &DatabaseSettings, migrate: bool) -> Result<Self, OpenError> {
        let pools = match settings.target()? {
            DatabaseTarget::Postgres => Pools::Postgres(PostgresPool::new(settings)?),
            DatabaseTarget::Sqlite(path) => {
                let options = sqlite_options(settings, &path);
                let pool = |connections| {
                    let options = SqlitePoolOptions::new().max_connections(connections);
                    options.acquire_timeout(settings.acquire_timeout)
                };
                Pools::Sqlite {
                    readers: pool(settings.connections_max)
                        .connect_lazy_with(options.clone().pragma("query_only", "ON")),
                    writer: pool(1).connect_lazy_with(options),
                }
            }
        };
        Ok(Self {
            pools,
            settings: settings.clone(),
            url: Arc::new(Mutex::new(settings.url.clone())),
            migrate,
            prepared: Arc::default(),
            observer: QueryObserver::default(),
            wait_slots: Limiter::new(WAITING_ATTEMPTS),
        })
    }

    /// The same database; `observe` receives the kind of each statement, such as `select`, and its duration in seconds.
    #[must_use]
    pub fn observed(self, observe: impl Fn(&'static str, f64) + Send + Sync + 'static) -> Self {
        Self { observer: QueryObserver::new(observe), ..self }
    }

    /// Migrates the schema if requested, and checks its version.
    async fn prepare(&self) -> Result<(), OpenError> {
        let prepare = async || {
            if self.migrate {
                let url = self.url.lock().clone();
                migrations::migrate(&DatabaseSettings { url, ..self.settings.clone() }).await?;
            }
            migrations::check(&mut self.any_writer().await?).await
        };
        self.prepared.get_or_try_init(prepare).await?;
        Ok(())
    }

    /// Checks that the database responds, can be written, and has the schema of this release.
    pub async fn ping(&self) -> Result<(), OpenError> {
        let check = async {
            self.prepare().await?;
            // Checks the schema each time, because a dump of an earlier release may have been restored.
            migrations::check(&mut self.reader().await?).await
        };
        match check.await {
            Ok(()) => Ok(()),
            Err(error) => Err(self.explain(error).await),
        }
    }

    /// Replaces the time limit of the pool by the reason for it.
    async fn explain(&self, error: OpenError) -> OpenError {
        match &self.pools {
            Pools::Postgres(pool) if error.is_pool_timeout() => {
                pool.diagnose().await.map_or(error, Into::into)
            }
            _ => error,
        }
    }

    /// Connects with another URL from now on, such as one with a rotated password. Refuses a URL that
    /// [`DatabaseSettings::check`] refuses, and every change to or from a SQLite file.
    pub fn change_url(&self, url: SecretString) -> Result<(), OpenError> {
        let settings = DatabaseSettings { url, ..self.settings.clone() };
        settings.check()?;
        let (Pools::Postgres(pool), false) = (&self.pools, settings.is_file()) else {
            return Err(OpenError::Settings("a change to or from a SQLite file needs a restart"));
        };
        pool.reconfigure(postgres_options(&settings)?);
        *self.url.lock() = settings.url;
        Ok(())
    }

    /// The numbers of open and idle connections.
    pub fn connections(&self) -> Connections {
        let max = self.settings.connections_max;
        match &self.pools {
            Pools::Postgres(PostgresPool { connections: pool, .. }) => {
                Connections { open: pool.size(), idle: pool.num_idle(), max }
            }
            Pools::Sqlite { readers, writer } => Connections {
                open: readers.size() + writer.size(),
                idle: readers.num_idle() + writer.num_idle(),
                max: max + 1,
            },
        }
    }

    /// Closes all connections as they become free.
    pub async fn close(&self) {
        match &self.pools {
            Pools::Postgres(pool) => pool.connections.close().await,
            Pools::Sqlite { readers, writer } => {
                readers.close().await;
                writer.close().await;
            }
        }
    }

    /// Runs a read. If the connection is dead, retries on another connection. Does not retry if no connection is
    /// available or the response takes too long.
    pub(crate) async fn read(
        &self,
        statement: impl Into<Statement>,
        values: &[Value],
    ) -> Result<Vec<SqlRow>, SqlError> {
        let statement = statement.into();
        let mut retries = 0;
        loop {
            let mut connection = self.reader().await?;
            match connection.rows(statement, values).await {
                Err(SqlError::Lost(error)) if retries < READ_RETRIES => {
                    retries += 1;
                    tracing::debug!(error, retries, "database read failed: retrying");
                }
                other => return other,
            }
        }
    }

    /// Reads the first row.
    pub(crate) async fn read_one(
        &self,
        statement: impl Into<Statement>,
        values: &[Value],
    ) -> Result<Option<SqlRow>, SqlError> {
        Ok(self.read(statement, values).await?.into_iter().next())
    }

    /// Begins a transaction that may write.
    pub(crate) async fn begin(&self) -> Result<PooledConnection, SqlError> {
        let mut connection = self.writer().await?;
        connection.begin().await?;
        Ok(connection)
    }

    /// Begins a transaction that changes users, groups, organisations or roles. Such transactions run one at a time.
    pub(crate) async fn begin_directory(&self) -> Result<PooledConnection, SqlError> {
        let mut transaction = self.begin().await?;
        transaction.lock_directory().await?;
        Ok(transaction)
    }

    /// Empties the write-ahead log of SQLite, which has earlier versions of rows. Returns false if other connections
    /// still use the log after the busy timeout.
    pub(crate) async fn truncate_log(&self) -> Result<bool, SqlError> {
        if !self.settings.is_file() {
            return Ok(true);
        }
        let row = self.writer().await?.row("PRAGMA wal_checkpoint(TRUNCATE)", &[]).await?;
        Ok(row.map(|row| row.count("busy")).transpose()? == Some(0))
    }

    /// A connection for reads.
    pub(crate) async fn reader(&self) -> Result<PooledConnection, SqlError> {
        self.must_be_prepared()?;
        match &self.pools {
            Pools::Postgres(pool) => Ok(PooledConnection::postgres(
                pool.connections.acquire().await?,
                self.answer_limit(),
                self.observer.clone(),
            )),
            Pools::Sqlite { readers, .. } => Ok(PooledConnection::sqlite(
                readers.acquire().await?,
                self.answer_limit(),
                self.observer.clone(),
            )),
        }
    }

    async fn writer(&self) -> Result<PooledConnection, SqlError> {
        self.must_be_prepared()?;
        self.any_writer().await
    }

    fn must_be_prepared(&self) -> Result<(), SqlError> {
        if self.prepared.initialized() {
            return Ok(());
        }
        Err(SqlError::Unavailable("the database was not opened yet".into()))
    }

    /// A connection that may write, without checking the schema version.
    async fn any_writer(&self) -> Result<PooledConnection, SqlError> {
        match &self.pools {
            Pools::Postgres(pool) => Ok(PooledConnection::postgres(
                pool.connections.acquire().await?,
                self.answer_limit(),
                self.observer.clone(),
            )),
            Pools::Sqlite { writer, .. } => Ok(PooledConnection::sqlite(
                writer.acquire().await?,
                self.answer_limit(),
                self.observer.clone(),
            )),
        }
    }

    fn answer_limit(&self) -> Duration {
        self.settings.statement_timeout + ANSWER_SLACK
    }
}

/// The options for opening a SQLite file. The file must exist: [`migrations::migrate`] creates it.
pub(crate) fn sqlite_options(settings: &DatabaseSettings, path: &Path) -> SqliteConnectOptions {
    SqliteConnectOptions::new()
        .filename(path)
        .create_if_missing(false)
        .journal_mode(SqliteJournalMode::Wal)
        // Acknowledged changes survive a power failure.
        .synchronous(SqliteSynchronous::Full)
        .foreign_keys(true)
        // Deleted rows are overwritten, so that an erasure also leaves no earlier version of a row.
        .pragma("secure_delete", "ON")
        // One batch of the audit log can change more than the default of 1,000 pages, and the next changes the same ones.
        .pragma("wal_autocheckpoint", "4000")
        .busy_timeout(settings.acquire_timeout)
        .log_statements(log::LevelFilter::Trace)
        .log_slow_statements(log::LevelFilter::Warn, settings.slow_statement)
}
