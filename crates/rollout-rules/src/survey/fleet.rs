//! The survey of all environments that a rollout changes.

use super::forecast::add_cohort_sizes;
use super::grouping::service_groups;
use super::instance::ClassifiedInstance;
use super::jobs::job_instances;
use super::membership::{CohortMembership, InstanceMemory, catch_up_time};
use super::other_changes::{ChangeStop, OtherChanges};
use super::pace::{EnvironmentPace, PaceRoom};
use super::readership::Readership;
use super::service_group::ServiceGroup;
use super::untested::{KeyCoverage, UNTESTED_MAX, untested_keys, unused_keys};
use crate::observations::{EnvironmentReports, RolloutMoment};
use domain::{ConfigId, ConfigKey, EnvironmentName, InstanceName, RolloutPlan};
use std::collections::BTreeSet;
use std::time::Duration;

#[derive(Debug, Default)]
pub struct FleetSurvey {
    pub groups: Vec<ServiceGroup>,
    /// The changed configs that no instance reads or uses.
    pub untested: Vec<ConfigId>,
    /// Those of them that instances have, but do not use.
    pub(crate) unused: Vec<ConfigId>,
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
        let mut survey = Self::default();
        let mut coverage = Vec::new();

        let mut classified = Vec::new();
        for mut environment in environments {
            let readers = survey.classify_readers(&mut environment, moment, memory, has_led_for);
            survey.readership = survey.readership.max(Readership::of(&readers, moment.now));
            let jobs = job_instances(&readers, memory, moment);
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
        survey.untested.extend(survey.unused.iter().cloned());
        if let Some(findings) = moment.rollout.findings.as_ref().filter(|_| moment.is_guard()) {
            // Instances name unused keys only while they have a candidate.
            survey.untested.clone_from(&findings.untested);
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
        let mut readers = Vec::with_capacity(environment.instances.len());
        for (instance, mut own_pace) in environment.instances.drain(..).zip(pace.instances) {
            if instance.reads_any(environment.changed_keys) {
                own_pace.service += first_service;
                let missing_change = environment.missing_changes.get(&instance.tag).copied();
                let membership =
                    CohortMembership::of(&instance, own_pace, missing_change, catch_up_time, moment, memory);
                let other_changes = OtherChanges::of(&instance, &environment.stopped, moment);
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
