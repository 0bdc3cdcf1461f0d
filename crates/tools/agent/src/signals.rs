//! The signals of the agent. Without handlers, HUP would end it silently, and as PID 1 it would ignore TERM.

use futures_util::FutureExt as _;
use futures_util::future::select_all;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::output::note;
use rustix::process::Signal;
use tokio::signal::unix::{self, SignalKind};

/// What a signal asks the agent to do.
#[derive(Clone, Copy, Debug)]
pub enum SignalRequest {
    Stop(Signal),
    /// Read the templates, the credential and the certificates again, and repair the targets.
    Refresh,
}

const HANDLED: [(Signal, &str); 5] = [
    (Signal::TERM, "TERM"),
    (Signal::INT, "INT"),
    (Signal::HUP, "HUP"),
    (Signal::USR1, "USR1"),
    (Signal::USR2, "USR2"),
];

/// The signals that the agent receives, in the order of [`HANDLED`].
#[derive(Debug)]
pub struct AgentSignals(Vec<unix::Signal>);

impl AgentSignals {
    /// Installs the handlers.
    pub fn listen() -> Result<Self> {
        let listen = |(signal, _): &(Signal, &str)| unix::signal(SignalKind::from_raw(signal.as_raw()));
        let streams = HANDLED.iter().map(listen).collect::<std::io::Result<_>>();
        streams.map(Self).map_err(|error| Failure::io("cannot receive signals", &error))
    }

    /// Waits for the next request. Every signal is logged.
    pub async fn next(&mut self) -> SignalRequest {
        loop {
            let (_, index, _) = select_all(self.0.iter_mut().map(|stream| stream.recv().boxed())).await;
            let (signal, name) = HANDLED[index];
            match signal {
                Signal::TERM | Signal::INT => {
                    note(&format!("{name}: stopping"));
                    return SignalRequest::Stop(signal);
                }
                Signal::HUP => {
                    note(
                        "HUP: reading templates, credentials and certificates again, and checking the targets",
                    );
                    return SignalRequest::Refresh;
                }
                _ => note(&format!("{name}: ignored")),
            }
        }
    }
}
