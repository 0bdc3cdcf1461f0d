//! The commands of the cluster as a whole.

use crate::entities::ClusterCommands;
use crate::entities::rules::{Decision, EntityCommand};
use crate::upgrade::era::Era;
use crate::{ClusterBootstrap, CommandProperties, CommandWeight, Event, Permission, Rejection, Resource};

impl<'a> EntityCommand<'a> for ClusterCommands<'a> {
    fn properties(&self) -> CommandProperties<'a> {
        CommandProperties::new(None, CommandWeight::Upkeep)
    }

    fn decide(&self, decision: &Decision<'_>) -> Result<Vec<Event>, Rejection> {
        match *self {
            Self::Bootstrap(bootstrap) => decision.bootstrap(bootstrap),
            Self::SetReadOnly { on } => decision.set_read_only(*on),
            Self::ActivateVersion { version } => decision.activate_version(*version),
            Self::Recover => decision.recover(),
            Self::Migrate => decision.require_system().map(|()| decision.state.migration()),
        }
    }
}

impl Decision<'_> {
    fn bootstrap(&self, bootstrap: &ClusterBootstrap) -> Result<Vec<Event>, Rejection> {
        let ClusterBootstrap { cluster_id, admin_key, active_version } = bootstrap;
        self.require_system()?;
        if self.state.header.cluster_id.is_some() {
            return Err(Rejection::AlreadyBootstrapped);
        }
        let key = self.free_api_key(None, admin_key)?;
        let named = Event::ClusterNamed { cluster_id: cluster_id.clone(), active_version: *active_version };
        Ok(vec![named, Event::ApiKeyCreated { key }])
    }

    fn set_read_only(&self, on: bool) -> Result<Vec<Event>, Rejection> {
        self.require(Permission::ClusterWrite, Resource::Platform)?;
        Ok(vec![Event::ReadOnlySet { on }])
    }

    /// Changes nothing unless the version is higher than the active version.
    fn activate_version(&self, version: u32) -> Result<Vec<Event>, Rejection> {
        self.require(Permission::ClusterWrite, Resource::Platform)?;
        if version <= self.state.header.active_version {
            return Ok(Vec::new());
        }
        let mut events = vec![Event::VersionActivated { version }];
        if Era::of_version(version).names_all_cohorts() {
            events.extend(self.state.threshold_restarts());
        }
        Ok(events)
    }

    /// Decides [`Command::Recover`](crate::Command::Recover). Also activates the format version that this command requires, because older
    /// releases cannot decode a log that contains the command. This is safe: a recovered cluster has one member, which
    /// supports that version, and nodes with an older release cannot join.
    fn recover(&self) -> Result<Vec<Event>, Rejection> {
        self.require_system()?;
        let Some(cluster_id) = self.state.header.cluster_id.clone() else { return Ok(Vec::new()) };
        let restored = Event::ClusterRestored { cluster_id, from: self.state.revision() };
        let activated = self.activate_version(Era::RECOVERY_VERSION)?;
        Ok([restored].into_iter().chain(activated).chain(self.state.after_loss()).collect())
    }
}
