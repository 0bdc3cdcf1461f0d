//! Signals, stop and exit code.

use crate::composition::RunningServer;
use crate::exit_codes::{EXIT_FATAL, EXIT_INTERRUPTED};
use adapter_raft::log_store::OnFatal;
use adapter_telemetry::set_log_filter;
use guardian_admin::signals::StopSignals;
use guardian_settings::SettingsError;
use std::sync::{Arc, Once};
use tokio::signal::unix::Signal;

/// Serves until SIGTERM or SIGINT, then stops cleanly; a second signal ends the process immediately.
///
/// SIGHUP reloads the log filter from `log_filter`.
pub async fn run_until_signal(
    server: RunningServer,
    signals: &mut StopSignals,
    mut hang_up: Signal,
    log_filter: &(dyn Fn() -> Result<String, SettingsError> + Sync),
) -> anyhow::Result<()> {
    loop {
        tokio::select! {
            () = signals.next() => break,
            _ = hang_up.recv() => set_filter(log_filter),
        }
    }
    tracing::info!("stopping: received a signal");
    tokio::select! {
        stopped = server.stop() => {
            stopped?;
            tracing::info!("node stopped");
            Ok(())
        }
        () = signals.next() => {
            tracing::warn!("exiting immediately: received a second signal");
            exit(EXIT_INTERRUPTED)
        }
    }
}

fn set_filter(log_filter: &(dyn Fn() -> Result<String, SettingsError> + Sync)) {
    match log_filter() {
        Ok(filter) => match set_log_filter(&filter) {
            Ok(()) => tracing::info!(filter, "log filter reloaded (SIGHUP)"),
            Err(error) => {
                tracing::warn!(%error, "log filter not reloaded (SIGHUP): the settings are not valid");
            }
        },
        Err(error) => tracing::warn!(%error, "log filter not reloaded (SIGHUP): the settings are not valid"),
    }
}

/// Ends the process without a clean stop.
#[expect(clippy::disallowed_methods, reason = "after a fatal error or a second signal, nothing more may run")]
fn exit(code: u8) -> ! {
    std::process::exit(i32::from(code))
}

/// Returns the handler of fatal errors: logs the error and ends the process with `EXIT_FATAL`.
pub fn exit_on_fatal() -> OnFatal {
    let first = Once::new();
    Arc::new(move |error| {
        // Other threads block here until the process has exited.
        first.call_once(|| {
            tracing::error!(error = format!("{:#}", anyhow::Error::new(error)), "fatal error: exiting");
            exit(EXIT_FATAL)
        });
    })
}
