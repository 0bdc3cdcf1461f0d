//! Free ports of the loopback interface.

use rand::Rng as _;
use std::net::TcpListener;

/// Below the ephemeral port range, so that no outgoing connection takes the port of a node that is down.
const PORTS: std::ops::Range<u16> = 12_000..32_000;

/// Finds `count` ports that are free now. Another process may take one before it is used, so callers must be ready to
/// retry with others.
pub fn free_ports(count: usize) -> Vec<u16> {
    let mut held: Vec<TcpListener> = Vec::new();
    while held.len() < count {
        held.extend(TcpListener::bind(("127.0.0.1", rand::rng().random_range(PORTS))).ok());
    }
    let port = |listener: &TcpListener| listener.local_addr().expect("a bound socket has an address").port();
    held.iter().map(port).collect()
}
