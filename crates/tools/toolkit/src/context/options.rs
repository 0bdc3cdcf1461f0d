//! The options of every client command.

use super::complete;
use crate::output::Format;
use clap::error::ErrorKind;
use clap::parser::ValueSource;
use clap::{ArgMatches, Args, FromArgMatches as _};

/// The target of a command, and the format of its output.
#[derive(Args, Clone, Debug, Default)]
#[command(next_help_heading = "Common options")]
pub struct Options {
    /// Project
    #[arg(short, long, global = true, value_name = "NAME", env = "GUARDIAN_PROJECT", hide_env = true, add = complete::projects())]
    pub project: Option<String>,
    /// Environment
    #[arg(short = 'e', long = "env", global = true, value_name = "NAME", env = "GUARDIAN_ENVIRONMENT", hide_env = true, add = complete::environments())]
    pub environment: Option<String>,
    /// Context with the servers, the credential and the defaults
    #[arg(long, global = true, value_name = "NAME", env = "GUARDIAN_CONTEXT", hide_env = true)]
    pub context: Option<String>,
    /// URL of a node. Separate several with commas
    #[arg(
        long,
        global = true,
        value_name = "URL",
        env = "GUARDIAN_SERVER",
        value_delimiter = ',',
        hide_env = true
    )]
    pub server: Vec<String>,
    /// json, yaml, name, or raw: only the exact JSON, or a new secret. Default: text
    #[arg(short, long, global = true, value_name = "FORMAT", hide_possible_values = true)]
    pub output: Option<Format>,
    /// Seconds to wait for the cluster
    #[arg(long, global = true, value_name = "SECONDS", env = "GUARDIAN_TIMEOUT", hide_env = true, value_parser = crate::given_time::seconds::<u32>)]
    pub timeout: Option<u32>,
    /// Print each request on standard error
    #[arg(short, long, global = true, env = "GUARDIAN_VERBOSE", hide_env = true)]
    pub verbose: bool,
    #[arg(skip)]
    pub explicit: ExplicitTarget,
}

/// The parts of the target that are on the command line. Environment variables are only defaults, so they are not here.
#[derive(Clone, Debug, Default)]
pub struct ExplicitTarget {
    pub project: Option<String>,
    pub environment: Option<String>,
    pub servers: Vec<String>,
}

impl Options {
    /// Reads the options of a command, and records which of them are explicit.
    pub fn parse(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let options = Self::from_arg_matches(matches)?;
        let is_explicit = |id| matches.value_source(id) == Some(ValueSource::CommandLine);
        let explicit = ExplicitTarget {
            project: options.project.clone().filter(|_| is_explicit("project")),
            environment: options.environment.clone().filter(|_| is_explicit("environment")),
            servers: if is_explicit("server") { options.server.clone() } else { Vec::new() },
        };
        Ok(Self { explicit, ..options })
    }

    /// Refuses an output format that this command does not have.
    pub fn for_command(self, name: &str) -> Result<Self, clap::Error> {
        if self.output == Some(Format::Markdown) && name != "plan" {
            return Err(clap::Error::raw(
                ErrorKind::InvalidValue,
                "only `guardian plan` has the format markdown\n",
            ));
        }
        Ok(self)
    }
}

/// Adds the options that every client command has.
pub fn with_options(command: clap::Command) -> clap::Command {
    command.args(Options::augment_args(clap::Command::new("guardian")).get_arguments())
}
