//! The command line and the Rust client of release 0.2 refuse a response whose rollout plan has an unknown member. They
//! are recognised by their headers, and get plans without the later members.

use futures::future::BoxFuture;
use guardian_api::CLIENT_HEADER;
use http::HeaderMap;
use http::header::USER_AGENT;

const AGENTS: [&[u8]; 2] = [b"guardian-cli/0.2.", b"guardian-client/0.2."];
/// A proxy may give their requests an id like that of the Rust client.
const OTHER_AGENTS: [&[u8]; 2] = [b"curl/", b"Mozilla/"];

tokio::task_local! {
    /// Set while such a client is served. Every dry run can have a plan, so the handlers do not pass this on.
    static STRICT: ();
}

/// A program can replace the user agent of the Rust client, but not its request id.
pub(crate) fn is_strict_client(headers: &HeaderMap) -> bool {
    let agent = headers.get(USER_AGENT).map(http::HeaderValue::as_bytes).unwrap_or_default();
    let is_among = |agents: &[&[u8]]| agents.iter().any(|known| agent.starts_with(known));
    let has_its_id = headers.get("x-request-id").is_some_and(|id| is_uuid_v7(id.as_bytes()));
    (is_among(&AGENTS) || (has_its_id && !is_among(&OTHER_AGENTS))) && !headers.contains_key(CLIENT_HEADER)
}

fn is_uuid_v7(id: &[u8]) -> bool {
    id.split(|byte| *byte == b'-').map(<[u8]>::len).eq([8, 4, 4, 4, 12]) && id[14] == b'7'
}

pub(crate) fn serve_strict_client<T: 'static>(serving: BoxFuture<'static, T>) -> BoxFuture<'static, T> {
    Box::pin(STRICT.scope((), serving))
}

/// Whether the present request is served by [`serve_strict_client`].
pub(crate) fn has_strict_client() -> bool {
    STRICT.try_with(|()| ()).is_ok()
}
