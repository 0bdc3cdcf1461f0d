//! The activity says what each change did to the document that readers get.

use crate::fixture::project;
use crate::overview::{lines, put, singly};
use serde_json::{Value, json};
use testkit::Project;

/// The effect of each change of `db`, the newest first. The feed of all projects must say the same.
async fn effects(project: &Project, filter: &str) -> Vec<Value> {
    let query = format!("activity?include=values&prefix=db{filter}");
    let reader = project.key_with(&["config:document:read"]).await.client;
    let effects = async |path: &str| {
        let items = singly(&reader, path).await.into_iter().filter(|item| item["kind"] != "base");
        items.map(|mut item| item["effect"].take()).collect::<Vec<_>>()
    };
    let own = effects(&project.path(&format!("/{query}"))).await;
    assert_eq!(effects(&format!("/api/v1/{query}")).await, own);
    own
}

#[tokio::test]
async fn a_removed_override_is_inherited_again() {
    let project = project().await;
    let prod = json!({ "name": "prod", "base": "default", "unprotected": true });
    project.client.post(&project.path("/environments")).json(&prod).send().await.is(201);
    put(&project, "default/db", &json!({ "content": { "timeout_ms": 2029 } })).await;
    put(&project, "prod/db", &json!({ "content": { "timeout_ms": 2147 }, "mode": "merge" })).await;
    put(&project, "default/db", &json!({ "content": { "timeout_ms": 900 } })).await;
    project.client.delete(&project.path("/environments/prod/configs/db")).if_any().send().await.is(204);
    put(&project, "prod/db", &json!({ "content": null, "mode": "hide" })).await;

    let fields = ["/kind", "/values/0/pointer", "/values/0/before", "/values/0/after"];
    let mut expected = [
        r#"removed  {"timeout_ms":900}"#,
        "inherited /timeout_ms 2147 900",
        "unchanged",
        "changed /timeout_ms 2029 2147",
        r#"created  {"timeout_ms":2029}"#,
    ];
    assert_eq!(lines(&effects(&project, "&environment=prod").await, &fields), expected);
    expected[2] = "changed /timeout_ms 2029 900";
    assert_eq!(lines(&effects(&project, "").await, &fields), expected);

    let plain = singly(&project.client, &project.path("/activity?prefix=db")).await;
    assert!(plain.iter().all(|item| item.get("effect").is_none()));
}

#[tokio::test]
async fn the_first_values_are_listed_and_all_are_counted() {
    let project = project().await;
    let before = json!({ "a/b": [1, 2, 3], "gone": true, "z": { "n1": 1, "n2": 1, "n3": 1 } });
    let after = json!({ "a/b": [1, 9, 2, 3], "z": { "n1": 2, "n2": 2, "n3": 2, "n4": 2 } });
    for content in [before, after] {
        put(&project, "default/db", &json!({ "content": content })).await;
    }

    let newest = effects(&project, "").await.swap_remove(0);
    assert_eq!(newest["value_count"], 6);
    let values = newest["values"].as_array().expect("values");
    assert_eq!(
        values[..2],
        [
            json!({ "pointer": "/a~1b", "before": "[1,2,3]", "after": "[1,9,2,3]" }),
            json!({ "pointer": "/gone", "before": "true" })
        ]
    );
    assert_eq!(
        lines(&values[2..], &["/pointer", "/before", "/after"]),
        ["/z/n1 1 2", "/z/n2 1 2", "/z/n3 1 2"]
    );
}

#[tokio::test]
async fn a_long_text_is_shown_where_it_differs() {
    let project = project().await;
    for port in [80, 81] {
        put(&project, "default/db", &json!({ "content": format!("{}port {port}", "é".repeat(300)) })).await;
    }
    let start = "é".repeat(34);
    assert_eq!(
        lines(&effects(&project, "").await[..1], &["/values/0/before", "/values/0/after"]),
        [format!(r#"…{start}port 80" …{start}port 81""#)]
    );
}

#[tokio::test]
async fn a_secret_is_masked_and_so_is_the_value_that_it_replaces() {
    let project = project().await;
    put(&project, "default/db", &json!({ "content": { "pin": "plain" } })).await;
    for pin in ["first", "second"] {
        put(&project, "default/db", &json!({ "content": { "pin": pin }, "secrets": ["/pin"] })).await;
    }
    assert_eq!(
        lines(&effects(&project, "").await[..2], &["/values/0/before", "/values/0/after"]),
        [r#""(secret)" "(secret changed)""#, r#""(hidden)" "(secret)""#]
    );
}
