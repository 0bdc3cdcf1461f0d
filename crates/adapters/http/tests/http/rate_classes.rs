//! The rate limit that counts the requests of each operation, as `RateLimit-Policy` names it.

use crate::support::{PROJECT, Server};
use adapter_http::{EdgeRules, LimitRules, RateLimit};
use application::identity::IdentityRules;
use axum::body::Body;
use serde_json::Value;

/// A server with a limit of each class, which is one request for sign-ins.
async fn limited() -> Server {
    let limit = |requests| Some(RateLimit { requests, window_seconds: 3600 });
    let limits = LimitRules {
        read: limit(100),
        write: limit(100),
        watch_open: limit(100),
        sign_in: limit(1),
        anonymous: limit(100),
        cluster_wide: false,
    };
    let edge = EdgeRules { trusted_proxies: 1, limits, ..EdgeRules::default() };
    let mut server = Server::with_users_by(IdentityRules::default(), edge).await;
    server.unchecked = true;
    server
}

#[tokio::test]
async fn each_operation_has_its_class() {
    let server = limited().await;
    let check = async |method: &str, path: &str, class: &str| {
        let answer = server.send(method, path, &[], "").await;
        let policy = answer.header("ratelimit-policy");
        assert!(policy.starts_with(&format!("\"{class}\";")), "{method} {path}: {policy}");
    };
    check("GET", "/api/v1/projects", "read").await;
    check("HEAD", "/api/v1/projects", "read").await;
    check("POST", "/api/v1/projects", "write").await;
    // The watch of an existing environment would not end.
    check("GET", &format!("{PROJECT}/environments/missing/watch"), "watch-open").await;
    check("GET", "/api/v1/auth/me", "read").await;
    check("DELETE", "/api/v1/auth/sessions/any", "write").await;
    let instance = format!("{PROJECT}/environments/default/instances/web-1");
    check("PUT", &instance, "report").await;
    check("DELETE", &instance, "report").await;
    check("GET", &instance, "read").await;
}

/// Without authentication, there is no principal to rate-limit.
#[tokio::test]
async fn every_anonymous_change_counts_as_a_sign_in_of_its_address() {
    let server = limited().await;
    let document: Value = openapi::expanded();
    let mut checked = Vec::new();
    for (path, item) in document["paths"].as_object().expect("paths") {
        for method in ["POST", "PUT", "PATCH", "DELETE"] {
            let operation = &item[method.to_lowercase()];
            if operation.is_null() || operation.get("security").is_some() {
                continue;
            }
            let from = format!("192.0.2.{}", checked.len() + 1);
            let headers = [("x-forwarded-for", from.as_str())];
            let path = path.replace(['{', '}'], "");
            server.raw(method, &path, &headers, Body::empty()).await;
            let second = server.raw(method, &path, &headers, Body::empty()).await;
            second.is_problem(429, "rate_limited");
            assert!(second.header("ratelimit-policy").starts_with("\"sign-in\";"), "{method} {path}");
            checked.push(path);
        }
    }
    for known in ["/api/v1/auth/login", "/api/v1/auth/refresh"] {
        assert!(checked.iter().any(|path| path == known), "{known} is not among {checked:?}");
    }
}
