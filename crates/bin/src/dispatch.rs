//! Passes each command of the program to the code that runs it.

use crate::cli::{Cli, ProgramCommand, matches, program, version};
use crate::{EXIT_SETTINGS, server};
use clap::FromArgMatches as _;
use guardian_admin::backup::{self, BackupCommand};
use guardian_admin::{
    check_config, database, dev, identity_key, init, pki, recover, rollout, root_key, terminal,
};
use guardian_agent::{check_agent_file, is_agent_file};
use guardian_settings::SettingsError;
use std::process::ExitCode;

/// Parses the command line, runs one command, and returns its exit code.
pub fn run() -> ExitCode {
    guardian_cli::complete(program);
    let done = match Cli::from_arg_matches(&matches()).unwrap_or_else(|error| error.exit()).command {
        ProgramCommand::Dev(args) => dev::run(&args),
        ProgramCommand::Server(args) => server::run(&args),
        ProgramCommand::CheckConfig(args) if is_agent_file(&args.config) => {
            let checked = check_agent_file(&args.config, &args.overrides);
            let printed = checked.map(terminal::print).map_err(terminal::print_error);
            return printed.map_or(ExitCode::from(EXIT_SETTINGS), |()| ExitCode::SUCCESS);
        }
        ProgramCommand::CheckConfig(args) => check_config::run(&args),
        ProgramCommand::Init(args) => init::run(&args),
        ProgramCommand::AddMember(args) => init::add_member(&args),
        ProgramCommand::Pki(command) => pki::run(&command),
        ProgramCommand::RootKey(command) => root_key::run(&command),
        ProgramCommand::IdentityKey(command) => identity_key::run(&command),
        ProgramCommand::Backup(BackupCommand::Verify { from, wanted, keys }) => {
            backup::verify(&from, &wanted, &keys)
        }
        ProgramCommand::Backup(BackupCommand::NewKey) => backup::new_key(),
        ProgramCommand::Restore(args) => backup::restore(&args),
        ProgramCommand::Migrate(args) => database::migrate(&args),
        ProgramCommand::Recover(args) => recover::run(&args),
        ProgramCommand::RecoverAccess(args) => guardian_admin::recover_access::run(&args),
        ProgramCommand::RestartMembers(args) => rollout::run(&args),
        ProgramCommand::Agent(command) => return command.run(),
        ProgramCommand::Mcp(command) => return command.run(),
        ProgramCommand::Client(command) => match command.offline_audit() {
            Some(args) => database::verify_audit(args.config.as_deref(), &args.overrides),
            None => return command.run(),
        },
        ProgramCommand::TemporaryNode => crate::temporary_node::run(),
        ProgramCommand::Openapi => {
            terminal::print(adapter_http::OPENAPI_YAML);
            Ok(())
        }
        ProgramCommand::Version => {
            terminal::print(format_args!("guardian {}", version()));
            Ok(())
        }
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            terminal::print_error(format_args!("{error:#}"));
            if error.is::<SettingsError>() { ExitCode::from(EXIT_SETTINGS) } else { ExitCode::FAILURE }
        }
    }
}
