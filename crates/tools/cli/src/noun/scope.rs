//! How far an access reaches: the warnings about options that seem to limit it, and the cells that show its limits.

use crate::invocation::Invocation;
use crate::output::{inert, note};
use crate::prompt;
use guardian_client::api::Code;
use guardian_client::{Method, ProjectClient};
use guardian_toolkit::failure::Result;

/// Handles an `--env` that seems to limit an access to which `--only-env` gives other `environments`. At a terminal, the
/// user may choose that limit. Otherwise this only warns, because scripts may pass `--env` to every command.
pub fn offer_limit(invocation: &Invocation, environments: &mut Vec<String>) -> Result {
    let Some(name) = invocation.target.explicit_environment() else { return Ok(()) };
    if environments.is_empty()
        && prompt::is_terminal()
        && prompt::ask(&format!(
            "This gives access to all environments. Limit it to {name}, as --only-env does?"
        ))?
    {
        environments.push(name.to_owned());
    }

    if *environments != [name] {
        let reached =
            if environments.is_empty() { "all environments".to_owned() } else { environments.join(", ") };
        note(&format!(
            "warning: --env {} is ignored, and this gives access to {}; only --only-env limits the access",
            inert(name),
            inert(&reached)
        ));
    }
    Ok(())
}

/// Warns if `--env` is given to a command that cannot limit its access to environments. `reach` says what applies.
pub fn warn_of_ignored_environment(invocation: &Invocation, reach: &str) {
    if let Some(name) = invocation.target.explicit_environment() {
        note(&format!("warning: --env {} is ignored, and {reach}", inert(name)));
    }
}

/// Warns if `--project` is given, unless it names the only `project` that the access reaches.
pub fn warn_of_ignored_project(invocation: &Invocation, project: Option<&str>, reach: &str) {
    if let Some(name) = invocation.hints.project().filter(|name| Some(*name) != project) {
        note(&format!("warning: --project {} is ignored, and {}", inert(name), inert(reach)));
    }
}

/// Warns of `--project` and of `--env`, for a command whose access neither of them limits.
pub fn warn_of_ignored_target(invocation: &Invocation, reach: &str) {
    warn_of_ignored_project(invocation, None, reach);
    warn_of_ignored_environment(invocation, reach);
}

/// Warns of each environment that does not exist. The server accepts any name, because a pipeline may create it later.
/// A caller who may not read environments gets no warning.
pub async fn warn_of_unknown(project: &ProjectClient, environments: &[String]) {
    for name in environments {
        let answer = project.call(Method::GET, &["environments", name]).send().await;
        if answer.is_err_and(|error| error.code() == Some(Code::EnvironmentNotFound)) {
            note(&format!(
                "warning: the project {} has no environment {}, so this gives no access to it until it is created",
                project.name(),
                inert(name)
            ));
        }
    }
}

/// The cell of a table with the environments of an access. It has none once all of them are deleted.
pub fn environments(names: Option<&[String]>) -> String {
    match names {
        None => "all".to_owned(),
        Some([]) => "none".to_owned(),
        Some(names) => names.join(" "),
    }
}

/// The cell of a table with key prefixes or networks. It is empty without such a limit.
pub fn limit(values: Option<&[String]>) -> String {
    values.unwrap_or_default().join(" ")
}
