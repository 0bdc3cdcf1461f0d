//! Enforces the protection that an environment has by its name. It concerns only what reporting instances read, and the
//! replicated state does not know them. So a direct change is judged here, and not by the gate.

use super::writer::Writer;
use crate::candidates::{AffectedKeys, differing_keys, keys_above};
use crate::commit::{ChangeResult, ChangeWarning, WarningCode, apply_to_copy};
use crate::error::{Error, Hazard};
use crate::ports::Freshness;
use crate::request::{ChangeRoute, RequestContext, yield_now};
use domain::limits::DOCUMENT_BYTES_MAX;
use domain::{
    ChangeDirection, ChangeRequest, Command, ConfigId, ConfigKey, EnvironmentId, Impact, KeyFilter, Outcome,
    Policy, ProjectName, Receipt, State,
};
use rollout_rules::KnownInstance;
use std::ops::Bound;
use std::sync::Arc;
use std::time::Duration;

/// An instance that has crashed or fallen silent counts as a reader for this long.
const SILENT_READER_TIME: Duration = Duration::from_mins(10);
/// An instance that has shut down may be restarting for this long.
pub(super) const RESTART_TIME: Duration = Duration::from_mins(1);
/// Number of keys that are examined before other tasks get a turn.
const KEYS_PER_TURN: usize = 100;

impl Writer {
    /// Refuses a direct change that instances read in an environment that is protected by its name. A write of keys without
    /// such readers costs one look at the instances, and waits for no other member.
    pub(super) async fn require_stages(&self, ctx: &RequestContext, command: &Command) -> Result<(), Error> {
        let is_concerned =
            ctx.route == ChangeRoute::Direct && !self.is_planning && command.writes_documents();
        let Some(project) = command.properties().project.filter(|_| is_concerned) else { return Ok(()) };
        let state = self.replica.view(Freshness::STALE).await?.state;
        if !state.policies(project).any(|policy| policy.is_by_name) {
            return Ok(());
        }

        let written = keys_above(&state, command.layers());
        let is_read = |policy: &Policy| policy.is_by_name && self.is_read(ctx, &state, &policy.id, &written);
        if state.policies(project).any(is_read) {
            Box::pin(self.refuse_unstaged(ctx, command)).await
        } else {
            Ok(())
        }
    }

    /// Whether a direct change that [`Self::require_stages`] has let pass gets a guard, because clients without reports read
    /// it. Only an alarm can use that guard. So a plain write over HTTP, which may come often, asks the database only where
    /// a monitor is connected.
    pub(super) async fn needs_guard(&self, ctx: &RequestContext, command: &Command) -> Result<bool, Error> {
        let is_concerned = ctx.route == ChangeRoute::Direct
            && ctx.direction == ChangeDirection::Forward
            && !self.is_planning
            && command.writes_documents();
        let Some(project) = command.properties().project.filter(|_| is_concerned) else { return Ok(false) };
        let state = self.replica.view(Freshness::STALE).await?.state;
        if !state.has_edits() || !state.policies(project).any(|policy| policy.is_by_name) {
            return Ok(false);
        }

        let has_turn = ctx.write_options().turn.is_some();
        let mut written = keys_above(&state, command.layers());
        written.retain(|name, keys| {
            let id = EnvironmentId { project: project.clone(), name: name.clone() };
            // If instances read a key, the change has passed only because it leaves their documents as they are.
            let has_instances = || {
                self.readers(&state, &id, Duration::ZERO)
                    .iter()
                    .any(|reads| keys.iter().any(|key| reads.covers(key)))
            };
            state.chain(&id).iter().any(|below| state.is_protected_by_name(below))
                && (has_turn || state.is_monitored(&id, self.replica.now()))
                && !has_instances()
        });
        Ok(Box::pin(self.uses.were_read_lately(ctx, &state, project, &written)).await)
    }

    /// Says that a change which [`Self::needs_guard`] is untested, and names its guard. `None` if it has changed nothing.
    pub(super) async fn untested_warning(
        &self,
        project: &ProjectName,
        changed: &ChangeResult<Receipt>,
    ) -> Option<ChangeWarning> {
        let state = changed.state_after(&self.replica).await.ok()?;
        let guard = state.guards_of(project).find(|request| request.revision == changed.revision)?;
        let message = format!(
            "only clients without reports read this change, so nothing has tested it; an alarm can undo it during the guard \
             of change request {}",
            guard.id.number
        );
        Some(ChangeWarning::new(WarningCode::Untested, message))
    }

    /// Refuses the command unless it is a retry, or leaves the documents of the readers as they are.
    async fn refuse_unstaged(&self, ctx: &RequestContext, command: &Command) -> Result<(), Error> {
        let view = self.replica.view(Freshness::LINEARIZABLE).await?;
        let proposal = Arc::new(self.proposal(ctx, command.clone()).await?);
        let (after, applied) = apply_to_copy(ctx, &view, &proposal, ctx.route.authority()).await?;
        // The commit would meet a later state, which may accept the command.
        if let Outcome::Rejected { rejection, .. } = applied.outcome {
            return Err(self.replica.refusal(ctx, rejection).await);
        }
        let Some((project, committed)) = command.properties().project.cloned().zip(applied.committed) else {
            return Ok(());
        };

        let impact = view.state.impact(&proposal, &committed.events);
        let before = view.clone();
        let compare = move || differing_keys(&project, &before, Arc::new(after), &committed);
        let changed = ctx.work(DOCUMENT_BYTES_MAX, compare).await?;
        match self.impact_on_readers(ctx, &view.state, impact, &changed).refusal(false) {
            Some(refusal) => Err(self.replica.refusal(ctx, refusal.into()).await),
            None => Ok(()),
        }
    }

