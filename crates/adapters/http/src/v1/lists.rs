//! Lists of configs, now or at an earlier moment, and waiting for a list to change.

use super::wait::first_read;
use super::watching::enter;
use crate::convert::config::config_item;
use crate::extract::{
    ConfigListQuery, EnvironmentPath, IfNoneMatch, Include, KeyQuery, MomentQuery, PageQuery, Query,
    ReadQuery, ReadingCaller, RevealQuery, WaitQuery,
};
use crate::page::Listing;
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use crate::tenant_limits::{ReservedBytes, Tenant};
use application::ports::{Consistency, Freshness};
use application::{
    ConfigList, LIST_CONTENT_BYTES_MAX, Moment, Page, PageRequest, RequestContext, ResolvedConfig,
};
use axum::Router;
use axum::body::HttpBody as _;
use axum::extract::{OriginalUri, State};
use axum::response::Response;
use domain::limits::DOCUMENT_BYTES_MAX;
use domain::{ConfigKey, Digest, EnvironmentId, Revision};
use guardian_api::Staged;
use http::StatusCode;
use tokio::time::{Instant, sleep_until};

/// Maximum size of a page with documents, in bytes: the list limit plus one document, because the last document may
/// cross the limit.
const PAGE_BYTES_MAX: usize = LIST_CONTENT_BYTES_MAX + DOCUMENT_BYTES_MAX;
/// Characters of the digest in the entity tag of a list.
const TAG_CHARS: usize = 32;

pub(super) fn routes() -> Router<Api> {
    routes![list_configs]
}

/// The parsed request of a list.
struct ListRequest<'a> {
    ctx: &'a RequestContext,
    environment: &'a EnvironmentId,
    list: ConfigList,
    page: PageRequest<ConfigKey>,
    freshness: Freshness,
}

type ConfigPage = Page<ResolvedConfig, ConfigKey>;

async fn list_configs(
    State(api): State<Api>,
    ReadingCaller(ctx): ReadingCaller,
    OriginalUri(uri): OriginalUri,
    path: EnvironmentPath,
    Query(keys): Query<KeyQuery>,
    Query(filter): Query<ConfigListQuery>,
    Query(past): Query<MomentQuery>,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
    Query(wait): Query<WaitQuery>,
    Query(form): Query<RevealQuery>,
    if_none_match: IfNoneMatch,
) -> Result<Response, Problem> {
    let ctx = form.of(ctx);
    let moment = past.moment()?;
    check(&filter, moment, &page, &wait)?;

    let listing = Listing::new(uri.path(), &listed(&keys.text(), &filter, moment));
    let (page, freshness) = listing.request(&page, read.freshness(), |text| ConfigKey::parse(text).ok())?;
    let with_content = filter.include == Include::Content;
    let ConfigListQuery { deleted, layer: own, .. } = filter;
    let list = ConfigList { filter: keys.filter()?, with_content, moment, deleted, own };
    let environment = path.id();
    let asked = ListRequest { ctx: &ctx, environment: &environment, list, page, freshness };

    let outcome = read_or_wait(&api, &asked, &if_none_match, &wait).await?;
    let ReadPage { configs, candidates, reserved } = match outcome {
        ListOutcome::Page(read) => read,
        ListOutcome::Unchanged(same) => {
            let reply = Reply::empty(StatusCode::NOT_MODIFIED).weak_etag(&same.tag).staged(&same.candidates);
            return Ok(reply.seen(same.revision, freshness, same.stale_for_ms).stored_for(&ctx).done());
        }
    };

    let items = configs
        .items
        .iter()
        .map(|item| Staged { item: config_item(item, with_content), change_request: item.candidate() })
        .collect();
    let tag = tag(&configs, &candidates);
    let next = configs.next.as_ref().map(ConfigKey::as_str);
    let response =
        listing.tagged_answer(items, next, &tag, configs.revision, freshness, configs.stale_for_ms)?;
    let mut response = Reply::from(response).staged(&candidates).stored_for(&ctx).done();

    // The reservation was for the largest possible page. The part that this page needs is held until it is sent.
    if let Some(reserved) = reserved {
        let bytes = response.body().size_hint().exact().and_then(|bytes| usize::try_from(bytes).ok());
        response.extensions_mut().insert(reserved.shrunk(bytes.unwrap_or(PAGE_BYTES_MAX)));
    }
    Ok(response)
}

/// Refuses invalid combinations of parameters.
fn check(
    filter: &ConfigListQuery,
    moment: Moment,
    page: &PageQuery,
    wait: &WaitQuery,
) -> Result<(), Problem> {
    let refused = |parameter: &str, detail: &str| {
        Err(Problem::new(Code::InvalidParameter, detail).with("parameter", parameter))
    };
    if filter.deleted && moment != Moment::Now {
        return refused("deleted", "deleted applies only to the current state: leave out revision and at");
    }
    if filter.deleted && filter.include == Include::Content {
        return refused("include", "deleted configs have no document: leave out include");
    }
    if !wait.wait.is_zero() && (moment != Moment::Now || page.page_token.is_some()) {
        return refused(
            "wait",
            "wait applies only to the first page of the current state: leave out revision, at and page_token",
        );
    }
    Ok(())
}

