//! The course of a guard whose change some services read only at their start: when it waits, and when it watches again.

use crate::choosing::NextStep;
use crate::observations::RolloutMoment;
use crate::survey::{ClassifiedInstance, FleetSurvey, ServiceGroup, StartRole, service_of};
use crate::thresholds::guards::{START_LOOKBACK, TESTED_RUN};
use crate::time::{SteadyTime, seconds};
use domain::limits::AWAITED_SERVICES_MAX;
use domain::{AwaitedService, StartStep, StartWatch, Timestamp};
use std::collections::BTreeSet;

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
        self.0.extend(services(survey, |instance| !moment.is_changed_since && is_outdated(instance)));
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
        let tested = services(survey, |instance| has_tested(instance, run));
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

    let since = moment.steady(moment.request.start_wait()?.since);
    let start_of = |instance: &ClassifiedInstance| {
        let Some(StartRole::Started(at)) = instance.start_role() else { return None };
        (instance.history.is_present() || instance.process().last_report > since).then_some(at)
    };
    let first: SteadyTime = survey.instances().filter_map(start_of).min()?;

    let age = moment.now.since(first).min(START_LOOKBACK);
    let began_at = Timestamp(moment.wall_time.0 - i64::try_from(age.as_millis()).unwrap_or(0));
    let services = services(survey, |instance| start_of(instance).is_some());
    Some(NextStep::AwaitStart(StartStep::Watch(StartWatch { services, began_at })))
}

/// Whether processes that never left the earlier value still finish work. Only that shows that a replaced secret is valid.
pub(crate) fn earlier_value_works(survey: &FleetSurvey) -> bool {
    let works = |instance: &ClassifiedInstance| {
        let history = &instance.history;
        instance.start_role() == Some(StartRole::Earlier)
            && history.is_present()
            && instance.report().is_ready()
            && history.has_work()
            && !history.fails_most_work()
    };
    // Each environment may have a secret of its own.
    let has_started = |group: &&ServiceGroup| {
        group.instances.iter().any(|instance| matches!(instance.start_role(), Some(StartRole::Started(_))))
    };
    let started: BTreeSet<_> =
        survey.groups.iter().filter(has_started).map(|group| &group.environment).collect();
    let working = services(survey, works);
    !started.is_empty()
        && started.iter().all(|name| working.iter().any(|service| service.environment == **name))
}

/// A process that has exited at once may have failed, although it has reported a shutdown.
fn has_tested(instance: &ClassifiedInstance, run: std::time::Duration) -> bool {
    let process = instance.process();
    let has_done_its_job = instance.has_shut_down() && instance.history.has_work();
    matches!(instance.start_role(), Some(StartRole::Started(_)))
        && instance.report().is_ready()
        && instance.report().vitals.crash.is_none()
        && (instance.history.is_present() || instance.has_shut_down())
        && (process.alive_until.since(process.began) >= run || has_done_its_job)
}

/// The services that have such an instance.
fn services(survey: &FleetSurvey, is_such: impl Fn(&ClassifiedInstance) -> bool) -> BTreeSet<AwaitedService> {
    let mut services = BTreeSet::new();
    for group in &survey.groups {
        let instances = group.instances.iter().filter(|instance| is_such(instance));
        services.extend(instances.map(|instance| service_of(&group.environment, instance.report())));
    }
    services
}
