//! The authorisation matrix: every operation by every role. The results are committed; an operation without a
//! case fails the test.
//!
//! Changes to the replicated state are sent with `dry_run`. Each request that changes a user gets a new user. Objects
//! that a request removed are restored before the next request.

use crate::authz_cases::{Case, Obstacle, case};
use crate::support::{CONFIGS, PASSWORD, Server};
use crate::{authz_drop_in, authz_fleet};
use adapter_http::EdgeRules;
use application::identity::{IdentityRules, RegistrationMode};
use axum::body::Body;
use domain::Permission;
use http::Request;
use http_body_util::BodyExt;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::time::Duration;
use tower::ServiceExt;

/// The callers, weakest first: name, and role with its scope.
const ROLES: [(&str, Option<(&str, &str)>); 9] = [
    ("anonymous", None),
    ("nobody", None),
    ("foreign-viewer", Some(("viewer", "projects/other"))),
    ("foreign-editor", Some(("editor", "projects/other"))),
    ("foreign-admin", Some(("admin", "projects/other"))),
    ("viewer", Some(("viewer", "projects/demo"))),
    ("editor", Some(("editor", "projects/demo"))),
    ("admin", Some(("admin", "projects/demo"))),
    ("platform-admin", Some(("platform-admin", ""))),
];
/// Three API keys with every permission: one of another project, one of the project under test, one of the platform.
/// The last is the key of an assistant, which the platform's key has created.
const KEYS: [&str; 4] = ["foreign-key", "key", "platform-key", "assistant"];

/// The operations beside `GET` that succeed for an assistant, if their request is not its own. The last three evaluate
/// flags.
const OPEN_TO_ASSISTANTS: [&str; 4] = ["submit_change", "ofrep_flag", "ofrep_config", "ofrep_bulk"];

/// The state that requests refer to.
struct World {
    server: Server,
    /// The values of path parameters.
    names: BTreeMap<&'static str, String>,
    keys: BTreeMap<&'static str, String>,
    /// The body of an import.
    export: String,
    users: u32,
    /// The sign-in of each caller. It is reused only for requests that change nothing.
    signed: BTreeMap<String, Value>,
    /// Whether the last request may have removed something that the next one needs.
    changed: bool,
}

