//! The `OpenAPI` document is committed, complete and served.

use crate::support::Server;
use axum::body::Body;
use serde_json::Value;
use std::collections::BTreeSet;

/// The operations without authentication on a node with users.
const PUBLIC: [&str; 17] = [
    "/.well-known/jwks.json",
    "/api/v1/auth/bootstrap",
    "/api/v1/auth/enrol",
    "/api/v1/auth/exchange",
    "/api/v1/auth/instance-certificate",
    "/api/v1/auth/instance-token",
    "/api/v1/auth/login",
    "/api/v1/auth/password/reset",
    "/api/v1/auth/providers",
    "/api/v1/auth/providers/{provider}/begin",
    "/api/v1/auth/providers/{provider}/callback",
    "/api/v1/auth/refresh",
    "/api/v1/auth/register",
    "/api/v1/auth/second-factor",
    "/api/v1/auth/second-factor/key",
    "/api/v1/auth/second-factor/key-options",
    "/api/v1/auth/codes/login",
];
const METHODS: [&str; 5] = ["get", "put", "post", "delete", "patch"];

#[test]
fn every_body_has_a_valid_example() {
    let document = yaml_serde::from_str(adapter_http::OPENAPI_YAML).expect("YAML");
    testkit::ApiSpec::new(document).check_examples();
}

/// Headers that the introduction of the compact document describes for all operations.
const GENERAL_HEADERS: [&str; 12] = [
    "X-Request-ID",
    "traceresponse",
    "RateLimit",
    "RateLimit-Policy",
    "Guardian-Cluster-Id",
    "Guardian-Consistency",
    "Guardian-Stale-For-Ms",
    "Guardian-Change-Requests",
    "Guardian-Dry-Run",
    "Guardian-Warning",
    "Guardian-Warning-Codes",
    "Idempotent-Replayed",
];

/// Resolves the document's references to headers, parameters and responses. Removes the general headers and the
/// refusals.
fn expanded(mut document: Value) -> Value {
    let components = document["components"].take();
    let global = document["security"].take();
    let resolve = |part: &mut Value| {
        let reference = part["$ref"].as_str().and_then(|text| text.strip_prefix("#/components"));
        if let Some(found) = reference.and_then(|pointer| components.pointer(pointer)) {
            let mut found = found.clone();
            // A `description` next to `$ref` overrides the component's description.
            if let Some(description) = part.get("description") {
                found["description"] = description.clone();
            }
            *part = found;
        }
    };
    for item in document["paths"].as_object_mut().expect("paths").values_mut() {
        for operation in item.as_object_mut().expect("an item").values_mut().filter(|entry| entry.is_object())
        {
            // An operation without authentication has no `security` in one form of the document, and an empty list in
            // the other.
            if operation["security"].is_null() {
                operation["security"] = global.as_array().cloned().unwrap_or_default().into();
            }
            for parameter in operation["parameters"].as_array_mut().into_iter().flatten() {
                resolve(parameter);
            }
            let responses = operation["responses"].as_object_mut().expect("responses");
            responses.values_mut().for_each(resolve);
            responses.retain(|_, response| response["content"].get("application/problem+json").is_none());
            for response in responses.values_mut() {
                let Some(headers) = response.get_mut("headers").and_then(Value::as_object_mut) else {
                    continue;
                };
                headers.retain(|name, _| !GENERAL_HEADERS.contains(&name.as_str()));
                headers.values_mut().for_each(resolve);
                if headers.is_empty() {
                    response.as_object_mut().expect("a response").remove("headers");
                }
            }
        }
    }
    document
}

/// The codes in a description of refusals.
fn codes(description: &str) -> BTreeSet<&str> {
    description.split('`').skip(1).step_by(2).collect()
}

/// Whether the general codes under this heading of the introduction apply to the operation.
fn is_covered(heading: &str, path: &str, operation: &Value) -> bool {
    let parameters = operation["parameters"].as_array().map_or_default(Vec::as_slice);
    match heading {
        "every operation" => true,
        "operations on users, sessions and the audit" => {
            ["auth", "users", "audit"].iter().any(|tag| operation["tags"][0] == *tag)
        }
        "operations with parameters in the path" => path.contains('{'),
        "operations with a body" => operation["requestBody"].is_object(),
        _ => {
            let name =
                codes(heading).into_iter().next().unwrap_or_else(|| panic!("unknown heading: {heading}"));
            parameters.iter().any(|parameter| parameter["name"] == name)
        }
    }
}

