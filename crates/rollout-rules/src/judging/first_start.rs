//! The course of a guard whose change some services read only at their start: when it waits, and when it watches again.

use crate::choosing::NextStep;
use crate::observations::RolloutMoment;
use crate::survey::{ClassifiedInstance, FleetSurvey, ServiceGroup, StartRole, service_of};
use crate::thresholds::guards::{START_LOOKBACK, TESTED_RUN};
use crate::time::seconds;
use domain::limits::AWAITED_SERVICES_MAX;
use domain::{AwaitedService, EnvironmentName, GroupBaseline, StartStep, StartWatch, Timestamp};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// By environment: the start of the newest process that never left the earlier value, and still finishes work.
pub type WorkingControl = BTreeMap<EnvironmentName, Timestamp>;

/// The services that have said in this guard that they need a restart for the change. They may have had it since.
#[derive(Debug, Default)]
pub(crate) struct StartMemory(BTreeSet<AwaitedService>);

impl StartMemory {
    pub(crate) fn observe(&mut self, survey: &FleetSurvey, moment: &RolloutMoment<'_>) {
        // While an older change to the same config waits, the need for a restart may be that one's.
        if !moment.is_guard() || moment.request.start_wait().is_some() || moment.follows_waiting_change {
            return;
        }
        let is_outdated = |instance: &ClassifiedInstance| {
            let keys = &instance.report().vitals.needs_restart;
            moment.request.changed_layers().any(|layer| keys.contains(&layer.key))
        };
        self.0.extend(services(survey, |_, instance| !moment.is_changed_since && is_outdated(instance)));
    }

    /// The services for which a guard must still wait, now that it has watched for its time.
    pub(crate) fn untested(
        &self,
        survey: &FleetSurvey,
        moment: &RolloutMoment<'_>,
    ) -> BTreeSet<AwaitedService> {
        if !moment.may_await_start {
            return BTreeSet::new();
        }
        let awaited = moment.awaited_services().into_iter().flatten().chain(&self.0);

        let run = TESTED_RUN.min(seconds(moment.plan.guard_seconds.unwrap_or(0)) / 2);
        let tested = services(survey, |group, instance| has_tested(instance, run, is_job(group, moment)));
        let watch = moment.request.start_wait().and_then(|starts| starts.watch.as_ref());
        let is_tested = |service: &AwaitedService| {
            watch.is_some_and(|watch| watch.services.contains(service)) && tested.contains(service)
        };
        awaited.filter(|service| !is_tested(service)).take(AWAITED_SERVICES_MAX).cloned().collect()
    }
}

/// Rule `waiting_guard`: a guard watches again when a process of an awaited service runs the change, or has done so since
/// it began to wait. After a week, it ends untested.
pub(crate) fn step_of_waiting_guard(survey: &FleetSurvey, moment: &RolloutMoment<'_>) -> Option<NextStep> {
    if moment.request.start_deadline().is_some_and(|deadline| deadline <= moment.wall_time) {
        return Some(NextStep::PassGuard);
    }

    watch_of_starts(survey, moment)
}

/// The step that watches the services in which processes have started; `None` unless one of them is not watched yet.
pub(crate) fn watch_of_starts(survey: &FleetSurvey, moment: &RolloutMoment<'_>) -> Option<NextStep> {
    let starts = moment.request.start_wait()?;
    let mut services = starts.watch.as_ref().map_or_default(|watch| watch.services.clone());
    let since = moment.steady(starts.since);

    let mut joining = BTreeMap::new();
    for group in &survey.groups {
        for instance in &group.instances {
            let Some(StartRole::Started(at)) = instance.start_role() else { continue };
            let has_run = instance.history.is_present() || instance.process().last_report > since;
            // The failures of an excused process would end no watch, so it would be watched again and again.
            if has_run && (instance.is_judged || works(instance)) {
                let first = joining.entry(service_of(&group.environment, instance.report())).or_insert(at);
                *first = at.min(*first);
            }
        }
    }
    joining.retain(|service, _| !services.contains(service));

    let age = moment.now.since(*joining.values().min()?).min(START_LOOKBACK);
    services.extend(joining.into_keys());
    Some(NextStep::AwaitStart(StartStep::Watch(StartWatch {
        services,
        began_at: wall_time_before(age, moment),
    })))
}

pub(crate) fn working_control(survey: &FleetSurvey, moment: &RolloutMoment<'_>) -> WorkingControl {
    let mut control = WorkingControl::new();
    for group in &survey.groups {
        let earlier =
            group.instances.iter().filter(|instance| instance.start_role() == Some(StartRole::Earlier));
        let working = earlier.filter(|instance| {
            instance.history.is_present() && instance.history.has_work() && works(instance)
        });
        if let Some(started) = working.map(|instance| instance.history.process_start()).max() {
            let started = wall_time_before(moment.now.since(started), moment);
            let newest = control.entry(group.environment.clone()).or_insert(started);
            *newest = started.max(*newest);
        }
    }
    control
}

fn wall_time_before(age: Duration, moment: &RolloutMoment<'_>) -> Timestamp {
    Timestamp(moment.wall_time.0.saturating_sub(i64::try_from(age.as_millis()).unwrap_or(i64::MAX)))
}

fn works(instance: &ClassifiedInstance) -> bool {
    instance.report().is_ready()
        && instance.report().vitals.crash.is_none()
        && !instance.history.fails_most_work()
}

/// A process that has exited at once may have failed, although it has reported a shutdown. Only a job does so anyway.
fn has_tested(instance: &ClassifiedInstance, run: Duration, is_job: bool) -> bool {
    let process = instance.process();
    let has_done_its_job = instance.has_shut_down() && (is_job || instance.history.has_work());
    let has_passed =
        instance.is_judged && instance.report().is_ready() && instance.report().vitals.crash.is_none();
    matches!(instance.start_role(), Some(StartRole::Started(_)))
        && (has_passed || works(instance))
        && (instance.history.is_present() || instance.has_shut_down())
        && (process.alive_until.since(process.began) >= run || has_done_its_job)
}

/// Whether the processes of the service group were short-lived before the change too.
fn is_job(group: &ServiceGroup, moment: &RolloutMoment<'_>) -> bool {
    let baseline = moment.cohort().and_then(|cohort| cohort.groups.get(&group.tag));
    baseline.is_some_and(|GroupBaseline { churn, .. }| {
        Duration::from_millis(churn.observed_ms) < 2 * TESTED_RUN * churn.goodbyes
    })
}

/// The services that have such an instance.
fn services(
    survey: &FleetSurvey,
    is_such: impl Fn(&ServiceGroup, &ClassifiedInstance) -> bool,
) -> BTreeSet<AwaitedService> {
    let mut services = BTreeSet::new();
    for group in &survey.groups {
        let instances = group.instances.iter().filter(|instance| is_such(group, instance));
        services.extend(instances.map(|instance| service_of(&group.environment, instance.report())));
    }
    services
}
