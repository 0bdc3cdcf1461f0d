//! The refusal of a client's address.

use super::Error;
use domain::KeyRef;
use std::net::IpAddr;

/// Why a request is not accepted from its address. It does not name the allowed networks.
#[derive(Clone, Debug, thiserror::Error)]
pub enum AddressRefusal {
    #[error("the credential cannot be used from {}", shown(*.address))]
    Credential { key: KeyRef, address: Option<IpAddr> },
    #[error("the setting admin_networks does not allow platform and cluster operations from {}", shown(*.0))]
    Platform(Option<IpAddr>),
}

impl From<AddressRefusal> for Error {
    fn from(refusal: AddressRefusal) -> Self {
        Self::NetworkNotAllowed(Box::new(refusal))
    }
}

fn shown(address: Option<IpAddr>) -> String {
    address.map_or_else(|| "an unknown address".to_owned(), |address| format!("the address {address}"))
}
