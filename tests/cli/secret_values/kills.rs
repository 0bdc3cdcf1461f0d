//! The kill of a flag with a secret variant. This test has its own node, because it stops it.

use super::{CIPHERTEXT, revealed};
use crate::shell::Shell;
use guardian_client::{FlagContext, Guardian, GuardianBuilder};
use serde_json::Value;
use std::time::Duration;
use testkit::{DevCluster, EVENTUALLY, until};

const FLAG: &str = r#"{"state":"ENABLED","variants":{"on":"hunter1","off":"none"},"defaultVariant":"on",
    "targeting":{"if":[{"var":"is_guest"},"off","on"]}}"#;
const IN_CODE: &str = "the default in the code";

#[tokio::test(flavor = "multi_thread")]
async fn a_kill_reaches_applications_that_lack_the_secret() {
    let mut cluster = DevCluster::single().await;
    let url = cluster.url(0).to_owned();
    let shell = Shell::in_new_project(&cluster);
    shell.run(&["set", "token", FLAG, "--schema", "guardian.flag", "--secret", "/variants/on"]).ok();
    // The applications inherit the flag and its kill.
    shell.run_line("env create test --unprotected --base default").ok();

    let api_key = |options: &str| shell.run_line(&format!("api-key create {options} -o raw")).ok();
    let browser_key = api_key("browser --permission config:flag:evaluate");
    let viewer_key = api_key("viewer --permission config:document:read");
    let holder_key = api_key("holder --permission config:document:read --permission config:secret:read");
    let application = |service: &str, key: &str| {
        let builder = Guardian::builder().servers([&url]).token(key).service(service).key("token");
        builder.project(shell.variable("GUARDIAN_PROJECT")).environment("test").cache_dir(shell.path(service))
    };
    let remote = async || evaluate_remotely(&url, shell.variable("GUARDIAN_PROJECT"), &browser_key).await;

    let viewer = open(application("viewer", &viewer_key)).await;
    let holder = open(application("holder", &holder_key)).await;
    assert_eq!([value(&viewer), value(&holder)], [IN_CODE, "hunter1"]);
    assert_eq!(remote().await, [Value::Null, Value::Null]);

    shell.run_line("flag kill token -e default").ok();
    assert_eq!(remote().await, ["none", "none"]);
    serves(&viewer, "none").await;
    serves(&holder, "none").await;
    assert!(revealed(&shell, "token -e test").contains("is_guest"), "other reads stay whole");

    shell.run_line("flag on token -e default").ok();
    assert_eq!(remote().await, [Value::Null, Value::Null]);
    serves(&holder, "hunter1").await;
    assert_eq!(value(&viewer), "none", "a client keeps the last document that it could read");

    shell.run_line("flag kill token -e default").ok();
    serves(&holder, "none").await;
    viewer.close().await;
    holder.close().await;
    cluster.stop().await;
    let restarted = open(application("holder", &holder_key).timeout(Duration::from_secs(1))).await;
    assert_eq!(value(&restarted), "none");
}

async fn open(builder: GuardianBuilder) -> Guardian {
    Box::pin(builder.on_notice(|_| {}).open()).await.expect("a client")
}

fn value(guardian: &Guardian) -> String {
    guardian.flags().value("token", &FlagContext::default(), IN_CODE.to_owned())
}

async fn serves(guardian: &Guardian, expected: &str) {
    until(&format!("the flag is {expected}"), EVENTUALLY, async || {
        (value(guardian) == expected).then_some(())
    })
    .await;
}

/// The values from a single and from a bulk evaluation with OFREP; `null` for a failure.
async fn evaluate_remotely(url: &str, project: &str, key: &str) -> [Value; 2] {
    let post = async |path: &str| {
        let url =
            format!("{url}/compat/ofrep/{project}/test/ofrep/v1/evaluate/{path}?consistency=linearizable");
        let request =
            reqwest::Client::new().post(url).bearer_auth(key).header("content-type", "application/json");
        let response = request.body(r#"{"context":{}}"#).send().await.expect("a response");
        let body = response.text().await.expect("a body");
        assert!(!body.contains(CIPHERTEXT), "{body}");
        serde_json::from_str::<Value>(&body).expect("JSON")
    };
    [post("flags/token").await["value"].take(), post("flags").await["flags"][0]["value"].take()]
}
