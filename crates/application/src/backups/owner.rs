//! Which files in `backup.dir` are those of the running cluster, and what it names new files.
//!
//! The first incarnation in a place names its files after the cluster id. Later ones add their own id to the names, so
//! that they never continue or overwrite the files of another.

use crate::jobs::JobError;
use crate::ports::{BackupHead, BackupLog, BackupName, BackupStore};
use domain::ClusterId;
use std::collections::BTreeMap;

/// The files with the id of the cluster, as the leader sees them.
#[derive(Debug)]
pub(crate) struct OwnBackups {
    /// How the names of new files begin.
    pub(crate) stem: String,
    /// The files with this stem that the cluster may continue, sorted by revision.
    pub(crate) names: Vec<BackupName>,
    /// All files that may be the cluster's own, with any stem. [`is_own`] decides before one is deleted.
    pub(crate) candidates: Vec<BackupName>,
    /// The backups and the newest increments of other incarnations.
    pub(crate) others: Vec<BackupName>,
}

impl OwnBackups {
    /// Lists the files. Fails if new files could be mistaken for existing ones.
    pub(crate) async fn list(
        files: &dyn BackupStore,
        cluster_id: &ClusterId,
        log: &dyn BackupLog,
    ) -> Result<Self, JobError> {
        let mut candidates = files.list().await?;
        candidates.retain(|name| name.ids().0 == cluster_id.as_str());

        let mut others = Vec::new();
        for (name, head) in files.heads(&samples(&candidates)).await? {
            if !is_own(log, &name, &head)? {
                others.push(name);
            }
        }

        let position = log.position();
        let plain = cluster_id.to_string();
        let is_taken = others.iter().any(|name| name.cluster == plain);
        let stem = match position.incarnation.map(|own| format!("{plain}.{}", own.id)) {
            Some(stem) if is_taken || candidates.iter().any(|name| name.cluster == stem) => stem,
            _ => plain,
        };

        let mut names: Vec<BackupName> =
            candidates.iter().filter(|name| name.cluster == stem).cloned().collect();
        if let Some(name) = names.last().filter(|name| name.revision > position.revision.0) {
            return Err(format!(
                "{} has changes that this cluster lacks, because the cluster has only revision {}; keep the files, \
                 and move them away or set another backup.dir",
                files.path(name),
                position.revision
            ).into());
        }

        names.retain(|name| !others.contains(name));
        let is_usable = |name: &BackupName| name.cluster == stem || name.ids().1.is_none();
        candidates.retain(|name| is_usable(name) && !others.contains(name));
        Ok(Self { stem, names, candidates, others })
    }
}

/// Whether the cluster may replace and delete a file: its incarnation wrote the file, or the file is damaged.
pub(crate) fn is_own(log: &dyn BackupLog, name: &BackupName, head: &BackupHead) -> Result<bool, JobError> {
    let own = log.position().incarnation;
    if let Some(named) = name.ids().1 {
        return Ok(own.is_some_and(|own| own.id.to_string() == named));
    }
    Ok(match (head, head.incarnation()) {
        (_, Some(writer)) => own == Some(writer),
        (BackupHead::Damaged(_), None) => true,
        (BackupHead::Encrypted(_), None) => false,
        (BackupHead::Readable { end, .. }, None) => {
            let was_unnamed = own.is_none_or(|own| own.was_unnamed_at(domain::Revision(name.revision)));
            was_unnamed && !end.as_ref().map_or(Ok(false), |end| log.contradicts(end))?
        }
    })
}

/// The files whose heads show who has written to a place: every backup, and of the increments whose names begin alike
/// the newest. There may be thousands of increments, and each is useless without a backup.
pub(crate) fn samples(names: &[BackupName]) -> Vec<BackupName> {
    let mut newest: BTreeMap<&str, &BackupName> = BTreeMap::new();
    for name in names.iter().filter(|name| name.after.is_some()) {
        let found = newest.entry(&name.cluster).or_insert(name);
        *found = name.max(*found);
    }
    names.iter().filter(|name| name.after.is_none()).chain(newest.into_values()).cloned().collect()
}
