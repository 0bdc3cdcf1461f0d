//! What the declaration of an operation consists of. The declarations are in [`crate::operations`].

pub mod parameter;
mod request;
pub mod response;

pub use request::{AnyBody, ApiRequest, Holds, InCluster, InEnvironment, InProject};

use crate::Code;
use crate::operations::parameters::{DRY_RUN_QUERY, IDEMPOTENCY_KEY, MESSAGE_QUERY, ROUTE_QUERY};
use parameter::Parameter;
use response::{OtherBody, Response};
use std::time::Duration;

/// The cookie that holds the access token of a browser session.
pub const SESSION_COOKIE: &str = "__Host-guardian_session";

/// The HTTP methods that operations have.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Method {
    GET,
    PUT,
    POST,
    DELETE,
    PATCH,
}

impl Method {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::GET => "GET",
            Self::PUT => "PUT",
            Self::POST => "POST",
            Self::DELETE => "DELETE",
            Self::PATCH => "PATCH",
        }
    }
}

/// Which rate limit and timeout the server gives to the requests of an operation.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum Handling {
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
    DropIn,
}

impl Handling {
    /// Whether only failed requests are counted by address.
    pub fn takes_token(self) -> bool {
        matches!(self, Self::Token | Self::Callback)
    }

    /// The timeout, if it overrides the configured one. An import normally stops itself earlier, and reports how far it
    /// got.
    pub fn timeout(self) -> Option<Duration> {
        (self == Self::Import).then_some(Duration::from_mins(10))
    }
}

/// How a change of the replicated state meets the policies. Every such change has a dry run.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum StateChange {
    /// A policy may refuse it, but it cannot ask for approval.
    Direct,
    /// It can become a change request, and then responds with 202.
    Reviewable,
    /// It starts, makes or checks a change request, and has only these parameters of [`ROUTE_QUERY`].
    OfRequest(&'static [&'static str]),
}

/// An operation of the API.
#[derive(Debug)]
pub struct ApiOperation {
    /// The `operationId`, which is the name of its function.
    pub id: &'static str,
    pub method: Method,
    /// The path, with its parameters in braces.
    pub path: &'static str,
    /// The part of the document that lists it.
    pub tag: &'static str,
    /// The lines of its doc comment.
    pub documentation: &'static [&'static str],
    /// Whether it needs no authentication.
    pub is_anonymous: bool,
    pub handling: Handling,
    /// Set if it changes the replicated state. Changes of users and of the cluster's members leave it unset, and so do
    /// reports, alarms and deliveries.
    pub change: Option<StateChange>,
    /// Its query parameters and headers, without those that follow from `change`.
    pub parameters: &'static [&'static [Parameter]],
    /// A request body that is not the JSON of one type.
    pub other_body: Option<OtherBody>,
    /// Its successful responses.
    pub responses: &'static [Response],
    /// The codes of its refusals. An operation with authentication also has [`crate::operations::refusals::COMMON`].
    pub refusals: &'static [&'static [Code]],
    #[cfg(feature = "openapi")]
    pub schemas: crate::body_schemas::BodySchemas,
}

impl ApiOperation {
    /// The values of the fields that a declaration leaves out.
    pub(crate) const DEFAULT: Self = Self {
        id: "",
        method: Method::GET,
        path: "",
        tag: "",
        documentation: &[],
        is_anonymous: false,
        handling: Handling::Standard,
        change: None,
        parameters: &[],
        other_body: None,
        responses: &[],
        refusals: &[],
        #[cfg(feature = "openapi")]
        schemas: crate::body_schemas::BodySchemas::of::<crate::NoBody>(&[]),
    };

    pub fn takes_idempotency_key(&self) -> bool {
        self.change.is_some() && self.handling != Handling::Import
    }

    /// All its query parameters and headers.
    pub fn all_parameters(&self) -> impl Iterator<Item = &'static Parameter> {
        let of_change: &[&[Parameter]] = match self.change {
            None => &[],
            Some(_) if self.takes_idempotency_key() => &[DRY_RUN_QUERY, MESSAGE_QUERY, IDEMPOTENCY_KEY],
            Some(_) => &[DRY_RUN_QUERY],
        };
        let of_route = ROUTE_QUERY.iter().filter(|parameter| match self.change {
            Some(StateChange::Reviewable) => true,
            Some(StateChange::OfRequest(names)) => names.contains(&parameter.name),
            Some(StateChange::Direct) | None => false,
        });
        self.parameters.iter().chain(of_change).copied().flatten().chain(of_route)
    }

    /// Whether a path without a query belongs to this operation.
    pub fn has_path(&self, path: &str) -> bool {
        let mut given = path.split('/');
        let is_next = |own: &str| given.next().is_some_and(|segment| segment == own || own.starts_with('{'));
        self.path.split('/').all(is_next) && given.next().is_none()
    }
}

/// Declares operations. `InProject` and `InEnvironment` say which client supplies the first parameters of the path, and
/// the arguments are the others. The braces hold fields of [`ApiOperation`].
macro_rules! operations {
    (
        tag $tag:literal;
        $(
            $(#[doc = $line:literal])+
            $method:ident $path:literal
            $name:ident($scope:ident $(, $argument:ident: $kind:ty)*) $(takes $body:ident)? -> $response:ty {
                $($field:ident: $value:expr,)*
            }
        )*
    ) => {
        pub(super) const DECLARED: &[&crate::operation::ApiOperation] = &[$(&$name::OPERATION),*];

        $(
            $(#[doc = $line])+
            // Inlining leaves the serializer of the body to the programs that send it.
            #[inline]
            pub fn $name($($argument: $kind,)* $(body: &$body)?) -> crate::operation::ApiRequest<$scope, $response> {
                crate::operation::ApiRequest::new(&$name::OPERATION, vec![$($argument.to_string()),*])
                    $(.with_body::<$body>(body))?
            }

            #[doc(hidden)]
            pub mod $name {
                use super::*;
                use crate::operation::{Method, ApiOperation};

                const HEAD: ApiOperation = ApiOperation {
                    id: stringify!($name),
                    method: Method::$method,
                    path: $path,
                    tag: $tag,
                    documentation: &[$($line),+],
                    #[cfg(feature = "openapi")]
                    schemas: crate::body_schemas::BodySchemas::of::<$response>(
                        &[$(crate::body_schemas::register::<$body>)?],
                    ),
                    ..ApiOperation::DEFAULT
                };
                pub const OPERATION: ApiOperation = ApiOperation { $($field: $value,)* ..HEAD };

                const _: () = assert!(
                    $scope::has_parameters($path, concat!($("{", stringify!($argument), "}"),*)),
                    concat!("the path of `", stringify!($name), "` does not fit its scope and its arguments"),
                );
            }
        )*
    };
}

pub(crate) use operations;
