//! The source of a restore: one backup, or a folder or a bucket with backups and increments.

use super::args::WantedState;
use crate::terminal;
use adapter_backup::FileStore;
use adapter_pki::certificate::format_time;
use adapter_raft::store::backup::BackupOrigin;
use adapter_raft::store::replay::{Replay, RestoreTarget};
use anyhow::{Context as _, bail};
use application::backups::choose_incarnation;
use backup_files::{BackupFiles, BackupName, Keys, chain, decrypted};
use domain::Revision;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Number of increments that are copied from a bucket at the same time.
const COPIED_AT_ONCE: usize = 16;
/// Maximum number of times that the files are listed, if listed increments keep disappearing.
const LISTINGS_MAX: usize = 10;

/// Produces the requested state as a single backup file. `from` is a path or a bucket URL. `work` is a folder for
/// intermediate files, which need up to three times the size of the backup.
pub(crate) async fn prepare(
    from: &str,
    wanted: &WantedState,
    keys: Option<Arc<Keys>>,
    work: &Path,
) -> anyhow::Result<PathBuf> {
    let target = target(wanted);
    if !BackupFiles::is_bucket(from) && !Path::new(from).is_dir() {
        if std::fs::metadata(from).is_ok_and(|found| !found.is_file()) {
            bail!(
                "{from} is a pipe or a device, but a backup is read more than once: save it in a file first"
            );
        }
        return single_file(wanted, decrypted(Path::new(from), keys.as_deref(), work)?);
    }
    let (files, single) = place(from, keys)?;
    if let Some(single) = single {
        return single_file(wanted, fetch(&files, &single, work).await?);
    }
    let heads = FileStore::new(files.clone(), adapter_raft::read_backup_head, String::new());
    let mut names = list(&files, &heads, wanted).await?;
    let base = base(&files, &names, target).await?;
    let increments = chain(&names, base.revision);
    let file = fetch(&files, base, work).await?;
    if increments.is_empty() || target == RestoreTarget::Revision(Revision(base.revision)) {
        check_end(&names, target, base.revision)?;
        return Ok(file);
    }
    terminal::print(format_args!("Applying the changes after {base}."));
    let data_dir = work.join("state");
    let mut replay = Replay::begin(&file, &data_dir, target)?;
    let mut listings = 1;
    let is_reached = loop {
        match apply(&files, &names, &mut replay, work).await {
            // A running cluster replaces its last increment with a longer one every few seconds.
            Err(error) if error.kind() == ErrorKind::NotFound && listings < LISTINGS_MAX => {
                names = list(&files, &heads, wanted).await?;
                listings += 1;
            }
            applied => break applied?,
        }
    };
    let revision = replay.position().revision.0;
    if !is_reached {
        check_end(&names, target, revision)?;
    } else if let RestoreTarget::Revision(wanted) = target
        && wanted.0 != revision
    {
        bail!("there is no revision {wanted}: a recovery skipped it");
    }
    let restored = work.join("restored.backup");
    replay.finish(&restored)?;
    std::fs::remove_dir_all(data_dir)?;
    Ok(restored)
}

/// Applies the increments that continue the current state of `replay`. Returns whether the target is reached.
async fn apply(
    files: &BackupFiles,
    names: &[BackupName],
    replay: &mut Replay,
    work: &Path,
) -> io::Result<bool> {
    let mut is_reached = false;
    for some in chain(names, replay.position().revision.0).chunks(COPIED_AT_ONCE) {
        for increment in files.fetch(some, work).await? {
            is_reached = is_reached || replay.add(&increment)?;
            if increment.starts_with(work) {
                std::fs::remove_file(increment)?;
            }
        }
        if is_reached {
            break;
        }
    }
    Ok(is_reached)
}

/// Uses a single backup file. It holds only one state, so a target revision or time is refused.
fn single_file(wanted: &WantedState, file: PathBuf) -> anyhow::Result<PathBuf> {
    if wanted.incarnation.is_some() {
        bail!("--incarnation needs a backup folder or bucket, not a single backup file");
    }
    if target(wanted) != RestoreTarget::Newest {
        bail!("--to-revision and --to-time need a backup folder or bucket, not a single backup file");
    }
    Ok(file)
}

/// The folder or the bucket, plus the file name if the URL points to a single backup.
fn place(from: &str, keys: Option<Arc<Keys>>) -> anyhow::Result<(BackupFiles, Option<BackupName>)> {
    let single = from.rsplit_once('/').and_then(|(place, name)| Some((place, BackupName::parse(name)?)));
    let (place, single) = match single.filter(|_| BackupFiles::is_bucket(from)) {
        Some((place, name)) => (place, Some(name)),
        None => (from, None),
    };
    Ok((BackupFiles::open(place, Path::new(""), keys)?, single))
}

async fn fetch(files: &BackupFiles, name: &BackupName, work: &Path) -> anyhow::Result<PathBuf> {
    let paths = files.fetch(&[name], work).await;
    let path = paths.with_context(|| format!("cannot read {}", files.display_path(name).display()))?.pop();
    path.context("no file was read")
}

