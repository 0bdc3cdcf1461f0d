//! Shell completion. It fetches config keys, environments and schemas from the server.

use crate::built_in::is_flag;
use crate::context::{Options, Target};
use crate::failure::{Failure, Result};
use clap_complete::engine::{ArgValueCompleter, CompletionCandidate};
use clap_complete::env::{CompleteEnv, Shells};
use guardian_client::api::{ConfigItem, EnvironmentBody, List, PERMISSIONS, ProjectBody, SchemaItem};
use guardian_client::{Call, FLAG_SCHEMA, Method, PAGE_SIZE_MAX};
use serde::de::DeserializeOwned;
use std::ffi::OsStr;
use std::time::Duration;

/// The variable that the shell sets to request completions.
const VARIABLE: &str = "COMPLETE";
/// Timeout of a completion. Users would not wait longer.
const TIMEOUT: Duration = Duration::from_millis(1500);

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
                target.environment()?.call(Method::GET, &["configs"]).query("page_size", PAGE_SIZE_MAX);
            let call = call.query_if("deleted", deleted.then_some(true));
            Ok(call.query_if("prefix", (!prefix.is_empty()).then_some(prefix)))
        },
        key,
    )
}

/// Completes names of projects.
pub fn projects() -> ArgValueCompleter {
    ArgValueCompleter::new(|typed: &OsStr| {
        let call = |target: &Target| Ok(target.client()?.call(Method::GET, &["projects"]));
        fetch(&typed.to_string_lossy(), call, |item: ProjectBody| Some(item.name))
    })
}

/// Completes names of environments.
pub fn environments() -> ArgValueCompleter {
    ArgValueCompleter::new(|typed: &OsStr| {
        let call = |target: &Target| Ok(target.project()?.call(Method::GET, &["environments"]));
        fetch(&typed.to_string_lossy(), call, |item: EnvironmentBody| Some(item.name))
    })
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
    let call = |target: &Target| Ok(target.project()?.call(Method::GET, &["schemas"]));
    fetch(typed, call, |item: SchemaItem| Some(item.name))
}

/// Completes permissions.
pub fn permissions() -> ArgValueCompleter {
    ArgValueCompleter::new(|typed: &OsStr| {
        let typed = typed.to_string_lossy();
        PERMISSIONS.iter().filter(|name| name.starts_with(&*typed)).map(CompletionCandidate::new).collect()
    })
}

/// Fetches the first page of a list, and returns the names that begin with the typed text. Empty if the request fails,
/// because a completion cannot report errors.
fn fetch<T: DeserializeOwned>(
    typed: &str,
    call: impl FnOnce(&Target) -> Result<Call>,
    name: fn(T) -> Option<String>,
) -> Vec<CompletionCandidate> {
    let items = || -> Option<List<T>> {
        let target = Target::find(&typed_options(std::env::args(), |name| std::env::var(name).ok())).ok()?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().ok()?;
        runtime.block_on(call(&target).ok()?.timeout(TIMEOUT).json()).ok()
    };
    let names = items().into_iter().flat_map(|list| list.items).filter_map(name);
    names.filter(|name| name.starts_with(typed)).map(CompletionCandidate::new).collect()
}

/// Parses the common options from the command line being completed. The shell passes this line after `--`.
fn typed_options(words: impl Iterator<Item = String>, variable: impl Fn(&str) -> Option<String>) -> Options {
    let (mut options, mut servers) = (Options::default(), None);
    let mut words = words.skip_while(|word| word != "--").skip(1);
    while let Some(word) = words.next() {
        let (name, value) = match word.split_once('=') {
            Some((name, value)) => (name.to_owned(), Some(value.to_owned())),
            None => (word, None),
        };
        let mut value = || value.clone().or_else(|| words.next());
        match name.as_str() {
            "-p" | "--project" => options.project = value(),
            "-e" | "--env" => options.environment = value(),
            "--context" => options.context = value(),
            "--server" => servers = value(),
            _ => {}
        }
    }
    // Fall back to environment variables. clap normally does this, but it does not parse the line being completed.
    options.project = options.project.or_else(|| variable("GUARDIAN_PROJECT"));
    options.environment = options.environment.or_else(|| variable("GUARDIAN_ENVIRONMENT"));
    options.context = options.context.or_else(|| variable("GUARDIAN_CONTEXT"));
    let servers = servers.or_else(|| variable("GUARDIAN_SERVER"));
    options.server = servers.iter().flat_map(|list| list.split(',')).map(str::to_owned).collect();
    options
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn typed_options_override_environment_variables() {
        let line =
            ["guardian", "--", "guardian", "get", "-e", "prod", "--project=shop", "--context", "x", "we"];
        let options =
            typed_options(line.map(str::to_owned).into_iter(), |_| Some("http://a,http://b".to_owned()));
        assert_eq!(options.server, ["http://a", "http://b"]);
        assert_eq!(options.environment.as_deref(), Some("prod"));
        assert_eq!(options.project.as_deref(), Some("shop"));
        assert_eq!(options.context.as_deref(), Some("x"));
    }
}
