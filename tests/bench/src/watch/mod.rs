//! The time until a change reaches the watchers, and what a watcher costs.
//!
//! Each watcher has its own connection. One writer changes one key at the leader, and waits until all watchers have
//! the event. A latency is the time from before the write is sent until a watcher has read the event.

mod audience;
mod etcd;
mod guardian;
mod listener;
mod turn;
mod value;
mod watchable;

use std::time::Duration;

use anyhow::{Context, Result};

use crate::contender::Contender;
use crate::cpu;
use crate::report::{WatchCell, WatchRow};
use crate::settings::Settings;
use crate::turns::order;
pub use etcd::{EtcdWatch, KeyRange};
pub use listener::listen;
pub use watchable::Watchable;

/// Measures the systems in turns, and prints the results for each number of watchers.
pub async fn compare(settings: &Settings, systems: &[Contender]) -> Result<Vec<WatchRow>> {
    WatchRow::print_legend(settings);
    // Nodes keep the memory of closed watches. So growth counts from here, and the sizes ascend.
    let base_kb = systems.iter().map(|system| cpu::resident_kb(system.pids())).collect::<Result<Vec<_>>>()?;
    let mut sizes = settings.watchers.clone();
    sizes.sort_unstable();
    let mut rows = Vec::new();
    for &watchers in &sizes {
        let cell =
            |(system, &base_kb): (&Contender, _)| WatchCell { name: system.name, base_kb, turns: Vec::new() };
        let mut cells: Vec<_> = systems.iter().zip(&base_kb).map(cell).collect();
        for (number, at) in order(systems.len(), settings.rounds).enumerate() {
            let is_last_round = number / systems.len() + 1 == settings.rounds;
            let idle = Duration::from_secs(if is_last_round { settings.watch_idle } else { 0 });
            let turn = turn::turn(&systems[at], settings, watchers, idle).await;
            cells[at].turns.push(turn.context(systems[at].name)?);
        }
        let row = WatchRow::new(watchers, &cells)?;
        row.print();
        rows.push(row);
    }
    Ok(rows)
}
