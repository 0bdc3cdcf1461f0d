//! Every known path to a protected document, binding, policy or history, as a request that would take it; and the
//! project against which these requests are made.

use crate::change_fixture::{Desk, config_path, in_turn};
use crate::import_export::{NDJSON, rest};
use reqwest::Method;
use serde_json::{Value, json};
use testkit::{Answer, Project, TestClient};

const DOCUMENTS: &str = "/environments/prod/export";
const SCHEMA: &str = "/schemas/limits";
const ENVIRONMENT: &str = "/environments/prod";
const POLICY: &str = "/environments/prod/policy";
const PROJECT: &str = "";
const PURGE_POLICY: &str = "/purge-policy";
const DELETED: &str = "/environments/prod/configs?deleted=true";
const HISTORY: &str = "/environments/prod/configs/own/history";
/// The reads that show everything that the policy of `prod` protects.
const PROTECTED: [&str; 8] =
    [DOCUMENTS, SCHEMA, ENVIRONMENT, POLICY, PROJECT, PURGE_POLICY, DELETED, HISTORY];

/// How much the project contains. Only what has no configs of its own can be deleted.
#[derive(Clone, Copy, Eq, Ord, PartialEq, PartialOrd)]
pub enum Filling {
    Empty,
    /// `prod` only inherits configs.
    Inheriting,
    Full,
    /// As `Inheriting`, and an applied change request has changed an inherited config.
    Reviewed,
}

/// A project whose `prod` inherits from `default` and needs one approval. `staging` is not related to them.
pub struct Estate {
    pub desk: Desk,
    /// A revision at which every config had its first version.
    early: u64,
}

impl Estate {
    pub async fn new(admin: TestClient, filling: Filling) -> Self {
        let desk = Desk(Project::create(admin).await);
        desk.environment(&json!({ "name": "prod", "base": "default" })).await;
        desk.environment(&json!({ "name": "staging" })).await;
        let mut early = desk.0.create_schema("limits", &json!({ "type": "object" })).await.revision();
        let transact = async |mut operations: Vec<Value>| {
            operations.retain(|operation| filling == Filling::Full || operation["environment"] != "prod");
            desk.post("/transactions")
                .json(&json!({ "operations": operations }))
                .send()
                .await
                .is(200)
                .revision()
        };
        if filling != Filling::Empty {
            let mut bound = put("default", "limits", 1);
            bound["schema"] = json!({ "name": "limits" });
            let others =
                [("default", "shared"), ("prod", "own"), ("prod", "gone")].map(|(at, key)| put(at, key, 1));
            early = transact([&[bound], &others[..]].concat()).await;
            let gone = json!({ "op": "delete", "environment": "prod", "key": "gone", "expected_version": 1 });
            transact(vec![
                put("default", "shared", 2),
                put("prod", "own", 2),
                gone,
                put("staging", "new", 7),
            ])
            .await;
        }
        if filling == Filling::Reviewed {
            desk.apply(&desk.propose("default/shared", &json!({ "n": 3 })).await).await.is(200);
        }
        desk.policy("prod", &json!({ "approvals": 1 }), "").await.is(200);
        Self { desk, early }
    }

    /// The responses to the reads in [`PROTECTED`].
    pub async fn protected(&self) -> Value {
        let mut all = json!({});
        for path in PROTECTED {
            let answer = self.desk.get(path).await;
            all[path] = match answer.status {
                404 => Value::Null,
                200 if path == DOCUMENTS => rest(answer.text()).into(),
                _ => answer.is(200).json(),
            };
        }
        // Unprotected environments count in the usage too.
        if let Some(project) = all[PROJECT].as_object_mut() {
            project.remove("usage");
        }
        // The warning of too few approvers ends when another test creates an administrator of the platform.
        if let Some(policy) = all[POLICY].as_object_mut() {
            policy.remove("warnings");
        }
        all
    }

    /// An export without its last line.
    async fn lines(&self, path: &str) -> Vec<Value> {
        let file = self.desk.get(path).await.is(200);
        let lines = file.text().lines().map(|line| serde_json::from_str::<Value>(line).expect("JSON"));
        lines.filter(|line| line.get("end").is_none()).collect()
    }
}

pub fn put(environment: &str, key: &str, n: u64) -> Value {
    json!({ "op": "put", "environment": environment, "key": key, "content": { "n": n }, "expected_version": "any" })
}

