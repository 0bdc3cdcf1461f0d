//! What the change requests of an environment mean for its watch: which harm is theirs, and which they intend.

use super::changes::reaches;
use domain::{
    AlertKind, ChangeRequest, ChangeRequestId, Ending, EnvironmentId, GuardState, KeyFilter, Measure,
    Revision, State,
};
use rollout_rules::InstanceReport;
use std::collections::BTreeSet;

/// The numbers of change requests.
pub(super) type CandidateSet = BTreeSet<u64>;

#[derive(Clone, Copy)]
pub(super) struct EnvironmentRequests<'a> {
    pub(super) state: &'a State,
    pub(super) environment: &'a EnvironmentId,
}

impl<'a> EnvironmentRequests<'a> {
    pub(super) fn get(self, number: u64) -> Option<&'a ChangeRequest> {
        self.state.change(&ChangeRequestId { project: self.environment.project.clone(), number })
    }

    /// The candidates that are still rolling out. `None` if one of them was aborted: what an instance did with that
    /// says nothing about the stable configs.
    pub(super) fn still_rolling(self, candidates: impl IntoIterator<Item = u64>) -> Option<CandidateSet> {
        let mut rolling = CandidateSet::new();
        for number in candidates {
            match self.get(number)?.end.as_ref().map(|end| end.ending) {
                None => drop(rolling.insert(number)),
                Some(Ending::Applied) => {}
                Some(_) => return None,
            }
        }
        Some(rolling)
    }

    /// Whether the request is rolling out, or its documents are still as it left them.
    pub(super) fn is_in_force(self, number: u64) -> bool {
        self.get(number)
            .is_some_and(|request| request.is_rolling() || self.state.require_undoable(request).is_ok())
    }

    pub(super) fn has_abort_after(self, revision: Revision) -> bool {
        let mut ends =
            self.state.changes(&self.environment.project).filter_map(|request| request.end.as_ref());
        self.state.rollout_mark(self.environment) > revision
            && ends.any(|end| end.ending == Ending::Aborted && end.revision > revision)
    }

    /// The changes up to this revision are no suspects for the readers of these keys, because a later request answers
    /// for their harm. Its guard still watches, or its guard or its rollout has reported a failure.
    pub(super) fn reported_until(self, reads: &KeyFilter) -> Revision {
        let project = &self.environment.project;
        let judged = self.state.changes(project).filter_map(|request| {
            let is_clear = |state| matches!(state, GuardState::Passed | GuardState::Untested);
            let answers =
                request.guard().map_or(request.stop_code().is_some(), |guard| !is_clear(guard.state));
            Some((request, request.end.as_ref().filter(|_| answers)?.revision))
        });
        let shared_failures =
            self.state.alerts(project).filter(|alert| alert.cause.kind == AlertKind::SharedFailure);
        let shared = shared_failures.filter_map(|alert| {
            let request = self.get(alert.cause.change?)?;
            Some((request, request.rollout.as_ref()?.revision))
        });

        let chain = self.state.chain(self.environment);
        let is_read = |request: &ChangeRequest| {
            request
                .changed_layers()
                .any(|layer| reads.covers(&layer.key) && reaches(self.state, &chain, layer))
        };
        let relevant = judged.chain(shared).filter(|(request, _)| is_read(request));
        relevant.map(|(_, revision)| revision).max().unwrap_or_default()
    }
}

/// The candidates that the instance has or takes.
pub(super) fn candidates_of(report: &InstanceReport) -> impl Iterator<Item = u64> {
    report.changes.keys().chain(&report.vitals.pending).copied()
}

/// The measures that did not judge the request, and so do not judge it afterwards.
pub(super) fn ignored_by(request: &ChangeRequest) -> impl Iterator<Item = Measure> {
    Measure::ALL.into_iter().filter(|measure| {
        request.plan.as_ref().is_some_and(|plan| plan.ignores(*measure) || !plan.judges_signals())
            || (*measure == Measure::ClientErrors && request.is_way_back())
    })
}
