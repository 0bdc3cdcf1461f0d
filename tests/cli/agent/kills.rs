//! The agent is killed repeatedly while its targets change. A reader never sees an incomplete file, or a mix of files
//! from two revisions.

use super::machine::{Machine, SOON};
use guardian_client::api::{
    BindingField, Document, ExpectedVersion, TransactionBody, TransactionOperationBody,
    TransactionOperationKind,
};
use guardian_client::{Client, Method};
use serde_json::{Value, json};
use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use testkit::{until, within};
use tokio::time::sleep;

const KILLS: u64 = 8;
/// Large enough that writing a file takes several write calls.
const PADDING: usize = 300_000;

fn put(key: &str, content: &Value) -> TransactionOperationBody {
    TransactionOperationBody {
        op: TransactionOperationKind::Put,
        environment: "default".to_owned(),
        key: key.to_owned(),
        expected_version: ExpectedVersion::Any,
        expected_etag: None,
        content: Some(Document::from_value(content).expect("JSON")),
        schema: BindingField::default(),
        mode: None,
        inherit_schema: false,
    }
}

/// Reads the number in a file, and asserts that the file is complete.
fn number(path: &Path) -> Option<u64> {
    let text = fs::read_to_string(path).ok()?;
    let value: Value =
        serde_json::from_str(&text).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    assert_eq!(value["first"], value["last"], "{}", path.display());
    value["first"].as_u64()
}

/// Reads until the end of the test. Returns the number of different values.
fn read(folder: &Path, ended: &AtomicBool) -> usize {
    let mut seen = std::collections::BTreeSet::new();
    while !ended.load(Ordering::Relaxed) {
        seen.extend(number(&folder.join("large.json")));
        // Resolve the symlink once for both files. The folder that it points to is never modified.
        let Ok(tree) = fs::canonicalize(folder.join("tree")) else { continue };
        let pair = (number(&tree.join("a.json")), number(&tree.join("b.json")));
        // The agent removes old folders, so a slow reader may find no files.
        if let (Some(a), Some(b)) = pair {
            assert_eq!(a, b, "the files of a folder have one revision");
        }
    }
    seen.len()
}

/// Waits until `large.json` has this number.
async fn has(machine: &Machine, expected: u64) {
    until(&format!("large.json has {expected}"), SOON, async || {
        (number(&machine.shell.path("large.json"))? == expected).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_killed_agent_leaves_no_incomplete_file() {
    let settings =
        "[[file]]\nkey = \"large\"\npath = \"large.json\"\n[[tree]]\nprefix = \"t/\"\npath = \"tree\"\n";
    let mut machine = Machine::new(settings).await;
    let cluster = crate::dev_cluster::cluster().await;
    let client =
        Client::builder().endpoints([cluster.url(0)]).api_key(cluster.api_key()).build().expect("a client");
    let project = client.project(machine.shell.variable("GUARDIAN_PROJECT"));
    let ended = Arc::new(AtomicBool::new(false));
    let reader = {
        let folder = machine.shell.path("");
        let ended = ended.clone();
        std::thread::spawn(move || read(&folder, &ended))
    };
    let write = async |n: u64| {
        let small = json!({"first": n, "last": n});
        let large = json!({"first": n, "padding": "x".repeat(PADDING), "last": n});
        let operations = vec![put("large", &large), put("t/a", &small), put("t/b", &small)];
        let body = TransactionBody { operations, message: None };
        project.call(Method::POST, &["transactions"]).body(&body).send().await.expect("a change");
    };
    for round in 0..KILLS {
        machine.start();
        // Wait until the agent is running, so that the kill interrupts its updates and not its start.
        write(round * 10).await;
        has(&machine, round * 10).await;
        for change in 1..6 {
            write(round * 10 + change).await;
        }
        // Kill later each time, to hit every phase of an update of the files.
        sleep(Duration::from_millis(round * 7)).await;
        machine.kill();
    }
    machine.start();
    write(1000).await;
    let last = json!({"first": 1000, "last": 1000}).to_string() + "\n";
    machine.has("tree/b.json", &last).await;
    has(&machine, 1000).await;
    ended.store(true, Ordering::Relaxed);
    assert!(reader.join().expect("every file was complete") > 3, "the files changed");
    // The next change removes the temporary files that killed agents left behind.
    write(1001).await;
    let unfinished = || {
        let current = fs::read_link(machine.shell.path("tree")).expect("a link");
        let number = |name: &str| name.strip_prefix(".guardian.")?.strip_suffix(".tree")?.parse::<u64>().ok();
        let current = number(&current.to_string_lossy());
        let names = fs::read_dir(machine.shell.path("")).expect("the folder").flatten();
        let names = names.map(|entry| entry.file_name().to_string_lossy().into_owned());
        let was_in_place = |name: &str| number(name).is_some() && number(name) <= current;
        names.filter(|name| name.starts_with(".guardian") && !was_in_place(name)).collect::<Vec<_>>()
    };
    let clean = within(SOON, async || unfinished().is_empty().then_some(())).await;
    assert!(clean.is_some(), "only the present folder and earlier ones should remain: {:?}", unfinished());
}
