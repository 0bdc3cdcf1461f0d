//! Suggests a similar name when a command's project or environment does not exist, and other environments for a config.

use crate::assumed_environment;
use crate::invocation::Invocation;
use guardian_client::api::List;
use guardian_client::api::{Code, EnvironmentBody, MatrixBody, ProjectBody, operations};
use guardian_client::{Call, PAGE_SIZE_MAX};
use guardian_toolkit::failure::Failure;
use guardian_toolkit::suggest::similar;
use serde::de::DeserializeOwned;

/// Adds the most similar name to the failure, if there is one.
pub async fn suggest(invocation: &Invocation, failure: Failure) -> Failure {
    // The searches below assume an environment themselves.
    let has_assumed_environment = invocation.target.has_assumed_environment();
    if let Some(others) = environments_with(invocation, &failure).await {
        return failure.detail(format!("it exists in {others}; choose an environment with --env"));
    }
    if has_assumed_environment && failure.code != Some(Code::ProjectNotFound) {
        return assumed_environment::explain(invocation, failure).await;
    }

    let found = match failure.code {
        Some(Code::ProjectNotFound | Code::EnvironmentNotFound) => find(invocation, failure.code).await,
        _ => None,
    };
    match found {
        Some(name) => failure.advise(format!("did you mean `{name}`?")),
        None => failure,
    }
}

/// The other environments in which the caller can read a missing config, if there are any.
async fn environments_with(invocation: &Invocation, failure: &Failure) -> Option<String> {
    let key =
        failure.problem.as_ref()?.key.as_deref().filter(|_| failure.code == Some(Code::ConfigNotFound))?;
    let call = invocation
        .project()
        .ok()?
        .request(operations::get_matrix())
        .query("prefix", key)
        .query("page_size", 1);
    let matrix: MatrixBody = call.json().await.ok()?;
    let cells = matrix.environments.iter().zip(&matrix.items.iter().find(|row| row.key == key)?.cells);
    let names: Vec<_> = cells
        .filter(|(_, cell)| ["own", "differs", "inherited"].contains(&cell.state.as_str()))
        .map(|(column, _)| column.name.as_str())
        .collect();
    (!names.is_empty() && !names.contains(&invocation.target.environment_name())).then(|| names.join(", "))
}

async fn find(invocation: &Invocation, code: Option<Code>) -> Option<String> {
    let (wanted, names) = if code == Some(Code::ProjectNotFound) {
        let call = invocation.request(operations::list_projects()).ok()?;
        (invocation.target.project_name().ok()?, names(call, |project: ProjectBody| project.name).await?)
    } else {
        let call = invocation.project().ok()?.request(operations::list_environments());
        (invocation.target.environment_name(), names(call, |item: EnvironmentBody| item.name).await?)
    };
    // If the name exists, suggest nothing: the error is about another name in the command.
    if names.iter().any(|name| name == wanted) {
        return None;
    }
    similar(wanted, names.iter().map(String::as_str)).map(str::to_owned)
}

async fn names<T: DeserializeOwned + Send + 'static>(
    call: Call<List<T>>,
    name: fn(T) -> String,
) -> Option<Vec<String>> {
    let items = call.query("page_size", PAGE_SIZE_MAX).pages::<T>().all().await.ok()?;
    Some(items.into_iter().map(name).collect())
}
