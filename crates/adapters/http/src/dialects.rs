//! The handler of all drop-in endpoints. It admits a request as a native read, and leaves the rest to the dialect.

use crate::extract::{Caller, any_body};
use crate::problem::{Code, Problem};
use crate::request_info::RequestInfo;
use crate::state::Api;
use crate::tenant_limits::{ReservedBytes, ResponseBudget, SlotPool};
use crate::watchers::WatchSlot;
use application::ports::Freshness;
use async_trait::async_trait;
use axum::Router;
use axum::body::HttpBody as _;
use axum::extract::{FromRequestParts as _, Request, State};
use axum::response::Response;
use axum::routing::any;
use bytes::Bytes;
use domain::{Actor, ProjectName};
use drop_in::{
    BODY_BYTES_MAX, DropInCall, DropInDialect, DropInError, DropInHead, DropInHost, DropInWatcher,
};
use http::Method;
use parking_lot::Mutex;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

/// The routes of the dialects.
pub(crate) fn routes(dialects: &[Arc<dyn DropInDialect>]) -> Router<Api> {
    let paths = dialects.iter().flat_map(|dialect| dialect.routes());
    paths.fold(Router::new(), |router, path| router.route(path, any(serve)))
}

async fn serve(State(api): State<Api>, request: Request) -> Result<Response, Problem> {
    let (mut parts, body) = request.into_parts();
    let Caller(ctx) = Caller::from_request_parts(&mut parts, &api).await?;
    let info = RequestInfo::of(&parts.extensions)?;
    let route = info.drop_in.as_ref().ok_or_else(|| Problem::internal("the route has no dialect"))?;

    // `Caller` takes no slot for a drop-in endpoint, because the pool depends on the plan of the dialect.
    let pool = SlotPool::of(Freshness { consistency: route.plan.consistency, min_revision: None });
    if let Some(slot) = api.request_slots.take(info.tenant(), pool).await? {
        info.keep_slot(slot);
    }
    let body = match parts.method {
        Method::POST => any_body(Request::new(body), &api, BODY_BYTES_MAX).await?,
        _ => Bytes::new(),
    };

    let host = RequestHost { api: &api, info, actor: &ctx.actor, reserved: Mutex::default() };
    let head = DropInHead { method: &parts.method, uri: &parts.uri, headers: &parts.headers };
    let reads = &*api.app.drop_in;
    let prefix = api.ports.edge.site.prefix.as_str();
    let call = DropInCall { head, body, ctx: &ctx, reads, prefix, host: &host };
    let mut response = match route.dialect.respond(call).await.map_err(problem) {
        Ok(response) => response,
        Err(refusal) if refusal.code() == Code::Forbidden => {
            let Some(scope) = reads.scope_of(&ctx).await else { return Err(refusal) };
            let detail = format!("{} (the API key is limited to {scope})", refusal.detail());
            return Err(Problem::new(Code::Forbidden, detail));
        }
        Err(refusal) => return Err(refusal),
    };

    let bytes = response.body().size_hint().exact().and_then(|bytes| usize::try_from(bytes).ok());
    // Without a sufficient reservation, the middleware makes one.
    if let (Some((reserved, room)), Some(bytes)) = (host.take_reserved(), bytes)
        && bytes <= room
    {
        response.extensions_mut().insert(reserved.shrunk(bytes));
    }
    Ok(response)
}

fn problem(error: DropInError) -> Problem {
    match error {
        DropInError::UseCase(error) => Problem::from(*error),
        DropInError::Refused(code, detail) => Problem::new(code, detail),
        DropInError::Host(own) => {
            own.downcast().map_or_else(|_| Problem::internal("a foreign refusal"), |own| *own)
        }
    }
}

fn of_host(problem: Problem) -> DropInError {
    DropInError::Host(Box::new(problem))
}

/// The limits of one request.
struct RequestHost<'a> {
    api: &'a Api,
    info: &'a RequestInfo,
    actor: &'a Actor,
    /// The reservation for the response, with its size in bytes.
    reserved: Mutex<Option<(ReservedBytes, usize)>>,
}

impl RequestHost<'_> {
    fn take_reserved(&self) -> Option<(ReservedBytes, usize)> {
        self.reserved.lock().take()
    }
}

impl fmt::Debug for RequestHost<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RequestHost").field("actor", self.actor).finish_non_exhaustive()
    }
}

#[async_trait]
impl DropInHost for RequestHost<'_> {
    async fn reserve(&self, bytes: usize) -> Result<(), DropInError> {
        // Release the earlier reservation first, or the request could wait for bytes that it holds itself.
        drop(self.take_reserved());
        if ResponseBudget::counts(bytes) {
            let reserving = self.api.response_budget.reserve(self.actor, self.info.tenant(), bytes);
            let reserved = reserving.await.map_err(of_host)?;
            *self.reserved.lock() = Some((reserved, bytes));
        }
        Ok(())
    }

    async fn watcher(&self, project: &ProjectName) -> Result<Box<dyn DropInWatcher>, DropInError> {
        let quota = self.api.app.watches.watchers_max(project).await?;
        let slot = self.api.watchers.enter(self.actor, project, quota).map_err(of_host)?;
        // While the request waits, the watcher limit applies instead of the limit of requests in progress.
        self.info.release_slot();
        Ok(Box::new(HostedWatcher { slot, heartbeat: self.api.watchers.heartbeat }))
    }
}

struct HostedWatcher {
    slot: WatchSlot,
    heartbeat: Duration,
}

#[async_trait]
impl DropInWatcher for HostedWatcher {
    async fn stopped(&mut self) {
        self.slot.stopped().await;
    }

    fn heartbeat(&self) -> Duration {
        self.heartbeat
    }
}
