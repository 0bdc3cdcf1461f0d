//! The survey of all environments that a rollout changes.

use super::UNTESTED_MAX;
use super::forecast::add_cohort_sizes;
use super::grouping::service_groups;
use super::instance::ClassifiedInstance;
use super::jobs::job_instances;
use super::membership::{CohortMembership, InstanceMemory, catch_up_time};
use super::other_changes::{ChangeStop, OtherChanges};
use super::pace::{EnvironmentPace, PaceRoom};
use super::readership::Readership;
use super::service_group::ServiceGroup;
use super::starts::{outage_ends, service_of, start_readers, start_roles};
use super::untested::{KeyCoverage, untested_keys, unused_keys};
use crate::observations::{EnvironmentReports, RolloutMoment};
use crate::time::SteadyTime;
use domain::{AwaitedService, ConfigId, ConfigKey, EnvironmentName, InstanceName, RolloutPlan, StartReaders};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

#[derive(Debug, Default)]
pub struct FleetSurvey {
    pub groups: Vec<ServiceGroup>,
    /// The changed configs that no instance reads or uses.
    pub untested: Vec<ConfigId>,
    /// The changed configs that instances have, but do not use while they run.
    pub(crate) unused: Vec<ConfigId>,
    pub at_start: StartReaders,
    /// By service. See the rule `start_in_outage`.
    pub(crate) outage_ends: BTreeMap<AwaitedService, SteadyTime>,
    /// The room in each service of each environment.
    pub(crate) pace: Vec<PaceRoom>,
    /// The environments whose effective documents change.
    pub(crate) changed_environments: BTreeSet<EnvironmentName>,
    /// Those in which an instance reads a changed key, even one that may not take part.
    pub(crate) read_environments: BTreeSet<EnvironmentName>,
    pub(crate) readership: Readership,
    /// In a guard: the last stop of another change that concerns any of its instances.
    pub(crate) last_stop: Option<ChangeStop>,
}

impl FleetSurvey {
    /// The survey of any node, without what only the leader remembers.
    pub fn for_display(environments: Vec<EnvironmentReports<'_>>, moment: &RolloutMoment<'_>) -> Self {
        Self::new(environments, moment, &InstanceMemory::default(), Duration::MAX)
    }

    pub(crate) fn new(
        environments: Vec<EnvironmentReports<'_>>,
        moment: &RolloutMoment<'_>,
        memory: &InstanceMemory,
        has_led_for: Duration,
    ) -> Self {
        let changed = moment.request.changed_layers().map(|layer| &layer.key).collect();
        let mut survey = Self { outage_ends: memory.outage_ends.clone(), ..Self::default() };
        let mut coverage = Vec::new();

        let mut classified = Vec::new();
        for mut environment in environments {
            let readers = survey.classify_readers(&mut environment, moment, memory, has_led_for);
            survey.readership = survey.readership.max(Readership::of(&readers, moment.now));
            // A process that fails at its start is as short-lived as a job.
            let mut jobs = job_instances(&readers, memory, moment);
            for reader in
                readers.iter().filter(|reader| reader.start_role().is_some() && !reader.has_shut_down())
            {
                jobs.remove(&reader.tag());
            }
            classified.push((environment, readers, jobs));
        }
        // If only jobs read the change, they must test it.
        let omits_jobs = classified.iter().any(|(_, readers, jobs)| {
            readers.iter().any(|reader| !reader.is_gone && !jobs.contains(&reader.tag()))
        });

        for (environment, mut readers, jobs) in classified {
            readers.retain(|reader| !(omits_jobs && jobs.contains(&reader.tag())));
            let name = &environment.id.name;
            survey.changed_environments.insert(name.clone());

            let mut remaining = readers.iter().filter(|reader| !reader.is_gone).peekable();
            survey.read_environments.extend(remaining.peek().map(|_| name.clone()));
            coverage.push(KeyCoverage::of(&environment, remaining.map(|reader| &reader.history)));

            readers.retain(|reader| reader.report().identity.is_enrolled || !moment.plan.enrolled_only);
            survey.add_groups(name, &changed, readers, moment);
        }

        survey.untested = untested_keys(&coverage);
        survey.unused = unused_keys(&survey.groups, &changed, moment);
        survey.at_start = survey.start_readers(&changed, moment);
        survey
            .untested
            .extend(survey.unused.iter().filter(|id| !survey.at_start.configs.contains(id)).cloned());
        if let Some(findings) = moment.rollout.findings.as_ref().filter(|_| moment.is_guard()) {
            // Instances name unused keys only while they have a candidate.
            survey.untested.clone_from(&findings.untested);
            survey.at_start.clone_from(&findings.at_start);
        }
        survey.untested.truncate(UNTESTED_MAX);
        survey
    }

