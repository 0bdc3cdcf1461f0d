//! The usage of projects, derived from their configs and schemas.

use crate::State;
use crate::{Config, DeletedConfig, HistorySize, ProjectName, Schema, Usage};

/// What one live or deleted config adds to the usage of its project.
#[derive(Default)]
pub(crate) struct ConfigUsage {
    documents: u64,
    bytes: u64,
    pub(crate) history: HistorySize,
    inherited: u64,
}

impl ConfigUsage {
    /// The usage of a live config. `inherited` is the number of environments that inherit the config.
    pub(crate) fn by(config: &Config, inherited: u64) -> Self {
        Self { documents: 1, bytes: config.bytes.into(), history: config.history(), inherited }
    }

    pub(crate) fn by_retired(retired: &DeletedConfig) -> Self {
        Self { history: retired.history(), ..Self::default() }
    }
}

impl State {
    /// Updates the usage of a project: subtracts a config's previous usage `before` and adds `now`.
    pub(crate) fn count(&mut self, project: &ProjectName, now: &ConfigUsage, before: &ConfigUsage) {
        let old = self.usage(project);
        let moved = |old: u64, now: u64, before: u64| (old + now).saturating_sub(before);
        let usage = Usage {
            documents: moved(old.documents, now.documents, before.documents),
            bytes: moved(old.bytes, now.bytes, before.bytes),
            history: HistorySize {
                versions: moved(old.history.versions, now.history.versions, before.history.versions),
                bytes: moved(old.history.bytes, now.history.bytes, before.history.bytes),
            },
            inherited: moved(old.inherited, now.inherited, before.inherited),
            ..old
        };
        self.set_usage(project, usage);
    }

    pub(crate) fn count_schema(
        &mut self,
        project: &ProjectName,
        now: Option<&Schema>,
        before: Option<&Schema>,
    ) {
        let old = self.usage(project);
        let versions = |schema: Option<&Schema>| schema.map_or(0, Schema::versions);
        let bytes = |schema: Option<&Schema>| schema.map_or(0, |schema| schema.bytes);
        let usage = Usage {
            schema_versions: (old.schema_versions + versions(now)).saturating_sub(versions(before)),
            schema_bytes: (old.schema_bytes + bytes(now)).saturating_sub(bytes(before)),
            ..old
        };
        self.set_usage(project, usage);
    }

    pub(crate) fn set_usage(&mut self, project: &ProjectName, usage: Usage) {
        if usage == Usage::default() {
            self.usage.remove(project);
        } else {
            self.usage.insert(project.clone(), usage);
        }
    }
}
