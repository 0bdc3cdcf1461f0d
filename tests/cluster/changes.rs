//! Change requests on bad days: without a leader, without the identity database, and after a restore.

use crate::backup::{backed_up, first_backup};
use domain::Timestamp;
use postgres_fixture::Server;
use serde_json::{Value, json};
use std::net::TcpListener;
use std::time::{SystemTime, UNIX_EPOCH};
use testkit::{Answer, Call, EVENTUALLY, Options, ProcessClock, Project, TestCluster, fresh_name, until};

const PASSWORD: &str = "seven quiet otters by the river";
const PROPOSE: &str = "&propose=true";
const POLICY: &str = "/environments/default/policy";

fn settings(pairs: &[(&str, &str)]) -> Vec<(String, String)> {
    pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
}

fn in_hours(hours: i64) -> String {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("a time after 1970").as_millis();
    Timestamp(i64::try_from(now).expect("a time of this era") + hours * 3_600_000).to_string()
}

/// Sends a request until no election interrupts it. A change is made once.
async fn insist(call: impl Fn() -> Call) -> Answer {
    let key = fresh_name("key");
    until("a leader responds", EVENTUALLY, async || {
        Some(call().header("Idempotency-Key", &key).send().await).filter(|answer| !answer.is_interrupted())
    })
    .await
}

async fn get(project: &Project, rest: &str) -> Answer {
    until("a leader responds", EVENTUALLY, async || {
        Some(project.client.get(&project.path(rest)).send().await).filter(|answer| !answer.is_interrupted())
    })
    .await
}

/// Writes the key of a config as its document. `query` is empty or begins with `&`.
async fn put(project: &Project, environment: &str, key: &str, query: &str) -> Answer {
    let path = project.path(&format!("/environments/{environment}/configs/{key}?overwrite=true{query}"));
    insist(|| project.client.put(&path).json(&json!({ "content": key }))).await
}

async fn apply(project: &Project, request: &Value) -> Answer {
    insist(|| project.client.post(&project.path(&format!("/changes/{}/apply", request["id"])))).await
}

async fn approve(project: &Project, request: &Value) {
    let path = project.path(&format!("/changes/{}/approvals", request["id"]));
    insist(|| project.client.post(&path).json(&json!({ "digest": request["digest"] }))).await.is(200);
}

/// A project whose environment `default` needs one approval.
async fn protected(cluster: &TestCluster) -> Project {
    let project = Project::create(cluster.client(0)).await;
    insist(|| project.client.put(&project.path(POLICY)).json(&json!({ "approvals": 1 }))).await.is(200);
    project
}

