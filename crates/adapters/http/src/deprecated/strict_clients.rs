//! The command line and the Rust client of release 0.2 refuse a response whose rollout plan has an unknown member. They
//! are recognised by their `User-Agent`, and get plans without the later members.

use futures::future::BoxFuture;
use http::HeaderMap;
use http::header::USER_AGENT;

const AGENTS: [&[u8]; 2] = [b"guardian-cli/0.2.", b"guardian-client/0.2."];

tokio::task_local! {
    /// Set while such a client is served. Every dry run can have a plan, so the handlers do not pass this on.
    static STRICT: ();
}

pub(crate) fn is_strict_client(headers: &HeaderMap) -> bool {
    let agent = headers.get(USER_AGENT);
    agent.is_some_and(|agent| AGENTS.iter().any(|known| agent.as_bytes().starts_with(known)))
}

pub(crate) fn serve_strict_client<T: 'static>(serving: BoxFuture<'static, T>) -> BoxFuture<'static, T> {
    Box::pin(STRICT.scope((), serving))
}

/// Whether the present request is served by [`serve_strict_client`].
pub(crate) fn has_strict_client() -> bool {
    STRICT.try_with(|()| ()).is_ok()
}
