//! The settings in `[backup]`, and the backup schedule that they define. [`super::sections`] explains the attributes
//! that declare a setting.

use super::fault::Faults;
use super::formats::{CRON, PATH, PLACE};
use adapter_backup::{CronTimes, FileStore};
use application::backups::BackupSchedule;
use backup_files::{BackupFiles, Keys};
use domain::ClusterId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use smart_default::SmartDefault;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// Scheduled backups of the replicated state, which the leader writes.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize, SmartDefault)]
#[serde(deny_unknown_fields, default)]
pub struct BackupSection {
    /// The folder or the S3 bucket for backups. Without it, there are no scheduled backups. A folder must be outside
    /// `node.data_dir`, and should be on another disk. If the members do not share the folder, each member has only the
    /// backups that it wrote as the leader. The credentials, the region and the endpoint of a bucket are in the usual
    /// environment variables, such as `AWS_ACCESS_KEY_ID`. Below 0.6 Mbit/s, raise `AWS_TIMEOUT` from its default of
    /// `5min`. For a store that refuses the header `x-amz-checksum-sha256`, set
    /// `AWS_REQUEST_CHECKSUM_CALCULATION=when_required`.
    #[schemars(extend("format" = PLACE))]
    pub dir: String,
    /// When to write backups, in UTC. If the cluster was down at a scheduled time, the leader writes the missed backup
    /// later. The very first backup is written immediately.
    #[default = "@daily"]
    #[schemars(length(min = 1), extend("format" = CRON))]
    pub schedule: String,
    /// Interval at which the leader also writes the changes since the last backup, so that a restore can include them.
    /// 0 turns this off.
    #[default = 5]
    #[schemars(range(min = 0, max = 3600))]
    pub increment_seconds: u32,
    /// Size up to which the newest increment is replaced by a longer one, which avoids many small files. With 0, every
    /// change is written once. Use 0 for a bucket that keeps deleted versions.
    #[default = 262_144]
    #[schemars(range(max = 16_777_216))]
    pub increment_replace_bytes: u64,
    /// Number of backups to retain in the folder. Older ones are deleted, except those of other clusters and of other
    /// incarnations of this cluster.
    #[default = 7]
    #[schemars(range(min = 1, max = 10_000))]
    pub keep: usize,
    /// A file with the keys that encrypt backups. `guardian backup new-key` and `age-keygen` create such a file. It
    /// must contain a secret key, because a new leader reads the backups that the previous leader wrote.
    #[schemars(extend("format" = PATH))]
    pub key_file: String,
}

impl BackupSection {
    /// The keys for encryption; `None` without a file. Relative paths are relative to `folder`.
    pub(crate) fn keys(&self, faults: &mut Faults, folder: &Path) -> Option<Arc<Keys>> {
        const KEY: &str = "backup.key_file";
        if self.key_file.is_empty() {
            return None;
        }
        let text = faults.file(KEY, folder, &self.key_file)?;
        let keys = faults.check(KEY, Keys::parse(&String::from_utf8_lossy(&text)))?;
        if !keys.can_decrypt() {
            faults.add(KEY, "has no secret key (AGE-SECRET-KEY-1…)");
        }
        Some(Arc::new(keys))
    }

    /// Where the backups are; `None` without a schedule. Relative paths are relative to `folder`.
    pub(crate) fn files(
        &self,
        faults: &mut Faults,
        folder: &Path,
        data_dir: &Path,
        keys: Option<Arc<Keys>>,
        environment: &BTreeMap<String, String>,
    ) -> Option<BackupFiles> {
        if self.dir.is_empty() {
            return None;
        }
        let files =
            faults.check("backup.dir", BackupFiles::open_with(&self.dir, folder, keys, environment))?;
        if files.folder().is_some_and(|path| path.starts_with(data_dir)) {
            faults.add("backup.dir", "must be outside node.data_dir");
        }
        Some(files)
    }

    /// The schedule for these files; `None` if `schedule` is invalid. The format check reports that error.
    pub(crate) fn schedule(
        &self,
        files: BackupFiles,
        cluster_id: ClusterId,
        node_id: u64,
    ) -> Option<BackupSchedule> {
        Some(BackupSchedule {
            files: Arc::new(FileStore::new(
                files,
                adapter_raft::read_backup_head,
                format!("{cluster_id}-{node_id}"),
            )),
            cluster_id,
            times: Arc::new(CronTimes::parse(&self.schedule)?),
            keep: self.keep,
            retry_after: Duration::from_mins(1),
            increment_every: Duration::from_secs(self.increment_seconds.into()),
            replace_bytes: self.increment_replace_bytes,
        })
    }
}
