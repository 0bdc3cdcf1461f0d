//! A connection to either database, and transactions on it.

use crate::error::SqlError;
use crate::query_observer::QueryObserver;
use crate::row::SqlRow;
use crate::statement::{Statement, Value, bind_all};
use sqlx::pool::PoolConnection;
use sqlx::{AssertSqlSafe, Postgres, Sqlite};
use std::time::Duration;
use tokio::time::Instant;
use tracing::{Instrument as _, trace_span};

/// A connection of the pool.
enum DriverConnection {
    Postgres(PoolConnection<Postgres>),
    Sqlite(PoolConnection<Sqlite>),
}

impl DriverConnection {
    async fn execute(&mut self, statement: Statement, values: &[Value]) -> Result<u64, sqlx::Error> {
        match self {
            Self::Postgres(connection) => {
                let query = bind_all!(sqlx::query::<Postgres>(statement.postgres), values);
                query.execute(&mut **connection).await.map(|done| done.rows_affected())
            }
            Self::Sqlite(connection) => {
                let query = bind_all!(sqlx::query::<Sqlite>(statement.sqlite), values);
                query.execute(&mut **connection).await.map(|done| done.rows_affected())
            }
        }
    }

    async fn rows(&mut self, statement: Statement, values: &[Value]) -> Result<Vec<SqlRow>, sqlx::Error> {
        match self {
            Self::Postgres(connection) => {
                let query = bind_all!(sqlx::query::<Postgres>(statement.postgres), values);
                let rows = query.fetch_all(&mut **connection).await?;
                Ok(rows.into_iter().map(SqlRow::Postgres).collect())
            }
            Self::Sqlite(connection) => {
                let query = bind_all!(sqlx::query::<Sqlite>(statement.sqlite), values);
                let rows = query.fetch_all(&mut **connection).await?;
                Ok(rows.into_iter().map(SqlRow::Sqlite).collect())
            }
        }
    }

    /// Runs a statement that is planned for these values, and is not kept.
    async fn rows_once(&mut self, text: &str, values: &[Value]) -> Result<Vec<SqlRow>, sqlx::Error> {
        match self {
            Self::Postgres(connection) => {
                let query = bind_all!(sqlx::query::<Postgres>(AssertSqlSafe(text)), values);
                let rows = query.persistent(false).fetch_all(&mut **connection).await?;
                Ok(rows.into_iter().map(SqlRow::Postgres).collect())
            }
            Self::Sqlite(connection) => {
                let query = bind_all!(sqlx::query::<Sqlite>(AssertSqlSafe(text)), values);
                let rows = query.persistent(false).fetch_all(&mut **connection).await?;
                Ok(rows.into_iter().map(SqlRow::Sqlite).collect())
            }
        }
    }

    fn close_on_drop(&mut self) {
        match self {
            Self::Postgres(connection) => connection.close_on_drop(),
            Self::Sqlite(connection) => connection.close_on_drop(),
        }
    }
}

/// SQLite takes the write lock immediately. A deferred transaction that reads and then writes could fail, if another
/// transaction wrote in between.
const BEGIN: Statement = Statement { postgres: "BEGIN", sqlite: "BEGIN IMMEDIATE" };
const COMMIT: Statement = Statement { postgres: "COMMIT", sqlite: "COMMIT" };
const ROLLBACK: Statement = Statement { postgres: "ROLLBACK", sqlite: "ROLLBACK" };

/// A connection that is returned to the pool only if it is usable.
///
/// If a running statement is cancelled (dropped request or timeout), the connection is closed, because its state is
/// unknown. A dropped transaction is rolled back.
pub(crate) struct PooledConnection {
    /// `None` only during `drop`.
    kind: Option<DriverConnection>,
    answer_limit: Duration,
    observer: QueryObserver,
    in_transaction: bool,
    busy: bool,
}

/// The advisory lock for changes to users, groups, organisations and roles.
const DIRECTORY: i64 = 0x6775_6172_0001;

impl PooledConnection {
    pub(crate) fn postgres(
        connection: PoolConnection<Postgres>,
        answer_limit: Duration,
        observer: QueryObserver,
    ) -> Self {
        let kind = Some(DriverConnection::Postgres(connection));
        Self { kind, answer_limit, observer, in_transaction: false, busy: false }
    }

    pub(crate) fn sqlite(
        connection: PoolConnection<Sqlite>,
        answer_limit: Duration,
        observer: QueryObserver,
    ) -> Self {
        let kind = Some(DriverConnection::Sqlite(connection));
        Self { kind, answer_limit, observer, in_transaction: false, busy: false }
    }

