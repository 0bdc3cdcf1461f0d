//! Finds the services that only run now and then, such as a job that a timer starts.

use super::instance::ClassifiedInstance;
use super::membership::InstanceMemory;
use crate::observations::{EndKind, ProcessSpan, RolloutMoment};
use crate::thresholds::instances::{FIRST_RUN_LEAD, RUNNING_JOB_AGE_MAX, RUNNING_JOB_MARGIN};
use domain::CohortTag;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Rule `short_jobs`: a service takes no part if it is absent most of the time, and all its processes have ended cleanly.
pub(super) fn job_instances(
    readers: &[ClassifiedInstance],
    memory: &InstanceMemory,
    moment: &RolloutMoment<'_>,
) -> BTreeSet<CohortTag> {
    let has_an_end = |reader: &&ClassifiedInstance| reader.history.processes[0].end.is_some();
    let mut services: BTreeMap<_, Vec<_>> = readers
        .iter()
        .filter(has_an_end)
        .map(|reader| (reader.history.latest.service(), Vec::new()))
        .collect();
    if services.is_empty() {
        return BTreeSet::new();
    }

    for reader in readers {
        if let Some(instances) = services.get_mut(&reader.history.latest.service()) {
            instances.push(reader);
        }
    }
    services
        .into_values()
        .filter(|instances| is_job(instances, moment))
        .filter(|instances| instances.iter().all(|instance| !memory.long_lived.contains(&instance.tag())))
        .flatten()
        .map(ClassifiedInstance::tag)
        .collect()
}

/// Whether a process from well before the rollout has ended with the change. The leader must remember that: the nodes keep
/// only the last few processes, after which a loop of exits looks like a job.
pub(crate) fn has_ended_long_life(instance: &ClassifiedInstance, moment: &RolloutMoment<'_>) -> bool {
    instance.runs().any(|(process, run)| {
        run.is_some() && process.end.is_some() && process.began + RUNNING_JOB_AGE_MAX < moment.rollout_began()
    })
}

fn is_job(instances: &[&ClassifiedInstance], moment: &RolloutMoment<'_>) -> bool {
    let life = |process: &ProcessSpan| process.ended_at().unwrap_or(moment.now).since(process.began);
    let processes = || instances.iter().flat_map(|instance| &instance.history.processes);
    let ended = || processes().filter(|process| process.end.is_some());

    let first_start = processes().map(|process| process.began).min().unwrap_or(moment.now);
    if 2 * processes().map(life).sum::<Duration>() >= moment.now.since(first_start) {
        return false;
    }

    let age_max =
        (2 * ended().map(life).max().unwrap_or_default() + RUNNING_JOB_MARGIN).min(RUNNING_JOB_AGE_MAX);
    let is_orderly = processes()
        .all(|process| process.end.map_or(life(process) < age_max, |end| end.kind == EndKind::Shutdown));
    let is_well =
        instances.iter().all(|instance| instance.rejection.is_none() && instance.is_healthy_by_itself());
    // A service that ran before the rollout, and has only ever ended with the change, may be its victim.
    let ends_by_itself = first_start + FIRST_RUN_LEAD > moment.rollout_began()
        || ended().any(|process| !process.holds_a_candidate());
    is_orderly && is_well && ends_by_itself
}
