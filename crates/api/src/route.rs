//! The part of a report that tells of single routes. `sdks/conformance/routes.md` says how a client counts them.

use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// The form of a report that has `routes`.
pub const ROUTES_REPORT_VERSION: u32 = 3;
/// The response header of a report with the numbers of the routes that the next one should list: `17, 3826002220`.
pub const ROUTES_HEADER: &str = "guardian-routes";
/// The response header of a report whose value `true` asks the next one to list all routes with their counts.
pub const ALL_ROUTES_HEADER: &str = "guardian-all-routes";

/// The routes that may be broken, and those about which the node has asked. It is empty in a healthy service.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct RoutesBody {
    /// One item for each run, and one for a route that was asked for and has none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 240))]
    pub items: Vec<RouteBody>,
    /// The numbers in `Guardian-Routes` for which it has counted no call.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 16, value_type = Vec<u64>))]
    pub unknown: Vec<u32>,
}

/// What an instance has counted for one route.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct RouteBody {
    /// Such as `POST /checkout`, in at most 160 bytes. `*` stands for all requests.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 160, pattern = "line"))]
    pub name: String,
    /// With `variant`: the item counts only the calls that have evaluated this flag.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(max_length = 255, pattern = "config key"))]
    pub flag: Option<String>,
    /// The variant that these calls have got, in at most 64 bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 64, pattern = "line"))]
    pub variant: Option<String>,
    /// The results before the run, or until now if there is none.
    pub past: RoutePastBody,
    /// The time since its last result, in milliseconds.
    pub last_call_ms: u64,
    /// The latest results in a row that are of one kind.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub run: Option<RouteRunBody>,
    /// Only after a response with `Guardian-All-Routes`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub counts: Option<RouteCountsBody>,
}

/// All results of a route since its first call. They only grow.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct RouteCountsBody {
    /// Responses below 300 or with 304, and jobs that have succeeded.
    pub successes: u64,
    /// Other responses below 400.
    pub redirects: u64,
    /// Responses from 400 to 499, except 429.
    pub client_errors: u64,
    /// Responses with the status 429.
    pub throttled: u64,
    /// Responses from 500 on, exceptions, and jobs that have failed.
    pub failures: u64,
    /// The successes and redirects whose durations are known, in the buckets of `measures.work.durations`. Empty
    /// buckets at the end are left out.
    #[cfg_attr(feature = "openapi", schema(max_items = 30))]
    pub durations: Vec<u64>,
}

/// The results of a route in at most 30 minutes.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct RoutePastBody {
    /// The time that the counts cover, in milliseconds.
    pub elapsed_ms: u64,
    /// Responses below 300 or with 304, and jobs that have succeeded.
    pub successes: u64,
    /// Other responses below 400.
    pub redirects: u64,
    /// Responses from 400 to 499.
    pub client_errors: u64,
    /// Responses from 500 on, exceptions, and jobs that have failed.
    pub failures: u64,
}

/// The latest results of a route in a row that are of one kind.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct RouteRunBody {
    /// The result that it repeats.
    pub kind: RunKindBody,
    /// Their number.
    #[cfg_attr(feature = "openapi", schema(minimum = 1))]
    pub results: u64,
    /// The time since the second of them, or since the only one, in milliseconds. The first may have been chance.
    pub began_ms: u64,
    /// The time since the last of them, in milliseconds.
    pub last_ms: u64,
}

/// The result that a run repeats.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
#[serde(rename_all = "snake_case")]
pub enum RunKindBody {
    /// A status from 500 on, an exception, or a job that has failed.
    Failure,
    /// A status from 400 to 499.
    ClientError,
    /// A status from 300 to 399, except 304.
    Redirect,
}
