//! The rules for secret values. They need no key: a proposer seals and opens the values.
//!
//! A layer is *marked* from its first secret until all its pointers are unsealed, also while it is deleted.

use crate::entities::rules::Decision;
use crate::limits::SECRETS_PER_CONFIG_MAX;
use crate::planted::planted;
use crate::{
    Authority, Binding, BindingChange, Command, ConfigId, ConfigKey, ConfigWrite, Environment, EnvironmentId,
    EnvironmentName, LayerMode, NewConfigVersion, Permission, Rejection, Resource, Revision, SchemaId,
    SecretDates, SecretMarks, State,
};
use std::collections::BTreeSet;

impl State {
    pub fn marks(&self, id: &ConfigId) -> Option<&SecretMarks> {
        self.secret_marks.get(id)
    }

    /// The marked layers of an environment, sorted by key.
    pub fn marked_in(&self, id: &EnvironmentId) -> impl Iterator<Item = &ConfigId> + use<'_> {
        let id = id.clone();
        let later = self.secret_marks.range(id.config(&ConfigKey::min())..).map(|(layer, _)| layer);
        later.take_while(move |layer| layer.project == id.project && layer.environment == id.name)
    }

    /// Whether the config has a marked layer, in its environment or in a base.
    pub fn is_marked(&self, id: &ConfigId) -> bool {
        self.seed(&id.project).is_some()
            && self
                .chain(&id.environment_id())
                .iter()
                .any(|below| self.marks(&below.config(&id.key)).is_some())
    }

    /// The environment, from `reader` down, whose base withholds the secrets of `owner`; `None` if they reach `reader`.
    pub fn withholding_environment(
        &self,
        reader: &EnvironmentId,
        owner: &EnvironmentName,
    ) -> Option<EnvironmentName> {
        if reader.name == *owner {
            return None;
        }
        let mut above = self.chain(reader).into_iter().take_while(|id| id.name != *owner);
        above.find(|id| !self.environment(id).is_some_and(Environment::inherits_secrets)).map(|id| id.name)
    }

    /// The binding that applies to the config after a write with this change.
    pub fn binding_with<'a>(&'a self, id: &ConfigId, change: &'a BindingChange) -> Option<&'a Binding> {
        match (change, self.config(id)) {
            (BindingChange::Set(binding), _) => binding.as_ref(),
            (BindingChange::Keep, Some(own)) if !own.inherits_binding => own.binding.as_ref(),
            (BindingChange::Keep | BindingChange::Inherit, _) => {
                let base = self.environment(&id.environment_id())?.base()?;
                self.stack(&ConfigId { environment: base.clone(), ..id.clone() }).binding()
            }
        }
    }

    /// The configs whose secrets a write would expose to another schema, or unseal. A schema can test guesses, so the
    /// writer must be allowed to read them.
    pub fn secrets_reached(&self, write: &ConfigWrite) -> Vec<ConfigId> {
        let id = &write.id;
        let mut reached = Vec::new();
        if self.seed(&id.project).is_none() || write.mode == LayerMode::Hide {
            return reached;
        }

        let environment = id.environment_id();
        let layer = |near: EnvironmentId| near.config(&id.key);
        if self.binding_with(id, &write.binding) != self.binding_with(id, &BindingChange::Keep) {
            // The proposer decides who may bring back the ciphertext of a deleted layer.
            let is_live = |below: &ConfigId| self.marks(below).is_some() && self.config(below).is_some();
            let sees = |viewer: &EnvironmentId| {
                self.chain(viewer).into_iter().map(layer).any(|below| is_live(&below))
            };
            reached.extend(self.subtree(&environment).into_iter().filter(sees).map(layer));
        }

        if !write.sealing.unsealed.is_empty() {
            let has_unsealed = |marks: &SecretMarks| {
                write.sealing.unsealed.iter().any(|pointer| marks.pointers.contains(pointer))
            };
            let chain = self.chain(&environment).into_iter().map(layer);
            reached.extend(chain.filter(|below| below == id || self.marks(below).is_some_and(has_unsealed)));
        }
        reached
    }

    /// The live marked layers whose secrets a new version of the schema may check, now or when a layer is deleted.
    pub fn secrets_checked_by(&self, schema: &SchemaId) -> Vec<&ConfigId> {
        let follows = |layer: ConfigId| {
            let binding = self.config(&layer).and_then(|layer| layer.binding.as_ref());
            binding.is_some_and(|binding| binding.schema == schema.name && binding.pinned.is_none())
        };
        let is_checked = |id: &&ConfigId| {
            self.config(id).is_some()
                && self.near(&id.environment_id()).iter().any(|near| follows(near.config(&id.key)))
        };
        self.environments(&schema.project)
            .flat_map(|environment| self.marked_in(&environment.id))
            .filter(is_checked)
            .collect()
    }

    /// A number that changes with whatever decides how a write is sealed and checked: the seed, and the marks, schemas
    /// and contracts near its key. 0 in a project without a seed.
    pub fn seal_stamp(&self, write: &ConfigWrite) -> u64 {
        self.seed(&write.id.project).map_or(0, |seed| self.stamp_with_seed(write, seed.revision))
    }

    /// Whether nothing but rotations of the root key has changed the stamp since the write got it.
    pub fn is_stamped_with_earlier_seed(&self, write: &ConfigWrite) -> bool {
        let mut earlier = self.seed(&write.id.project).into_iter().flat_map(|row| row.earlier.iter().rev());
        earlier.any(|seed| self.stamp_with_seed(write, seed.revision) == write.sealing.stamp)
    }

    fn stamp_with_seed(&self, write: &ConfigWrite, seed_revision: Revision) -> u64 {
        let id = &write.id;
        // Stamps are in the log, and every replica computes them again. The factor (the 64-bit prime of FNV) and the
        // order of the inputs must therefore never change.
        let mut stamp = 0_u64;
        let mut add =
            |revision: Revision| stamp = stamp.wrapping_mul(0x0100_0000_01b3).wrapping_add(revision.0);
        let registered = |binding: &Binding| Some(self.schema(&id.schema_id(&binding.schema))?.revision);

        for layer in self.near(&id.environment_id()).iter().map(|near| near.config(&id.key)) {
            let binding = match &write.binding {
                BindingChange::Set(binding) if layer == *id => binding.as_ref(),
                _ => self.config(&layer).and_then(|layer| layer.binding.as_ref()),
            };
            binding.and_then(registered).into_iter().for_each(&mut add);
            self.marks(&layer).into_iter().for_each(|marks| add(marks.revision));
            if write.content.has_secrets() {
                self.contracts_of(&layer).for_each(|contract| add(contract.revision));
            }
        }

        if write.content.has_secrets() {
            add(seed_revision);
        }
        stamp
    }

    /// Refuses a command that was sealed in an outdated state. A leader asks before it appends the command: one that
    /// `decide` refuses stays in the log, with any plaintext that it has.
    pub fn require_sealed(&self, proposal: &mut crate::Proposal<Command>) -> Result<(), Rejection> {
        if self.seeds.is_empty() {
            return Ok(());
        }

        // A request is sealed for the state that the requests before it will leave.
        let ahead = match &proposal.command {
            Command::Change(crate::ChangeCommand::Submit(submission)) => {
                Some(self.before_step(submission)?.0.behind_queue(submission, proposal)?.0)
            }
            _ => None,
        };
        let state = ahead.as_ref().unwrap_or(self);
        proposal.command.writes_mut().into_iter().try_for_each(|write| state.require_stamp(write))
    }

    fn require_stamp(&self, write: &ConfigWrite) -> Result<(), Rejection> {
        let is_current = write.sealing.stamp == self.seal_stamp(write) || planted!(SealForgotten);
        if is_current { Ok(()) } else { Err(Rejection::CheckOutdated(write.id.clone())) }
    }

    /// Updates the marks of a layer. Beyond the limit, only the pointers that have a value stay.
    pub(super) fn mark(&mut self, new: &NewConfigVersion, revision: Revision, is_created: bool) {
        if !new.content.has_secrets() && new.unsealed.is_empty() && new.marked.is_empty() && !is_created {
            return;
        }

        let before = self.marks(&new.id).map_or_default(|marks| marks.pointers.clone());
        let sealed = || new.content.secrets().iter().map(|place| place.pointer.clone());
        let kept = before.iter().filter(|pointer| !new.unsealed.contains(pointer)).cloned();
        let mut pointers: BTreeSet<String> = kept.chain(sealed()).chain(new.marked.iter().cloned()).collect();
        if pointers.len() > SECRETS_PER_CONFIG_MAX {
            pointers = sealed().collect();
        }

        // The revision of the marks is a part of the seal stamp. If every write raised it, concurrent writes to the
        // layer would outdate each other.
        if pointers.is_empty() {
            self.unmark(&new.id);
        } else if pointers != before || is_created {
            let dates = self.marks(&new.id).map_or_default(|marks| marks.dates.clone());
            self.secret_marks.insert(new.id.clone(), SecretMarks { pointers, revision, dates });
        }
    }

    pub(crate) fn date_secrets(&mut self, id: &ConfigId, dates: &SecretDates) {
        if let Some(marks) = self.marks(id).cloned() {
            self.secret_marks.insert(id.clone(), SecretMarks { dates: dates.clone(), ..marks });
        }
    }

    pub(crate) fn unmark(&mut self, id: &ConfigId) {
        if self.marks(id).is_some() {
            self.secret_marks.remove(id);
        }
    }
}

impl Decision<'_> {
    /// The rules for a write. The command of a change request met them at its submission.
    pub(super) fn keep_secrets(&self, write: &ConfigWrite) -> Result<(), Rejection> {
        if self.authority == Authority::Granted {
            return Ok(());
        }
        self.state.require_stamp(write)?;
        self.require_secrets(&self.state.secrets_reached(write))
    }

    pub(crate) fn require_secrets<'a>(
        &self,
        ids: impl IntoIterator<Item = &'a ConfigId>,
    ) -> Result<(), Rejection> {
        ids.into_iter().try_for_each(|id| self.require(Permission::SecretRead, Resource::Config(id)))
    }
}
