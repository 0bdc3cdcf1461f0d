//! `guardian backup verify` checks a backup; `guardian restore` makes a new cluster from one.

mod args;
mod database_use;
mod identity_check;
mod root_keys;
mod source;

use crate::revocations::RevocationSearch;
use crate::root_key::RootKeyArgs;
use crate::terminal;
use adapter_pki::certificate::format_time;
use adapter_raft::network::{ANY_NODE, PeerTls, Peers, Tcp};
use adapter_raft::store::backup::{BackupReader, VerifiedBackup};
use adapter_raft::type_config::PeerInfo;
use adapter_raft::{RestoredMember, restore_member, stored_node_id};
use adapter_schema::JsonSchemaEngine;
use adapter_security::RootKeySources;
use adapter_system::SystemClock;
use anyhow::{Context as _, bail};
use application::ports::Clock as _;
use application::{BackupCheck, DocumentFailure};
use backup_files::Keys;
use domain::Restore;
use guardian_settings::ServerSettings;
use root_keys::BackupRootKeys;
use source::prepare;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tempfile::TempDir;
use tokio::time::{Instant, sleep};

pub use args::{BackupCommand, RestoreArgs, WantedState};

/// Maximum number of failing documents that a message names.
const FAILURES_SHOWN: usize = 10;
/// How to repeat a restore.
const RETRY: &str = "empty this data folder and restore again, before you start any member";
/// Time limit for the response of another member.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(1);
/// Pause before members that did not respond are asked again.
const ASK_INTERVAL: Duration = Duration::from_secs(1);

/// Fully verifies a backup, or the requested state in a backup folder, and prints a summary.
pub fn verify(from: &str, wanted: &WantedState, root_keys: &RootKeyArgs) -> anyhow::Result<()> {
    if let Some(folder) = root_keys.root_keys.as_ref().filter(|folder| !folder.is_dir()) {
        let exists = folder.try_exists().with_context(|| format!("--root-keys: {}", folder.display()))?;
        let fault = if exists { "is not a folder" } else { "does not exist" };
        bail!("--root-keys: {} {fault}; name the folder with the files root-N.key", folder.display());
    }
    let sources = match &root_keys.config {
        Some(file) => Some(
            guardian_settings::load(file, &[])
                .with_context(|| file.display().to_string())?
                .root_keys
                .sources(),
        ),
        None => root_keys.root_keys.clone().map(RootKeySources::in_folder),
    };
    let are_required = sources.is_some();
    let root_keys = BackupRootKeys { sources, are_required, may_follow_later: false };
    let work = work_folder(&std::env::temp_dir(), "guardian-verify-")?;
    let (backup, invalid) = read(from, wanted, keys(wanted)?, root_keys, work.path())?;
    if !invalid.is_empty() {
        bail!(summary(&invalid));
    }
    let origin = backup.origin();
    let state = backup.state();
    terminal::print(format_args!(
        "{from}: valid backup of cluster {} at revision {}, made at {}; configs: {}",
        origin.cluster_id,
        origin.revision,
        format_time(origin.at),
        state.config_count()
    ));
    print_details(&backup);
    if are_required && state.seeds().next().is_some() {
        terminal::print(format_args!("The given root keys are the right ones for this backup."));
    }
    Ok(())
}

fn print_details(backup: &VerifiedBackup) {
    if let Some(incarnation) = backup.state().header().incarnation {
        terminal::print(format_args!("The backup is from incarnation {}.", incarnation.id));
    }
    root_keys::needed(backup.state()).into_iter().for_each(terminal::print);
}

/// Prints a new key file.
pub fn new_key() -> anyhow::Result<()> {
    let file = format!("# created: {}\n{}", format_time(SystemClock.now()), Keys::new_file());
    terminal::print_secret(file.trim_end())
        .context("cannot write the key to standard output, for its owner only")
}

/// Reads the keys from the key file on the command line, if there is one.
fn keys(wanted: &WantedState) -> anyhow::Result<Option<Arc<Keys>>> {
    let Some(file) = &wanted.key else { return Ok(None) };
    let keys = user_files::fs::read_to_string(file).and_then(|text| Keys::parse(&text));
    Ok(Some(Arc::new(keys.with_context(|| format!("cannot use the keys in {}", file.display()))?)))
}

