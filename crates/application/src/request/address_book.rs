//! Keeps the addresses of users out of the replicated log.

use domain::{Digest, Timestamp, UserId};
use std::net::IpAddr;

/// Stores the addresses of users where they can be erased.
pub trait AddressBook: std::fmt::Debug + Send + Sync {
    /// The salted digest that stands for the address. Never waits: the address is stored later.
    fn enter(&self, user: &UserId, address: IpAddr, at: Timestamp) -> Digest;
}
