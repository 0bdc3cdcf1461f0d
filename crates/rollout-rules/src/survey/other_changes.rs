//! What a guard leaves to the other changes that reach its instances, and what a switch back or an outage explains.

use super::candidate_run::is_left_to_newer_rollout;
use crate::observations::{InstanceHistory, RecalledChange, RolloutMoment, StoppedChange};
use crate::thresholds::guards::RECOVERY_TIME;
use crate::time::SteadyTime;
use domain::Revision;
use std::time::Duration;

/// The default is that of an instance that only the guarded change concerns.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct OtherChanges {
    /// Whether what happens to the instance now is theirs.
    pub(crate) explain_present: bool,
    pub(crate) last_stop: Option<ChangeStop>,
    /// The time in which its last switch back may have ended a process.
    switch_back: Option<(SteadyTime, SteadyTime)>,
    /// Until when an outage explains what happens to a process that has started with the change.
    outage_end: Option<SteadyTime>,
}

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) struct ChangeStop {
    pub(crate) revision: Revision,
    /// When the instances have had their time to recover.
    pub(crate) recovered_at: SteadyTime,
}

impl OtherChanges {
    /// Rule `stopped_change`: when another change is stopped, a guard forgets what the instances of that change have
    /// shown, and lets them recover. After the failure of another guard, that holds for the whole environment.
    pub(super) fn of(
        instance: &InstanceHistory,
        stopped: &[StoppedChange<'_>],
        moment: &RolloutMoment<'_>,
    ) -> Self {
        let last_switch =
            moment.rollout.switch_backs.iter().rfind(|switch| switch.instances.contains(&instance.tag));
        let switch_back = last_switch.map(|switch| {
            let end = switch.ended_at.map_or(SteadyTime::NEVER, |end| moment.steady(end) + RECOVERY_TIME);
            (moment.steady(switch.began_at), end)
        });
        let Some(applied) = moment.request.end.as_ref() else {
            return Self { switch_back, ..Self::default() };
        };

        let mut relevant = stopped.iter().filter(|change| {
            change.revision > applied.revision
                && (change.has_failed_guard || instance.has_tried(change.request.id.number))
        });
        let newest = relevant.clone().max_by_key(|change| change.revision);
        let last_stop = newest.map(|change| ChangeStop {
            revision: change.revision,
            recovered_at: moment.steady(change.at) + RECOVERY_TIME,
        });

        let report = instance.report();
        // A hang that outlasts the undo of a guarded change may come from this one, whose guard had to yield.
        let may_own_hang = newest.is_some_and(|change| change.has_failed_guard);
        let is_recovering = last_stop.is_some_and(|stop| {
            moment.now < stop.recovered_at || (!may_own_hang && still_hangs(instance, stop))
        });
        let has_started_with = |change: &StoppedChange<'_>| {
            let is_outdated =
                change.request.changed_layers().any(|layer| report.vitals.needs_restart.contains(&layer.key));
            is_outdated
                && change
                    .start_values(report, moment)
                    .is_some_and(|time| time.contains(&instance.process_start()))
        };
        let runs_other = is_left_to_newer_rollout(instance, instance.process(), moment)
            || stopped.iter().any(has_started_with)
            || relevant.any(|change| {
                RecalledChange::of(change.request).is_some_and(|change| change.is_run_by(report))
            });
        // An instance that names a guarded key leaves no doubt about the cause.
        let blames_guarded = report
            .rejected
            .iter()
            .any(|(key, _)| moment.request.changed_layers().any(|layer| &layer.key == key));

        Self {
            explain_present: (is_recovering || runs_other) && !blames_guarded,
            last_stop,
            switch_back,
            outage_end: None,
        }
    }

    pub(super) fn with_outage(self, outage_end: Option<SteadyTime>, now: SteadyTime) -> Self {
        Self { explain_present: self.explain_present || outage_end > Some(now), outage_end, ..self }
    }

    /// Whether the end of a process at this time is theirs.
    pub(crate) fn explain_end(self, at: SteadyTime) -> bool {
        self.last_stop.is_some_and(|stop| at < stop.recovered_at)
            || self.outage_end > Some(at)
            || self.switch_back.is_some_and(|(began, end)| (began..end).contains(&at))
    }
}

/// Work that got stuck under the stopped change stays stuck without it. Errors that last are the guard's to judge, so
/// one long request excuses no instance that finishes other work.
fn still_hangs(instance: &InstanceHistory, stop: ChangeStop) -> bool {
    let open_ms = instance.work.as_ref().map_or(0, |work| work.total().work.oldest_open_ms);
    let opened = instance.process().last_report - Duration::from_millis(open_ms);
    instance.is_victim() && !instance.has_work() && open_ms > 0 && opened < stop.recovered_at
}
