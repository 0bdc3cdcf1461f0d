//! Content negotiation, caching headers, and checks of host and origin.

use crate::support::{CONFIGS, PROJECT, Server};

#[tokio::test]
async fn a_request_with_an_unacceptable_response_is_refused() {
    let server = Server::new().await;
    server.post(&format!("{PROJECT}/schemas"), r#"{"name":"s","schema":{}}"#).await.is(201);
    let versions = format!("{PROJECT}/schemas/s/versions");
    let refused = server.send("GET", &versions, &[("accept", "text/html")], "").await;
    let problem = refused.is_problem(406, "not_acceptable");
    assert_eq!(
        (&problem["header"], &problem["available"][0]),
        (&"Accept".into(), &"application/json".into())
    );
    server.create("a", "{}").await;
    let path = format!("{PROJECT}/environments/default/bindings");
    let body = r#"{"keys":["a"],"schema":{"name":"s"}}"#;
    server.send("POST", &path, &[("accept", "image/png")], body).await.is_problem(406, "not_acceptable");
    assert_eq!(server.get(&format!("{CONFIGS}/a")).await.json()["version"], 1, "nothing was changed");
    server.send("GET", PROJECT, &[("accept", "text/html")], "").await.is_problem(406, "not_acceptable");
    for good in ["*/*", "application/*;q=0.2, text/html", "application/json; charset=utf-8"] {
        server.send("GET", &versions, &[("accept", good)], "").await.is(200);
    }
    server.send("GET", "/livez", &[("accept", "text/html")], "").await.is(200);
}

/// The Java client of openapi-generator sends only the first JSON type that an operation lists.
#[tokio::test]
async fn the_type_of_errors_alone_excludes_no_response() {
    let server = Server::new().await;
    let export = format!("{PROJECT}/export");
    let exported = server.send("GET", &export, &[("accept", "application/problem+json")], "").await;
    assert_eq!(exported.is(200).header("content-type"), "application/x-ndjson");

    let with_another = [("accept", "application/problem+json, text/html")];
    server.send("GET", &export, &with_another, "").await.is_problem(406, "not_acceptable");

    let server = Server::with_users().await;
    let audit = server.send("GET", "/api/v1/audit", &[("accept", "application/problem+json")], "").await;
    assert_eq!(audit.is(200).header("content-type"), "application/json");
    server.send("GET", "/api/v1/audit", &with_another, "").await.is_problem(406, "not_acceptable");
}

#[tokio::test]
async fn private_responses_are_not_cached_by_proxies() {
    let server = Server::new().await;
    let headers = [("if-none-match", "*")];
    server.send("PUT", &format!("{CONFIGS}/a"), &headers, r#"{"content":{}}"#).await.is(201);
    for path in [PROJECT.to_owned(), CONFIGS.to_owned(), format!("{CONFIGS}/a"), format!("{CONFIGS}/b")] {
        let answer = server.get(&path).await;
        let cache = answer.header("cache-control");
        assert!(cache.starts_with("private, no-"), "{path}: {cache}");
        let mut vary = answer.headers.get_all("vary").iter();
        assert!(vary.any(|value| value == "authorization, x-api-key, cookie"), "{path}");
    }
    assert_eq!(server.get("/openapi.yaml").await.is(200).header("cache-control"), "no-cache");
}

#[tokio::test]
async fn a_byte_order_mark_and_other_encodings_are_refused_by_name() {
    let server = Server::new().await;
    let headers = [("if-none-match", "*")];
    for (mark, cause, place) in [
        ("\u{feff}".as_bytes(), "byte order mark", [1, 1]),
        (b"\xff\xfe", "not UTF-8", [1, 1]),
        (b"\n  \xe9", "not UTF-8", [2, 3]),
    ] {
        let body = [mark, br#"{"content":{}}"#].concat();
        let key = ("x-api-key", server.test.admin_secret.as_str());
        let headers = [headers[0], ("content-type", "application/json"), key];
        let refused = server.raw("PUT", &format!("{CONFIGS}/a"), &headers, body.into()).await;
        let problem = refused.is_problem(400, "invalid_json");
        let detail = problem["detail"].as_str().expect("a detail");
        assert!(detail.contains(cause), "{detail}");
        assert_eq!([&problem["line"], &problem["column"]], place, "{detail}");
    }
}

#[tokio::test]
async fn a_request_needs_exactly_one_host() {
    let server = Server::new().await;
    let two = [("host", "a.example"), ("host", "b.example")];
    server.send("GET", PROJECT, &two, "").await.is_problem(400, "invalid_host");
    server.send("GET", PROJECT, &[("host", "a.example")], "").await.is(200);
}
