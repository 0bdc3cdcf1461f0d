//! Detects that the reader of standard output has gone, as `head` does, without writing anything.

use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use std::io::{self, IsTerminal as _};
use std::os::fd::AsFd as _;
use std::thread;
use tokio::sync::oneshot;

/// Whether standard output is a pipe or a socket without a reader.
pub fn is_closed() -> bool {
    closes_within(PollTimeout::ZERO)
}

/// Waits until the reader has gone. Never returns if standard output is a file or a terminal.
pub async fn closed() {
    let (notify, notified) = oneshot::channel();
    // A task of the runtime would delay the exit of the process. Without the thread, the next write finds the pipe
    // closed.
    let _ = thread::Builder::new().spawn(move || notify.send(closes_within(PollTimeout::NONE)));
    if notified.await != Ok(true) {
        std::future::pending::<()>().await;
    }
}

fn closes_within(limit: PollTimeout) -> bool {
    let output = io::stdout();
    if output.is_terminal() {
        return false;
    }
    // Linux reports errors and hang-ups without a request, but macOS watches a file only if an event is requested.
    let mut watched = [PollFd::new(output.as_fd(), PollFlags::POLLHUP)];
    while poll(&mut watched, limit) == Err(Errno::EINTR) {}
    watched[0].revents().is_some_and(|events| events.intersects(PollFlags::POLLERR | PollFlags::POLLHUP))
}
