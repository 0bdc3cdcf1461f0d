//! The switch back, with a real cluster and three applications that use the Rust SDK.

use crate::changes::team::Background;
use crate::dev_cluster::cluster;
use crate::shell::Shell;
use guardian_client::Guardian;
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use testkit::{EVENTUALLY, until};

/// The rules need 25 seconds for the suspicion, and as long again for the comparison.
const VERDICT_WITHIN: Duration = Duration::from_mins(4);

/// Each instance takes 50 orders a second.
#[derive(Default)]
struct OrderService {
    /// From then on, the orders fail that meet the value 20.
    is_harmed: AtomicBool,
    /// The values that the instances have served together since then, sorted.
    served: Mutex<BTreeSet<Vec<u32>>>,
}

impl OrderService {
    async fn start(shell: &Shell) -> Arc<Self> {
        let key = shell.run_line("api-key create hosts --for-instance -o raw").ok();
        let mut instances = Vec::new();
        for _ in 0..3 {
            let builder = Guardian::builder().servers([cluster().await.url(0)]).token(&key);
            let builder = builder.project(shell.variable("GUARDIAN_PROJECT")).cache_dir(shell.path("cache"));
            let guardian = builder.service("orders").key("db").open().await.expect("a client");
            instances.push((guardian.bind::<u32>("db").await.expect("a config"), guardian));
        }

        let service = Arc::new(Self::default());
        let running = service.clone();
        tokio::spawn(async move {
            loop {
                let is_harmed = running.is_harmed.load(Ordering::Relaxed);
                let mut values: Vec<_> = instances.iter().map(|(db, _)| *db.get()).collect();
                for ((_, guardian), value) in instances.iter().zip(&values) {
                    guardian.observe("orders", !(is_harmed && *value == 20));
                }
                if is_harmed {
                    values.sort_unstable();
                    running.served.lock().expect("no panic").insert(values);
                }
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        });
        service
    }

    async fn has_served(&self, values: [u32; 3]) {
        until(&format!("the instances serve {values:?}"), VERDICT_WITHIN, async || {
            self.served.lock().expect("no panic").contains(values.as_slice()).then_some(())
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_guard_undoes_a_change_once_an_instance_does_better_without_it() {
    let shell = Shell::new().await;
    shell.run_line("set db 10").ok();
    let service = OrderService::start(&shell).await;
    until("the instances are listed", EVENTUALLY, async || {
        let listed = shell.run_line("instance list --state current -o name").ok();
        (listed.lines().count() == 3).then_some(())
    })
    .await;

    let mut set = Background::start(&shell, "set db 20 --stages 100% --bake 0 --guard 10m --wait");
    set.prints("guard: ").await;
    service.is_harmed.store(true, Ordering::Relaxed);
    service.has_served([10, 20, 20]).await;
    service.has_served([10, 10, 10]).await;

    let message = set.end().await.fails(13);
    assert!(message.contains(" events with the change, and 0 of "), "{message}");
    assert!(shell.run_line("rollout show 1").ok().contains("Switch back of orders in default: 1 instance "));
    assert_eq!(shell.run_line("get db").ok(), "10");
}
