//! What the tests of policies and change requests share: a node with users, and a project whose `prod` is protected.
//! The node is not that of [`crate::fixture`], whose tests rely on creating the first and only administrator.

use domain::Timestamp;
use serde_json::{Value, json};
use std::time::{SystemTime, UNIX_EPOCH};
use testkit::{
    Answer, Call, EVENTUALLY, Options, ProcessClock, Project, TestClient, TestCluster, fresh_name, until,
};
use tokio::sync::OnceCell;

pub const PROPOSE: &str = "?propose=true";
pub const EMERGENCY: &str = "?emergency=outage";
pub const READ: &str = "config:document:read";
pub const WRITE: &str = "config:document:write";
pub const MAY_PROPOSE: &str = "change:request:propose";
const PASSWORD: &str = "seven quiet otters by the river";

static NODE: OnceCell<TestCluster> = OnceCell::const_new();

/// Starts one node with an identity database, on this clock or on the real one.
pub async fn start(clock: Option<&ProcessClock>) -> TestCluster {
    let settings = [("identity.bcrypt_cost", "10"), ("limits.sign_in_per_minute", "0")];
    let options = Options {
        nodes: 1,
        settings: settings.map(|(key, value)| (key.to_owned(), value.to_owned())).to_vec(),
        database: Some("sqlite:identity.db".to_owned()),
        env: clock.map_or_default(ProcessClock::variables),
        ..Options::default()
    };
    TestCluster::with(options).await
}

pub async fn shared_node() -> &'static TestCluster {
    NODE.get_or_init(|| start(None)).await
}

/// A client of the shared node with the administrator key.
pub async fn admin() -> TestClient {
    shared_node().await.client(0)
}

/// The real time in this many hours, as the API writes it.
pub fn in_hours(hours: i64) -> String {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("a time after 1970").as_millis();
    Timestamp(i64::try_from(now).expect("a time of this era") + hours * 3_600_000).to_string()
}

/// A freeze between two times that are given in hours from now.
pub fn freeze(from: i64, until: i64) -> Value {
    json!({ "from": in_hours(from), "until": in_hours(until), "reason": "the sale" })
}

/// One member of each item of a list.
pub fn each(items: &Value, member: &str) -> Value {
    items
        .as_array()
        .unwrap_or_else(|| panic!("no list: {items}"))
        .iter()
        .map(|item| item[member].clone())
        .collect()
}

/// Repeats an export or an import while other tests occupy the few slots for them.
pub async fn in_turn(send: impl AsyncFn() -> Answer) -> Answer {
    until("a slot is free", EVENTUALLY, async || {
        Some(send().await).filter(|answer| answer.code() != "overloaded")
    })
    .await
}

/// A user who has signed in.
#[derive(Clone)]
pub struct TestUser {
    pub id: String,
    pub client: TestClient,
    email: String,
}

impl TestUser {
    /// `members` is the path of the list in which the user gets the role.
    pub async fn create(admin: &TestClient, members: &str, role: &Value) -> Self {
        let email = format!("{}@example.org", fresh_name("user"));
        let body = json!({ "email": email, "name": "Somebody", "password": PASSWORD });
        let made = admin.post("/api/v1/users").json(&body).send().await.is(201).json();
        let id = made["id"].as_str().expect("an id").to_owned();
        admin.put(&format!("{members}/{id}")).json(role).send().await.is(200);
        Self { id, client: admin.anonymous(), email }.signed_in().await
    }

    /// The same user in a new session.
    pub async fn signed_in(&self) -> Self {
        let body = json!({ "email": self.email, "password": PASSWORD });
        let signed =
            self.client.anonymous().post("/api/v1/auth/login").json(&body).send().await.is(200).json();
        Self {
            client: self.client.with_key(signed["access_token"].as_str().expect("a token")),
            ..self.clone()
        }
    }

    pub fn actor(&self) -> String {
        format!("user:{}", self.id)
    }

    /// The projects and ids of the requests in the user's inbox.
    pub async fn inbox(&self) -> Value {
        let list = self.client.get("/api/v1/changes").send().await.is(200).json();
        list["items"]
            .as_array()
            .expect("items")
            .iter()
            .map(|request| json!([request["project"], request["id"]]))
            .collect()
    }
}

/// A project as one caller uses it.
#[derive(Clone)]
pub struct Desk(pub Project);

impl Desk {
    /// A project on the shared node. See [`Self::on`].
    pub async fn new() -> Self {
        Self::on(admin().await).await
    }