/// The compact document with references resolved equals the full document.
#[test]
fn the_compact_document_equals_the_full_one() {
    let compact: Value = yaml_serde::from_str(adapter_http::OPENAPI_YAML).expect("YAML");
    let whole: Value = openapi::expanded();
    assert_eq!(compact["components"]["schemas"], whole["components"]["schemas"]);
    let found = expanded(compact.clone());
    for (method, path, operation) in operations(&expanded(whole.clone())) {
        assert_eq!(found["paths"][&path][method.to_lowercase()], operation, "{method} {path}");
    }
    // Every refusal code is listed with its status, either in the `default` response or in the introduction.
    let introduction = compact["info"]["description"].as_str().expect("a description");
    let general: Vec<(&str, BTreeSet<&str>)> = introduction
        .lines()
        .filter_map(|line| line.strip_prefix("- ")?.split_once(": "))
        .map(|(heading, listed)| (heading, codes(listed)))
        .collect();
    assert_eq!(general.len(), 8, "the number of general lists changed");
    for (method, path, operation) in operations(&whole) {
        let place = format!("{method} {path}");
        let own = &compact["paths"][&path][method.to_lowercase()]["responses"]["default"]["description"];
        let own = own.as_str().unwrap_or_default();
        let common: BTreeSet<&str> = general
            .iter()
            .filter(|(heading, _)| is_covered(heading, &path, &operation))
            .flat_map(|(_, codes)| codes.iter().copied())
            .collect();
        let mut all = BTreeSet::new();
        for (status, response) in operation["responses"].as_object().expect("responses") {
            if response["content"].get("application/problem+json").is_none() {
                continue;
            }
            let of_status = own.split("; ").find_map(|part| part.strip_prefix(status.as_str()));
            let listed = codes(of_status.unwrap_or_default());
            for code in codes(response["description"].as_str().expect("a description")) {
                assert!(listed.contains(code) != common.contains(code), "{place} {status}: {code}");
                all.insert(code);
            }
        }
        assert!(codes(own).is_subset(&all), "{place}: {own}");
    }
}

/// A parameter that several operations share is a component, and is written once. The exception is `If-Match`:
/// it has several forms, and only one component can have its name.
#[test]
fn the_committed_document_repeats_no_parameter() {
    let document: Value = yaml_serde::from_str(adapter_http::OPENAPI_YAML).expect("YAML");
    let mut seen = BTreeSet::new();
    let mut repeated = BTreeSet::new();
    for (_, _, operation) in operations(&document) {
        let parameters = operation["parameters"].as_array().into_iter().flatten();
        for parameter in
            parameters.filter(|parameter| parameter.get("$ref").is_none() && parameter["name"] != "If-Match")
        {
            if !seen.insert(parameter.to_string()) {
                repeated.insert(parameter.to_string());
            }
        }
    }
    assert!(repeated.is_empty(), "{repeated:#?}");
}

async fn document(server: &Server) -> Value {
    server.raw("GET", "/docs/openapi.json", &[], Body::empty()).await.is(200).json()
}

fn operations(document: &Value) -> Vec<(String, String, Value)> {
    let paths = document["paths"].as_object().expect("paths");
    let mut all = Vec::new();
    for (path, item) in paths {
        for method in METHODS {
            if let Some(operation) = item.get(method) {
                all.push((method.to_uppercase(), path.clone(), operation.clone()));
            }
        }
    }
    all
}

