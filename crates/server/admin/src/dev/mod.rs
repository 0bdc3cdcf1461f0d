//! `guardian dev`: a local cluster of real processes, for experiments.

mod args;
mod banner;
mod client;
mod company;
mod demo;
mod dev_file;
mod folder;
mod instances;
mod nodes;
mod ports;
mod process;
mod retry;
mod tls;

use crate::signals::StopSignals;
use crate::terminal;
use anyhow::Context as _;
use banner::DemoState;
use client::{AdminClient, ApiCall};
use demo::PROJECT;
use folder::{ADMIN_KEY_FILE, DevFolder};
use instances::DemoInstances;
use nodes::{NodeProcesses, Pids};
use serde_json::json;
use std::time::Duration;

pub use args::DevArgs;

/// Timeout of the start of the cluster. It leaves room for an overloaded machine.
const READY_TIMEOUT: Duration = Duration::from_mins(10);

/// The file in the cluster's folder that holds the client context (servers, project and credential).
const CONTEXT_FILE: &str = "config.toml";

/// Runs until a stop signal arrives. The runtime is single-threaded, so that the main thread starts the nodes. This
/// matters because a node receives SIGTERM when the thread that started it ends.
pub fn run(args: &DevArgs) -> anyhow::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .context("cannot start a thread")?;
    runtime.block_on(run_cluster(args))
}

async fn run_cluster(args: &DevArgs) -> anyhow::Result<()> {
    if let Some(pid) = args.die_with_parent {
        operating_system::parent::terminate_with_parent(pid).context("cannot watch the parent process")?;
    }
    let mut signals = StopSignals::listen().context("cannot install signal handlers")?;
    let folder = DevFolder::open(args)?;
    let mut nodes = NodeProcesses::start(&folder)?;
    let pids = nodes.pids().clone();
    let mut instances = DemoInstances::default();
    let started = tokio::select! {
        started = tokio::time::timeout(READY_TIMEOUT, Box::pin(make_ready(args, &folder, &pids, &mut instances))) => {
            started.unwrap_or_else(|_| Err(anyhow::anyhow!("the cluster was not ready within {READY_TIMEOUT:?}")))
        }
        ended = nodes.next_exit() => Err(anyhow::anyhow!("{ended}\n{}", folder.last_lines(&ended.name))),
        () = signals.next() => {
            nodes.stop().await;
            return Ok(());
        }
    };
    match started {
        Ok(text) => terminal::print(text),
        Err(error) => {
            nodes.stop().await;
            return Err(error.context(format!("the logs are in {}/node*/log.txt", folder.dir.display())));
        }
    }
    loop {
        tokio::select! {
            ended = nodes.next_exit() => {
                terminal::print(format_args!(
                    "{ended}. Last lines of its log:\n{}\nIt is not restarted automatically. To restart it, run in another terminal:\n  {}",
                    folder.last_lines(&ended.name),
                    folder.command(&ended.name)
                ));
            }
            () = signals.next() => break,
        }
    }
    terminal::print("Stopping all nodes…");
    let removed = dev_file::remove(&folder.dir);
    instances.stop().await;
    nodes.stop().await;
    removed?;
    terminal::print(format_args!(
        "Stopped. The data stays in {dir}. To continue, run: guardian dev --data-dir {dir}",
        dir = folder.dir.display()
    ));
    Ok(())
}

/// Stores the context `dev`, which client commands use to find the cluster.
fn store_context(folder: &DevFolder) -> anyhow::Result<()> {
    let context = guardian_toolkit::context::Context {
        servers: folder.nodes.iter().map(|node| node.url.clone()).collect(),
        project: Some(PROJECT.to_owned()),
        api_key_file: Some(ADMIN_KEY_FILE.into()),
        ca_file: folder.ca_file.clone(),
        ..guardian_toolkit::context::Context::default()
    };
    guardian_toolkit::context::store_context(&folder.dir.join(CONTEXT_FILE), "dev", context)
        .context("the context cannot be stored")
}

/// Waits for every node, creates the first project, and writes the context and `dev.json`. Returns the banner.
async fn make_ready(
    args: &DevArgs,
    folder: &DevFolder,
    pids: &Pids,
    instances: &mut DemoInstances,
) -> anyhow::Result<String> {
    let client = AdminClient::new(&folder.admin_key, folder.ca_file.as_deref())?;
    for node in &folder.nodes {
        client.wait_until_ready(&node.url).await?;
    }
    let url = &folder.nodes[0].url;
    // The context is stored only after a complete set-up.
    if !folder.dir.join(CONTEXT_FILE).exists() {
        client.ensure(url, &ApiCall::new("POST", "/projects", json!({ "name": PROJECT }))).await?;
        if let Some(admin) = &folder.admin {
            client.ensure_admin(url, admin).await?;
        }
    }
    let mut shown = DemoState::Absent;
    if args.demo {
        let admin =
            folder.admin.as_ref().context("--demo needs a cluster with users: use another --data-dir")?;
        company::create(&client, url, &admin.password, !args.unprotected)
            .await
            .context("cannot create the demo")?;
        let is_protected = company::is_protected(&client, url).await;
        // The user may have deleted their environment in an earlier run.
        shown = instances
            .start(folder, &client)
            .await
            .map_or_else(DemoState::WithoutInstances, |()| DemoState::Running { is_protected });
    }
    let leader = client.leader_id(url).await?;
    store_context(folder)?;
    let console = console_link(folder, &client, leader.as_deref()).await;
    let banner = banner::text(folder, pids, leader.as_deref(), console.as_deref(), &shown)?;
    // This must be the last step: programs use the cluster and its files as soon as `dev.json` exists.
    dev_file::write(folder, pids, console.as_deref())?;
    Ok(banner)
}

/// The address of the console on a follower, which stays up if the user kills the leader. On loopback, its fragment has
/// a code that signs the administrator in, unless the password was changed or a second factor was added.
async fn console_link(folder: &DevFolder, client: &AdminClient, leader: Option<&str>) -> Option<String> {
    let follower = folder.nodes.iter().find(|node| leader != Some(&node.id.to_string()));
    let node = follower.or(folder.nodes.first()).filter(|node| node.has_console)?;
    let is_local = node.http.ip().is_loopback()
        && reqwest::Url::parse(&node.public_url).is_ok_and(|url| url.host_str() == Some("localhost"));
    let code = match &folder.admin {
        Some(admin) if is_local => client.sign_in_code(&node.url, admin).await.ok(),
        _ => None,
    };
    Some(format!("{}/ui/{}", node.public_url, code.map_or_default(|code| format!("#code={code}"))))
}
