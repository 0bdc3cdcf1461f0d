//! `guardian restart-members`: restarts the outdated pods of a cluster on Kubernetes, one at a time.
//!
//! Before version 1.37, Kubernetes may stop two pods at once during an update. The chart therefore uses the strategy
//! `OnDelete` on these versions, and runs this command after an upgrade.

use crate::terminal;
use adapter_kubernetes::{PodRestarts, ServiceAccount};
use clap::Args;
use std::time::Duration;

/// `guardian restart-members`.
#[derive(Args, Debug)]
pub struct RestartMembersArgs {
    /// Name of the `StatefulSet`.
    #[arg(long, value_name = "NAME")]
    name: String,
    /// Time limit in seconds for one pod to stop and become ready again.
    #[arg(long, value_name = "SECONDS", default_value_t = 600, value_parser = guardian_toolkit::given_time::seconds::<u64>)]
    timeout: u64,
}

/// Runs the command in a pod.
///
/// # Errors
///
/// If the Kubernetes API refuses a request, or a pod does not become ready in time. The remaining pods are then not
/// restarted.
pub fn run(args: &RestartMembersArgs) -> anyhow::Result<()> {
    let rollout = PodRestarts {
        account: ServiceAccount::of_pod()?,
        name: &args.name,
        timeout: Duration::from_secs(args.timeout),
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let restarted =
        runtime.block_on(rollout.run(|pod| terminal::print(format_args!("{pod} is updated."))))?;
    terminal::print(format_args!("Restarted {restarted} pods."));
    Ok(())
}
