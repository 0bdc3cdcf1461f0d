//! The digest of a change request: what approvers saw, without the traces of the checks that led to the command.

use super::ChangeRequest;
use crate::{Command, Content, Digest, Revision};

/// The digest of keys, modes, bindings, preconditions, content digests, messages, the window, the plan and the
/// waivers. The request need not have its own digest yet.
pub(super) fn digest(command: &Command, request: &ChangeRequest) -> Digest {
    // The command is checked again when it is applied, against a newer state. Whatever that check fills in is cleared
    // here, or the digest would no longer match.
    let mut intent = command.unlayered().clone();
    for write in intent.writes_mut() {
        let known = write.sealing.deferred.as_ref().map(|deferred| deferred.digest).or(write.digest);
        write.digest = Some(known.unwrap_or_else(|| write.content.digest()));
        write.content = Content::empty();
        write.checked = None;
        write.sealing.stamp = 0;
    }
    if let Command::UpdateSchema(update) = &mut intent {
        update.checked = Revision(0);
    }

    // Requests store this digest, so the hashed bytes must stay the same in every release.
    let text =
        serde_json::to_vec(&(intent, &request.message, request.window)).expect("commands always serialise");
    let has_terms = request.plan.is_some() || !request.waive.is_empty();
    let terms = if has_terms {
        serde_json::to_vec(&(&request.plan, &request.waive)).expect("plans always serialise")
    } else {
        Vec::new()
    };
    let duration = request.duration_ms().map_or_default(|duration| format!("for {duration}"));
    Digest::of(&[b"change request\0", &text, &terms, duration.as_bytes()])
}
