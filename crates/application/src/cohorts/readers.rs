//! Finds the instances that a change reaches, for dry runs and for rollouts.

use super::groups::{FleetSurvey, count, grouped, share_of};
use super::participant::{KeyReader, MemberMemory, RolloutMoment};
use crate::candidates::{AffectedKeys, Candidates};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::exchange::MemberExchange;
use crate::fleet::{EnvironmentPace, FleetTable, InstanceHistory, InstanceJudge, KnownInstance, OVERDUE};
use crate::key_filter::KeyFilter;
use crate::ports::{Clock, View};
use crate::request::RequestContext;
use domain::{
    ChangeRequest, ConfigId, ConfigKey, EnvironmentId, EnvironmentName, Labels, Permission, ProjectName,
    Readers, Resource, RolloutPlan, State,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Maximum number of untested configs that are named.
const UNTESTED_MAX: usize = 100;

/// Joins the candidates with the reports of the instances.
#[derive(Clone)]
pub(crate) struct Cohorts {
    pub(crate) candidates: Arc<Candidates>,
    pub(crate) fleet: Arc<FleetTable>,
    pub(crate) exchange: Arc<MemberExchange>,
    pub(crate) clock: Arc<dyn Clock>,
}

debug_by_name!(Cohorts);

fn reads_any(seen: &KnownInstance, keys: &BTreeSet<ConfigKey>) -> bool {
    keys.iter().any(|key| seen.report.reads.covers(key))
}

/// The keys that none of the filters covers.
fn unread<'a, 'b>(
    keys: &'a BTreeSet<ConfigKey>,
    filters: impl Iterator<Item = &'b KeyFilter>,
) -> BTreeSet<&'a ConfigKey> {
    let mut left: BTreeSet<_> = keys.iter().collect();
    let mut previous = None;
    for filter in filters {
        if left.is_empty() {
            break;
        }
        if previous.replace(filter) != Some(filter) {
            left.retain(|key| !filter.covers(key));
        }
    }
    left
}

/// Adds the size of each stage's cohort in one group, whose healthy instances have these labels.
pub(super) fn add_sizes(
    sizes: &mut [u32],
    plan: &RolloutPlan,
    environment: &EnvironmentName,
    labels: &[&Labels],
) {
    let mut is_member = vec![false; labels.len()];
    for (size, stage) in sizes.iter_mut().zip(&plan.stages) {
        let mut selected: Vec<_> =
            (0..labels.len()).filter(|at| stage.reaches(environment) && stage.selects(labels[*at])).collect();
        selected.sort_by_key(|at| !is_member[*at]);
        for at in &selected[..share_of(stage, selected.len())] {
            is_member[*at] = true;
        }
        *size += count(is_member.iter().filter(|is| **is).count());
    }
}

impl Cohorts {
    /// Whether instances of the project may have run before this node started, and not have reported since.
    pub(crate) fn has_partial_fleet(&self, state: &State, project: &ProjectName) -> bool {
        let uptime = self.fleet.uptime();
        let started =
            self.clock.now().0.saturating_sub(i64::try_from(uptime.as_millis()).unwrap_or(i64::MAX));
        !self.fleet.has_everyone()
            && state.project(project).is_some_and(|project| project.created_at.0 < started)
    }

    /// The keys whose effective documents a rollout changes, or has changed if its guard watches.
    pub(crate) async fn affected(
        &self,
        ctx: &RequestContext,
        view: &View,
        request: &ChangeRequest,
    ) -> Result<Arc<AffectedKeys>, Error> {
        if request.is_rolling() {
            return Ok(self.candidates.candidate(ctx, view, request).await?.differing.clone());
        }
        let cohort = request.rollout.as_ref().and_then(|rollout| rollout.cohort.as_ref());
        let keys_in = |name: &EnvironmentName| {
            let chain =
                view.state.chain(&EnvironmentId { project: request.id.project.clone(), name: name.clone() });
            let below =
                request.changed_layers().filter(|layer| chain.iter().any(|id| id.name == layer.environment));
            (name.clone(), below.map(|layer| layer.key.clone()).collect())
        };
        Ok(Arc::new(cohort.iter().flat_map(|cohort| &cohort.environments).map(keys_in).collect()))
    }