    /// Refuses another base that gives instances other documents in an environment that is protected by its name, because
    /// such a change cannot have stages.
    pub(super) async fn refuse_new_base(&self, ctx: &RequestContext, command: &Command) -> Result<(), Error> {
        let Command::DefineEnvironment(new) = command.unlayered() else { return Ok(()) };
        if new.expected.0 == 0
            || matches!(ctx.route, ChangeRoute::Emergency(_))
            || !ctx.refuses(Hazard::InUse)
        {
            return Ok(());
        }
        let view = self.replica.view(Freshness::LINEARIZABLE).await?;
        let before = &view.state;
        if before.environment(&new.id).is_none_or(|old| old.base() == new.base.as_ref()) {
            return Ok(());
        }

        let proposal = Arc::new(self.proposal(ctx, command.clone()).await?);
        let (after, _) = apply_to_copy(ctx, &view, &proposal, ctx.route.authority()).await?;
        let bases = [&before.chain(&new.id)[1..], &after.chain(&new.id)[1..]].concat();
        let keys: Vec<&ConfigKey> = before.layer_keys(&bases, Bound::Unbounded).collect();

        let mut protected = before.subtree(&new.id);
        protected.retain(|id| before.is_protected_by_name(id));
        let environments: Vec<_> = protected.iter().flat_map(|id| before.subtree(id)).collect();
        for environment in &environments {
            let readers = self.readers(before, environment, Duration::ZERO);
            if readers.is_empty() {
                continue;
            }
            for keys in keys.chunks(KEYS_PER_TURN) {
                yield_now().await;
                let is_read = |key: &ConfigKey| readers.iter().any(|reads| reads.covers(key));
                let differs = |id: &ConfigId| before.stack(id).layers != after.stack(id).layers;
                if keys.iter().any(|key| is_read(key) && differs(&environment.config(key))) {
                    let cause = format!(
                        "instances of a protected environment read configs that depend on the base of {}, and a change \
                         of the base reaches them all at once",
                        new.id.name
                    );
                    return Err(Error::unsafe_change(Hazard::InUse, None, cause));
                }
            }
        }
        Ok(())
    }

    /// The impact of a change to these keys, without the demands of protections by name that let it pass.
    pub(crate) fn impact_on_readers(
        &self,
        ctx: &RequestContext,
        state: &State,
        impact: Impact,
        changed: &AffectedKeys,
    ) -> Impact {
        state.impact_on_readers(impact, |id| {
            ctx.route != ChangeRoute::Direct || self.is_read(ctx, state, id, changed)
        })
    }

    /// Whether an instance of the environment, or of one above it, may read a changed key. In doubt, a change that can
    /// become a request does, because its rollout waits for instances to report.
    fn is_read(
        &self,
        ctx: &RequestContext,
        state: &State,
        protected: &EnvironmentId,
        changed: &AffectedKeys,
    ) -> bool {
        let can_wait = ctx.write_options().turn.is_some();
        let restart_time = if can_wait { RESTART_TIME } else { Duration::ZERO };
        state.subtree(protected).iter().any(|id| {
            let Some(keys) = changed.get(&id.name) else { return false };
            let readers = self.readers(state, id, restart_time);
            readers.iter().any(|reads| keys.iter().any(|key| reads.covers(key)))
                || (self.cohorts.has_partial_fleet(state, &id.project)
                    && (can_wait || has_had_stages(state, id)))
        })
    }

    /// What the instances of the environment select, with those that have shut down within `restart_time`.
    pub(super) fn readers(
        &self,
        state: &State,
        id: &EnvironmentId,
        restart_time: Duration,
    ) -> Vec<Arc<KeyFilter>> {
        let counts = |instance: &KnownInstance| {
            let has_shut_down = instance.has_left && instance.report.vitals.crash.is_none();
            instance.silent < if has_shut_down { restart_time } else { SILENT_READER_TIME }
        };
        let instances = self.cohorts.fleet.instances(state, id).into_iter().filter(counts);
        let mut readers: Vec<_> = instances.map(|instance| instance.report.reads.clone()).collect();
        readers.dedup();
        readers
    }
}

/// Whether a stored request has run a stage in the environment. After a restart of all nodes, nothing else shows that it
/// has instances.
fn has_had_stages(state: &State, id: &EnvironmentId) -> bool {
    let has_run = |request: &ChangeRequest| {
        request.environments.contains(&id.name)
            && request.rollout.as_ref().is_some_and(|rollout| !rollout.stages.is_empty())
    };
    state.changes(&id.project).any(has_run)
}
