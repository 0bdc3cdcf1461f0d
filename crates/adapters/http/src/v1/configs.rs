//! Reading, writing and deleting configs.

use super::outcome::{gone, make, respond};
use super::wait;
use crate::convert::config::{binding_change, config_body, layer_content, layer_mode, written_body};
use crate::extract::{
    ChangeContext, ConfigPath, IfMatch, IfNoneMatch, JsonBody, PutPrecondition, Query, ReadQuery,
    ReadingCaller, RevealQuery, SetsQuery, StateQuery, StateSelector, WaitQuery,
};
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::resource_path::segment;
use crate::routes::routes;
use crate::state::Api;
use application::{
    AtRevision, ChangeResult, ChangeRoute, DeleteConfig, Moment, PutConfig, RequestContext, ResolvedConfig,
    WrittenConfig,
};
use axum::Router;
use axum::body::Body;
use axum::extract::State;
use axum::response::Response;
use bytes::Bytes;
use domain::{ChangeWindow, ConfigId, Content, LayerMode, RequestTerms};
use guardian_api::{ConfigPut, Staged};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![get_config, put_config, delete_config, get_config_content]
}

async fn get_config(
    State(api): State<Api>,
    ReadingCaller(ctx): ReadingCaller,
    path: ConfigPath,
    Query(past): Query<StateQuery>,
    Query(read): Query<ReadQuery>,
    Query(wait): Query<WaitQuery>,
    Query(form): Query<RevealQuery>,
    if_none_match: IfNoneMatch,
) -> Result<Response, Problem> {
    let ctx = form.of(ctx);
    let document = read_selected(&api, &ctx, &path.id(), &past, &read, &wait, &if_none_match).await?;

    let reply = match unchanged(&document, &past, &if_none_match) {
        Some(reply) => reply,
        None => match (config_body(&document.item)?, document.item.candidate()) {
            (item, None) => Reply::json(StatusCode::OK, &item)?,
            (item, change_request) => Reply::json(StatusCode::OK, &Staged { item, change_request })?,
        },
    };
    Ok(tagged(reply, &document, &read, &ctx))
}

async fn get_config_content(
    State(api): State<Api>,
    ReadingCaller(ctx): ReadingCaller,
    path: ConfigPath,
    Query(past): Query<StateQuery>,
    Query(read): Query<ReadQuery>,
    Query(wait): Query<WaitQuery>,
    Query(form): Query<RevealQuery>,
    if_none_match: IfNoneMatch,
) -> Result<Response, Problem> {
    let ctx = form.of(ctx);
    let mut document = read_selected(&api, &ctx, &path.id(), &past, &read, &wait, &if_none_match).await?;
    application::require_reveal_choice(&ctx, &document.item)?;

    let reply = match (unchanged(&document, &past, &if_none_match), document.item.config.content.take()) {
        (Some(reply), _) => reply,
        (None, Some(content)) => Reply::json_text(Body::from(Bytes::from_owner(Text(content)))),
        (None, None) if document.item.mode == LayerMode::Hide => Reply::json_text(Body::from("null")),
        (None, None) => return Err(Problem::internal("the config has no document")),
    };
    Ok(tagged(reply, &document, &read, &ctx))
}