#[tokio::test]
async fn every_documented_operation_is_served() {
    let server = Server::new().await;
    let document = document(&server).await;
    assert_eq!(document["openapi"], "3.1.0");
    let operations = operations(&document);
    assert_eq!(operations.len(), guardian_api::operations::all().count());
    for (method, path, _) in operations {
        let filled = path.replace("{version}", "1").replace(['{', '}'], "").to_lowercase();
        let answer = server.raw(&method, &filled, &[], Body::empty()).await;
        let expected = match path.as_str() {
            path if PUBLIC.contains(&path) && method == "POST" && !path.ends_with("/begin") => 415,
            path if PUBLIC.contains(&path) => 503,
            path if path.starts_with("/api/") => 401,
            _ => 200,
        };
        assert_eq!(answer.status.as_u16(), expected, "{method} {path}");
    }
    let observed = server.world.observed.lock();
    assert!(observed.iter().all(|(_, route, ..)| route != "unmatched"));
}

#[test]
fn every_operation_is_fully_documented() {
    let document = openapi::expanded();
    let mut ids = BTreeSet::new();
    for (method, path, operation) in operations(&document) {
        let place = format!("{method} {path}");
        assert!(ids.insert(operation["operationId"].to_string()), "{place}: the id is not unique");
        assert!(operation["summary"].is_string(), "{place}: no summary");
        let named: Vec<&str> = operation["parameters"]
            .as_array()
            .into_iter()
            .flatten()
            .filter(|parameter| parameter["in"] == "path")
            .filter_map(|parameter| parameter["name"].as_str())
            .collect();
        assert_eq!(named.len(), path.matches('{').count(), "{place}: path parameters");
        let responses = operation["responses"].as_object().expect("responses");
        for (status, response) in responses {
            assert!(response["headers"]["X-Request-ID"].is_object(), "{place} {status}");
            if status.parse::<u16>().is_ok_and(|status| status >= 400) {
                let schema = &response["content"]["application/problem+json"]["schema"]["$ref"];
                assert_eq!(schema, "#/components/schemas/Problem", "{place} {status}");
            }
        }
        if PUBLIC.contains(&path.as_str()) {
            assert!(operation["security"].is_null(), "{place}: security");
        } else if path.starts_with("/api/") {
            assert!(responses.contains_key("401"), "{place}: no 401");
            assert_eq!(operation["security"].as_array().map(Vec::len), Some(3), "{place}: security");
        }
        // An alarm may have any media type.
        if path.starts_with("/api/") && !path.ends_with("/alarms") {
            assert_eq!(responses.contains_key("415"), operation["requestBody"].is_object(), "{place}: body");
        }
    }
}

/// URLs and headers have no `null`, and the form of preconditions is documented.
#[test]
fn parameters_are_documented_as_they_are_sent() {
    let mut preconditions = 0;
    for (method, path, operation) in operations(&openapi::expanded()) {
        for parameter in operation["parameters"].as_array().into_iter().flatten() {
            let place = format!("{method} {path} {}", parameter["name"]);
            assert!(parameter["schema"]["type"].is_string(), "{place}: {}", parameter["schema"]);
            if parameter["in"] == "header" && method != "GET" {
                assert!(parameter["schema"]["pattern"].is_string(), "{place}");
                preconditions += usize::from(
                    parameter["name"] != "Idempotency-Key" && parameter["name"] != "Guardian-Keep",
                );
            }
        }
    }
    assert_eq!(preconditions, 14, "the number of preconditions changed");
}

#[tokio::test]
async fn the_documentation_page_needs_no_external_resources() {
    let server = Server::new().await;
    for (path, kind) in [
        ("/openapi.yaml", "application/yaml"),
        ("/docs", "text/html; charset=utf-8"),
        ("/docs/app.js", "text/javascript; charset=utf-8"),
        ("/docs/style.css", "text/css; charset=utf-8"),
    ] {
        let answer = server.raw("GET", path, &[], Body::empty()).await.is(200);
        assert_eq!(answer.header("content-type"), kind);
        assert!(answer.header("content-security-policy").starts_with("default-src 'none'"));
        let text = String::from_utf8_lossy(&answer.body).into_owned();
        let outside = text.contains("http://") || text.contains("https://") || text.contains("<script>");
        assert!(path == "/openapi.yaml" || !outside, "{path} refers outside");
    }
}

