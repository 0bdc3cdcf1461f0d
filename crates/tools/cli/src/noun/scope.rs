//! How far an access reaches: `--env` and `--project` limit it or are refused. Also the cells that show its limits.

use crate::invocation::Invocation;
use crate::output::{inert, note};
use guardian_client::ProjectClient;
use guardian_client::api::{Code, operations};
use guardian_toolkit::failure::{Failure, Result};

/// Lets `--env` limit an access for which `--only-env` names no `environments`. Fails if that names only others.
pub fn limit_to_environment(invocation: &Invocation, environments: &mut Vec<String>) -> Result {
    let Some(name) = invocation.target.explicit_environment() else { return Ok(()) };
    if environments.is_empty() {
        environments.push(name.to_owned());
    }
    if environments.iter().any(|named| named == name) {
        return Ok(());
    }
    refuse_environment(invocation, &format!("--only-env names {}", environments.join(", ")))
}

/// Refuses `--env`, for a command that it cannot limit. `reach` says what applies.
pub fn refuse_environment(invocation: &Invocation, reach: &str) -> Result {
    invocation.target.explicit_environment().map_or(Ok(()), |name| Err(idle_limit("--env", name, reach)))
}

/// Refuses `--project`, unless it names the only `project` that the access reaches.
pub fn refuse_project(invocation: &Invocation, project: Option<&str>, reach: &str) -> Result {
    let other = invocation.hints.project().filter(|name| Some(*name) != project);
    other.map_or(Ok(()), |name| Err(idle_limit("--project", name, reach)))
}

/// Refuses `--project` and `--env`, for a command that neither of them can limit.
pub fn refuse_target(invocation: &Invocation, reach: &str) -> Result {
    refuse_project(invocation, None, reach)?;
    refuse_environment(invocation, reach)
}

fn idle_limit(option: &str, name: &str, reach: &str) -> Failure {
    Failure::usage(format!("{option} {} cannot limit this command: {}", inert(name), inert(reach)))
        .advise(format!("if that is intended, omit {option}"))
}

/// Warns of each environment that does not exist. The server accepts any name, because a pipeline may create it later.
/// A caller who may not read environments gets no warning.
pub async fn warn_of_unknown(project: &ProjectClient, environments: &[String]) {
    for name in environments {
        let answer = project.environment(name).request(operations::get_environment()).send().await;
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
