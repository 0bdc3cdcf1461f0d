//! An endpoint for the webhooks of an archive.

use crate::area::ArchivedArea;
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

/// Accepts every message, and keeps the first.
#[derive(Debug)]
pub struct Receiver {
    pub url: String,
    messages: mpsc::Receiver<(HeaderMap, String)>,
}

impl Receiver {
    pub async fn start() -> Self {
        Self::keeping(|_| true).await
    }

    /// Keeps the first message whose body is wanted.
    pub async fn keeping(is_wanted: fn(&str) -> bool) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let url = format!("http://{}/", listener.local_addr().expect("an address"));
        let (sender, messages) = mpsc::channel(1);
        let receive = move |headers: HeaderMap, body: String| {
            if is_wanted(&body) {
                _ = sender.try_send((headers, body));
            }
            async {}
        };
        tokio::spawn(axum::serve(listener, Router::new().fallback(receive)).into_future());
        Self { url, messages }
    }

    /// Enables a webhook with a new receiver.
    pub async fn of_webhook(area: &ArchivedArea<'_>, webhook: u64) -> Self {
        let new = Self::start().await;
        let call = area.project.client.patch(&area.project.path(&format!("/webhooks/{webhook}")));
        call.json(&json!({ "url": new.url, "enabled": true })).send().await.is(200);
        new
    }

    pub async fn first_message(mut self) -> (HeaderMap, String) {
        tokio::time::timeout(DEADLINE, self.messages.recv()).await.ok().flatten().expect("a message")
    }

    /// The `data` of the first event, which must have a signature for each of the secrets.
    pub async fn first_event(self, secrets: &Value) -> Value {
        let (headers, body) = self.first_message().await;
        let header = |name: &str| headers[name].to_str().expect("text");
        let signed = format!("{}.{}.{body}", header("webhook-id"), header("webhook-timestamp"));
        let secrets = secrets.as_array().expect("a list of secrets");
        let expected: BTreeSet<_> = secrets.iter().map(|secret| signature(secret, &signed)).collect();
        assert_eq!(expected, header("webhook-signature").split(' ').map(str::to_owned).collect());
        serde_json::from_str::<Value>(&body).expect("JSON")["data"].take()
    }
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
