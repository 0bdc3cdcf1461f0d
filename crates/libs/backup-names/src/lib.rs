//! The names of backups and increments, and which of them a restore needs. This crate does no I/O.

use std::fmt;

/// The file extension of a backup.
const BACKUP: &str = ".backup";
/// The file extension of an increment.
const INCREMENT: &str = ".increment";
/// Length of the id of an incarnation.
const INCARNATION_DIGITS: usize = 16;

/// A file name, which describes the file's content. Sorts by cluster and revision.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct BackupName {
    /// The id of the cluster. If another incarnation of the cluster used the place first, `.` and the id of the
    /// incarnation follow.
    pub cluster: String,
    /// The revision up to which the file contains changes.
    pub revision: u64,
    /// The revision after which an increment starts; `None` for a full backup.
    pub after: Option<u64>,
}

impl BackupName {
    /// Parses the name of a file; `None` for other files.
    pub fn parse(name: &str) -> Option<Self> {
        if let Some(stem) = name.strip_suffix(BACKUP) {
            let (cluster, revision) = number(stem)?;
            return Some(Self { cluster: cluster.to_owned(), revision, after: None });
        }
        let (rest, revision) = number(name.strip_suffix(INCREMENT)?)?;
        let (cluster, after) = number(rest)?;
        Some(Self { cluster: cluster.to_owned(), revision, after: Some(after) })
    }

    /// The id of the cluster, and that of the incarnation if the name has one.
    pub fn ids(&self) -> (&str, Option<&str>) {
        let is_id =
            |id: &str| id.len() == INCARNATION_DIGITS && id.bytes().all(|byte| byte.is_ascii_hexdigit());
        match self.cluster.split_once('.') {
            Some((cluster, incarnation)) if is_id(incarnation) => (cluster, Some(incarnation)),
            _ => (&self.cluster, None),
        }
    }
}

/// Splits the last number off a name.
fn number(name: &str) -> Option<(&str, u64)> {
    let (rest, number) = name.rsplit_once('-')?;
    let is_plain = number.bytes().all(|byte| byte.is_ascii_digit()) && !rest.is_empty();
    Some((rest, number.parse().ok().filter(|_| is_plain)?))
}

impl fmt::Display for BackupName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { cluster, revision, after } = self;
        match after {
            Some(after) => write!(f, "{cluster}-{after}-{revision}{INCREMENT}"),
            None => write!(f, "{cluster}-{revision}{BACKUP}"),
        }
    }
}

/// The shortest chain of increments that continues from `revision`, in order. `names` are files of one cluster. The
/// last increment ends at the newest revision that can be restored.
pub fn chain(names: &[BackupName], revision: u64) -> Vec<&BackupName> {
    let mut increments: Vec<(u64, &BackupName)> =
        names.iter().filter_map(|name| Some((name.after?, name))).collect();
    increments.sort_unstable();
    let mut chain: Vec<&BackupName> = Vec::new();
    let mut reached: u64 = revision;
    let mut best: Option<&BackupName> = None;
    for (after, name) in increments {
        if after > reached {
            let Some(next) = best.take() else { break };
            chain.push(next);
            reached = next.revision;
        }
        if after <= reached && name.revision > best.map_or(reached, |best| best.revision) {
            best = Some(name);
        }
    }
    chain.extend(best);
    chain
}

/// The files to delete if only the newest `keep` backups are retained: older backups, and the increments that only
/// older backups need. `names` are files of one cluster.
pub fn superseded(names: &[BackupName], keep: usize) -> Vec<&BackupName> {
    let mut backups: Vec<u64> =
        names.iter().filter(|name| name.after.is_none()).map(|name| name.revision).collect();
    backups.sort_unstable();
    let Some(oldest) = backups.get(backups.len().saturating_sub(keep)).copied() else { return Vec::new() };
    let is_old = |name: &&BackupName| match name.after {
        Some(_) => name.revision <= oldest,
        None => name.revision < oldest,
    };
    names.iter().filter(is_old).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(texts: &[&str]) -> Vec<BackupName> {
        texts.iter().map(|text| BackupName::parse(text).expect("a name")).collect()
    }

    #[test]
    fn names_are_parsed_and_written() {
        for text in ["prod-1042.backup", "prod-2-7.backup", "prod-2-7-9.increment"] {
            assert_eq!(BackupName::parse(text).expect("a name").to_string(), text);
        }
        let name = &names(&["prod-2-7-9.increment"])[0];
        assert_eq!((name.cluster.as_str(), name.after, name.revision), ("prod-2", Some(7), 9));
        let named = names(&["prod-2.00000000000000af-7-9.increment", "prod.old-7.backup"]);
        assert_eq!(
            [named[0].ids(), named[1].ids()],
            [("prod-2", Some("00000000000000af")), ("prod.old", None)]
        );
        for text in
            ["prod.backup", "prod-1.txt", "prod-+1.backup", "-1.backup", "prod-1.increment", "prod-1.part"]
        {
            assert_eq!(BackupName::parse(text), None, "{text}");
        }
    }

    #[test]
    fn increments_are_deleted_with_the_last_backup_that_needs_them() {
        let all = names(&[
            "c-9.backup",
            "c-10.backup",
            "c-200.backup",
            "c-9-10.increment",
            "c-10-15.increment",
            "c-5-9.increment",
        ]);
        let old = |keep: usize| {
            let mut found: Vec<String> =
                superseded(&all, keep).into_iter().map(ToString::to_string).collect();
            found.sort_unstable();
            found
        };
        assert_eq!(old(2), ["c-5-9.increment", "c-9-10.increment", "c-9.backup"]);
        assert_eq!(old(3), ["c-5-9.increment"]);
        assert_eq!(superseded(&all[3..], 1), Vec::<&BackupName>::new());
    }

    #[test]
    fn a_chain_has_every_change_once_if_possible() {
        let found = |revision: u64, texts: &[&str]| -> Vec<u64> {
            chain(&names(texts), revision).into_iter().map(|name| name.revision).collect()
        };
        let all = ["c-4.backup", "c-4-10.increment", "c-10-20.increment", "c-20-30.increment"];
        assert_eq!(found(4, &all), [10, 20, 30]);
        assert_eq!(found(12, &all), [20, 30]);
        assert_eq!((found(30, &all), found(3, &all)), (vec![], vec![]));
        // Two leaders wrote the same changes.
        assert_eq!(
            found(4, &["c-4-10.increment", "c-4-15.increment", "c-8-12.increment", "c-15-16.increment"]),
            [15, 16]
        );
        assert_eq!(found(4, &["c-4-10.increment", "c-8-12.increment", "c-9-14.increment"]), [10, 14]);
        // The changes from 11 to 12 are missing.
        assert_eq!(found(4, &["c-4-10.increment", "c-12-20.increment"]), [10]);
    }
}
