//! Tests of the agent in simulated time: a day of faults, and the timing of reloads.

use super::super::settings::{ReloadSettings, TargetSettings};
use super::super::target::Kind;
use super::*;
use crate::board::TargetState;
use crate::processes::CommandLine;
use crate::test_configs::config;
use futures_util::future::BoxFuture;
use futures_util::{FutureExt as _, StreamExt as _, stream};
use guardian_client::{ConfigDeletion, ConfigOrigin, Error, WatchUpdate};
use guardian_toolkit::follow::Events;
use parking_lot::Mutex;
use rustix::process::{Pid, Signal};
use std::collections::VecDeque;
use std::fs;
use std::future::ready;
use std::io;
use std::path::{Path, PathBuf};
use std::result::Result;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

/// Interval at which an idle server confirms the state.
const HEARTBEAT: Duration = Duration::from_secs(30);
/// The time within which the agent recovers from any fault.
const RECOVERY: Duration = Duration::from_mins(2);
const HOUR: Duration = Duration::from_hours(1);
/// The files of [`Application`].
const FILES: [&str; 2] = ["unchecked.json", "checked.json"];

/// A fault that lasts half an hour.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Fault {
    Unreachable,
    KeyRevoked,
    /// Checks and reloads fail.
    CommandsFail,
    /// Every config was deleted.
    Emptied,
    /// A new cluster without configs responds at the same address.
    OtherCluster,
}

impl Fault {
    /// All cases: first no fault, then each fault.
    const ALL: [Option<Self>; 6] = [
        None,
        Some(Self::Unreachable),
        Some(Self::KeyRevoked),
        Some(Self::CommandsFail),
        Some(Self::Emptied),
        Some(Self::OtherCluster),
    ];

    /// The state of the target during the fault.
    fn state(self) -> TargetState {
        match self {
            Self::Unreachable | Self::KeyRevoked => TargetState::Applied,
            Self::CommandsFail => TargetState::Rejected,
            Self::Emptied | Self::OtherCluster => TargetState::Pending,
        }
    }
}

/// A cluster with the config `web`, whose document is its revision.
#[derive(Clone, Debug)]
struct Cluster {
    revision: u64,
    fault: Option<Fault>,
}

struct Network {
    cluster: watch::Receiver<Cluster>,
    /// The number of watches that were opened.
    opened: Arc<AtomicU64>,
}

impl Cluster {
    /// The watch events that describe the current state.
    fn events(&self) -> Result<VecDeque<WatchUpdate>, Error> {
        let synced = |cluster_id: &str, revision| {
            let origin =
                Arc::new(ConfigOrigin { cluster_id: cluster_id.to_owned(), environment_revision: 1 });
            WatchUpdate::Synced { revision, origin }
        };
        let deleted = |by: Option<&str>| {
            let key = "web".to_owned();
            let deleted_by = by.map(str::to_owned);
            WatchUpdate::Deleted(ConfigDeletion {
                key,
                revision: self.revision,
                deleted_by,
                deleted_at: None,
            })
        };

        let events = match self.fault {
            Some(Fault::Unreachable) => {
                let source = io::Error::other("connection refused").into();
                let endpoints = "a".to_owned();
                let request_id = "1".to_owned();
                return Err(Error::Unavailable { endpoints, request_id, source });
            }
            Some(Fault::KeyRevoked) => return Err(Error::SignedOut),
            Some(Fault::Emptied) => [deleted(Some("ed")), synced("old", self.revision)],
            Some(Fault::OtherCluster) => [deleted(None), synced("new", 1)],
            None | Some(Fault::CommandsFail) => {
                [WatchUpdate::Put(Box::new(config("web", self.revision))), synced("old", self.revision)]
            }
        };
        Ok(events.into())
    }
}

