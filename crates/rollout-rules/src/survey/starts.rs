//! Tells the processes that have started with a change from those that still run the earlier value, in the services that
//! read it only at their start. The former are the cohort of the guard, and the latter its control.

use super::UNTESTED_MAX;
use crate::observations::{
    EndKind, EnvironmentReports, InstanceHistory, InstanceReport, ProcessSpan, RolloutMoment, ServiceKey,
};
use crate::thresholds::guards::RECOVERY_TIME;
use crate::thresholds::instances::LOOP_LIFE_OF_TWO_CRASHES;
use crate::time::SteadyTime;
use domain::limits::AWAITED_SERVICES_MAX;
use domain::{AwaitedService, ConfigKey, EnvironmentId, EnvironmentName, ProjectName, StartReaders};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum StartRole {
    /// It runs the value from before the change.
    Earlier,
    /// It has run the change since this time.
    Started(SteadyTime),
}

/// Rule `first_start`: the role of each instance of the environment; `None` for one that shows nothing about a start.
pub(super) fn start_roles(
    environment: &EnvironmentReports<'_>,
    moment: &RolloutMoment<'_>,
) -> Vec<Option<StartRole>> {
    let EnvironmentReports { id, changed_keys, instances, stopped, .. } = environment;
    let (Some(awaited), Some(applied)) = (moment.awaited_services(), &moment.request.end) else {
        return vec![None; instances.len()];
    };
    let applied_at = moment.steady(applied.at);

    // By service: whether it says which keys it reads only at its start, and not only that they have changed since.
    let mut services: BTreeMap<ServiceKey<'_>, bool> = BTreeMap::new();
    for instance in instances.iter().filter(|instance| reads_at_start(instance.report(), changed_keys)) {
        *services.entry(instance.latest.service()).or_default() |=
            !instance.report().vitals.at_start.is_disjoint(changed_keys);
    }

    let role = |instance: &InstanceHistory| {
        let report = instance.report();
        let service = service_of(&id.name, report);
        let started = instance.process_start();
        let is_new = started >= applied_at;

        // A new process may have ended before it named its keys, and one that also follows a key does not name it.
        let may_read_at_start = match services.get(&instance.latest.service()) {
            Some(names_keys) => !names_keys || report.vitals.crash.is_some(),
            None => service.label.is_some(),
        };
        let is_reader = reads_at_start(report, changed_keys) || (is_new && may_read_at_start);
        if !awaited.contains(&service) || !is_reader {
            return None;
        }

        // After a later change to the same config, the need for a restart no longer says which of the two is missing.
        let is_outdated = !report.vitals.needs_restart.is_disjoint(changed_keys);
        if report.applied < applied.revision || (is_outdated && !(is_new && moment.is_changed_since)) {
            return Some(StartRole::Earlier);
        }

        // A process keeps what it has read, also after an undo. So its failures may be those of that other change.
        let failed = stopped.iter().filter_map(|change| change.start_values(report, moment));
        let last_undo = failed.filter(|stable| stable.start <= started).map(|stable| stable.end).max();
        if last_undo.is_some_and(|undo| started < undo) {
            return None;
        }
        let from = last_undo.unwrap_or(applied_at).max(applied_at);
        let first = instance.processes.iter().map(|process| process.began).filter(|at| *at >= from).min();
        Some(StartRole::Started(first.unwrap_or(from)))
    };
    instances.iter().map(role).collect()
}

/// Rule `start_in_outage`: while half of the processes with the earlier value fail too, a new one fails with either value.
/// Returns, for each such service, until when that explains its failures.
pub(super) fn outage_ends(
    environment: &EnvironmentReports<'_>,
    roles: &[Option<StartRole>],
    now: SteadyTime,
) -> impl Iterator<Item = (AwaitedService, SteadyTime)> {
    let mut services: BTreeMap<_, (usize, usize)> = BTreeMap::new();
    for (instance, role) in environment.instances.iter().zip(roles) {
        if *role == Some(StartRole::Earlier) && instance.is_present() {
            let (present, failing) =
                services.entry(service_of(&environment.id.name, instance.report())).or_default();
            *present += 1;
            *failing += usize::from(instance.report().is_failing() || instance.fails_most_work());
        }
    }
    let in_outage = services.into_iter().filter(|(_, (present, failing))| 2 * failing >= *present);
    in_outage.map(move |(service, _)| (service, now + RECOVERY_TIME))
}

/// Which of these readers of a change, each with its environment, read it only at their start.
pub(super) fn start_readers<'a>(
    project: &ProjectName,
    changed: &BTreeSet<&ConfigKey>,
    readers: impl Iterator<Item = (&'a EnvironmentName, &'a InstanceReport)>,
) -> StartReaders {
    let mut configs = BTreeSet::new();
    let mut services = BTreeSet::new();
    let mut has_others = false;
    for (environment, report) in readers {
        has_others |= !report.reads_only_at_start(changed.iter().copied());
        for key in report.vitals.at_start.iter().filter(|key| changed.contains(key)) {
            configs.insert((environment, key));
            services.insert(service_of(environment, report));
        }
    }

    let id = |(name, key): (&EnvironmentName, _)| {
        EnvironmentId { project: project.clone(), name: name.clone() }.config(key)
    };
    StartReaders {
        are_all: !has_others && !services.is_empty(),
        configs: configs.into_iter().take(UNTESTED_MAX).map(id).collect(),
        services: services.into_iter().take(AWAITED_SERVICES_MAX).collect(),
    }
}

/// Whether the instance was in a crash loop before its first process with the change.
pub(super) fn was_crashing_before(instance: &InstanceHistory, first_start: SteadyTime) -> bool {
    let has_crashed_young = |process: &ProcessSpan| {
        process.end.is_some_and(|end| end.kind != EndKind::Shutdown)
            && process.last_report.since(process.began) < LOOP_LIFE_OF_TWO_CRASHES
    };
    let before = instance.processes.iter().rev().filter(|process| process.began < first_start);
    before.take(2).filter(|process| has_crashed_young(process)).count() == 2
}

pub(crate) fn service_of(environment: &EnvironmentName, report: &InstanceReport) -> AwaitedService {
    let label = report.identity.labels.iter().find(|(name, _)| name.as_str() == "service");
    AwaitedService { environment: environment.clone(), label: label.map(|(_, value)| value.clone()) }
}

fn reads_at_start(report: &InstanceReport, keys: &BTreeSet<ConfigKey>) -> bool {
    !(report.vitals.at_start.is_disjoint(keys) && report.vitals.needs_restart.is_disjoint(keys))
}
