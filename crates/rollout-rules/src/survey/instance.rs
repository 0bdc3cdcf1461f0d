//! An instance that reads a changed key, with all that the rules need to know about it.

use super::candidate_run::{CandidateRun, healthy_until, rejection};
use super::membership::CohortMembership;
use super::other_changes::OtherChanges;
use super::pace::InstancePace;
use super::starts::StartRole;
use crate::observations::{
    CandidateAttempt, CandidateVerdict, InstanceHistory, InstanceReport, ProcessSpan, RolloutMoment,
};
use crate::thresholds::instances::{GONE_AFTER, LOST_AFTER, OVERDUE, UNHEARD_NODE_WAIT};
use crate::time::SteadyTime;
use crate::verdict::{AwaitedInstances, NameSample};
use domain::{CohortTag, InstanceName, Sickness};
use std::collections::BTreeSet;
use std::time::Duration;

#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub struct ClassifiedInstance {
    pub(crate) history: InstanceHistory,
    pub(crate) membership: CohortMembership,
    pub(crate) pace: InstancePace,
    pub(crate) other_changes: OtherChanges,
    /// Whether it has shut down, or has been silent for so long that nobody counts on it.
    pub(crate) is_gone: bool,
    /// Whether its silence counts as a crash.
    pub(crate) is_lost: bool,
    /// Whether it was heard so recently that it may be well at a node that the leader does not hear.
    pub(crate) may_turn_up: bool,
    /// Whether what happens to it with the candidate counts. See the rules `unhealthy_testers` and `newer_candidate`.
    pub(crate) is_judged: bool,
    /// Whether it should run the earlier documents for now. It keeps its place in the cohort, and is not judged.
    pub(crate) is_switched_back: bool,
    /// What its present process did with the candidate.
    pub(crate) attempt: Option<CandidateAttempt>,
    /// Until when it is known to have been healthy with the change; `None` unless it runs the change and is ready.
    pub(crate) healthy_until: Option<SteadyTime>,
    /// Its own words, if it has rejected the change or has failed its health check with it.
    pub(crate) rejection: Option<String>,
    /// In the order of its processes.
    runs: Vec<Option<CandidateRun>>,
}

/// What an instance means for the verdict on its service group.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum CohortRole {
    /// It is outside the cohort.
    Stable,
    /// It was already unhealthy or is left to another change, and does not test this one.
    Excused,
    /// It has rejected the change, or has failed its health check.
    Rejecting,
    /// It is stopping, has ended or is lost. The rules about restarts judge that.
    Leaving,
    /// Two processes report with its id.
    Duplicate,
    /// It tests the change, so the stage must hear from it.
    Tester,
}

impl ClassifiedInstance {
    pub(super) fn classify(
        history: InstanceHistory,
        other_changes: OtherChanges,
        membership: CohortMembership,
        pace: InstancePace,
        moment: &RolloutMoment<'_>,
        has_led_for: Duration,
    ) -> Self {
        let latest = &history.latest;
        let is_healthy = membership.unhealthy.is_none();
        let is_in_cohort = membership.admitted.is_some();
        let may_run_unseen = is_in_cohort && is_healthy && history.is_node_unheard;

        let healthy_until = healthy_until(&history, moment);
        let was_chosen_and_recovered = !moment.is_cohort_open() && healthy_until.is_some();

        let run_of = |process| CandidateRun::of(process, &history, &membership, moment);
        Self {
            is_gone: latest.has_left || (latest.silent >= GONE_AFTER && !may_run_unseen),
            is_lost: is_lost(&history, &membership, has_led_for),
            may_turn_up: latest.silent < UNHEARD_NODE_WAIT.min(moment.timeout() / 2),
            is_judged: is_healthy || !is_in_cohort || was_chosen_and_recovered,
            is_switched_back: moment.rollout.is_switched_back(history.tag),
            attempt: history
                .process()
                .attempts
                .get(&moment.candidate())
                .copied()
                .filter(|_| membership.start_role.is_none()),
            healthy_until,
            rejection: rejection(&history, &membership, moment).map(str::to_owned),
            runs: history.processes.iter().map(run_of).collect(),
            history,
            membership,
            pace,
            other_changes,
        }
    }

    pub fn name(&self) -> &InstanceName {
        &self.report().identity.name
    }

