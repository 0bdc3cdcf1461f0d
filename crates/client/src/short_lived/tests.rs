//! When a token is replaced, against a node that counts the exchanges.

use crate::{Client, Credential, Method, ShortLivedCredential};
use axum::Router;
use axum::http::{HeaderMap, StatusCode};
use axum::routing::{get, post};
use serde_json::json;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;
use tokio::net::TcpListener;

/// A client of a node that numbers its tokens, unless `is_refusing`, and that echoes the credential of a call.
async fn client(is_refusing: Arc<AtomicBool>) -> Client {
    let issued = Arc::new(AtomicU32::new(0));
    let exchange = async move || {
        if is_refusing.load(Ordering::Relaxed) {
            return (StatusCode::FORBIDDEN, String::new());
        }
        let number = issued.fetch_add(1, Ordering::Relaxed) + 1;
        let body = json!({"access_token": number.to_string(), "expires_in": 900, "expires_at": "2027-01-01T00:00:00Z"});
        (StatusCode::OK, body.to_string())
    };
    let echo = async |headers: HeaderMap| json!(headers["authorization"].to_str().expect("text")).to_string();
    let router =
        Router::new().route("/api/v1/auth/exchange", post(exchange)).route("/api/v1/auth/me", get(echo));
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let url = format!("http://{}", listener.local_addr().expect("an address"));
    tokio::spawn(async { axum::serve(listener, router).await });
    let credential = Credential::ShortLived(ShortLivedCredential::exchanging("shop", "deploy", "a.b.c"));
    Client::builder().endpoints([url]).credential(credential).build().expect("a client")
}

/// The credential of a call that is made this many minutes later.
async fn after(client: &Client, minutes: u64) -> Option<String> {
    tokio::time::pause();
    tokio::time::advance(Duration::from_mins(minutes)).await;
    tokio::time::resume();
    client.call(Method::GET, &["auth", "me"]).json().await.ok()
}

#[tokio::test]
async fn a_token_is_replaced_early_and_serves_until_it_expires_if_that_fails() {
    let is_refusing = Arc::new(AtomicBool::new(false));
    let client = client(is_refusing.clone()).await;
    assert_eq!(after(&client, 0).await.as_deref(), Some("Bearer 1"));
    assert_eq!(after(&client, 5).await.as_deref(), Some("Bearer 1"));
    assert_eq!(after(&client, 6).await.as_deref(), Some("Bearer 2"));
    is_refusing.store(true, Ordering::Relaxed);
    assert_eq!(after(&client, 11).await.as_deref(), Some("Bearer 2"));
    assert_eq!(after(&client, 5).await, None);
    is_refusing.store(false, Ordering::Relaxed);
    assert_eq!(after(&client, 0).await.as_deref(), Some("Bearer 3"));
}
