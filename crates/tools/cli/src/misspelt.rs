//! Suggests a similar name when a command's project or environment does not exist.

use crate::invocation::Invocation;
use guardian_client::api::{Code, EnvironmentBody, ProjectBody};
use guardian_client::{Call, Method, PAGE_SIZE_MAX};
use guardian_toolkit::failure::Failure;
use guardian_toolkit::suggest::similar;
use serde::de::DeserializeOwned;

/// Adds the most similar name to the failure, if there is one.
pub async fn suggest(invocation: &Invocation, failure: Failure) -> Failure {
    let found = match failure.code {
        Some(Code::ProjectNotFound | Code::EnvironmentNotFound) => find(invocation, failure.code).await,
        _ => None,
    };
    match found {
        Some(name) => failure.advise(format!("did you mean `{name}`?")),
        None => failure,
    }
}

async fn find(invocation: &Invocation, code: Option<Code>) -> Option<String> {
    let (wanted, names) = if code == Some(Code::ProjectNotFound) {
        let call = invocation.call(Method::GET, &["projects"]).ok()?;
        (invocation.target.project_name().ok()?, names(call, |project: ProjectBody| project.name).await?)
    } else {
        let call = invocation.project().ok()?.call(Method::GET, &["environments"]);
        (invocation.target.environment_name(), names(call, |item: EnvironmentBody| item.name).await?)
    };
    // If the name exists, suggest nothing: the error is about another name in the command.
    if names.iter().any(|name| name == wanted) {
        return None;
    }
    similar(wanted, names.iter().map(String::as_str)).map(str::to_owned)
}

async fn names<T: DeserializeOwned + Send + 'static>(
    call: Call,
    name: fn(T) -> String,
) -> Option<Vec<String>> {
    let items = call.query("page_size", PAGE_SIZE_MAX).pages::<T>().all().await.ok()?;
    Some(items.into_iter().map(name).collect())
}
