//! The client: nodes and a credential.

use crate::builder::ClientBuilder;
use crate::call::Call;
use crate::endpoints::Endpoints;
use crate::environment::EnvironmentClient;
use crate::operation;
use crate::project::ProjectClient;
use crate::transport::Transport;
use guardian_api::operation::{ApiRequest, InCluster};
use reqwest::Method;
use std::sync::Arc;

/// A client of a cluster, with one credential. A clone shares the connections.
#[derive(Clone, Debug)]
pub struct Client(Arc<Transport>);

impl Client {
    /// The settings of a new client.
    pub fn builder() -> ClientBuilder {
        ClientBuilder::default()
    }

    pub(crate) fn new(transport: Transport) -> Self {
        Self(Arc::new(transport))
    }

    pub(crate) fn endpoints(&self) -> &Endpoints {
        &self.0.nodes.endpoints
    }

    pub fn project(&self, name: impl Into<String>) -> ProjectClient {
        ProjectClient::new(self.0.clone(), name.into())
    }

    /// An environment of a project.
    pub fn environment(&self, project: impl Into<String>, name: impl Into<String>) -> EnvironmentClient {
        EnvironmentClient::new(self.0.clone(), project.into(), name.into())
    }

    /// Builds the call of an operation that needs no project, such as `operations::list_projects()`.
    pub fn request<Response>(&self, request: ApiRequest<InCluster, Response>) -> Call<Response> {
        Call::declared(&self.0, &[], request)
    }

    /// Builds an API call from path segments, such as `["projects", "shop"]` for `/api/v1/projects/shop`. Each element
    /// is one path segment, and is percent-encoded automatically.
    pub fn call(&self, method: Method, segments: &[&str]) -> Call {
        Call::new(self.0.clone(), method, operation::path(segments))
    }

    /// An operation by its path, such as `/api/v1/projects`. The path may have a query, and must already be
    /// percent-encoded.
    pub fn call_path(&self, method: Method, path: impl Into<String>) -> Call {
        Call::new(self.0.clone(), method, path.into())
    }
}
