//! `guardian recover`: after the loss of a majority, creates a cluster from the data of one member.

use crate::args::SettingsArgs;
use crate::revocations::{RevocationArgs, RevocationSearch};
use crate::terminal;
use adapter_pki::certificate::format_time;
use adapter_raft::{Survivor, SurvivorConfig};
use adapter_system::SystemClock;
use anyhow::{Context as _, bail};
use application::ports::Clock as _;
use clap::Args;
use domain::{KeyRef, Revocation};
use std::io::stdin;

/// `guardian recover`.
#[derive(Args, Debug)]
pub struct RecoverArgs {
    /// The sources of settings.
    #[command(flatten)]
    pub settings: SettingsArgs,
    /// Makes this node the only member. Changes that only other members have are lost. Asks you to type the cluster id
    /// as confirmation.
    #[arg(long = "unsafe")]
    pub takes_over: bool,
    #[command(flatten)]
    pub revocations: RevocationArgs,
}

/// Prints what the data contains. With `--unsafe`, makes the node the only member, after a confirmation.
pub fn run(args: &RecoverArgs) -> anyhow::Result<()> {
    let file = &args.settings.config;
    let settings = guardian_settings::load(file, &args.settings.overrides)
        .with_context(|| file.display().to_string())?;
    let cluster = settings.cluster_id.clone();
    let name = settings.values.node.name.clone();
    let database = settings.identity.as_ref().map(|identity| &identity.database);
    let config = SurvivorConfig {
        cluster_id: settings.cluster_id,
        node_id: settings.node_id,
        data_dir: settings.data_dir,
        peer_tls: settings.peer_tls,
    };
    let runtime =
        tokio::runtime::Builder::new_multi_thread().enable_all().build().context("cannot start threads")?;
    runtime.block_on(async {
        let survivor = Survivor::open(config).await?;
        terminal::print(contents(&survivor, &name));
        let running = survivor.running().await;
        if !running.is_empty() {
            bail!(
                "still running: {}. If a majority of the members can run, start them and do not recover. Otherwise \
                 stop all of them, and recover the one with the newest change",
                running.join(", ")
            );
        }

        let search = RevocationSearch {
            args: &args.revocations,
            database,
            state: survivor.state(),
            after: survivor.confirmed_revision(),
            admin_key: None,
        };
        let findings = search.run().await;
        if args.takes_over {
            findings.require_answer()?;
        }
        findings.print(survivor.state());
        let lost = findings.revocations()?;
        if lost.steps.iter().any(|step| matches!(step, Revocation::ApiKey(KeyRef { project: None, .. }))) {
            terminal::print("If this leaves you without a key, run 'guardian recover-access' once the node runs.");
        }

        if !args.takes_over {
            terminal::print("Nothing was changed. To make a cluster from this data, add --unsafe.");
            return Ok(());
        }
        terminal::print(warning(&survivor, &name));
        terminal::print(format_args!("To continue, type the id of the cluster ({cluster}):"));
        let mut answer = String::new();
        stdin().read_line(&mut answer).context("the confirmation cannot be read")?;
        if answer.trim() != cluster.as_str() {
            bail!("not confirmed: nothing was changed");
        }
        survivor.make_sole_member(SystemClock.now(), &lost).await?;
        terminal::print(format_args!(
            "{name} is the only member of {cluster} now. Start it, and add further members with new ids."
        ));
        Ok(())
    })
}

fn contents(survivor: &Survivor, name: &str) -> String {
    format!(
        "The data of {name} ends at revision {}. Its newest change was made at {}.\nIt has {} log entries that \
         may not have reached a majority. A recovery commits them too.",
        survivor.revision(),
        format_time(survivor.newest_change()),
        survivor.unconfirmed()
    )
}

fn warning(survivor: &Survivor, name: &str) -> String {
    let others = survivor.others().join(", ");
    format!(
        "\nWARNING: this cannot be undone.\n- Changes after revision {} are LOST, even acknowledged ones. Revocations \
         are lost too,\n  unless they are listed above.\n- {} will be removed permanently. \
         NEVER start them again with their data: they would form a second cluster.\n- First copy the whole data folder \
         of {name}.\n",
        survivor.revision(),
        if others.is_empty() { "All former members" } else { &others }
    )
}
