//! Reads of the fleet. Keys and reasons in a report are shown only to a caller who may read those configs.

use super::by_key::InstancesByKey;
use super::held_back::{HeldBackSearch, list_as_rejected};
use super::instance_state::{InstanceCounts, InstanceJudge, InstanceState};
use super::instances::Fleet;
use crate::documents::history::Instant;
use crate::error::Error;
use crate::layers::past;
use crate::ports::{Freshness, View};
use crate::replica::require_environment;
use crate::request::{AtRevision, Page, PageRequest, RequestContext, yield_now};
use domain::{
    ChangeRequestId, ChangeSubject, ConfigId, ConfigKey, EnvironmentId, InstanceName, KeyFilter, Labels,
    Permission, Resource, Revision, State, Timestamp, Version,
};
use rollout_rules::{CandidateVerdict, InstanceHealth, InstanceReport, KnownInstance};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The work of counting one report, as the size of a document that takes as long, in bytes.
const REPORT_WORK_BYTES: usize = 256;

/// The instances that a list selects.
#[derive(Clone, Debug, Default)]
pub struct InstanceFilter {
    pub state: Option<InstanceState>,
    /// Labels that an instance must all have.
    pub labels: Labels,
    /// A key that an instance must read.
    pub key: Option<ConfigKey>,
}

/// The place of an instance in a list: its id, and its credential as text.
pub type InstancePosition = (InstanceName, String);

#[derive(Clone, Debug)]
pub struct ListedInstance {
    /// Without what the caller may not read. The keys that it holds back are among the rejected ones.
    pub instance: KnownInstance,
    pub state: InstanceState,
    /// The time of its last report, on the wall clock of this node.
    pub last_contact: Timestamp,
    /// What it runs of the key in the filter.
    pub runs: Option<RunningVersion>,
}

/// What an instance runs of one config.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct RunningVersion {
    /// `None` if the config did not exist, its history is pruned, or the application lacks its last change for
    /// a reason that the report gives.
    pub stable: Option<(Version, Revision)>,
    /// The change request whose candidate it runs instead.
    pub change_request: Option<u64>,
}

#[derive(Clone, Debug)]
pub struct InstanceList {
    pub page: Page<ListedInstance, InstancePosition>,
    /// The instances on all pages, whatever state the filter selects.
    pub counts: InstanceCounts,
    pub silent_watchers: u64,
    /// The credentials with which clients of other systems have read.
    pub silent_readers: Vec<super::SilentReader>,
    /// Whether this node hears all other members.
    pub is_complete: bool,
}

impl Fleet {
    /// The instances that have not left, sorted by id. Needs the permission to read the environment or all its
    /// configs; with a key in the filter, to read that config.
    pub async fn list(
        &self,
        ctx: &RequestContext,
        environment: &EnvironmentId,
        filter: &InstanceFilter,
        page: PageRequest<InstancePosition>,
        freshness: Freshness,
    ) -> Result<InstanceList, Error> {
        let config = filter.key.as_ref().map(|key| environment.config(key));
        let view = self.readable(ctx, environment, config.as_ref(), freshness).await?;
        let is_complete = self.table().is_complete();
        let (mut instances, counts) = self.select(&view.state, environment, filter);

        instances.retain(|(instance, _)| {
            let name = &instance.report.identity.name;
            page.after
                .as_ref()
                .is_none_or(|after| *name > after.0 || (*name == after.0 && position(instance) > *after))
        });
        let reader = FleetReader { ctx, view: &view, environment, now: self.replica.now() };
        let mut selected =
            Page::take(instances.into_iter(), page.size, &view, |(instance, _)| position(instance));
        let mut search = HeldBackSearch::new(&view.state, environment);
        for (instance, _) in &mut selected.items {
            complete_held_back(&mut search, instance, filter.key.as_ref()).await;
        }

        let mut runs = Vec::new();
        if let Some(id) = &config {
            let mut versions = BTreeMap::new();
            for (instance, _) in &selected.items {
                runs.push(running_version(&view, id, &instance.report, &mut versions).await?);
            }
        }
        let mut runs = runs.into_iter();
        let page = selected.map(|(instance, state)| reader.listed(instance, state, runs.next()));
        Ok(InstanceList {
            page,
            counts,
            silent_watchers: self.table().silent_watchers(environment),
            silent_readers: self.table().silent_readers(&view.state, environment, reader.now),
            is_complete,
        })
    }

