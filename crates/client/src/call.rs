//! One call of the HTTP API.

use crate::answer::{ApiResponse, Download};
use crate::endpoints::Endpoints;
use crate::error::Error;
use crate::pages::Pages;
use crate::precondition::CallPrecondition;
use crate::proposal::ProposalOptions;
use crate::request::Request;
use crate::secrets::{REVEAL, unquoted};
use crate::transport::Transport;
use futures_util::Stream;
use guardian_api::{ChangeRequestBody, Code, Secret};
use reqwest::header::CONTENT_TYPE;
use reqwest::{Body, Method};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fmt::Display;
use std::io;
use std::sync::Arc;
use std::time::Duration;

/// The media type of bodies.
const JSON: &str = "application/json";

/// A call that has not been made yet.
///
/// ```no_run
/// # async fn example(client: guardian_client::Client) -> Result<(), guardian_client::Error> {
/// use guardian_client::{Method, api::ProjectBody};
/// let project: ProjectBody = client.call(Method::GET, &["projects", "shop"]).json().await?;
/// # Ok(()) }
/// ```
#[derive(Clone, Debug)]
#[must_use = "a call is made by `send`, `json`, `pages` or `download`"]
pub struct Call {
    pub(crate) transport: Arc<Transport>,
    pub(crate) request: Request,
}

impl Call {
    pub(crate) fn new(transport: Arc<Transport>, method: Method, path: String) -> Self {
        Self { transport, request: Request::new(method, path) }
    }

    pub(crate) fn endpoints(&self) -> &Endpoints {
        &self.transport.nodes.endpoints
    }

    pub(crate) fn key_in_file(&self) -> Option<Secret> {
        self.transport.credential.key_in_file()
    }

    /// The method and the path, for the command line.
    #[doc(hidden)]
    pub fn route(&self) -> (&Method, &str) {
        (&self.request.method, self.request.path())
    }

    pub fn query(mut self, name: &str, value: impl Display) -> Self {
        self.request.query.push((name.to_owned(), value.to_string()));
        self
    }

    /// Adds a query parameter if there is a value.
    pub fn query_if(self, name: &str, value: Option<impl Display>) -> Self {
        match value {
            Some(value) => self.query(name, value),
            None => self,
        }
    }

    pub fn header(mut self, name: &str, value: impl Display) -> Self {
        self.request.set_header(name, value.to_string());
        self
    }

    /// Makes the call conditional on the state of the config.
    pub fn precondition(self, precondition: CallPrecondition) -> Self {
        match precondition {
            CallPrecondition::Version(version) => self.header("If-Match", format_args!("\"{version}\"")),
            CallPrecondition::Layers { version, revision } => {
                self.header("If-Match", format_args!("\"{version}.{revision}\""))
            }
            CallPrecondition::Exists => self.header("If-Match", "*"),
            CallPrecondition::Absent => self.header("If-None-Match", "*"),
            CallPrecondition::Any => self.query("overwrite", true),
        }
    }

    /// Sets a JSON body.
    ///
    /// # Panics
    ///
    /// Panics if the value cannot be serialized as JSON: a map has non-string keys, or `Serialize` returns an error.
    pub fn body<T: Serialize + ?Sized>(self, body: &T) -> Self {
        let text = serde_json::to_vec(body).expect("the types of the API can be written as JSON");
        self.bytes(JSON, text)
    }

    /// Sets a body of any media type.
    pub fn bytes(mut self, media_type: &str, body: Vec<u8>) -> Self {
        self.request.body = Some(body);
        self.header(CONTENT_TYPE.as_str(), media_type)
    }

    /// Replaces the generated `Idempotency-Key`, so that another process can safely repeat the call. The key has 1 to
    /// 255 visible ASCII characters. The server stores it for 24 hours.
    pub fn idempotency_key(mut self, key: impl Into<String>) -> Self {
        self.request.idempotency_key = Some(key.into());
        self
    }

    /// A copy that is a separate change. A clone has the same `Idempotency-Key`, so the server takes it for a retry.
    pub fn another(&self) -> Self {
        let mut call = self.clone();
        call.request.renew_idempotency_key();
        call
    }

