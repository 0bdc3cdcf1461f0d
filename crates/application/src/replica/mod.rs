//! Reads of this node's copy of the replicated state: views (snapshots of the state), and permission checks on them.

mod refusals;

use crate::debug::debug_by_name;
use crate::error::Error;
use crate::layers::{MergeCache, Merger};
use crate::ports::{ConsensusError, Freshness, StateReader, View};
use crate::request::{Env, RequestContext};
use domain::{Actor, EnvironmentId, Permission, Resource, ResourceKind, Timestamp};
use std::sync::Arc;

/// The replicated state as this node reads it, with the clock by which credentials expire. It cannot write.
#[derive(Clone)]
pub(crate) struct LocalReplica {
    pub(crate) state: Arc<dyn StateReader>,
    pub(crate) env: Env,
    /// The merged documents of this state's layers.
    pub(crate) merged: Arc<MergeCache>,
}

debug_by_name!(LocalReplica);

impl LocalReplica {
    pub(crate) fn new(state: Arc<dyn StateReader>, env: Env) -> Self {
        Self { state, env, merged: Arc::default() }
    }

    pub(crate) fn now(&self) -> Timestamp {
        self.env.clock.now()
    }

    /// The context of a request that the node makes by itself.
    pub(crate) fn system_context(&self) -> RequestContext {
        RequestContext::new(Actor::System, self.env.ids.request_id())
    }

    /// A view without any check of a caller.
    pub(crate) async fn view(&self, freshness: Freshness) -> Result<View, ConsensusError> {
        if freshness == Freshness::STALE
            && let Some(view) = self.state.stale_view()
        {
            return Ok(view);
        }
        self.state.view(freshness).await
    }

    /// A view in which the caller has `permission` on `resource`.
    ///
    /// Credentials are part of the state, so a linearizable view also has every acknowledged revocation.
    pub(crate) async fn authorized_view(
        &self,
        ctx: &RequestContext,
        freshness: Freshness,
        permission: Permission,
        resource: Resource<'_>,
    ) -> Result<View, Error> {
        let view = self.view(freshness).await?;
        ctx.require(&view, permission, resource, self.now())?;
        Ok(view)
    }

    /// Whether the caller has `permission` on `resource`. Fails if its credential is no longer valid.
    pub(crate) async fn permits(
        &self,
        ctx: &RequestContext,
        permission: Permission,
        resource: Resource<'_>,
    ) -> Result<bool, Error> {
        match self.authorized_view(ctx, Freshness::LINEARIZABLE, permission, resource).await {
            Err(Error::Forbidden(_)) => Ok(false),
            other => other.map(|_| true),
        }
    }

    /// The merger for committed layers, which uses the cache of the node.
    pub(crate) fn merger<'a>(&'a self, ctx: &'a RequestContext) -> Merger<'a> {
        Merger { cache: &self.merged, ctx }
    }
}

/// Checks that the environment and its project exist.
pub(crate) fn require_environment(view: &View, environment: &EnvironmentId) -> Result<(), Error> {
    view.state
        .project(&environment.project)
        .ok_or_else(|| Error::not_found(ResourceKind::Project, &environment.project))?;
    view.state.environment(environment).ok_or_else(|| Error::no_environment(environment))?;
    Ok(())
}
