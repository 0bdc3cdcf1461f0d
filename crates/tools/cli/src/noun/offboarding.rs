//! `guardian user offboard`, and the notes of the commands that do only a part of it.

use super::shown_once::{if_lost, rescue};
use crate::invocation::Invocation;
use crate::output::{inert, note};
use crate::prompt;
use clap::Args;
use guardian_client::api::{OffboardingBody, OffboardingItemBody, OffboardingRequestBody, operations};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};

/// `guardian user offboard`.
#[derive(Args, Debug)]
pub struct OffboardArgs {
    /// E-mail address or id
    pub(super) user: String,
    /// Take over this API key, join token, trust rule or webhook, by its id in the preview. May be repeated
    #[arg(long, value_name = "ID")]
    hand_over: Vec<String>,
    /// Only list the items, and what would stop working
    #[arg(long)]
    dry_run: bool,
    /// Do not ask for confirmation
    #[arg(short, long)]
    yes: bool,
}

pub async fn offboard(invocation: &Invocation, id: &str, args: OffboardArgs) -> Result {
    let OffboardArgs { user, hand_over, dry_run, yes } = args;
    let request = OffboardingRequestBody { hand_over };
    if dry_run || !yes {
        let plan = preview(invocation, id, &request).await?;
        let text = plan_text(&plan, &user);
        if dry_run {
            return print(invocation, &plan, &format!("{text}\nNothing was changed."));
        }
        invocation.out.remark(&text)?;
        prompt::confirm(&format!("Offboard {user}?"), false)?;
    }

    let call = invocation.request(operations::offboard_user(id, &request))?;
    let advice = |_: &str| {
        "repeat the command, and rotate each API key and webhook that it reports as handed over earlier"
            .to_owned()
    };
    let report: OffboardingBody = call.json().await.map_err(|error| if_lost(error, advice))?;
    let mut lines: Vec<String> = report.items.iter().map(result_paragraph).collect();
    lines.extend(report.complete.then(|| format!("{user} is offboarded.")));
    print(invocation, &report, &lines.join("\n"))?;

    if report.complete {
        return Ok(());
    }
    let failure = Failure::new(exit::FAILED, format!("{user} may still have access"));
    let left = report.items.iter().filter(|item| !item.done).map(title);
    Err(left.fold(failure, Failure::detail).advise("remove any obstacle above, and repeat the same command"))
}

async fn preview(
    invocation: &Invocation,
    id: &str,
    request: &OffboardingRequestBody,
) -> Result<OffboardingBody> {
    let call = invocation.request(operations::preview_offboarding(id, request))?;
    Ok(call.json().await?)
}

fn print(invocation: &Invocation, report: &OffboardingBody, text: &str) -> Result {
    // No format may swallow a secret that is shown only once.
    let name = |item: &OffboardingItemBody| match &item.secret {
        Some(secret) => format!("{} {}", item.id, secret.expose()),
        None => item.id.clone(),
    };
    let names: Vec<String> = report.items.iter().map(name).collect();
    let printed = invocation.out.value(report, &names.join("\n"), || text.to_owned());
    let has_secret = report.items.iter().any(|item| item.secret.is_some());
    let printed = if has_secret { rescue(printed, text) } else { printed };

    for warning in &report.warnings {
        note(&format!("warning: {}", inert(warning)));
    }
    printed
}

fn plan_text(plan: &OffboardingBody, user: &str) -> String {
    if plan.items.is_empty() {
        return format!("{user} has no access left.");
    }
    let planned = |item| paragraph(if is_kept(item) { "Hand over" } else { "Revoke" }, item, true);
    let mut lines: Vec<String> = plan.items.iter().map(planned).collect();
    if let Some(item) = plan.items.iter().find(|item| item.can_hand_over && !is_kept(item)) {
        lines.push(format!("To keep a credential, name it, as in --hand-over {}", item.id));
    }
    lines.join("\n")
}

fn result_paragraph(item: &OffboardingItemBody) -> String {
    let verb = match (item.done, is_kept(item)) {
        (false, _) => "Not done:",
        (true, true) => "Handed over",
        (true, false) => "Revoked",
    };
    paragraph(verb, item, item.done)
}

fn paragraph(verb: &str, item: &OffboardingItemBody, has_effect: bool) -> String {
    let effect = if has_effect { format!(": {}", item.effect) } else { String::new() };
    let mut lines = vec![format!("{verb} {}{effect}", title(item))];
    lines.extend(item.reason.as_ref().map(|reason| format!("reason: {}", inert(reason))));
    if !item.instances.is_empty() {
        lines.push(instances(item));
    }
    lines.extend(item.obstacle.as_ref().map(|obstacle| format!("obstacle: {}", inert(obstacle))));
    lines.extend(
        item.secret.as_ref().map(|secret| format!("new secret, shown only once: {}", secret.expose())),
    );
    lines.join("\n  ")
}

fn is_kept(item: &OffboardingItemBody) -> bool {
    item.action == "hand_over"
}

/// Such as `webhook shop/webhooks/1 (hooks.example.org)`. Long ids that no option takes are left out.
fn title(item: &OffboardingItemBody) -> String {
    let kind = item.kind.replace('_', " ").replace("api", "API");
    let name = inert(&item.name.replace('\n', " "));
    match item.kind.as_str() {
        "account" | "session" | "group" | "invitation" | "password_reset" => format!("{kind} {name}"),
        _ => format!("{kind} {} ({name})", item.id),
    }
}

fn instances(item: &OffboardingItemBody) -> String {
    format!("instances ({}): {}", item.instances.len(), item.instances.join(" "))
}

/// The API keys, join tokens, trust rules and webhooks of a user. Fails for a caller without every permission.
async fn credentials(invocation: &Invocation, id: &str) -> Result<Vec<OffboardingItemBody>> {
    let plan = preview(invocation, id, &OffboardingRequestBody::new()).await?;
    Ok(plan.items.into_iter().filter(|item| item.can_hand_over).collect())
}

/// The credentials of a user before a command that may revoke some. A failure must not keep that command from running.
pub async fn before_revocation(invocation: &Invocation, id: &str, revokes: bool) -> Vec<OffboardingItemBody> {
    if !revokes {
        return Vec::new();
    }
    credentials(invocation, id).await.unwrap_or_else(|_| {
        note("warning: instances that enrolled with a join token of the user lose their access with it");
        Vec::new()
    })
}

/// Names the instances that were cut off since `before`, and the credentials that are left, except the `listed` keys.
pub async fn note_rest(invocation: &Invocation, id: &str, before: &[OffboardingItemBody], listed: &[&str]) {
    let command = format!("guardian user offboard {id} --dry-run");
    let Ok(mut left) = credentials(invocation, id).await else {
        note(&format!(
            "warning: this leaves out webhooks, and API keys that the user rotated; a platform administrator sees \
             them with: {command}"
        ));
        return;
    };
    for token in before.iter().filter(|item| !item.instances.is_empty()) {
        if left.iter().all(|item| item.id != token.id) {
            note(&format!("warning: {} is revoked, and so are its {}", title(token), instances(token)));
        }
    }

    left.retain(|item| item.id.rsplit('/').next().is_none_or(|key| !listed.contains(&key)));
    for item in &left {
        note(&format!("warning: the user may still use {}", title(item)));
    }
    if !left.is_empty() {
        note(&format!("Revoke them or hand them over: {command}"));
    }
}
