//! The reads across a project: matrix, search, activity, blame, events and allowed actions.

use crate::fixture::project;
use serde_json::{Value, json};
use testkit::{Project, TestClient};

pub async fn put(project: &Project, place: &str, body: &Value) -> u64 {
    let (environment, key) = place.split_once('/').expect("a place");
    let path = project.path(&format!("/environments/{environment}/configs/{key}?overwrite=true"));
    let answer = project.client.put(&path).json(body).send().await;
    assert!(answer.status < 300, "{}", answer.text());
    answer.revision()
}

/// `default` is the base of `prod`; `lab` has no base.
async fn shop() -> Project {
    let project = project().await;
    for new in [json!({ "name": "prod", "base": "default", "unprotected": true }), json!({ "name": "lab" })] {
        project.client.post(&project.path("/environments")).json(&new).send().await.is(201);
    }
    for (place, body) in [
        (
            "default/db",
            json!({ "content": { "host": "local", "pool": { "max": 5 }, "zones": [1] }, "message": "first" }),
        ),
        ("prod/db", json!({ "content": { "host": "Primary" }, "mode": "merge", "message": "own host" })),
        ("default/sandbox", json!({ "content": true })),
        ("prod/sandbox", json!({ "content": null, "mode": "hide" })),
        ("default/web.port", json!({ "content": 80 })),
        ("lab/web.port", json!({ "content": 80 })),
    ] {
        put(&project, place, &body).await;
    }
    project
}

/// An API key that reads only the keys `web.…` of `prod`.
async fn narrow(project: &Project) -> TestClient {
    let permissions = ["config:document:read", "project:environment:read"];
    let key = json!({ "name": "web", "permissions": permissions, "environments": ["prod"], "key_prefixes": ["web."] });
    project.create_key(&key).await.1
}

/// These fields of each item, as one line each.
pub fn lines(items: &[Value], pointers: &[&str]) -> Vec<String> {
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    let line = |item: &Value| {
        pointers.iter().filter_map(|at| item.pointer(at)).map(text).collect::<Vec<_>>().join(" ")
    };
    items.iter().map(line).collect()
}

/// All items of a list, read one at a time.
pub async fn singly(client: &TestClient, path: &str) -> Vec<Value> {
    let mut items = Vec::new();
    let mut token = String::new();
    loop {
        let page = client.get(&format!("{path}&page_size=1&page_token={token}")).send().await.is(200).json();
        items.extend(page["items"].as_array().expect("items").iter().cloned());
        page["next_page_token"].as_str().expect("a token").clone_into(&mut token);
        if token.is_empty() {
            return items;
        }
    }
}

const ROW: &[&str] = &["/key", "/differs", "/cells/0/state", "/cells/1/state", "/cells/2/state"];

