//! Allow-lists of addresses: the networks of credentials, and those for platform operations.

use crate::authz_cases::case;
use crate::authz_drop_in;
use crate::support::{Answer, CONFIGS, PASSWORD, Server};
use adapter_http::{EdgeRules, LimitRules, RateLimit};
use application::identity::IdentityRules;
use axum::body::Body;
use domain::IpRange;
use guardian_api::PERMISSIONS;
use serde_json::{Value, json};

const DEMO: &str = "/api/v1/projects/demo";
const INSIDE: &str = "10.1.2.3";
const OUTSIDE: &str = "10.2.0.0";
const REFUSED: &str = "network_not_allowed";

fn proxied() -> EdgeRules {
    EdgeRules { trusted_proxies: 1, dialects: adapter_compat::dialects(), ..EdgeRules::default() }
}

/// A credential at an address.
#[derive(Clone, Copy)]
struct Remote<'a> {
    server: &'a Server,
    secret: &'a str,
    address: &'a str,
}

impl<'a> Remote<'a> {
    fn inside(server: &'a Server, key: &'a Value) -> Self {
        Self { server, secret: text(&key["key"]), address: INSIDE }
    }

    fn at(self, address: &'a str) -> Self {
        Self { address, ..self }
    }

    async fn send(self, method: &str, path: &str, body: &str) -> Answer {
        let mut headers = vec![("x-api-key", self.secret), ("x-forwarded-for", self.address)];
        headers.extend((!body.is_empty()).then_some(("content-type", "application/json")));
        self.server.raw(method, path, &headers, Body::from(body.to_owned())).await
    }
}

fn text(value: &Value) -> &str {
    value.as_str().expect("a text")
}

async fn limited_key(server: &Server) -> Value {
    let body = json!({"name": "k", "permissions": PERMISSIONS, "networks": ["fd00::/16", "10.1.0.0/16"]});
    server.post(&format!("{DEMO}/api-keys"), &body.to_string()).await.is(201).json()
}

/// The path and the body that create each kind of credential.
fn creations(networks: &Value) -> [(String, String); 3] {
    let key = json!({"name": "child", "permissions": ["config:document:read"], "networks": networks});
    let mut rule = key.clone();
    rule["issuer"] = json!("https://ci.test");
    rule["audience"] = json!("guardian");
    rule["claims"] = json!({"sub": "job"});
    [("api-keys", &key), ("join-tokens", &key), ("trust-rules", &rule)]
        .map(|(kind, body)| (format!("{DEMO}/{kind}"), body.to_string()))
}

#[tokio::test]
async fn a_key_works_only_in_its_networks() {
    let mut server = Server::behind(proxied()).await;
    let key = limited_key(&server).await;
    assert_eq!(key["networks"], json!(["10.1.0.0/16", "fd00::/16"]));
    let client = Remote::inside(&server, &key);
    for address in [INSIDE, "::ffff:10.1.2.3", "fd00::7"] {
        client.at(address).send("GET", CONFIGS, "").await.is(200);
    }
    for address in [OUTSIDE, "::ffff:10.2.0.0", "fd01::", "a01::", "10.1.2.3, 10.2.0.0", "unknown"] {
        client.at(address).send("GET", CONFIGS, "").await.is_problem(403, REFUSED);
    }
    server.unchecked = true;
    for (name, method, path) in authz_drop_in::REQUESTS {
        let answer = Remote::inside(&server, &key).at(OUTSIDE).send(method, path, "").await.is(403);
        assert!(String::from_utf8_lossy(&answer.body).contains(OUTSIDE), "{name}");
    }
}

#[tokio::test]
async fn requests_from_outside_do_not_spend_the_rate_limit_of_the_key() {
    let once = Some(RateLimit { requests: 1, window_seconds: 3600 });
    let limits = LimitRules { read: once, anonymous: once, ..LimitRules::default() };
    let server = Server::behind(EdgeRules { limits, ..proxied() }).await;
    let key = limited_key(&server).await;
    for (address, status) in [(OUTSIDE, 403), (OUTSIDE, 429), (INSIDE, 200)] {
        Remote::inside(&server, &key).at(address).send("GET", CONFIGS, "").await.is(status);
    }
}

