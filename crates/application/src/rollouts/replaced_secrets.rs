//! A secret that a change has replaced may have been revoked. Only a process that still works with it shows that it is valid.

use crate::edits::LayerDocument;
use crate::error::Error;
use crate::ports::View;
use crate::write::newer_secrets;
use domain::{ChangeRequest, ConfigId, ConfigRevision, Timestamp, Version};
use rollout_rules::WorkingControl;

/// How many versions are searched for the one that brought a secret. An older secret counts as written with the last of them.
const EARLIER_VERSIONS_MAX: usize = 32;

/// Whether the undo of an applied request would restore a secret that no process of the control has.
pub(super) fn restores_unproven_secret(
    view: &View,
    request: &ChangeRequest,
    control: &WorkingControl,
) -> Result<bool, Error> {
    for target in request.targets.iter().filter(|target| target.is_guarded) {
        let Some(id) = target.layer().filter(|id| view.state.marks(id).is_some()) else { continue };
        let Some(earlier) = view.archive.config_revision(id, Version(target.version))? else { continue };

        // A later write may have replaced a secret too, but the undo leaves that one as it is.
        let applied = view.archive.config_revision(id, Version(target.version + 1))?;
        if !replaces_secret(view, id, &earlier, applied.as_ref()) {
            continue;
        }

        // A process that is older than that secret has yet another one.
        let written = secrets_written_at(view, id, earlier)?;
        let mut heirs = view.state.subtree(&id.environment_id()).into_iter();
        if !heirs.any(|heir| control.get(&heir.name).is_some_and(|started| *started >= written)) {
            return Ok(true);
        }
    }
    Ok(false)
}

fn replaces_secret(
    view: &View,
    id: &ConfigId,
    earlier: &ConfigRevision,
    later: Option<&ConfigRevision>,
) -> bool {
    let Some(earlier) = &earlier.content else { return false };
    let is_in_earlier =
        |new: &domain::SecretPlace| earlier.secrets().iter().any(|old| old.pointer == new.pointer);
    newer_secrets(earlier, &LayerDocument::of_version(view, id, later).content).iter().any(is_in_earlier)
}

/// When the secrets of this version were last changed.
fn secrets_written_at(view: &View, id: &ConfigId, mut version: ConfigRevision) -> Result<Timestamp, Error> {
    for _ in 0..EARLIER_VERSIONS_MAX {
        let before = view.archive.config_revision(id, Version(version.version.0.saturating_sub(1)))?;
        match before
            .filter(|before| before.content.is_some() && !replaces_secret(view, id, before, Some(&version)))
        {
            Some(before) => version = before,
            None => break,
        }
    }
    Ok(version.at)
}
