//! One call of the HTTP API.

use crate::answer::{ApiResponse, Download};
use crate::endpoints::Endpoints;
use crate::error::Error;
use crate::pages::Pages;
use crate::precondition::CallPrecondition;
use crate::proposal::ProposalOptions;
use crate::request::{JSON, Request};
use crate::secrets::{REVEAL, unquoted};
use crate::transport::Transport;
use futures_util::Stream;
use guardian_api::operation::{AnyBody, ApiRequest, Holds};
use guardian_api::{ChangeRequestBody, Code, List, Secret};
use reqwest::header::CONTENT_TYPE;
use reqwest::{Body, Method};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fmt::Display;
use std::io;
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

/// A call that has not been made yet. `Response` is the body that its operation declares.
///
/// ```no_run
/// # async fn example(client: guardian_client::Client) -> Result<(), guardian_client::Error> {
/// use guardian_client::api::{ProjectBody, operations};
/// let project: ProjectBody = client.project("shop").request(operations::get_project()).json().await?;
/// # Ok(()) }
/// ```
#[derive(Debug)]
#[must_use = "a call is made by `send`, `json`, `pages` or `download`"]
pub struct Call<Response = AnyBody> {
    pub(crate) transport: Arc<Transport>,
    pub(crate) request: Request,
    response: PhantomData<fn() -> Response>,
}

impl<Response> Clone for Call<Response> {
    fn clone(&self) -> Self {
        Self { transport: self.transport.clone(), request: self.request.clone(), response: PhantomData }
    }
}

impl<Response> Call<Response> {
    /// `scope` has the first parameters of the path.
    pub(crate) fn declared<Scope>(
        transport: &Arc<Transport>,
        scope: &[&str],
        request: ApiRequest<Scope, Response>,
    ) -> Self {
        Self {
            transport: transport.clone(),
            request: Request::declared(scope, request),
            response: PhantomData,
        }
    }

    /// The same call, whose response may be read as any type.
    pub fn untyped(self) -> Call {
        Call { transport: self.transport, request: self.request, response: PhantomData }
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
    /// use guardian_client::{ProposalOptions, api::operations};
    /// let call = project.environment("prod").request(operations::delete_policy());
    /// if let Some(request) = call.propose(&ProposalOptions::default()).await? {
    ///     println!("{} approvals are missing", request.impact.approvals_needed);
    /// }
    /// # Ok(()) }
    /// ```
    pub fn propose(
        self,
        options: &ProposalOptions,
    ) -> impl Future<Output = Result<Option<ChangeRequestBody>, Error>> {
        self.untyped().as_proposal(options).run_proposal()
    }

    /// Makes the call.
    pub fn send(self) -> impl Future<Output = Result<ApiResponse, Error>> {
        self.untyped().run()
    }

    /// As [`Self::send`], but asks for ciphertext if the server refuses a document because it has secret values.
    pub fn send_sealed(self) -> impl Future<Output = Result<ApiResponse, Error>> {
        self.untyped().run_sealed()
    }

    /// Makes the call and returns the body of the response.
    pub async fn json<T: DeserializeOwned>(self) -> Result<T, Error>
    where
        Response: Holds<T>,
    {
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
    pub fn pages<T: DeserializeOwned + Send + 'static>(self) -> Pages<T>
    where
        Response: Holds<List<T>>,
    {
        Pages::new(self.untyped())
    }

    /// Makes the call and returns the response as soon as it begins. [`Download`] reads the body.
    pub fn download(self) -> impl Future<Output = Result<Download, Error>> {
        self.untyped().run_download()
    }
}

// The work is done here, so that it is compiled once, and not for each type of response.
impl Call {
    pub(crate) fn new(transport: Arc<Transport>, method: Method, path: String) -> Self {
        Self { transport, request: Request::new(method, path), response: PhantomData }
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

    /// Makes the call with a streamed body and without retries. The timeout is one hour.
    pub async fn upload<S>(mut self, media_type: &str, body: S) -> Result<ApiResponse, Error>
    where
        S: Stream<Item = io::Result<Vec<u8>>> + Send + 'static,
    {
        self = self.header(CONTENT_TYPE.as_str(), media_type);
        self.unless_proposed(self.transport.run_once(&self.request, Body::wrap_stream(body)).await?)
    }

    async fn run(self) -> Result<ApiResponse, Error> {
        self.unless_proposed(self.transport.run(&self.request, ApiResponse::read).await?)
    }

    async fn run_proposal(self) -> Result<Option<ChangeRequestBody>, Error> {
        match self.run().await {
            Err(Error::Proposed(request)) => Ok(Some(*request)),
            other => other.map(|_| None),
        }
    }

    async fn run_sealed(self) -> Result<ApiResponse, Error> {
        // Most operations do not have the parameter.
        match Box::pin(self.clone().run()).await {
            Err(error) if error.code() == Some(Code::RevealRequired) => {
                Box::pin(self.query(REVEAL, false).run()).await
            }
            answer => answer,
        }
    }

    async fn run_download(self) -> Result<Download, Error> {
        let response = self.transport.run(&self.request, async |response| Ok(response)).await?;
        Ok(Download { response, timeout: self.request.timeout.unwrap_or(self.transport.timeout) })
    }

    /// Within a project, the status 202 means that the change became a change request.
    fn unless_proposed(&self, answer: ApiResponse) -> Result<ApiResponse, Error> {
        if answer.status == 202 && self.request.path().starts_with("/api/v1/projects/") {
            return Err(Error::Proposed(answer.json()?));
        }
        Ok(answer)
    }
}
