//! Detects a client that gave up before its connection was accepted, as happens while a node is frozen.
//!
//! On an older connection, hyper sees the end of the input together with the request, and drops that request. The first
//! read of a new connection comes before the runtime knows of the end.

use tokio::net::TcpStream;

/// Request extension: the client had closed its side of the connection before the node accepted it.
#[derive(Clone, Copy, Debug)]
pub struct EarlyClose;

impl EarlyClose {
    #[cfg(target_os = "linux")]
    pub(super) fn of(tcp: &TcpStream) -> Option<Self> {
        use rustix::event::{PollFd, PollFlags, Timespec, poll};
        let ended = poll(&mut [PollFd::new(tcp, PollFlags::RDHUP)], Some(&Timespec::default()));
        (ended == Ok(1)).then_some(Self)
    }

    /// Other systems have no `POLLRDHUP`.
    #[cfg(not(target_os = "linux"))]
    pub(super) fn of(_: &TcpStream) -> Option<Self> {
        None
    }
}
