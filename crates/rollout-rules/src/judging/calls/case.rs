//! Weighs the troubles of one service group at one moment: which is the gravest, and which takes the change back.

use super::evidence::Reference;
use super::series::{CallSeries, Trouble};
use super::switch_back::{self, SwitchPlan};
use crate::judging::group_facts::GroupFacts;
use crate::judging::measures::confirmation_time;
use crate::observations::{CallKind, CallSubject, LOGS_SIGNAL};
use crate::thresholds::calls::{BURST_TIME, CLEAR_HARM_SHARE, ONSET_TIME, OUTAGE_TIME, WINDOW_LENGTH};
use crate::time::SteadyTime;
use crate::verdict::{ComparedCalls, SharedCause};
use domain::Measure;

/// One series with trouble.
#[derive(Clone, Copy)]
pub(super) struct Finding<'a> {
    pub(super) subject: &'a CallSubject,
    pub(super) series: &'a CallSeries,
    pub(super) trouble: Trouble,
}

/// The troubles that can hold or abort the stage, with what is known of the stage.
pub(super) struct Case<'a> {
    pub(super) findings: Vec<Finding<'a>>,
    pub(super) facts: &'a GroupFacts<'a>,
    /// The end of the bake or the guard.
    pub(super) end: Option<SteadyTime>,
    pub(super) may_switch_back: bool,
}

impl<'a> Case<'a> {
    pub(super) fn gravest(&self) -> Option<Finding<'a>> {
        let gravity = |finding: &Finding<'_>| (self.is_confirmed(finding), finding.trouble.is_suspect);
        self.findings.iter().rev().copied().max_by_key(gravity)
    }

    /// Rule `cold_cache`: slow calls count only once they have lasted, and in a stage two minutes after its bake.
    fn is_confirmed(&self, finding: &Finding<'_>) -> bool {
        let moment = self.facts.moment;
        if finding.series.kind != CallKind::Slow || self.facts.open_switch_back().is_some() {
            return finding.trouble.is_confirmed;
        }
        let is_warm = self.end.is_some_and(|end| end + confirmation_time(moment) <= moment.now);
        (finding.trouble.is_lasting || !moment.rules.allows_warm_up()) && (is_warm || moment.is_guard())
    }

    /// The trouble that takes the change back now. It has a cause if the control does not simply do better.
    pub(super) fn failure(
        &self,
        follows_unstaged_change: bool,
        deadline: SteadyTime,
        has_cohort: bool,
    ) -> Option<(Finding<'a>, Option<SharedCause>)> {
        let counts = |finding: &Finding<'_>| self.is_confirmed(finding) && !self.is_part_of_outage(finding);
        let mut confirmed = self.findings.iter().copied().filter(counts);
        if let Some(finding) = confirmed.clone().find(|finding| finding.trouble.is_worse_than_control) {
            return Some((finding, None));
        }

        // Rule `unstaged_change`: after a newer change without stages, a guard undoes only if its control does better.
        if follows_unstaged_change {
            return None;
        }
        confirmed.find_map(|finding| {
            let cause = if switch_back::has_returned(finding.trouble.onset, self.facts) {
                Some(SharedCause::Returned)
            } else if self.has_lasted_alone(finding)
                || (self.facts.moment.now >= deadline && finding.spares_control(deadline))
            {
                None
            } else if self.has_broken_all(finding) {
                Some(SharedCause::BeganWithChange)
            } else if finding.goes_on_after(deadline, has_cohort) {
                Some(SharedCause::Lasting)
            } else {
                return None;
            };
            Some((finding, cause))
        })
    }

    /// While the whole service is in trouble on both sides, all its routes are suspect, and one of them soon looks worse by chance.
    fn is_part_of_outage(&self, finding: &Finding<'_>) -> bool {
        let is_outage = |whole: &Finding<'_>| {
            matches!(whole.subject, CallSubject::Work(_))
                && whole.series.kind == finding.series.kind
                && whole.trouble.is_shared
        };
        finding.subject.part().is_some() && self.findings.iter().any(is_outage)
    }

    /// Rule `lasting_harm`: where the control has too few calls to decide, or none can be made, trouble aborts once it has
    /// outlasted an outage of two minutes. Clear harm to a signal that began with the change does not wait.
    fn has_lasted_alone(&self, finding: Finding<'_>) -> bool {
        let Trouble { compared, is_lasting, may_be_shared, .. } = finding.trouble;
        let awaits_control = if compared.has_control {
            !compared.control.has_calls() && compared.control.expected >= 1.0
        } else {
            // Slow calls are no reason to abort without a control.
            let can_begin = || switch_back::begin(SwitchPlan::Worst(finding.series), self.facts).is_some();
            self.may_switch_back
                && self.facts.open_switch_back().is_none()
                && (finding.series.kind == CallKind::Slow || can_begin())
        };
        let is_clear = matches!(finding.subject, CallSubject::Signal(_))
            && !compared.control.has_calls()
            && compared.cohort.rate() >= CLEAR_HARM_SHARE
            && self.facts.open_switch_back().is_none()
            && self.began_with_change(finding);

        !may_be_shared && !awaits_control && (is_lasting || is_clear)
    }

    /// Rule `shared_failure`: failures of both sides that began with the change, and that no switch back tests, abort once
    /// they have outlasted an outage.
    fn has_broken_all(&self, finding: Finding<'_>) -> bool {
        finding.trouble.is_shared
            && finding.trouble.is_lasting
            && self.facts.moment.rules.aborts_on_shared_failure()
            && self.facts.open_switch_back().is_none()
            && self.began_with_change(finding)
            && self.switch_plan().and_then(|plan| switch_back::begin(plan, self.facts)).is_none()
    }

    pub(super) fn began_with_change(&self, finding: Finding<'_>) -> bool {
        let moment = self.facts.moment;
        let attempts = self
            .facts
            .group
            .in_cohort()
            .flat_map(|instance| instance.history.attempts_of(moment.candidate()));
        attempts
            .filter_map(|attempt| attempt.applied)
            .min()
            .is_some_and(|at| finding.trouble.onset.since(at) <= ONSET_TIME)
    }

    pub(super) fn switch_plan(&self) -> Option<SwitchPlan<'a>> {
        let mut confirmed =
            self.findings.iter().filter(|finding| self.may_switch_back && self.is_confirmed(finding));
        confirmed.find_map(|finding| {
            if finding.trouble.compared.has_control {
                let is_blamed =
                    finding.trouble.is_shared && self.facts.moment.rules.aborts_on_shared_failure();
                is_blamed.then_some(SwitchPlan::WholeCohort)
            } else {
                Some(SwitchPlan::Worst(self.most_telling(*finding).series))
            }
        })
    }

    /// Rule `named_route`: a verdict names the smallest part of the service that has half of its further bad calls.
    pub(super) fn most_telling(&self, finding: Finding<'a>) -> Finding<'a> {
        let alike = self.findings.iter().copied().filter(|other| {
            other.measure() == finding.measure() && (other.series.kind == finding.series.kind)
        });
        let suspects = alike.clone().filter(|other| other.trouble.is_suspect && !other.is_logged());
        let most = suspects.map(|other| other.trouble.excess).fold(finding.trouble.excess, f64::max);

        let rank = |other: &Finding<'_>| match other.subject {
            _ if other.is_logged() => 0,
            CallSubject::Work(_) => 1,
            CallSubject::Route(_) if other.subject.part().is_none() => 2,
            CallSubject::Signal(_) => 3,
            CallSubject::Route(_) if !self.facts.moment.rules.names_route() => -1,
            CallSubject::Route(route) => {
                4 + i32::from(!route.name.is_all_requests()) + 2 * i32::from(route.variant.is_some())
            }
        };
        let large = alike.filter(|other| 2.0 * other.trouble.excess >= most);
        large
            .max_by(|left, right| {
                rank(left).cmp(&rank(right)).then(left.trouble.excess.total_cmp(&right.trouble.excess))
            })
            .unwrap_or(finding)
    }

    pub(super) fn earliest_abort(&self, finding: Finding<'_>) -> SteadyTime {
        let moment = self.facts.moment;
        let Trouble { onset, compared, is_shared, .. } = finding.trouble;
        let is_alone = !compared.has_control && !self.may_switch_back && !self.began_with_change(finding);
        if finding.series.kind == CallKind::Slow && !moment.is_guard() {
            self.end.unwrap_or(moment.now) + confirmation_time(moment)
        } else if is_shared || is_alone || finding.series.kind == CallKind::Slow {
            onset + OUTAGE_TIME.min(moment.timeout())
        } else {
            onset + BURST_TIME + WINDOW_LENGTH
        }
    }
}

