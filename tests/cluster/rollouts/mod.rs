//! Rollouts on bad days: with metrics from a real Prometheus or without any, without their leader, and without a
//! majority. Which instances a change reached is taken from what they read, not from the cluster's counts.

mod instances;
mod prometheus;

use instances::{Applications, COUNT, KEY};
use prometheus::{ERROR_RATE, Prometheus};
use serde_json::{Value, json};
use std::time::Duration;
use testkit::{Answer, Call, EVENTUALLY, Options, Project, TestCluster, fresh_name, until, within};

/// The instances in the first stage of every plan: 25 %.
const COHORT: usize = 2;
/// A bake time or timeout that no test reaches, in seconds.
const LONG: u32 = 3600;
/// Leaves the processors to the nodes.
const POLL_PAUSE: Duration = Duration::from_millis(150);

/// A cluster, and applications that run the document `stable`.
struct Scene {
    cluster: TestCluster,
    /// Through the node that the applications and the test use.
    project: Project,
    applications: Applications,
}

impl Scene {
    async fn new(applications: Applications, settings: Vec<(String, String)>) -> Self {
        let cluster = TestCluster::with(Options { settings, ..Options::default() }).await;
        let project = Project::create(cluster.client(0)).await;
        project.create_config(KEY, &json!("stable")).await;
        let scene = Self { cluster, project, applications };
        for client in scene.cluster.clients() {
            let path = scene.project.path("/environments/default/instances");
            until("every node lists the instances", EVENTUALLY, async || {
                scene.applications.poll(&scene.project).await;
                let list = client.get(&path).send().await;
                (list.status == 200 && list.json()["counts"]["current"] == COUNT).then_some(())
            })
            .await;
        }
        scene
    }

    /// Moves the applications and the test to a follower that has all changes. Returns the index of the leader.
    async fn use_follower(&mut self) -> usize {
        let leader = self.cluster.leader().await;
        let follower = self.project.through(self.cluster.client((leader + 1) % 3));
        until("the follower is current", EVENTUALLY, async || {
            (follower.client.get(&follower.config(KEY)).send().await.status == 200).then_some(())
        })
        .await;
        self.project = follower;
        leader
    }

    /// Sends a change until no election interrupts it. It is made once.
    async fn insist(&self, call: impl Fn() -> Call) -> Answer {
        let key = fresh_name("key");
        until("a leader responds", EVENTUALLY, async || {
            self.applications.poll(&self.project).await;
            Some(call().header("Idempotency-Key", &key).send().await)
                .filter(|answer| !answer.is_interrupted())
        })
        .await
    }

    async fn propose(&self, key: &str, document: &str, plan: &Value) -> Answer {
        let mut url = reqwest::Url::parse("http://localhost/?overwrite=true&propose=true").expect("a URL");
        url.query_pairs_mut().append_pair("plan", &plan.to_string());
        let path = format!("{}?{}", self.project.config(key), url.query().expect("a query"));
        self.insist(|| self.project.client.put(&path).json(&json!({ "content": document }))).await
    }

    async fn act(&self, id: u64, action: &str) -> Answer {
        self.insist(|| self.project.client.post(&self.project.path(&format!("/changes/{id}/{action}")))).await
    }

    /// Starts a rollout, and returns its id.
    async fn roll(&self, key: &str, document: &str, plan: &Value) -> u64 {
        let id = self.propose(key, document, plan).await.is(202).json()["id"].as_u64().expect("an id");
        self.act(id, "apply").await.is(200);
        id
    }

    /// Runs the applications until the change request meets a condition, and returns it.
    async fn until(&self, id: u64, what: &str, is_met: impl Fn(&Value) -> bool) -> Value {
        let path = self.project.path(&format!("/changes/{id}?brief=true&consistency=stale"));
        let mut last = Value::Null;
        let met = within(EVENTUALLY, async || {
            self.applications.poll(&self.project).await;
            last = self.project.client.get(&path).send().await.is(200).json();
            if is_met(&last) {
                return Some(());
            }
            tokio::time::sleep(POLL_PAUSE).await;
            None
        });
        assert!(met.await.is_some(), "{what}: not within {EVENTUALLY:?}: {last}");
        last
    }

