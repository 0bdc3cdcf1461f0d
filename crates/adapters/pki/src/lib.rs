//! Certificates: reading them, the authority of a cluster with its rotation, and the certificate for clients. This crate
//! opens no connections.

mod authority;
pub mod certificate;
mod client_tls;
mod instance_ca;
pub mod rotation;

pub use authority::{ClusterCa, Credentials, PkiError};
pub use client_tls::{ClientTls, ClientTlsError, ClientTlsRules};
pub use instance_ca::InstanceCa;
