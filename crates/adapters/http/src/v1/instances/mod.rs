//! The instances of an environment: their reports, and lists of them.

mod bodies;
mod measures;
mod routes;

use crate::extract::{
    Caller, EnvironmentPath, InstanceListQuery, InstancePath, NamesUsedKeys, PageQuery, Query, ReadQuery,
    ReportBytes,
};
use crate::page::Listing;
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::routes::routes;
use crate::server::EarlyClose;
use crate::state::Api;
use application::fleet::{InstancePosition, ReportRefusal};
use application::ports::{Consistency, Freshness};
use axum::Router;
use axum::extract::{Extension, OriginalUri, State};
use axum::response::Response;
use bodies::{counts_body, instance_body, instance_report, reported_uses};
use domain::InstanceName;
use guardian_api::{
    ALL_ROUTES_HEADER, InstanceListBody, InstanceReportBody, NEWEST_REPORT_VERSION, REPORT_AFTER_HEADER,
    REPORT_VERSION_HEADER, RESTART_HEADER, ROUTES_HEADER,
};
use http::{HeaderValue, StatusCode, Uri};

pub(super) fn routes() -> Router<Api> {
    routes![list_instances, get_instance, report_instance, delete_instance]
}

/// The fleet matters most during an outage, so a read needs no leader unless it asks for a consistency.
fn freshness(read: &ReadQuery, uri: &Uri) -> Freshness {
    let is_chosen = uri.query().unwrap_or_default().split('&').any(|pair| pair.starts_with("consistency="));
    let asked = read.freshness();
    if is_chosen { asked } else { Freshness { consistency: Consistency::LinearizableOrStale, ..asked } }
}

fn position(text: &str) -> Option<InstancePosition> {
    let (name, credential) = text.split_once(' ')?;
    Some((InstanceName::parse(name).ok()?, credential.to_owned()))
}

async fn list_instances(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    path: EnvironmentPath,
    Query(query): Query<InstanceListQuery>,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let counts_keys = query.by_key;
    let filter = query.filter();
    let list = Listing::new(uri.path(), &format!("{filter:?}"));
    let (page, freshness) = list.request(&page, freshness(&read, &uri), position)?;

    let environment = path.id();
    let instances = api.app.fleet.list(&ctx, &environment, &filter, page, freshness).await?;
    let by_key = if counts_keys {
        Some(api.app.fleet.by_key(&ctx, &environment, &filter, freshness).await?)
    } else {
        None
    };

    let page = instances.page;
    let next = page.next.map(|(name, credential)| format!("{name} {credential}"));
    let body = InstanceListBody {
        items: page.items.iter().map(instance_body).collect(),
        next_page_token: list.token(next.as_deref(), page.revision)?,
        counts: counts_body(&instances.counts),
        silent_watchers: instances.silent_watchers,
        silent_readers: instances.silent_readers.iter().map(bodies::reader_body).collect(),
        complete: instances.is_complete,
        by_key: by_key.map(bodies::by_key_body),
    };
    Ok(Reply::json(StatusCode::OK, &body)?
        .compressible()
        .seen(page.revision, freshness, page.stale_for_ms)
        .done())
}

async fn get_instance(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    path: InstancePath,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let (environment, name) = path.id();
    let freshness = freshness(&read, &uri);
    let found = api.app.fleet.get(&ctx, &environment, &name, freshness).await?;
    let instance = found.item.ok_or_else(|| {
        let detail =
            format!("instance {name} has not reported in environment {}, or has left", environment.name);
        Problem::new(Code::InstanceNotFound, detail)
    })?;
    Ok(Reply::json(StatusCode::OK, &instance_body(&instance))?
        .seen(found.revision, freshness, found.stale_for_ms)
        .done())
}

async fn report_instance(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: InstancePath,
    early_close: Option<Extension<EarlyClose>>,
    NamesUsedKeys(names_keys): NamesUsedKeys,
    bytes: ReportBytes,
) -> Result<Response, Problem> {
    let (environment, name) = path.id();
    let (body, fault) = match bytes.parse_frequent().await {
        Ok(body) => (body, None),
        Err(problem) => {
            let (body, fault) = without_malformed_counts(&bytes).await?.ok_or(problem)?;
            (body, Some(fault))
        }
    };
    let uses = reported_uses(&body, names_keys)?;
    let mut report = instance_report(&ctx, name, body)?;
    if let Some(fault) = fault {
        report.vitals.measure_fault = Some(fault.to_owned());
    }

    // Clients without `sdk` were never told to wait for the response.
    if early_close.is_some() && report.vitals.sdk.is_some() && report.is_routine() {
        return Err(Problem::new(Code::Unavailable, "the connection was closed before this report was read"));
    }

    match api.app.fleet.report(&ctx, &environment, report, &uses).await {
        Ok(reply) => {
            let mut response = Reply::empty(StatusCode::NO_CONTENT).done();
            let after = api.report_groups.pause_ms(reply.report_after);
            response.headers_mut().insert(REPORT_AFTER_HEADER, after.into());
            response.headers_mut().insert(REPORT_VERSION_HEADER, NEWEST_REPORT_VERSION.into());
            if let Some(asked) = routes::asked_header(&reply.asked_routes) {
                response.headers_mut().insert(ROUTES_HEADER, asked);
            }
            if reply.asks_all_routes {
                response.headers_mut().insert(ALL_ROUTES_HEADER, HeaderValue::from_static("true"));
            }
            if let Some(may_restart) = reply.may_restart {
                response.headers_mut().insert(
                    RESTART_HEADER,
                    HeaderValue::from_static(if may_restart { "now" } else { "wait" }),
                );
            }
            Ok(response)
        }
        Err(ReportRefusal::Failed(error)) => Err(error.into()),
        Err(refusal @ ReportRefusal::Quota(quota)) => {
            Err(Problem::new(Code::QuotaExceeded, refusal.to_string())
                .with("limit", quota.name)
                .with("max", quota.max))
        }
    }
}

/// If only the routes or the measures are malformed, the rest of the report still counts. Returns it with the fault.
async fn without_malformed_counts(
    bytes: &ReportBytes,
) -> Result<Option<(InstanceReportBody, &'static str)>, Problem> {
    for (members, fault) in [(&["routes"], routes::MALFORMED), (&["measures"], measures::MALFORMED)] {
        if let Ok(Some(body)) = bytes.parse_without(members).await {
            return Ok(Some((body, fault)));
        }
    }
    let body = bytes.parse_without(&["measures", "routes"]).await?;
    Ok(body.map(|body| (body, measures::MALFORMED)))
}

#[derive(serde::Deserialize)]
pub(crate) struct GoodbyeQuery {
    boot_id: Option<String>,
}

async fn delete_instance(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: InstancePath,
    Query(query): Query<GoodbyeQuery>,
) -> Result<Response, Problem> {
    let (environment, name) = path.id();
    query.boot_id.as_deref().map_or(Ok(()), bodies::check_boot_id)?;
    api.app.fleet.remove(&ctx, &environment, &name, query.boot_id.as_deref()).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}
