//! `guardian api-key rotate`, and the report of what ends with a secret, which a revocation prints too.

use super::create::secret_text;
use super::owner::KeyOwnerArg;
use crate::change::DirectChangeArgs;
use crate::invocation::Invocation;
use crate::noun::shown_once::{ShownOnce, if_lost};
use crate::output::note;
use clap::Args;
use guardian_client::api::{CreatedApiKeyBody, KeyLeftoversBody, operations};
use guardian_toolkit::failure::Result;
use guardian_toolkit::given_time::seconds;

/// `guardian api-key rotate`.
#[derive(Args, Debug)]
pub struct RotateArgs {
    /// Id of the API key, as `guardian api-key list` shows it
    id: String,
    #[command(flatten)]
    pub(super) owner: KeyOwnerArg,
    /// How long the old secret stays valid: seconds, or a duration such as 2h. Default: a day. After a leak, 0 also
    /// ends the key's change requests, invitations and assistants
    #[arg(long, value_name = "SECONDS", value_parser = seconds::<u64>)]
    overlap: Option<u64>,
    #[command(flatten)]
    change: DirectChangeArgs,
}

pub(super) async fn rotate(invocation: &Invocation, args: RotateArgs) -> Result {
    let RotateArgs { id, owner, overlap, change } = args;
    let call = owner.request(
        invocation,
        operations::rotate_platform_api_key(&id),
        operations::rotate_api_key(&id),
    )?;
    let made = invocation.make(call.query_if("overlap_seconds", overlap), &change.into()).await;
    let made = made.map_err(|failure| if_lost(failure, |_| lost_rotation(&owner, overlap)))?;
    let Some(answer) = made else { return Ok(()) };

    let key: CreatedApiKeyBody = answer.json()?;
    ShownOnce { name: &key.item.id, raw: key.key.expose(), text: &secret_text(&key) }
        .print_replacement(&invocation.out, &key)?;
    // The secret stays the last line of the output.
    for line in leftover_lines(&key.leftovers) {
        note(&line);
    }
    if owner.platform && overlap.is_none() {
        note("The old secret stays valid for a day. If it has leaked, rotate again with --overlap 0.");
    }
    Ok(())
}

/// What has ended with the secret of a key, and what stays.
pub(super) fn leftover_lines(leftovers: &KeyLeftoversBody) -> Vec<String> {
    let mut lines = Vec::new();
    if !leftovers.withdrawn.is_empty() {
        lines.push(
            "Its change requests have ended. `guardian change retry` repeats one that you want:".to_owned(),
        );
        lines.extend(leftovers.withdrawn.iter().map(|path| format!("  {path}")));
    }
    if !leftovers.remaining.is_empty() || leftovers.unlisted.is_some() {
        lines.push("What it has created stays valid. After a leak, end what you do not know:".to_owned());
        lines.extend(
            leftovers.remaining.iter().map(|item| format!("  {} {}", item.kind.replace('_', " "), item.id)),
        );
        lines.extend(leftovers.unlisted.map(|count| format!("  {count} not listed")));
    }
    lines
}

/// The advice after a rotation whose response was lost.
fn lost_rotation(owner: &KeyOwnerArg, overlap: Option<u64>) -> String {
    let next = match overlap {
        Some(0) if owner.platform => {
            "Rotate the key again with a credential that still works. If there is none, run `guardian recover-access` \
             on a member's machine (docs/incidents/leaked-secret.md#all-credentials-are-lost)"
        }
        Some(0) => "Rotate the key again with a credential that still works",
        // A key has at most two secrets, and the unseen one would be the second.
        _ => {
            "Another rotation gives you one, but then ends the secret that your programs use at once. To avoid that, \
             give them a new API key before the overlap ends"
        }
    };
    format!("the rotation may have happened, and its new secret cannot be shown again. {next}")
}
