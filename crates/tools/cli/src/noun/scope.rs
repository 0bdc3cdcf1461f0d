//! Checks the environments of `--only-env`. The server accepts any name, because a pipeline may create it later.

use crate::invocation::Invocation;
use crate::output::{inert, note};
use guardian_client::api::Code;
use guardian_client::{Method, ProjectClient};

/// Warns if `--env` is given but the access is not limited as it suggests. This is no refusal, because scripts may pass
/// `--env` to every command.
pub fn warn_of_ignored_option(invocation: &Invocation, environments: &[String]) {
    let Some(name) = invocation.target.explicit_environment() else { return };
    if environments != [name] {
        let reached =
            if environments.is_empty() { "all environments".to_owned() } else { environments.join(", ") };
        note(&format!(
            "warning: --env {} is ignored, and this gives access to {}; only --only-env limits the access",
            inert(name),
            inert(&reached)
        ));
    }
}

/// Warns of each environment that does not exist. A caller who may not read environments gets no warning.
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
