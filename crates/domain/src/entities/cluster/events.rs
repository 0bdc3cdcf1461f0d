//! The events of the cluster as a whole.

use crate::audit::change::AuditChange;
use crate::entities::ClusterEvents;
use crate::entities::rules::EntityEvent;
use crate::limits::AUDIT_RETENTION_MS_DEFAULT;
use crate::upgrade::era::Era;
use crate::{
    ApiKey, ChangeAction, ClusterId, Commit, Event, EventEffect, Header, Incarnation, IncarnationId,
    MemberChanges, Permission, Receipt, Revision, State,
};

impl<'a> EntityEvent<'a> for ClusterEvents<'a> {
    fn evolve(&self, state: &mut State, committed: &Commit) {
        match *self {
            Self::ClusterNamed { cluster_id, active_version } => {
                state.header.cluster_id = Some(cluster_id.clone());
                state.header.active_version = *active_version;
                state.header.audit_retention_ms =
                    state.era().prunes_audit_by_default().then_some(AUDIT_RETENTION_MS_DEFAULT);
            }
            Self::ReadOnlySet { on } => state.header.read_only = *on,
            Self::VersionActivated { version } => state.activate(*version),
            Self::ClusterRestored { cluster_id, from } => {
                state.begin_anew(cluster_id, *from, committed.revision);
            }
        }
    }

    fn audit(&self) -> Option<AuditChange<'a>> {
        Some(match *self {
            Self::ClusterNamed { cluster_id, active_version } => AuditChange {
                version: Era::of_version(*active_version)
                    .records_first_version()
                    .then(|| (*active_version).into()),
                ..AuditChange::new(ChangeAction::ClusterName, cluster_id)
            },
            Self::ReadOnlySet { on } => {
                AuditChange::new(ChangeAction::ClusterReadOnly, if *on { "on" } else { "off" })
            }
            Self::VersionActivated { version } => AuditChange::new(ChangeAction::ClusterActivate, version),
            Self::ClusterRestored { cluster_id, from } => AuditChange {
                from_version: Some(from.0),
                ..AuditChange::new(ChangeAction::ClusterRestore, cluster_id)
            },
        })
    }

    fn effect(&self, _: &State) -> Option<EventEffect<'a>> {
        None
    }

    fn receipt(&self, _: &State, _: &[Event]) -> Option<Receipt> {
        None
    }
}

impl State {
    /// Raises the active format version. Administrator keys gain the permissions that it adds.
    fn activate(&mut self, version: u32) {
        let (old, new) = (self.era(), Era::of_version(version));
        let gained =
            Permission::ALL.iter().filter(|permission| new.has(**permission) && !old.has(**permission));
        let administrators: Vec<ApiKey> =
            self.api_keys(None).filter(|key| self.gains_new_permissions(key)).cloned().collect();
        for mut key in administrators {
            key.permissions.extend(gained.clone());
            self.insert_api_key(key);
        }
        // The version is raised last: administrator keys are recognised by the permissions of the active version.
        self.header.active_version = version;
    }

    /// Gives the state a new cluster id and the revision `now`. `from` is the revision of the backup.
    fn begin_anew(&mut self, cluster_id: &ClusterId, from: Revision, now: Revision) {
        self.header.cluster_id = Some(cluster_id.clone());
        self.header.incarnation = None;
        self.header.gaps = self.header.gaps.continued(from.0, now.0);
        // Drop the anchor, because the audit log in the database may be newer than the backup.
        self.header.audit_anchor = None;
        // The maintenance mode and the members of the old cluster do not carry over.
        self.header.read_only = false;
        self.header.member_changes = MemberChanges::default();
    }
}

impl Header {
    /// Gives the incarnation its id, unless it has one. The audit head must include `committed`.
    pub(crate) fn name_incarnation(&mut self, committed: &Commit) {
        if self.incarnation.is_some() || !self.era().has_incarnation() {
            return;
        }
        let begins =
            |event: &Event| matches!(event, Event::ClusterNamed { .. } | Event::ClusterRestored { .. });
        let upgraded_at = (!committed.events.iter().any(begins)).then_some(committed.revision);
        self.incarnation = Some(Incarnation { id: IncarnationId::at(self.audit_head), upgraded_at });
    }
}
