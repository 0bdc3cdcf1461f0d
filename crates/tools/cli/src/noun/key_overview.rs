//! `guardian cluster keys`: the keys of the members, and the state of their rotation.

use crate::invocation::Invocation;
use crate::output::{ListTable, ago, counted, note};
use clap::Args;
use guardian_client::api::{KeyNeedBody, KeyOverviewBody, KeyStandingBody, PlatformKeyAgeBody, operations};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};

/// `guardian cluster keys`.
#[derive(Args, Debug)]
pub struct KeyOverviewArgs {
    /// Fail unless this key can be removed from the members. Takes a name or a fingerprint
    #[arg(long, value_name = "KEY", conflicts_with = "users")]
    check_removal: Option<String>,
    /// List the users who still need this old pepper or cluster key
    #[arg(long, value_name = "KEY")]
    users: Option<String>,
}

struct KeyOverviewRow {
    kind: String,
    key: KeyStandingBody,
}

pub async fn run(invocation: &Invocation, args: KeyOverviewArgs) -> Result {
    let out = &invocation.out;
    let body: KeyOverviewBody = invocation.request(operations::get_cluster_keys())?.json().await?;
    if let Some(name) = &args.users {
        return list_users(invocation, &body, name);
    }
    if let Some(name) = &args.check_removal {
        let key = find(&body, name)?.key;
        if let Some(why) = &key.keep_because {
            let refusal = Failure::new(exit::CONFLICT, format!("{name} must not be removed: {why}"));
            return Err(refusal.advise("guardian cluster keys shows the next step"));
        }
        return out.value(&key, &key.name, || {
            format!("{name} can be removed from the members. Keep a copy for earlier backups.")
        });
    }

    let names: Vec<String> = rows(&body).into_iter().map(|row| row.key.name).collect();
    out.value(&body, &names.join("\n"), || page(&body, out.width()))?;
    if !body.unreported.is_empty() {
        let members = body.unreported.join(", ");
        note(&format!("warning: the keys of {members} are not known: no response"));
    }
    for omission in &body.omissions {
        note(&format!("warning: {omission}"));
    }
    Ok(())
}

/// Fails unless the list is complete, so that an empty list never means "not known".
fn list_users(invocation: &Invocation, body: &KeyOverviewBody, name: &str) -> Result {
    let KeyOverviewRow { kind, key } = find(body, name)?;
    if !matches!(kind.as_str(), "pepper" | "cluster") || key.state == "current" {
        return Err(Failure::usage(format!("{name} is not an old pepper or cluster key")));
    }
    let count = key.needed_by.iter().find(|need| need.until.is_none()).map_or(Some(0), |need| need.count);
    if key.users.is_empty() && count != Some(0) {
        let failure = Failure::new(exit::FAILED, format!("the users of {name} are not known"));
        return Err(failure.detail(body.omissions.join(" ")));
    }

    invocation.out.list(&key.users, &ListTable::new("users", "USER", String::clone))?;
    match count.filter(|count| *count > key.users.len() as u64) {
        Some(count) => {
            Err(Failure::new(exit::FAILED, format!("only {} of {count} users are listed", key.users.len())))
        }
        None => Ok(()),
    }
}

fn rows(body: &KeyOverviewBody) -> Vec<KeyOverviewRow> {
    let mut rows = Vec::new();
    for group in &body.kinds {
        rows.extend(
            group.keys.iter().map(|key| KeyOverviewRow { kind: group.kind.clone(), key: key.clone() }),
        );
    }
    rows
}

/// Also accepts the name of the key's file.
fn find(body: &KeyOverviewBody, name: &str) -> Result<KeyOverviewRow> {
    let stem = name.trim_end_matches(".key").trim_end_matches(".pem");
    let mut found = rows(body).into_iter().filter(|row| row.key.name == stem || row.key.fingerprint == name);
    match (found.next(), found.next()) {
        (Some(row), None) => Ok(row),
        (Some(_), Some(_)) => Err(Failure::usage(format!("several different keys have the name {name}"))
            .advise("name one by its fingerprint, which guardian cluster keys shows")),
        (None, _) => Err(Failure::new(exit::NOT_FOUND, format!("no member reports a key {name}"))
            .advise("guardian cluster keys lists the keys")),
    }
}

fn page(body: &KeyOverviewBody, width: Option<usize>) -> String {
    let keys = ListTable::new("keys", "KEY", |row: &KeyOverviewRow| row.key.name.clone())
        .column("KIND", |row| row.kind.clone())
        .column("STATE", |row| state(&row.key))
        .column("CREATED", |row| time_or(row.key.created_at.as_deref(), "unknown"))
        .column("MEMBERS", |row| row.key.held_by.join(", "))
        .minor_column("FINGERPRINT", |row| row.key.fingerprint.clone())
        .column("NEEDED BY", |row| row.key.needed_by.iter().map(need).collect::<Vec<_>>().join(", "));
    let mut parts = vec![keys.render(&rows(body), width)];

    if !body.platform_keys.is_empty() {
        let table =
            ListTable::new("API keys", "PLATFORM API KEY", |key: &PlatformKeyAgeBody| key.name.clone())
                .column("ID", |key| key.id.clone())
                .column("SECRET CREATED", |key| time_or(key.secret_created_at.as_deref(), "unknown"))
                .column("EXPIRES", |key| time_or(key.expires_at.as_deref(), "never"))
                .column_if_used(&body.platform_keys, "OLD SECRET EXPIRES", |key| {
                    time_or(key.previous_expires_at.as_deref(), "")
                });
        parts.push(table.render(&body.platform_keys, width));
    }

    let mut steps = Vec::new();
    for group in &body.kinds {
        let kind = &group.kind;
        if !group.differing_members.is_empty() {
            steps.push(format!("{kind}: The keys differ on {}.", group.differing_members.join(", ")));
        }
        steps.extend(group.next_step.iter().map(|step| format!("{kind}: {step}")));
    }
    if !steps.is_empty() {
        parts.push(steps.join("\n"));
    } else if body.unreported.is_empty() {
        parts.push("All members have the same keys, and none has an old one.".to_owned());
    }
    parts.iter().map(|part| part.trim_end()).collect::<Vec<_>>().join("\n\n")
}

fn state(key: &KeyStandingBody) -> String {
    if key.used_by.is_empty() || key.used_by == key.held_by {
        key.state.clone()
    } else {
        format!("{} on {}", key.state, key.used_by.join(", "))
    }
}

fn need(need: &KeyNeedBody) -> String {
    let things = need.what.replace('_', " ");
    match (need.count, &need.until) {
        (Some(count), _) => counted(&count, things.trim_end_matches('s')),
        (None, Some(end)) => format!("{things} (expire {})", ago(end)),
        (None, None) => format!("{things} (not counted)"),
    }
}

fn time_or(time: Option<&str>, otherwise: &str) -> String {
    time.map_or_else(|| otherwise.to_owned(), ago)
}