/// The filter as text, to bind a page token to it.
fn listed(keys: &str, filter: &ConfigListQuery, moment: Moment) -> String {
    let deleted = if filter.deleted { "\0deleted" } else { "" };
    let own = if filter.layer { "\0own" } else { "" };
    match moment {
        Moment::Now => format!("{keys}{deleted}{own}"),
        Moment::Revision(revision) => format!("{keys}{own}\0revision={revision}"),
        Moment::Time(at) => format!("{keys}{own}\0at={}", at.0),
    }
}

/// A page, and the response bytes reserved for it.
struct ReadPage {
    configs: ConfigPage,
    /// The change requests whose candidates the list includes.
    candidates: Vec<u64>,
    reserved: Option<ReservedBytes>,
}

/// The metadata of a page that the client already has.
struct UnchangedPage {
    tag: String,
    candidates: Vec<u64>,
    revision: Revision,
    stale_for_ms: Option<u64>,
}

enum ListOutcome {
    Page(ReadPage),
    Unchanged(UnchangedPage),
}

/// Reads the list. Waits until the list differs from the client's copy, or until the wait ends.
async fn read_or_wait(
    api: &Api,
    asked: &ListRequest<'_>,
    if_none_match: &IfNoneMatch,
    wait: &WaitQuery,
) -> Result<ListOutcome, Problem> {
    let until = Instant::now() + wait.wait;
    let slot = first_read(api, asked.ctx, &asked.environment.project, asked.freshness, wait).await?;

    // Subscribe, and take the fingerprint (a digest of keys and versions), before the read. A change right after the
    // read would otherwise be missed.
    let mut signal = api.app.watches.follow(asked.environment);
    let waits = !wait.wait.is_zero() && if_none_match.is_any();
    // Ignore an error: a lagging node may not have the environment yet. The read below waits until it does.
    let mut before = if waits { fingerprint(api, asked).await.ok() } else { None };
    let mut same = match read(api, asked, asked.freshness, if_none_match).await? {
        ListOutcome::Unchanged(same) if waits => same,
        answer => return Ok(answer),
    };

    // From here on the request counts as a watcher. With its request slot, it would block other requests while idle.
    let mut watching = enter(api, &asked.ctx.actor, &asked.environment.project).await?;
    drop(slot);

    loop {
        // The signal fires for any change in the environment. The fingerprint tells whether it concerns this page.
        let now = Some(fingerprint(api, asked).await?);
        if now != before {
            before = now;
            // This node has reached the revision of the first read, so local reads suffice from here.
            match read(api, asked, Freshness::STALE, if_none_match).await? {
                ListOutcome::Unchanged(again) => same = again,
                page @ ListOutcome::Page(_) => return Ok(page),
            }
        }
        tokio::select! {
            more = signal.changed() => if !more { return Ok(ListOutcome::Unchanged(same)) },
            () = sleep_until(until) => return Ok(ListOutcome::Unchanged(same)),
            () = watching.stopped() => return Ok(ListOutcome::Unchanged(same)),
        }
    }
}

async fn read(
    api: &Api,
    asked: &ListRequest<'_>,
    freshness: Freshness,
    if_none_match: &IfNoneMatch,
) -> Result<ListOutcome, Problem> {
    let ListRequest { ctx, environment, list, page, .. } = asked;
    // Reserve the maximum size of the documents before reading them, so that the budget also bounds the pages that are
    // still being built.
    let reserved = if list.with_content {
        let tenant = Tenant::in_project(ctx, &environment.project);
        Some(api.response_budget.reserve(&ctx.actor, &tenant, PAGE_BYTES_MAX).await?)
    } else {
        None
    };

    let is_cached =
        |configs: &ConfigPage, candidates: &[u64]| if_none_match.has_tag(&tag(configs, candidates));
    let (mut configs, candidates) =
        api.app.configs.list_staged(ctx, environment, list, page.clone(), freshness, &is_cached).await?;
    // A repeated local read is at least as new as the first read of this request, so it is still linearizable.
    if asked.freshness.consistency == Consistency::Linearizable {
        configs.stale_for_ms = None;
    }
    let tag = tag(&configs, &candidates);

    Ok(if if_none_match.has_tag(&tag) {
        let revision = configs.revision;
        let stale_for_ms = configs.stale_for_ms;
        ListOutcome::Unchanged(UnchangedPage { tag, candidates, revision, stale_for_ms })
    } else {
        ListOutcome::Page(ReadPage { configs, candidates, reserved })
    })
}

async fn fingerprint(api: &Api, asked: &ListRequest<'_>) -> Result<Digest, Problem> {
    let ListRequest { ctx, environment, list, page, .. } = asked;
    Ok(api.app.configs.fingerprint(ctx, environment, list, page.size).await?)
}

/// The entity tag of a page, in quotes. It changes when a config on the page changes, appears or disappears,
/// when the next page starts elsewhere, and when the candidates are others.
fn tag(configs: &ConfigPage, candidates: &[u64]) -> String {
    let mut text: Vec<u8> = candidates.iter().flat_map(|number| number.to_be_bytes()).collect();
    for item in &configs.items {
        text.extend_from_slice(item.id.key.as_str().as_bytes());
        text.push(0);
        text.extend_from_slice(&item.version.0.to_be_bytes());
        text.extend(item.tag().revision.iter().flat_map(|revision| revision.0.to_be_bytes()));
    }

    let next = configs.next.as_ref().map_or("", ConfigKey::as_str);
    let mut digest = Digest::of(&[&text, b"\0", next.as_bytes()]).to_string();
    digest.truncate(TAG_CHARS);
    format!("\"{digest}\"")
}