    /// The readers of each config among the selected instances that are not lost, as far as the caller may read the
    /// configs. Needs the same permission as [`Self::list`].
    pub async fn by_key(
        &self,
        ctx: &RequestContext,
        environment: &EnvironmentId,
        filter: &InstanceFilter,
        freshness: Freshness,
    ) -> Result<InstancesByKey, Error> {
        let config = filter.key.as_ref().map(|key| environment.config(key));
        let view = self.readable(ctx, environment, config.as_ref(), freshness).await?;

        let (instances, _) = self.select(&view.state, environment, filter);
        let live = instances.into_iter().filter(|(_, state)| *state != InstanceState::Lost);
        let reports: Vec<_> = live.map(|(instance, _)| instance.report).collect();
        let bytes = reports.len() * REPORT_WORK_BYTES;
        let mut counted = ctx.work(bytes, move || InstancesByKey::count(&reports)).await?;

        let reader = FleetReader { ctx, view: &view, environment, now: self.replica.now() };
        if !reader.may_read(Resource::Configs(environment, "")) {
            let has_key = |key: &ConfigKey| reader.may_read(Resource::Config(&environment.config(key)));
            counted.keys.retain(|(key, _)| has_key(key));
            counted.rejections.retain(|rejection| has_key(&rejection.key));
            counted.prefixes.retain(|(prefix, _)| {
                prefix.is_empty() || reader.may_read(Resource::Configs(environment, prefix))
            });
        }
        counted.truncate();
        Ok(counted)
    }

    /// The instance with this id; `None` if there is none, or it has left. Of the instances of several credentials, the
    /// caller's own is returned, or else the one that reported last.
    pub async fn get(
        &self,
        ctx: &RequestContext,
        environment: &EnvironmentId,
        name: &InstanceName,
        freshness: Freshness,
    ) -> Result<AtRevision<Option<ListedInstance>>, Error> {
        let view = self.readable(ctx, environment, None, freshness).await?;
        let all = self.table().instances(&view.state, environment).into_iter();
        let named = all.filter(|instance| !instance.has_left && instance.report.identity.name == *name);
        let reader = FleetReader { ctx, view: &view, environment, now: self.replica.now() };
        let mut found = named.min_by_key(|instance| (instance.credential != ctx.actor, instance.silent));

        if let Some(instance) = &mut found {
            complete_held_back(&mut HeldBackSearch::new(&view.state, environment), instance, None).await;
        }
        let found = found.map(|instance| {
            let state = InstanceJudge::new(&view.state, environment).state_of(&instance);
            reader.listed(instance, state, None)
        });
        Ok(AtRevision::new(found, &view))
    }

    /// The instances of all environments, for metrics.
    pub fn counts(&self, state: &State) -> InstanceCounts {
        let mut counts = InstanceCounts::default();
        for environment in self.table().environments() {
            let mut judge = InstanceJudge::new(state, &environment);
            for instance in
                self.table().instances(state, &environment).iter().filter(|instance| !instance.has_left)
            {
                counts.add(judge.state_of(instance));
            }
        }
        counts
    }

    /// A view in which the caller may see the readers of the config, or all instances.
    async fn readable(
        &self,
        ctx: &RequestContext,
        environment: &EnvironmentId,
        config: Option<&ConfigId>,
        freshness: Freshness,
    ) -> Result<View, Error> {
        let view = self.replica.view(freshness).await?;
        let now = self.replica.now();
        let configs = config.map_or(Resource::Configs(environment, ""), Resource::Config);
        match ctx.require(&view, Permission::DocumentRead, configs, now) {
            Err(Error::Forbidden(_)) if config.is_none() => {
                ctx.require(&view, Permission::EnvironmentRead, Resource::Environment(environment), now)?;
            }
            checked => checked?,
        }
        require_environment(&view, environment)?;
        Ok(view)
    }

    fn select(
        &self,
        state: &State,
        environment: &EnvironmentId,
        filter: &InstanceFilter,
    ) -> (Vec<(KnownInstance, InstanceState)>, InstanceCounts) {
        let mut all = self.table().instances(state, environment);
        all.retain(|KnownInstance { report, has_left, .. }| {
            !has_left
                && filter.labels.iter().all(|(name, value)| report.identity.labels.get(name) == Some(value))
                && filter.key.as_ref().is_none_or(|key| report.reads.covers(key))
        });
        all.sort_by(|a, b| {
            a.report.identity.name.cmp(&b.report.identity.name).then_with(|| position(a).cmp(&position(b)))
        });

        let mut judge = InstanceJudge::new(state, environment);
        let mut counts = InstanceCounts::default();
        let selected = all.into_iter().filter_map(|instance| {
            let state = judge.state_of(&instance);
            counts.add(state);
            filter.state.is_none_or(|wanted| wanted == state).then_some((instance, state))
        });
        (selected.collect(), counts)
    }
}

async fn complete_held_back(
    search: &mut HeldBackSearch<'_>,
    instance: &mut KnownInstance,
    wanted: Option<&ConfigKey>,
) {
    let keys = search.keys(&instance.report, wanted);
    if keys != instance.report.vitals.held_back {
        Arc::make_mut(&mut instance.report).vitals.held_back = keys;
        yield_now().await;
    }
}

