//! Free ports of the loopback interface. No two tests get the same port, even in different processes.

use rand::RngExt as _;
use std::net::{TcpListener, UdpSocket};
use std::ops::Range;
use std::sync::{Mutex, PoisonError};

/// Below the ephemeral port range, so that no outgoing connection takes the port of a node that is down.
const PORTS: Range<u16> = 12_000..32_000;
/// How many ports a process reserves at once.
const BLOCK_SIZE: u16 = 50;

/// The blocks of ports that this process has reserved.
struct Reservations {
    /// One UDP socket on the first port of each block. It is a lock that ends with the process, and leaves TCP free.
    locks: Vec<UdpSocket>,
    /// The ports of the newest block that no test has got yet.
    unused: Range<u16>,
}

impl Reservations {
    fn next_port(&mut self) -> u16 {
        loop {
            if let Some(port) = self.unused.next() {
                return port;
            }
            let first = rand::rng().random_range(PORTS) / BLOCK_SIZE * BLOCK_SIZE;
            if let Ok(lock) = UdpSocket::bind(("127.0.0.1", first)) {
                self.locks.push(lock);
                self.unused = first..first + BLOCK_SIZE;
            }
        }
    }
}

/// Finds `count` ports that are free now. Only a program that does not use this function can take one of them.
pub fn free_ports(count: usize) -> Vec<u16> {
    static RESERVED: Mutex<Reservations> = Mutex::new(Reservations { locks: Vec::new(), unused: 0..0 });
    let mut reserved = RESERVED.lock().unwrap_or_else(PoisonError::into_inner);
    let is_free = |port: &u16| TcpListener::bind(("127.0.0.1", *port)).is_ok();
    std::iter::repeat_with(|| reserved.next_port()).filter(is_free).take(count).collect()
}
