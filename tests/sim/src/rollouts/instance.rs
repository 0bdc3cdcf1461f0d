//! Simulated instances, which watch, read and report, and the readers that take no part in rollouts.

use super::board::now_ms;
use super::cases::RolloutCase;
use super::client::{FleetClient, until};
use super::scene::{BASE, Flaw, JOB, PROD, ReaderKind, ServedConfigs, SimReader, WEB, path};
use super::stream::WatchedCopy;
use futures::FutureExt as _;
use futures::future::LocalBoxFuture;
use proof::Request;
use serde_json::{Value, json};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;

/// The instances that stay for the whole run: key prefix, environment and zone.
const STEADY: [(&str, &str, &str); 7] = [
    (WEB, PROD, "a"),
    (WEB, PROD, "a"),
    (WEB, PROD, "b"),
    (WEB, PROD, "b"),
    (WEB, BASE, "a"),
    (JOB, PROD, "a"),
    (JOB, PROD, "a"),
];
/// The times below are virtual milliseconds. Reports are more frequent than the agent's, because all nodes lose their
/// memory several times in a run.
const REPORT_MS: Range<u64> = 2000..5000;
const RETRY_MS: Range<u64> = 50..300;
/// The pause between two reads of an instance, and of a plain reader.
const READ_MS: Range<u64> = 1000..5000;
const PLAIN_READ_MS: Range<u64> = 300..1700;
/// The life of an instance that comes and goes.
const VISIT_MS: Range<u64> = 3000..10_000;
/// How long an instance runs a change before it fails.
const FUSE_MS: Range<u64> = 50..1200;

/// All readers, each as a task that ends with the run.
pub(super) fn readers(operator: &FleetClient) -> Vec<LocalBoxFuture<'static, ()>> {
    let secrets = operator.board.secrets.get().expect("the project is prepared");
    let client = |secret: &str| operator.fork().with_secret(secret);
    let steady = STEADY.into_iter().enumerate().map(|(number, (prefix, environment, zone))| {
        let name = format!("{prefix}{number}");
        let reader = SimReader { name, kind: ReaderKind::Instance, environment, prefix, zone };
        let client = client(&secrets.instances);
        async move { run(&client, &enlist(&client, reader)).await }.boxed_local()
    });
    let mut tasks: Vec<_> = steady.collect();
    tasks.push(come_and_go(client(&secrets.instances)).boxed_local());
    // The name is that of an instance, which is often a member of a cohort.
    let outsider =
        |kind| SimReader { name: format!("{WEB}0"), kind, environment: PROD, prefix: WEB, zone: "a" };
    for (kind, secret) in
        [(ReaderKind::Plain, &secrets.instances), (ReaderKind::Unentitled, &secrets.readers)]
    {
        tasks.push(read_plainly(client(secret), Rc::new(outsider(kind))).boxed_local());
    }
    tasks
}

fn enlist(client: &FleetClient, reader: SimReader) -> Rc<SimReader> {
    let reader = Rc::new(reader);
    client.board.log.borrow_mut().instances.push(reader.clone());
    reader
}

/// Runs an instance, and starts it again after each crash.
async fn run(client: &FleetClient, reader: &Rc<SimReader>) {
    loop {
        let process = SimProcess::new(client, reader);
        let watcher = client.fork();
        let getter = client.fork();
        let copy = WatchedCopy::new(&watcher, reader);
        tokio::select! {
            biased;
            () = copy.follow(|revision, served| process.receive(revision, served)) => return,
            () = process.crash() => {}
            () = process.report() => {}
            () = read(&getter, reader, READ_MS) => {}
        }
    }
}

/// Runs one instance after the other, each until it says goodbye.
async fn come_and_go(client: FleetClient) {
    while !client.board.is_settled() {
        let name = format!("{JOB}{}", client.label());
        let kind = ReaderKind::Instance;
        let reader = enlist(&client, SimReader { name, kind, environment: PROD, prefix: JOB, zone: "b" });
        tokio::select! {
            biased;
            () = run(&client, &reader) => {}
            () = client.pause(VISIT_MS) => {}
        }
        client.board.log.borrow_mut().goodbyes.insert(reader.name.clone(), now_ms());
        if client.send(Request::new("DELETE", address(&reader))).await.status == 204 {
            client.board.cases.count(RolloutCase::Goodbye);
        }
    }
}

async fn read_plainly(client: FleetClient, reader: Rc<SimReader>) {
    let watcher = client.fork();
    tokio::select! {
        biased;
        () = WatchedCopy::new(&watcher, &reader).follow(|_, _| ()) => {}
        () = read(&client, &reader, PLAIN_READ_MS) => {}
    }
}

