//! What `docs/state-stream.md` promises, read with curl from one node. The reader is in `prod`, whose base is `default`.

use super::{MAY_REVEAL, READER, roll_out, seal, step};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::process::Stdio;
use testkit::{EVENTUALLY, Options, Project, TestCluster, until};
use tokio::io::{AsyncBufReadExt as _, BufReader, Lines};
use tokio::process::{Child, ChildStdout, Command};
use tokio::time::timeout;

const WATCH: &str = "/environments/prod/watch?form=state";

struct CurlStream {
    _process: Child,
    lines: Lines<BufReader<ChildStdout>>,
    headers: BTreeMap<String, String>,
    id: String,
}

impl CurlStream {
    async fn open(project: &Project, query: &str, id: &str) -> Self {
        let mut command = Command::new("curl");
        command.args([
            "-sNi",
            "--noproxy",
            "*",
            "-H",
            "Guardian-Instance: \"web-1\"",
            "-H",
            &format!("Last-Event-ID: {id}"),
        ]);
        command.args(["--oauth2-bearer", project.client.key().expect("a key")]);
        command.arg(format!("{}{}{query}", project.client.url(), project.path(WATCH)));
        let mut process = command.stdout(Stdio::piped()).kill_on_drop(true).spawn().expect("curl");
        let lines = BufReader::new(process.stdout.take().expect("a pipe")).lines();
        let mut stream = Self { _process: process, lines, headers: BTreeMap::new(), id: id.to_owned() };
        stream.headers = stream.fields().await;
        stream
    }

    /// The fields before the next empty line; none at the end of the stream.
    async fn fields(&mut self) -> BTreeMap<String, String> {
        let mut fields = BTreeMap::new();
        loop {
            let line = timeout(EVENTUALLY, self.lines.next_line()).await.expect("in time").expect("text");
            let Some(line) = line.filter(|line| !line.is_empty()) else { return fields };
            assert!(line.len() < 2 << 20);
            fields.extend(line.split_once(": ").map(|(name, value)| (name.to_owned(), value.to_owned())));
        }
    }

    /// The data of the next event, with its name as `event`.
    async fn event(&mut self) -> Value {
        let fields = self.fields().await;
        let mut data: Value = serde_json::from_str(&fields["data"]).expect("JSON");
        assert_eq!(fields.contains_key("id"), data["more"] != true);
        if let Some(id) = fields.get("id") {
            self.id.clone_from(id);
        }
        data["event"] = json!(fields["event"]);
        data
    }

    async fn state(&mut self) -> Value {
        until("a state arrives", EVENTUALLY, async || {
            Some(self.event().await).filter(|data| data["event"] == "state")
        })
        .await
    }

    /// The parts of the next state.
    async fn parts(&mut self) -> Vec<Value> {
        let mut parts = vec![self.state().await];
        while parts[parts.len() - 1]["more"] == true {
            parts.push(self.event().await);
        }
        parts
    }
}

/// The keys in the list at a pointer of each part.
fn keys<'a>(parts: &'a [Value], pointer: &str) -> Vec<&'a str> {
    let items = parts.iter().filter_map(|part| part.pointer(pointer)?.as_array()).flatten();
    items.map(|item| item["key"].as_str().expect("a key")).collect()
}

async fn start() -> (TestCluster, Project) {
    let cluster = TestCluster::with(Options { nodes: 1, ..Options::default() }).await;
    let project = Project::create(cluster.client(0)).await;
    let prod = json!({ "name": "prod", "base": "default", "unprotected": true });
    project.client.post(&project.path("/environments")).json(&prod).send().await.is(201);
    for key in ["a", "b", "c"] {
        project.create_config(key, &json!(1)).await;
    }
    (cluster, project)
}

async fn report(reader: &Project, revision: &Value, changes: Value) {
    let body = json!({ "boot_id": "b", "applied_revision": revision, "changes": changes });
    reader.client.put(&reader.path("/environments/prod/instances/web-1")).json(&body).send().await.is(204);
}

#[tokio::test]
async fn a_large_state_is_split_and_is_not_sent_again_after_a_restart() {
    let (cluster, project) = start().await;
    let large = json!("é".repeat(500_000));
    for key in ["a", "b", "c"] {
        project.write(key, &large).await;
    }
    let mut stream = CurlStream::open(&project, "", "").await;
    assert_eq!(stream.headers["guardian-heartbeat-ms"], "15000");
    assert_eq!(stream.headers["guardian-report-after-ms"], "15000");
    let parts = stream.parts().await;
    assert_eq!(keys(&parts, "/put"), ["a", "b", "c"]);
    assert!(parts[0]["full"] == true && parts[1]["full"] == false && parts[1]["put"][0]["content"] == large);

    cluster.kill(0);
    cluster.restart(0).await;
    let first = CurlStream::open(&project, "", &stream.id).await.event().await;
    assert!(first["event"] == "heartbeat" && first["leaderless"] == false, "{first}");
    project.write("a", &json!(2)).await;
    project.write("b", &json!(2)).await;
    project.client.delete(&project.config("b")).if_any().send().await.is(204);
    let mut stream = CurlStream::open(&project, "", &stream.id).await;
    let parts = stream.parts().await;
    assert_eq!([keys(&parts, "/put"), keys(&parts, "/delete")], [["a"], ["b"]]);
    assert_eq!(parts[0]["full"], false);
    assert_eq!(CurlStream::open(&project, "&key=a", &stream.id).await.state().await["full"], true);

    let unlink = project.client.patch(&project.path("/environments/prod")).if_any();
    unlink.json(&json!({ "base": null })).send().await.is(200);
    assert_eq!(stream.state().await["full"], true);
}

