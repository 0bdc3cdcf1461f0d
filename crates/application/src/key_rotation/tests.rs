//! The steps of a rotation, as the overview sees them.

use super::entries::{KeyGroup, groups};
use super::needs::StoredNeeds;
use super::reports::{HeldKeysNote, ReportedKeys};
use crate::ports::HeldKeyKind::{Backup, Cluster, Pepper, Root, Signing};
use crate::ports::{CountsByKey, HeldKey, HeldKeyKind, KeyStage};
use domain::Timestamp;

/// Each text has the keys of a member: `-` marks an old key, and `+` the next one. `?` is a member without a report.
fn reported(kind: HeldKeyKind, members: &[&str]) -> ReportedKeys {
    let key = |word: &str| match word.split_at(1) {
        ("-", name) => HeldKey::unnamed(kind, name, KeyStage::Old),
        ("+", name) => HeldKey::unnamed(kind, name, KeyStage::Next),
        _ => HeldKey::unnamed(kind, word, KeyStage::Current),
    };
    let mut reported = ReportedKeys::default();
    for (text, number) in members.iter().zip(1..) {
        if *text == "?" {
            reported.unreported.push(format!("n{number}"));
        } else {
            let note =
                HeldKeysNote { keys: text.split_whitespace().map(key).collect(), ..HeldKeysNote::default() };
            reported.notes.insert(format!("n{number}"), note);
        }
    }
    reported
}

/// `count` things need the key `a`; `None` if they were not counted.
fn group(kind: HeldKeyKind, reported: &ReportedKeys, count: Option<u64>) -> KeyGroup {
    let counts = count.map(|count| CountsByKey::from([("a".to_owned(), count)]));
    let stored = StoredNeeds {
        passwords: counts.clone(),
        factors: counts.clone(),
        backups: counts.clone(),
        projects: counts.unwrap_or_default(),
        has_enrolment: true,
    };
    groups(reported, &stored, Timestamp(0)).into_iter().find(|group| group.kind == kind).expect("a group")
}

fn can_remove_a(group: &KeyGroup) -> bool {
    group.keys.iter().any(|entry| entry.key.name == "a" && entry.keep_because.is_none())
}

/// Also checks that the key `a` can be removed exactly if the step says so.
#[track_caller]
fn check(kind: HeldKeyKind, members: &[&str], count: Option<u64>, expected: &str) {
    let group = group(kind, &reported(kind, members), count);
    let step = group.next_step.as_deref().unwrap_or("nothing");
    assert!(step.contains(expected), "{step}");
    assert_eq!(can_remove_a(&group), step.starts_with("Remove a"), "{step}");
}

#[test]
fn each_state_of_a_rotation_has_its_step() {
    check(Pepper, &["a", "a", "?"], Some(2), "nothing");
    check(Pepper, &["a +b", "a", "a"], Some(2), "Copy b from n1 to n2, n3");
    check(Pepper, &["a +b", "a +b", "?"], Some(2), "Start, upgrade or remove n3");
    check(Pepper, &["a +b", "a +b"], Some(2), "secrets_in_use on n1, n2.");
    check(Pepper, &["-a b", "a +b"], Some(0), "secrets_in_use on n2.");
    check(Pepper, &["-a b", "-a b"], Some(2), "Keep a, because 2 passwords need it");
    check(Pepper, &["b", "-a b"], Some(0), "Remove a from n2.");
    check(Pepper, &["b", "b"], Some(0), "nothing");
    check(Cluster, &["-a b"], Some(1), "1 second factor needs it");
    check(Root, &["-a b"], Some(3), "secret-key rotate");
    check(Backup, &["-a b"], Some(7), "7 backups need it");
    check(Backup, &["-a b"], Some(0), "Remove a");
}

#[test]
fn what_is_not_known_keeps_a_key() {
    check(Pepper, &["-a b", "?"], Some(0), "remove n2");
    check(Pepper, &["-a b"], None, "could not be counted");
    check(Backup, &["b", "-c b"], Some(0), "could not be counted");
}

#[test]
fn a_key_that_was_removed_too_early_is_named_beside_later_steps() {
    check(Cluster, &["b"], Some(1), "No member reports the key a");
    check(Pepper, &["b +c"], Some(1), "To use c");
}

#[test]
fn an_old_key_is_kept_until_what_it_signed_has_expired() {
    let can_remove = |kind, minutes: i64, issues_certificates| {
        // The first member has just restarted without the old key, which must not delay the others.
        let mut reported = reported(kind, &["b", "-a b"]);
        let note = reported.notes.get_mut("n2").expect("a member");
        note.uptime_ms = minutes * 60_000;
        note.issues_certificates = issues_certificates;
        can_remove_a(&group(kind, &reported, Some(0)))
    };
    assert!(!can_remove(Signing, 14, false) && can_remove(Signing, 15, true));
    assert!(!can_remove(Cluster, 14, false) && can_remove(Cluster, 15, false));
    assert!(!can_remove(Cluster, 23 * 60, true) && can_remove(Cluster, 24 * 60, true));
}

#[test]
fn a_member_with_other_keys_is_named() {
    let differing = |members: &[&str]| reported(Signing, members).differing(Signing).join(" ");
    assert_eq!(differing(&["a", "a", "?"]), "");
    assert_eq!(differing(&["b", "b", "b", "a"]), "n4");
    assert_eq!(differing(&["b", "-a b", "b"]), "n2", "it still accepts the old key");
    assert_eq!(differing(&["a +b", "-a b", "-a b"]), "n1");
    assert_eq!(differing(&["a", "a", ""]), "n3");
    assert_eq!(differing(&["a", "b"]), "n1 n2");
    check(Signing, &["b", "b", "b", "a"], None, "Copy b from n1 to n4");
}

#[test]
fn factors_wait_for_every_member() {
    let key = HeldKey::unnamed(Cluster, "b", KeyStage::Current);
    assert_eq!(reported(Cluster, &["-a b", "a +b", "a", "?"]).not_using(&key), ["n2", "n3", "n4"]);
}

#[test]
fn only_a_time_in_its_name_tells_the_age_of_a_key() {
    let created_at = |name| HeldKey::unnamed(Pepper, "a", KeyStage::Old).named(name).created_at;
    assert_eq!(created_at("pepper-1795253400"), Some(Timestamp(1_795_253_400_000)));
    for name in ["pepper-2", "pepper-20261121", "pepper-9223372036854775807", "env"] {
        assert_eq!(created_at(name), None, "{name}");
    }
}
