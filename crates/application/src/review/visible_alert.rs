//! An alert as one caller may see it. More people read alerts than configs, so each key needs its own permission.

use crate::cohorts::sentences::without_route;
use crate::request::RequestContext;
use domain::access::authorize;
use domain::{
    Alert, AlertKind, AlertState, ChangeRequest, ChangeRequestId, ConfigId, EarlierLayer, Permission,
    Resource, Revision, State, SuspectChange, Timestamp, Version,
};
use std::collections::BTreeSet;

#[derive(Clone, Debug)]
pub struct VisibleAlert {
    /// Its cause has no `harm`.
    pub alert: Alert,
    pub harm: Option<VisibleHarm>,
}

#[derive(Clone, Debug)]
pub struct VisibleHarm {
    /// Their names in the API.
    pub symptoms: BTreeSet<&'static str>,
    pub revisions: BTreeSet<Revision>,
    /// Those that the caller may read, the newest first.
    pub changes: Vec<VisibleSuspect>,
    pub changes_total: usize,
    pub is_truncated: bool,
    /// The newest first.
    pub requests: Vec<SuspectRequest>,
    /// The change request that is the only suspect.
    pub only_request: Option<u64>,
}

#[derive(Clone, Debug)]
pub struct SuspectRequest {
    pub id: ChangeRequestId,
    /// `None` if it is not needed or would not help, or if the caller may not read the request.
    pub remedy: Option<RequestRemedy>,
}

/// The step that takes a change request back.
#[derive(Clone, Copy, Debug)]
pub enum RequestRemedy {
    Abort,
    Undo,
}

#[derive(Clone, Debug)]
pub struct VisibleSuspect {
    pub change: SuspectChange,
    pub is_in_force: bool,
    /// `None` if it is not needed, not possible, or would also take back a later change.
    pub undo: Option<SuspectUndo>,
}

/// The write that takes a change back.
#[derive(Clone, Copy, Debug)]
pub enum SuspectUndo {
    Rollback { to: Version, present: Version },
    Delete { present: Version },
    Undelete { to: Version },
}

impl VisibleAlert {
    pub(super) fn of(alert: &Alert, ctx: &RequestContext, state: &State, now: Timestamp) -> Self {
        let may_read = |change: &SuspectChange| {
            authorize(state, ctx.principal(), Permission::DocumentRead, Resource::Config(&change.id), now)
                .is_ok()
        };
        let shown = |change: SuspectChange| {
            let is_in_force = change.is_in_force(state);
            let undo = SuspectUndo::of(&change, state)
                .filter(|_| is_in_force && alert.state != AlertState::Resolved);
            VisibleSuspect { change, is_in_force, undo }
        };

        let shown_request = |number, changes: &[SuspectChange]| {
            let id = ChangeRequestId { project: alert.id.project.clone(), number };
            let request = state.visible_change(ctx.principal(), &id, now).ok();
            let remedy = request.and_then(|request| RequestRemedy::of(request, changes, state));
            SuspectRequest { id, remedy: remedy.filter(|_| alert.state != AlertState::Resolved) }
        };

        let mut alert = alert.clone();
        if let Some(message) = reduced_message(&alert).filter(|_| !may_know_cause(&alert, ctx, state, now)) {
            alert.cause.message = message;
        }
        let harm = alert.cause.harm.take().map(|harm| VisibleHarm {
            symptoms: harm.symptoms.values().map(|symptom| symptom.code().name()).collect(),
            revisions: harm.revisions(),
            changes_total: harm.changes.len(),
            is_truncated: harm.is_truncated,
            requests: harm
                .requests()
                .into_iter()
                .rev()
                .map(|number| shown_request(number, &harm.changes))
                .collect(),
            only_request: harm.only_request(),
            changes: harm.changes.into_iter().filter(may_read).map(shown).collect(),
        });
        Self { alert, harm }
    }
}

