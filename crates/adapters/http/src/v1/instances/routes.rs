//! Conversions of the routes in a report, and of the reply that asks for some.

use application::fleet::{CallCounts, DURATION_BUCKETS, RoutePast, RouteReport, RouteReports, RouteRun};
use domain::{ConfigKey, RouteId, RouteName, RouteVariant, RunKind};
use guardian_api::{RouteBody, RouteCountsBody, RoutePastBody, RouteRunBody, RoutesBody, RunKindBody};
use http::HeaderValue;

/// It quotes nothing, because everyone who may list the instance sees it.
pub(super) const MALFORMED: &str = "routes: a member is missing, unknown, or of the wrong type";

/// Enough for all the routes and variants that a client counts, some of them with two runs.
const ITEMS_MAX: usize = 240;
const UNKNOWN_MAX: usize = 16;

/// The error says why the routes are dropped.
pub(super) fn route_reports(body: &RoutesBody) -> Result<Box<RouteReports>, String> {
    if body.items.len() > ITEMS_MAX || body.unknown.len() > UNKNOWN_MAX {
        return Err(format!(
            "routes: at most {ITEMS_MAX} items and {UNKNOWN_MAX} unknown routes are allowed"
        ));
    }

    let items: Result<_, _> = body.items.iter().map(route_report).collect();
    let mut unknown = body.unknown.clone();
    unknown.sort_unstable();
    unknown.dedup();
    Ok(Box::new(RouteReports { items: items.map_err(|fault| format!("routes: {fault}"))?, unknown }))
}

fn route_report(body: &RouteBody) -> Result<RouteReport, String> {
    let variant = match (&body.flag, &body.variant) {
        (None, None) => None,
        (Some(flag), Some(name)) => {
            let flag = ConfigKey::parse(flag).map_err(|_| "flag must be a config key")?;
            Some(RouteVariant::new(flag, name).map_err(|error| error.to_string())?)
        }
        _ => return Err("flag and variant must come together".to_owned()),
    };

    let RoutePastBody { elapsed_ms, successes, redirects, client_errors, failures, .. } = body.past;
    Ok(RouteReport {
        route: RouteId { name: RouteName::parse(&body.name).map_err(|error| error.to_string())?, variant },
        past: RoutePast { elapsed_ms, successes, redirects, client_errors, failures },
        last_call_ms: body.last_call_ms,
        run: body.run.as_ref().map(|run| route_run(run, body.last_call_ms)).transpose()?,
        counts: body.counts.as_ref().map(call_counts).transpose()?,
    })
}

fn call_counts(body: &RouteCountsBody) -> Result<CallCounts, String> {
    let RouteCountsBody { successes, redirects, client_errors, throttled, failures, ref durations, .. } =
        *body;
    if durations.len() > DURATION_BUCKETS {
        return Err(format!("durations has at most {DURATION_BUCKETS} buckets"));
    }

    Ok(CallCounts {
        total: [successes, redirects, client_errors, throttled, failures]
            .into_iter()
            .fold(0, u64::saturating_add),
        failures,
        refusals: client_errors,
        throttled,
        redirects,
        durations: durations.clone(),
        elapsed_ms: 0,
    })
}

fn route_run(body: &RouteRunBody, last_call_ms: u64) -> Result<RouteRun, &'static str> {
    let RouteRunBody { kind, results, began_ms, last_ms, .. } = *body;
    if results == 0 || began_ms < last_ms || last_ms < last_call_ms {
        return Err(
            "a run needs a result, and began_ms, last_ms and last_call_ms must not rise in this order",
        );
    }

    let kind = match kind {
        RunKindBody::ClientError => RunKind::ClientError,
        RunKindBody::Redirect => RunKind::Redirect,
        _ => RunKind::Failure,
    };
    Ok(RouteRun { kind, results, began_ms, last_ms })
}

/// `None` if the node asks about no route.
pub(super) fn asked_header(numbers: &[u32]) -> Option<HeaderValue> {
    let numbers: Vec<_> = numbers.iter().map(u32::to_string).collect();
    HeaderValue::try_from(numbers.join(", ")).ok().filter(|value| !value.is_empty())
}
