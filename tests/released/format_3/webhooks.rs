//! Stored webhooks continue where they stopped, with their filters, formats and secrets.

use super::area::ArchivedArea;
use crate::node::DEADLINE;
use axum::Router;
use axum::http::HeaderMap;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use domain::Digest;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use tokio::net::TcpListener;
use tokio::sync::mpsc;

pub async fn resume_deliveries(area: &ArchivedArea<'_>) {
    let (headers, body) = first_message(area, 1, async {}).await;
    let event: Value = serde_json::from_str(&body).expect("JSON");
    assert_eq!(event["data"]["key"], "undelivered", "{event}");
    let header = |name: &str| headers[name].to_str().expect("text");
    let signed = format!("{}.{}.{body}", header("webhook-id"), header("webhook-timestamp"));
    let secrets = area.handles["secrets"].as_array().expect("the old and the new secret");
    let expected: BTreeSet<_> = secrets.iter().map(|secret| signature(secret, &signed)).collect();
    assert_eq!(expected, header("webhook-signature").split(' ').map(str::to_owned).collect());

    assert_eq!(area.get("/webhooks/2").await["state"] == "disabled", area.node.is_restored);
    let (_, body) = first_message(area, 2, area.project.create_schema("announced", &json!({}))).await;
    assert!(body.starts_with(r#"{"text":"#) && body.contains("announced"), "{body}");
}

/// Enables a webhook with a new receiver, awaits `cause`, and returns the first message.
async fn first_message(area: &ArchivedArea<'_>, webhook: u64, cause: impl Future) -> (HeaderMap, String) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let url = format!("http://{}/", listener.local_addr().expect("an address"));
    let (sender, mut messages) = mpsc::channel(1);
    let receive = move |headers: HeaderMap, body: String| {
        _ = sender.try_send((headers, body));
        async {}
    };
    tokio::spawn(axum::serve(listener, Router::new().fallback(receive)).into_future());
    let path = area.project.path(&format!("/webhooks/{webhook}"));
    area.project.client.patch(&path).json(&json!({ "url": url, "enabled": true })).send().await.is(200);
    cause.await;
    tokio::time::timeout(DEADLINE, messages.recv()).await.ok().flatten().expect("a message")
}

/// HMAC-SHA256 (RFC 2104) as Standard Webhooks write it.
fn signature(secret: &Value, text: &str) -> String {
    let secret = secret.as_str().and_then(|secret| secret.strip_prefix("whsec_")).expect("a secret");
    let mut key = STANDARD.decode(secret).expect("base64");
    key.resize(64, 0);
    let padded = |pad: u8| key.iter().map(|byte| byte ^ pad).collect::<Vec<_>>();
    let inner = Digest::of(&[&padded(0x36), text.as_bytes()]);
    format!("v1,{}", STANDARD.encode(Digest::of(&[&padded(0x5c), &inner.0]).0))
}
