//! What the commands with `--all-projects` share.

use crate::invocation::Invocation;
use guardian_client::Call;
use guardian_client::api::operation::{ApiRequest, InCluster};
use guardian_toolkit::failure::Result;
use serde::{Deserialize, Serialize};

/// An item of a list, with its project if the list covers all projects.
#[derive(Debug, Deserialize, Serialize)]
pub struct WithProject<T> {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub project: Option<String>,
    #[serde(flatten)]
    pub item: T,
}

/// The call for `list` of all projects. It covers all environments, unless `--env` names one: a default from the context
/// would hide results without a sign.
pub fn in_all_projects<List>(
    invocation: &Invocation,
    list: ApiRequest<InCluster, List>,
) -> Result<Call<List>> {
    invocation.target.refuse_project("--all-projects")?;
    Ok(invocation.request(list)?.query_if("environment", invocation.target.explicit_environment()))
}
