//! The axum application of `scripts/drill`. Its config can make it fail, hang or crash, or break one route.

use axum::Router;
use axum::extract::State;
use axum::http::{StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use guardian_client::{Guardian, LiveConfig};
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::timeout;

#[derive(serde::Deserialize)]
struct Limits {
    label: String,
    action: String,
}

async fn checkout(State(limits): State<LiveConfig<Limits>>) -> (StatusCode, String) {
    let limits = limits.get();
    match limits.action.as_str() {
        "fail" => (StatusCode::INTERNAL_SERVER_ERROR, limits.label.clone()),
        "hang" => std::future::pending().await,
        _ => (StatusCode::OK, limits.label.clone()),
    }
}

/// Answers the callers of a small fleet, and fails one in a hundred with any config.
async fn page(State(limits): State<LiveConfig<Limits>>, uri: Uri) -> Response {
    static CALLS: AtomicU32 = AtomicU32::new(1);
    let limits = limits.get();
    let status = if CALLS.fetch_add(1, Ordering::Relaxed).is_multiple_of(100) {
        StatusCode::SERVICE_UNAVAILABLE
    } else if limits.action == "break-checkout" && uri.path() == "/checkout" {
        StatusCode::INTERNAL_SERVER_ERROR
    } else {
        StatusCode::OK
    };
    (status, [("label", limits.label.clone())], "shop").into_response()
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let mut term = signal(SignalKind::terminate())?;
    let guardian = Guardian::builder().service(std::env::var("SERVICE")?).prefix("checkout.").open().await?;
    let limits = guardian.bind::<Limits>("checkout.limits").await?;

    let routes = Router::new()
        .route("/", get(checkout))
        .route("/products", get(page))
        .route("/products/{number}", get(page))
        .route("/checkout", post(page))
        .route("/healthz", get(async || "ok"))
        .route("/readyz", get(async || "ok"));
    let app = routes.with_state(limits.clone()).layer(guardian.layer());
    let listener = TcpListener::bind(format!("127.0.0.1:{}", std::env::var("PORT")?)).await?;
    tokio::spawn(axum::serve(listener, app).into_future());

    while timeout(Duration::from_secs(1), term.recv()).await.is_err() {
        assert!(limits.get().action != "crash", "the config asks for a crash");
    }
    guardian.close().await;
    Ok(())
}
