//! Lets tests lengthen the times after which the client gives up, so that a stalled machine cannot fail them.

use std::num::NonZeroU16;
use std::sync::LazyLock;
use std::time::Duration;

/// The variable is no setting for users. `sdks/conformance/behaviour.md` describes it.
static FACTOR: LazyLock<NonZeroU16> = LazyLock::new(|| {
    let text = std::env::var("GUARDIAN_TEST_PATIENCE").unwrap_or_default();
    text.parse().unwrap_or(NonZeroU16::MIN)
});

/// Returns `limit` itself outside tests.
pub(crate) fn patient(limit: Duration) -> Duration {
    limit * u32::from(FACTOR.get())
}
