//! Two changes to different fields of one thing at the same time: both must last. A new `PATCH` operation in
//! `openapi.yaml` fails here until it has a case.

use crate::secret_keys::run;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::net::TcpListener;
use testkit::{Options, Project, TestClient, TestCluster, workspace};
use tokio::task::JoinSet;

const ROUNDS: u64 = 5;

async fn one_node() -> TestCluster {
    let settings = [("egress.allow", "127.0.0.1"), ("identity.database", "sqlite:../identity.db")];
    let settings = settings.map(|(key, value)| (key.to_owned(), value.to_owned())).into();
    TestCluster::with(Options { nodes: 1, settings, ..Options::default() }).await
}

fn patch_operations() -> BTreeSet<String> {
    let text = std::fs::read_to_string(workspace().join("openapi.yaml")).expect("openapi.yaml exists");
    let id = |rest: &str| Some(rest.split_once("operationId: ")?.1.lines().next()?.to_owned());
    text.split("\n    patch:\n").skip(1).map(|rest| id(rest).expect("an id")).collect()
}

/// Whether `found` has every member of `wanted`, at any depth. A response may leave out what is false.
fn has(found: &Value, wanted: &Value) -> bool {
    let is_same = found == wanted || (found.is_null() && *wanted == false);
    wanted.as_object().map_or(is_same, |members| members.iter().all(|(name, value)| has(&found[name], value)))
}

async fn read(client: &TestClient, path: &str) -> Value {
    client.get(path).send().await.is(200).json()
}

/// Sends each member of `wanted` in a request of its own, all at once. Returns what is stored afterwards.
async fn race(client: &TestClient, operation: &str, path: &str, wanted: &Value) -> Value {
    let send = |(name, value): (&String, &Value)| {
        let body = json!({ name: value });
        match operation {
            "patch_config" => {
                client.patch(path).if_any().text("application/merge-patch+json", body.to_string())
            }
            "update_environment" => client.patch(path).if_any().json(&body),
            _ => client.patch(path).json(&body),
        }
        .send()
    };
    let calls: JoinSet<_> = wanted.as_object().expect("an object").iter().map(send).collect();
    for answer in calls.join_all().await {
        answer.is(200);
    }
    match operation {
        "patch_config" => read(client, path).await["content"].take(),
        "update_member" => read(client, "/api/v1/cluster").await["members"][0].take(),
        _ => read(client, path).await,
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_patch_loses_a_concurrent_change() {
    let cluster = one_node().await;
    let client = cluster.client(0);
    let project = Project::create(client.clone()).await;
    let create = async |path: &str, body: Value| {
        let made = client.post(path).json(&body).send().await.is(201).json();
        format!("{path}/{}", made.get("id").unwrap_or(&made["name"]).to_string().trim_matches('"'))
    };
    let ports = [(); 3].map(|()| TcpListener::bind("127.0.0.1:0").expect("a free port"));
    let addresses = ports.each_ref().map(|port| port.local_addr().expect("an address").to_string());
    project.create_config("web", &json!({})).await;
    let webhook = json!({ "url": format!("http://{}", addresses[2]), "events": ["alert.open"] });
    let webhook = create(&project.path("/webhooks"), webhook).await;
    let environment = create(&project.path("/environments"), json!({ "name": "other" })).await;
    let user =
        json!({ "email": "a@example.com", "name": "A", "password": "a long walk by the grey harbour" });
    let user = create("/api/v1/users", user).await;
    let member = read(&client, "/api/v1/cluster").await["members"][0]["id"].to_string();
    let member = format!("/api/v1/cluster/members/{}", member.trim_matches('"'));
    let mut lost = BTreeSet::new();
    for round in 1..=ROUNDS {
        let is_odd = round % 2 == 1;
        let address = &addresses[usize::from(is_odd)];
        let url = format!("http://{address}");
        let text = format!("round-{round}");
        let format = if is_odd { "slack" } else { "standard" };
        let cases = [
            ("patch_config", &project.config("web"), json!({ "a": round, "b": round })),
            ("update_environment", &environment, json!({ "description": text, "abstract": is_odd })),
            ("update_member", &member, json!({ "peer_addr": address, "api_url": url })),
            (
                "update_project",
                &project.path(""),
                json!({ "quotas": { "api_keys": round + 9 }, "retention": { "versions": round } }),
            ),
            ("update_user", &user, json!({ "name": text, "email": format!("{text}@example.com") })),
            ("update_webhook", &webhook, json!({ "url": url, "format": format })),
        ];
        assert_eq!(patch_operations(), cases.iter().map(|case| case.0.to_owned()).collect());
        for (operation, path, wanted) in cases {
            if !has(&race(&client, operation, path, &wanted).await, &wanted) {
                lost.insert(operation);
            }
        }
    }
    assert!(lost.is_empty(), "{lost:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_command_loses_a_concurrent_change() {
    let cluster = one_node().await;
    let client = cluster.client(0);
    for command in ["project create shop", "group set b0", "group set b1"] {
        run(&cluster, command).expect(command);
    }
    let mut lost = BTreeSet::new();
    for n in 1..=ROUNDS {
        let is_odd = n % 2 == 1;
        let name = format!("name-{n}");
        let parent = format!("b{}", n % 2);
        for (command, flags, path, wanted) in [
            (
                "project update shop",
                format!("--quota bytes={n},--quota api_keys={n}"),
                "projects/shop",
                json!({ "quotas": { "bytes": n, "api_keys": n } }),
            ),
            (
                "project update shop",
                format!("--keep-versions {n},--keep-days {n}"),
                "projects/shop",
                json!({ "retention": { "versions": n, "age_days": n } }),
            ),
            (
                "group set a",
                format!("--display-name {name},--parent {parent}"),
                "groups",
                json!({ "display_name": name, "parent": parent }),
            ),
            (
                "org set a",
                format!("--display-name {name},--second-factor={is_odd}"),
                "organisations",
                json!({ "display_name": name, "second_factor_required": is_odd }),
            ),
            (
                "role set a --permission config:document:read",
                format!("--description {name},-o json"),
                "roles/a",
                json!({ "description": name }),
            ),
        ] {
            std::thread::scope(|scope| {
                for flags in flags.split(',') {
                    let cluster = &cluster;
                    scope.spawn(move || run(cluster, &format!("{command} {flags}")).expect(command));
                }
            });
            let found = read(&client, &format!("/api/v1/{path}")).await;
            if !has(found.pointer("/items/0").unwrap_or(&found), &wanted) {
                lost.insert(command);
            }
        }
    }
    assert!(lost.is_empty(), "{lost:?}");
    let call = client.put("/api/v1/groups/a").header("Guardian-Keep", "bytes");
    call.json(&json!({ "display_name": "A" })).send().await.is(400);
}
