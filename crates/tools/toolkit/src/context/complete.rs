//! Shell completion with names from the server that the command line being completed selects.

use super::{Options, Target};
use crate::failure::Result;
use clap_complete::engine::{ArgValueCompleter, CompletionCandidate};
use guardian_client::Call;
use guardian_client::api::{EnvironmentBody, List, ProjectBody, operations};
use serde::de::DeserializeOwned;
use std::ffi::OsStr;
use std::time::Duration;

/// Timeout of a completion. Users would not wait longer.
const TIMEOUT: Duration = Duration::from_millis(1500);

/// Completes names of projects.
pub(super) fn projects() -> ArgValueCompleter {
    ArgValueCompleter::new(|typed: &OsStr| {
        let call = |target: &Target| Ok(target.client()?.request(operations::list_projects()));
        fetch(&typed.to_string_lossy(), call, |item: ProjectBody| Some(item.name))
    })
}

/// Completes names of environments.
pub fn environments() -> ArgValueCompleter {
    ArgValueCompleter::new(|typed: &OsStr| {
        let call = |target: &Target| Ok(target.project()?.request(operations::list_environments()));
        fetch(&typed.to_string_lossy(), call, |item: EnvironmentBody| Some(item.name))
    })
}

/// Fetches the first page of a list, and returns the names that begin with the typed text. Empty if the request fails,
/// because a completion cannot report errors.
pub fn fetch<T: DeserializeOwned>(
    typed: &str,
    call: impl FnOnce(&Target) -> Result<Call<List<T>>>,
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
    let mut options = Options::default();
    let mut servers = None;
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
