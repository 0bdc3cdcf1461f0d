//! Warns of a rollback or an undo that leaves a layer as it is.

use super::edits::LayerEdits;
use super::words::ShortList;
use crate::commit::{ChangeWarning, WarningCode};
use crate::ports::View;
use domain::{BindingChange, ConfigId};

pub(super) fn idle_rollback(view: &View, edits: &LayerEdits, id: &ConfigId) -> Option<ChangeWarning> {
    let version = *edits.restored.get(id)?;
    let written = edits.layers.get(id)?.as_ref()?;
    let present = view.state.config(id)?;
    let keeps_binding = match &written.binding {
        BindingChange::Keep => true,
        BindingChange::Inherit => present.inherits_binding,
        BindingChange::Set(binding) => !present.inherits_binding && *binding == present.binding,
    };
    if !keeps_binding || written.mode != present.mode || written.content.digest() != present.digest {
        return None;
    }

    // A flag gets the present copies of its segments, whichever it had in that version.
    let earlier = view.archive.config_revision(id, version).ok().flatten().and_then(|stored| stored.content);
    let refreshed =
        earlier.map(|earlier| flag_rules::refreshed_segments(earlier.as_str(), written.content.as_str()));
    let mut segments = ShortList::default();
    for name in refreshed.unwrap_or_default() {
        segments.push(name);
    }
    let cause = match segments.text() {
        Some(names) => format!(
            "version {version} differs only in its copy of segment {names}; roll back the segment, or choose an earlier version"
        ),
        None => format!("it already has the document of version {version}"),
    };
    let message = format!("{}/{}: the rollback changes nothing, because {cause}", id.environment, id.key);
    Some(ChangeWarning::new(WarningCode::ChangeMissed, message).about(id))
}
