//! The digest of a change request: what approvers saw, without the traces of the checks that led to the command.

use super::ChangeWindow;
use crate::{Command, Content, Digest, Message, Revision};

/// The digest of keys, modes, bindings, preconditions, content digests, messages and the window.
pub(super) fn digest(command: &Command, message: &Message, window: ChangeWindow) -> Digest {
    let mut intent = command.unlayered().clone();
    for write in intent.writes_mut() {
        write.digest = Some(write.digest.unwrap_or_else(|| write.content.digest()));
        (write.content, write.checked) = (Content::empty(), None);
    }
    if let Command::UpdateSchema(update) = &mut intent {
        update.checked = Revision(0);
    }
    let text = serde_json::to_vec(&(intent, message, window)).expect("commands always serialise");
    Digest::of(&[b"change request\0", &text])
}