    pub fn instances(&self) -> impl Iterator<Item = &ClassifiedInstance> {
        self.groups.iter().flat_map(|group| &group.instances)
    }

    /// The instances that a metric check asks about.
    pub fn measured_instances(&self) -> impl Iterator<Item = &InstanceName> {
        let representatives = self.groups.iter().flat_map(ServiceGroup::representatives);
        representatives
            .filter(|instance| instance.is_in_cohort() && !instance.is_gone && !instance.is_switched_back)
            .map(ClassifiedInstance::name)
    }

    /// An estimate of the size of the cohort in each stage.
    pub fn cohort_sizes(&self, plan: &RolloutPlan) -> Vec<u32> {
        let mut sizes = vec![0; plan.stages.len()];
        for group in &self.groups {
            let instances = group.instances.iter().map(|instance| &instance.history);
            add_cohort_sizes(&mut sizes, plan, &group.environment, instances, group.rules);
        }
        sizes
    }

    /// Only an instance with the candidate knows whether it could use the values that change.
    fn start_readers(&self, changed: &BTreeSet<&ConfigKey>, moment: &RolloutMoment<'_>) -> StartReaders {
        if !moment.may_await_start {
            return StartReaders::default();
        }
        let holders = self.groups.iter().flat_map(|group| {
            let reports =
                group.instances.iter().filter(|instance| !instance.is_gone).map(ClassifiedInstance::report);
            let holders = reports.filter(|report| report.changes.contains_key(&moment.candidate()));
            holders.map(|report| (&group.environment, report))
        });
        start_readers(&moment.request.id.project, changed, holders)
    }

    /// Takes the instances out of the environment, adds the pace of its services, and returns the readers of the change.
    fn classify_readers(
        &mut self,
        environment: &mut EnvironmentReports<'_>,
        moment: &RolloutMoment<'_>,
        memory: &InstanceMemory,
        has_led_for: Duration,
    ) -> Vec<ClassifiedInstance> {
        if !moment.rules.shares_pace() {
            environment.paced.rolling.retain(|request| request.id == moment.request.id);
        }
        let pace = EnvironmentPace::new(
            &environment.instances,
            &environment.paced,
            moment.rules,
            moment.now,
            moment.wall_time,
        );
        let first_service = self.pace.len();
        self.pace.extend(pace.services);

        let catch_up_time = catch_up_time(&environment.instances, moment);
        let roles = start_roles(environment, moment);
        self.outage_ends.extend(outage_ends(environment, &roles, moment.now));

        let mut readers = Vec::with_capacity(environment.instances.len());
        let instances = environment.instances.drain(..).zip(roles);
        for ((instance, role), mut own_pace) in instances.zip(pace.instances) {
            if instance.reads_any(environment.changed_keys)
                && (role.is_some() || !moment.concerns_only_starts())
            {
                own_pace.service += first_service;
                let missing_change = environment.missing_changes.get(&instance.tag).copied();
                let membership = match role {
                    Some(role) => CohortMembership::by_start(&instance, role, moment.now),
                    None => CohortMembership::of(
                        &instance,
                        own_pace,
                        missing_change,
                        catch_up_time,
                        moment,
                        memory,
                    ),
                };
                let outage_end = role
                    .and_then(|_| self.outage_ends.get(&service_of(&environment.id.name, instance.report())));
                let other_changes = OtherChanges::of(&instance, &environment.stopped, moment)
                    .with_outage(outage_end.copied(), moment.now);
                self.last_stop = self.last_stop.max(other_changes.last_stop);
                readers.push(ClassifiedInstance::classify(
                    instance,
                    other_changes,
                    membership,
                    own_pace,
                    moment,
                    has_led_for,
                ));
            }
        }
        readers
    }

    fn add_groups(
        &mut self,
        environment: &EnvironmentName,
        changed: &BTreeSet<&ConfigKey>,
        readers: Vec<ClassifiedInstance>,
        moment: &RolloutMoment<'_>,
    ) {
        let histories: Vec<_> = readers.iter().map(|reader| &reader.history).collect();
        let mut outlines = service_groups(environment, changed, &histories, moment.rules);
        if outlines.len() == 1 {
            // The readers are large, and need not be copied.
            self.groups.push(ServiceGroup::new(outlines.remove(0), environment.clone(), readers, moment));
            return;
        }

        let mut ungrouped: Vec<_> = readers.into_iter().map(Some).collect();
        for outline in outlines {
            let mut instances = Vec::with_capacity(outline.readers.len());
            instances.extend(outline.readers.iter().filter_map(|index| ungrouped[*index].take()));
            self.groups.push(ServiceGroup::new(outline, environment.clone(), instances, moment));
        }
    }
}
