//! The table of change requests, and the index of the open ones.

use super::ChangeRequest;
use crate::planted::planted;
use crate::{
    AlertKind, AlertState, ChangeRequestId, ChangeSubject, EnvironmentId, ProjectName, ReviewCounts, State,
};
use std::collections::BTreeSet;
use std::sync::Arc;

impl State {
    pub fn change(&self, id: &ChangeRequestId) -> Option<&ChangeRequest> {
        self.changes.get(id).map(Arc::as_ref)
    }

    /// The requests of a project, the oldest first.
    pub fn changes(
        &self,
        project: &ProjectName,
    ) -> impl DoubleEndedIterator<Item = &ChangeRequest> + use<'_> {
        self.changes.range(ChangeRequestId::all(project)).map(|(_, request)| &**request)
    }

    /// The projects that have requests.
    pub fn projects_with_changes(&self) -> impl Iterator<Item = &ProjectName> {
        self.numbers.keys().filter(|project| self.changes(project).next().is_some())
    }

    /// The requests of all projects whose end is not recorded, sorted by id.
    pub fn open_changes(&self) -> impl Iterator<Item = &ChangeRequest> {
        self.open_changes.iter().filter_map(|id| self.change(id))
    }

    /// Whether the request is known to be overtaken, or an earlier step cannot happen. A request without edits is
    /// overtaken by any change to its targets, or to a layer or base near them.
    pub fn is_stale(&self, request: &ChangeRequest) -> bool {
        request.rollout.is_none()
            && !planted!(ApplyStaleRequest)
            && (self.stale_cause(request).is_some() || self.lost_step(request).is_some())
    }

    /// The first thing whose change makes the request [stale](Self::is_stale).
    pub fn stale_cause(&self, request: &ChangeRequest) -> Option<ChangeSubject> {
        let overtaken = request.overtaken().map(|by| ChangeSubject::Config(by.layer.clone()));
        let mut targets = request.targets.iter().filter(|_| request.ends().is_none());
        overtaken.or_else(|| targets.find_map(|target| self.moved(target, request)))
    }

    /// The environments that the request would reach now.
    pub fn reach_of_change(&self, request: &ChangeRequest) -> BTreeSet<EnvironmentId> {
        self.reach_of_targets(&request.targets)
    }

    pub(super) fn reach_of_targets(&self, targets: &[crate::ChangeTarget]) -> BTreeSet<EnvironmentId> {
        self.reach(targets.iter().filter(|target| target.is_guarded).map(|target| &target.subject))
    }

    /// Reads every alert and webhook of the cluster.
    pub fn review_counts(&self) -> ReviewCounts {
        let alerts = |kind| {
            let open = self.alerts.values().filter(|alert| alert.state == AlertState::Open);
            open.filter(|alert| alert.cause.kind == kind).count() as u64
        };
        let webhooks = |state| self.all_webhooks().filter(|webhook| webhook.state() == state).count() as u64;
        ReviewCounts {
            protected_environments: self.policies.len() as u64,
            open_changes: self.open_changes.len() as u64,
            emergency_alerts: alerts(AlertKind::EmergencyChange),
            webhook_alerts: alerts(AlertKind::WebhookDisabled),
            webhooks_enabled: webhooks(crate::WebhookState::Enabled),
            webhooks_failing: webhooks(crate::WebhookState::Failing),
            webhooks_disabled: webhooks(crate::WebhookState::Disabled),
        }
    }

    pub(crate) fn insert_change(&mut self, mut request: ChangeRequest) {
        if request.is_guarded() {
            self.guarding.insert(request.id.clone());
        } else if let Some(rollout) = request.rollout.as_mut().filter(|_| request.end.is_some()) {
            // A guard still needs the instances of the cohort. After that, they would only take up room.
            rollout.cohort = None;
            self.guarding.remove(&request.id);
        }

        // Nothing is built on a request that has ended.
        if request.end.is_some() && request.has_edits() {
            for target in &mut request.targets {
                target.scheduled = None;
            }
        }

        if request.end.is_none() {
            self.open_changes.insert(request.id.clone());
        } else {
            self.open_changes.remove(&request.id);
        }
        if request.is_rolling() {
            self.rolling.insert(request.id.clone());
        } else if self.has_rollouts() {
            self.rolling.remove(&request.id);
        }
        if request.is_harmful() || request.is_stopped_by_hand() {
            self.harmful.insert(request.id.clone());
        } else {
            self.harmful.remove(&request.id);
        }

        self.changes.insert(request.id.clone(), Arc::new(request));
    }

    /// Does nothing if there is no such request: it may have deleted its own project.
    pub(crate) fn edit_change(&mut self, id: &ChangeRequestId, edit: impl FnOnce(&mut ChangeRequest)) {
        if let Some(mut request) = self.change(id).cloned() {
            edit(&mut request);
            self.insert_change(request);
        }
    }
}
