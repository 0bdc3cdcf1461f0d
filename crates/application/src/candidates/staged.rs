//! The candidates that one instance reads.

use super::cache::{Candidate, CandidateCache};
use super::inverse;
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::layers::{Merger, ResolvedConfig, present};
use crate::ports::{Clock, View};
use crate::request::{Page, PageRequest, RequestContext};
use domain::access::authorize;
use domain::{
    ChangeRequest, CohortTag, ConfigId, ConfigKey, EnvironmentId, KeyFilter, Permission, Resource,
    ReviewOutcome,
};
use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;

/// The candidates of one instance in one environment, in the order of their requests. Their keys are disjoint.
#[derive(Clone, Debug, Default)]
pub(crate) struct StagedConfigs(Vec<Arc<Candidate>>);

/// The candidates of the rollouts in progress.
pub(crate) struct Candidates {
    clock: Arc<dyn Clock>,
    pub(super) cache: CandidateCache,
}

debug_by_name!(Candidates);

impl Candidates {
    pub(crate) fn new(clock: Arc<dyn Clock>) -> Self {
        Self { clock, cache: CandidateCache::default() }
    }

    /// Whether the caller announces an instance, and may report as one.
    pub(crate) fn takes_part(&self, ctx: &RequestContext, view: &View, environment: &EnvironmentId) -> bool {
        let resource = Resource::Environment(environment);
        ctx.instance.is_some()
            && authorize(&view.state, ctx.principal(), Permission::InstanceReport, resource, self.clock.now())
                .is_ok()
    }

    /// The candidates that the caller gets for keys of the filter.
    pub(crate) async fn staged(
        &self,
        ctx: &RequestContext,
        view: &View,
        environment: &EnvironmentId,
        covers: impl Fn(&ConfigKey) -> bool,
    ) -> Result<StagedConfigs, Error> {
        self.staged_again(ctx, view, environment, covers, &mut None).await
    }

    /// As [`Self::staged`], for a caller that asks often. `tag` keeps the hash of its name.
    pub(crate) async fn staged_again(
        &self,
        ctx: &RequestContext,
        view: &View,
        environment: &EnvironmentId,
        covers: impl Fn(&ConfigKey) -> bool,
        tag: &mut Option<CohortTag>,
    ) -> Result<StagedConfigs, Error> {
        let mut staged: Vec<Arc<Candidate>> = Vec::new();
        let Some(instance) = ctx.instance.as_deref() else { return Ok(StagedConfigs(staged)) };
        if !view.state.has_candidates(environment) || !self.takes_part(ctx, view, environment) {
            return Ok(StagedConfigs(staged));
        }

        let tag =
            *tag.get_or_insert_with(|| CohortTag::of_instance(&environment.name, &ctx.actor, &instance.name));
        let is_in_cohort = |request: &&ChangeRequest| {
            request.covers(tag, &instance.name, &instance.labels, instance.is_enrolled)
                || domain::is_cohort_ignored()
        };
        let requests: Vec<_> = view.state.rollouts_in(environment).filter(is_in_cohort).collect();

        let may_reveal = |key: &ConfigKey| {
            let id = environment.config(key);
            ctx.require(view, Permission::SecretRead, Resource::Config(&id), self.clock.now()).is_ok()
        };
        for request in requests {
            let candidate = self.candidate(ctx, view, request).await?;
            if candidate.differing.get(&environment.name).is_some_and(|keys| keys.iter().any(&covers))
                && candidate.exposed.iter().filter(|key| covers(key)).all(may_reveal)
            {
                staged.push(candidate);
            }
        }

        let is_switched_back = |request: &&ChangeRequest| {
            request.rollout.as_ref().is_some_and(|rollout| rollout.is_switched_back(tag))
        };
        for request in view.state.switching_guards(environment).filter(is_switched_back) {
            // A later write can make the inverse impossible. The instance then keeps the stable documents.
            let inverse = self.candidate(ctx, view, request).await;
            let Ok(inverse) =
                inverse.inspect_err(|error| tracing::debug!(%error, "a switch back has no documents"))
            else {
                continue;
            };

            let keys = inverse.keys.get(&environment.name).into_iter().flatten();
            let is_taken = |key| {
                staged
                    .iter()
                    .any(|other| other.keys.get(&environment.name).is_some_and(|keys| keys.contains(key)))
            };
            if keys.clone().any(&covers) && !keys.clone().any(is_taken) {
                staged.push(inverse);
                staged.sort_by_key(|candidate| candidate.number);
            }
        }
        Ok(StagedConfigs(staged))
    }

    /// The candidate of a request that is rolling in this view, or the inverse edit of one that is guarded.
    pub(crate) async fn candidate(
        &self,
        ctx: &RequestContext,
        view: &View,
        request: &ChangeRequest,
    ) -> Result<Arc<Candidate>, Error> {
        let start = match &request.rollout {
            Some(_) if request.is_guarded() => inverse::last_input(&view.state, request),
            rollout => rollout.as_ref().map_or_default(|rollout| rollout.revision),
        };
        let slot = self.cache.slot(request, start);
        // Another reader may hold the lock while it derives the candidate. For a large one, that wait belongs on a
        // blocking thread.
        if let Some(ready) = slot.try_lock().and_then(|ready| ready.clone()) {
            return Ok(ready);
        }

        let view = view.clone();
        let request = request.clone();
        // A small layer may be merged into large documents.
        let is_layered = request.layers().any(|layer| view.state.is_layered(&layer.environment_id()));
        let merged = if is_layered { domain::limits::DOCUMENT_BYTES_MAX } else { 0 };
        let bytes = usize::try_from(request.body_bytes).unwrap_or(usize::MAX).max(merged);
        let derive = move || {
            let mut slot = slot.lock();
            if let Some(ready) = &*slot {
                return (Ok(ready.clone()), 0);
            }
            let derived = derived(&view, &request, start).map(Arc::new);
            *slot = derived.as_ref().ok().cloned();
            (derived, bytes)
        };
        ctx.measured_work(bytes, derive).await?
    }
}

