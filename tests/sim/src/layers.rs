//! Clients and watchers of environments with bases.

use crate::client::SimCaller;
use crate::stage::Stage;
use crate::watch::watch;
use proof::{
    LayerClient, LayerHistory, LayerRead, LayerResults, Watcher, check_layer_watcher, check_layers,
    layer_scene,
};
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

/// Interval between two turns, in virtual milliseconds. All clients begin a turn at the same time, so that their
/// changes race with each other.
const TURN_MS: u128 = 100;
/// Maximum delay of a client at the beginning of a turn, in milliseconds.
const DELAY_MS: u64 = 5;
/// The watched environments, written as `environment:prefix`. The prefix is empty, so all config keys are watched.
const WATCHED: [&str; 2] = ["prod:", "moving:"];
pub const CLIENTS: usize = 3;

/// State that these clients share with the driver.
#[derive(Default)]
pub struct LayerStage {
    pub history: RefCell<Option<LayerHistory>>,
    reads: RefCell<Vec<LayerRead>>,
    faults: RefCell<Vec<String>>,
    watchers: RefCell<Vec<Rc<RefCell<Watcher>>>>,
}

impl LayerStage {
    /// Checks that every read and every watch event had the right document, according to the history of layers and
    /// bases. `records` are the audit entries of a node.
    pub fn check(&self, records: &[String]) -> Vec<String> {
        let mut history = self.history.borrow_mut();
        let Some(history) = &mut *history else { return vec!["the layers were not read".to_owned()] };
        history.complete(records);
        let mut found = self.faults.take();
        found.extend(check_layers(history, &self.reads.borrow()));
        for watcher in &*self.watchers.borrow() {
            found.extend(check_layer_watcher(&watcher.borrow(), history));
        }
        found
    }
}

/// Runs one client until the end of the run, with its watcher if it has one.
pub async fn play_layers(
    number: usize,
    stage: Rc<Stage>,
    callers: Vec<SimCaller>,
    mut random: StdRng,
) -> turmoil::Result {
    while stage.scene.borrow().is_none() {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    let own = StdRng::seed_from_u64(random.random());
    let watching = watch_layers(number, &stage, &callers, own);
    let playing = async {
        stage.busy.set(stage.busy.get() + 1);
        let own = StdRng::seed_from_u64(random.random());
        let mut client = LayerClient::new(number as u64, callers.clone(), own);
        while !stage.playing.get() && !stage.judging.get() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        while stage.playing.get() {
            let now = turmoil::elapsed().as_millis();
            let next = u64::try_from(TURN_MS - now % TURN_MS).unwrap_or_default();
            tokio::time::sleep(Duration::from_millis(next + random.random_range(0..=DELAY_MS))).await;
            let turn = u64::try_from(turmoil::elapsed().as_millis() / TURN_MS).unwrap_or_default();
            // The result can be ignored: if the request fails, the client picks a random node for its next request.
            client.turn(turn).await;
        }
        let LayerResults { reads, faults, .. } = client.finish();
        stage.layers.reads.borrow_mut().extend(reads);
        stage.layers.faults.borrow_mut().extend(faults);
        stage.busy.set(stage.busy.get() - 1);
    };
    futures::future::join(playing, watching).await;
    Ok(())
}

async fn watch_layers(number: usize, stage: &Stage, callers: &[SimCaller], mut random: StdRng) {
    let Some(prefix) = WATCHED.get(number) else { return };
    stage.watching.set(stage.watching.get() + 1);
    let watcher = Rc::new(RefCell::new(Watcher::new(number, &layer_scene(), prefix)));
    stage.layers.watchers.borrow_mut().push(watcher.clone());
    let end = || stage.truth.borrow().as_ref().map(|truth| truth.revision);
    watch(&watcher, callers, &mut random, end).await;
    stage.watching.set(stage.watching.get() - 1);
}
