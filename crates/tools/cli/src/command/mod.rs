//! The client commands of `guardian`, as the program parses and starts them.

mod dispatch;
mod tree;

use crate::noun::audit;
use clap::{ArgMatches, FromArgMatches, Subcommand};
use guardian_toolkit::context::{Options, with_options};
use guardian_toolkit::runtime::run_to_end;
use operating_system::signals::SignalDeferral;
use std::process::ExitCode;
use tree::CommandTree;

pub use tree::{GROUPS, command_names};

/// A client command with its common options. The `guardian` program lists the client commands at the same level as its
/// own commands.
#[derive(Debug)]
pub struct ClientCommand {
    options: Options,
    command: Box<CommandTree>,
}

impl ClientCommand {
    /// The arguments of `audit verify`, if the command was given a settings file. The program then reads the database
    /// itself, without a server.
    pub fn offline_audit(&self) -> Option<&audit::VerifyArgs> {
        match &*self.command {
            CommandTree::Audit(audit::AuditCommand::Verify(args)) if args.config.is_some() => Some(args),
            _ => None,
        }
    }

    /// Runs the command and prints its failure.
    pub fn run(self) -> ExitCode {
        let status = run_to_end(dispatch::run(self.options, *self.command));
        SignalDeferral::conclude();
        status
    }
}

impl FromArgMatches for ClientCommand {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        // The options are global, so they may also follow the name of the command.
        let options = match matches.subcommand() {
            Some((name, own)) => Options::parse(own)?.for_command(name)?,
            None => Options::default(),
        };
        Ok(Self { options, command: Box::new(CommandTree::from_arg_matches(matches)?) })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

impl Subcommand for ClientCommand {
    fn augment_subcommands(program: clap::Command) -> clap::Command {
        // Every start of the program builds all commands. Only the chosen one needs the common options.
        CommandTree::augment_subcommands(program).mut_subcommands(|command| {
            if Self::has_subcommand(command.get_name()) { command.defer(with_options) } else { command }
        })
    }

    fn augment_subcommands_for_update(program: clap::Command) -> clap::Command {
        Self::augment_subcommands(program)
    }

    fn has_subcommand(name: &str) -> bool {
        CommandTree::has_subcommand(name)
    }
}

#[cfg(test)]
mod tests;
