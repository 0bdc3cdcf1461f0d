//! Says so when a command has used `default` because nobody chose an environment, and the project has others.

use crate::invocation::Invocation;
use crate::output::{named, note};
use guardian_client::Method;
use guardian_client::api::{Code, MatrixBody};
use guardian_toolkit::context::DEFAULT_ENVIRONMENT;
use guardian_toolkit::exit;
use guardian_toolkit::failure::Failure;

/// Follows the text of a command that has succeeded.
pub async fn remark(invocation: &Invocation) {
    if invocation.out.is_text()
        && let Some(sentence) = sentence(invocation).await
    {
        note(&format!("note: {sentence}"));
    }
}

/// Adds the environments to a failure that another environment might not have caused.
pub async fn explain(invocation: &Invocation, failure: Failure) -> Failure {
    let is_missing = failure.code == Some(Code::EnvironmentNotFound);
    let depends_on_environment = matches!(failure.status, exit::NOT_FOUND | exit::CONFLICT | exit::INVALID);
    if failure.is_silent() || !(is_missing || depends_on_environment) {
        return failure;
    }
    match sentence(invocation).await {
        Some(sentence) if is_missing => failure.advise(sentence),
        Some(sentence) => failure.detail(sentence),
        None => failure,
    }
}

async fn sentence(invocation: &Invocation) -> Option<String> {
    if !invocation.target.has_assumed_environment() {
        return None;
    }

    // Unlike the list of environments, the matrix needs no permission beyond reading configs.
    let call = invocation.project().ok()?.call(Method::GET, &["matrix"]).query("page_size", 1);
    let matrix: MatrixBody = call.json().await.ok()?;
    let names = || matrix.environments.iter().map(|column| column.name.clone());
    let others = named(names().filter(|name| name != DEFAULT_ENVIRONMENT))?;

    Some(if names().any(|name| name == DEFAULT_ENVIRONMENT) {
        format!(
            "this is about the environment {DEFAULT_ENVIRONMENT}. The project also has {others}; choose with --env"
        )
    } else {
        format!(
            "no environment was chosen. The project has {others}; choose with --env or GUARDIAN_ENVIRONMENT"
        )
    })
}
