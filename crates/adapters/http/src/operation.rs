//! Operation properties for the HTTP middleware (the edge). They are declared with each operation and read from the
//! `OpenAPI` document.

use crate::path_item::operations;
use http::Method;
use serde::Deserialize;
use std::collections::BTreeSet;
use std::collections::HashMap;
use std::time::Duration;
use utoipa::openapi::path::{Operation, Parameter, ParameterIn};
use utoipa::openapi::schema::Schema;
use utoipa::openapi::{OpenApi as Document, RefOr};

/// The extension of an operation that names its [`Handling`]: `extensions(("x-handling" = json!("watch")))`. It is
/// not published.
const HANDLING: &str = "x-handling";
/// Timeout of an import. An import normally stops itself earlier and reports how far it got.
const IMPORT_TIMEOUT: Duration = Duration::from_mins(10);

/// How the edge handles the requests of an operation.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Handling {
    /// Rate limits by principal, and the configured timeout.
    #[default]
    Standard,
    /// A probe: no rate limit, any `Accept`, and served when the node has too many connections.
    Probe,
    /// Opens a session or an account: rate limit by address.
    SignIn,
    /// The password sign-in: as `SignIn`, but users who signed in from the address recently are exempt from the limit.
    Login,
    /// An operation that takes a random token. The address limit applies only to failed requests, so a valid token is
    /// never blocked.
    Token,
    /// As `Token`, for the redirect of an identity provider, which adds query parameters of its own: `iss`,
    /// `session_state`, `scope`, `error_description`.
    Callback,
    /// Opens a watch, which has its own rate limit.
    Watch,
    /// An import: many changes, with its own timeout. It ends when its client disconnects, and it can be repeated
    /// without an idempotency key, because it skips items that are already imported.
    Import,
    /// A read through a drop-in endpoint, with any method. Its dialect checks media types and parameters.
    #[serde(skip)]
    DropIn,
}

impl Handling {
    /// Whether only failed requests are counted by address.
    pub(crate) fn takes_token(self) -> bool {
        matches!(self, Self::Token | Self::Callback)
    }

    /// The timeout, if it overrides the configured timeout.
    pub(crate) fn timeout(self) -> Option<Duration> {
        (self == Self::Import).then_some(IMPORT_TIMEOUT)
    }
}

/// Properties of an operation.
#[derive(Debug)]
pub(crate) struct OperationInfo {
    /// The operation id.
    pub(crate) id: String,
    /// Whether the operation authenticates the caller.
    pub(crate) identifies: bool,
    /// The media types of its successful responses.
    pub(crate) produces: Vec<String>,
    /// Its query parameters, and whether each may be repeated.
    pub(crate) parameters: Vec<(String, bool)>,
    /// The request headers that it documents.
    pub(crate) headers: Vec<String>,
    /// How the edge handles the operation.
    pub(crate) handling: Handling,
}

/// The properties of all operations, by route template and method.
pub(crate) struct Operations(HashMap<String, Vec<(Method, OperationInfo)>>);

impl Operations {
    /// Reads the properties from the document. An alias has the properties of its route.
    pub(crate) fn of(document: &mut Document, aliases: &[(&str, &str)]) -> Self {
        let mut all: HashMap<_, Vec<_>> = HashMap::new();
        for (path, item) in &mut document.paths.paths {
            let names = aliases.iter().filter(|(_, route)| route == path).map(|(alias, _)| *alias);
            for name in names.chain([path.as_str()]) {
                let found =
                    operations(item).map(|(method, operation)| (method, OperationInfo::of(operation)));
                all.entry(name.to_owned()).or_default().extend(found);
            }
        }
        Self(all)
    }

    /// The operation of a method on a route; `HEAD` is the same as `GET`.
    pub(crate) fn find(&self, method: &Method, route: &str) -> Option<&OperationInfo> {
        let method = if method == Method::HEAD { &Method::GET } else { method };
        self.0.get(route)?.iter().find(|(known, _)| known == method).map(|(_, operation)| operation)
    }
}

impl OperationInfo {
    fn of(operation: &Operation) -> Self {
        Self {
            id: operation.operation_id.clone().unwrap_or_default(),
            identifies: operation.security.is_some(),
            produces: produces(operation),
            parameters: query_parameters(operation),
            headers: parameters_in(operation, ParameterIn::Header)
                .map(|header| header.name.clone())
                .collect(),
            handling: handling(operation),
        }
    }
}

/// How the edge handles the operation.
pub(crate) fn handling(operation: &Operation) -> Handling {
    let Some(value) = operation.extensions.as_ref().and_then(|all| all.get(HANDLING)) else {
        return Handling::Standard;
    };
    Handling::deserialize(value).expect("the extension x-handling is a variant of Handling")
}

/// Removes the extensions that only this program reads.
pub(crate) fn remove_handling(document: &mut Document) {
    for item in document.paths.paths.values_mut() {
        for (_, operation) in operations(item) {
            operation.extensions = None;
        }
    }
}

fn parameters_in(operation: &Operation, place: ParameterIn) -> impl Iterator<Item = &Parameter> {
    let all = operation.parameters.iter().flatten().filter_map(|parameter| match parameter {
        RefOr::T(parameter) => Some(parameter),
        RefOr::Ref(_) => None,
    });
    all.filter(move |parameter| parameter.parameter_in == place)
}

/// The query parameters of an operation, and whether each may be repeated.
fn query_parameters(operation: &Operation) -> Vec<(String, bool)> {
    let in_query = parameters_in(operation, ParameterIn::Query);
    let repeats = |parameter: &Parameter| matches!(parameter.schema, Some(RefOr::T(Schema::Array(_))));
    in_query.map(|parameter| (parameter.name.clone(), repeats(parameter))).collect()
}

/// The media types of an operation's successful responses; none if any of these responses is empty.
fn produces(operation: &Operation) -> Vec<String> {
    if operation.responses.responses.contains_key("204") {
        return Vec::new();
    }
    let responses = operation.responses.responses.iter();
    let good = responses.filter(|(status, _)| status.starts_with('2'));
    let kinds = good.filter_map(|(_, response)| match response {
        RefOr::T(response) => Some(response.content.keys().cloned()),
        RefOr::Ref(_) => None,
    });
    kinds.flatten().collect::<BTreeSet<_>>().into_iter().collect()
}