    pub(crate) fn role(&self) -> CohortRole {
        if !self.is_in_cohort() {
            CohortRole::Stable
        } else if !self.is_judged {
            CohortRole::Excused
        } else if self.rejection.is_some() {
            CohortRole::Rejecting
        } else if self.is_gone
            || self.is_lost
            || self.report().vitals.is_stopping
            || self.report().vitals.crash.is_some()
        {
            CohortRole::Leaving
        } else if self.is_healthy_by_itself() && self.history.latest.is_duplicate {
            CohortRole::Duplicate
        } else if self.is_healthy_by_itself() || self.attempt.is_some() {
            CohortRole::Tester
        } else {
            CohortRole::Excused
        }
    }

    pub(crate) fn start_role(&self) -> Option<StartRole> {
        self.membership.start_role
    }

    /// Whether it has the candidate, and reads all its changed keys only at its start.
    pub(crate) fn reads_only_at_start(&self, moment: &RolloutMoment<'_>) -> bool {
        let keys = moment.request.changed_layers().map(|layer| &layer.key);
        self.report().changes.contains_key(&moment.candidate()) && self.report().reads_only_at_start(keys)
    }

    pub(crate) fn tag(&self) -> CohortTag {
        self.history.tag
    }

    pub(crate) fn report(&self) -> &InstanceReport {
        self.history.report()
    }

    /// The process of its latest report.
    pub(crate) fn process(&self) -> &ProcessSpan {
        self.history.process()
    }

    /// Its processes, each with its time with the change.
    pub(crate) fn runs(&self) -> impl Iterator<Item = (&ProcessSpan, Option<CandidateRun>)> {
        self.history.processes.iter().zip(self.runs.iter().copied())
    }

    pub(crate) fn silent_for(&self) -> Duration {
        self.history.latest.silent
    }

    pub(crate) fn has_shut_down(&self) -> bool {
        self.history.latest.has_left
    }

    pub(crate) fn is_in_cohort(&self) -> bool {
        self.membership.admitted.is_some()
    }

    /// Whether it is healthy apart from the change. What the candidate does to it does not alter this.
    pub(crate) fn is_healthy_by_itself(&self) -> bool {
        self.membership.unhealthy.is_none()
    }

    pub(crate) fn was_healthy_when_last_heard(&self) -> bool {
        matches!(self.membership.unhealthy, None | Some(Sickness::Silent))
    }

    /// Whether its latest report says that it runs the change, and is ready.
    pub(crate) fn is_ready_with_change(&self) -> bool {
        self.healthy_until.is_some()
    }

    /// Whether its latest report shows the effect of a switch back.
    pub(crate) fn runs_earlier_documents(&self, moment: &RolloutMoment<'_>) -> bool {
        let report = self.report();
        let has_switched = if moment.is_guard() {
            report.changes.get(&moment.candidate()) == Some(&CandidateVerdict::Applied)
        } else {
            report.candidates().all(|number| number != moment.candidate())
        };
        has_switched && report.is_ready()
    }

    /// Whether it fell silent together with its node, and is still expected to be well.
    pub(crate) fn is_cut_off(&self) -> bool {
        self.history.is_node_unheard && self.may_turn_up
    }
}

pub(crate) fn names_of(instances: &[&ClassifiedInstance]) -> NameSample<InstanceName> {
    // Instances in different environments may have the same name.
    let tags: BTreeSet<_> = instances.iter().map(|instance| instance.tag()).collect();
    NameSample {
        count: tags.len(),
        ..NameSample::of(instances.iter().map(|instance| instance.name()).collect())
    }
}

pub(crate) fn awaited(instances: &[&ClassifiedInstance]) -> AwaitedInstances {
    let healthy = instances.iter().filter(|instance| instance.is_healthy_by_itself());
    AwaitedInstances { names: names_of(instances), healthy: healthy.map(|instance| instance.tag()).collect() }
}

/// Rule `lost_instance`: silence counts only if the leader would have heard a report. During an election, reports may
/// have reached nobody, so a new leader counts only instances that were silent before their admission.
fn is_lost(instance: &InstanceHistory, membership: &CohortMembership, has_led_for: Duration) -> bool {
    if instance.latest.silent < LOST_AFTER || instance.latest.has_left || instance.is_node_unheard {
        return false;
    }

    has_led_for >= LOST_AFTER
        || membership.admitted.is_some_and(|admitted| instance.process().last_report + OVERDUE < admitted)
}
