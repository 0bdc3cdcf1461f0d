//! A client that checks every response against the API description, `openapi.yaml`.

use crate::openapi::{api_spec, check_problem};
use crate::{Answer, EventStream, fresh_name, leaks};
use reqwest::{Method, RequestBuilder};
use serde_json::Value;
use std::time::Duration;

/// Longer than the server's request timeout, so that the server responds first.
const TIMEOUT: Duration = Duration::from_secs(20);
/// Longer than any watch of a test.
const WATCH_TIMEOUT: Duration = Duration::from_hours(1);
/// Much shorter than a node's limit for idle connections, so that no request meets one that is being closed.
const IDLE_MAX: Duration = Duration::from_secs(5);

/// The reason why there is no response.
#[derive(Debug)]
pub struct TransportError {
    /// Whether the request was certainly not sent.
    pub unsent: bool,
    /// The error and its causes.
    pub message: String,
}

impl From<reqwest::Error> for TransportError {
    fn from(error: reqwest::Error) -> Self {
        let unsent = error.is_connect();
        Self { unsent, message: format!("{:#}", anyhow::Error::new(error)) }
    }
}

/// A client of one node. Each test creates its own client, because connections belong to the async runtime of one test.
#[derive(Clone, Debug)]
pub struct TestClient {
    http: reqwest::Client,
    url: String,
    key: Option<String>,
    timeout: Duration,
}

impl TestClient {
    /// A client of the node at `url`, with or without an API key.
    pub fn new(url: &str, key: Option<&str>) -> Self {
        key.into_iter().for_each(leaks::secret);
        let http = http_builder().build().expect("a client");
        Self { http, url: url.to_owned(), key: key.map(str::to_owned), timeout: TIMEOUT }
    }

    /// A client of the same node, with another API key.
    #[must_use]
    pub fn with_key(&self, key: &str) -> Self {
        leaks::secret(key);
        Self { key: Some(key.to_owned()), ..self.clone() }
    }

    /// A client of the same node, without an API key.
    #[must_use]
    pub fn anonymous(&self) -> Self {
        Self { key: None, ..self.clone() }
    }

    /// Sends each request on a new connection. A node whose steady clock jumps may close an older one at any moment,
    /// as idle or as too old.
    #[must_use]
    pub fn without_reuse(self) -> Self {
        Self { http: http_builder().pool_max_idle_per_host(0).build().expect("a client"), ..self }
    }

    /// Sets the request timeout.
    #[must_use]
    pub fn timeout(self, timeout: Duration) -> Self {
        Self { timeout, ..self }
    }

    pub fn url(&self) -> &str {
        &self.url
    }

    pub fn key(&self) -> Option<&str> {
        self.key.as_deref()
    }

    /// A request. `path` begins with a slash and may have a query.
    pub fn call(&self, method: Method, path: &str) -> Call {
        let mut request = self.http.request(method.clone(), format!("{}{path}", self.url));
        request = request.timeout(self.timeout).header("X-Request-ID", fresh_name("req"));
        if let Some(key) = &self.key {
            request = request.bearer_auth(key);
        }
        Call { method, path: path.to_owned(), request, documented: true }
    }

    pub fn get(&self, path: &str) -> Call {
        self.call(Method::GET, path)
    }

    pub fn put(&self, path: &str) -> Call {
        self.call(Method::PUT, path)
    }

    pub fn post(&self, path: &str) -> Call {
        self.call(Method::POST, path)
    }

    pub fn patch(&self, path: &str) -> Call {
        self.call(Method::PATCH, path)
    }

    pub fn delete(&self, path: &str) -> Call {
        self.call(Method::DELETE, path)
    }
}

fn http_builder() -> reqwest::ClientBuilder {
    // Loading the certificates of the system costs more than most requests, and no node of a test needs them.
    reqwest::Client::builder().no_proxy().tcp_nodelay(true).tls_certs_only([]).pool_idle_timeout(IDLE_MAX)
}

/// A request that is not sent yet.
#[derive(Debug)]
#[must_use]
pub struct Call {
    method: Method,
    path: String,
    request: RequestBuilder,
    documented: bool,
}

impl Call {
    pub fn header(mut self, name: &str, value: &str) -> Self {
        self.request = self.request.header(name, value);
        self
    }

    /// Requires the config to have this version.
    pub fn if_match(self, version: u64) -> Self {
        self.header("If-Match", &format!("\"{version}\""))
    }

    /// Matches any version of the config.
    pub fn if_any(self) -> Self {
        self.header("If-Match", "*")
    }

    /// Requires that the config does not exist.
    pub fn if_absent(self) -> Self {
        self.header("If-None-Match", "*")
    }

    /// A JSON body.
    pub fn json(self, body: &Value) -> Self {
        leaks::request(body);
        self.text("application/json", body.to_string())
    }

    /// Any body.
    pub fn text(mut self, kind: &str, body: impl Into<Vec<u8>>) -> Self {
        self.request = self.request.header("Content-Type", kind).body(body.into());
        self
    }

    /// Marks a request that the API description does not contain. Only the form of an error is checked.
    pub fn undocumented(mut self) -> Self {
        self.documented = false;
        self
    }

    /// Sends the request. Panics if there is no response, or if the response violates the API description.
    pub async fn send(self) -> Answer {
        let what = format!("{} {}", self.method, self.path);
        self.try_send().await.unwrap_or_else(|error| panic!("{what}: {}", error.message))
    }

    /// Opens a watch; panics on an error.
    pub async fn watch(self) -> EventStream {
        let what = format!("{} {}", self.method, self.path);
        self.try_watch().await.unwrap_or_else(|error| panic!("{what}: {}", error.message))
    }

    /// Opens a watch. A response with a status other than 200 is an error too.
    pub async fn try_watch(self) -> Result<EventStream, TransportError> {
        let Self { method, path, request, .. } = self;
        let response = request.timeout(WATCH_TIMEOUT).send().await?;
        let status = response.status().as_u16();
        let headers = response.headers().clone();
        if status == 200 {
            let kind = headers.get("content-type");
            assert!(
                kind.is_some_and(|kind| kind == "text/event-stream; charset=utf-8"),
                "{method} {path}: {kind:?}"
            );
            return Ok(EventStream::new(response));
        }
        let body = response.bytes().await?.to_vec();
        let answer = Answer { request: format!("{method} {path}"), status, headers, body };
        api_spec().check(method.as_str(), &path, &answer);
        Err(TransportError { unsent: false, message: format!("{status} {}", answer.code()) })
    }

    /// Sends the request. Panics if the response violates the API description.
    pub async fn try_send(self) -> Result<Answer, TransportError> {
        let Self { method, path, request, documented } = self;
        let response = request.send().await?;
        let status = response.status().as_u16();
        let headers = response.headers().clone();
        let body = response.bytes().await?.to_vec();
        let answer = Answer { request: format!("{method} {path}"), status, headers, body };
        leaks::answer(method.as_str(), &answer);
        if documented {
            api_spec().check(method.as_str(), &path, &answer);
        } else if status >= 400 {
            let kind = answer.header("content-type");
            assert_eq!(kind, Some("application/problem+json"), "{method} {path}: {status}");
            check_problem(&answer).unwrap_or_else(|fault| panic!("{method} {path}: {fault}"));
        }
        Ok(answer)
    }
}
