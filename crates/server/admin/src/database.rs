//! `guardian migrate` and `guardian audit verify`: commands on the identity database.

use crate::args::{SettingsArgs, assignment};
use crate::{audit_anchor, terminal};
use adapter_sql::Database;
use anyhow::{Context as _, bail};
use application::identity;
use application::ports::identity::{AuditSourceStore as _, UseKind};
use domain::ClusterId;
use guardian_settings::{IdentitySettings, load};
use std::path::Path;
use std::time::Duration;

/// Maximum time that a node needs to store a new audit anchor (the verified start and end of the audit log) in its data
/// folder.
const ANCHOR_KEPT_WITHIN: Duration = Duration::from_secs(5);
const NO_DATABASE: &str = "identity.database is not set";

/// Migrates the database schema to the current version.
pub fn migrate(args: &SettingsArgs) -> anyhow::Result<()> {
    let identity = settings(args)?;
    runtime()?.block_on(async {
        adapter_sql::migrate(&identity.database).await?;
        Database::open(&identity.database, false).await.map(drop)
    })?;
    terminal::print(format_args!(
        "The identity database has schema version {}.",
        adapter_sql::schema_version()
    ));
    Ok(())
}

/// Verifies the audit log by reading the database directly.
pub fn verify_audit(config: Option<&Path>, overrides: &[String]) -> anyhow::Result<()> {
    let overrides = overrides.iter().map(|text| assignment(text));
    let overrides = overrides.collect::<Result<Vec<_>, _>>().map_err(anyhow::Error::msg)?;
    let config = config.context("--config is missing")?;
    let settings = load(config, &overrides)?;
    let data_dir = settings.data_dir.clone();
    let identity = settings.identity.context(NO_DATABASE)?;
    runtime()?.block_on(verify(&identity, &data_dir, &settings.cluster_id))
}

async fn verify(identity: &IdentitySettings, data_dir: &Path, cluster: &ClusterId) -> anyhow::Result<()> {
    let database = Database::open_for_reading(&identity.database).await?;
    let mut anchor = audit_anchor::read(data_dir)?;
    let verified = loop {
        let verified = identity::verify_audit(&database, anchor.as_ref()).await?;
        if verified.first_bad.is_some() {
            // Another node may have set a new anchor and pruned records. Give this node time to store that anchor.
            tokio::time::sleep(ANCHOR_KEPT_WITHIN).await;
        }
        let newer = audit_anchor::read(data_dir)?;
        // If verification failed and the anchor has changed, verify again: the missing records may have been pruned.
        if verified.first_bad.is_none() || newer == anchor {
            break verified;
        }
        anchor = newer;
    };
    if let Some(bad) = verified.first_bad {
        bail!("audit record {bad} was changed or is missing");
    }
    if has_stopped(&database, cluster).await {
        bail!(
            "the records are unchanged, but the audit of cluster {cluster} has stopped, because another cluster has \
             used its identity database; see docs/backups.md#the-identity-database"
        );
    }

    terminal::print(match anchor {
        Some(anchor) => format!("The cluster confirms records {} to {}.", anchor.cut.number + 1, anchor.end.number),
        None => "The data folder has no audit anchor: records missing at the beginning or the end cannot be detected."
            .to_owned(),
    });
    let last = verified.last.number;
    terminal::print(match verified.records {
        0 => "The audit has no records.".to_owned(),
        records => format!("Records {} to {last} are unchanged.", last + 1 - records),
    });
    Ok(())
}

/// Whether the cluster found its audit stopped when it last used the database. An earlier schema does not show that.
async fn has_stopped(database: &Database, cluster: &ClusterId) -> bool {
    let last_use = async |kind| {
        let used = database.last_use(kind).await.ok()??;
        (used.cluster.split('/').next() == Some(cluster.as_str())).then_some(used.at)
    };
    last_use(UseKind::Stopped).await > last_use(UseKind::Audited).await
}

fn settings(args: &SettingsArgs) -> anyhow::Result<IdentitySettings> {
    load(&args.config, &args.overrides)?.identity.context(NO_DATABASE)
}

fn runtime() -> anyhow::Result<tokio::runtime::Runtime> {
    tokio::runtime::Builder::new_current_thread().enable_all().build().context("cannot start a thread")
}
