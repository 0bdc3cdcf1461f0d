//! Decides whether a key can be removed and what an operator should do next, and says so in sentences.

use super::entries::KeyOverviewEntry;
use super::needs::{KeyDependent, KeyNeed, NeedExtent};
use super::reports::ReportedKeys;
use crate::ports::HeldKeyKind::{Backup, Cluster, PeerCa, Pepper, Root, ServerCa, Signing};
use crate::ports::{HeldKey, KeyStage};
use domain::Timestamp;

const RESTART: &str = "Then restart each of them, one at a time.";

/// Why a key must not be removed yet.
pub(super) fn keep_because(
    entry: &KeyOverviewEntry,
    reported: &ReportedKeys,
    now: Timestamp,
) -> Option<String> {
    if !entry.used_by.is_empty() {
        return Some(format!("it is in use on {}", entry.used_by.join(", ")));
    }
    if !reported.unreported.is_empty() {
        return Some(format!("the keys of {} are not known", reported.unreported.join(", ")));
    }
    let reasons: Vec<String> = entry.needs.iter().map(|need| reason(*need, now)).collect();
    (!reasons.is_empty()).then(|| reasons.join(", and "))
}

fn reason(need: KeyNeed, now: Timestamp) -> String {
    let things = need.what.name().replace('_', " ");
    match need.extent {
        NeedExtent::Count(1) => format!("1 {} needs it", things.trim_end_matches('s')),
        NeedExtent::Count(count) => format!("{count} {things} need it"),
        NeedExtent::Until(end) => {
            format!("{things} may need it for another {} min", end.0.abs_diff(now.0).div_ceil(60_000))
        }
        NeedExtent::NotCounted => format!("the {things} that need it could not be counted"),
    }
}

/// The next step for the keys of one kind. A rotation gives the new key to all members, has them use it, waits until
/// nothing needs the old key, and removes that.
pub(super) fn next_step(keys: &[KeyOverviewEntry], reported: &ReportedKeys) -> Option<String> {
    let in_stage = |stage| keys.iter().filter(move |entry| entry.key.stage == stage);
    let mut wanted: Vec<&KeyOverviewEntry> =
        in_stage(KeyStage::Current).chain(in_stage(KeyStage::Next)).collect();
    wanted.sort_by_key(|entry| {
        let is_next = |key: &HeldKey| key.fingerprint == entry.key.fingerprint && key.stage == KeyStage::Next;
        let is_awaited = reported.notes.values().any(|note| note.keys.iter().any(is_next));
        (is_awaited, entry.key.created_at, entry.held_by.len())
    });

    // A missing key may stay missing for long, so it must not hide the steps of a later rotation.
    let mut steps: Vec<String> = in_stage(KeyStage::Missing).map(|entry| bring_back(&entry.key)).collect();
    let rotation_step = spread(&wanted, reported)
        .or_else(|| wait_for_reports(keys, reported))
        .or_else(|| switch_to(&wanted.last()?.key, reported))
        .or_else(|| in_stage(KeyStage::Old).min_by_key(|old| old.needs.len()).map(retire));
    steps.extend(rotation_step);
    (!steps.is_empty()).then(|| steps.join(" "))
}

fn bring_back(key: &HeldKey) -> String {
    let name = &key.name;
    let users = format!("for the users that `guardian cluster keys --users {name}` lists");
    let otherwise = match key.kind {
        Pepper => format!(", or run `guardian user reset-password` {users}"),
        Cluster => format!(", or run `guardian user remove-second-factor` {users}"),
        Root => {
            ", and restart no member before you have read `guardian cluster secret-key status`".to_owned()
        }
        Signing | Backup | PeerCa | ServerCa => String::new(),
    };
    format!("No member reports the key {name}, which is still needed. Put it back{otherwise}.")
}

/// Asks for the newest of the wanted keys that some member lacks.
fn spread(wanted: &[&KeyOverviewEntry], reported: &ReportedKeys) -> Option<String> {
    let entry = wanted.iter().rfind(|entry| entry.held_by.len() < reported.notes.len())?;
    let lacking = reported.notes.keys().filter(|name| !entry.held_by.contains(name));
    let lacking = lacking.map(String::as_str).collect::<Vec<_>>().join(", ");
    let copy = format!("Copy {} from {} to {lacking}", entry.key.name, entry.held_by.first()?);
    Some(match entry.key.kind {
        Signing | Pepper | Cluster => format!("{copy}, with the setting identity.secrets_in_use. {RESTART}"),
        Backup => format!("{copy}. {RESTART}"),
        Root => format!("{copy}."),
        PeerCa | ServerCa => format!("Give {lacking} the files that `guardian pki rotate` wrote last."),
    })
}

fn wait_for_reports(keys: &[KeyOverviewEntry], reported: &ReportedKeys) -> Option<String> {
    let names = reported.unreported.join(", ");
    (keys.len() > 1 && !names.is_empty())
        .then(|| format!("Start, upgrade or remove {names}, whose keys are not known."))
}

fn switch_to(key: &HeldKey, reported: &ReportedKeys) -> Option<String> {
    let mut members = reported.not_using(key);
    members.retain(|name| !reported.unreported.contains(name));
    if members.is_empty() {
        return None;
    }
    let members = members.join(", ");
    let name = &key.name;
    Some(match key.kind {
        Signing | Pepper | Cluster => {
            format!(
                "To use {name}, remove the older key from identity.secrets_in_use on {members}. {RESTART}"
            )
        }
        Root | Backup => format!("Make {name} the newest key on {members}."),
        PeerCa | ServerCa => {
            format!("Give {members} certificates of the new CA, from `guardian pki rotate`.")
        }
    })
}

fn retire(old: &KeyOverviewEntry) -> String {
    let name = &old.key.name;
    let Some((need, why)) = old.needs.first().zip(old.keep_because.as_ref()) else { return remove(old) };
    let way = match need.what {
        _ if need.extent == NeedExtent::NotCounted => String::new(),
        KeyDependent::Passwords => format!(
            " A sign-in renews a password. `guardian cluster keys --users {name}` lists the users, for \
             `guardian user reset-password`."
        ),
        KeyDependent::SecondFactors => " Wait for the job encrypt-factors.".to_owned(),
        KeyDependent::Projects => " Run `guardian cluster secret-key rotate`.".to_owned(),
        KeyDependent::Backups => " Wait until newer backups have replaced them.".to_owned(),
        KeyDependent::AccessTokens | KeyDependent::InstanceCredentials => {
            " If it has leaked, remove it now.".to_owned()
        }
    };
    format!("Keep {name}, because {why}.{way}")
}

fn remove(old: &KeyOverviewEntry) -> String {
    let step = format!("Remove {} from {}", old.key.name, old.held_by.join(", "));
    let dumps = "Keep a copy for earlier dumps of the identity database.";
    let backups = "Keep a copy for earlier backups.";
    match old.key.kind {
        Signing => format!("{step}. {RESTART}"),
        Pepper => {
            format!("{step}. {RESTART} Deactivated users may need a new password if they return. {dumps}")
        }
        Cluster => {
            format!("{step}. {RESTART} That ends the password resets from before the rotation. {dumps}")
        }
        Root => format!("{step}. {backups}"),
        Backup => format!("{step}. {RESTART} {backups}"),
        PeerCa | ServerCa => format!("{step}, with the last step of `guardian pki rotate`."),
    }
}