#[derive(Clone)]
enum Payload {
    None,
    Json(Value),
    MergePatch(Value),
    /// The rollback of an environment to its first versions.
    ToEarly,
    /// An export, edited.
    File(&'static str, fn(&mut Vec<Value>)),
}

/// A request that would change something protected.
#[derive(Clone)]
pub struct SidePath {
    method: Method,
    /// Below the project.
    path: String,
    payload: Payload,
    note: &'static str,
    pub filling: Filling,
    /// The read that shows its effect.
    pub changes: &'static str,
    /// Whether it is one command. An import of more than documents is not.
    pub is_proposable: bool,
}

impl SidePath {
    fn new(method: Method, path: &str, payload: Payload, changes: &'static str) -> Self {
        let path = path.to_owned();
        let filling = Filling::Full;
        Self { method, path, payload, note: "", filling, changes, is_proposable: true }
    }

    /// The method and the path, without a query, in a project called `p`.
    pub fn route(&self) -> (&str, String) {
        (
            self.method.as_str(),
            format!("/api/v1/projects/p{}", self.path.split('?').next().unwrap_or_default()),
        )
    }

    pub fn name(&self) -> String {
        let body = if let Payload::Json(body) = &self.payload { body.to_string() } else { String::new() };
        format!("{} {} {body}{}", self.method, self.path, self.note)
    }

    /// Sends the request with these further query parameters.
    pub async fn send(&self, estate: &Estate, caller: &TestClient, query: &str) -> Answer {
        in_turn(async || self.send_once(estate, caller, query).await).await
    }

