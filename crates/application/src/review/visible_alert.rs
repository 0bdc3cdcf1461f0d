//! An alert as one caller may see it. More people read alerts than configs, so each key needs its own permission.

use crate::request::RequestContext;
use domain::access::authorize;
use domain::{
    Alert, AlertState, ConfigId, EarlierLayer, Permission, Resource, Revision, State, SuspectChange,
    Timestamp, Version,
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

        let mut alert = alert.clone();
        let harm = alert.cause.harm.take().map(|harm| VisibleHarm {
            symptoms: harm.symptoms.values().map(|symptom| symptom.code().name()).collect(),
            revisions: harm.revisions(),
            changes_total: harm.changes.len(),
            is_truncated: harm.is_truncated,
            changes: harm.changes.into_iter().filter(may_read).map(shown).collect(),
        });
        Self { alert, harm }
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
