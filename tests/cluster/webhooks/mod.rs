//! Real nodes deliver events to endpoints of the test on loopback.

mod changes;
mod chat;
mod endpoint;
mod faults;
mod security;
mod verifiers;

use endpoint::{Endpoint, Received};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::time::Duration;
use testkit::{Answer, EVENTUALLY, Metrics, Options, Project, TestCluster, until};

const ORIGIN: &str = "https://guardian.example.com";
/// The deadline of a condition that needs a retry, whose pause is at most a minute.
const RETRIED_WITHIN: Duration = EVENTUALLY.saturating_add(Duration::from_mins(1));

/// Nodes that may reach loopback, and have a log of attempts.
fn options(nodes: usize) -> Options {
    let settings = [
        ("egress.allow", "127.0.0.1"),
        ("http.public_url", ORIGIN),
        ("identity.database", "sqlite:../identity.db"),
    ];
    let settings = settings.map(|(key, value)| (key.to_owned(), value.to_owned())).into();
    Options { nodes, settings, ..Options::default() }
}

/// A webhook, and the endpoint that it names.
struct Hook {
    project: Project,
    endpoint: Endpoint,
    path: String,
    secret: String,
}

impl Hook {
    /// `body` lacks the URL.
    async fn create(project: &Project, endpoint: Endpoint, mut body: Value) -> Self {
        body["url"] = endpoint.url().into();
        let made = project.client.post(&project.path("/webhooks")).json(&body).send().await.is(201).json();
        let path = project.path(&format!("/webhooks/{}", made["id"]));
        let secret = text(&made["secret"]);
        Self { project: project.clone(), endpoint, path, secret }
    }

    async fn post(&self, rest: &str) -> Value {
        self.project.client.post(&format!("{}{rest}", self.path)).send().await.is(200).json()
    }

    async fn redeliver(&self, event_id: &str) -> Answer {
        let call = self.project.client.post(&format!("{}/redeliver", self.path));
        call.json(&json!({ "event_id": event_id })).send().await
    }

    async fn enable(&self, enabled: bool) {
        self.project.client.patch(&self.path).json(&json!({ "enabled": enabled })).send().await.is(200);
    }

    /// Waits until the webhook is in this state, and returns it.
    async fn becomes(&self, state: &str) -> Value {
        until(&format!("the webhook is {state}"), EVENTUALLY, async || {
            let answer = self.project.client.get(&self.path).send().await;
            Some(answer)
                .filter(|answer| !answer.is_interrupted())
                .map(|answer| answer.is(200).json())
                .filter(|hook| hook["state"] == state)
        })
        .await
    }

    /// Waits until the attempts, newest first, meet a condition.
    async fn attempts(&self, what: &str, are_ready: impl Fn(&[Value]) -> bool) -> Vec<Value> {
        let path = format!("{}/attempts", self.path);
        until(what, RETRIED_WITHIN, async || Some(self.project.all(&path).await).filter(|all| are_ready(all)))
            .await
    }
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_else(|| panic!("{value} is not a string")).to_owned()
}

/// The type of each event, with its environment and its key or schema where it has them.
fn summaries(events: &[Received]) -> Vec<String> {
    let summary = |event: &Received| {
        let body = event.json();
        let parts =
            [&body["type"], &body["data"]["environment"], &body["data"]["key"], &body["data"]["schema"]];
        parts.into_iter().filter_map(Value::as_str).collect::<Vec<_>>().join(" ")
    };
    events.iter().map(summary).collect()
}

async fn metrics(cluster: &TestCluster) -> Metrics {
    Metrics::parse(cluster.client(0).get("/metrics").send().await.is(200).text())
}

