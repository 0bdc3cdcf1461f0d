//! The clauses about a broken route that rollouts and alerts share.

use domain::{EventCounts, FailedRoute, RouteId, RunKind};

/// Such as "POST /checkout failed 14 times in a row". Not everyone who reads it may know the key of a flag.
pub(crate) fn route_run(failed: &FailedRoute, names_flag: bool) -> String {
    let verb = match (failed.kind, failed.route.name.is_all_requests()) {
        (RunKind::Failure, _) => "failed",
        (RunKind::ClientError, true) => "were refused with a 4xx status",
        (RunKind::ClientError, false) => "was refused with a 4xx status",
        (RunKind::Redirect, true) => "were redirected",
        (RunKind::Redirect, false) => "was redirected",
    };
    let times = if failed.results == 1 {
        "once".to_owned()
    } else {
        format!("{} times in a row", grouped(failed.results))
    };
    format!("{} {verb} {times}", route_subject(&failed.route, "requests", names_flag))
}

/// Such as "Before, 2 of 1,830 calls failed".
pub(crate) fn route_past(failed: &FailedRoute) -> String {
    past("calls", failed.kind, failed.earlier)
}

/// The same for all routes together.
pub(crate) fn service_past(kind: RunKind, earlier: EventCounts) -> String {
    past("calls of the service", kind, earlier)
}

fn past(calls: &str, kind: RunKind, earlier: EventCounts) -> String {
    let verb = match kind {
        RunKind::Failure => "failed",
        RunKind::ClientError => "were refused",
        RunKind::Redirect => "were redirected",
    };
    format!("Before, {} of {} {calls} {verb}", grouped(earlier.bad), grouped(earlier.total))
}

/// `all` stands for the route `*`.
pub(crate) fn route_subject(route: &RouteId, all: &str, names_flag: bool) -> String {
    let name = if route.name.is_all_requests() { all } else { route.name.as_str() };
    match &route.variant {
        None => name.to_owned(),
        Some(variant) if names_flag => {
            format!("{name} with the variant {} of {}", variant.name, variant.flag)
        }
        Some(_) => format!("{name} with one variant of a flag"),
    }
}

pub(crate) fn grouped(number: u64) -> String {
    if number < 1000 {
        number.to_string()
    } else {
        format!("{},{:03}", grouped(number / 1000), number % 1000)
    }
}