fn position(instance: &KnownInstance) -> InstancePosition {
    (instance.report.identity.name.clone(), instance.credential.to_string())
}

/// The configs that a change request changes; `None` if the request is unknown.
fn changed_configs<'a>(
    state: &'a State,
    environment: &EnvironmentId,
    number: u64,
) -> Option<impl Iterator<Item = &'a ConfigId> + use<'a>> {
    let request = state.change(&ChangeRequestId { project: environment.project.clone(), number })?;
    Some(
        request.targets.iter().filter(|target| !target.is_check()).filter_map(|target| {
            if let ChangeSubject::Config(id) = &target.subject { Some(id) } else { None }
        }),
    )
}

/// `versions` caches the stable version by revision.
async fn running_version(
    view: &View,
    id: &ConfigId,
    report: &InstanceReport,
    versions: &mut BTreeMap<Revision, Option<(Version, Revision)>>,
) -> Result<RunningVersion, Error> {
    let environment = id.environment_id();
    let applied = report.changes.iter().filter(|(_, verdict)| **verdict == CandidateVerdict::Applied);
    let change_request = applied.map(|(number, _)| *number).rfind(|number| {
        changed_configs(&view.state, &environment, *number)
            .is_some_and(|mut configs| configs.any(|config| config.key == id.key))
    });

    if report.rejected.iter().any(|(key, _)| *key == id.key)
        || report.vitals.held_back.contains(&id.key)
        || report.vitals.needs_restart.contains(&id.key)
    {
        return Ok(RunningVersion { stable: None, change_request });
    }

    // All instances that have the config's last change get the same revision here, and so share one lookup.
    let revision = report.applied.min(view.state.stack(id).revision);
    if let Some(stable) = versions.get(&revision) {
        return Ok(RunningVersion { stable: *stable, change_request });
    }
    let stable = match past(view, id, Instant { revision, time: None }, None, &mut 0).await {
        Ok(resolved) => resolved.map(|config| (config.version, config.revision)),
        Err(Error::HistoryPruned { .. } | Error::HistoryPurged { .. } | Error::BaseDeleted { .. }) => None,
        Err(error) => return Err(error),
    };
    versions.insert(revision, stable);
    Ok(RunningVersion { stable, change_request })
}

/// The caller of a read.
struct FleetReader<'a> {
    ctx: &'a RequestContext,
    view: &'a View,
    environment: &'a EnvironmentId,
    now: Timestamp,
}

impl FleetReader<'_> {
    fn listed(
        &self,
        mut instance: KnownInstance,
        state: InstanceState,
        runs: Option<RunningVersion>,
    ) -> ListedInstance {
        if !self.may_read(Resource::Configs(self.environment, "")) {
            self.withhold(Arc::make_mut(&mut instance.report));
        }
        if !instance.report.vitals.held_back.is_empty() {
            list_as_rejected(Arc::make_mut(&mut instance.report));
        }
        let silent_ms = i64::try_from(instance.silent.as_millis()).unwrap_or(i64::MAX);
        ListedInstance {
            instance,
            state,
            last_contact: Timestamp(self.now.0.saturating_sub(silent_ms)),
            runs,
        }
    }

    fn may_read(&self, resource: Resource<'_>) -> bool {
        self.ctx.require(self.view, Permission::DocumentRead, resource, self.now).is_ok()
    }

    fn withhold(&self, report: &mut InstanceReport) {
        let has_key = |key: &ConfigKey| self.may_read(Resource::Config(&self.environment.config(key)));
        let has_prefix = |prefix: &&String| self.may_read(Resource::Configs(self.environment, prefix));
        report.reads = KeyFilter::new(
            report.reads.keys().iter().filter(|key| has_key(key)).cloned().collect(),
            report.reads.prefixes().iter().filter(has_prefix).cloned().collect(),
        )
        .into();

        // These texts belong to no key, and may quote any config.
        if let Some(InstanceHealth::Failing(reason)) = &mut report.vitals.health {
            reason.clear();
        }
        report.vitals.start_failure = None;
        if let Some(reason) = &mut report.vitals.crash {
            reason.clear();
        }

        report.vitals.held_back.retain(has_key);
        report.vitals.unused.retain(has_key);
        report.vitals.at_start.retain(has_key);
        report.vitals.needs_restart.retain(has_key);
        report.rejected.retain(|(key, _)| has_key(key));
        report.changes.retain(|number, _| {
            let configs = changed_configs(&self.view.state, self.environment, *number).into_iter().flatten();
            let mut configs = configs.peekable();
            configs.peek().is_some() && configs.all(|id| has_key(&id.key))
        });
    }
}
