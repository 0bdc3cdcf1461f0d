//! Whom a change would reach, for dry runs and for stages that have not begun. No decision depends on this.

use super::detection::GroupDetection;
use super::grouping::service_groups;
use super::service_group::{count, share_of};
use super::starts::start_readers;
use super::untested::{KeyCoverage, untested_keys};
use crate::observations::{EnvironmentReports, InstanceHistory};
use crate::rule_set::RuleSet;
use domain::{ConfigId, EnvironmentName, RolloutPlan, StartReaders};

#[derive(Debug)]
pub struct RolloutForecast {
    /// The present instances that read a changed key.
    pub readers: u32,
    /// The size of the cohort in each stage; empty without a plan.
    pub cohort_sizes: Vec<u32>,
    pub untested: Vec<ConfigId>,
    pub at_start: StartReaders,
    /// For each service group; empty without a plan that judges signals.
    pub detection: Vec<GroupDetection>,
}

impl RolloutForecast {
    pub fn new(environments: &[EnvironmentReports<'_>], plan: Option<&RolloutPlan>) -> Self {
        let rules = RuleSet::general();
        let changed = environments.iter().flat_map(|environment| environment.changed_keys).collect();
        let mut reader_count = 0;
        let mut cohort_sizes = vec![0; plan.map_or(0, |plan| plan.stages.len())];
        let mut coverage = Vec::new();
        let mut detection = Vec::new();

        for environment in environments {
            let mut readers: Vec<_> = environment
                .instances
                .iter()
                .filter(|instance| instance.reads_any(environment.changed_keys))
                .collect();
            let present = readers.iter().copied().filter(|reader| reader.is_present());
            reader_count += present.clone().count();
            coverage.push(KeyCoverage::of(environment, present));

            let Some(plan) = plan else { continue };
            readers.retain(|reader| reader.report().identity.is_enrolled || !plan.enrolled_only);
            for group in service_groups(&environment.id.name, &changed, &readers, rules) {
                let instances = group.readers.iter().map(|index| readers[*index]);
                add_cohort_sizes(&mut cohort_sizes, plan, &environment.id.name, instances.clone(), rules);

                let present: Vec<_> = instances.filter(|instance| instance.is_present()).collect();
                detection.extend(
                    GroupDetection::of(&group, &environment.id.name, &present, plan, rules)
                        .filter(|_| plan.judges_signals()),
                );
            }
        }

        let present = environments.iter().flat_map(|environment| {
            let readers = environment
                .instances
                .iter()
                .filter(|instance| instance.is_present() && instance.reads_any(environment.changed_keys));
            readers.map(|reader| (&environment.id.name, reader.report()))
        });
        let at_start =
            environments.first().map_or_default(|first| start_readers(&first.id.project, &changed, present));
        Self {
            readers: count(reader_count),
            cohort_sizes,
            untested: untested_keys(&coverage),
            at_start,
            detection,
        }
    }
}

/// Adds what one service group contributes to the cohort of each stage.
pub(super) fn add_cohort_sizes<'a>(
    sizes: &mut [u32],
    plan: &RolloutPlan,
    environment: &EnvironmentName,
    instances: impl Iterator<Item = &'a InstanceHistory>,
    rules: RuleSet,
) {
    let present = instances.filter(|instance| instance.is_present());
    let labels: Vec<_> = present.map(|instance| &*instance.report().identity.labels).collect();

    let mut is_in_cohort = vec![false; labels.len()];
    for (size, stage) in sizes.iter_mut().zip(&plan.stages) {
        let mut selected: Vec<_> = (0..labels.len())
            .filter(|index| stage.reaches(environment) && stage.selects(labels[*index]))
            .collect();
        selected.sort_by_key(|index| !is_in_cohort[*index]);

        for index in &selected[..share_of(stage, selected.len(), rules)] {
            is_in_cohort[*index] = true;
        }
        *size += count(is_in_cohort.iter().filter(|is_in| **is_in).count());
    }
}
