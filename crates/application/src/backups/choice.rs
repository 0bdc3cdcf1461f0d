//! Chooses the files of one incarnation for a restore, in a place to which several have written.

use super::owner::samples;
use crate::jobs::JobError;
use crate::ports::{BackupHead, BackupName, BackupStore};
use domain::{Incarnation, Revision, Timestamp};
use std::collections::{BTreeMap, BTreeSet};

/// The value of `--incarnation` for files from before format version 3.
const UNNAMED: &str = "none";
/// Stands for the incarnation of files that cannot be decrypted.
const UNKNOWN: &str = "unknown";

type FileHeads = BTreeMap<BackupName, BackupHead>;

/// The files of the `wanted` incarnation among `names`, which are of one cluster. Without `wanted`, fails if they are of
/// several incarnations.
pub async fn choose_incarnation(
    files: &dyn BackupStore,
    mut names: Vec<BackupName>,
    wanted: Option<&str>,
    format_time: fn(Timestamp) -> String,
) -> Result<Vec<BackupName>, JobError> {
    let sampled = files.heads(&samples(&names)).await?;
    let known = named_in(&sampled);
    let incarnations = by_incarnation(&sampled, &known);
    let Some(wanted) = wanted else {
        if incarnations.len() > 1 {
            return Err(format!(
                "the backups are from {} incarnations of the cluster, each with its own history. Choose one with \
                 --incarnation:{}",
                incarnations.len(),
                describe(&incarnations, format_time)
            ).into());
        }
        return Ok(names);
    };
    let Some(own) = incarnations.get(wanted) else {
        return Err(format!(
            "there are no backups of the incarnation {wanted}, only of:{}",
            describe(&incarnations, format_time)
        )
        .into());
    };

    let stems: BTreeSet<&str> = own.keys().map(|name| name.cluster.as_str()).collect();
    names.retain(|name| stems.contains(name.cluster.as_str()));
    let others =
        incarnations.iter().filter(|(id, _)| id.as_str() != wanted).flat_map(|(_, heads)| heads.keys());
    let shared: BTreeSet<&str> = others.map(|name| name.cluster.as_str()).collect();

    // Where incarnations have names that begin alike, only the head of each file tells them apart.
    let unsure: Vec<BackupName> =
        names.iter().filter(|name| shared.contains(name.cluster.as_str())).cloned().collect();
    let unsure = files.heads(&unsure).await?;
    // An unreadable file stays, so that the restore fails if it needs the file.
    let is_other = |name: &BackupName, head: &BackupHead| {
        matches!(head, BackupHead::Readable { .. }) && writer(name, head, &known).as_deref() != Some(wanted)
    };
    names.retain(|name| !unsure.get(name).is_some_and(|head| is_other(name, head)));
    Ok(names)
}

fn named_in(heads: &FileHeads) -> Vec<Incarnation> {
    heads.values().filter_map(BackupHead::incarnation).collect()
}

/// The id of the incarnation that wrote a file; `None` if the file is damaged and its name has no id.
fn writer(name: &BackupName, head: &BackupHead, known: &[Incarnation]) -> Option<String> {
    if let Some(named) = name.ids().1 {
        return Some(named.to_owned());
    }
    match head {
        BackupHead::Damaged(_) => None,
        BackupHead::Encrypted(_) => Some(UNKNOWN.to_owned()),
        BackupHead::Readable { .. } => {
            let upgraded = || {
                known.iter().copied().find(|incarnation| incarnation.was_unnamed_at(Revision(name.revision)))
            };
            Some(
                head.incarnation()
                    .or_else(upgraded)
                    .map_or_else(|| UNNAMED.to_owned(), |incarnation| incarnation.id.to_string()),
            )
        }
    }
}

/// The files by the id of their incarnation.
fn by_incarnation(heads: &FileHeads, known: &[Incarnation]) -> BTreeMap<String, FileHeads> {
    let mut found: BTreeMap<String, FileHeads> = BTreeMap::new();
    for (name, head) in heads {
        if let Some(id) = writer(name, head, known) {
            found.entry(id).or_default().insert(name.clone(), head.clone());
        }
    }
    // Beside readable files with the same kind of name, these are older ones for a key that was replaced.
    if heads.iter().any(|(name, head)| name.ids().1.is_none() && matches!(head, BackupHead::Readable { .. }))
    {
        found.remove(UNKNOWN);
    }
    found
}

/// A line for each incarnation, with the revisions and the times that its files cover.
fn describe(found: &BTreeMap<String, FileHeads>, format_time: fn(Timestamp) -> String) -> String {
    let line = |(id, heads): (&String, &FileHeads)| {
        let readable = heads.iter().filter_map(|(name, head)| match head {
            BackupHead::Readable { at, .. } => Some((name.revision, *at)),
            BackupHead::Encrypted(_) | BackupHead::Damaged(_) => None,
        });
        let point = |(revision, at): (u64, Timestamp)| format!("revision {revision} at {}", format_time(at));
        let range = match (readable.clone().min(), readable.max()) {
            (Some(first), Some(last)) => format!("from {} to {}", point(first), point(last)),
            _ => "encrypted for another key, or damaged".to_owned(),
        };
        ["\n  ".to_owned(), format!("{id:<16}  {range}")]
    };
    found.iter().flat_map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use domain::LogPosition;
    use domain::{Digest, IncarnationId};

    const A: &str = "00000000000000aa";
    const B: &str = "00000000000000bb";

    fn head(id: Option<&str>, upgraded_at: Option<u64>) -> BackupHead {
        let id = id.map(|id| IncarnationId::parse(id).expect("an id"));
        let incarnation = id.map(|id| Incarnation { id, upgraded_at: upgraded_at.map(Revision) });
        let at = Timestamp(0);
        let audit_head = Digest::default();
        let end = LogPosition { index: 0, revision: Revision(0), time: at, audit_head, incarnation };
        BackupHead::Readable { at, end: Some(end) }
    }

    #[track_caller]
    fn check(files: &[(&str, &BackupHead)], expected: &[&str]) {
        let file =
            |(name, head): &(&str, &BackupHead)| (BackupName::parse(name).expect("a name"), (*head).clone());
        let heads: FileHeads = files.iter().map(file).collect();
        assert_eq!(by_incarnation(&heads, &named_in(&heads)).into_keys().collect::<Vec<_>>(), expected);
    }

    #[test]
    fn files_without_an_id_belong_only_to_a_cluster_that_was_upgraded_after_them() {
        let old = head(None, None);
        let upgraded = head(Some(A), Some(9));
        check(&[("c-4.backup", &old), ("c-4-12.increment", &upgraded)], &[A]);
        check(&[("c-10.backup", &old), ("c-12.backup", &upgraded)], &[A, UNNAMED]);
        check(&[("c-4.backup", &old), ("c-12.backup", &head(Some(B), None))], &[B, UNNAMED]);
    }

    #[test]
    fn another_key_does_not_hide_another_incarnation() {
        let locked = BackupHead::Encrypted(String::new());
        let a = head(Some(A), None);
        let named = format!("c.{B}-2.backup");
        check(&[("c-4.backup", &a), (&named, &locked)], &[A, B]);
        check(&[("c-4.backup", &locked), (&named, &head(Some(B), None))], &[B, UNKNOWN]);
        check(&[("c-4.backup", &locked), ("c-9.backup", &a)], &[A]);
    }
}