fn derived(view: &View, request: &ChangeRequest, start: domain::Revision) -> Result<Candidate, Error> {
    if request.is_guarded() {
        let (after, commit) = inverse::applied(view, request)?;
        return Ok(Candidate::new(request, start, view, after, &commit));
    }

    let body = view.archive.change_body(&request.id.body())?;
    let mut command = body.ok_or_else(|| Error::Internal("a rollout has no stored command".into()))?.command;
    let (after, commit) =
        view.state.with_candidate(request, &command).map_err(|error| Error::Internal(error.into()))?;
    let mut candidate = Candidate::new(request, start, view, after, &commit);
    let exposing = command.writes_mut().into_iter().filter(|write| write.sealing.exposes_plaintext());
    candidate.exposed = exposing.map(|write| write.id.key.clone()).collect();
    Ok(candidate)
}

impl Candidate {
    /// The config as the cohort reads it; `None` if it is absent there.
    pub(crate) async fn config(
        &self,
        ctx: &RequestContext,
        view: &View,
        id: &ConfigId,
    ) -> Result<Option<ResolvedConfig>, Error> {
        let resolved = present(&self.view(view), id, Merger { cache: &self.merged, ctx }).await?;
        let stable = |layer: &ConfigId| view.state.config(layer).map_or_default(|config| config.version);

        // The versions of a candidate are not committed, and may later belong to other documents.
        Ok(resolved.map(|mut resolved| {
            resolved.config.version = stable(id);
            resolved.config.revision = self.start;
            resolved.config.review_outcome = Some(Box::new(ReviewOutcome::Candidate { number: self.number }));
            for layer in resolved.layers.iter_mut().flatten() {
                layer.version = stable(&ConfigId { environment: layer.environment.clone(), ..id.clone() });
            }
            resolved
        }))
    }
}

/// What a page of configs was read for.
#[derive(Clone, Copy)]
pub(crate) struct PageSelection<'a> {
    pub(crate) environment: &'a EnvironmentId,
    pub(crate) filter: &'a KeyFilter,
    pub(crate) asked: &'a PageRequest<ConfigKey>,
    /// Maximum size of the documents before the last one, in bytes.
    pub(crate) bytes_max: usize,
}

impl StagedConfigs {
    pub(crate) fn numbers(&self) -> Vec<u64> {
        self.0.iter().map(|candidate| candidate.number).collect()
    }

    /// Whether both have the same documents.
    pub(crate) fn is_same_as(&self, other: &Self) -> bool {
        let version = |candidate: &Arc<Candidate>| (candidate.number, candidate.start);
        self.0.iter().map(version).eq(other.0.iter().map(version))
    }

    pub(crate) fn all(&self) -> &[Arc<Candidate>] {
        &self.0
    }

    /// For a filter of one key: its candidate.
    pub(crate) fn first(&self) -> Option<&Candidate> {
        self.0.first().map(Arc::as_ref)
    }

    /// Puts the candidates into a page of stable configs. The page keeps the limits of the selection.
    pub(crate) async fn overlay(
        &self,
        ctx: &RequestContext,
        view: &View,
        selection: PageSelection<'_>,
        page: &mut Page<ResolvedConfig, ConfigKey>,
    ) -> Result<(), Error> {
        let PageSelection { environment, filter, asked, bytes_max } = selection;
        if self.0.is_empty() {
            return Ok(());
        }

        // `Ok` is a stable config, and `Err` the candidate that replaces or adds the key. A key after the end of the
        // stable page belongs to a later page.
        let stable = std::mem::take(&mut page.items).into_iter();
        let mut sources: BTreeMap<_, _> = stable.map(|item| (item.id.key.clone(), Ok(item))).collect();
        let from = asked.after.as_ref().map_or(Bound::Unbounded, Bound::Excluded);
        for candidate in &self.0 {
            let keys = candidate
                .keys
                .get(&environment.name)
                .into_iter()
                .flat_map(|keys| keys.range::<ConfigKey, _>((from, Bound::Unbounded)));
            let keys =
                keys.filter(|key| filter.covers(key) && page.next.as_ref().is_none_or(|last| *key <= last));
            sources.extend(keys.map(|key| (key.clone(), Err(candidate))));
        }

        // Candidates can add keys and bytes, so the page may have to end earlier.
        let mut bytes = 0;
        for (key, source) in sources {
            if page.items.len() >= asked.size || bytes > bytes_max {
                page.next = page.items.last().map(|item| item.id.key.clone());
                break;
            }
            let item = match source {
                Ok(stable) => Some(stable),
                Err(candidate) => candidate.config(ctx, view, &environment.config(&key)).await?,
            };
            bytes += item
                .as_ref()
                .and_then(|item| item.content.as_ref())
                .map_or(0, |content| content.as_str().len());
            page.items.extend(item);
        }
        Ok(())
    }
}