#[tokio::test]
async fn the_matrix_has_the_state_of_each_cell_at_one_revision() {
    let project = shop().await;
    let rows = singly(&project.client, &project.path("/matrix?prefix=")).await;
    let all = [
        "db true own differs missing",
        "sandbox true own hidden missing",
        "web.port false own inherited own",
    ];
    assert_eq!(lines(&rows, ROW), all);
    assert_eq!(rows[0]["cells"][1]["preview"], r#"{"host":"Primary"}"#);
    assert_eq!(rows[0]["cells"][1]["differences"], json!([{ "pointer": "/host", "preview": "\"Primary\"" }]));
    assert_eq!(
        lines(&singly(&project.client, &project.path("/matrix?differences=true")).await, ROW),
        all[..2]
    );

    let first = project.client.get(&project.path("/matrix?page_size=2")).send().await.is(200).json();
    put(&project, "lab/web.port", &json!({ "content": 81 })).await;
    let next =
        project.path(&format!("/matrix?page_token={}", first["next_page_token"].as_str().expect("a token")));
    let next = project.client.get(&next).send().await.is(200).json();
    assert_eq!(lines(next["items"].as_array().expect("items"), ROW), all[2..]);
    let now = singly(&project.client, &project.path("/matrix?prefix=web.")).await;
    assert_eq!(lines(&now, ROW), ["web.port true own inherited differs"]);
    project
        .client
        .get(&project.path("/matrix?environment=nope"))
        .send()
        .await
        .refused(404, "environment_not_found");
}

#[tokio::test]
async fn a_cell_without_a_base_lists_its_first_differences() {
    let project = shop().await;
    let content = json!({ "host": "local", "pool": { "max": 6 }, "z1": 1, "z2": 2, "z3": 3, "z4": 4 });
    put(&project, "lab/db", &json!({ "content": content })).await;
    let cell = &singly(&project.client, &project.path("/matrix?prefix=db")).await[0]["cells"][2];
    let listed = lines(cell["differences"].as_array().expect("differences"), &["/pointer", "/preview"]);
    assert_eq!(listed, ["/pool/max 6", "/zones", "/z1 1", "/z2 2", "/z3 3"]);
    assert_eq!(cell["difference_count"], 6);
}

#[tokio::test]
async fn the_activity_is_filtered_by_author_and_time() {
    let project = shop().await;
    let writer = json!({ "name": "ci", "permissions": ["config:document:read", "config:document:write"] });
    let writer = project.create_key(&writer).await.1;
    for key in ["first", "second"] {
        writer.put(&project.config(key)).if_absent().json(&json!({ "content": 1 })).send().await.is(201);
        put(&project, "default/first", &json!({ "content": key })).await;
    }
    let all = singly(&project.client, &project.path("/activity?prefix=")).await;
    let text = |item: &Value, name: &str| item[name].as_str().expect("a text").to_owned();
    let actor = text(&all[1], "created_by");
    let time = text(&all[3], "created_at");
    let own = singly(&project.client, &project.path(&format!("/activity?actor={actor}"))).await;
    assert_eq!(lines(&own, &["/key"]), ["second", "first"]);
    let (since, before): (Vec<_>, Vec<_>) =
        all.into_iter().partition(|item| text(item, "created_at") >= time);
    assert!(!before.is_empty());
    assert_eq!(singly(&project.client, &project.path(&format!("/activity?from={time}"))).await, since);
    assert_eq!(singly(&project.client, &project.path(&format!("/activity?until={time}"))).await, before);
}

#[tokio::test]
async fn a_walk_over_many_keys_misses_none() {
    let project = shop().await;
    let put = |n: usize| {
        json!({ "op": "put", "environment": if n < 300 && !n.is_multiple_of(7) { "lab" } else { "default" }, "key": format!("k{n:03}"),
            "content": n, "expected_version": 0 })
    };
    let operations: Vec<Value> = (0..700).map(put).collect();
    project
        .client
        .post(&project.path("/transactions"))
        .json(&json!({ "operations": operations }))
        .send()
        .await
        .is(200);
    let keys: Vec<String> = (0..700).map(|n| format!("k{n:03}")).collect();
    assert_eq!(lines(&project.all(&project.path("/matrix?prefix=k")).await, &["/key"]), keys);
}

#[tokio::test]
async fn search_finds_keys_names_and_values() {
    let project = shop().await;
    let escaped = r#"{"content":{"city":"K\u00d6ln","big":12345678901234567890}}"#;
    project
        .client
        .put(&project.config("text"))
        .if_absent()
        .text("application/json", escaped)
        .send()
        .await
        .is(201);
    let fields =
        ["/key", "/key_matches", "/matches/0/environments", "/matches/0/pointer", "/matches/0/preview"];
    for (text, found) in [
        ("PRIMARY", r#"db false ["prod"] /host "Primary""#),
        ("pool", r#"db false ["default","prod"] /pool {"max":5}"#),
        ("k%C3%B6ln", r#"text false ["default","prod"] /city "K\u00d6ln""#),
        ("67890", r#"text false ["default","prod"] /big 12345678901234567890"#),
        ("eb.po", "web.port true"),
    ] {
        assert_eq!(
            lines(&singly(&project.client, &project.path(&format!("/search?q={text}"))).await, &fields),
            [found]
        );
    }
    project.client.get(&project.path("/search?q=")).send().await.refused(400, "invalid_parameter");
}

#[tokio::test]
async fn a_narrow_caller_sees_only_its_keys() {
    let project = shop().await;
    let key = narrow(&project).await;
    assert_eq!(
        lines(&singly(&key, &project.path("/matrix?prefix=")).await, ROW),
        ["web.port false inherited"]
    );
    assert!(singly(&key, &project.path("/search?q=primary")).await.is_empty());
    let found = singly(&key, &project.path("/search?q=80")).await;
    assert_eq!(lines(&found, &["/key", "/environments"]), [r#"web.port ["prod"]"#]);
    let activity = singly(&key, &project.path("/activity?environment=prod")).await;
    assert_eq!(
        lines(&activity, &["/environment", "/key", "/kind"]),
        ["default web.port create", "prod base"]
    );
    key.get(&project.path("/activity?environment=lab")).send().await.refused(403, "forbidden");
    key.get(&project.path("/environments/prod/configs/db/blame")).send().await.refused(403, "forbidden");
    let matrix = key.get(&project.path("/matrix?prefix=db")).send().await.is(200).json();
    assert_eq!((&matrix["items"], &matrix["next_page_token"]), (&json!([]), &json!("")));

    let actions = format!("/api/v1/auth/actions?project={}&environment=prod&key=", project.name);
    for (config, expected) in [("web.port", "true"), ("db", "false Your access does not cover db in prod")] {
        let items = key.get(&format!("{actions}{config}")).send().await.is(200).json()["items"].take();
        let all = lines(items.as_array().expect("items"), &["/permission", "/allowed", "/reason"]);
        assert!(
            all.iter().any(|line| line.starts_with(&format!("config:document:read {expected}"))),
            "{all:?}"
        );
        assert!(all.iter().any(|line| line.starts_with("config:document:write false")), "{all:?}");
    }
}

#[tokio::test]
async fn the_activity_has_every_change_once_and_the_bases_that_reached_an_environment() {
    let project = shop().await;
    put(&project, "default/sandbox", &json!({ "content": false })).await;
    let both = ["default", "lab"].map(|environment| {
        json!({ "op": "put", "environment": environment, "key": "web.port", "content": 90, "expected_version": 1 })
    });
    project
        .client
        .post(&project.path("/transactions"))
        .json(&json!({ "operations": both }))
        .send()
        .await
        .is(200);
    project.client.delete(&project.path("/environments/lab/configs/web.port")).if_any().send().await.is(204);
    let fields = ["/environment", "/key", "/version", "/base"];
    let expected = [
        "lab web.port 3",
        "default web.port 2",
        "lab web.port 2",
        "default sandbox 2",
        "lab web.port 1",
        "default web.port 1",
        "prod sandbox 1",
        "default sandbox 1",
        "prod db 1",
        "default db 1",
        "prod 0 default",
    ];
    assert_eq!(lines(&project.all(&project.path("/activity")).await, &fields), expected);
    assert_eq!(lines(&singly(&project.client, &project.path("/activity?prefix=")).await, &fields), expected);
    let reached =
        expected.into_iter().filter(|line| !line.starts_with("lab") && *line != "default sandbox 2");
    let of_prod = singly(&project.client, &project.path("/activity?environment=prod")).await;
    assert_eq!(lines(&of_prod, &fields), reached.collect::<Vec<_>>());
}

#[tokio::test]
async fn blame_names_the_layer_and_the_change_of_each_value() {
    let project = shop().await;
    let raised = json!({ "host": "other", "pool": { "max": 9 }, "zones": [1] });
    put(&project, "default/db", &json!({ "content": raised, "message": "raise" })).await;
    let blame = async |query: &str| {
        let path = project.path(&format!("/environments/prod/configs/db/blame{query}"));
        let body = project.client.get(&path).send().await.is(200).json();
        let with_message = |value: &Value| {
            let index = usize::try_from(value["change"].as_u64().expect("a change")).expect("an index");
            json!([
                value["pointer"],
                value["preview"],
                value["environment"],
                body["changes"][index]["message"]
            ])
        };
        let values: Vec<Value> =
            body["values"].as_array().expect("values").iter().map(with_message).collect();
        lines(&values, &["/0", "/1", "/2", "/3"])
    };
    let all = [r#"/host "Primary" prod own host"#, "/pool/max 9 default raise", "/zones [1] default first"];
    assert_eq!(blame("").await, all);
    assert_eq!(blame("?pointer=/pool").await, all[1..2]);
    assert!(blame("?pointer=/po").await.is_empty());
}

#[tokio::test]
async fn events_name_what_the_caller_may_read_and_end_with_its_credential() {
    let project = shop().await;
    let body = json!({ "name": "web", "permissions": ["config:document:read"], "environments": ["prod"], "key_prefixes": ["web."] });
    let (created, key) = project.create_key(&body).await;
    let mut narrow = key.get(&project.path("/events")).watch().await;
    let start = narrow.next().await.data()["revision"].take();
    put(&project, "default/db", &json!({ "content": { "host": "secret" } })).await;
    project.create_schema("s", &json!({})).await;
    put(&project, "default/web.port", &json!({ "content": 90 })).await;
    let event = narrow.change().await.data();
    assert_eq!(
        (&event["configs"], &event["topics"]),
        (&json!([{ "environment": "prod", "keys": ["web.port"] }]), &json!([]))
    );

    let mut resumed =
        project.client.get(&project.path(&format!("/events?after_revision={start}"))).watch().await;
    let event = resumed.change().await.data();
    assert_eq!(lines(event["configs"].as_array().expect("configs"), &["/environment"]), ["default", "prod"]);
    project.create_schema("t", &json!({})).await;
    assert_eq!(resumed.change().await.data()["topics"], json!(["schemas"]));

    let id = created["id"].as_str().expect("an id");
    project.client.delete(&project.path(&format!("/api-keys/{id}"))).send().await.is(204);
    narrow.ended().await;
}
