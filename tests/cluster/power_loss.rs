//! Simultaneous power loss of all nodes under load.

use crate::chaos::agree;
use crate::load::Load;
use std::time::Duration;
use testkit::{TestCluster, print, until};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn acknowledged_writes_survive_a_power_loss_of_all_nodes() {
    let cluster = TestCluster::start().await;
    let load = Load::start(&cluster, &["a", "b", "c", "d"], 1).await;
    for round in 1..=2 {
        let enough = load.acked() + 50;
        until("clients write", Duration::from_mins(1), async || (load.acked() >= enough).then_some(())).await;
        for at in 0..cluster.size() {
            cluster.kill(at);
        }
        print(format_args!("power loss {round}"));
        cluster.restart_together(0..cluster.size()).await;
    }
    let (ledgers, project) = load.finish().await;
    for ledger in &ledgers {
        print(ledger.summary());
        for client in cluster.clients() {
            ledger.check(&project.through(client)).await;
        }
    }
    agree(&cluster, &project).await;
}
