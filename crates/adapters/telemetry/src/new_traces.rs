//! Rate limits for traces, which bound the cost of tracing under any load.

use std::sync::atomic::{AtomicU64, Ordering};

/// Maximum number of traces per second that a node begins by itself. The trace of a write takes about half as much CPU
/// time as the write.
const NEW_PER_SECOND_MAX: u64 = 5;
/// Maximum number of traces per second that a node continues because a client has sampled them.
const CONTINUED_PER_SECOND_MAX: u64 = 50;
/// The burst allowance, in milliseconds: one second's worth of traces may begin at once.
const ADVANCE_MS: u64 = 1000;

/// Rate-limits request traces. Any client, even an anonymous one, can ask for a trace by sending a `traceparent`. These
/// continued traces have a separate limit, so that they cannot crowd out the traces that the node begins.
#[derive(Debug, Default)]
pub(crate) struct RequestTraces {
    new: TraceBudget<NEW_PER_SECOND_MAX>,
    continued: TraceBudget<CONTINUED_PER_SECOND_MAX>,
}

impl RequestTraces {
    /// Whether a request with this `traceparent` may be exported at the given time (milliseconds since 1970).
    pub(crate) fn admit(&self, traceparent: Option<&str>, now_ms: u64) -> bool {
        match traceparent {
            // The client does not sample the trace.
            Some(parent) if parent.ends_with("-00") => false,
            Some(_) => self.continued.admits(now_ms),
            None => self.new.admits(now_ms),
        }
    }
}

/// Counts traces of one kind.
#[derive(Debug, Default)]
struct TraceBudget<const PER_SECOND_MAX: u64> {
    /// A time in milliseconds since 1970, which each admitted trace advances by `1000 / PER_SECOND_MAX`. A trace is
    /// refused if it would advance this time to more than `ADVANCE_MS` in the future.
    used_until_ms: AtomicU64,
}

impl<const PER_SECOND_MAX: u64> TraceBudget<PER_SECOND_MAX> {
    /// Whether another trace may begin at the given time (milliseconds since 1970).
    fn admits(&self, now_ms: u64) -> bool {
        let end = now_ms + ADVANCE_MS;
        let next = |used: u64| {
            // The stored time is beyond the burst allowance only if the clock was set back. Then start from now.
            let used = if used > end { now_ms } else { used.max(now_ms) };
            Some(used + 1000 / PER_SECOND_MAX).filter(|used| *used <= end)
        };
        self.used_until_ms.try_update(Ordering::Relaxed, Ordering::Relaxed, next).is_ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn traces_begin_at_the_permitted_rate() {
        let traces = TraceBudget::<50>::default();
        let admitted = |now_ms| (0..1000).filter(|_| traces.admits(now_ms)).count();
        assert_eq!(admitted(1_000_000), 50);
        assert_eq!(admitted(1_000_100), 5);
        assert_eq!(admitted(9_000_000), 50, "after a pause");
        assert_eq!(admitted(5_000_000), 50, "after the clock was set back");
    }

    #[test]
    fn clients_cannot_exceed_the_limit_by_sampling() {
        const PARENT: &str = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331";
        let traces = RequestTraces::default();
        let admitted = |parent: Option<&str>| (0..1000).filter(|_| traces.admit(parent, 1_000_000)).count();
        assert_eq!(admitted(Some(&format!("{PARENT}-00"))), 0);
        assert_eq!(admitted(Some(&format!("{PARENT}-01"))), 50);
        assert_eq!(admitted(None), 5, "continued traces do not count against new traces");
    }
}
