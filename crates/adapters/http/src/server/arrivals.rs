//! Takes new connections from the backlog of the operating system, and notices when they queue there.

use std::future::poll_fn;
use std::io;
use std::net::SocketAddr;
use tokio::net::{TcpListener, TcpStream};

/// After this many new connections in a row, other tasks run. So a fleet that starts at once waits in the backlog, and
/// not ahead of the requests on open connections.
const ACCEPTS_PER_TURN: u64 = 16;

/// Extension of the first request of a connection that waited in the backlog behind many others.
#[derive(Clone, Copy, Debug)]
pub struct Backlogged;

pub(super) struct ConnectionArrivals {
    listener: TcpListener,
    /// The connections since the backlog was last empty.
    in_a_row: u64,
}

impl ConnectionArrivals {
    pub(super) fn new(listener: TcpListener) -> Self {
        Self { listener, in_a_row: 0 }
    }

    pub(super) async fn accept(&mut self) -> io::Result<(TcpStream, SocketAddr)> {
        if self.in_a_row > 0 && self.in_a_row.is_multiple_of(ACCEPTS_PER_TURN) {
            tokio::task::yield_now().await;
        }
        poll_fn(|cx| {
            let accepted = self.listener.poll_accept(cx);
            self.in_a_row = if accepted.is_ready() { self.in_a_row + 1 } else { 0 };
            accepted
        })
        .await
    }

    /// The mark for the connection that was accepted last.
    pub(super) fn backlogged(&self) -> Option<Backlogged> {
        (self.in_a_row > ACCEPTS_PER_TURN).then_some(Backlogged)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt as _;

    #[tokio::test]
    async fn only_connections_behind_many_others_are_marked() -> io::Result<()> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let addr = listener.local_addr()?;
        let mut arrivals = ConnectionArrivals::new(listener);
        let mut clients = Vec::new();
        for crowd in [ACCEPTS_PER_TURN + 2, 1] {
            for _ in 0..crowd {
                clients.push(TcpStream::connect(addr).await?);
            }
            for ahead in 0..crowd {
                arrivals.accept().await?;
                assert_eq!(arrivals.backlogged().is_some(), ahead >= ACCEPTS_PER_TURN);
            }
            assert!(arrivals.accept().now_or_never().is_none());
        }
        Ok(())
    }
}