/// Reads the config in the state that the query selects.
async fn read_selected(
    api: &Api,
    ctx: &RequestContext,
    id: &ConfigId,
    past: &StateQuery,
    read: &ReadQuery,
    wait: &WaitQuery,
    if_none_match: &IfNoneMatch,
) -> Result<AtRevision<ResolvedConfig>, Problem> {
    Ok(match past.selector()? {
        StateSelector::Moment(Moment::Now) => wait::read(api, ctx, id, read, wait, if_none_match).await?,
        _ if !wait.wait.is_zero() => {
            let detail = "wait applies only to the current state: leave out version, revision, at and layer";
            return Err(Problem::new(Code::InvalidParameter, detail).with("parameter", "wait"));
        }
        StateSelector::Version(version) => {
            api.app.configs.get_version(ctx, id, version, read.freshness()).await?
        }
        StateSelector::Scheduled { .. } if ctx.reveal == Some(true) => {
            let detail = "the secrets of a scheduled document cannot be revealed";
            return Err(Problem::new(Code::InvalidParameter, detail).with("parameter", "reveal"));
        }
        StateSelector::Scheduled { at, replaces, is_layer } => {
            let window = ChangeWindow { not_before: at, not_after: None };
            let start = domain::RequestStart::WhenReady;
            let route = ChangeRoute::Propose(Box::new(RequestTerms {
                window,
                replaces,
                start,
                ..RequestTerms::default()
            }));
            Box::pin(async move {
                let ctx = RequestContext { route, ..ctx.clone() };
                api.app.configs.scheduled(&ctx, id, is_layer, read.freshness()).await
            })
            .await?
        }
        StateSelector::Layer(moment) => api.app.configs.layer(ctx, id, moment, read.freshness()).await?,
        StateSelector::Moment(moment) => api.app.configs.get(ctx, id, moment, read.freshness()).await?,
    })
}

/// The text of a document, sent without a copy.
struct Text(Content);

impl AsRef<[u8]> for Text {
    fn as_ref(&self) -> &[u8] {
        self.0.as_str().as_bytes()
    }
}

/// The response 304, if the client has this version. A read of a scheduled version never gets it, because that version
/// can be replaced by another with the same entity tag.
fn unchanged(
    document: &AtRevision<ResolvedConfig>,
    state: &StateQuery,
    if_none_match: &IfNoneMatch,
) -> Option<Reply> {
    (state.scheduled_at.is_none() && !state.queued && if_none_match.has_config(document.item.tag()))
        .then(|| Reply::empty(StatusCode::NOT_MODIFIED))
}

fn tagged(
    reply: Reply,
    document: &AtRevision<ResolvedConfig>,
    read: &ReadQuery,
    ctx: &RequestContext,
) -> Response {
    reply
        .etag(document.item.tag())
        .seen(document.revision, read.freshness(), document.stale_for_ms)
        .staged(document.item.candidate().as_slice())
        .stored_for(ctx)
        .done()
}

async fn put_config(
    State(api): State<Api>,
    change: ChangeContext,
    path: ConfigPath,
    PutPrecondition(expected): PutPrecondition,
    Query(sets): Query<SetsQuery>,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let project = path.project.clone();
    // Compacting the document is part of the conversion, so that a large one is compacted off the runtime's threads.
    let converted = bytes.convert_frequent(|body: ConfigPut| {
        let mode = body.mode.map(layer_mode);
        let content = layer_content("content", mode, Some(&body.content))?;
        Ok((content, mode, binding_change(body.schema, body.inherit_schema)?, body.message))
    });
    let (content, mode, binding, message) = converted.await?;
    let message = change.message(message.as_deref())?;

    let request = PutConfig { id: path.id(), content, mode, binding, expected, message };
    let outcome = make!(api, project, sets.added_to(change.with(&bytes)), |ctx| api
        .app
        .configs
        .put(&ctx, request.clone()));
    respond(outcome, written)
}

async fn delete_config(
    State(api): State<Api>,
    change: ChangeContext,
    path: ConfigPath,
    IfMatch(expected): IfMatch,
) -> Result<Response, Problem> {
    let project = path.project.clone();
    let request = DeleteConfig { id: path.id(), expected, message: change.message(None)? };
    let outcome = make!(api, project, change.alone(), |ctx| api.app.configs.delete(&ctx, request.clone()));
    respond(outcome, gone)
}

/// The response to a config change.
pub(super) fn written(changed: &ChangeResult<WrittenConfig>) -> Result<Response, Problem> {
    let written = &changed.item;
    let config = &written.document.item;
    let status = if written.created { StatusCode::CREATED } else { StatusCode::OK };
    let mut reply = Reply::changed(status, &written_body(written)?, changed)?.etag(config.tag());
    if written.created {
        let ConfigId { project, environment, key } = &config.id;
        let key = segment(key.as_str());
        reply =
            reply.location(format!("/api/v1/projects/{project}/environments/{environment}/configs/{key}"));
    }
    Ok(reply.done())
}
