//! The Rust client.

use super::{MARK, api_key, database, seal};
use crate::agent::fleet::Operator;
use crate::dev_cluster::cluster;
use crate::shell::Shell;
use guardian_client::api::{CIPHERTEXT_PREFIX, Code};
use guardian_client::{CallPrecondition, Client, EnvironmentClient, InstanceOptions, Method, Selection};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use testkit::{EVENTUALLY, until};
use tokio::time::timeout;

/// A type that no document with a password has.
type Numbers = BTreeMap<String, u32>;

async fn application(may_reveal: bool) -> (EnvironmentClient, Operator) {
    let shell = Shell::new().await;
    let client = Client::builder().endpoints([cluster().await.url(0)]).api_key(api_key(&shell, may_reveal));
    let environment =
        client.build().expect("a client").environment(shell.variable("GUARDIAN_PROJECT"), "default");
    (environment, Operator::of(&shell).await)
}

#[tokio::test]
async fn reads_have_the_chosen_form_and_errors_quote_nothing() {
    let (reader, operator) = application(true).await;
    operator.set("db", database("plain")).await;
    let merge = operator.environment.merge("db", &database("hunter1"), CallPrecondition::Any);
    merge.secret("/password").await.expect("a change");
    assert_eq!(reader.get::<Value>("db").await.expect("a document"), database("hunter1"));
    let sealed = reader.config("db").await.expect("a config").content;
    assert!(sealed.as_str().contains(CIPHERTEXT_PREFIX) && sealed.secrets() == ["/password"]);
    assert_eq!(reader.sealed().get::<Value>("db").await.expect("a document").to_string(), sealed.as_str());
    let revealed = reader.revealed().config("db").await.expect("a config");
    assert!(revealed.content.as_str().contains(MARK));

    let snapshot = reader.snapshot(Selection::all()).await.expect("a snapshot");
    let call = reader.call(Method::GET, &["configs", "db", "content"]).query("reveal", true);
    let errors = [
        reader.get::<Numbers>("db").await.expect_err("a string"),
        snapshot.view().get::<Numbers>("db").expect_err("a string"),
        call.clone().json::<Numbers>().await.expect_err("a string"),
    ];
    let put = reader.put("db", &database("hunter2"), CallPrecondition::Any);
    let merge = reader.merge("db", &database("hunter2"), CallPrecondition::Any);
    let shown = format!("{:?}", (errors, snapshot.view(), revealed, put, merge, call.send().await));
    let bytes = format!("{:?}", MARK.as_bytes());
    assert!(!shown.contains(MARK) && !shown.contains(bytes.trim_matches(['[', ']'])), "{shown}");
}

#[tokio::test]
async fn a_snapshot_without_the_permission_keeps_its_configs_and_recovers() {
    let (reader, operator) = application(false).await;
    operator.set("db", database("plain")).await;
    let snapshot = reader.snapshot(Selection::all()).await.expect("a snapshot");
    seal(&operator, "db", "hunter1").await;
    let code = until("it is refused", EVENTUALLY, async || snapshot.view().error()?.code()).await;
    assert_eq!(code, Code::Forbidden);
    assert_eq!(snapshot.view().get("db").expect("JSON"), Some(database("plain")));
    assert_eq!(reader.get::<Value>("db").await.expect_err("a secret").code(), Some(code));
    assert_eq!(reader.watch(Selection::all()).await.expect_err("a secret").code(), Some(code));
    operator.environment.delete("db", CallPrecondition::Any).await.expect("a deletion");
    let view = until("it recovers", EVENTUALLY, async || {
        Some(snapshot.view()).filter(|view| view.error().is_none())
    })
    .await;
    assert_eq!(view.item("db"), None);
}

#[tokio::test]
async fn an_instance_that_starts_during_a_rollout_has_both_secrets() {
    let (reader, operator) = application(true).await;
    seal(&operator, "db", "hunter1").await;
    let id = operator.roll_out(json!({"db": database("hunter2")})).await;
    let mut instance =
        reader.instance(InstanceOptions::new("web-1"), Selection::all()).await.expect("an instance");
    let mut offer = instance.next().await;
    while offer.candidates().is_empty() {
        offer.accept();
        offer = timeout(EVENTUALLY, instance.next()).await.expect("a candidate");
    }
    assert_eq!(offer.get("db").expect("JSON"), Some(database("hunter2")));
    assert_eq!(offer.stable().get("db").expect("JSON"), Some(database("hunter1")));
    offer.reject("cannot sign in with hunter2");
    let reason = operator.sees_candidate(id, "rejected").await;
    assert_eq!(reason, "cannot sign in with ***");
}
