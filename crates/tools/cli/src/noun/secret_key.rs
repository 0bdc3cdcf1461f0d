//! `guardian cluster secret-key`: the root keys and seeds that protect secret values.

use crate::invocation::Invocation;
use crate::output::{ListTable, counted, note};
use crate::prompt;
use clap::{Args, Subcommand};
use guardian_client::api::{
    Code, DiscardSeedBody, KeyRotationBody, MemberKeysBody, RotateSecretKeyBody, SecretKeyBody, SeedBody,
    operations,
};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use std::collections::BTreeSet;
use std::time::Duration;

/// Maximum number of requests of a rotation that may wrap no seed.
const IDLE_REQUESTS_MAX: usize = 6;
/// Pause after a refusal, because the members may not have noticed a new key yet.
const REFUSAL_PAUSE: Duration = Duration::from_millis(500);

/// `guardian cluster secret-key`.
#[derive(Debug, Subcommand)]
pub enum SecretKeyCommand {
    /// Show the root keys of the members, and which one each project needs
    #[command(after_help = "Example: guardian cluster secret-key status")]
    Status,
    /// Give all projects a new seed under the newest root key
    ///
    /// First give every member the new key, from `guardian root-key new`. The old key opens no value that is written
    /// afterwards. Keep it for older backups.
    #[command(after_help = "Example: guardian cluster secret-key rotate")]
    Rotate(UnreportedArg),
    /// Give up the secrets of a project whose root key is lost, so that they can be set again
    #[command(after_help = "Example: guardian cluster secret-key discard shop")]
    Discard {
        /// Name of the project
        name: String,
        /// Do not ask for confirmation
        #[arg(short, long)]
        yes: bool,
        #[command(flatten)]
        members: UnreportedArg,
    },
}

#[derive(Args, Debug)]
pub struct UnreportedArg {
    /// Go on although some members do not report their keys, for example because they are down
    #[arg(long)]
    skip_unreported: bool,
}

pub async fn run(invocation: &Invocation, command: SecretKeyCommand) -> Result {
    let out = &invocation.out;
    match command {
        SecretKeyCommand::Status => {
            let body: SecretKeyBody = invocation.request(operations::get_secret_key())?.json().await?;
            out.value(&body, body.current_root_key.as_deref().unwrap_or_default(), || {
                status(&body, out.width())
            })
        }
        SecretKeyCommand::Rotate(members) => rotate(invocation, members.skip_unreported).await,
        SecretKeyCommand::Discard { name, yes, members } => {
            let loss = "Its secret values can never be read again, even if the root key is found.";
            prompt::confirm(&format!("Discard the seed of {name}? {loss}"), yes)?;
            let body = DiscardSeedBody { project: name, skip_unreported: members.skip_unreported };
            invocation.request(operations::discard_seed(&body))?.send().await?;
            out.text(&format!("{} has a new seed. Set each of its secret values again.", body.project))
        }
    }
}

/// Rotates in as many requests as it takes.
async fn rotate(invocation: &Invocation, skip_unreported: bool) -> Result {
    let mut rewrapped = 0;
    let mut idle = 0;
    let mut warnings = BTreeSet::new();
    let total = loop {
        let call =
            invocation.request(operations::rotate_secret_key(&RotateSecretKeyBody { skip_unreported }))?;
        let done: KeyRotationBody = match call.json().await {
            Err(error) if error.code() == Some(Code::SeedChangeRefused) && idle < IDLE_REQUESTS_MAX => {
                idle += 1;
                tokio::time::sleep(REFUSAL_PAUSE).await;
                continue;
            }
            done => done?,
        };

        rewrapped += done.rewrapped;
        warnings.extend(done.warnings.iter().cloned());
        idle += usize::from(done.rewrapped == 0);
        if !done.more || idle > IDLE_REQUESTS_MAX {
            break KeyRotationBody { rewrapped, warnings: warnings.into_iter().collect(), ..done };
        }
    };

    let key = &total.root_key;
    let is_complete = !total.more && total.unavailable.is_empty();
    invocation.out.value(&total, key, || match rewrapped {
        0 if is_complete => {
            format!("Nothing to rotate: no seed has another root key than the newest, {key}. New seeds need a new root key.")
        }
        _ => {
            format!("Wrapped {} with {key}. Keep the old key for older backups.", counted(&rewrapped, "seed"))
        }
    })?;
    for warning in &total.warnings {
        note(&format!("warning: {warning}"));
    }

    if is_complete {
        return Ok(());
    }
    let why = if total.more {
        "seeds are left, so repeat the command".to_owned()
    } else {
        format!("the node cannot unwrap the seeds of {}", total.unavailable.join(", "))
    };
    let failure = Failure::new(exit::FAILED, format!("the rotation is not complete: {why}"));
    Err(failure.advise("remove no key; see guardian cluster secret-key status"))
}

fn status(body: &SecretKeyBody, width: Option<usize>) -> String {
    let members = ListTable::new("members", "MEMBER", |member: &MemberKeysBody| member.name.clone())
        .column("STATE", |member| member.state.clone())
        .column("ROOT KEYS", |member| member.root_keys.join(", "));
    let mut lines = vec![members.render(&body.members, width).trim_end().to_owned()];
    lines.extend(body.members.iter().flat_map(|member| faults(body, member)));
    lines.extend(body.unreported.iter().map(|name| format!("{name}: no response")));
    lines.extend(remarks(&body.members).map(str::to_owned));
    if body.seeds.is_empty() {
        lines.push("\nNo project has secrets.".to_owned());
    } else {
        let seeds = ListTable::new("seeds", "PROJECT", |seed: &SeedBody| seed.project.clone())
            .column("STATE", |seed| seed.state.clone())
            .column("ROOT KEY", |seed| seed.root_key.clone());
        lines.push(format!("\nSeeds on {}:\n{}", body.member, seeds.render(&body.seeds, width).trim_end()));
    }
    lines.join("\n")
}

/// The cause of a member's state. It names one project at most, so a second line names the others.
fn faults(body: &SecretKeyBody, member: &MemberKeysBody) -> Vec<String> {
    let MemberKeysBody { name, cause: Some(cause), .. } = member else { return Vec::new() };
    // Of another member, only the keys are known. The name of a transit key changes with its version.
    let is_affected = |seed: &&SeedBody| {
        if *name == body.member {
            return seed.cause.is_some();
        }
        cause.contains(&seed.root_key)
            || seed.root_key.starts_with("file:") && !member.root_keys.contains(&seed.root_key)
    };
    let projects: Vec<&str> =
        body.seeds.iter().filter(is_affected).map(|seed| seed.project.as_str()).collect();
    let mut lines = vec![format!("{name}: {cause}")];
    if projects.len() > 1 {
        lines.push(format!("{name}: affected projects: {}", projects.join(", ")));
    }
    lines
}

/// What the operator should do about the members' keys.
fn remarks(members: &[MemberKeysBody]) -> impl Iterator<Item = &'static str> {
    let differ = members
        .iter()
        .zip(members.iter().skip(1))
        .any(|(member, next)| member.current_root_key != next.current_root_key);
    let differing = differ.then_some(
        "The members have different current keys. Copy one key file to all of them, under the highest number, and \
         overwrite no key.",
    );
    let at_risk = members.iter().any(|member| member.state == "at_risk").then_some(
        "Restart no node: a member that is at_risk may have seeds only in memory. Put the key back. If it is lost, give \
         all members a new one and rotate: the secrets in backups from before that rotation cannot be opened \
         (docs/credentials.md#root-keys).",
    );
    differing.into_iter().chain(at_risk)
}
