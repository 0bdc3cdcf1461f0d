//! Shell completion. It fetches config keys, environments and schemas from the server.

use crate::built_in::is_flag;
use clap_complete::engine::{ArgValueCompleter, CompletionCandidate};
use clap_complete::env::{CompleteEnv, Shells};
use guardian_client::api::{ConfigItem, PERMISSIONS, SchemaItem, operations};
use guardian_client::{FLAG_SCHEMA, PAGE_SIZE_MAX};
use guardian_toolkit::context::Target;
use guardian_toolkit::context::complete::fetch;
use guardian_toolkit::failure::{Failure, Result};
use std::ffi::OsStr;

pub use guardian_toolkit::context::complete::environments;

/// The variable that the shell sets to request completions.
const VARIABLE: &str = "COMPLETE";

/// If the shell requests completions, prints them and ends the process.
pub fn complete(program: fn() -> clap::Command) {
    CompleteEnv::with_factory(program).var(VARIABLE).complete();
}

/// The script that makes a shell complete the commands of `program`.
pub fn completion_script(shell: &str, program: &str) -> Result<String> {
    let shells = Shells::builtins();
    let completer = shells.completer(shell).ok_or_else(|| {
        let known: Vec<&str> = shells.names().collect();
        Failure::usage(format!("there is no completion for {shell}"))
            .advise(format!("choose from {}", known.join(", ")))
    })?;
    let mut script = Vec::new();
    let written = completer.write_registration(VARIABLE, program, program, program, &mut script);
    written.map_err(|error| Failure::io("the script cannot be written", &error))?;
    Ok(String::from_utf8_lossy(&script).into_owned())
}

/// Completes keys of configs.
pub fn keys() -> ArgValueCompleter {
    ArgValueCompleter::new(|typed: &OsStr| configs(typed, false, |config| Some(config.meta.key)))
}

/// Completes keys of deleted configs.
pub fn deleted_keys() -> ArgValueCompleter {
    ArgValueCompleter::new(|typed: &OsStr| configs(typed, true, |config| Some(config.meta.key)))
}

/// Completes keys of feature flags.
pub fn flags() -> ArgValueCompleter {
    ArgValueCompleter::new(|typed: &OsStr| {
        configs(typed, false, |config| is_flag(&config.meta).then_some(config.meta.key))
    })
}

fn configs(typed: &OsStr, deleted: bool, key: fn(ConfigItem) -> Option<String>) -> Vec<CompletionCandidate> {
    let prefix = typed.to_string_lossy().into_owned();
    fetch(
        &prefix.clone(),
        move |target| {
            let call =
                target.environment()?.request(operations::list_configs()).query("page_size", PAGE_SIZE_MAX);
            let call = call.query_if("deleted", deleted.then_some(true));
            Ok(call.query_if("prefix", (!prefix.is_empty()).then_some(prefix)))
        },
        key,
    )
}

/// Completes names of schemas.
pub fn schemas() -> ArgValueCompleter {
    ArgValueCompleter::new(|typed: &OsStr| registered_schemas(&typed.to_string_lossy()))
}

/// Completes names of schemas, and that of the built-in one.
pub fn usable_schemas() -> ArgValueCompleter {
    ArgValueCompleter::new(|typed: &OsStr| {
        let typed = typed.to_string_lossy();
        let mut names = registered_schemas(&typed);
        names.retain(|name| name.get_value() != FLAG_SCHEMA);
        names.extend(FLAG_SCHEMA.starts_with(&*typed).then(|| CompletionCandidate::new(FLAG_SCHEMA)));
        names
    })
}

fn registered_schemas(typed: &str) -> Vec<CompletionCandidate> {
    let call = |target: &Target| Ok(target.project()?.request(operations::list_schemas()));
    fetch(typed, call, |item: SchemaItem| Some(item.name))
}

/// Completes permissions.
pub fn permissions() -> ArgValueCompleter {
    ArgValueCompleter::new(|typed: &OsStr| {
        let typed = typed.to_string_lossy();
        PERMISSIONS.iter().filter(|name| name.starts_with(&*typed)).map(CompletionCandidate::new).collect()
    })
}
