//! The last uses of a project's configs.

use super::overview::listing;
use crate::extract::{Caller, LastUseQuery, PageQuery, ProjectPath, Query, ReadQuery};
use crate::problem::Problem;
use crate::routes::routes;
use crate::state::Api;
use crate::times::rfc3339;
use application::overview::{KeyLastUse, ProjectPart};
use application::ports::identity::UseDay;
use application::{LastUse, UnknownUse, UseState};
use axum::Router;
use axum::extract::{OriginalUri, State};
use axum::response::Response;
use domain::ConfigKey;
use guardian_api::{EnvironmentUseBody, KeyUseItem, LastUseBody};

pub(super) fn routes() -> Router<Api> {
    routes![list_last_uses]
}

async fn list_last_uses(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    path: ProjectPath,
    Query(query): Query<LastUseQuery>,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let part = ProjectPart { project: path.project, environments: query.environment, prefix: query.prefix };
    let list = listing(&uri, &part, &format!("{:?}", query.unused_days));
    let (request, freshness) = list.request(&page, read.freshness(), |text| ConfigKey::parse(text).ok())?;
    let page = api.app.overview.last_uses(&ctx, &part, query.unused_days, request, freshness).await?;
    let items = page.items.into_iter().map(key_use_item).collect();
    list.answer(items, page.next.as_ref().map(ConfigKey::as_str), page.revision, freshness, page.stale_for_ms)
}

fn key_use_item(row: KeyLastUse) -> KeyUseItem {
    let environments = row.environments.into_iter();
    let environments = environments.map(|(name, own)| EnvironmentUseBody::new(name.to_string(), body(own)));
    KeyUseItem::new(row.key.to_string(), body(row.overall), environments.collect())
}

fn body(last_use: LastUse) -> LastUseBody {
    let (state, since, reason) = match last_use.state {
        UseState::Used => ("used", None, None),
        UseState::Unused { since } => ("unused", Some(since), None),
        UseState::Unknown(reason) => ("unknown", None, Some(reason_text(reason))),
    };
    let mut body = LastUseBody::new(state);
    body.last_used_on = last_use.day.map(date);
    body.unused_since = since.map(date);
    body.unknown_reason = reason.map(str::to_owned);
    body
}

fn reason_text(reason: UnknownUse) -> &'static str {
    match reason {
        UnknownUse::NewRecord => "new_record",
        UnknownUse::NoAccess => "no_access",
        UnknownUse::Bulk => "bulk",
        UnknownUse::Segment => "segment",
        UnknownUse::NoDatabase => "no_database",
    }
}

fn date(day: UseDay) -> String {
    rfc3339(day.start()).split('T').take(1).collect()
}