#[tokio::test]
async fn a_refusal_says_whether_to_retry_and_no_state_is_older_than_the_readers() {
    let (_cluster, project) = start().await;
    let (key, client) = project.create_key(&json!({ "name": "app", "permissions": READER })).await;
    let mut stream = CurlStream::open(&project.through(client.clone()), "", "").await;
    stream.state().await;
    let check = async |id: &str, code: &str, retry: &str| {
        let answer = client.get(&project.path(WATCH)).header("Last-Event-ID", id).send().await;
        assert_eq!((&*answer.code(), answer.header("guardian-retry")), (code, Some(retry)));
    };
    check("7-nonsense", "invalid_parameter", "never").await;
    check(&format!("99{}", stream.id), "behind", "next-node").await;
    let path = project.path(&format!("/api-keys/{}", key["id"].as_str().expect("an id")));
    project.client.delete(&path).send().await.is(204);
    until("the stream ends", EVENTUALLY, async || stream.fields().await.is_empty().then_some(())).await;
    check(&stream.id, "unauthenticated", "never").await;
}

#[tokio::test]
async fn a_secret_fails_only_its_key_and_the_dry_run_names_the_reader() {
    let (_cluster, project) = start().await;
    let reader = project.key_with(&READER).await;
    let mut stream = CurlStream::open(&reader, "&reveal=true", "").await;
    report(&reader, &stream.state().await["revision"], json!([])).await;
    let impact = seal(&project, "a", "&dry_run=true").await.json()["impact"].clone();
    assert_eq!(impact["readers"]["without_secret_permission"], json!(["prod/web-1"]), "{impact}");
    seal(&project, "a", "").await;
    let state = stream.state().await;
    assert!(
        state["put"] == json!([]) && state["errors"][0]["detail"].to_string().contains(MAY_REVEAL),
        "{state}"
    );
    project.write("b", &json!(2)).await;
    assert_eq!(keys(&stream.parts().await, "/put"), ["b"]);
    assert_eq!(
        CurlStream::open(&reader, "&reveal=true", &stream.id).await.event().await["event"],
        "heartbeat"
    );

    let allowed = CurlStream::open(&project, "&reveal=true", &stream.id).await.state().await;
    assert_eq!(allowed["put"][0]["content"], json!({ "pin": 7 }));
    assert_eq!(
        CurlStream::open(&project, "", "").await.state().await["errors"][0]["code"],
        "reveal_required"
    );
    let sealed = CurlStream::open(&reader, "&reveal=false", "").await.state().await;
    assert!(sealed["put"][0]["content"]["pin"].to_string().contains("guardian:secret:"), "{sealed}");
}

#[tokio::test]
async fn candidates_come_beside_the_stable_configs_and_become_stable_in_one_state() {
    let (_cluster, project) = start().await;
    let mut other = CurlStream::open(&project, "&key=c", "").await;
    other.state().await;
    let mut stream = CurlStream::open(&project, "", "").await;
    report(&project, &stream.state().await["revision"], json!([])).await;
    let put = json!({ "op": "put", "key": "a", "content": "x".repeat(300_000) });
    let id = roll_out(&project, json!([put, { "op": "delete", "key": "b" }])).await;
    let check = |parts: &[Value], stable: &[&str]| {
        assert_eq!([keys(parts, "/candidates/0/put"), keys(parts, "/candidates/0/delete")], [["a"], ["b"]]);
        assert_eq!(keys(parts, "/put"), stable);
        assert!(parts[1]["candidates"][0]["id"] == id && parts[1]["heartbeat_ms"] == 2000);
    };
    check(&stream.parts().await, &[]);
    project.write("c", &json!(2)).await;
    check(&stream.parts().await, &["c"]);
    assert_eq!(keys(&other.parts().await, "/put"), ["c"], "the steps of the rollout sent it nothing");
    check(&CurlStream::open(&project, "", "").await.parts().await, &["a", "b", "c"]);
    let heartbeat = CurlStream::open(&project, "", &stream.id).await.event().await;
    assert_eq!(heartbeat["event"], "heartbeat");

    until("the change is applied", EVENTUALLY, async || {
        report(&project, &heartbeat["revision"], json!([{ "id": id, "state": "applied" }])).await;
        step(&project, id, "advance").await;
        (project.read("a").await["version"] == 2).then_some(())
    })
    .await;
    let parts = stream.parts().await;
    assert_eq!([keys(&parts, "/put"), keys(&parts, "/delete")], [["a"], ["b"]]);
    assert!(
        parts.iter().all(|part| part["candidates"] == json!([]) && part["heartbeat_ms"] == 2000),
        "guarded"
    );
}
