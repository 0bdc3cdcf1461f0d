//! The trace collector and the webhook endpoint. Both only record what they get.

use super::evidence::{Evidence, Place, head_text};
use axum::Router;
use axum::body::Bytes;
use axum::extract::DefaultBodyLimit;
use axum::http::{HeaderMap, Uri};
use tokio::net::TcpListener;

/// Returns host and port.
pub async fn listen(evidence: &Evidence) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("an address");
    let evidence = evidence.clone();
    let record = move |uri: Uri, headers: HeaderMap, body: Bytes| async move {
        let place = if uri.path() == "/v1/traces" { Place::Trace } else { Place::Webhook };
        evidence.add(place, uri.path(), [head_text(&headers), body.into()].concat());
    };
    let router = Router::new().fallback(record).layer(DefaultBodyLimit::disable());
    tokio::spawn(axum::serve(listener, router).into_future());
    address.to_string()
}
