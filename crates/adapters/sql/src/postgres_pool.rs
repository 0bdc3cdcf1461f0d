//! The connections to a PostgreSQL server. The pool hands out only connections that can write, to the current address.

use crate::error::{OpenError, SqlError};
use crate::repair::APPLICATION_NAME;
use crate::settings::DatabaseSettings;
use parking_lot::Mutex;
use secrecy::ExposeSecret as _;
use sqlx::postgres::{PgConnectOptions, PgPool, PgPoolOptions};
use sqlx::{ConnectOptions as _, Connection as _, PgConnection};
use std::str::FromStr as _;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout};

/// Maximum lifetime of a connection to a server, so that a changed address is picked up.
const LIFETIME_MAX: Duration = Duration::from_mins(30);
const READ_ONLY: &str = "the server is read-only: it is a standby, or default_transaction_read_only is on";

/// A pool of connections to a server.
#[derive(Clone, Debug)]
pub(crate) struct PostgresPool {
    pub(crate) connections: PgPool,
    /// When the address last changed to another server or database. Older connections are closed.
    moved_at: Arc<Mutex<Option<Instant>>>,
}

impl PostgresPool {
    /// A pool that connects on first use.
    pub(crate) fn new(settings: &DatabaseSettings) -> Result<Self, OpenError> {
        let limits = [settings.statement_timeout, settings.idle_in_transaction_timeout]
            .map(|limit| i64::try_from(limit.as_millis()).unwrap_or(i64::MAX).to_string());
        let moved_at = Arc::new(Mutex::new(None::<Instant>));
        let moved = moved_at.clone();

        let pool = PgPoolOptions::new()
            .max_connections(settings.connections_max)
            .acquire_timeout(settings.acquire_timeout)
            .max_lifetime(LIFETIME_MAX)
            // Set the timeouts after connecting, because some connection poolers refuse start-up options.
            .after_connect(move |connection, _| {
                let [statement, idle] = limits.clone();
                Box::pin(async move {
                    let set = "SELECT set_config('statement_timeout', $1, false),
                               set_config('idle_in_transaction_session_timeout', $2, false),
                               set_config('lock_timeout', $1, false)";
                    sqlx::query(set)
                        .bind(statement)
                        .bind(idle)
                        .execute(&mut *connection)
                        .await
                        .map_err(explained)?;
                    if can_write(connection).await? {
                        Ok(())
                    } else {
                        Err(sqlx::Error::Configuration(READ_ONLY.into()))
                    }
                })
            })
            // The check below takes the place of the pool's own ping, so it costs no further round trip.
            .test_before_acquire(false)
            .before_acquire(move |connection, about| {
                let moved_at = *moved.lock();
                let is_current = moved_at.is_none_or(|at| about.age < at.elapsed());
                Box::pin(async move { Ok(is_current && can_write(connection).await?) })
            });

        Ok(Self { connections: pool.connect_lazy_with(postgres_options(settings)?), moved_at })
    }

    /// Uses these options for new connections. Open connections stay if they lead to the same database, so a password
    /// that is not valid yet causes no outage.
    pub(crate) fn reconfigure(&self, new: PgConnectOptions) {
        let place = |options: &PgConnectOptions| {
            let database = options.get_database().unwrap_or(options.get_username()).to_owned();
            (options.get_host().to_owned(), options.get_port(), options.get_socket().cloned(), database)
        };
        let moves = place(&self.connections.connect_options()) != place(&new);
        self.connections.set_connect_options(new);
        if moves {
            *self.moved_at.lock() = Some(Instant::now());
        }
    }

    /// Why a new connection is not usable; `None` if it is. The pool retries a refused connection and a read-only server
    /// until its time limit, and then reports only the time limit.
    pub(crate) async fn diagnose(&self) -> Option<SqlError> {
        let attempt = async {
            let mut connection = self.connections.connect_options().connect().await?;
            let writable = can_write(&mut connection).await;
            connection.close().await.ok();
            writable
        };
        match timeout(self.connections.options().get_acquire_timeout(), attempt).await {
            Ok(Ok(true)) => None,
            Ok(Ok(false)) => Some(SqlError::Unavailable(READ_ONLY.into())),
            Ok(Err(error)) => Some(SqlError::Unavailable(SqlError::from(error).to_string())),
            Err(_) => Some(SqlError::Unavailable("the server does not respond to a new connection".into())),
        }
    }
}

/// The pool only logs the errors of a new connection, and tries another. So the error must carry its advice itself.
fn explained(error: sqlx::Error) -> sqlx::Error {
    sqlx::Error::Configuration(SqlError::from(error).to_string().into())
}

async fn can_write(connection: &mut PgConnection) -> Result<bool, sqlx::Error> {
    let select = "SELECT current_setting('transaction_read_only') = 'off'";
    sqlx::query_scalar(select).fetch_one(connection).await
}

/// The options for connecting to a server.
pub(crate) fn postgres_options(settings: &DatabaseSettings) -> Result<PgConnectOptions, OpenError> {
    let options = PgConnectOptions::from_str(settings.url.expose_secret())
        .map_err(|_| OpenError::Settings("the PostgreSQL URL cannot be parsed"))?;
    Ok(options
        .application_name(APPLICATION_NAME)
        // PgBouncer refuses this start-up parameter, and no column has a floating-point type.
        .extra_float_digits(None)
        .log_statements(log::LevelFilter::Trace)
        .log_slow_statements(log::LevelFilter::Warn, settings.slow_statement))
}
