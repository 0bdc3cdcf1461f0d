//! Where evaluations run, and what they cost their tenant.
//!
//! The work of a rule is known only afterwards, and is usually tiny. So an evaluation begins on the thread of its request,
//! with as much work as any request may do there. If that is not enough, it begins again in the tenant's turn, and the
//! tenant pays for the work that was done.

use application::INLINE_BYTES_MAX;
use drop_in::{DropInCall, DropInError, LIGHT_BYTES_PER_BYTE};

/// Maximum work of the rules of one request, in bytes.
const WORK_BYTES_MAX: usize = 64 * 1024 * 1024;
const INLINE_WORK_BYTES_MAX: usize = INLINE_BYTES_MAX * LIGHT_BYTES_PER_BYTE;
/// How many bytes are copied to a response in the time in which a rule handles one.
const COPIED_PER_WORK_BYTE: usize = 4;

/// Runs `evaluate`, which writes about `response_bytes`. It takes a limit on its work, and returns its result with its
/// work. `None` if that is above the limit of a request.
pub(super) async fn within_limits<T: Send + 'static>(
    call: &DropInCall<'_>,
    response_bytes: usize,
    evaluate: impl Fn(usize) -> (T, usize) + Send + 'static,
) -> Result<Option<T>, DropInError> {
    call.host.reserve(response_bytes).await?;
    let copying = response_bytes / COPIED_PER_WORK_BYTE;
    if let Some(limit) = INLINE_WORK_BYTES_MAX.checked_sub(copying)
        && let (result, work) = evaluate(limit)
        && work <= limit
    {
        return Ok(Some(result));
    }

    let in_turn = move || {
        let (result, work) = evaluate(WORK_BYTES_MAX);
        ((work <= WORK_BYTES_MAX).then_some(result), (work + copying) / LIGHT_BYTES_PER_BYTE)
    };
    Box::pin(call.measured_work(usize::MAX, in_turn)).await
}
