//! Refuses a restore into an identity database that a running cluster uses.

use crate::terminal;
use adapter_sql::{Database, DatabaseSettings, OpenError};
use adapter_system::SystemClock;
use anyhow::{Context as _, bail};
use application::identity::DATABASE_USE_MS;
use application::ports::Clock as _;
use application::ports::identity::{AuditSourceStore as _, DatabaseUse, UseKind};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// An older use shows a stopped cluster even if the clocks differ, in milliseconds.
const LONG_AGO_MS: i64 = 15 * 60 * 1000;
/// Pause between two reads of the last use.
const READ_INTERVAL: Duration = Duration::from_millis(250);

/// Fails if a cluster renews its use of the database. A database that cannot be read is left to the search for
/// revocations, and to the new nodes, which make the same check.
pub(super) fn refuse_if_in_use(settings: &DatabaseSettings) -> anyhow::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.context("cannot start a thread")?.block_on(async {
        match Database::open(settings, false).await {
            Ok(database) => watch(&database).await,
            Err(OpenError::Older { found, .. }) if found > 0 => {
                terminal::print_error(format_args!(
                    "warning: the identity database is from an earlier release, and does not show whether a running \
                     cluster uses it. Do not start the new members while one does"
                ));
                Ok(())
            }
            Err(_) => Ok(()),
        }
    })
}

async fn watch(database: &Database) -> anyhow::Result<()> {
    let first = last_uses(database).await;
    if first.iter().all(|used| SystemClock.now().0.saturating_sub(used.at.0) > LONG_AGO_MS) {
        return Ok(());
    }

    terminal::print("Checking that no running cluster uses the identity database.");
    let deadline = Instant::now() + Duration::from_millis(DATABASE_USE_MS);
    while Instant::now() < deadline {
        sleep(READ_INTERVAL).await;
        if let Some(last) = last_uses(database).await.into_iter().find(|used| !first.contains(used)) {
            bail!(
                "the running cluster {} uses this identity database, and a second cluster would end its audit and \
                 remove its roles. Nothing was restored. To replace that cluster, stop its members. To practise, \
                 restore with a copy of the database: see docs/backups.md",
                last.cluster.escape_debug()
            );
        }
    }
    Ok(())
}

/// The last use of each kind; none if the database cannot be read.
async fn last_uses(database: &Database) -> Vec<DatabaseUse> {
    let audited = database.last_use(UseKind::Audited).await;
    let stopped = database.last_use(UseKind::Stopped).await;
    audited.and_then(|audited| Ok(audited.into_iter().chain(stopped?).collect())).unwrap_or_default()
}
