//! `guardian mcp`: a server of the Model Context Protocol on standard input and output.
//!
//! It is an ordinary client of the HTTP API, and enforces nothing: the cluster limits what the key of an assistant can
//! do. Its job is to give a model few tools, short answers and exact numbers.

mod answer;
mod arguments;
mod catalogue;
mod documents;
mod proposals;
mod reads;
mod server;
mod session;
mod transport;

use clap::{ArgMatches, Args, Command, FromArgMatches};
use guardian_toolkit::context::{Options, with_options};
use guardian_toolkit::runtime::run_to_end;
use session::AssistantSession;
use std::process::ExitCode;

/// The arguments of `guardian mcp`, which are the options of the client commands.
#[derive(Debug)]
pub struct McpCommand {
    options: Options,
}

impl McpCommand {
    /// Serves until the standard input ends, and prints a failure.
    pub fn run(self) -> ExitCode {
        run_to_end(async {
            let session = AssistantSession::open(&self.options).await?;
            Box::pin(server::serve(session)).await.map(|()| 0)
        })
    }
}

impl FromArgMatches for McpCommand {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        Ok(Self { options: Options::parse(matches)? })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

impl Args for McpCommand {
    fn augment_args(command: Command) -> Command {
        with_options(command)
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}
