//! `guardian agent` as a command of the program, with the options of the client commands. It starts an agent for each
//! settings file, and acts on signals.

use super::accept::AcceptanceFiles;
use super::agent::Agent;
use super::processes::reap_orphans;
use super::setup::AgentSetup;
use super::signals::{AgentSignals, SignalRequest};
use clap::builder::NonEmptyStringValueParser;
use clap::{ArgMatches, Args, Command, FromArgMatches};
use futures_util::FutureExt as _;
use futures_util::future::{join_all, select_all};
use guardian_toolkit::context::Options;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::process::signals::exit_status;
use std::path::PathBuf;
use std::pin::pin;
use std::process::ExitCode;
use std::time::Duration;

/// How long `--accept-cluster` waits for a running agent, unless `--timeout` is given.
const ACCEPT_SECONDS: u32 = 30;

/// The arguments of `guardian agent`.
#[derive(Debug)]
pub struct AgentCommand {
    options: Options,
    args: AgentArgs,
}

/// `guardian agent`.
#[derive(Args, Debug)]
struct AgentArgs {
    /// Settings file of an agent. Repeat the option to run several agents in one process
    #[arg(long = "config", value_name = "FILE", required = true)]
    configs: Vec<PathBuf>,
    /// Write all targets, then exit
    #[arg(long)]
    once: bool,
    /// Make the agent drop the configs that the cluster with this id lacks, for example after a restore. Without
    /// --once, this only tells the agent, which may be running or start later
    #[arg(long, value_name = "ID", value_parser = NonEmptyStringValueParser::new())]
    accept_cluster: Option<String>,
}

impl AgentCommand {
    /// Runs the agent and prints its failure.
    pub fn run(self) -> ExitCode {
        guardian_toolkit::runtime::run_to_end(async { run(&self.options, self.args).await.map(|()| 0) })
    }
}

impl FromArgMatches for AgentCommand {
    fn from_arg_matches(matches: &ArgMatches) -> std::result::Result<Self, clap::Error> {
        Ok(Self { options: Options::parse(matches)?, args: AgentArgs::from_arg_matches(matches)? })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> std::result::Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

impl Args for AgentCommand {
    fn augment_args(command: Command) -> Command {
        guardian_toolkit::context::with_options(AgentArgs::augment_args(command))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

/// Runs the agents until a stop signal arrives or, with `--once`, until all targets are written.
async fn run(options: &Options, args: AgentArgs) -> Result {
    if let Some(cluster_id) = &args.accept_cluster {
        let mut requests = Vec::new();
        for path in &args.configs {
            let AgentSetup { state, plan, .. } = AgentSetup::read(options, path)?;
            requests.push(AcceptanceFiles::write(&state, &plan, cluster_id)?);
        }
        if !args.once {
            let patience = Duration::from_secs(options.timeout.unwrap_or(ACCEPT_SECONDS).into());
            let confirmed = join_all(requests.iter().map(|files| files.confirm(cluster_id, patience))).await;
            return confirmed.into_iter().collect();
        }
    }

    let mut signals = AgentSignals::listen()?;
    reap_orphans().map_err(|error| Failure::io("cannot receive signals", &error))?;
    let mut agents = Vec::new();
    for path in &args.configs {
        agents.push(Agent::start(AgentSetup::read(options, path)?, args.once).await?);
    }
    if !args.once {
        return serve(agents, signals).await;
    }

    let mut written = pin!(async {
        for agent in agents {
            agent.once().await?;
        }
        Ok(())
    });
    loop {
        tokio::select! {
            written = &mut written => return written,
            request = signals.next() => if let SignalRequest::Stop(signal) = request {
                return Err(Failure::silent(exit_status(signal)));
            }
        }
    }
}

/// Serves until a stop signal arrives.
async fn serve(mut agents: Vec<Agent>, mut signals: AgentSignals) -> Result {
    loop {
        let ended = select_all(agents.iter_mut().map(|agent| agent.core.ended().boxed()));
        let request = tokio::select! {
            request = signals.next() => request,
            (reason, ..) = ended => return Err(Failure::new(exit::FAILED, reason)),
        };
        match request {
            SignalRequest::Refresh => agents.iter().for_each(Agent::refresh),
            SignalRequest::Stop(_) => break,
        }
    }
    join_all(agents.into_iter().map(|agent| agent.core.close())).await;
    Ok(())
}