struct FakeWatch(stream::BoxStream<'static, Result<WatchUpdate, Error>>);

impl stream::Stream for FakeWatch {
    type Item = Result<WatchUpdate, Error>;

    fn poll_next(
        mut self: std::pin::Pin<&mut Self>,
        cx: &mut std::task::Context<'_>,
    ) -> std::task::Poll<Option<Self::Item>> {
        self.0.poll_next_unpin(cx)
    }
}

impl guardian_client::follow::UpdateStream for FakeWatch {
    fn idle_time(&self) -> Option<Duration> {
        None
    }

    fn is_connected(&self) -> bool {
        true
    }
}

impl Upstream for Network {
    fn watch(&self) -> BoxFuture<'_, Result<Events, Error>> {
        self.opened.fetch_add(1, Ordering::Relaxed);
        let mut cluster = self.cluster.clone();
        async move {
            let first = cluster.borrow_and_update().events()?;
            let next = async |(mut cluster, mut ready): (watch::Receiver<Cluster>, VecDeque<WatchUpdate>)| {
                while ready.is_empty() {
                    // Without a change, the server confirms the same state.
                    let changed = timeout(HEARTBEAT, cluster.changed()).await;
                    let now = cluster.borrow_and_update().events();
                    match now {
                        Ok(events) => ready = events,
                        Err(error) => return Some((Err(error), (cluster, ready))),
                    }
                    // A heartbeat has no document.
                    ready.drain(..usize::from(changed.is_err()));
                }
                ready.pop_front().map(|event| (Ok(event), (cluster, ready)))
            };
            Ok(Box::new(FakeWatch(stream::unfold((cluster, first), next).boxed())) as Events)
        }
        .boxed()
    }
}

/// Counts commands. The test decides whether they succeed.
#[derive(Debug, Default)]
struct Commands {
    checks: AtomicU64,
    reloads: AtomicU64,
    fail: AtomicBool,
}

impl Processes for Commands {
    fn run(&self, command: CommandLine) -> BoxFuture<'static, Result<(), String>> {
        let count = if command.words[0] == "check" { &self.checks } else { &self.reloads };
        count.fetch_add(1, Ordering::Relaxed);
        let failed = self.fail.load(Ordering::Relaxed);
        async move { if failed { Err("it failed".to_owned()) } else { Ok(()) } }.boxed()
    }

    fn signal(&self, _: Pid, _: Signal) -> io::Result<()> {
        Ok(())
    }
}

/// A file with the config `web`. All such files have the same reload.
fn target(folder: &Path, path: &str, check: &[&str]) -> Arc<AgentTarget> {
    target_with(folder, path, check, None)
}

fn target_with(folder: &Path, path: &str, check: &[&str], all_or_nothing: Option<bool>) -> Arc<AgentTarget> {
    let command = vec!["reload".to_owned()];
    let reload = ReloadSettings {
        signal: None,
        pid_file: None,
        command,
        confirms: false,
        timeout_ms: None,
        debounce_ms: None,
        all_or_nothing,
    };
    let settings = TargetSettings {
        path: PathBuf::from(path),
        key: Some("web".to_owned()),
        check: check.iter().map(ToString::to_string).collect(),
        reload: Some(reload),
        ..TargetSettings::default()
    };
    Arc::new(AgentTarget::new(Kind::File, settings, folder).expect("valid settings"))
}

fn plan(folder: &Path) -> AgentPlan {
    let project = "p".to_owned();
    let environment = "e".to_owned();
    let targets = vec![target(folder, "web.json", &["check", "{path}"])];
    AgentPlan {
        project,
        environment,
        targets,
        config_maps: Vec::new(),
        served: Vec::new(),
        allow_empty: false,
        max_stale: None,
        secrets: SecretHandling::Delivered,
        accept_step: String::new(),
        instance: None,
    }
}