/// Writes the state of a backup into the data folder of the first member of a new cluster.
pub fn restore(args: &RestoreArgs) -> anyhow::Result<()> {
    let file = &args.settings.config;
    let settings = guardian_settings::load(file, &args.settings.overrides)
        .with_context(|| file.display().to_string())?;
    if let Some(member) = &args.only_on
        && (settings.values.node.name != *member
            || stored_node_id(&settings.data_dir)?.is_some()
            || is_in_cluster(&settings)?)
    {
        terminal::print("Nothing to restore here.");
        return Ok(());
    }
    if settings.join {
        bail!("this member joins an existing cluster, but only an initial member can be restored");
    }
    if let Some(identity) = &settings.identity {
        database_use::refuse_if_in_use(&identity.database)?;
    }

    // The data folder holds every document: files in it must be readable by the owner only.
    rustix::process::umask(rustix::fs::Mode::from_raw_mode(0o077));
    let work = work_folder(&settings.data_dir, "restore-")?;
    let keys = keys(&args.wanted)?.or(settings.backup_keys);
    let root_keys = BackupRootKeys {
        sources: Some(settings.root_keys.sources()),
        are_required: !args.without_root_key,
        may_follow_later: true,
    };
    let (backup, invalid) = read(&args.from, &args.wanted, keys, root_keys, work.path())?;
    if !invalid.is_empty() && !args.delete_invalid {
        bail!("{}\nTo restore without these documents, add --delete-invalid", summary(&invalid));
    }

    let search = RevocationSearch {
        args: &args.revocations,
        database: settings.identity.as_ref().map(|identity| &identity.database),
        state: backup.state(),
        after: backup.state().revision(),
        admin_key: Some(settings.admin_key_hash),
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let findings = runtime.context("cannot start a thread")?.block_on(search.run());
    findings.require_answer()?;
    if findings.is_admin_key_replaced() {
        bail!(domain::RestoreError::ReplacedAdminKey);
    }

    let restore = Restore {
        cluster_id: settings.cluster_id,
        admin_key: guardian_settings::admin_key(settings.admin_key_hash)?,
        at: SystemClock.now(),
        request_id: adapter_raft::random_request_id("restore")?,
        invalid: invalid.into_iter().map(|failure| failure.id).collect(),
        revocations: findings.revocations()?,
    };
    let member =
        RestoredMember { id: settings.node_id, data_dir: settings.data_dir, members: settings.members };
    let revision = restore_member(&backup, &restore, &member)?;
    let origin = backup.origin();
    let made_at = format_time(backup.origin().at);
    terminal::print(format_args!(
        "Restored cluster {} at revision {} as cluster {} at revision {revision}.",
        origin.cluster_id, origin.revision, restore.cluster_id
    ));
    print_details(&backup);
    terminal::print(format_args!("Changes after {made_at} are lost."));
    findings.print(backup.state());
    if findings.has_log_reached(revision) {
        terminal::print_error(format_args!(
            "warning: the audit log is beyond the new revision, which derives from the time, so the audit of this \
             cluster would stop. Check this machine's clock and wait a minute. Then {RETRY}"
        ));
    }
    if let Some(identity) = &settings.identity {
        identity_check::report(&identity.database, backup.state());
    }
    terminal::print(
        "Start this member. Start the other members with empty data folders: they copy its state.",
    );
    Ok(())
}

/// Whether the other members already form a cluster. If so, this node's data folder is empty because the node lost its
/// disk. Restoring a backup would then form a second cluster with the same id.
fn is_in_cluster(settings: &ServerSettings) -> anyhow::Result<bool> {
    if settings.named_members.is_empty() {
        // If the member ids are configured, a restore on this node alone cannot form a second cluster: the other
        // members would need new data folders too. So there is no need to ask them.
        return Ok(false);
    }
    terminal::print("Asking the other members whether the cluster exists.");
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.context("cannot start threads")?;
    Ok(runtime.block_on(cluster_exists(settings.peer_tls.clone(), &settings.named_members)))
}

/// Returns `true` as soon as a member reports a cluster, or `false` once all members have responded without one.
pub async fn cluster_exists(tls: PeerTls, members: &[PeerInfo]) -> bool {
    let peers = Peers::new(Arc::new(Tcp), tls);
    let mut silent = members.to_vec();
    loop {
        let mut unanswered = Vec::new();
        for member in silent {
            match peers.status_at(ANY_NODE, &member, Instant::now() + ANSWER_TIMEOUT).await {
                Ok(status) if status.initialized => return true,
                Ok(_) => {}
                Err(_) => unanswered.push(member),
            }
        }
        if unanswered.is_empty() {
            return false;
        }
        silent = unanswered;
        sleep(ASK_INTERVAL).await;
    }
}

/// A new folder for intermediate files, which only the owner can read. It is deleted on drop.
fn work_folder(within: &Path, prefix: &str) -> anyhow::Result<TempDir> {
    let made = std::fs::create_dir_all(within)
        .and_then(|()| tempfile::Builder::new().prefix(prefix).tempdir_in(within));
    made.with_context(|| format!("cannot create a folder in {}", within.display()))
}

/// Reads and verifies a backup. Returns the backup, and the documents in it that break their schemas.
fn read(
    from: &str,
    wanted: &WantedState,
    keys: Option<Arc<Keys>>,
    root_keys: BackupRootKeys,
    work: &Path,
) -> anyhow::Result<(VerifiedBackup, Vec<DocumentFailure>)> {
    // On a single-threaded runtime, the schema engine would validate on this thread, whose stack may be too small.
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build();
    let runtime = runtime.context("cannot start threads")?;
    let file = runtime.block_on(prepare(from, wanted, keys, work))?;
    let mut reader = BackupReader::open(&file).with_context(|| format!("cannot open {}", file.display()))?;
    // The reader has the state, with its seeds, only after its first batch.
    let mut batch = reader.next_documents()?;
    let check = BackupCheck::new(Arc::new(JsonSchemaEngine::default()));
    let mut check = runtime.block_on(root_keys.unlock(check, reader.state()))?;
    while let Some(documents) = batch {
        runtime.block_on(check.add(reader.state(), reader.schemas(), documents))?;
        batch = reader.next_documents()?;
    }
    let invalid = runtime.block_on(check.finish(reader.state(), reader.schemas()))?;
    if check.unchecked() > 0 {
        terminal::print_error(format_args!(
            "warning: documents not checked against their schemas, because their secret values stay sealed: {}",
            check.unchecked()
        ));
    }
    Ok((reader.finish()?, invalid))
}

/// The number of failing documents, followed by the first few of them, each with its first violation.
fn summary(invalid: &[DocumentFailure]) -> String {
    let lines = invalid.iter().take(FAILURES_SHOWN).map(|failure| {
        let first = failure.violations.first();
        let why = first.map(|violation| format!("{}: {}", violation.pointer, violation.message));
        format!("\n  {} version {}  {}", failure.id, failure.version, why.unwrap_or_default())
    });
    let lines: String = lines.collect();
    format!("{} documents in the backup break their schemas:{lines}", invalid.len())
}
