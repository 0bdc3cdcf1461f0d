//! The purge marks of environments, and the tombstones that may be purged.

use crate::{ConfigId, DeletedConfig, EnvironmentId, ProjectName, PurgeMark, Revision, State};

impl State {
    /// What remains of the purged configs of this environment, and of earlier ones of the same name.
    pub fn purge_mark(&self, environment: &EnvironmentId) -> Option<PurgeMark> {
        self.purge_marks.get(environment).copied()
    }

    /// The revision of the newest purged deletion in the config's environment.
    pub(crate) fn purged_up_to(&self, id: &ConfigId) -> Option<Revision> {
        if self.purge_marks.is_empty() {
            return None;
        }
        self.purge_mark(&id.environment_id()).map(|mark| mark.revision)
    }

    /// The tombstones of a project, in order. Includes those of deleted environments.
    pub fn tombstones<'a>(
        &'a self,
        project: &'a ProjectName,
    ) -> impl Iterator<Item = (&'a ConfigId, &'a DeletedConfig)> {
        let first = ConfigId { project: project.clone(), ..ConfigId::smallest() };
        self.retired_configs.range(first..).take_while(move |(id, _)| id.project == *project)
    }

    /// The number of tombstones in all projects.
    pub fn tombstone_count(&self) -> u64 {
        self.retired_configs.len() as u64
    }

    /// The ids of all live and deleted configs, in no particular order.
    pub fn config_ids(&self) -> impl Iterator<Item = &ConfigId> {
        self.configs.keys().chain(self.retired_configs.keys())
    }

    /// The deleted projects that have left tombstones.
    pub fn deleted_projects(&self) -> impl Iterator<Item = &ProjectName> {
        self.usage.keys().filter(|name| !self.projects.contains_key(*name))
    }

    /// Whether the tombstone must stay, because an environment above or below has the config. The deletion may then be
    /// the newest change of an effective document, whose entity tag must never return to an earlier value.
    pub fn needs_tombstone(&self, id: &ConfigId) -> bool {
        self.has_bases(&id.project)
            && self.near(&id.environment_id()).iter().any(|near| self.config(&near.config(&id.key)).is_some())
    }

    pub(crate) fn set_purge_mark(&mut self, environment: EnvironmentId, mark: PurgeMark) {
        self.note_deletion(environment.clone(), mark.revision);
        self.purge_marks.insert(environment, mark);
    }
}