#[tokio::test]
async fn a_key_gets_no_wider_credential() {
    let server = Server::with_users_by(IdentityRules::default(), proxied()).await;
    let key = limited_key(&server).await;
    let client = Remote::inside(&server, &key);
    let grant = r#"{"permissions":["config:schema:read"]}"#;
    for wider in [Value::Null, json!(["10.0.0.0/15"]), json!([INSIDE, OUTSIDE]), json!(["fd00::/15"])] {
        for (path, body) in creations(&wider) {
            client.send("POST", &path, &body).await.is_problem(403, "grant_exceeds_own");
        }
        let [(path, body), ..] = creations(&wider);
        let other = server.post(&path, &body).await.is(201).json();
        for (verb, body) in [("rotate", ""), ("permissions", grant)] {
            let path = format!("{path}/{}/{verb}", text(&other["id"]));
            client.send("POST", &path, body).await.is_problem(403, "grant_exceeds_own");
        }
    }
    let narrower = json!(["10.1.2.0/24", "fd00::/16"]);
    for (path, body) in creations(&narrower) {
        assert_eq!(client.send("POST", &path, &body).await.is(201).json()["networks"], narrower);
    }

    let member = format!("{DEMO}/members/{}", server.new_user("ann@example.com", None).await);
    client.send("PUT", &member, r#"{"role":"viewer"}"#).await.is_problem(403, "beyond_own_rights");
    let invitation = r#"{"email":"bob@example.com","role":{"role":"viewer","project":"demo"}}"#;
    client.send("POST", "/api/v1/invitations", invitation).await.is_problem(403, "beyond_own_rights");

    let own = format!("{DEMO}/api-keys/{}", text(&key["id"]));
    client.send("POST", &format!("{own}/permissions"), grant).await.is(204);
    let rotated = client.send("POST", &format!("{own}/rotate"), "").await.is(200).json();
    for secret in [&key, &rotated] {
        Remote::inside(&server, secret).at(OUTSIDE).send("GET", CONFIGS, "").await.is_problem(403, REFUSED);
    }
}

#[tokio::test]
async fn bad_ranges_change_nothing() {
    let server = Server::new().await;
    let proposals = server.test.node.proposals();
    for bad in
        [vec![], vec!["10.1.0.1/16"], vec![INSIDE, "10.1.0/24"], vec!["::ffff:10.1.2.3"], vec![INSIDE; 33]]
    {
        for (path, body) in creations(&json!(bad)) {
            let problem = server.post(&path, &body).await.is_problem(422, "invalid_body");
            assert!(text(&problem["detail"]).contains("networks"), "{problem}");
        }
    }
    assert_eq!(server.test.node.proposals(), proposals);
}

/// The operations of the authorisation matrix that are closed to the administrator of a project, but not of the platform.
fn platform_operations() -> Vec<String> {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../tests/snapshots/authz_matrix.txt");
    let matrix = std::fs::read_to_string(path).expect("the file exists");
    let table = matrix.lines().skip_while(|line| line.starts_with('#')).take_while(|line| !line.is_empty());
    let rows: Vec<Vec<&str>> = table.map(|line| line.split_whitespace().collect()).collect();
    let column = |name| rows[0].iter().position(|heading| *heading == name).expect("a column");
    rows.iter()
        .filter(|row| row[column("admin")] == "403" && row[column("platform-admin")] != "403")
        // These are work within a project. They are closed only because the matrix's key has every permission.
        .filter(|row| !["revoke_api_key", "rotate_api_key", "add_api_key_permissions"].contains(&row[0]))
        .map(|row| row[0].to_owned())
        .collect()
}

#[tokio::test]
async fn every_platform_operation_needs_the_admin_networks() {
    let admin_networks = ["10.1.0.0/16"].into_iter().map(IpRange::parse).collect();
    let mut server = Server::with_users().await;
    server.replace_edge(EdgeRules { admin_networks, ..proxied() });
    let admin = Remote { server: &server, secret: &server.test.admin_secret, address: OUTSIDE };
    let mut open = platform_operations();
    assert!(open.len() > 50, "{open:?}");
    open.push("bootstrap".to_owned());
    let document: Value = openapi::expanded();
    for (template, item) in document["paths"].as_object().expect("paths") {
        let template = template.replace("{project}", "demo").replace("{member}", "9");
        let path = template.replace("{invitation}", &"0".repeat(64)).replace(['{', '}', '_'], "");
        for (method, operation) in item.as_object().expect("operations") {
            let Some(at) = open.iter().position(|id| operation["operationId"] == *id) else { continue };
            let case = case(&open[at]).expect("a case");
            let body = case.body.replace("PASSWORD", PASSWORD);
            let answer = admin.send(&method.to_uppercase(), &format!("{path}{}", case.query), &body).await;
            let body = String::from_utf8_lossy(&answer.body);
            if body.contains(REFUSED) {
                open.remove(at);
            } else {
                open[at] = format!("{method} {path}: {body}");
            }
        }
    }
    assert!(open.is_empty(), "{open:#?}");
    let quotas = r#"{"quotas":{"documents":5}}"#;
    admin.send("PATCH", DEMO, quotas).await.is_problem(403, REFUSED);
    admin.at(INSIDE).send("PATCH", DEMO, quotas).await.is(200);
    admin.send("PATCH", DEMO, r#"{"display_name":"Demo"}"#).await.is(200);
    for path in ["/api/v1/projects", CONFIGS, "/api/v1/projects/demo/members"] {
        admin.send("GET", path, "").await.is(200);
    }
}