#[tokio::test(start_paused = true)]
async fn a_day_of_faults_ends_with_the_newest_state() {
    let home = tempfile::tempdir().expect("a folder");
    let folder = Arc::new(StateFolder::open(&home.path().join("state")).expect("it is new"));
    let (cluster, seen) = watch::channel(Cluster { revision: 1, fault: None });
    let commands = Arc::new(Commands::default());
    let opened = Arc::new(AtomicU64::new(0));
    let processes: Arc<dyn Processes> = commands.clone();
    let start = || {
        let upstream = |_: &str, _| Ok(Network { cluster: seen.clone(), opened: opened.clone() });
        RunningAgent::start(&plan(home.path()), &folder, &processes, upstream).expect("it starts")
    };
    let mut core = start();
    let state = |core: &RunningAgent| core.board.subscribe().borrow()[0].status.state;
    let file = home.path().join("web.json");
    let text = || fs::read_to_string(&file).unwrap_or_default();
    let newest = || format!("{}\n", cluster.borrow().revision);

    for hour in 0..24 {
        let before = text();
        let fault = Fault::ALL[hour % Fault::ALL.len()];
        commands.fail.store(fault == Some(Fault::CommandsFail), Ordering::Relaxed);
        cluster.send_modify(|cluster| *cluster = Cluster { revision: cluster.revision + 1, fault });
        sleep(HOUR / 2).await;
        if fault == Some(Fault::Unreachable) {
            // Simulate a reboot that loses the target file, as on a tmpfs.
            core.close().await;
            fs::remove_file(&file).expect("the file exists");
            core = start();
            sleep(RECOVERY).await;
        }
        let expected = fault.map_or_else(newest, |_| before);
        let expected_state = fault.map_or(TargetState::Applied, Fault::state);
        assert_eq!((text(), state(&core)), (expected, expected_state), "hour {hour}: {fault:?}");

        commands.fail.store(false, Ordering::Relaxed);
        cluster.send_modify(|cluster| cluster.fault = None);
        // A failed check is repeated after at most 5 minutes.
        sleep(if fault == Some(Fault::CommandsFail) { RECOVERY * 3 } else { RECOVERY }).await;
        assert_eq!((text(), state(&core)), (newest(), TargetState::Applied), "after hour {hour}: {fault:?}");
    }

    // The agent waits before each retry, so the numbers of watches, checks and reloads stay small.
    let counts = [&*opened, &commands.checks, &commands.reloads].map(|count| count.load(Ordering::Relaxed));
    assert!(counts[0] < 24 * 40 && counts[1] < 24 * 10 && counts[2] < 24 * 2, "{counts:?}");
    core.close().await;
}

#[tokio::test(start_paused = true)]
async fn content_that_fails_in_place_is_seldom_tried_again() {
    let home = tempfile::tempdir().expect("a folder");
    let folder = Arc::new(StateFolder::open(&home.path().join("state")).expect("it is new"));
    let (cluster, seen) = watch::channel(Cluster { revision: 1, fault: None });
    let commands = Arc::new(Commands::default());
    let processes: Arc<dyn Processes> = commands.clone();
    let plan = AgentPlan { targets: vec![target(home.path(), "web.json", &["check"])], ..plan(home.path()) };
    let upstream = |_: &str, _| Ok(Network { cluster: seen.clone(), opened: Arc::default() });
    let core = RunningAgent::start(&plan, &folder, &processes, upstream).expect("it starts");
    let after = async |time: Duration| {
        sleep(time).await;
        let text = fs::read_to_string(home.path().join("web.json")).expect("the file exists");
        (text.trim().to_owned(), commands.checks.swap(0, Ordering::Relaxed))
    };
    assert_eq!(after(RECOVERY).await, ("1".to_owned(), 1));

    commands.fail.store(true, Ordering::Relaxed);
    cluster.send_modify(|cluster| cluster.revision = 2);
    assert_eq!(after(RECOVERY).await, ("1".to_owned(), 1));
    cluster.send_modify(|cluster| cluster.revision = 3);
    assert_eq!(after(RECOVERY).await, ("1".to_owned(), 1), "another change is tried at once");
    core.refresh();
    assert_eq!(after(RECOVERY).await, ("1".to_owned(), 1), "so is the same one on HUP");

    commands.fail.store(false, Ordering::Relaxed);
    assert_eq!(after(RECOVERY * 4).await, ("3".to_owned(), 1));
    core.close().await;
}

/// A check that refuses the document 2, and a pair of files that differ. Reloads record both files.
struct PairedFiles {
    folder: PathBuf,
    loaded: Mutex<Vec<String>>,
}