    pub(crate) fn survey(
        &self,
        state: &State,
        affected: &AffectedKeys,
        moment: &RolloutMoment<'_>,
        memory: &MemberMemory,
    ) -> FleetSurvey {
        let request = moment.request;
        let changed = request.changed_layers().map(|layer| &layer.key).collect();
        let mut survey = FleetSurvey::default();
        let mut unread_keys = BTreeMap::new();
        for (name, keys) in affected {
            let id = EnvironmentId { project: request.id.project.clone(), name: name.clone() };
            let all = self.fleet.histories(state, &id);
            let pace =
                EnvironmentPace::new(state, &id, &all, Some(request.id.number), moment.now, moment.time);
            let mut judge = InstanceJudge::new(state, &id);
            let mut readers = Vec::with_capacity(all.len());
            for (one, place) in all.into_iter().zip(pace.places).filter(|(one, _)| reads_any(&one.seen, keys))
            {
                let missing = one.is_present().then(|| judge.missing(&one.seen.report)).flatten();
                readers.push(KeyReader::new(one, place, missing, moment, memory));
            }
            let known = readers.iter().filter(|one| !one.is_gone());
            unread_keys.insert(name, unread(keys, known.map(|one| &one.report().reads)));
            if readers.iter().any(|one| !one.is_gone()) {
                survey.read.insert(name.clone());
            }
            readers.retain(|one| one.report().identity.is_enrolled || !moment.plan.enrolled_only);
            survey.groups.extend(grouped(name, &changed, readers, |one| &one.history));
            survey.pace.insert(name.clone(), pace.services);
        }
        for group in &mut survey.groups {
            let known = || group.readers.iter().filter(|one| !one.is_gone());
            // A healthy instance that has just left is about to be replaced.
            let has_healthy = group.readers.iter().any(|one| {
                one.sickness.is_none()
                    && (!one.is_gone() || one.history.seen.silent < OVERDUE && one.is_member())
            });
            group.is_only_sick = !has_healthy && known().next().is_some();
            let present = group.readers.iter().map(|one| &one.history).filter(|one| one.is_present());
            group.counted_until =
                present.map(|one| one.node_heard).min().unwrap_or(moment.now).max(moment.started());
        }
        survey.untested = self.untested(state, &request.id.project, affected, &unread_keys);
        survey
    }

    /// A key is untested where no instance reads it, if that is so everywhere, or if the environment is protected by a
    /// plan or has other readers. So an idle preview environment does not count.
    fn untested(
        &self,
        state: &State,
        project: &ProjectName,
        affected: &AffectedKeys,
        unread: &BTreeMap<&EnvironmentName, BTreeSet<&ConfigKey>>,
    ) -> Vec<ConfigId> {
        let is_read =
            |key| affected.iter().any(|(name, keys)| keys.contains(key) && !unread[name].contains(key));
        let mut untested = Vec::new();
        for (name, keys) in unread.iter().filter(|(_, keys)| !keys.is_empty()) {
            let id = EnvironmentId { project: project.clone(), name: (*name).clone() };
            let is_used = state.environment(&id).is_some_and(|found| !found.is_abstract())
                && (state.policy(&id).is_some_and(|policy| policy.rules.min_plan.is_some())
                    || !self.fleet.silent_readers(state, &id, self.clock.now()).is_empty());
            let keys = keys.iter().filter(|key| is_used || !is_read(**key));
            untested.extend(keys.take(UNTESTED_MAX - untested.len()).map(|key| id.config(key)));
        }
        untested
    }

    /// Who reads the keys that a change would write, without the contracts.
    pub(crate) fn readers(
        &self,
        ctx: &RequestContext,
        view: &View,
        project: &ProjectName,
        affected: &AffectedKeys,
        plan: Option<&RolloutPlan>,
    ) -> Readers {
        let time = self.clock.now();
        let changed = affected.values().flatten().collect();
        let mut found =
            Readers { stages: vec![0; plan.map_or(0, |plan| plan.stages.len())], ..Readers::default() };
        let mut unread_keys = BTreeMap::new();
        for (name, keys) in affected {
            let id = EnvironmentId { project: project.clone(), name: name.clone() };
            let mut all = self.fleet.histories(&view.state, &id);
            all.retain(|one| reads_any(&one.seen, keys));
            let live = all.iter().filter(|one| one.is_present());
            found.instances += count(live.clone().count());
            found.silent_watchers += self.fleet.silent_watchers(&id);
            found
                .dialects
                .extend(self.fleet.silent_readers(&view.state, &id, time).into_iter().map(|one| one.dialect));
            unread_keys.insert(name, unread(keys, live.map(|one| &one.seen.report.reads)));
            let Some(plan) = plan else { continue };
            all.retain(|one| one.seen.report.identity.is_enrolled || !plan.enrolled_only);
            for mut group in grouped(name, &changed, all, |one| one) {
                group.readers.retain(InstanceHistory::is_present);
                let labels: Vec<_> =
                    group.readers.iter().map(|one| &one.seen.report.identity.labels).collect();
                add_sizes(&mut found.stages, plan, name, &labels);
            }
        }
        found.untested = self.untested(&view.state, project, affected, &unread_keys);
        found
            .untested
            .retain(|id| ctx.require(view, Permission::DocumentRead, Resource::Config(id), time).is_ok());
        found
    }
}
