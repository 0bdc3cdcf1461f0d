//! How both forms of a watch read the stable configs. Checks no permission.

use crate::documents::history::{Instant, PageCost};
use crate::documents::{ConfigList, Moment};
use crate::error::Error;
use crate::layers::{Merger, ResolvedConfig, is_based, is_relinked, layered_changes, list_resolved};
use crate::ports::{ChangeQuery, Changes, View};
use crate::request::{Page, PageRequest};
use domain::{ConfigKey, EnvironmentId, KeyFilter, Revision};

/// Maximum number of configs in one part of a reset. A reset sends the complete current state to the watcher.
pub(super) const RESET_ITEMS_MAX: usize = 64;

/// The limits of one part of a reset.
pub(super) const RESET_COST: PageCost = PageCost { content_bytes_max: 256 * 1024, reads_max: 256 };

pub(super) fn reset_request(at: Revision, after: Option<ConfigKey>) -> PageRequest<ConfigKey> {
    PageRequest { size: RESET_ITEMS_MAX, after, at: Some(at) }
}

/// One part of a reset.
pub(super) async fn stable_page(
    view: &View,
    environment: &EnvironmentId,
    filter: &KeyFilter,
    request: &PageRequest<ConfigKey>,
    merger: Merger<'_>,
) -> Result<Page<ResolvedConfig, ConfigKey>, Error> {
    let revision = request.at.unwrap_or(view.state.revision());
    let list = ConfigList {
        filter: filter.clone(),
        with_content: true,
        moment: Moment::Revision(revision),
        deleted: false,
        own: false,
    };
    list_resolved(view, environment, &list, request, Instant { revision, time: None }, RESET_COST, merger)
        .await
}

/// The next changes to effective documents; [`Changes::Gone`] if the watcher needs a reset.
pub(super) async fn stable_changes(
    view: &View,
    wanted: &ChangeQuery<'_>,
    merger: Merger<'_>,
) -> Result<Changes, Error> {
    // A new base changes effective documents without a change to any layer, so the stored changes do not show it.
    if is_relinked(view, wanted.environment, wanted.after.revision) {
        Ok(Changes::Gone)
    } else if is_based(view, wanted.environment) {
        Box::pin(layered_changes(view, wanted, merger)).await
    } else {
        Ok(view.archive.config_changes(wanted)?)
    }
}
