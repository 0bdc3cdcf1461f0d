//! `guardian agent` as a command of the program, with the options of the client commands.

use crate::AgentArgs;
use clap::{ArgMatches, Args, Command, FromArgMatches};
use guardian_toolkit::context::Options;
use std::process::ExitCode;

/// The arguments of `guardian agent`.
#[derive(Debug)]
pub struct AgentCommand {
    options: Options,
    args: AgentArgs,
}

impl AgentCommand {
    /// Runs the agent and prints its failure.
    pub fn run(self) -> ExitCode {
        guardian_toolkit::runtime::run_to_end(async {
            crate::run(&self.options, self.args).await.map(|()| 0)
        })
    }
}

impl FromArgMatches for AgentCommand {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        Ok(Self { options: Options::parse(matches)?, args: AgentArgs::from_arg_matches(matches)? })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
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
