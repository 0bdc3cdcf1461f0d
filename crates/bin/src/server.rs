//! `guardian server`: loads the settings and runs one node until it shuts down.

use crate::cli::ServerArgs;
use crate::composition;
use crate::lifecycle::{exit_on_fatal, run_until_signal};
use adapter_telemetry::{flush_log, init_tracing};
use anyhow::Context as _;
use guardian_admin::args::SettingsArgs;
use guardian_admin::signals::StopSignals;
use guardian_settings::load;
use operating_system::files::raise_open_files;
use operating_system::memory::use_small_pages;
use operating_system::parent::terminate_with_parent;
use tokio::signal::unix::{SignalKind, signal};

/// Runs until a stop signal arrives. With invalid settings, fails before it opens the data folder or a port.
pub fn run(args: &ServerArgs) -> anyhow::Result<()> {
    let SettingsArgs { config: file, overrides } = &args.settings;
    let mut settings = load(file, overrides).with_context(|| file.display().to_string())?;
    if let Some(identity) = settings.identity.as_mut().filter(|_| args.no_migrate) {
        identity.migrate = false;
    }
    if let Some(pid) = args.die_with_parent {
        terminate_with_parent(pid)?;
    }
    // The data folder holds every document: files in it must be readable by the owner only.
    rustix::process::umask(rustix::fs::Mode::from_raw_mode(0o077));
    // Every client needs a file descriptor.
    raise_open_files();
    // Watchers use only the beginning of their buffers. With huge pages the buffers would be fully resident, which
    // nearly doubles the memory for ten thousand watchers.
    use_small_pages();
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .on_thread_park(flush_log)
        .on_thread_stop(flush_log)
        .build()
        .context("cannot start threads")?;
    let traces = {
        let _entered = runtime.enter();
        init_tracing(settings.log_format, &settings.values.log.filter, &settings.values.node.name)?
    };
    let served: anyhow::Result<()> = runtime.block_on(async {
        let hang_up = signal(SignalKind::hangup()).context("cannot install signal handlers")?;
        let mut signals = StopSignals::listen().context("cannot install signal handlers")?;
        let starting = composition::start(settings, exit_on_fatal());
        let server = tokio::select! {
            server = starting => server?,
            () = signals.next() => return Ok(()),
        };
        let reload = move || load(file, overrides).map(|settings| settings.values.log.filter);
        run_until_signal(server, &mut signals, hang_up, &reload).await
    });
    traces.finish();
    served
}