    /// Waits until the first cohort runs the candidate, and the rollout is in this phase.
    async fn held(&self, id: u64, phase: &str, check: &Value) -> Value {
        self.until(id, "the first stage is held", |request| {
            let rollout = &request["rollout"];
            rollout["counts"]["applied"] == COHORT
                && rollout["phase"] == phase
                && rollout["checks"][0]["state"] == *check
        })
        .await
    }

    /// Waits until the check has no data for this cause. Until Prometheus has started, every check has another one.
    async fn lacks_data(&self, id: u64, cause: &str) {
        let has_cause = |detail: &Value| detail.as_str().is_some_and(|detail| detail.contains(cause));
        self.until(id, cause, |request| has_cause(&request["rollout"]["checks"][0]["detail"])).await;
    }

    /// Waits for the end of a rollout, which must be this state. The applications then read once more.
    async fn ended(&self, id: u64, state: &str) -> Value {
        let request = self.until(id, "the rollout ends", |request| request["state"] != "rolling").await;
        assert_eq!(request["state"], state, "{request}");
        self.applications.poll(&self.project).await;
        request
    }
}

fn plan(bake_seconds: u32, server: &str, query: &str) -> Value {
    let check =
        json!({ "name": "error-rate", "server": server, "query": query, "max": 0.1, "interval_seconds": 1 });
    json!({ "stages": [{ "percent": 25, "bake_seconds": bake_seconds }], "checks": [check], "timeout_seconds": LONG })
}

fn manual_plan() -> Value {
    json!({ "stages": [{ "percent": 25, "bake_seconds": 0, "manual": true }, { "bake_seconds": 0 }] })
}

