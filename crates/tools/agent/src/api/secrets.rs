//! Which requests to the local API get secret values. Its clients are applications, so it never serves ciphertext.

use super::Source;
use super::access::ListenerAccess;
use super::answer::Refusal;
use super::query::ReadParameters;
use guardian_client::api::WatchPut;
use guardian_toolkit::follow::secrets::{has_secrets, is_withheld, not_stored};
use hyper::StatusCode;

/// Refuses a document with secret values, unless the request may have their plaintext and the agent has it.
pub fn check(
    source: &Source,
    access: &ListenerAccess,
    query: &ReadParameters,
    config: &WatchPut,
) -> Result<(), Refusal> {
    if !has_secrets(config) {
        return Ok(());
    }
    let key = &config.meta.key;
    if !matches!(access, ListenerAccess::Socket | ListenerAccess::Token(_)) {
        let detail = format!("{key} has secret values, which need the socket or a token");
        return Err(Refusal::new(StatusCode::FORBIDDEN, "permission_denied", "Not permitted", detail));
    }
    if source.is_sealed || query.wants_ciphertext {
        return Err(Refusal::not_served(format!("{key} has secret values; read it from a node")));
    }
    if is_withheld(config) {
        return Err(Refusal::unavailable(not_stored(key)));
    }
    Ok(())
}
