//! The feed, the search, the alerts and the change requests of all projects.

use crate::change_fixture::{Desk, TestUser, admin, each};
use crate::overview::{lines, put, singly};
use serde_json::{Value, json};
use testkit::{Project, TestClient, fresh_name};

const CHANGE: &[&str] = &["/project", "/environment", "/key"];
const FOUND: &[&str] = &["/project", "/key", "/environments"];

/// Three projects, in the order of their names, whose configs all contain `host`. The last one has no `prod`.
struct Company {
    projects: Vec<Project>,
    host: String,
}

impl Company {
    async fn new() -> Self {
        let mut projects = Vec::new();
        for _ in 0..3 {
            projects.push(Project::create(admin().await).await);
        }
        projects.sort_by(|a, b| a.name.cmp(&b.name));
        for project in &projects[..2] {
            let prod = json!({ "name": "prod", "base": "default", "unprotected": true });
            project.client.post(&project.path("/environments")).json(&prod).send().await.is(201);
        }

        // The projects take turns, so that no order but that of the revisions is right.
        let host = fresh_name("host");
        let writes = [
            (1, "default/web.a"),
            (0, "default/db"),
            (2, "default/db"),
            (1, "prod/web.b"),
            (0, "prod/web.a"),
            (1, "prod/db"),
            (0, "default/db"),
        ];
        for (n, (project, place)) in writes.into_iter().enumerate() {
            let body = json!({ "content": { "host": host, "n": n }, "mode": "replace" });
            put(&projects[project], place, &body).await;
        }
        Self { projects, host }
    }

    /// A user with this role in each project; `null` for none.
    async fn user(&self, roles: [Value; 3]) -> TestClient {
        let mut granted = self.projects.iter().zip(roles).filter(|(_, role)| !role.is_null());
        let (project, role) = granted.next().expect("a role");
        let user = TestUser::create(&project.client, &project.path("/members"), &role).await;
        for (project, role) in granted {
            project
                .client
                .put(&project.path(&format!("/members/{}", user.id)))
                .json(&role)
                .send()
                .await
                .is(200);
        }
        user.signed_in().await.client
    }

    /// The items of a list as lines, with the number of each project in place of its name. Pages of one item and one
    /// large page must agree.
    async fn read(&self, client: &TestClient, list: &str, fields: &[&str]) -> Vec<String> {
        let path = format!("/api/v1/{list}");
        let items = singly(client, &path).await;
        let page = client.get(&path).send().await.is(200).json();
        assert_eq!((&page["items"], &page["next_page_token"]), (&json!(items), &json!("")));

        let numbered = |line: String| {
            let (name, rest) = line.split_once(' ').expect("several fields");
            let number = self.projects.iter().position(|project| project.name == name);
            format!("{} {rest}", number.expect("a project of this test"))
        };
        lines(&items, fields).into_iter().map(numbered).collect()
    }

    async fn search(&self, client: &TestClient, filter: &str) -> Vec<String> {
        self.read(client, &format!("search?q={}{filter}", self.host), FOUND).await
    }
}

fn viewer() -> Value {
    json!({ "role": "viewer" })
}

#[tokio::test]
async fn the_feed_merges_the_projects_by_revision() {
    let company = Company::new().await;
    let user = company.user([viewer(), viewer(), viewer()]).await;

    let all = [
        "0 default db",
        "1 prod db",
        "0 prod web.a",
        "1 prod web.b",
        "2 default db",
        "0 default db",
        "1 default web.a",
        "1 prod",
        "0 prod",
    ];
    assert_eq!(company.read(&user, "activity?prefix=", CHANGE).await, all);

    // The changes of a base count for `prod`, and a project without that environment is no error.
    let of_prod: Vec<_> = all.into_iter().filter(|line| !line.starts_with('2')).collect();
    assert_eq!(company.read(&user, "activity?environment=prod", CHANGE).await, of_prod);
    assert!(company.read(&user, "activity?actor=system", CHANGE).await.is_empty());
}

#[tokio::test]
async fn the_feed_names_an_author_as_the_project_does() {
    let company = Company::new().await;
    let editor = company.user([json!({ "role": "editor" }), Value::Null, json!({ "role": "editor" })]).await;
    let reader = company.user([json!({ "role": "admin" }), Value::Null, viewer()]).await;
    for project in [0, 2] {
        put(&company.projects[project].through(editor.clone()), "default/db", &json!({ "content": 1 })).await;
    }

    let feed = singly(&reader, "/api/v1/activity?prefix=").await;
    assert_eq!(feed[0]["created_by_name"], "Somebody");
    assert!(feed[1]["created_by_email"].is_string(), "{}", feed[1]);
    for project in [&company.projects[0], &company.projects[2]] {
        let mut own = singly(&reader, &project.path("/activity?prefix=")).await;
        for item in &mut own {
            item["project"] = json!(project.name);
        }
        let of_project: Vec<_> =
            feed.iter().filter(|item| item["project"] == project.name).cloned().collect();
        assert_eq!(of_project, own);
    }
}

