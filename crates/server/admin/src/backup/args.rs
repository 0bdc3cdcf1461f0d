//! The arguments of `guardian backup` and `guardian restore`.

use crate::args::{SettingsArgs, cluster_id};
use crate::revocations::RevocationArgs;
use crate::root_key::RootKeyArgs;
use clap::{Args, Subcommand};
use domain::ClusterId;
use guardian_toolkit::given_time::GivenTime;
use std::path::PathBuf;

/// `guardian backup`.
#[derive(Debug, Subcommand)]
pub enum BackupCommand {
    /// Verify a backup completely, without a cluster.
    ///
    /// Checks that nothing is damaged or missing, and that every document satisfies its schema. For a folder, checks
    /// the state that `guardian restore` would restore from it. Names the root keys that its secret values need.
    #[command(after_help = "Example: guardian backup verify prod.backup")]
    Verify {
        /// File that `guardian cluster backup` wrote, or the value of `backup.dir`: a folder or `s3://BUCKET/PREFIX`.
        #[arg(value_name = "PATH")]
        from: String,
        /// Which state to use, if there are several backups.
        #[command(flatten)]
        wanted: WantedState,
        #[command(flatten)]
        keys: Box<RootKeyArgs>,
    },
    /// Print a new key for encrypted backups.
    ///
    /// Save the output in a file, and keep a copy outside the cluster. Without the key, encrypted backups cannot be
    /// restored.
    #[command(after_help = "Example: guardian backup new-key > backup.key")]
    NewKey,
}

/// Which state to restore from several backups. By default, the newest one.
#[derive(Args, Debug, Default)]
pub struct WantedState {
    /// Restores the state at this revision. Needs a backup folder or bucket, not a single file.
    #[arg(long, value_name = "REVISION", conflicts_with = "to_time")]
    pub to_revision: Option<u64>,
    /// Restores the state at this time, such as 2027-01-31T12:00:00Z or '2 hours ago'. Needs a backup folder or
    /// bucket, not a single file.
    #[arg(long, value_name = "TIME", value_parser = GivenTime::past)]
    pub to_time: Option<GivenTime>,
    /// The id of the old cluster, if there are backups of several clusters.
    #[arg(long, value_name = "ID", value_parser = cluster_id)]
    pub cluster: Option<ClusterId>,
    /// The incarnation of the old cluster, if there are backups of several. A bootstrap and a recovery each begin one.
    /// The command lists them if it needs this option.
    #[arg(long, value_name = "ID")]
    pub incarnation: Option<String>,
    /// File with the secret key of encrypted backups. Default for a restore: `backup.key_file` of the settings.
    #[arg(long, value_name = "FILE")]
    pub key: Option<PathBuf>,
}

/// `guardian restore`.
#[derive(Args, Debug)]
pub struct RestoreArgs {
    /// File that `guardian cluster backup` wrote, or the value of `backup.dir`: a folder or `s3://BUCKET/PREFIX`.
    #[arg(long, value_name = "PATH")]
    pub from: String,
    /// Which state to use, if there are several backups.
    #[command(flatten)]
    pub wanted: WantedState,
    /// The settings of the first member of the new cluster.
    #[command(flatten)]
    pub settings: SettingsArgs,
    /// Deletes configs whose documents break their schemas instead of refusing the backup. Their history stays. Such a
    /// config does not fall back to the document of its base.
    #[arg(long)]
    pub delete_invalid: bool,
    /// Restores although a root key of the backup is missing. Its secret values stay sealed, and their documents are
    /// neither checked nor deleted.
    #[arg(long)]
    pub without_root_key: bool,
    #[command(flatten)]
    pub revocations: RevocationArgs,
    /// Restores only on the member with this name. Also does nothing if the data folder already has data, or if the
    /// other members already form a cluster. Use this option if the command runs before each start of a node.
    #[arg(long, value_name = "NAME")]
    pub only_on: Option<String>,
}