    /// Begins a transaction that may write.
    pub(crate) async fn begin(&mut self) -> Result<(), SqlError> {
        // Set first, so that a cancelled `BEGIN` is rolled back, too.
        self.in_transaction = true;
        self.execute(BEGIN, &[]).await?;
        Ok(())
    }

    pub(crate) async fn commit(mut self) -> Result<(), SqlError> {
        self.execute(COMMIT, &[]).await?;
        self.in_transaction = false;
        Ok(())
    }

    /// Runs a statement. Returns the number of changed rows.
    pub(crate) async fn execute(
        &mut self,
        statement: impl Into<Statement>,
        values: &[Value],
    ) -> Result<u64, SqlError> {
        let statement = statement.into();
        self.guarded(statement.kind(), async |kind| kind.execute(statement, values).await).await
    }

    /// Runs a statement and returns its rows.
    pub(crate) async fn rows(
        &mut self,
        statement: impl Into<Statement>,
        values: &[Value],
    ) -> Result<Vec<SqlRow>, SqlError> {
        let statement = statement.into();
        self.guarded(statement.kind(), async |kind| kind.rows(statement, values).await).await
    }

    /// Runs a `SELECT` that was put together from constant parts. The text must not contain input.
    pub(crate) async fn select(&mut self, text: &str, values: &[Value]) -> Result<Vec<SqlRow>, SqlError> {
        self.guarded("select", async |kind| kind.rows_once(text, values).await).await
    }

    pub(crate) fn is_sqlite(&self) -> bool {
        matches!(self.kind, Some(DriverConnection::Sqlite(_)))
    }

    /// Runs a statement and returns its first row.
    pub(crate) async fn row(
        &mut self,
        statement: impl Into<Statement>,
        values: &[Value],
    ) -> Result<Option<SqlRow>, SqlError> {
        Ok(self.rows(statement, values).await?.into_iter().next())
    }

    /// Runs a statement that returns a count in the column `n`.
    pub(crate) async fn count(
        &mut self,
        statement: impl Into<Statement>,
        values: &[Value],
    ) -> Result<u64, SqlError> {
        self.row(statement, values).await?.map_or(Ok(0), |row| row.count("n"))
    }

    /// Whether a statement returns any row.
    pub(crate) async fn any(
        &mut self,
        statement: impl Into<Statement>,
        values: &[Value],
    ) -> Result<bool, SqlError> {
        Ok(!self.rows(statement, values).await?.is_empty())
    }

    /// Takes the lock for changes to users, groups, organisations and roles, until the transaction ends. SQLite needs
    /// no lock, because it has one writer at a time.
    pub(crate) async fn lock_directory(&mut self) -> Result<(), SqlError> {
        if matches!(self.kind, Some(DriverConnection::Postgres(_))) {
            self.rows("SELECT pg_advisory_xact_lock($1)", &[Value::from(DIRECTORY)]).await?;
        }
        Ok(())
    }

    async fn guarded<T>(
        &mut self,
        statement: &'static str,
        work: impl AsyncFnOnce(&mut DriverConnection) -> Result<T, sqlx::Error>,
    ) -> Result<T, SqlError> {
        let kind = self.kind.as_mut().expect("the connection exists until it is dropped");
        self.busy = true;
        let began = Instant::now();
        let span = trace_span!(target: "spans", "sql", otel.kind = "client", db.operation.name = statement);
        let done = tokio::time::timeout(self.answer_limit, work(kind).instrument(span)).await;
        self.observer.observe(statement, began.elapsed().as_secs_f64());
        match done {
            Ok(result) => {
                self.busy = false;
                result.map_err(SqlError::from)
            }
            Err(_) => Err(SqlError::Unavailable("the database did not respond in time".into())),
        }
    }
}

// Transactions use plain statements instead of sqlx's `Transaction` type. A connection that hangs must be closed, and
// `Transaction` does not allow closing its connection.
impl Drop for PooledConnection {
    fn drop(&mut self) {
        let Some(mut kind) = self.kind.take() else { return };
        if self.busy {
            kind.close_on_drop();
        } else if self.in_transaction {
            let limit = self.answer_limit;
            tokio::spawn(async move {
                let done = tokio::time::timeout(limit, kind.execute(ROLLBACK, &[])).await;
                if !matches!(done, Ok(Ok(_))) {
                    kind.close_on_drop();
                }
            });
        }
    }
}
