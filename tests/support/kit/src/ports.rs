//! Free ports of the loopback interface. No two tests get the same port, even in different processes.
//!
//! The jobs of `scripts/test` run at the same time, so each chooser of ports has its own range. A range includes the peer
//! ports of `guardian dev`. All are below the ephemeral ports, so that no outgoing connection takes the port of a node
//! that is down.
//!
//! | Ports | Chooser |
//! |---|---|
//! | 3000 to 6999 | `console/e2e/kit/ports.ts` |
//! | 7000 to 7999 | `tests/support/postgres` |
//! | 8000 to 9999 | the sessions of the README, with the default ports |
//! | 10000 to 11999 | the tests of `crates/adapters/raft` |
//! | 12000 to 13999 | `sdks/conformance/harness/ports.py` |
//! | 14000 to 15999 | `deploy/terraform/provider/acceptance` |
//! | 16000 to 31999 | this module |

use rand::RngExt as _;
use std::net::UdpSocket;
use std::ops::Range;
use std::sync::{Mutex, PoisonError};
use tokio::net::TcpSocket;

const PORTS: Range<u16> = 16_000..32_000;
/// The peer port of a node of `guardian dev` is its API port plus this.
const PEER_PORT_OFFSET: u16 = 1000;
/// How many ports a process reserves at once.
const BLOCK_SIZE: u16 = 50;

static RESERVED: Mutex<Reservations> = Mutex::new(Reservations { locks: Vec::new(), unused: 0..0 });

/// Finds `count` ports that are free now. Only a program that does not use this module can take one of them.
pub fn free_ports(count: usize) -> Vec<u16> {
    let mut reserved = RESERVED.lock().unwrap_or_else(PoisonError::into_inner);
    std::iter::repeat_with(|| reserved.take(1).start).filter(|port| is_free(*port)).take(count).collect()
}

/// Finds a `--port` for `guardian dev`, and reserves the API ports and the peer ports of all its nodes.
pub(crate) fn free_dev_port(nodes: usize) -> u16 {
    let nodes = u16::try_from(nodes).expect("a small number of nodes");
    let mut reserved = RESERVED.lock().unwrap_or_else(PoisonError::into_inner);
    loop {
        let ports = reserved.take(nodes);
        if ports.clone().all(|port| is_free(port) && is_free(port + PEER_PORT_OFFSET)) {
            return ports.start;
        }
    }
}

/// The blocks of ports that this process has reserved.
struct Reservations {
    /// One UDP socket on the first port of each block. It is a lock that ends with the process, and leaves TCP free.
    locks: Vec<UdpSocket>,
    /// The ports of the newest block that no test has got yet.
    unused: Range<u16>,
}

impl Reservations {
    /// Takes consecutive ports. Blocks are only in the even thousands, so the peer ports above them are in no block.
    fn take(&mut self, count: u16) -> Range<u16> {
        assert!(count <= BLOCK_SIZE, "a block has no {count} ports");
        while self.unused.len() < count.into() {
            let first = rand::rng().random_range(PORTS) / BLOCK_SIZE * BLOCK_SIZE;
            if (first / PEER_PORT_OFFSET).is_multiple_of(2)
                && let Ok(lock) = UdpSocket::bind(("127.0.0.1", first))
            {
                self.locks.push(lock);
                self.unused = first..first + BLOCK_SIZE;
            }
        }

        let first = self.unused.start;
        self.unused.start += count;
        first..self.unused.start
    }
}

/// The probe must not listen. A child that another thread is spawning has a copy of it until its `exec`, and a copy of a
/// listener would keep a node from binding the port.
fn is_free(port: u16) -> bool {
    let probe = TcpSocket::new_v4().expect("a socket");
    probe.set_reuseaddr(true).expect("an option of every socket");
    probe.bind(([127, 0, 0, 1], port).into()).is_ok()
}