    /// Sets the timeout for the whole call, and for each attempt.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.request.timeout = Some(timeout);
        self
    }

    /// Skips the approvals and freezes of protected environments. This needs its own permission, and opens an alert.
    pub fn emergency(self, reason: impl Display) -> Self {
        self.query("emergency", reason)
    }

    /// Makes the call submit a change request. It then ends with [`Error::Proposed`], so that the request cannot be
    /// mistaken for a change that was made. A dry run, and a change that changes nothing, succeed as usual.
    pub fn as_proposal(self, options: &ProposalOptions) -> Self {
        let json = |plan| serde_json::to_string(plan).expect("the types of the API can be written as JSON");
        self.query("propose", true)
            .query_if("not_before", options.not_before.as_ref())
            .query_if("not_after", options.not_after.as_ref())
            .query_if("replaces", options.replaces)
            .query_if("plan", options.plan.as_ref().map(json))
            .query_if("waive", (!options.waive.is_empty()).then(|| options.waive.join(",")))
    }

    /// Submits the change as a change request. Returns `None` if it would change nothing.
    ///
    /// ```no_run
    /// # async fn example(project: guardian_client::ProjectClient) -> Result<(), guardian_client::Error> {
    /// use guardian_client::{Method, ProposalOptions};
    /// let call = project.call(Method::DELETE, &["environments", "prod", "policy"]);
    /// if let Some(request) = call.propose(&ProposalOptions::default()).await? {
    ///     println!("{} approvals are missing", request.impact.approvals_needed);
    /// }
    /// # Ok(()) }
    /// ```
    pub async fn propose(self, options: &ProposalOptions) -> Result<Option<ChangeRequestBody>, Error> {
        match self.as_proposal(options).send().await {
            Err(Error::Proposed(request)) => Ok(Some(*request)),
            other => other.map(|_| None),
        }
    }

    /// Makes the call.
    pub async fn send(self) -> Result<ApiResponse, Error> {
        self.unless_proposed(self.transport.run(&self.request, ApiResponse::read).await?)
    }

    /// As [`Self::send`], but asks for ciphertext if the server refuses a document because it has secret values.
    pub async fn send_sealed(self) -> Result<ApiResponse, Error> {
        // Most operations do not have the parameter.
        match Box::pin(self.clone().send()).await {
            Err(error) if error.code() == Some(Code::RevealRequired) => {
                Box::pin(self.query(REVEAL, false).send()).await
            }
            answer => answer,
        }
    }

    /// Within a project, the status 202 means that the change became a change request.
    fn unless_proposed(&self, answer: ApiResponse) -> Result<ApiResponse, Error> {
        if answer.status == 202 && self.request.path().starts_with("/api/v1/projects/") {
            return Err(Error::Proposed(answer.json()?));
        }
        Ok(answer)
    }

    /// Makes the call and returns the body of the response.
    pub async fn json<T: DeserializeOwned>(self) -> Result<T, Error> {
        let reveals = self.request.query.iter().any(|(name, value)| name == REVEAL && value == "true");
        let answer = self.send().await?;
        match answer.json() {
            Err(_) if reveals => {
                Err(Error::InvalidAnswer { status: answer.status, detail: unquoted().to_string() })
            }
            parsed => parsed,
        }
    }

    /// Reads a list, page by page. All pages have the revision of the first one.
    pub fn pages<T: DeserializeOwned + Send + 'static>(self) -> Pages<T> {
        Pages::new(self)
    }

    /// Makes the call and returns the response as soon as it begins. [`Download`] reads the body.
    pub async fn download(self) -> Result<Download, Error> {
        let response = self.transport.run(&self.request, async |response| Ok(response)).await?;
        Ok(Download { response, timeout: self.request.timeout.unwrap_or(self.transport.timeout) })
    }

    /// Makes the call with a streamed body and without retries. The timeout is one hour.
    pub async fn upload<S>(mut self, media_type: &str, body: S) -> Result<ApiResponse, Error>
    where
        S: Stream<Item = io::Result<Vec<u8>>> + Send + 'static,
    {
        self = self.header(CONTENT_TYPE.as_str(), media_type);
        self.unless_proposed(self.transport.run_once(&self.request, Body::wrap_stream(body)).await?)
    }
}
