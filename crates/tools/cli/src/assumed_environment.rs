//! What a command does if nobody chose an environment, and the project has others than `default`.

use crate::invocation::Invocation;
use crate::output::{named, note};
use guardian_client::api::{Code, MatrixBody, MatrixColumnBody, operations};
use guardian_toolkit::context::DEFAULT_ENVIRONMENT;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};

/// Fails if a write would create the key in `default`, although only other environments have it.
pub async fn refuse_stray_key(invocation: &Invocation, key: &str) -> Result {
    if !invocation.target.has_assumed_environment() {
        return Ok(());
    }
    // The key sorts before every longer key with this prefix, so one row is enough.
    let call =
        invocation.project()?.request(operations::get_matrix()).query("prefix", key).query("page_size", 1);
    let matrix: MatrixBody = match call.json().await {
        Ok(matrix) => matrix,
        // The caller may read no other environment, or the write will be refused for the same reason. An agent
        // answers with 501.
        Err(error)
            if error.problem().is_some_and(|problem| problem.status < 500 || problem.status == 501) =>
        {
            return Ok(());
        }
        Err(error) => return Err(error.into()),
    };

    let Some(row) = matrix.items.first().filter(|row| row.key == key) else { return Ok(()) };
    let cells = || matrix.environments.iter().zip(&row.cells);
    let is_default = |column: &MatrixColumnBody| column.name == DEFAULT_ENVIRONMENT;
    if !cells().any(|(column, cell)| is_default(column) && cell.state == "missing") {
        return Ok(());
    }
    let having = cells().filter(|(_, cell)| matches!(cell.state.as_str(), "own" | "differs" | "inherited"));
    let Some(others) = named(having.map(|(column, _)| column.name.clone())) else { return Ok(()) };

    Err(Failure::usage(format!("no environment was chosen, and {key} exists only in {others}"))
        .advise(format!("choose one with --env; to create the key there, use --env {DEFAULT_ENVIRONMENT}")))
}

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
    let call = invocation.project().ok()?.request(operations::get_matrix()).query("page_size", 1);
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