async fn read(client: &FleetClient, reader: &Rc<SimReader>, pace_ms: Range<u64>) {
    loop {
        client.pause(pace_ms.clone()).await;
        client.read(reader).await;
    }
}

fn address(reader: &SimReader) -> String {
    path(&format!("environments/{}/instances/{}", reader.environment, reader.name))
}

/// An instance from its start to its crash.
struct SimProcess<'a> {
    client: &'a FleetClient,
    reader: &'a SimReader,
    boot_id: String,
    revision: Cell<u64>,
    /// By change request.
    candidates: RefCell<BTreeMap<u64, HeldCandidate>>,
}

struct HeldCandidate {
    flaw: Option<Flaw>,
    /// When a flaw that takes time shows.
    fails_at_ms: u64,
}

impl<'a> SimProcess<'a> {
    fn new(client: &'a FleetClient, reader: &'a SimReader) -> Self {
        Self {
            client,
            reader,
            boot_id: client.label(),
            revision: Cell::new(0),
            candidates: RefCell::default(),
        }
    }

    fn receive(&self, revision: u64, served: &ServedConfigs) {
        self.revision.set(revision);
        let board = &self.client.board;
        let mut candidates = self.candidates.borrow_mut();
        candidates.retain(|number, _| served.requests.contains(number));
        for (document, number) in served.documents.values() {
            let Some(number) = number.filter(|number| !candidates.contains_key(number)) else { continue };
            let flaw = Flaw::of(document);
            candidates
                .insert(number, HeldCandidate { flaw, fails_at_ms: now_ms() + self.client.within(FUSE_MS) });
            if flaw == Some(Flaw::Erring) {
                board.metrics.raise(document["label"].as_str().unwrap_or_default());
            }
            if !matches!(flaw, Some(Flaw::Rejected | Flaw::Hanging | Flaw::Mute)) {
                board.log.borrow_mut().applied.entry((number, self.reader.name.clone())).or_insert(now_ms());
            }
        }
    }

    /// Returns when the process crashes.
    async fn crash(&self) {
        let is_fatal =
            |held: &HeldCandidate| held.flaw == Some(Flaw::Crashing) && held.fails_at_ms <= now_ms();
        until(|| self.candidates.borrow().values().any(is_fatal)).await;
    }

    /// Reports periodically, on each change of a verdict, and when the faults have ended.
    async fn report(&self) {
        let client = self.client;
        let board = &self.client.board;
        loop {
            let verdicts = self.verdicts();
            let is_settled = board.is_settled();
            let mut pause_ms = client.within(REPORT_MS);
            if let Some(verdicts) = &verdicts {
                if client.chance(25) {
                    client.roam();
                }
                let answer = client.attempt(self.request(verdicts)).await;
                let Some(answer) = answer.filter(|answer| answer.status == 204) else {
                    client.pause(RETRY_MS).await;
                    continue;
                };
                let asked_ms = answer.header("guardian-report-after-ms").and_then(|ms| ms.parse().ok());
                pause_ms = pause_ms.min(asked_ms.expect("a node says when to report again"));
                if is_settled {
                    board.heard.borrow_mut().insert(self.reader.name.clone());
                }
            }
            let due_ms = now_ms() + pause_ms;
            until(|| now_ms() >= due_ms || board.is_settled() != is_settled || self.verdicts() != verdicts)
                .await;
        }
    }

    /// The state of each candidate in a report; `None` while the instance is mute.
    fn verdicts(&self) -> Option<Vec<(u64, &'static str)>> {
        let mut verdicts = Vec::new();
        for (number, held) in &*self.candidates.borrow() {
            let state = match held.flaw {
                Some(Flaw::Mute) => return None,
                Some(Flaw::Hanging) => continue,
                Some(Flaw::Rejected) => "rejected",
                Some(Flaw::RejectedLater) if held.fails_at_ms <= now_ms() => "rejected",
                Some(Flaw::RejectedLater | Flaw::Crashing | Flaw::Erring) | None => "applied",
            };
            verdicts.push((*number, state));
        }
        Some(verdicts)
    }

    fn request(&self, verdicts: &[(u64, &str)]) -> Request {
        let changes: Vec<Value> =
            verdicts.iter().map(|(id, state)| json!({ "id": id, "state": state })).collect();
        Request::new("PUT", address(self.reader)).json(json!({
            "labels": { "zone": self.reader.zone },
            "boot_id": self.boot_id,
            "applied_revision": self.revision.get(),
            "prefixes": [self.reader.prefix],
            "changes": changes,
        }))
    }
}