    /// A project whose `prod` inherits from `default` and needs one approval. `default` has the config `shared`, and
    /// `prod` has `own`; both are 1.
    pub async fn on(admin: TestClient) -> Self {
        let desk = Self(Project::create(admin).await);
        desk.environment(&json!({ "name": "prod", "base": "default" })).await;
        desk.put("default/shared", &json!(1), "").send().await.is(201);
        desk.put("prod/own", &json!(1), "").send().await.is(201);
        desk.policy("prod", &json!({ "approvals": 1 }), "").await.is(200);
        desk
    }

    pub fn by(&self, client: &TestClient) -> Self {
        Self(self.0.through(client.clone()))
    }

    /// A new user with a role in the project.
    pub async fn user(&self, role: &str) -> (TestUser, Self) {
        self.member(&json!({ "role": role })).await
    }

    /// A new user with a role that may have a scope.
    pub async fn member(&self, role: &Value) -> (TestUser, Self) {
        let user = TestUser::create(&self.0.client, &self.0.path("/members"), role).await;
        let desk = self.by(&user.client);
        (user, desk)
    }

    /// A new API key of this caller, with its id.
    pub async fn key(&self, permissions: &[&str]) -> (String, Self) {
        let (made, client) = self.0.create_key(&json!({ "name": "ci", "permissions": permissions })).await;
        (made["id"].as_str().expect("an id").to_owned(), self.by(&client))
    }

    pub async fn get(&self, rest: &str) -> Answer {
        in_turn(async || self.0.client.get(&self.0.path(rest)).send().await).await
    }

    pub async fn list(&self, rest: &str) -> Value {
        self.0.all(&self.0.path(rest)).await.into()
    }

    pub fn post(&self, rest: &str) -> Call {
        self.0.client.post(&self.0.path(rest))
    }

    pub fn delete(&self, rest: &str) -> Call {
        self.0.client.delete(&self.0.path(rest))
    }

    pub fn set(&self, rest: &str, body: &Value) -> Call {
        self.0.client.put(&self.0.path(rest)).json(body)
    }

    /// Changes an environment, whatever its version. `rest` is its name, and may have a query.
    pub async fn redefine(&self, rest: &str, body: &Value) -> Answer {
        self.0.client.patch(&self.0.path(&format!("/environments/{rest}"))).if_any().json(body).send().await
    }

    /// Creates an environment without a policy, whatever its name.
    pub async fn environment(&self, body: &Value) {
        let mut body = body.clone();
        body["unprotected"] = true.into();
        self.post("/environments").json(&body).send().await.is(201);
    }

    pub async fn policy(&self, environment: &str, rules: &Value, query: &str) -> Answer {
        self.set(&format!("/environments/{environment}/policy{query}"), rules).send().await
    }

    /// Creates or overwrites the config `ENVIRONMENT/KEY`.
    pub fn put(&self, config: &str, content: &Value, query: &str) -> Call {
        self.put_body(config, &json!({ "content": content }), query)
    }

    pub fn put_body(&self, config: &str, body: &Value, query: &str) -> Call {
        self.set(&format!("{}?overwrite=true{}", config_path(config), query.replace('?', "&")), body)
    }

    /// The effective document of the config `ENVIRONMENT/KEY`.
    pub async fn content(&self, config: &str) -> Value {
        self.get(&config_path(config)).await.is(200).json()["content"].take()
    }

    /// Proposes a document; returns the request.
    pub async fn propose(&self, config: &str, content: &Value) -> Value {
        self.put(config, content, PROPOSE).send().await.is(202).json()
    }

    /// The present state of a request, with its details.
    pub async fn change(&self, request: &Value) -> Value {
        self.get(&format!("/changes/{}", request["id"])).await.is(200).json()
    }

    /// `verb` is the last part of the path, and may have a query.
    pub fn act(&self, request: &Value, verb: &str) -> Call {
        self.post(&format!("/changes/{}/{verb}", request["id"]))
    }

    pub async fn approve(&self, request: &Value) -> Answer {
        self.act(request, "approvals").json(&json!({ "digest": request["digest"] })).send().await
    }

    pub async fn comment(&self, request: &Value, text: &str) -> Answer {
        self.act(request, "comments").json(&json!({ "text": text })).send().await
    }

    pub async fn apply(&self, request: &Value) -> Answer {
        self.act(request, "apply").send().await
    }

    /// The names of the checks that a request fails.
    pub async fn failed_checks(&self, request: &Value) -> Value {
        let mut checks = self.change(request).await["checks"].take();
        checks.as_array_mut().expect("checks").retain(|check| check["passed"] == false);
        each(&checks, "name")
    }
}

/// The path of the config `ENVIRONMENT/KEY` below its project.
pub fn config_path(config: &str) -> String {
    format!("/environments/{}", config.replacen('/', "/configs/", 1))
}
