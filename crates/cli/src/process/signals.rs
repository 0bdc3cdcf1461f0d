//! Signals that a supervisor forwards to its command.

use crate::failure::{Failure, Result};
use rustix::process::Signal;
use std::io::{self, IsTerminal as _};
use tokio::signal::unix::{SignalKind, signal};

/// The forwarded signals. A terminal also sends `INT` and `QUIT` directly to the command.
const FORWARDED: [(Signal, fn() -> SignalKind); 6] = [
    (Signal::INT, SignalKind::interrupt),
    (Signal::QUIT, SignalKind::quit),
    (Signal::TERM, SignalKind::terminate),
    (Signal::HUP, SignalKind::hangup),
    (Signal::USR1, SignalKind::user_defined1),
    (Signal::USR2, SignalKind::user_defined2),
];

/// The signals that this process receives.
#[derive(Debug)]
pub struct ProcessSignals(Vec<(Signal, tokio::signal::unix::Signal)>);

impl ProcessSignals {
    /// Installs the signal handlers. From then on, these signals no longer terminate this process.
    pub fn listen() -> Result<Self> {
        let failed = |error| Failure::io("cannot receive signals", &error);
        let listen =
            |(number, kind): &(Signal, fn() -> SignalKind)| Ok((*number, signal(kind()).map_err(failed)?));
        FORWARDED.iter().map(listen).collect::<Result<_>>().map(Self)
    }

    /// The next signal.
    pub async fn next(&mut self) -> Signal {
        std::future::poll_fn(|context| {
            for (number, signal) in &mut self.0 {
                if signal.poll_recv(context).is_ready() {
                    return std::task::Poll::Ready(*number);
                }
            }
            std::task::Poll::Pending
        })
        .await
    }
}

/// The exit status of a process that was killed by a signal.
pub fn exit_status(signal: Signal) -> u8 {
    128 + u8::try_from(signal.as_raw()).unwrap_or_default()
}

/// Whether the terminal also sends this signal to the command, after Ctrl-C or Ctrl-\.
pub fn comes_from_terminal(signal: Signal) -> bool {
    matches!(signal, Signal::INT | Signal::QUIT) && io::stdin().is_terminal()
}

/// A signal by its name, such as `HUP` or `SIGHUP`.
pub fn parse(name: &str) -> std::result::Result<Signal, String> {
    let upper = name.to_uppercase();
    match upper.strip_prefix("SIG").unwrap_or(&upper) {
        "HUP" => Ok(Signal::HUP),
        "INT" => Ok(Signal::INT),
        "QUIT" => Ok(Signal::QUIT),
        "TERM" => Ok(Signal::TERM),
        "USR1" => Ok(Signal::USR1),
        "USR2" => Ok(Signal::USR2),
        "WINCH" => Ok(Signal::WINCH),
        _ => Err("expected HUP, INT, QUIT, TERM, USR1, USR2 or WINCH".to_owned()),
    }
}
