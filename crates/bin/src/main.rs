//! The `guardian` program: parses the command line, runs one command, returns its exit code.

use clap::FromArgMatches as _;
use guardian::cli::{BackupCommand, Cli, ProgramCommand, program, version};
use guardian::settings::SettingsError;
use guardian::{
    EXIT_SETTINGS, backup, database, dev, init, pki_command, recover, rollout, root_key, server, settings,
    terminal,
};
use std::process::ExitCode;

/// mimalloc halves the cost of allocation. With the system allocator, allocation took a seventh of a write's time.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    guardian_cli::complete(program);
    let arguments = program().get_matches();
    let done = match Cli::from_arg_matches(&arguments).unwrap_or_else(|error| error.exit()).command {
        ProgramCommand::Dev(args) => dev::run(&args),
        ProgramCommand::Server(args) => server::run(&args),
        ProgramCommand::CheckConfig(args) => settings::check_config(&args),
        ProgramCommand::Init(args) => init::run(&args),
        ProgramCommand::AddMember(args) => init::add_member(&args),
        ProgramCommand::Pki(command) => pki_command::run(&command),
        ProgramCommand::RootKey(command) => root_key::run(&command),
        ProgramCommand::Backup(BackupCommand::Verify { from, wanted, keys }) => {
            backup::verify(&from, &wanted, &keys)
        }
        ProgramCommand::Backup(BackupCommand::NewKey) => backup::new_key(),
        ProgramCommand::Restore(args) => backup::restore(&args),
        ProgramCommand::Migrate(args) => database::migrate(&args),
        ProgramCommand::Recover(args) => recover::run(&args),
        ProgramCommand::Rollout(args) => rollout::run(&args),
        ProgramCommand::Agent(command) => return command.run(),
        ProgramCommand::Client(command) => match command.offline_audit() {
            Some(args) => database::verify_audit(args),
            None => return command.run(),
        },
        ProgramCommand::Openapi => {
            terminal::print(adapter_http::openapi_yaml());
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