impl World {
    async fn new() -> Self {
        let rules = IdentityRules { registration: RegistrationMode::Invitation, ..IdentityRules::default() };
        let edge =
            EdgeRules { trusted_proxies: 1, dialects: adapter_compat::dialects(), ..EdgeRules::default() };
        let mut server = Server::with_users_by(rules, edge).await;
        // This test sends thousands of requests, so skip the slow check against the API document. Other tests cover it.
        server.unchecked = true;
        server.post("/api/v1/projects", r#"{"name":"other"}"#).await.is(201);
        server
            .send("PATCH", "/api/v1/projects/demo", &[], r#"{"display_name":"canary-project"}"#)
            .await
            .is(200);
        server.create("a", r#"{"v":"canary-document"}"#).await;
        let writer = server.new_user("writer@example.com", Some(("editor", "projects/demo"))).await;
        let address = r#"{"email":"canary@example.com"}"#;
        server.send("PATCH", &format!("/api/v1/users/{writer}"), &[], address).await.is(200);
        let signed = server.login("canary@example.com").await;
        let body = r#"{"content":{"v":"canary-document","w":2},"message":"canary-message"}"#;
        server.as_user(&signed, "PUT", &format!("{CONFIGS}/a"), body).await.is(200);
        let schema = r#"{"name":"s","schema":{"type":"object","title":"canary-schema"}}"#;
        server.as_user(&signed, "POST", "/api/v1/projects/demo/schemas", schema).await.is(201);
        while server.identity().services.projector.run().await.expect("the changes are in the audit") {}
        server.send("PUT", "/api/v1/groups/g", &[], r#"{"display_name":"G"}"#).await.is(200);
        server.send("PUT", "/api/v1/organisations/o", &[], r#"{"display_name":"O"}"#).await.is(200);
        let permissions: Vec<&str> =
            domain::Permission::ALL.iter().map(|permission| permission.as_str()).collect();
        let mut keys = BTreeMap::from([("platform-key", server.test.admin_secret.clone())]);
        let mut names = BTreeMap::from([
            ("project", "demo".to_owned()),
            ("environment", "default".to_owned()),
            ("key", "a".to_owned()),
            ("schema", "s".to_owned()),
            ("version", "1".to_owned()),
            ("member", "9".to_owned()),
            ("platform_key", "key-1".to_owned()),
            ("group", "g".to_owned()),
            ("organisation", "o".to_owned()),
            ("role", "custom".to_owned()),
            ("provider", "corporate".to_owned()),
        ]);
        for (name, project) in [("key", "demo"), ("foreign-key", "other")] {
            let body = json!({ "name": format!("canary-{name}"), "permissions": permissions }).to_string();
            let created =
                server.post(&format!("/api/v1/projects/{project}/api-keys"), &body).await.is(201).json();
            keys.insert(name, text(&created["key"]));
            if project == "demo" {
                names.insert("api_key", text(&created["id"]));
            }
        }
        let body = r#"{"name":"helper","assistant":true}"#;
        let assistant = server.post("/api/v1/projects/demo/api-keys", body).await.is(201).json();
        keys.insert("assistant", text(&assistant["key"]));
        for (permission, number) in Permission::ALL.iter().zip(1..) {
            keys.insert(permission.as_str(), server.platform_key(number, &[*permission]));
        }
        server.post("/api/v1/projects/demo/environments", r#"{"name":"empty"}"#).await.is(201);
        names.extend(crate::authz_reviews::populate(&server, &signed).await);
        names.extend(authz_fleet::populate(&server).await);
        authz_drop_in::populate(&server).await;
        let export = server.get("/api/v1/projects/demo/export").await.is(200).body;
        let export = String::from_utf8(export).expect("UTF-8");
        Self { server, names, keys, export, users: 0, signed: BTreeMap::new(), changed: true }
    }

    /// Creates a user with a role and signs in.
    async fn new_user(&mut self, role: Option<(&str, &str)>) -> Value {
        self.users += 1;
        let email = format!("p{}@example.com", self.users);
        self.server.new_user(&email, role).await;
        self.server.login(&email).await
    }

    /// Restores the objects that an earlier request may have removed, and creates a target user.
    async fn prepare(&mut self) {
        let victim = self.new_user(Some(("viewer", "projects/demo"))).await;
        let user = text(&victim["user"]["id"]);
        for (path, body) in [
            ("/api/v1/roles/custom", r#"{"permissions":["config:document:read"]}"#),
            ("/api/v1/groups/g", r#"{"display_name":"canary-group"}"#),
            ("/api/v1/organisations/o", r#"{"display_name":"canary-organisation"}"#),
            (&format!("/api/v1/members/{user}"), r#"{"role":"platform-admin"}"#),
            (&format!("/api/v1/organisations/o/members/{user}"), r#"{"role":"viewer"}"#),
        ] {
            self.server.send("PUT", path, &[], body).await.is(200);
        }
        self.server.send("PUT", &format!("/api/v1/groups/g/members/{user}"), &[], "").await.is(204);
        self.server.send("PUT", "/api/v1/organisations/o/projects/demo", &[], "").await.is(204);
        let body = format!(r#"{{"email":"i{}@example.com"}}"#, self.users);
        let invitation = self.server.post("/api/v1/invitations", &body).await.is(201).json();
        self.names.insert("invitation", text(&invitation["id"]));
        self.names.insert("session", text(&victim["session"]));
        self.names.insert("security_key", "0".repeat(64));
        self.names.insert("subject", user.clone());
        self.names.insert("user", user);
    }

    /// Sends the request with a platform key that has this permission only; returns status and body.
    async fn ask_alone(&mut self, permission: Permission, endpoint: &Endpoint, case: &Case) -> (u16, String) {
        // Restore the objects only if the last request may have removed one.
        if self.changed {
            self.prepare().await;
        }
        // Use one address per permission, so that failures with one key do not throttle the other keys.
        let number = Permission::ALL.iter().position(|known| *known == permission).unwrap_or_default();
        let request = self.request(endpoint, case).header("x-forwarded-for", format!("198.51.{number}.1"));
        let request = request.header("x-api-key", &self.keys[permission.as_str()]);
        let body = self.body(case);
        let request = request.body(Body::from(body)).expect("a request");
        let response = self.server.router.clone().oneshot(request).await.expect("the router never fails");
        let status = response.status().as_u16();
        self.changed = !endpoint.harmless() && response.status().is_success();
        let read = tokio::time::timeout(ENDLESS, response.into_body().collect()).await;
        let body = read.ok().and_then(Result::ok).map(http_body_util::Collected::to_bytes);
        (status, String::from_utf8_lossy(&body.unwrap_or_default()).into_owned())
    }

    fn body(&self, case: &Case) -> String {
        let body = case.body.replace("PASSWORD", PASSWORD).replace("NUMBER", &self.users.to_string());
        body.replace("EXPORT", &self.export).replace("DIGEST", &self.names["digest"])
    }

    /// A request of the operation without credential and body.
    fn request(&self, endpoint: &Endpoint, case: &Case) -> http::request::Builder {
        let mut path = endpoint.path.clone();
        for (name, value) in &self.names {
            path = path.replace(&format!("{{{name}}}"), value);
        }
        assert!(!path.contains('{'), "{path}: a parameter has no value");
        let query = if endpoint.tried { "?dry_run=true" } else { case.query };
        let mut request = Request::builder().method(endpoint.method.as_str()).uri(format!("{path}{query}"));
        if !case.body.is_empty() {
            request = request.header("content-type", case.kind);
        }
        if case.guarded {
            request = request.header("if-match", "*");
        }
        request
    }

    async fn ask(
        &mut self,
        who: &str,
        role: Option<(&str, &str)>,
        endpoint: &Endpoint,
        case: &Case,
    ) -> String {
        let harmless = endpoint.harmless();
        if !harmless || self.users == 0 {
            self.prepare().await;
        }
        let signed = match who {
            "anonymous" => Value::Null,
            who if KEYS.contains(&who) => Value::Null,
            who => match self.signed.get(who).filter(|_| harmless) {
                Some(signed) => signed.clone(),
                None => self.new_user(role).await,
            },
        };
        if harmless {
            self.signed.insert(who.to_owned(), signed.clone());
        }
        if let Some(session) = signed["session"].as_str().filter(|_| case.own_session) {
            self.names.insert("session", session.to_owned());
        }
        let mut request = self.request(endpoint, case);
        let body = self.body(case);
        // Use one address per caller, so that one caller's failures do not throttle the other callers.
        let at = ROLES.iter().position(|(name, _)| *name == who).unwrap_or(ROLES.len());
        let key = KEYS.iter().position(|name| *name == who).unwrap_or_default();
        request = request.header("x-forwarded-for", format!("192.0.{}.1", at + key));
        if let Some(key) = self.keys.get(who) {
            request = request.header("x-api-key", key);
        } else if let Some(token) = signed["access_token"].as_str() {
            request = request.header("authorization", format!("Bearer {token}"));
        }
        let request = request.body(Body::from(body)).expect("a request");
        let response = self.server.router.clone().oneshot(request).await.expect("the router never fails");
        let status = response.status().as_u16().to_string();
        drop(response);
        // Yield, so that the task that generates the body can end.
        tokio::task::yield_now().await;
        status
    }
}

/// Time limit for reading a response body, because some bodies never end.
const ENDLESS: Duration = Duration::from_millis(50);

/// Stored values, each with the permissions that suffice to read it.
const CANARIES: [(&str, &[Permission]); 17] = [
    ("canary-variant", &[Permission::DocumentRead, Permission::FlagEvaluate]),
    ("canary-rule", &[Permission::DocumentRead]),
    ("canary-rejection", &[Permission::DocumentRead]),
    ("canary-contract", &[Permission::DocumentRead]),
    ("canary-join", &[Permission::EnrolmentWrite, Permission::AuditRead]),
    ("canary-comment", &[Permission::DocumentRead]),
    ("canary-reason", &[Permission::EnvironmentRead, Permission::AuditRead]),
    ("canary-hook", &[Permission::WebhookWrite]),
    ("canary-document", &[Permission::DocumentRead]),
    ("canary-message", &[Permission::DocumentRead, Permission::AuditRead]),
    ("canary-schema", &[Permission::SchemaRead]),
    ("canary-project", &[Permission::ProjectRead, Permission::AuditRead]),
    ("canary-key", &[Permission::KeyRead, Permission::AuditRead]),
    ("canary-group", &[Permission::GroupRead]),
    // The email address of the user who wrote the config and the schema.
    ("canary@example.com", &[Permission::UserRead, Permission::MemberRead]),
    ("canary-organisation", &[Permission::OrganisationRead]),
    // A user's name also appears in the member lists of projects, groups and organisations.
    (
        "A user",
        &[Permission::UserRead, Permission::MemberRead, Permission::GroupRead, Permission::OrganisationRead],
    ),
];

/// Sends the request once per permission, with a key that has only this permission. Returns a line of the matrix with
/// the statuses other than 403. Asserts that no response contains a value that the key may not read.
async fn alone(world: &mut World, endpoint: &Endpoint, case: &Case) -> String {
    let mut line = format!("{:<28}", endpoint.id);
    let mut answers = BTreeMap::new();
    for permission in Permission::ALL {
        let (status, body) = world.ask_alone(*permission, endpoint, case).await;
        for (canary, readers) in CANARIES {
            // Skip the API document: its examples may contain these values.
            let quoted = body.contains(canary) && !readers.contains(permission) && endpoint.id != "openapi";
            assert!(!quoted, "{} with {} alone shows {canary}: {body}", endpoint.id, permission.as_str());
        }
        answers.insert(*permission, status);
    }
    let first = answers.values().next().copied();
    if let Some(status) = first.filter(|status| answers.values().all(|answer| answer == status)) {
        write!(line, " every={status}").expect("writing to a string succeeds");
        return line;
    }
    for (permission, status) in answers.into_iter().filter(|(_, status)| *status != 403) {
        write!(line, " {}={status}", permission.as_str()).expect("writing to a string succeeds");
    }
    line
}

/// An operation of the API document.
struct Endpoint {
    id: String,
    method: String,
    path: String,
    /// Whether it supports a dry run.
    tried: bool,
}

impl Endpoint {
    fn harmless(&self) -> bool {
        self.tried || self.method == "GET" || self.path.starts_with("/compat/")
    }
}

fn endpoints() -> Vec<Endpoint> {
    let document: Value = openapi::expanded();
    let mut endpoints = Vec::new();
    for (path, item) in document["paths"].as_object().expect("paths") {
        for method in ["get", "put", "post", "delete", "patch"] {
            let operation = &item[method];
            if operation.is_null() {
                continue;
            }
            let parameters = operation["parameters"].as_array().into_iter().flatten();
            endpoints.push(Endpoint {
                id: text(&operation["operationId"]),
                method: method.to_uppercase(),
                path: path.clone(),
                tried: parameters.clone().any(|parameter| parameter["name"] == "dry_run"),
            });
        }
    }
    endpoints.extend(authz_drop_in::REQUESTS.map(|(id, method, path)| Endpoint {
        id: id.to_owned(),
        method: method.to_owned(),
        path: path.to_owned(),
        tried: false,
    }));
    endpoints
}

fn text(value: &Value) -> String {
    value.as_str().expect("a text").to_owned()
}

#[tokio::test]
async fn the_committed_matrix_is_up_to_date() {
    let mut calm = World::new().await;
    let columns: Vec<(&str, Option<(&str, &str)>)> =
        ROLES.into_iter().chain(KEYS.map(|key| (key, None))).collect();
    let mut table = String::from(
        "# The response of every operation to every role. Requests are for the project `demo`; `foreign` roles are in\n\
         # another project. Generated by a test; UPDATE=1 rewrites it.\n",
    );
    write!(table, "{:<28}", "operation").expect("writing to a string succeeds");
    for (who, _) in &columns {
        write!(table, " {who:>14}").expect("writing to a string succeeds");
    }
    table.push('\n');
    let mut singles = String::from(
        "\n# The responses to platform keys with a single permission; 403 for each permission that is not listed.\n",
    );
    let mut of_assistant = Vec::new();
    for endpoint in endpoints() {
        let case = case(&endpoint.id).or_else(|| authz_drop_in::case(&endpoint.id));
        let case = case.unwrap_or_else(|| panic!("{}: the operation has no case", endpoint.id));
        write!(table, "{:<28}", endpoint.id).expect("writing to a string succeeds");
        let mut fresh =
            if endpoint.harmless() && case.needs.is_none() { None } else { Some(World::new().await) };
        let world = fresh.as_mut().unwrap_or(&mut calm);
        match case.needs {
            Some(Obstacle::Rollout) => {
                world.names.insert("change", authz_fleet::roll(&world.server).await);
            }
            Some(Obstacle::Ended(verb)) => {
                world.names.insert("change", authz_fleet::end(&world.server, verb).await);
            }
            Some(Obstacle::Contract) => authz_fleet::register(&world.server).await,
            Some(Obstacle::Proposal) => {
                let headers =
                    [("x-api-key", world.keys["assistant"].as_str()), ("content-type", "application/json")];
                let path = format!("{CONFIGS}/a?propose=true&overwrite=true");
                let proposal = world
                    .server
                    .raw("PUT", &path, &headers, Body::from(r#"{"content":{}}"#))
                    .await
                    .is(202)
                    .json();
                world.names.insert("change", proposal["id"].to_string());
            }
            None => {}
        }
        for (who, role) in &columns {
            let answer = world.ask(who, *role, &endpoint, &case).await;
            assert!(!answer.starts_with('5') || case.unavailable, "{} as {who}: {answer}", endpoint.id);
            if *who == "assistant" && endpoint.method != "GET" && answer.starts_with('2') {
                of_assistant.push(endpoint.id.clone());
            }
            write!(table, " {answer:>14}").expect("writing to a string succeeds");
        }
        table.push('\n');
        singles.push_str(&alone(world, &endpoint, &case).await);
        singles.push('\n');
    }
    assert_eq!(of_assistant, OPEN_TO_ASSISTANTS, "an assistant may only read and propose");

    table.push_str(&singles);
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../tests/snapshots/authz_matrix.txt");
    if std::env::var_os("UPDATE").is_some() {
        std::fs::create_dir_all(concat!(env!("CARGO_MANIFEST_DIR"), "/../../../tests/snapshots"))
            .expect("a folder");
        std::fs::write(path, &table).expect("the file is writable");
    }
    let committed = std::fs::read_to_string(path).expect("the file exists");
    for (expected, found) in committed.lines().zip(table.lines()) {
        assert_eq!(found, expected, "rights changed; run with UPDATE=1 if the change is intended");
    }
    assert_eq!(committed.lines().count(), table.lines().count(), "the number of operations changed");
}