fn target(wanted: &WantedState) -> RestoreTarget {
    match (wanted.to_revision, &wanted.to_time) {
        (Some(revision), _) => RestoreTarget::Revision(Revision(revision)),
        (None, Some(time)) => {
            // A time without fractional seconds means the end of that second. `guardian backup verify` prints only
            // whole seconds, and a restore to a printed time must include the changes made within that second.
            let ms = if time.announce().contains('.') { time.instant().millisecond() } else { 999 };
            RestoreTarget::Time(domain::Timestamp(time.instant().unix_timestamp() * 1000 + i64::from(ms)))
        }
        (None, None) => RestoreTarget::Newest,
    }
}

/// The files of one incarnation of one cluster, sorted by revision.
async fn list(
    files: &BackupFiles,
    heads: &FileStore,
    wanted: &WantedState,
) -> anyhow::Result<Vec<BackupName>> {
    let mut names = files.list().await.context("the backups cannot be listed")?;
    if let Some(cluster) = &wanted.cluster {
        names.retain(|name| name.ids().0 == cluster.as_str());
    }
    let mut clusters: Vec<&str> = names.iter().map(|name| name.ids().0).collect();
    clusters.sort_unstable();
    clusters.dedup();
    if clusters.len() > 1 {
        bail!(
            "the folder has backups of several clusters: {}. Choose one with --cluster",
            clusters.join(", ")
        );
    }
    let mut names = choose_incarnation(heads, names, wanted.incarnation.as_deref(), format_time)
        .await
        .map_err(|error| anyhow::anyhow!(error))?;
    names.sort_by_key(|name| (name.revision, name.after));
    Ok(names)
}

/// The newest backup that has no changes after the target.
async fn base<'n>(
    files: &BackupFiles,
    names: &'n [BackupName],
    target: RestoreTarget,
) -> anyhow::Result<&'n BackupName> {
    for name in names.iter().rev().filter(|name| name.after.is_none()) {
        let is_early = match target {
            RestoreTarget::Newest => true,
            RestoreTarget::Revision(wanted) => name.revision <= wanted.0,
            RestoreTarget::Time(wanted) => {
                let bytes = files.beginning(name).await?;
                let origin = BackupOrigin::read(bytes.as_slice(), &files.display_path(name))?;
                origin.position.map_or(origin.at, |position| position.time) <= wanted
            }
        };
        if is_early {
            return Ok(name);
        }
    }
    bail!("there is no backup from which the requested state can be restored")
}

/// Checks that the files reach the target. `revision` is the last revision that they can restore. Fails if the target
/// is a later revision, or if an increment is missing and the target may lie after the gap.
fn check_end(names: &[BackupName], target: RestoreTarget, revision: u64) -> anyhow::Result<()> {
    if target == RestoreTarget::Revision(Revision(revision)) {
        return Ok(());
    }
    let later = names.iter().filter(|name| name.after.is_some_and(|after| after > revision));
    if let Some(next) = later.min_by_key(|name| name.after) {
        bail!(
            "an increment is missing: {next} does not continue revision {revision}. To restore the state before the \
             missing changes: --to-revision {revision}"
        );
    }
    if let (RestoreTarget::Time(_), Some(next)) = (target, names.iter().find(|name| name.revision > revision))
    {
        bail!(
            "the state at that time is unknown: no increment has the changes between revision {revision} and {next}. \
             To restore the state before these changes: --to-revision {revision}"
        );
    }
    if let RestoreTarget::Revision(wanted) = target {
        bail!("the backups end at revision {revision}, before revision {wanted}");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ends(names: &[&str], target: RestoreTarget, revision: u64) -> String {
        let names: Vec<_> = names.iter().map(|name| BackupName::parse(name).expect("a name")).collect();
        check_end(&names, target, revision).map_or_else(|error| error.to_string(), |()| "complete".to_owned())
    }

    #[test]
    fn a_time_between_the_last_increment_and_the_next_backup_is_refused() {
        let names = ["c-4.backup", "c-4-9.increment", "c-900.backup"];
        let time = RestoreTarget::Time(domain::Timestamp::default());
        let said = ends(&names, time, 9);
        assert!(
            said.contains("between revision 9 and c-900.backup") && said.ends_with("--to-revision 9"),
            "{said}"
        );
        assert_eq!(ends(&names[..2], time, 9), "complete");
    }

    #[test]
    fn missing_increments_are_named() {
        let names = ["c-4.backup", "c-4-9.increment", "c-12-20.increment", "c-20-30.increment"];
        let wanted = |revision: u64| RestoreTarget::Revision(Revision(revision));
        for target in [RestoreTarget::Newest, wanted(15)] {
            let said = ends(&names, target, 9);
            assert!(said.contains("c-12-20.increment does not continue revision 9"), "{said}");
        }
        assert_eq!(ends(&names, wanted(9), 9), "complete");
        assert_eq!(ends(&names[..2], RestoreTarget::Newest, 9), "complete");
        assert_eq!(ends(&names[..2], wanted(10), 9), "the backups end at revision 9, before revision 10");
    }
}
