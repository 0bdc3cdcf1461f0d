//! Optional parts of a response, from the identity database. The response is still correct without these parts.

use crate::state::Api;
use std::time::Duration;
use tokio::time::timeout;

/// The wait for an optional part is never shorter.
const WAIT_MIN: Duration = Duration::from_secs(1);

/// Waits for an optional part; `None` after a tenth of the time limit of a request. A database that does not respond
/// must not hold up requests for replicated state.
pub(super) async fn optional<T>(api: &Api, part: impl Future<Output = T>) -> Option<T> {
    timeout(WAIT_MIN.max(api.ports.request_timeout / 10), part).await.ok()
}