#[tokio::test]
async fn the_search_finds_every_use_at_one_revision() {
    let company = Company::new().await;
    let client = admin().await;
    let all = [
        r#"0 db ["default","prod"]"#,
        r#"0 web.a ["prod"]"#,
        r#"1 db ["prod"]"#,
        r#"1 web.a ["default","prod"]"#,
        r#"1 web.b ["prod"]"#,
        r#"2 db ["default"]"#,
    ];
    let user = company.user([viewer(), viewer(), viewer()]).await;
    assert_eq!(company.search(&user, "").await, all);
    assert_eq!(company.search(&user, "&environment=prod&prefix=db").await, [r#"0 db ["prod"]"#, all[2]]);

    let path = format!("/api/v1/search?q={}", company.host);
    let first = client.get(&format!("{path}&page_size=2")).send().await.is(200).json();
    put(&company.projects[2], "default/db", &json!({ "content": "moved" })).await;
    let token = first["next_page_token"].as_str().expect("a token");
    let rest = user.get(&format!("{path}&page_token={token}")).send().await.is(200).json();
    assert_eq!(lines(rest["items"].as_array().expect("items"), &["/key"]), ["db", "web.a", "web.b", "db"]);
    assert_eq!(company.search(&user, "").await, all[..5]);
    user.get(&format!("/api/v1/search?q=other&page_token={token}"))
        .send()
        .await
        .refused(400, "invalid_page_token");
}

#[tokio::test]
async fn nothing_shows_beyond_the_projects_environments_and_prefixes_of_the_caller() {
    let company = Company::new().await;
    let narrow = json!({ "role": "viewer", "environments": ["prod"], "key_prefixes": ["web."] });
    let user = company.user([Value::Null, narrow, viewer()]).await;
    assert_eq!(
        company.search(&user, "").await,
        [r#"1 web.a ["prod"]"#, r#"1 web.b ["prod"]"#, r#"2 db ["default"]"#]
    );
    assert_eq!(company.search(&user, "&environment=default").await, [r#"2 db ["default"]"#]);
    assert_eq!(
        company.read(&user, "activity?prefix=", CHANGE).await,
        ["1 prod web.b", "2 default db", "1 prod"]
    );
    assert_eq!(company.read(&user, "activity?environment=default", CHANGE).await, ["2 default db"]);

    let key = company.projects[2].key_with(&["config:document:read"]).await.client;
    assert_eq!(company.search(&key, "").await, [r#"2 db ["default"]"#]);
    assert_eq!(company.read(&key, "activity?prefix=", CHANGE).await, ["2 default db"]);

    let blind = company.projects[2].key_with(&["project:environment:read"]).await.client;
    for list in ["activity", "search?q=db"] {
        blind.get(&format!("/api/v1/{list}")).send().await.refused(403, "forbidden");
    }
}

#[tokio::test]
async fn the_alerts_are_those_of_the_callers_projects_and_environments() {
    let mut desks = [Desk::new().await, Desk::new().await, Desk::new().await];
    desks.sort_by(|a, b| a.0.name.cmp(&b.0.name));
    for desk in &desks {
        desk.environment(&json!({ "name": "lab" })).await;
        desk.policy("lab", &json!({ "approvals": 1 }), "").await.is(200);
        desk.put("prod/own", &json!(2), "?emergency=outage").send().await.is(200);
        desk.put("lab/own", &json!(2), "?emergency=outage").send().await.is(201);
    }
    let company = Company { projects: desks.map(|desk| desk.0).into(), host: String::new() };
    let user =
        company.user([viewer(), Value::Null, json!({ "role": "viewer", "environments": ["prod"] })]).await;

    let fields = ["/project", "/environment", "/kind"];
    let open = ["0 lab emergency_change", "0 prod emergency_change", "2 prod emergency_change"];
    assert_eq!(company.read(&user, "alerts?state=open", &fields).await, open);
    assert!(company.read(&user, "alerts?state=resolved", &fields).await.is_empty());

    let desk = Desk::new().await;
    let permissions = ["config:document:read", "config:document:write", "change:emergency:write"];
    let (id, pipeline) = desk.key(&permissions).await;
    pipeline.put("prod/own", &json!(2), "?emergency=outage").send().await.is(200);
    let (owner, _) = desk.user("admin").await;
    let alerts = singly(&owner.client, "/api/v1/alerts?state=open").await;
    assert_eq!(alerts[0]["names"][format!("api-key:{id}")], "ci");
}

#[tokio::test]
async fn an_author_finds_a_request_once_it_is_ready_and_a_reader_finds_a_rollout() {
    let desk = Desk::new().await;
    let (author, authors) = desk.user("editor").await;
    let (approver, approvers) = desk.user("admin").await;
    let selected = async |user: &TestUser, select: &str| {
        let list = user.client.get(&format!("/api/v1/changes?select={select}")).send().await.is(200).json();
        each(&list["items"], "id")
    };

    let plan = json!({ "stages": [{ "percent": 50, "bake_seconds": 3600 }] });
    let operation =
        json!({ "op": "put", "environment": "prod", "key": "own", "content": 2, "expected_version": "any" });
    let body = json!({ "operations": [operation], "plan": plan });
    let request = authors.post("/changes").json(&body).send().await.is(201).json();
    let (one, none) = (json!([request["id"]]), json!([]));
    assert_eq!(
        [&selected(&approver, "to_approve").await, &selected(&author, "to_apply").await],
        [&one, &none]
    );

    approvers.approve(&request).await.is(200);
    assert_eq!([&selected(&author, "to_apply").await, &selected(&approver, "to_apply").await], [&one, &none]);
    assert_eq!([&author.inbox().await, &selected(&author, "rolling").await], [&none, &none]);

    authors.apply(&request).await.is(200);
    assert_eq!([&selected(&approver, "rolling").await, &selected(&author, "to_apply").await], [&one, &none]);
    let (stranger, _) = desk.member(&json!({ "role": "viewer", "environments": ["default"] })).await;
    assert_eq!(selected(&stranger, "rolling").await, none);
}
