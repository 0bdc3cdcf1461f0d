//! Finds the versions of a flag that only refreshed its copies of segments. Nothing marks such a version, so the
//! documents are compared.

use crate::documents::history;
use crate::error::Error;
use crate::layers::is_flag_layer;
use crate::ports::View;
use domain::{ConfigId, ConfigRevision, Content, Revision};

/// Maximum size of the versions of one layer that are passed over, in bytes.
const COMPARED_BYTES_MAX: usize = 2 * 1024 * 1024;
/// What a small version counts as, in bytes.
const VERSION_COST_BYTES: usize = 4 * 1024;

/// Whether the layer of a flag has only been refreshed since its last version whose revision is known.
pub(crate) fn is_only_refreshed(
    view: &View,
    id: &ConfigId,
    is_known: impl Fn(Revision) -> bool,
) -> Result<bool, Error> {
    let Some(current) = view.state.config(id).filter(|_| is_flag_layer(&view.state, id)) else {
        return Ok(false);
    };
    let Some(mut later) = view.archive.config_revision(id, current.version)? else { return Ok(false) };

    let mut bytes = 0;
    while bytes < COMPARED_BYTES_MAX {
        let earlier = view.archive.config_history(id, Some(later.version), 1)?.pop();
        let Some(earlier) = earlier.filter(|earlier| history::visible(view, earlier)) else { break };
        if refreshed_between(&earlier, &later).is_empty() {
            break;
        }
        bytes += text(&later).len().max(VERSION_COST_BYTES);
        if is_known(earlier.revision) {
            return Ok(true);
        }
        later = earlier;
    }
    Ok(false)
}

/// The segments whose copies are all that the later version has changed.
pub(crate) fn refreshed_between(before: &ConfigRevision, after: &ConfigRevision) -> Vec<String> {
    if has_same_form(before, after) {
        flag_rules::refreshed_segments(text(before), text(after))
    } else {
        Vec::new()
    }
}

fn has_same_form(before: &ConfigRevision, after: &ConfigRevision) -> bool {
    before.mode == after.mode
        && before.schema == after.schema
        && before.inherits_binding == after.inherits_binding
}

fn text(version: &ConfigRevision) -> &str {
    version.content.as_ref().map_or("", Content::as_str)
}