/// A new administrator of the project: the id, and the project through the user's session.
async fn approver(project: &Project) -> (String, Project) {
    let client = &project.client;
    let user = json!({ "email": "ann@example.org", "name": "Ann", "password": PASSWORD });
    let user = client.post("/api/v1/users").json(&user).send().await.is(201).json();
    let id = user["id"].as_str().expect("an id").to_owned();
    client
        .put(&project.path(&format!("/members/{id}")))
        .json(&json!({ "role": "admin" }))
        .send()
        .await
        .is(200);
    let body = json!({ "email": "ann@example.org", "password": PASSWORD });
    let signed = client.anonymous().post("/api/v1/auth/login").json(&body).send().await.is(200).json();
    (id, project.through(client.with_key(signed["access_token"].as_str().expect("a token"))))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_window_that_passes_without_a_leader_is_never_made_up() {
    let Some(clock) = ProcessClock::new("a window that passes without a leader") else { return };
    let options = Options {
        settings: settings(&[("identity.bcrypt_cost", "10")]),
        database: Some("sqlite:../identity.db".to_owned()),
        env: clock.variables(),
        ..Options::default()
    };
    let cluster = TestCluster::with(options).await;
    let project = protected(&cluster).await;
    let (_, ann) = approver(&project).await;
    let window = |end| format!("{PROPOSE}&not_before={}&not_after={}", in_hours(1), in_hours(end));
    let missed = put(&project, "default", "missed", &window(2)).await.is(202).json();
    let late = put(&project, "default", "late", &window(9)).await.is(202).json();
    for request in [&missed, &late] {
        approve(&ann, request).await;
    }
    let approved = get(&project, "/changes").await.is(200).revision();
    let leader = cluster.leader().await;
    let down = [leader, (leader + 1) % 3];
    let left = (leader + 2) % 3;
    cluster.wait_applied(left, approved).await;
    for at in down {
        cluster.kill(at);
    }

    clock.set("+3h");
    let project = project.through(cluster.client(left));
    assert_eq!(get(&project, "/changes/1?consistency=stale").await.is(200).json()["state"], "expired");
    let waiting = get(&project, "/changes/2?consistency=stale").await.is(200).json();
    assert_eq!((&waiting["state"], &waiting["effects"][0]["after"]), (&json!("open"), &json!("late")));

    cluster.restart_together(down).await;
    until("the request whose window is still open is applied", EVENTUALLY, async || {
        (get(&project, "/changes/2?brief=true").await.is(200).json()["state"] == "applied").then_some(())
    })
    .await;
    assert_eq!(apply(&project, &missed).await.refused(409, "change_closed")["state"], "expired");
    for client in cluster.clients() {
        let configs = get(&project.through(client), "/environments/default/configs").await.is(200).json();
        let items = configs["items"].as_array().expect("items");
        assert_eq!(
            items.iter().map(|item| json!([item["key"], item["version"]])).collect::<Value>(),
            json!([["late", 1]])
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn requests_and_emergency_changes_need_no_identity_database() {
    let Some(database) = Server::start() else { return };
    let settings = settings(&[("identity.bcrypt_cost", "10")]);
    let options = Options { nodes: 1, settings, database: Some(database.empty()), ..Options::default() };
    let cluster = TestCluster::with(options).await;
    let project = protected(&cluster).await;
    let (id, ann) = approver(&project).await;
    let earlier = put(&project, "default", "earlier", PROPOSE).await.is(202).json();
    approve(&ann, &earlier).await;

    database.stop();
    put(&project, "default", "plain", "").await.refused(409, "approval_required");
    apply(&project, &earlier).await.is(200);
    let request = put(&project, "default", "meanwhile", PROPOSE).await.is(202).json();
    apply(&project, &request).await.refused(409, "approval_required");
    // A user who is signed in can still review and approve.
    assert_eq!(get(&ann, "/changes/2").await.is(200).json()["effects"][0]["after"], "meanwhile");
    approve(&ann, &request).await;
    apply(&project, &request).await.is(200);
    put(&project, "default", "urgent", "&emergency=outage").await.is(201);
    assert_eq!(get(&project, "/alerts?state=open").await.is(200).json()["items"][0]["message"], "outage");
    // Only new approvers are looked up.
    let set = async |rules: Value| project.client.put(&project.path(POLICY)).json(&rules).send().await;
    set(json!({ "approvals": 1, "approvers": [id] })).await.refused(503, "identity_unavailable");
    set(json!({ "approvals": 2 })).await.is(200);

    database.resume();
    until("the audit has both requests", EVENTUALLY, async || {
        let answer = get(&project, "/audit?action=change.apply").await;
        (answer.status == 200 && answer.json()["items"].as_array()?.len() == 2).then_some(())
    })
    .await;
}

/// Asserts that a member itself has the policy, the requests with their bodies, the paused webhook and its alert.
async fn assert_restored(project: &Project, revision: u64) {
    let own = format!("?consistency=stale&min_revision={revision}");
    let read = async |rest: &str| get(project, &format!("{rest}{own}")).await.is(200).json();
    assert_eq!(read(POLICY).await["approvals"], 1);
    for (id, state, content) in
        [(1, "applied", "done"), (2, "withdrawn", "waiting"), (3, "withdrawn", "ready")]
    {
        let request = read(&format!("/changes/{id}")).await;
        assert_eq!((&request["state"], &request["effects"][0]["after"]), (&json!(state), &json!(content)));
        assert_eq!(
            request["reason"].as_str().is_some_and(|text| text.contains("restored")),
            state == "withdrawn"
        );
    }
    assert_eq!(read("/webhooks/1").await["state"], "disabled");
    let alerts = read("/alerts").await["items"].take();
    let alerts = alerts
        .as_array()
        .expect("items")
        .iter()
        .map(|alert| json!([alert["kind"], alert["state"], alert["webhook"]]));
    assert_eq!(alerts.collect::<Value>(), json!([["webhook_disabled", "open", 1]]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_withdraws_requests_and_pauses_webhooks() {
    let backups =
        [("backup.dir", "backups"), ("backup.increment_seconds", "1"), ("egress.allow", "127.0.0.1")];
    let old =
        TestCluster::with(Options { nodes: 1, settings: settings(&backups), ..Options::default() }).await;
    let folder = old.node(0).folder().join("backups");
    first_backup(&folder).await;
    let project = protected(&old).await;
    project.client.post(&project.path("/environments")).json(&json!({ "name": "dev" })).send().await.is(201);
    // The webhook gets no event. The test holds its port all the same.
    let endpoint = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let url = format!("http://{}/", endpoint.local_addr().expect("an address"));
    let webhook = json!({ "url": url, "events": ["schema.delete"] });
    project.client.post(&project.path("/webhooks")).json(&webhook).send().await.is(201);
    apply(&project, &put(&project, "dev", "done", PROPOSE).await.is(202).json()).await.is(200);
    put(&project, "default", "waiting", PROPOSE).await.is(202);
    let ready = put(&project, "dev", "ready", PROPOSE).await.is(202);
    // The restore omits what follows: a rejection, which must not be undone, and an id, which must not be reused.
    project.client.post(&project.path("/changes/3/reject")).send().await.is(200);
    let lost = put(&project, "dev", "lost", PROPOSE).await.is(202);
    backed_up(&folder, lost.revision()).await;
    old.kill(0);

    let from = folder.to_str().expect("paths are UTF-8");
    let restore =
        ["--from", from, "--to-revision", &ready.revision().to_string()].map(str::to_owned).to_vec();
    let settings = settings(&[("raft.snapshot_every_entries", "10")]);
    let mut new = TestCluster::with(Options { restore, settings, ..Options::default() }).await;
    let at = |cluster: &TestCluster, at| project.through(cluster.client(at).with_key(old.admin_key()));
    assert_eq!(apply(&at(&new, 1), &ready.json()).await.refused(409, "change_closed")["state"], "withdrawn");
    put(&at(&new, 1), "default", "plain", "").await.refused(409, "approval_required");
    let fresh = put(&at(&new, 2), "dev", "fresh", PROPOSE).await.is(202);
    let revision = fresh.revision();
    let fresh = fresh.json();
    assert!(fresh["id"].as_u64() > lost.json()["id"].as_u64(), "an id was used twice: {fresh}");
    for member in 0..3 {
        assert_restored(&at(&new, member), revision).await;
    }

    // After these writes, the log no longer has the requests.
    for n in 0..40 {
        put(&at(&new, 0), "dev", &format!("k{n}"), "").await.is(201);
    }
    (0..3).for_each(|member| new.kill(member));
    new.restart_together(0..3).await;
    let (joined, member) = new.add_node("n4");
    until("the member is added", EVENTUALLY, async || {
        let answer = at(&new, 0).client.post("/api/v1/cluster/members").json(&member).send().await;
        matches!(answer.status, 200 | 201).then_some(())
    })
    .await;
    new.ready(joined).await;
    for member in 0..4 {
        assert_restored(&at(&new, member), revision).await;
    }
    apply(&at(&new, joined), &fresh).await.is(200);
    assert_eq!(get(&at(&new, 0), "/environments/dev/configs/fresh").await.is(200).json()["content"], "fresh");
}
