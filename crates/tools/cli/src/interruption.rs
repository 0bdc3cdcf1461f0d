//! Ctrl-C and TERM during a wait: the command says what goes on without it, and then dies of the signal.

use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::process::signals::exit_status;
use operating_system::signals::SignalDeferral;
use std::time::Duration;

/// A handler can only set a flag, which is read this often.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// Runs `work`, unless a signal arrives first. The work is then dropped, so it must change nothing.
pub async fn interruptible<T>(deferral: &SignalDeferral, work: impl Future<Output = T>) -> Result<T> {
    let mut work = Box::pin(work);
    loop {
        if let Some(signal) = deferral.received() {
            return Err(Failure::new(exit_status(signal), "the wait was interrupted"));
        }
        if let Ok(done) = tokio::time::timeout(CHECK_INTERVAL, &mut work).await {
            return Ok(done);
        }
    }
}
