//! A node for one client command that works on a folder without a server (ADR 0063). It prints its URL and its API key, and
//! ends when its standard input does, so it never outlives that command. It leaves no file behind.

use crate::composition;
use crate::lifecycle::exit_on_fatal;
use anyhow::Context as _;
use guardian_admin::cluster_files::{self, ClusterPlan, MemberPlan, SETTINGS_FILE};
use guardian_admin::terminal;
use guardian_settings::{IdentitySection, ServerSettings, load_with};
use std::collections::BTreeMap;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;

const NAME: &str = "node";

pub fn run() -> anyhow::Result<()> {
    rustix::process::umask(rustix::fs::Mode::from_raw_mode(0o077));
    let dir =
        tempfile::Builder::new().prefix("guardian-").tempdir().context("cannot create a temporary folder")?;
    let (settings, api_key) = create(&dir.path().join("cluster"))?;

    let runtime =
        tokio::runtime::Builder::new_multi_thread().enable_all().build().context("cannot start threads")?;
    let server = runtime.block_on(composition::start(settings, exit_on_fatal()))?;
    terminal::print(format_args!("http://{} {api_key}", server.http_addr()));

    io::copy(&mut io::stdin(), &mut io::sink()).context("cannot read standard input")?;
    runtime.block_on(server.stop())?;
    dir.close().context("cannot remove the temporary folder")
}

/// Returns the settings and the secret of the administrator key.
fn create(dir: &Path) -> anyhow::Result<(ServerSettings, String)> {
    // A single member never connects to its own addresses, so they need not be those that it gets.
    let any_port = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
    let member = MemberPlan {
        name: NAME.to_owned(),
        peer_addr: "node.invalid:1".to_owned(),
        api_url: "http://node.invalid".to_owned(),
        http_listen: any_port,
        peer_listen: any_port,
    };
    let plan = ClusterPlan {
        cluster_id: cluster_files::random_cluster_id("folder")?,
        members: vec![member],
        log_format: "text",
        identity: IdentitySection::default(),
        shares_machine: true,
    };
    let api_key = cluster_files::create(dir, &plan)?;

    let overrides =
        ["storage.free_bytes_min", "shutdown.lame_duck_ms"].map(|name| (name.to_owned(), "0".to_owned()));
    Ok((load_with(&dir.join(NAME).join(SETTINGS_FILE), Some(BTreeMap::new()), &overrides)?, api_key))
}
