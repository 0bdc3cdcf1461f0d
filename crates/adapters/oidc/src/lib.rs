//! Sign-in through `OpenID` Connect providers: authorization code flow with PKCE (S256), `state` and `nonce`. Also
//! verifies the tokens of pods and CI jobs.
//!
//! A provider only vouches for an identity. Its tokens are checked as if the network were hostile. This crate does not
//! handle users or sessions.

mod claims;
mod discovery;
mod endpoints;
mod fault;
mod http;
mod id_token;
mod keys;
mod providers;
mod settings;
mod sign_in;
mod signed;
mod workload;

pub use providers::OidcProviders;
pub use settings::{OidcSettings, ProviderSettings, SettingsFault};
pub use workload::{IssuerFetcher, WorkloadIssuers};

/// Maximum size of a provider's response, in bytes.
pub const ANSWER_BYTES_MAX: usize = 256 * 1024;