impl Finding<'_> {
    pub(super) fn measure(&self) -> Measure {
        self.subject.measure(self.series.kind)
    }

    fn is_logged(&self) -> bool {
        matches!(self.subject, CallSubject::Signal(name) if name.as_str() == LOGS_SIGNAL)
    }

    /// Rule `unsettled_trouble`: failures, or the refusal of nearly all calls, take the change back if they still go on after
    /// five minutes. Other trouble is usual from a minute later.
    fn goes_on_after(&self, deadline: SteadyTime, has_cohort: bool) -> bool {
        let is_whole =
            self.series.kind.turns_away() && self.trouble.compared.cohort.rate() >= 1.0 - CLEAR_HARM_SHARE;
        (self.series.kind == CallKind::Failure || is_whole) && self.series.goes_on_after(deadline, has_cohort)
    }

    /// Whether the cohort has been worse than before until lately, and the control has not, if only among few calls.
    fn spares_control(&self, deadline: SteadyTime) -> bool {
        let Trouble { compared, may_be_shared, .. } = self.trouble;
        compared.control.has_calls()
            && !may_be_shared
            && self.series.goes_on_after(deadline - OUTAGE_TIME, true)
    }

    pub(super) fn compared(&self, facts: &GroupFacts<'_>) -> ComparedCalls {
        let compared = self.trouble.compared;
        ComparedCalls {
            group: facts.group.name.clone(),
            subject: self.subject.clone(),
            kind: self.series.kind,
            cohort: compared.cohort.counts(),
            control: Some(compared.control.counts()).filter(|counts| counts.total > 0),
            earlier: self.series.reference.and_then(Reference::counts),
        }
    }
}
