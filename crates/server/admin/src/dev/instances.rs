//! The simulated instances of `guardian dev --demo`: two services in production that read the same config. They run
//! in the process of `guardian dev`.

use super::client::{AdminClient, ApiCall};
use super::company::{PRODUCTION, PROJECT};
use super::folder::DevFolder;
use super::process::{DemoProcess, DemoService, KEY, LIFETIME};
use guardian_client::Client;
use serde_json::Value;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

const CHECKOUT: DemoService = DemoService { name: "checkout", instances: 24, checks_cards: true };
const CART: DemoService = DemoService { name: "cart", instances: 12, checks_cards: false };
pub(super) const COUNT: u32 = CHECKOUT.instances + CART.instances;
/// Maximum wait until every node lists the instances.
const LISTED_WITHIN: Duration = Duration::from_secs(10);
/// Time limit of a call with all its attempts, which leaves room for an overloaded machine.
const CALL_TIMEOUT: Duration = Duration::from_mins(3);
const RETRY_PAUSE: Duration = Duration::from_millis(100);
/// Maximum wait for the goodbyes, which no node may be left to take.
const GOODBYE_WITHIN: Duration = Duration::from_secs(1);

/// A patch that only raises an error rate.
pub(super) const BAD_PATCH: &str = r#"{"timeout_ms": 400}"#;
/// A patch that only makes checkouts slow.
pub(super) const SLOW_PATCH: &str = r#"{"log_level": "debug"}"#;

/// The arguments of a command that rolls a patch out to the instances.
pub(super) fn staged_change(patch: &str, is_protected: bool) -> String {
    let stages = if is_protected { "" } else { " --stages 5%,25% --bake 1m --wait" };
    format!("set {KEY} --merge '{patch}' -p {PROJECT} -e {PRODUCTION}{stages}")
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
        let mut client = Client::builder().endpoints(urls()).api_key(admin.key()).timeout(CALL_TIMEOUT);
        if let Some(file) = &folder.ca_file {
            client = client.ca(user_files::fs::read_pem(file)?);
        }
        let environment = client.build()?.environment(PROJECT, PRODUCTION);
        for service in [CHECKOUT, CART] {
            for number in 1..=service.instances {
                let process = DemoProcess::start(environment.clone(), service, number).await?;
                self.tasks.spawn(process.run(LIFETIME * number / service.instances, self.stop.clone()));
            }
        }
        let path = format!("/projects/{PROJECT}/environments/{PRODUCTION}/instances");
        let list = ApiCall::new("GET", path, Value::Null);
        let listed =
            |list: Value| list["items"].as_array().is_some_and(|items| items.len() >= COUNT as usize);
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