#[tokio::test]
async fn the_type_of_every_problem_resolves() {
    let server = Server::new().await;
    for code in guardian_api::Code::ALL {
        let path = format!("/problems/{}", code.as_str());
        let answer = server.raw("GET", &path, &[], Body::empty()).await.is(200);
        let body: guardian_api::ProblemType = serde_json::from_slice(&answer.body).expect("a body");
        assert_eq!((body.title.as_str(), body.status, body.r#type), (code.title(), code.status(), path));
    }
    let refused = server.raw("GET", "/nowhere", &[], Body::empty()).await.is(404);
    let problem: guardian_api::ProblemBody = serde_json::from_slice(&refused.body).expect("a problem");
    for (accept, kind) in [
        ("text/html,*/*", "text/html; charset=utf-8"),
        ("text/plain", "text/plain; charset=utf-8"),
        ("application/json", "application/json"),
    ] {
        let headers = [("accept", accept)];
        let answer = server.raw("GET", &problem.r#type, &headers, Body::empty()).await.is(200);
        assert_eq!(answer.header("content-type"), kind);
        assert!(String::from_utf8_lossy(&answer.body).contains("No such route"), "{accept}");
    }
    server.raw("GET", "/problems/nothing", &[], Body::empty()).await.is(404);
}

#[test]
fn documented_permissions_match_the_domain() {
    let all: Vec<_> = domain::Permission::ALL.iter().map(|permission| permission.as_str()).collect();
    assert_eq!(guardian_api::PERMISSIONS, all);
}

#[test]
fn documented_limits_match_the_domain() {
    let document = openapi::expanded();
    let rules = [
        ("project", domain::ProjectName::PATTERN, domain::limits::NAME_BYTES_MAX),
        ("environment", domain::EnvironmentName::PATTERN, domain::limits::NAME_BYTES_MAX),
        ("key", domain::ConfigKey::PATTERN, domain::limits::CONFIG_KEY_BYTES_MAX),
        ("name", domain::SchemaName::PATTERN, domain::limits::SCHEMA_NAME_BYTES_MAX),
        ("id", domain::ApiKeyId::PATTERN, domain::limits::NAME_BYTES_MAX),
    ];
    for (method, path, operation) in operations(&document) {
        for parameter in operation["parameters"].as_array().into_iter().flatten() {
            let schema = if parameter["schema"]["type"] == "array" {
                &parameter["schema"]["items"]
            } else {
                &parameter["schema"]
            };
            if let Some((name, pattern, max)) = rules.iter().find(|rule| parameter["name"] == rule.0) {
                assert_eq!(schema["pattern"], *pattern, "{method} {path} {name}");
                assert_eq!(schema["maxLength"], *max, "{method} {path} {name}");
            }
        }
    }
    let schemas = &document["components"]["schemas"];
    for (body, member, max) in [
        ("ConfigPut", "message", domain::limits::MESSAGE_BYTES_MAX),
        ("Rollback", "message", domain::limits::MESSAGE_BYTES_MAX),
        ("NewProject", "display_name", domain::limits::DISPLAY_NAME_BYTES_MAX),
        ("ProjectChange", "display_name", domain::limits::DISPLAY_NAME_BYTES_MAX),
        ("NewApiKey", "name", domain::limits::KEY_LABEL_BYTES_MAX),
    ] {
        assert_eq!(schemas[body]["properties"][member]["maxLength"], max, "{body} {member}");
    }
    assert_eq!(schemas["JsonPatch"]["maxItems"], application::PATCH_OPERATIONS_MAX);
    let key_bytes_max = domain::limits::CONFIG_KEY_BYTES_MAX;
    let prefix = domain::ConfigKey::PREFIX_PATTERN.replace("*$", &format!("{{1,{key_bytes_max}}}$"));
    for (member, pattern, bytes_max) in [
        ("environments", domain::EnvironmentName::PATTERN, domain::limits::NAME_BYTES_MAX),
        ("key_prefixes", prefix.as_str(), key_bytes_max),
    ] {
        let item = &schemas["NewApiKey"]["properties"][member]["items"];
        assert_eq!(item["pattern"], pattern, "{member}");
        assert_eq!(item["maxLength"], bytes_max, "{member}");
        let max = &schemas["NewApiKey"]["properties"][member]["maxItems"];
        assert_eq!(*max, domain::limits::API_KEY_SCOPES_MAX);
    }
}
