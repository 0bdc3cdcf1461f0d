//! When a token is replaced, against a node that counts the exchanges.

use crate::{Client, Credential, GitHubJob, Method, ShortLivedCredential};
use axum::http::{HeaderMap, StatusCode};
use axum::routing::{get, post};
use axum::{Json, Router};
use serde_json::{Value, json};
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

#[tokio::test]
async fn a_job_of_github_shows_a_new_token_for_each_exchange() {
    let asked = Arc::new(AtomicU32::new(0));
    let github = async move || match asked.fetch_add(1, Ordering::Relaxed) + 1 {
        2 => Err(StatusCode::SERVICE_UNAVAILABLE),
        4.. => Err(StatusCode::UNAUTHORIZED),
        number => Ok(Json(json!({"value": number.to_string()}))),
    };
    let exchange = async |Json(body): Json<Value>| {
        Json(json!({"access_token": body["token"], "expires_in": 900, "expires_at": "2027-01-01T00:00:00Z"}))
    };
    let echo = async |headers: HeaderMap| Json(json!(headers["authorization"].to_str().expect("text")));
    let router =
        Router::new().route("/", get(github)).route("/api/v1/auth/exchange", post(exchange)).fallback(echo);
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let url = format!("http://{}", listener.local_addr().expect("an address"));
    tokio::spawn(async { axum::serve(listener, router).await });
    let job =
        GitHubJob { url: url.clone(), bearer: "job".into(), audience: "guardian".to_owned(), given: None };
    let credential = Credential::ShortLived(ShortLivedCredential::exchanging_github("shop", "deploy", job));
    let client = Client::builder().endpoints([url]).credential(credential).build().expect("a client");
    assert_eq!(after(&client, 0).await.as_deref(), Some("Bearer 1"));
    assert_eq!(after(&client, 5).await.as_deref(), Some("Bearer 1"));
    assert_eq!(after(&client, 60).await.as_deref(), Some("Bearer 3"));
    assert_eq!(after(&client, 60).await, None);
}