    async fn send_once(&self, estate: &Estate, caller: &TestClient, query: &str) -> Answer {
        let query = if self.path.contains('?') { query.replace('?', "&") } else { query.to_owned() };
        let mut call =
            caller.call(self.method.clone(), &estate.desk.0.path(&format!("{}{query}", self.path)));
        let redefines = self.method == Method::PATCH && self.path != PROJECT;
        if redefines || (self.path.contains("/configs/") && !self.path.contains("overwrite")) {
            call = call.if_any();
        }
        let call = match &self.payload {
            Payload::None => call,
            Payload::Json(body) => call.json(body),
            Payload::MergePatch(patch) => call.text("application/merge-patch+json", patch.to_string()),
            Payload::ToEarly => call.json(&json!({ "to_revision": estate.early })),
            Payload::File(export, edit) => {
                let mut lines = estate.lines(export).await;
                edit(&mut lines);
                let count = |kind| lines.iter().filter(|line| line.get(kind).is_some()).count();
                let environments = count("environment");
                let schemas = count("schema");
                let configs = count("config");
                lines.push(json!({ "end": { "environments": environments, "schemas": schemas, "configs": configs } }));
                call.text(NDJSON, lines.iter().map(Value::to_string).collect::<Vec<_>>().join("\n"))
            }
        };
        call.send().await
    }
}

pub fn all() -> Vec<SidePath> {
    [documents("prod", "own"), documents("default", "shared"), settings(), imports()].concat()
}

/// The changes to the layers of one environment, which has a config `key` with two versions.
fn documents(environment: &str, key: &str) -> Vec<SidePath> {
    use Payload::{Json, MergePatch};
    let at = format!("/environments/{environment}");
    let config = config_path(&format!("{environment}/{key}"));
    let created = format!("{at}/configs/added?overwrite=true");
    let deletion = json!({ "op": "delete", "environment": environment, "key": key, "expected_version": 2 });
    let promotion = json!({ "from": "staging", "to": environment, "keys": ["new"] });
    let mixed = json!({ "operations": [put("staging", "new", 8), put(environment, key, 9)] });
    let file = json!({ "environment": deletion["environment"], "key": deletion["key"] });
    let paths = [
        (Method::PUT, config.clone(), Json(json!({ "content": { "n": 9 } }))),
        (Method::PUT, created, Json(json!({ "content": 9 }))),
        (Method::PATCH, config.clone(), MergePatch(json!({ "n": 9 }))),
        (Method::DELETE, config.clone(), Payload::None),
        (Method::POST, format!("{config}/rollback"), Json(json!({ "to_version": 1 }))),
        (Method::POST, format!("{at}/rollback"), Payload::ToEarly),
        (
            Method::POST,
            format!("{at}/bindings"),
            Json(json!({ "keys": [key], "schema": { "name": "limits" } })),
        ),
        (Method::POST, "/transactions".to_owned(), Json(mixed)),
        (Method::POST, "/transactions".to_owned(), Json(json!({ "operations": [deletion] }))),
        (Method::POST, "/folder".to_owned(), Json(json!({ "operations": [deletion], "files": [file] }))),
        (Method::POST, "/promotions".to_owned(), Json(promotion)),
        (Method::POST, "/copies".to_owned(), Json(json!({ "from": key, "to": "moved", "move": true }))),
    ];
    paths.map(|(method, path, payload)| SidePath::new(method, &path, payload, DOCUMENTS)).to_vec()
}

/// The changes that write no document of their own, or that remove something.
fn settings() -> Vec<SidePath> {
    let with = |method, path, body, changes| SidePath::new(method, path, Payload::Json(body), changes);
    let deletion = |path, filling, changes| SidePath {
        filling,
        ..SidePath::new(Method::DELETE, path, Payload::None, changes)
    };
    let layer = "/environments/prod/configs/limits?overwrite=true";
    let unbound = json!({ "keys": ["limits"], "schema": null });
    vec![
        with(Method::PUT, layer, json!({ "content": null, "mode": "hide" }), DOCUMENTS),
        with(Method::PUT, layer, json!({ "content": {}, "mode": "merge", "schema": null }), DOCUMENTS),
        with(Method::POST, "/environments/default/bindings", unbound, DOCUMENTS),
        with(Method::PUT, SCHEMA, json!({ "schema": true }), SCHEMA),
        with(Method::PUT, SCHEMA, json!({ "schema": { "type": "object" }, "mode": "ratchet" }), SCHEMA),
        with(Method::PATCH, ENVIRONMENT, json!({ "base": "staging" }), DOCUMENTS),
        with(Method::PATCH, ENVIRONMENT, json!({ "base": null }), DOCUMENTS),
        with(Method::PATCH, ENVIRONMENT, json!({ "abstract": true }), ENVIRONMENT),
        with(Method::PATCH, "/environments/default", json!({ "base": "staging" }), DOCUMENTS),
        with(Method::PUT, POLICY, json!({ "approvals": 0 }), POLICY),
        with(Method::PATCH, PROJECT, json!({ "retention": { "versions": 1 } }), PROJECT),
        with(Method::PATCH, PROJECT, json!({ "retention": { "age_days": 1 } }), PROJECT),
        with(Method::PATCH, PROJECT, json!({ "quotas": { "history_versions": 50 } }), PROJECT),
        with(Method::PUT, PURGE_POLICY, json!({ "after_days": 1 }), PURGE_POLICY),
        with(Method::POST, "/purge", json!({}), DELETED),
        deletion(POLICY, Filling::Full, POLICY),
        deletion("/environments/prod?inherited=true", Filling::Inheriting, ENVIRONMENT),
        deletion(PROJECT, Filling::Empty, PROJECT),
        SidePath {
            filling: Filling::Reviewed,
            ..SidePath::new(Method::POST, "/changes/1/undo", Payload::None, DOCUMENTS)
        },
    ]
}

fn imports() -> Vec<SidePath> {
    /// The content of the line of this kind whose `member` is `name`.
    fn line<'a>(lines: &'a mut [Value], kind: &str, member: &str, name: &str) -> &'a mut Value {
        &mut lines.iter_mut().find(|line| line[kind][member] == name).expect("the export has the line")[kind]
    }
    let from = |export, query: &str, note, edit: fn(&mut Vec<Value>)| SidePath {
        note,
        ..SidePath::new(Method::POST, &format!("/import?{query}"), Payload::File(export, edit), DOCUMENTS)
    };
    let import = |query, note, edit| from("/export", query, note, edit);
    let several = |changes, path| SidePath { is_proposable: false, changes, ..path };
    let without_prod = import("mode=replace", "a missing environment", |lines| {
        lines.retain(|line| line["environment"]["name"] != "prod");
    });
    vec![
        import("mode=create", "a new config", |lines| {
            lines.push(json!({ "config": { "environment": "prod", "key": "zone", "content": 9 } }));
        }),
        import("mode=merge", "a config", |lines| line(lines, "config", "key", "own")["content"] = json!(9)),
        import("mode=merge", "a config of the base", |lines| {
            line(lines, "config", "key", "shared")["content"] = json!(9);
        }),
        import("mode=replace", "a missing config", |lines| {
            lines.retain(|line| line["config"]["key"] != "own");
        }),
        import("mode=replace", "a missing config of the base, and a change elsewhere", |lines| {
            lines.retain(|line| line["config"]["key"] != "shared");
            line(lines, "config", "key", "new")["content"] = json!(9);
        }),
        from("/environments/default/export", "mode=replace", "the base alone", |lines| {
            lines.retain(|line| line["config"]["key"] != "shared");
        }),
        several(
            SCHEMA,
            import("mode=merge", "a schema", |lines| {
                line(lines, "schema", "name", "limits")["schema"] = json!(true);
            }),
        ),
        several(
            ENVIRONMENT,
            import("mode=merge&bases=change", "no base", |lines| {
                *line(lines, "environment", "name", "prod") = json!({ "name": "prod" });
            }),
        ),
        SidePath { filling: Filling::Inheriting, ..several(ENVIRONMENT, without_prod) },
    ]
}
