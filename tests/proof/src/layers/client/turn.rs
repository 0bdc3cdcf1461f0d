//! The clients act in synchronised turns. Within a turn, they change the layers of the same key.
//!
//! Random changes rarely conflict. In a *race*, two clients make changes that are valid alone and invalid together. If
//! the cluster commits the second change without considering the first, the result is an invalid document.

use super::{LayerClient, hidden};
use crate::client::Step;
use crate::layers::{KEYS, TREE};
use crate::wire::Caller;

/// Number of turns in a round. The first two are a race, the others random operations.
const TURNS: u64 = 5;
/// Number of clients in a race: one prepares the layers, two change them.
const PARTS: u64 = 3;
/// Number of rounds in a cycle. The first `RACES_PER_CYCLE` rounds begin with a race. The next round changes a layer in
/// a base environment, and the rest of the cycle is idle. So if a watcher misses that change, no later event can mask
/// the gap.
const CYCLE: u64 = 10;
const RACES_PER_CYCLE: u64 = 8;

/// A change to a key.
#[derive(Clone, Copy, Debug)]
enum LayerChange {
    /// Writes a layer without the required member.
    Drop(&'static str),
    /// Hides the config.
    Hide(&'static str),
    /// Gives `moving` this base.
    Move(&'static str),
}

/// Two changes, and the environments whose layers initially have the required member.
#[derive(Clone, Copy, Debug)]
struct Race {
    complete: [&'static str; 3],
    changes: [LayerChange; 2],
}

const RACES: [Race; 4] = [
    // `prod` gets the member from its own layer and from its base, `staging`. Each change removes one source.
    Race {
        complete: ["staging", "prod", "moving"],
        changes: [LayerChange::Drop("prod"), LayerChange::Drop("staging")],
    },
    // The same, but the second source is `common`, two levels below `prod`.
    Race {
        complete: ["common", "prod", "moving"],
        changes: [LayerChange::Drop("prod"), LayerChange::Drop("common")],
    },
    // If `staging` hides the config, `prod` has only its own layer left.
    Race {
        complete: ["common", "prod", "moving"],
        changes: [LayerChange::Drop("prod"), LayerChange::Hide("staging")],
    },
    // `moving` gets the member from its own layer and from its base, `prod`. One change removes it from the
    // layer. The other changes the base to `common`, which lacks the member.
    Race {
        complete: ["staging", "prod", "moving"],
        changes: [LayerChange::Drop("moving"), LayerChange::Move("common")],
    },
];

impl<C: Caller> LayerClient<C> {
    /// Performs the operation of a turn, if this client has one.
    pub async fn turn(&mut self, turn: u64) -> Step {
        let round = turn / TURNS;
        let turn = turn % TURNS;
        let part = (self.number + round) % PARTS;
        let key = KEYS[usize::from(round % 2 == 1)];
        if round % CYCLE >= RACES_PER_CYCLE {
            let is_first = round % CYCLE == RACES_PER_CYCLE && part == 0;
            return if is_first { self.last_change(turn, key).await } else { Step::Served };
        }
        let race = RACES[usize::try_from(round / 2).unwrap_or_default() % RACES.len()];
        match (turn, part) {
            (0, 0) => self.prepare(key, &race.complete).await,
            (0, 1) if matches!(race.changes[1], LayerChange::Move(_)) => self.move_to("prod").await,
            (1, 1) => self.make(key, race.changes[0]).await,
            (1, 2) => self.make(key, race.changes[1]).await,
            (0 | 1, _) => Step::Served,
            _ => self.step().await,
        }
    }

    /// Writes all layers of a key. The layers of the environments in `complete` have the required member.
    async fn prepare(&mut self, key: &str, complete: &[&str]) -> Step {
        let layers = TREE.map(|name| {
            let mode = if name == "common" { "replace" } else { "merge" };
            (name, self.layer_with(name, mode, complete.contains(&name)))
        });
        let request = self.put_together(key, layers.into());
        self.change(request).await
    }

    async fn make(&mut self, key: &str, change: LayerChange) -> Step {
        let (environment, layer) = match change {
            LayerChange::Drop("common") => ("common", self.layer_with("common", "replace", false)),
            LayerChange::Drop(name) => (name, self.layer_with(name, "merge", false)),
            LayerChange::Hide(name) => (name, hidden()),
            LayerChange::Move(base) => return self.move_to(base).await,
        };
        let request = self.put_layer(environment, key, layer);
        self.change(request).await
    }

    /// Changes a member that `prod` and `moving` inherit.
    async fn last_change(&mut self, turn: u64, key: &str) -> Step {
        match turn {
            0 => self.prepare(key, &["common"]).await,
            1 => {
                let layer = self.layer_with("common", "replace", true);
                let request = self.put_layer("common", key, layer);
                self.change(request).await
            }
            _ => Step::Served,
        }
    }
}
