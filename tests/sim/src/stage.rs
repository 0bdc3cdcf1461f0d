//! The clients and watchers of a run.

use crate::client::SimCaller;
use crate::layers::LayerStage;
use crate::watch::watch;
use proof::{Client, Focus, Recorder, Scene, Step, Truth, Watcher};
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

/// Pause between two requests of a client, in milliseconds, and the pause after a request that was not
/// served.
const PACE_MS: std::ops::Range<u64> = 1..20;
const RETRY_PAUSE_MS: std::ops::Range<u64> = 40..250;
/// Pause between two requests of a client that starts its operations at random times, in milliseconds.
const SCATTERED_MS: std::ops::Range<u64> = 1..300;
/// The prefixes that the watchers watch: the first environment, the contended keys, the other environment.
pub const WATCHED: [&str; 3] = ["", "hot.", "other:"];

/// The numbers of the clients that only take part in races of reads: two of them read, one writes. These races need
/// their own clients: when a race begins, the other clients are often still waiting for a node that is down.
pub const READ_RACERS: [usize; 3] = [7, 8, 9];
/// Interval at which these clients look for a race.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);

/// State that the simulated clients share with the driver.
#[derive(Default)]
pub struct Stage {
    pub scene: RefCell<Option<Scene>>,
    /// Clients continue while this is set.
    pub playing: Cell<bool>,
    /// Number of clients with a pending request.
    pub busy: Cell<usize>,
    pub judging: Cell<bool>,
    pub watchers: RefCell<Vec<Rc<RefCell<Watcher>>>>,
    /// Number of watchers that have not received everything yet.
    pub watching: Cell<usize>,
    pub truth: RefCell<Option<Truth>>,
    pub layers: LayerStage,
    pub large: crate::large::LargeStage,
    pub purges: crate::purges::PurgeLog,
    pub queue: crate::queue::QueueLog,
    pub stale_members: crate::stale_members::StaleMembersDrill,
    pub secrets: RefCell<crate::secrets::SecretLog>,
    pub reviews: Rc<crate::reviews::ReviewStage>,
    pub why_not: RefCell<String>,
}

/// Prepares the test project. At the end of the run, reads the truth: the history that the cluster reports.
pub async fn stage_hand(
    stage: Rc<Stage>,
    callers: Vec<SimCaller>,
    retention: Option<u64>,
) -> turmoil::Result {
    let plan = proof::Plan { retention, ..proof::Plan::default() };
    loop {
        for caller in &callers {
            let prepared = match proof::prepare_layers(caller).await {
                Ok(()) => proof::prepare(caller, &plan).await,
                Err(why) => Err(why),
            };
            match prepared {
                Ok(scene) => {
                    *stage.scene.borrow_mut() = Some(scene);
                    break;
                }
                Err(why) => *stage.why_not.borrow_mut() = why,
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        if stage.scene.borrow().is_some() {
            break;
        }
    }
    let scene = stage.scene.borrow().clone().ok_or("the scene is missing")?;
    while !stage.judging.get() {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    for caller in callers.iter().cycle() {
        let found = match proof::is_pruned(caller, &scene).await {
            Ok(true) => proof::truth(caller, &scene).await,
            Ok(false) => Err("the history was not pruned completely yet".to_owned()),
            Err(why) => Err(why),
        };
        let found = match found {
            Ok(truth) => proof::layer_history(caller, truth.revision).await.map(|layers| (truth, layers)),
            Err(why) => Err(why),
        };
        match found {
            Ok((truth, layers)) => {
                *stage.layers.history.borrow_mut() = Some(layers);
                *stage.truth.borrow_mut() = Some(truth);
                return Ok(());
            }
            // The machine is not running, so the next one is tried.
            Err(why) if why.contains("never sent") => {}
            Err(why) => *stage.why_not.borrow_mut() = why,
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    Ok(())
}

/// Runs one client. It starts once the test project is prepared, and stops at the end of the run.
pub async fn play(
    number: usize,
    stage: Rc<Stage>,
    recorder: Recorder,
    callers: Vec<SimCaller>,
    mut random: StdRng,
) -> turmoil::Result {
    let scene = loop {
        if let Some(scene) = stage.scene.borrow().clone() {
            break scene;
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    };
    stage.busy.set(stage.busy.get() + 1);
    let own = StdRng::seed_from_u64(random.random());
    let mut client = Client::new(number, callers, scene, recorder.clone(), own);
    while !stage.playing.get() && !stage.judging.get() {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    while stage.playing.get() {
        if READ_RACERS.contains(&number) && !matches!(recorder.focus(), Some(Focus::Reads { .. })) {
            tokio::time::sleep(CHECK_INTERVAL).await;
            continue;
        }
        let step = client.step().await;
        let scatters = recorder.focus().is_some_and(|focus| focus.scatters(number));
        let pause = match step {
            Step::Served if scatters => SCATTERED_MS,
            Step::Served => PACE_MS,
            Step::Unserved => RETRY_PAUSE_MS,
        };
        tokio::time::sleep(Duration::from_millis(random.random_range(pause))).await;
    }
    stage.busy.set(stage.busy.get() - 1);
    Ok(())
}

/// Runs the watcher with this number.
pub async fn watch_all(
    number: usize,
    stage: Rc<Stage>,
    callers: Vec<SimCaller>,
    mut random: StdRng,
) -> turmoil::Result {
    stage.watching.set(stage.watching.get() + 1);
    let scene = loop {
        if let Some(scene) = stage.scene.borrow().clone() {
            break scene;
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    };
    let watcher = Rc::new(RefCell::new(Watcher::new(number, &scene, WATCHED[number])));
    stage.watchers.borrow_mut().push(watcher.clone());
    let end = || stage.truth.borrow().as_ref().map(|truth| truth.revision);
    watch(&watcher, &callers, &mut random, end).await;
    stage.watching.set(stage.watching.get() - 1);
    Ok(())
}
