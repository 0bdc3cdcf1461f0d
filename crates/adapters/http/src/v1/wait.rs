//! Waiting reads of a config.

use super::watching::enter;
use crate::extract::{IfNoneMatch, ReadQuery, WaitQuery};
use crate::problem::Problem;
use crate::state::Api;
use crate::tenant_limits::{RequestSlot, SlotPool, Tenant};
use application::ports::{Consistency, Freshness};
use application::{AtRevision, ConfigTag, Error, Moment, RequestContext, ResolvedConfig, ResourceKind};
use domain::{ConfigId, ProjectName};
use tokio::time::{Instant, sleep_until};

/// Reads a config. Waits until the config differs from the client's copy, or until the wait ends.
pub(super) async fn read(
    api: &Api,
    ctx: &RequestContext,
    id: &ConfigId,
    read: &ReadQuery,
    wait: &WaitQuery,
    if_none_match: &IfNoneMatch,
) -> Result<AtRevision<ResolvedConfig>, Problem> {
    let asked = read.freshness();
    let until = Instant::now() + wait.wait;
    let slot = first_read(api, ctx, &id.project, asked, wait).await?;
    if wait.wait.is_zero() || !if_none_match.is_any() {
        return Ok(api.app.configs.get(ctx, id, Moment::Now, asked).await?);
    }

    // Secrets are revealed, and that is audited, only in the config that is sent.
    let sealed = RequestContext { reveal: Some(false), ..ctx.clone() };
    let first = api.app.configs.get(&sealed, id, Moment::Now, asked).await;
    if !is_known(&first, if_none_match) {
        let first = first?;
        return if ctx.reveal == Some(true) { read_again(api, ctx, id, asked).await } else { Ok(first) };
    }

    // From here on the request counts as a watcher. With its request slot, it would block other requests while idle.
    let mut watching = enter(api, &ctx.actor, &id.project).await?;
    drop(slot);

    // Subscribe before the tag is read again. A change since the first read then shows in the tag or fires the signal.
    let mut signal = api.app.watches.follow(&id.environment_id());
    loop {
        // This node has reached the revision of the first read, so local reads suffice from here.
        let tag = api.app.watches.tag(ctx, id).await?;
        if !knows(tag, if_none_match) {
            break;
        }
        tokio::select! {
            more = signal.changed() => if !more { break },
            () = sleep_until(until) => break,
            () = watching.stopped() => break,
        }
    }

    read_again(api, ctx, id, asked).await
}

/// Reads the config locally, after a first read with the requested freshness.
async fn read_again(
    api: &Api,
    ctx: &RequestContext,
    id: &ConfigId,
    asked: Freshness,
) -> Result<AtRevision<ResolvedConfig>, Problem> {
    let mut document = api.app.configs.get(ctx, id, Moment::Now, Freshness::STALE).await?;
    // The local state is at least as new as the first read of this request, so the result is still linearizable.
    if asked.consistency == Consistency::Linearizable {
        document.stale_for_ms = None;
    }
    Ok(document)
}

/// Takes a slot for the first read of a request with `wait`; other requests already have a slot. While the request
/// waits, the watcher limit applies instead.
pub(super) async fn first_read(
    api: &Api,
    ctx: &RequestContext,
    project: &ProjectName,
    asked: Freshness,
    wait: &WaitQuery,
) -> Result<Option<RequestSlot>, Problem> {
    if wait.wait.is_zero() {
        return Ok(None);
    }
    api.request_slots.take(&Tenant::in_project(ctx, project), SlotPool::of(asked)).await
}

/// Whether the client already has the result of the first read, which may be that the config does not exist.
fn is_known(first: &Result<AtRevision<ResolvedConfig>, Error>, if_none_match: &IfNoneMatch) -> bool {
    match first {
        Ok(document) => knows(Some(document.item.tag()), if_none_match),
        Err(Error::NotFound { what: ResourceKind::Config, .. } | Error::CandidateAbsent { .. }) => {
            knows(None, if_none_match)
        }
        Err(_) => false,
    }
}

fn knows(tag: Option<ConfigTag>, if_none_match: &IfNoneMatch) -> bool {
    tag.map_or_else(|| if_none_match.has_nothing(), |tag| if_none_match.has_config(tag))
}
