//! Whether the last change of a config was taken back already. Whoever wants to stop a bad change can lose the race
//! against its abort, its guard or a colleague. A rollback would then bring it back, or take back the good one before it.

use crate::invocation::Invocation;
use crate::optional_read::unless_refused;
use guardian_client::api::{ChangeRequestBody, HistoryItem, List, operations};
use guardian_toolkit::failure::Result;
use time::format_description::well_known::Rfc3339;
use time::{Duration, OffsetDateTime};

/// For this long after a stop, a rollback must name its version.
const STOP_AGE_MAX: Duration = Duration::DAY;

/// Describes the abort, undo or rollback that is the last event of the key. `last` is its last change.
pub(super) async fn recent_stop(
    invocation: &Invocation,
    key: &str,
    last: &HistoryItem,
    previous: Option<&HistoryItem>,
) -> Result<Option<String>> {
    let HistoryItem { version, created_at, .. } = last;
    if let Some(id) = later_abort(invocation, key, created_at).await? {
        return Ok(Some(format!("change request {id} was aborted after version {version}")));
    }

    let cause = match (last.kind.as_str(), last.from_version, previous) {
        ("rollback", Some(from), _) => format!("version {version} has returned to version {from}"),
        // A first override has no earlier version, so it is taken back by its deletion.
        ("delete", _, Some(previous)) if previous.kind == "create" => {
            format!("version {version} has removed the override of version {}", previous.version)
        }
        _ => return Ok(None),
    };
    Ok(is_recent(created_at).then_some(cause))
}

/// The id of a request for the key whose rollout was aborted after the time `changed_at`.
async fn later_abort(invocation: &Invocation, key: &str, changed_at: &str) -> Result<Option<u64>> {
    let call = invocation.project()?.request(operations::list_changes()).query("state", "aborted");
    let newest = call.query("environment", invocation.target.environment_name()).json().await;
    let Some(List::<ChangeRequestBody> { items, .. }) = unless_refused(newest)? else { return Ok(None) };

    // The server writes all times in one form, which sorts as text.
    let is_later = |request: &&ChangeRequestBody| {
        request.closed_at.as_deref().is_some_and(|closed_at| closed_at > changed_at && is_recent(closed_at))
            && request.targets.iter().any(|target| target.name == key)
    };
    Ok(items.iter().find(is_later).map(|request| request.id))
}

fn is_recent(time: &str) -> bool {
    OffsetDateTime::parse(time, &Rfc3339).is_ok_and(|time| OffsetDateTime::now_utc() - time < STOP_AGE_MAX)
}
