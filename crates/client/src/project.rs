//! Operations on a project as a whole.

use crate::call::Call;
use crate::environment::EnvironmentClient;
use crate::error::Error;
use crate::operation;
use crate::transport::Transport;
use guardian_api::operation::{ApiRequest, InProject};
use guardian_api::{ChangeRequestBody, NewChangeRequestBody, TransactionAnswer, TransactionBody, operations};
use reqwest::Method;
use std::sync::Arc;

/// The client of one project.
#[derive(Clone, Debug)]
pub struct ProjectClient {
    transport: Arc<Transport>,
    name: String,
}

impl ProjectClient {
    pub(crate) fn new(transport: Arc<Transport>, name: String) -> Self {
        Self { transport, name }
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    /// An environment of the project.
    pub fn environment(&self, name: impl Into<String>) -> EnvironmentClient {
        EnvironmentClient::new(self.transport.clone(), self.name.clone(), name.into())
    }

    /// Builds the call of an operation in the project, such as `operations::get_schema("web")`.
    pub fn request<Response>(&self, request: ApiRequest<InProject, Response>) -> Call<Response> {
        Call::declared(&self.transport, &[&self.name], request)
    }

    /// Builds an API call. `segments` is the path relative to the project, such as `["schemas", "web"]`.
    pub fn call(&self, method: Method, segments: &[&str]) -> Call {
        let path: Vec<&str> = ["projects", &self.name].into_iter().chain(segments.iter().copied()).collect();
        Call::new(self.transport.clone(), method, operation::path(&path))
    }

    /// Changes up to 2,000 configs, all or none, with one revision.
    pub async fn transaction(&self, transaction: &TransactionBody) -> Result<TransactionAnswer, Error> {
        self.request(operations::transact(transaction)).json().await
    }

    /// Submits the operations of a transaction as a change request.
    pub async fn submit_change(&self, request: &NewChangeRequestBody) -> Result<ChangeRequestBody, Error> {
        self.request(operations::submit_change(request)).json().await
    }

    /// Reads a change request with its diffs, checks and comments.
    pub async fn change_request(&self, id: u64) -> Result<ChangeRequestBody, Error> {
        self.request(operations::get_change(id)).json().await
    }

    /// Applies a change request that is `ready`.
    pub async fn apply_change(&self, id: u64) -> Result<ChangeRequestBody, Error> {
        self.request(operations::apply_change(id)).json().await
    }
}
