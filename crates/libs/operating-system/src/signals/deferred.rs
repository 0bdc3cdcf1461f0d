//! Puts off the end of the process after INT or TERM, so that a wait can first tidy up.

use rustix::process::Signal;
use signal_hook::flag;
use signal_hook::low_level::emulate_default_handler;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, LazyLock};

/// A handler cannot be removed. So it stays, and imitates the default action while no deferral exists.
static HANDLERS: LazyLock<SignalHandlers> = LazyLock::new(SignalHandlers::install);

/// While it exists, INT and TERM are only recorded. That includes a second one, because `timeout` sends each twice.
#[derive(Debug)]
pub struct SignalDeferral(());

impl SignalDeferral {
    pub fn begin() -> Self {
        HANDLERS.is_fatal.store(false, SeqCst);
        Self(())
    }

    pub fn received(&self) -> Option<Signal> {
        HANDLERS.received()
    }

    /// Ends the process with the signal that was put off, if any. A shell script would go on after a mere exit.
    pub fn conclude() {
        if let Some(signal) = LazyLock::get(&HANDLERS).and_then(SignalHandlers::received) {
            // This fails only for an unknown signal.
            let _ = emulate_default_handler(signal.as_raw());
        }
    }
}

impl Drop for SignalDeferral {
    fn drop(&mut self) {
        HANDLERS.is_fatal.store(true, SeqCst);
    }
}

struct SignalHandlers {
    is_fatal: Arc<AtomicBool>,
    arrivals: [(Signal, Arc<AtomicBool>); 2],
}

impl SignalHandlers {
    fn install() -> Self {
        let is_fatal = Arc::new(AtomicBool::new(true));
        let arrivals = [Signal::INT, Signal::TERM].map(|signal| (signal, Arc::default()));

        for (signal, has_arrived) in arrivals.iter().filter(|(signal, _)| !is_ignored(*signal)) {
            // After a failure, the signal keeps its default action.
            let number = signal.as_raw();
            let _ = flag::register_conditional_default(number, Arc::clone(&is_fatal))
                .and_then(|_| flag::register(number, Arc::clone(has_arrived)));
        }
        Self { is_fatal, arrivals }
    }

    fn received(&self) -> Option<Signal> {
        self.arrivals.iter().find(|(_, has_arrived)| has_arrived.load(SeqCst)).map(|(signal, _)| *signal)
    }
}

/// A script starts its background commands with INT ignored. The portable form cannot tell.
#[cfg_attr(not(target_os = "linux"), expect(unused_variables, reason = "only Linux can look the signal up"))]
fn is_ignored(signal: Signal) -> bool {
    #[cfg(target_os = "linux")]
    if crate::uses_linux() {
        return crate::processes::linux::is_ignored(signal);
    }
    false
}