/// The message without what it says about configs: a reason, a route or a consumer. `None` if it has none of these.
fn reduced_message(alert: &Alert) -> Option<String> {
    use AlertKind as K;

    let message = &alert.cause.message;
    let start = match alert.cause.kind {
        K::EmergencyChange => "an emergency change was made",
        K::ContractSuspended => "a contract is suspended",
        K::RolloutAborted
        | K::ChangeUndone
        | K::UndoFailed
        | K::ScheduleMissed
        | K::UntestedGuard
        | K::GuardCrash => message.split_once(": ")?.0,
        K::HarmAfterChange => return without_route(message),
        K::WebhookDisabled
        | K::JoinTokenReused
        | K::InstancesRejecting
        | K::InstancesLost
        | K::InstancesBehind
        | K::InstancesRestarting
        | K::RolloutPaused
        | K::QuotaNearlyUsed
        | K::SecretsOverdue
        | K::ApiKeyExpiring
        | K::SharedFailure
        | K::AuditStopped => return None,
    };
    Some(format!("{start}; only those who may read its configs see the reason"))
}

/// Without its request, an alert may be about any key of its environment, or else of its project.
fn may_know_cause(alert: &Alert, ctx: &RequestContext, state: &State, now: Timestamp) -> bool {
    let is_own = alert.cause.kind == AlertKind::EmergencyChange && alert.actor == ctx.actor;
    let reads_request = alert.cause.change.is_some_and(|number| {
        let id = ChangeRequestId { project: alert.id.project.clone(), number };
        state.visible_change(ctx.principal(), &id, now).is_ok()
    });
    let environment = alert.environment();
    let all =
        environment.as_ref().map_or(Resource::Project(&alert.id.project), |id| Resource::Configs(id, ""));
    is_own || reads_request || authorize(state, ctx.principal(), Permission::DocumentRead, all, now).is_ok()
}

impl SuspectRequest {
    pub fn command(&self) -> Option<String> {
        self.remedy.map(|_| format!("guardian change undo {} --project {}", self.id.number, self.id.project))
    }
}

impl RequestRemedy {
    fn of(request: &ChangeRequest, changes: &[SuspectChange], state: &State) -> Option<Self> {
        if request.is_rolling() {
            return Some(Self::Abort);
        }

        // If the harm began with an earlier change of the same key, the undo would only bring that back.
        let restores = |change: &SuspectChange| {
            let target = request.targets.iter().find(|target| target.layer() == Some(&change.id));
            target.is_some_and(|target| match change.earlier {
                EarlierLayer::Absent => target.version == 0,
                EarlierLayer::Version(good) => target.version == good.0,
                EarlierLayer::Pruned => false,
            })
        };
        let mut own = changes.iter().filter(|change| change.request == Some(request.id.number));
        (state.require_undoable(request).is_ok() && own.all(restores)).then_some(Self::Undo)
    }
}

impl SuspectUndo {
    /// Keys and names begin with a letter or a digit, and have no character that a shell would interpret.
    pub fn command(self, id: &ConfigId) -> String {
        let ConfigId { project, environment, key } = id;
        let action = match self {
            Self::Rollback { to, present } => format!("rollback {key} {to} --if-version {present}"),
            Self::Delete { present } => format!("delete {key} --if-version {present}"),
            Self::Undelete { to } => format!("undelete {key} --version {to}"),
        };
        format!("guardian {action} --project {project} --env {environment}")
    }

    fn of(change: &SuspectChange, state: &State) -> Option<Self> {
        let present = state.config(&change.id).map(|layer| layer.version);
        match change.earlier {
            EarlierLayer::Absent => Some(Self::Delete { present: present? }),
            EarlierLayer::Version(to) if to >= state.oldest_retained(&change.id) => match present {
                Some(present) => Some(Self::Rollback { to, present }),
                None => state.retired_config(&change.id).map(|_| Self::Undelete { to }),
            },
            EarlierLayer::Version(_) | EarlierLayer::Pruned => None,
        }
    }
}
