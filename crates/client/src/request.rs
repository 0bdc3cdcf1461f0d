//! The request of a call, which each attempt sends again.

use crate::error::Error;
use crate::operation;
use guardian_api::operation::{ApiOperation, ApiRequest};
use reqwest::header::{CONTENT_TYPE, HeaderValue};
use reqwest::{Method, RequestBuilder};
use std::fmt;
use std::time::Duration;
use uuid::Uuid;

/// A node explains its lower limits itself, but stops reading a request whose URL and headers exceed 32 KiB.
const HEAD_BYTES_MAX: usize = 28 * 1024;

/// The media type of bodies.
pub(crate) const JSON: &str = "application/json";

/// The request of a call.
#[derive(Clone)]
pub(crate) struct Request {
    pub(crate) method: Method,
    /// The path, which may have a query.
    path: String,
    pub(crate) query: Vec<(String, String)>,
    pub(crate) headers: Vec<(String, String)>,
    pub(crate) body: Option<Vec<u8>>,
    pub(crate) idempotency_key: Option<String>,
    /// Whether the request is idempotent.
    pub(crate) is_repeatable: bool,
    /// The timeout for the call and for each attempt. Overrides the client's timeouts.
    pub(crate) timeout: Option<Duration>,
}

impl Request {
    pub(crate) fn new(method: Method, path: String) -> Self {
        let has_key = operation::accepts_idempotency_key(&method, &path);
        Self::plain(method, path, has_key)
    }

    /// `scope` has the first parameters of the path.
    pub(crate) fn declared<Scope, Body>(scope: &[&str], request: ApiRequest<Scope, Body>) -> Self {
        Self::of(request.operation, scope, &request.arguments, request.body)
    }

    fn of(declared: &ApiOperation, scope: &[&str], arguments: &[String], body: Option<Vec<u8>>) -> Self {
        let method = declared.method.as_str().parse().expect("a declared method is one of HTTP");
        let values = scope.iter().copied().chain(arguments.iter().map(String::as_str));
        let path = operation::filled(declared.path, values);

        let mut request = Self::plain(method, path, declared.takes_idempotency_key());
        if body.is_some() {
            request.set_header(CONTENT_TYPE.as_str(), JSON.to_owned());
        }
        Self { body, ..request }
    }

    fn plain(method: Method, path: String, has_key: bool) -> Self {
        Self {
            // Repeating a PUT sets the same state again.
            is_repeatable: has_key || !operation::is_change(&method, &path) || method == Method::PUT,
            idempotency_key: has_key.then(|| Uuid::now_v7().to_string()),
            method,
            path,
            query: Vec::new(),
            headers: Vec::new(),
            body: None,
            timeout: None,
        }
    }

    pub(crate) fn renew_idempotency_key(&mut self) {
        if let Some(key) = &mut self.idempotency_key {
            *key = Uuid::now_v7().to_string();
        }
    }

    /// The path, without a query.
    pub(crate) fn path(&self) -> &str {
        self.path.split('?').next().unwrap_or_default()
    }

    /// Whether the request changes something. A dry run does not.
    pub(crate) fn is_change(&self) -> bool {
        let is_dry_run = self.query.iter().any(|(name, value)| name == "dry_run" && value == "true");
        !is_dry_run && operation::is_change(&self.method, &self.path)
    }

    /// Whether several nodes may have the request at once. One with its own timeout may wait on purpose.
    pub(crate) fn may_overlap(&self) -> bool {
        self.timeout.is_none() && (self.idempotency_key.is_some() && self.is_repeatable || !self.is_change())
    }

    pub(crate) fn set_header(&mut self, name: &str, value: String) {
        self.headers.retain(|(other, _)| !other.eq_ignore_ascii_case(name));
        self.headers.push((name.to_owned(), value));
    }

    /// Fails if no node would read the URL and the headers. The error names the part that is at fault.
    pub(crate) fn check_head(&self) -> Result<(), Error> {
        let named = self.headers.iter().map(|(name, value)| (name.as_str(), value));
        let mut all = named.chain(self.idempotency_key.iter().map(|key| ("Idempotency-Key", key)));
        if let Some((name, _)) = all.find(|(_, value)| HeaderValue::from_str(value).is_err()) {
            return Err(Error::Invalid(format!(
                "`{name}` must not have a line break or another control character"
            )));
        }

        let encoded = |byte: u8| if byte.is_ascii_alphanumeric() || b"*-._ ".contains(&byte) { 1 } else { 3 };
        let query = self.query.iter().map(|(name, value)| (name.as_str(), value.bytes().map(encoded).sum()));
        let headers = self.headers.iter().map(|(name, value)| (name.as_str(), value.len()));
        let key = self.idempotency_key.iter().map(|key| ("Idempotency-Key", key.len()));
        let parts = query.chain(headers).chain(key).chain([("path", self.path.len())]);
        let bytes: usize = parts.clone().map(|(name, bytes)| name.len() + bytes + 2).sum();
        if bytes <= HEAD_BYTES_MAX {
            return Ok(());
        }
        let mut sizes = std::collections::BTreeMap::<&str, usize>::new();
        for (name, bytes) in parts {
            *sizes.entry(name).or_default() += bytes;
        }
        let (name, _) = sizes.into_iter().max_by_key(|(_, bytes)| *bytes).unwrap_or_default();
        Err(Error::Invalid(format!(
            "`{name}` is too long: the request would have {bytes} bytes before its body, and a node accepts a URL \
             of 8 KiB and headers of 16 KiB"
        )))
    }

    /// The HTTP request to the node at `url`.
    pub(crate) fn to(&self, http: &reqwest::Client, url: &str) -> RequestBuilder {
        let mut request = http.request(self.method.clone(), format!("{url}{}", self.path)).query(&self.query);
        if let Some(key) = &self.idempotency_key {
            request = request.header("Idempotency-Key", key);
        }
        for (name, value) in &self.headers {
            request = request.header(name, value);
        }
        match &self.body {
            Some(body) => request.body(body.clone()),
            None => request,
        }
    }
}

/// Leaves out the body, which may have secret values.
impl fmt::Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Request")
            .field("method", &self.method)
            .field("path", &self.path)
            .field("query", &self.query)
            .finish_non_exhaustive()
    }
}
