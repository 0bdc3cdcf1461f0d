//! Check that ports are free before anything starts.

use anyhow::Context as _;
use std::net::{SocketAddr, TcpListener};

/// Fails with the first address that cannot be bound.
pub(super) fn require_free(addresses: impl IntoIterator<Item = SocketAddr>) -> anyhow::Result<()> {
    for address in addresses {
        TcpListener::bind(address).with_context(|| {
            format!(
                "port {} on {} is in use: stop the other process, or use another --port",
                address.port(),
                address.ip()
            )
        })?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_error_names_the_port_in_use() {
        let taken = TcpListener::bind("127.0.0.1:0").expect("a port");
        let address = taken.local_addr().expect("an address");
        let error = require_free([address]).expect_err("the port is in use").to_string();
        assert!(error.contains(&address.port().to_string()), "{error}");
        drop(taken);
        require_free([address]).expect("the port is free again");
    }
}
