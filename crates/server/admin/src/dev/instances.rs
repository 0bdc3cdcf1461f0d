//! The simulated instances of `guardian dev --demo`: the checkout service in production, made with the Rust client.
//! They run in the process of `guardian dev`, and reject a timeout that the schema allows.

use super::client::{AdminClient, ApiCall};
use super::company::PROJECT;
use super::folder::DevFolder;
use guardian_client::{Client, InstanceClient, InstanceOptions, Selection, SnapshotState};
use serde_json::Value;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

pub(super) const COUNT: u64 = 36;
const ENVIRONMENT: &str = "prod";
const KEY: &str = "checkout.service";
/// The shortest `timeout_ms` that an instance accepts. The schema allows 50.
const TIMEOUT_MS_MIN: u32 = 200;
/// Maximum wait until every node lists the instances.
const LISTED_WITHIN: Duration = Duration::from_secs(10);
const RETRY_PAUSE: Duration = Duration::from_millis(100);
/// Maximum wait for the goodbyes, which no node may be left to take.
const GOODBYE_WITHIN: Duration = Duration::from_secs(1);

/// The arguments of a command that rolls out a change which the instances reject.
pub(super) fn bad_change() -> String {
    format!(
        r#"set {KEY} --merge '{{"timeout_ms": 80}}' -p {PROJECT} -e {ENVIRONMENT} --stages 5%,25% --bake 5s --wait"#
    )
}

/// The running instances.
#[derive(Debug, Default)]
pub(super) struct DemoInstances {
    tasks: JoinSet<()>,
    stop: CancellationToken,
}

impl DemoInstances {
    /// Starts the instances, and waits a limited time until every node lists them.
    pub(super) async fn start(&mut self, folder: &DevFolder, admin: &AdminClient) -> anyhow::Result<()> {
        let urls = || folder.nodes.iter().map(|node| &node.url);
        let mut client = Client::builder().endpoints(urls()).api_key(admin.key());
        if let Some(file) = &folder.ca_file {
            client = client.ca(user_files::fs::read_pem(file)?);
        }
        let environment = client.build()?.environment(PROJECT, ENVIRONMENT);
        for (number, zone) in (1..=COUNT).zip(["a", "b", "c"].into_iter().cycle()) {
            let options = InstanceOptions::new(format!("checkout-{number:02}"))
                .label("service", "checkout")
                .label("zone", zone)
                // A killed node would fill the terminal with 36 equal notices.
                .on_notice(|_| {});
            let instance = environment.instance(options, Selection::all().prefix("checkout.")).await?;
            self.tasks.spawn(serve(instance, self.stop.clone()));
        }
        let path = format!("/projects/{PROJECT}/environments/{ENVIRONMENT}/instances?label=service=checkout");
        let (list, listed) = (ApiCall::new("GET", path, Value::Null), |list: Value| {
            list["items"].as_array().is_some_and(|items| items.len() as u64 >= COUNT)
        });
        let wait = async {
            for url in urls() {
                while !listed(admin.call(url, Some(admin.key()), &list).await?) {
                    sleep(RETRY_PAUSE).await;
                }
            }
            Ok(())
        };
        // After the deadline, the instances still appear by themselves.
        timeout(LISTED_WITHIN, wait).await.unwrap_or(Ok(()))
    }

    /// Stops the instances cleanly, so that they do not count as lost.
    pub(super) async fn stop(self) {
        self.stop.cancel();
        drop(timeout(GOODBYE_WITHIN, self.tasks.join_all()).await);
    }
}

async fn serve(mut instance: InstanceClient, stop: CancellationToken) {
    while let Some(snapshot) = stop.run_until_cancelled(instance.next()).await {
        match objection(&snapshot) {
            Some(reason) => snapshot.reject(reason),
            None => snapshot.accept(),
        }
    }
    instance.goodbye().await;
}

/// Why the service cannot run with these configs.
fn objection(configs: &SnapshotState) -> Option<String> {
    let timeout_ms = configs.get::<Value>(KEY).ok()??["timeout_ms"].as_f64()?;
    (timeout_ms < f64::from(TIMEOUT_MS_MIN))
        .then(|| format!("timeout_ms is {timeout_ms}, but a card check takes {TIMEOUT_MS_MIN} ms"))
}