/// Creates a config in an environment; `query` is empty or begins with `?`.
async fn put(project: &Project, environment: &str, key: &str, query: &str) -> Answer {
    let path = project.path(&format!("/environments/{environment}/configs/{key}{query}"));
    project.client.put(&path).if_absent().json(&json!({ "content": "the document" })).send().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_webhook_gets_the_events_that_its_filters_name() {
    let cluster = TestCluster::with(options(1)).await;
    let project = Project::create(cluster.client(0)).await;
    let other = Project::create(cluster.client(0)).await;
    project
        .client
        .post(&project.path("/environments"))
        .json(&json!({ "name": "prod", "unprotected": true }))
        .send()
        .await
        .is(201);
    project.create_config("earlier", &json!(1)).await;
    let all = Hook::create(&project, Endpoint::up(), json!({})).await;
    let by_type =
        Hook::create(&project, Endpoint::up(), json!({ "events": ["config.put", "alert.*"] })).await;
    let by_place = Hook::create(&project, Endpoint::up(), json!({ "environments": ["default"] })).await;

    let first = put(&project, "default", "a", "").await.is(201).revision();
    other.create_config("foreign", &json!(1)).await;
    project.create_schema("limits", &json!({})).await;
    project.client.delete(&project.config("a")).if_any().send().await.is(204);
    let policy = project.client.put(&project.path("/environments/prod/policy"));
    policy.json(&json!({ "approvals": 1 })).send().await.is(200);
    put(&project, "prod", "refused", "").await.refused(409, "approval_required");
    let request = put(&project, "prod", "b", "?propose=true").await.is(202).json()["id"].clone();
    put(&project, "prod", "c", "?emergency=outage").await.is(201);
    let now = metrics(&cluster).await;
    for (name, labels) in [
        ("guardian_protected_environments", ""),
        ("guardian_change_requests_open", ""),
        ("guardian_alerts_open", r#"kind="emergency""#),
    ] {
        assert_eq!(now.sum(name, &[labels]).to_string(), "1", "{name}");
    }
    project.client.post(&project.path(&format!("/changes/{request}/withdraw"))).send().await.is(200);
    put(&project, "default", "last", "").await.is(201);

    let events = all.endpoint.events_through("last").await;
    let expected = [
        "config.put default a",
        "schema.register limits",
        "config.delete default a",
        "policy.set prod",
        "change.propose",
        "config.put prod c",
        "alert.open prod",
        "change.emergency",
        "change.withdraw",
        "config.put default last",
    ];
    assert_eq!(summaries(&events), expected);
    let of = |places: &[usize]| places.iter().map(|at| expected[*at]).collect::<Vec<_>>();
    assert_eq!(summaries(&by_type.endpoint.events_through("last").await), of(&[0, 5, 6, 9]));
    assert_eq!(summaries(&by_place.endpoint.events_through("last").await), of(&[0, 1, 2, 9]));

    assert_eq!(
        events.iter().map(Received::id).collect::<BTreeSet<_>>().len(),
        events.len(),
        "ids are unique"
    );
    assert!(events.iter().all(|event| !event.body.contains("the document")), "no event has a document");
    let data = |at: usize| events[at].json()["data"].clone();
    let console = format!("{ORIGIN}/ui/projects/{}", project.name);
    let put = data(0);
    let proposal = data(4);
    let alert = data(6);
    assert_eq!(
        (&put["project"], &put["revision"], &put["version"]),
        (&json!(project.name), &json!(first), &json!(1))
    );
    assert_eq!(put["link"], format!("{console}/activity"));
    assert_eq!(
        (&proposal["change_request"], text(&proposal["link"])),
        (&request, format!("{console}/changes/{request}"))
    );
    assert_eq!((&alert["alert"], text(&alert["link"])), (&json!(1), format!("{console}/alerts")));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_libraries_verify_the_signatures_through_a_rotation() {
    let cluster = TestCluster::with(options(1)).await;
    let project = Project::create(cluster.client(0)).await;
    let hook = Hook::create(&project, Endpoint::up(), json!({})).await;
    let deliver = async |key: &str| {
        put(&project, "default", key, "?message=gr%C3%BC%C3%9Fe%20%F0%9F%8E%89").await.is(201);
        hook.endpoint.events_through(key).await.pop().expect("an event")
    };
    let first = hook.secret.clone();
    let before = deliver("before").await;
    assert_eq!(before.json()["data"]["message"], "grüße 🎉");
    let second = text(&hook.post("/rotate?overlap_seconds=3600").await["secret"]);
    let during = deliver("during").await;
    let third = text(&hook.post("/rotate?overlap_seconds=0").await["secret"]);
    let after = deliver("after").await;
    let changed = Received { body: before.body.replace("before", "behind"), ..before.clone() };
    let renamed = Received { body: before.body.clone(), ..during.clone() };
    verifiers::check(&[
        (&before, &first, true),
        (&before, &second, false),
        (&during, &first, true),
        (&during, &second, true),
        (&after, &first, false),
        (&after, &second, false),
        (&after, &third, true),
        (&changed, &first, false),
        (&renamed, &first, false),
    ]);
    let shown = project.client.get(&project.path("/webhooks")).send().await.is(200);
    assert!(!shown.text().contains("whsec_"), "a secret is shown once: {}", shown.text());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tests_and_redeliveries_are_sent_and_logged() {
    let cluster = TestCluster::with(options(1)).await;
    let project = Project::create(cluster.client(0)).await;
    let hook = Hook::create(&project, Endpoint::up(), json!({ "events": ["config.put"] })).await;
    project.create_config("a", &json!(1)).await;
    let event = hook.endpoint.events_through("a").await.remove(0);
    hook.attempts("the attempt is recorded", |all| all.len() == 1).await;

    let again = hook.redeliver(event.id()).await.is(200).json();
    assert_eq!((&again["event_id"], &again["delivered"]), (&json!(event.id()), &json!(true)));
    let copy = hook.endpoint.received().pop().expect("a request");
    assert_eq!((hook.endpoint.received().len(), copy.id(), &copy.body), (2, event.id(), &event.body));
    hook.redeliver("msg_1_0_00000000").await.refused(404, "event_not_found");

    assert_eq!(hook.post("/test").await["status"], 204);
    assert_eq!(hook.endpoint.received().pop().expect("a request").json()["type"], "webhook.test");
    hook.endpoint.respond(410);
    assert_eq!(hook.post("/test").await["delivered"], false);

    let attempts = hook.attempts("all attempts are recorded", |all| all.len() == 4).await;
    let row = |attempt: &Value| {
        format!("{} {} {}", text(&attempt["cause"]), text(&attempt["event_type"]), attempt["status"])
    };
    let expected = [
        "test webhook.test 410",
        "test webhook.test 204",
        "redelivery config.put 204",
        "event config.put 204",
    ];
    assert_eq!(attempts.iter().map(row).collect::<Vec<_>>(), expected);
    assert!(!json!(attempts).to_string().contains(endpoint::RESPONSE), "no response body is stored");
    let page = async |token: &str| {
        project
            .client
            .get(&format!("{}/attempts?page_size=3&page_token={token}", hook.path))
            .send()
            .await
            .is(200)
            .json()
    };
    assert_eq!(page(&text(&page("").await["next_page_token"])).await["items"], json!(attempts[3..]));
    assert_eq!(
        project.client.get(&hook.path).send().await.is(200).json()["state"],
        "enabled",
        "a test decides nothing"
    );
    let now = metrics(&cluster).await;
    let counts = [r#"result="delivered""#, r#"result="refused""#]
        .map(|result| now.sum("guardian_webhook_attempts_total", &[result]).to_string());
    assert_eq!(counts, ["3", "1"]);
    assert_eq!(now.sum("guardian_webhook_attempt_duration_seconds_count", &[]).to_string(), "4");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_message_for_slack_escapes_the_text_of_users() {
    let cluster = TestCluster::with(options(1)).await;
    let project = Project::create(cluster.client(0)).await;
    let hook = Hook::create(&project, Endpoint::up(), json!({ "format": "slack" })).await;
    // <!channel> & <https://evil.example|x>
    let message = "%3C!channel%3E%20%26%20%3Chttps://evil.example%7Cx%3E";
    put(&project, "default", "limits", &format!("?message={message}")).await.is(201);
    let sent = until("a message arrives", EVENTUALLY, async || hook.endpoint.received().pop()).await;
    let line = text(&sent.json()["text"]);
    assert!(line.contains("&lt;!channel&gt; &amp; &lt;https://evil.example|x&gt;"), "{line}");
    assert!(line.contains("limits") && line.contains(&format!("<{ORIGIN}/ui/")), "{line}");
    assert_eq!(line.matches('<').count(), 1, "only the link to the console is markup: {line}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn loopback_is_refused_unless_the_operator_allows_it() {
    let mut options = options(1);
    options.settings.retain(|(key, _)| key != "egress.allow");
    let cluster = TestCluster::with(options).await;
    let project = Project::create(cluster.client(0)).await;
    let endpoint = Endpoint::up();
    for host in ["127.0.0.1", "0x7f.1", "[::ffff:127.0.0.1]"] {
        let body = json!({ "url": endpoint.url().replace("127.0.0.1", host) });
        let refusal = project.client.post(&project.path("/webhooks")).json(&body).send().await;
        let problem = refusal.refused(422, "address_not_allowed");
        assert!(text(&problem["detail"]).contains("egress.allow"), "{problem}");
    }

    // A webhook from a time when the address was allowed.
    cluster.kill(0);
    cluster
        .node(0)
        .spawn_under(&[], &[("GUARDIAN__EGRESS__ALLOW", "127.0.0.1".to_owned())])
        .expect("started");
    cluster.ready(0).await;
    let hook = Hook::create(&project, endpoint, json!({})).await;
    cluster.kill(0);
    cluster.restart(0).await;
    project.create_config("a", &json!(1)).await;
    hook.becomes("failing").await;
    assert_eq!(metrics(&cluster).await.sum("guardian_webhooks", &[r#"state="failing""#]).to_string(), "1");
    let error = text(&hook.post("/test").await["error"]);
    assert!(error.contains("egress.allow") && !error.contains(endpoint::PATH), "{error}");
    assert!(hook.endpoint.received().is_empty());
    assert!(!cluster.node(0).log_text().contains(endpoint::PATH), "the path of a URL may be a secret");
}
