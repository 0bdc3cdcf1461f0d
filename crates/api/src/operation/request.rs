//! The request of an operation, as a client gets it from a function of [`crate::operations`].

use super::ApiOperation;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::marker::PhantomData;

/// Stands for a response body that has no type of its own, such as a document. A client may read it as any type.
#[derive(Clone, Copy, Debug)]
pub enum AnyBody {}

/// A declared response body that can be read as `T`.
#[diagnostic::on_unimplemented(
    message = "the response of this operation is `{Self}`, not `{T}`",
    note = "to read it as another type on purpose, call `untyped()` first"
)]
pub trait Holds<T> {}

impl<T: DeserializeOwned> Holds<T> for T {}
impl<T> Holds<T> for AnyBody {}

/// The operations that need no project.
#[derive(Debug)]
pub enum InCluster {}

/// The operations below a project.
#[derive(Debug)]
pub enum InProject {}

/// The operations below an environment.
#[derive(Debug)]
pub enum InEnvironment {}

impl InCluster {
    pub(crate) const fn has_parameters(path: &str, arguments: &str) -> bool {
        has_parameters(path, "", arguments)
    }
}

impl InProject {
    pub(crate) const fn has_parameters(path: &str, arguments: &str) -> bool {
        has_parameters(path, "/api/v1/projects/{project}", arguments)
    }
}

impl InEnvironment {
    pub(crate) const fn has_parameters(path: &str, arguments: &str) -> bool {
        has_parameters(path, "/api/v1/projects/{project}/environments/{environment}", arguments)
    }
}

/// Whether the path starts with the prefix, and its later parameters are `arguments`, such as `{key}{version}`. It runs
/// at compile time, which has no iterators.
const fn has_parameters(path: &str, prefix: &str, arguments: &str) -> bool {
    let (mut path, mut prefix, mut arguments) = (path.as_bytes(), prefix.as_bytes(), arguments.as_bytes());
    let mut is_in_braces = false;

    while let [byte, rest @ ..] = path {
        path = rest;
        let expected = if !prefix.is_empty() {
            &mut prefix
        } else if is_in_braces || *byte == b'{' {
            is_in_braces = *byte != b'}';
            &mut arguments
        } else {
            continue;
        };
        match *expected {
            [first, rest @ ..] if *first == *byte => *expected = rest,
            _ => return false,
        }
    }
    prefix.is_empty() && arguments.is_empty()
}

/// A request for the client of `Scope`. Its response has the body `Body`.
#[must_use = "a client sends the request"]
pub struct ApiRequest<Scope, Body> {
    pub operation: &'static ApiOperation,
    /// The parameters of the path that the client does not supply.
    pub arguments: Vec<String>,
    /// The JSON of the request body.
    pub body: Option<Vec<u8>>,
    types: PhantomData<fn() -> (Scope, Body)>,
}

impl<Scope, Body> ApiRequest<Scope, Body> {
    pub(crate) fn new(operation: &'static ApiOperation, arguments: Vec<String>) -> Self {
        Self { operation, arguments, body: None, types: PhantomData }
    }

    pub(crate) fn with_body<T: Serialize>(mut self, body: &T) -> Self {
        self.body = Some(serde_json::to_vec(body).expect("the keys of a body are strings"));
        self
    }
}

/// Leaves out the body, which may have secret values.
impl<Scope, Body> std::fmt::Debug for ApiRequest<Scope, Body> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}{:?}", self.operation.id, self.arguments)
    }
}

// A check that accepted every path would go unnoticed, because all declarations pass it.
const _: () = {
    assert!(InProject::has_parameters("/api/v1/projects/{project}/a/{key}/{version}", "{key}{version}"));
    assert!(!InProject::has_parameters("/api/v1/projects/{project}/a/{key}/{version}", "{version}{key}"));
    assert!(!InProject::has_parameters("/api/v1/projects/{project}/a/{key}", ""));
    assert!(!InProject::has_parameters("/api/v1/projects/{project}/a", "{key}"));
    assert!(!InProject::has_parameters("/api/v1/users", ""));
};