#[track_caller]
fn assert_has(text: &Value, part: &str) {
    assert!(text.as_str().is_some_and(|text| text.contains(part)), "{text} lacks {part}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_error_rate_passes_a_good_change_and_a_new_leader_aborts_a_bad_one() {
    let applications = Applications::new();
    let Some(prometheus) = Prometheus::start(&applications).await else { return };
    let mut scene = Scene::new(applications.clone(), prometheus.settings()).await;
    let refused = scene.propose(KEY, "good", &plan(0, "private", ERROR_RATE)).await;
    assert!((400..500).contains(&refused.status), "the server is for another project: {}", refused.text());
    assert_has(&refused.json()["detail"], "private");

    // Without traffic, the rate is 0 / 0.
    let good = scene.roll(KEY, "good", &plan(0, "main", ERROR_RATE)).await;
    scene.lacks_data(good, "NaN").await;
    scene.held(good, "waiting", &json!("no_data")).await;
    assert_eq!(applications.saw("good").len(), COHORT);
    applications.start_traffic();
    scene.ended(good, "applied").await;
    assert_eq!(applications.running("good"), COUNT);

    let leader = scene.use_follower().await;
    applications.lock().iter_mut().for_each(|application| application.has_traffic = false);
    let bad = scene.roll(KEY, "failing", &plan(LONG, "main", ERROR_RATE)).await;
    scene.until(bad, "the cohort runs it", |request| request["rollout"]["counts"]["applied"] == COHORT).await;
    scene.cluster.kill(leader);
    applications.start_traffic();
    let aborted = scene.ended(bad, "aborted").await;
    assert_has(&aborted["reason"], "error-rate");
    let check = &aborted["rollout"]["checks"][0];
    assert!(check["state"] == "failing" && check["value"].as_f64() > Some(0.1), "{check}");
    assert_eq!(applications.saw("failing").len(), COHORT);
    assert_eq!(applications.running("good"), COUNT);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_check_without_data_holds_a_rollout_until_its_timeout() {
    let applications = Applications::new();
    let Some(prometheus) = Prometheus::start(&applications).await else { return };
    let scene = Scene::new(applications.clone(), prometheus.settings()).await;
    let cases = [
        ("nan", "main", "vector(0) / 0", "NaN"),
        ("empty", "main", "no_such_metric", "is empty"),
        ("away", "away", "vector(0)", "cannot connect"),
        ("partial", "main", r#"sum(errors_total{store="away"}) or vector(0)"#, "may be incomplete"),
        ("malformed", "main", "vector(", "not valid PromQL"),
    ];
    let mut patient = Vec::new();
    for (key, server, query, _) in cases {
        patient.push(scene.roll(key, key, &plan(0, server, query)).await);
    }
    for (id, (.., cause)) in patient.iter().zip(cases) {
        scene.lacks_data(*id, cause).await;
        scene.held(*id, "waiting", &json!("no_data")).await;
    }

    // One at a time, because an environment has at most eight rollouts.
    for (key, server, query, _) in cases {
        let key = format!("{key}-soon");
        let mut plan = plan(0, server, query);
        plan["timeout_seconds"] = json!(2);
        let id = scene.roll(&key, &key, &plan).await;
        let aborted = scene.ended(id, "aborted").await;
        assert_eq!(aborted["stage"], 1, "{aborted}");
        assert_has(&aborted["reason"], "2 s");
        assert!(applications.saw(&key).len() <= COHORT, "{key}");
        assert!(applications.lock().iter().all(|application| application.runs(&key).is_empty()), "{key}");
    }
    // These have been without data for longer than the others lasted, and have no bake time.
    for (id, (key, ..)) in patient.into_iter().zip(cases) {
        assert_eq!(scene.held(id, "waiting", &json!("no_data")).await["stage"], 1);
        assert_eq!(applications.saw(key).len(), COHORT, "{key}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rollout_outlives_its_leader_and_the_loss_of_a_majority() {
    let mut scene = Scene::new(Applications::new(), Vec::new()).await;
    let applications = scene.applications.clone();
    let leader = scene.use_follower().await;
    let good = scene.roll(KEY, "good", &manual_plan()).await;
    scene.held(good, "manual", &Value::Null).await;
    let cohort = applications.saw("good");
    assert_eq!(cohort.len(), COHORT);
    scene.cluster.kill(leader);
    scene.cluster.leader().await;
    applications.poll(&scene.project).await;
    assert_eq!((applications.saw("good"), applications.running("good")), (cohort, COHORT));
    until("the new leader releases the stage", EVENTUALLY, async || {
        let answer = scene.act(good, "advance").await;
        (answer.code() != "rollout_state").then(|| answer.is(200))
    })
    .await;
    scene.ended(good, "applied").await;
    assert_eq!(applications.running("good"), COUNT);

    scene.cluster.restart(leader).await;
    let leader = scene.use_follower().await;
    let bad = scene.roll(KEY, "bad", &manual_plan()).await;
    scene.held(bad, "manual", &Value::Null).await;
    let down = [leader, (leader + 2) % 3];
    for at in down {
        scene.cluster.kill(at);
    }
    // The last node keeps serving the cohort, and takes its rejections. Nothing can end the rollout.
    applications.lock().iter_mut().for_each(|application| application.rejects = true);
    applications.poll(&scene.project).await;
    assert_eq!((applications.running("bad"), applications.running("good")), (COHORT, COUNT - COHORT));
    let read = scene.project.client.get(&scene.project.config(KEY)).send().await;
    assert!(read.is_interrupted(), "{}", read.text());
    assert_eq!(scene.until(bad, "it is read", |_| true).await["state"], "rolling");

    for at in down {
        scene.cluster.spawn(at);
    }
    assert_has(&scene.ended(bad, "aborted").await["reason"], "reject");
    assert_eq!((applications.saw("bad").len(), applications.running("good")), (COHORT, COUNT));
}