impl Processes for PairedFiles {
    fn run(&self, command: CommandLine) -> BoxFuture<'static, Result<(), String>> {
        let read = |path: &Path| fs::read_to_string(path).unwrap_or_default();
        let [first, second] = FILES.map(|name| read(&self.folder.join(name)));
        if command.words[0] != "check" {
            self.loaded.lock().push(format!("{} {}", first.trim(), second.trim()));
            return ready(Ok(())).boxed();
        }
        let new = command.words.get(1).map_or(second, |path| read(Path::new(path)));
        ready(if new == first && new != "2\n" { Ok(()) } else { Err("refused".to_owned()) }).boxed()
    }

    fn signal(&self, _: Pid, _: Signal) -> io::Result<()> {
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn files_with_one_reload_are_checked_and_changed_together() {
    for check in [&["check"][..], &["check", "{path}"]] {
        let home = tempfile::tempdir().expect("a folder");
        let folder = Arc::new(StateFolder::open(&home.path().join("state")).expect("it is new"));
        let (cluster, seen) = watch::channel(Cluster { revision: 1, fault: None });
        let application = Arc::new(PairedFiles { folder: home.path().to_owned(), loaded: Mutex::default() });
        let processes: Arc<dyn Processes> = application.clone();
        let targets = vec![target(home.path(), FILES[0], &[]), target(home.path(), FILES[1], check)];
        let upstream = |_: &str, _| Ok(Network { cluster: seen.clone(), opened: Arc::default() });
        let plan = AgentPlan { targets, ..plan(home.path()) };
        let core = RunningAgent::start(&plan, &folder, &processes, upstream).expect("it starts");

        for (revision, expected) in [(1, "1\n"), (2, "1\n"), (3, "3\n")] {
            cluster.send_modify(|cluster| cluster.revision = revision);
            sleep(Duration::from_secs(10)).await;
            let texts = FILES.map(|name| fs::read_to_string(home.path().join(name)).unwrap_or_default());
            assert_eq!(texts, [expected; 2], "{check:?} at revision {revision}");
        }
        core.close().await;
        assert_eq!(*application.loaded.lock(), ["1 1", "3 3"], "{check:?}");
    }
}

/// Checks that take 3 s, and reloads that record the two files of the application.
struct Application {
    folder: PathBuf,
    reloads_fail: bool,
    loaded: Mutex<Vec<[String; 2]>>,
}

impl Processes for Application {
    fn run(&self, command: CommandLine) -> BoxFuture<'static, Result<(), String>> {
        if command.words[0] == "check" {
            return sleep(Duration::from_secs(3)).map(Ok).boxed();
        }
        let files = FILES.map(|name| fs::read_to_string(self.folder.join(name)).unwrap_or_default());
        self.loaded.lock().push(files);
        ready(if self.reloads_fail { Err("it failed".to_owned()) } else { Ok(()) }).boxed()
    }

    fn signal(&self, _: Pid, _: Signal) -> io::Result<()> {
        Ok(())
    }
}

/// A network in which opening a watch takes a second.
struct SlowNetwork(Network);

impl Upstream for SlowNetwork {
    fn watch(&self) -> BoxFuture<'_, Result<Events, Error>> {
        sleep(Duration::from_secs(1)).then(|()| self.0.watch()).boxed()
    }
}

#[tokio::test(start_paused = true)]
async fn a_revision_that_arrives_between_reloads_is_reloaded_as_a_whole() {
    for (reloads_fail, restarts) in [(false, false), (true, false), (false, true)] {
        let home = tempfile::tempdir().expect("a folder");
        let folder = Arc::new(StateFolder::open(&home.path().join("state")).expect("it is new"));
        let (cluster, seen) = watch::channel(Cluster { revision: 1, fault: None });
        let application =
            Arc::new(Application { folder: home.path().to_owned(), reloads_fail, loaded: Mutex::default() });
        let processes: Arc<dyn Processes> = application.clone();
        let start = || {
            let independent = |name, check: &[&str]| target_with(home.path(), name, check, Some(false));
            let targets = vec![independent(FILES[0], &[]), independent(FILES[1], &["check", "{path}"])];
            let upstream =
                |_: &str, _| Ok(SlowNetwork(Network { cluster: seen.clone(), opened: Arc::default() }));
            RunningAgent::start(&AgentPlan { targets, ..plan(home.path()) }, &folder, &processes, upstream)
                .expect("it starts")
        };

        let mut core = start();
        // The first reload is at 4 s. The next revision arrives during the debounce, or before the retry.
        sleep(Duration::from_millis(4100)).await;
        cluster.send_modify(|cluster| cluster.revision = 2);
        if restarts {
            // One file is replaced, and the check of the other is running.
            sleep(Duration::from_secs(1)).await;
            core.close().await;
            core = start();
        }
        sleep(RECOVERY).await;
        core.close().await;

        let mut loaded = application.loaded.lock().clone();
        loaded.dedup();
        assert_eq!(
            loaded,
            [["1\n", "1\n"], ["2\n", "2\n"]],
            "reloads fail: {reloads_fail}, restart: {restarts}"
        );
    }
}
