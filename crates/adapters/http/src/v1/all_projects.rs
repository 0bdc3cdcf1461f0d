//! Reads across all projects that the caller may read: the feed, the search and the alerts.

use super::actors::{authored_in_projects, reviewed};
use super::history::name_segments;
use super::names::add_names;
use crate::convert::alert::alert_body;
use crate::convert::overview::{
    activity_item, feed_position, feed_position_text, search_item, search_position, search_position_text,
    with_effects,
};
use crate::extract::{ActivityQuery, AlertListQuery, Caller, PageQuery, Query, ReadQuery, SearchQuery};
use crate::page::Listing;
use crate::problem::Problem;
use crate::routes::routes;
use crate::state::Api;
use application::EffectiveChange;
use application::overview::{ActivityEntry, ConfigSelection};
use axum::Router;
use axum::extract::{OriginalUri, State};
use axum::response::Response;
use domain::{AlertId, AlertState, EnvironmentName, ProjectName};
use guardian_api::{FeedItem, ProjectAlertItem, ProjectSearchItem};
use http::Uri;

pub(super) fn routes() -> Router<Api> {
    routes![list_feed, search_all_projects, list_all_alerts]
}

/// The list of a selection. `rest` is the rest of its filter.
fn listing(uri: &Uri, selection: &ConfigSelection, rest: &str) -> Listing {
    let environments: Vec<&str> = selection.environments.iter().map(EnvironmentName::as_str).collect();
    Listing::new(uri.path(), &format!("{}\0{}\0{rest}", environments.join(" "), selection.prefix))
}

fn project_of(entry: &ActivityEntry) -> &ProjectName {
    match &entry.change {
        EffectiveChange::Layer(layer) => &layer.id.project,
        EffectiveChange::Base { environment, .. } => &environment.project,
    }
}

async fn list_feed(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    Query(query): Query<ActivityQuery>,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let options = query.options();
    let environments = query.environment.into_iter().collect();
    let selection = ConfigSelection { environments, prefix: query.prefix };
    let list = listing(&uri, &selection, &format!("{:?}", options.filter));
    let (request, freshness) = list.request(&page, read.freshness(), feed_position)?;
    let page = api.app.overview.feed(&ctx, &selection, &options, request, freshness).await?;

    let projects: Vec<&ProjectName> = page.items.iter().map(project_of).collect();
    let versions: Vec<_> = page.items.iter().map(|entry| entry.change.layer()).collect();
    let item =
        |entry: &ActivityEntry| FeedItem::new(project_of(entry).to_string(), activity_item(&entry.change));
    let mut items: Vec<FeedItem> = page.items.iter().map(item).collect();
    let changes = items.iter_mut().map(|item| &mut item.activity.change).collect();
    name_segments(&api, &ctx, changes, &versions, page.revision).await?;
    let items = authored_in_projects(&api, &ctx, &projects, freshness, items).await;
    let items = with_effects(reviewed(items, versions.into_iter()), page.items);

    let next = page.next.as_ref().map(feed_position_text);
    list.answer(items, next.as_deref(), page.revision, freshness, page.stale_for_ms)
}

async fn search_all_projects(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    Query(query): Query<SearchQuery>,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let text = query.text()?.to_owned();
    let selection = ConfigSelection { environments: query.environment, prefix: query.prefix };
    let list = listing(&uri, &selection, &text);
    let (request, freshness) = list.request(&page, read.freshness(), search_position)?;
    let page = api.app.overview.search_all_projects(&ctx, &selection, &text, request, freshness).await?;

    let item =
        |(project, found): (ProjectName, _)| ProjectSearchItem::new(project.to_string(), search_item(found));
    let items = page.items.into_iter().map(item).collect();
    let next = page.next.as_ref().map(search_position_text);
    list.answer(items, next.as_deref(), page.revision, freshness, page.stale_for_ms)
}

async fn list_all_alerts(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    Query(filter): Query<AlertListQuery>,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let list = Listing::new(uri.path(), filter.state.map_or("", AlertState::name));
    let (request, freshness) = list.request(&page, read.freshness(), alert_position)?;
    let page = api.app.alerts.list_all(&ctx, filter.state, request, freshness).await?;

    let mut alerts: Vec<_> = page.items.iter().map(alert_body).collect();
    add_names(&api, &ctx, None, freshness, &mut alerts).await;
    for (shown, alert) in page.items.iter().zip(&mut alerts) {
        // The name of an API key is only known within its project.
        let project = Some(&shown.alert.id.project);
        alert.names.extend(api.app.overview.key_names(&ctx, project, freshness, vec![&alert.actor]).await);
    }
    let projects = page.items.iter().map(|shown| shown.alert.id.project.to_string());
    let items = projects.zip(alerts).map(|(project, alert)| ProjectAlertItem::new(project, alert)).collect();

    let next = page.next.map(|id| format!("{} {}", id.project, id.number));
    list.answer(items, next.as_deref(), page.revision, freshness, page.stale_for_ms)
}

fn alert_position(text: &str) -> Option<AlertId> {
    let (project, number) = text.split_once(' ')?;
    Some(AlertId { project: ProjectName::parse(project).ok()?, number: number.parse().ok()? })
}
