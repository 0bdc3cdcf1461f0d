//! Which configs are flags and segments, and the stamp that keeps a flag's copy of a segment current. The documents are
//! in the archive, so the proposer makes the copies, and `decide` only checks that their sources have not changed.

use crate::{
    Binding, Config, ConfigId, Environment, EnvironmentId, FLAG_SCHEMA, ProjectName, Rejection, Revision,
    SEGMENT_SCHEMA, SchemaId, SchemaName, State,
};
use serde::{Deserialize, Serialize};

/// The segments of a project as a proposer saw them. Every write raises `revision`, and every removal lowers `layers`.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct SegmentStamp {
    /// The environment that a refusal names.
    pub environment: EnvironmentId,
    /// Whether the flags count too, as they must for the change of a segment.
    pub has_flags: bool,
    pub layers: u64,
    pub revision: Revision,
}

impl State {
    /// Whether this binding of a config means the built-in schema of that name.
    pub fn binds_built_in(&self, id: &ConfigId, binding: Option<&Binding>, name: &str) -> bool {
        binding.is_some_and(|binding| {
            binding.schema.as_str() == name && self.is_built_in(&id.schema_id(&binding.schema))
        })
    }

    /// Whether the config exists in its environment, with the built-in schema of that name.
    pub fn has_built_in(&self, id: &ConfigId, name: &str) -> bool {
        let stack = self.stack(id);
        stack.exists() && self.binds_built_in(id, stack.binding(), name)
    }

    /// The layers of a project that have their own binding to the built-in schema of that name.
    pub fn bound_to_built_in<'a>(
        &'a self,
        project: &ProjectName,
        name: &str,
    ) -> impl Iterator<Item = &'a Config> + use<'a> {
        let schema = SchemaName::parse(name).ok().map(|name| SchemaId { project: project.clone(), name });
        schema.filter(|id| self.is_built_in(id)).into_iter().flat_map(move |id| self.bound_after(&id, None))
    }

    pub fn has_segments(&self, project: &ProjectName) -> bool {
        self.bound_to_built_in(project, SEGMENT_SCHEMA).next().is_some()
    }

    /// The other layers on which a change to these may depend: the segments for a flag or a new config, and also the
    /// flags for a segment.
    pub fn segment_inputs(&self, layers: &[&ConfigId]) -> Vec<&ConfigId> {
        let Some(first) = layers.first().filter(|id| self.has_segments(&id.project)) else {
            return Vec::new();
        };
        let has_segment = layers.iter().any(|id| self.has_built_in(id, SEGMENT_SCHEMA));
        let may_have_flag =
            layers.iter().any(|id| self.has_built_in(id, FLAG_SCHEMA) || !self.stack(id).exists());
        if has_segment || may_have_flag { self.stamped(&first.project, has_segment) } else { Vec::new() }
    }

    pub fn segment_stamp(&self, environment: &EnvironmentId, has_flags: bool) -> SegmentStamp {
        let near = self.layers_near(self.stamped(&environment.project, has_flags));
        let written: Vec<Revision> = near.iter().filter_map(|id| Some(self.config(id)?.revision)).collect();
        let linked = self.environments(&environment.project).map(Environment::linked);
        SegmentStamp {
            environment: environment.clone(),
            has_flags,
            layers: written.len() as u64,
            revision: written.into_iter().chain(linked).max().unwrap_or_default(),
        }
    }

    pub(super) fn require_segment_stamp(&self, stamp: &SegmentStamp) -> Result<(), Rejection> {
        if self.segment_stamp(&stamp.environment, stamp.has_flags) == *stamp {
            Ok(())
        } else {
            Err(Rejection::TreeChanged(stamp.environment.clone()))
        }
    }

    fn stamped(&self, project: &ProjectName, has_flags: bool) -> Vec<&ConfigId> {
        let flags = self.bound_to_built_in(project, FLAG_SCHEMA).take_while(|_| has_flags);
        self.bound_to_built_in(project, SEGMENT_SCHEMA).chain(flags).map(|layer| &layer.id).collect()
    }
}
