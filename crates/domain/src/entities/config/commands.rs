//! The commands of configs: preconditions, and whether the document was checked against the current schema.
//!
//! No document is validated here, because replicas with different validators would diverge. The proposer validates it,
//! and the command records what it was validated against. If that has changed since, the command is refused, and the
//! proposer starts again.

use crate::entities::ConfigCommands;
use crate::entities::rules::{Decision, EntityCommand};
use crate::{
    Binding, BindingChange, ChangeCommand, ChangeKind, Command, CommandProperties, CommandWeight, Config,
    ConfigId, ConfigTombstone, ConfigWrite, DeletionRequest, Environment, Event, LayerMode, Limit, Message,
    NewConfigVersion, Operation, Permission, Precondition, Rejection, Resource, SchemaRef, State, Submission,
    Version,
};
use std::collections::BTreeSet;

impl<'a> EntityCommand<'a> for ConfigCommands<'a> {
    fn properties(&self) -> CommandProperties<'a> {
        let steady = |project| CommandProperties::new(Some(project), CommandWeight::Steady);
        match *self {
            Self::PutConfig { write, .. } => CommandProperties::new(
                Some(&write.id.project),
                CommandWeight::Grows { content_bytes: write.bytes() },
            ),
            Self::DeleteConfig(DeletionRequest { id, .. }) | Self::HoldKey { id, .. } => steady(&id.project),
            Self::Transact { operations, .. } => transaction_properties(operations),
            Self::Layered { command, .. } => command.properties(),
            Self::HoldLayers { project, .. } => steady(project),
        }
    }

    fn decide(&self, decision: &Decision<'_>) -> Result<Vec<Event>, Rejection> {
        match *self {
            Self::PutConfig { write, message } => decision.put_config(write, message),
            Self::DeleteConfig(deletion) => decision.delete_config(deletion),
            Self::Transact { operations, message } => decision.transact(operations, message),
            Self::Layered { checked, command, overwrites, segments } => {
                if let Some(stamp) = segments {
                    decision.state.require_segment_stamp(stamp)?;
                }
                // The form describes one layer, so it excuses nothing in a transaction.
                let overwrites =
                    overwrites.as_ref().filter(|_| matches!(**command, Command::PutConfig { .. }));
                Decision { checked: Some(*checked), overwrites, ..*decision }.events(command)
            }
            Self::HoldLayers { project, hold } => decision.hold_layers(project, *hold),
            Self::HoldKey { id, hold } => decision.hold_key(id, *hold),
        }
    }
}

fn transaction_properties(operations: &[Operation]) -> CommandProperties<'_> {
    let puts = operations.iter().filter_map(|operation| match operation {
        Operation::Put(write) => Some(write.bytes()),
        Operation::Check { .. } | Operation::Delete { .. } => None,
    });
    let bytes = puts.reduce(|sum, bytes| sum + bytes);
    let weight = bytes.map_or(CommandWeight::Steady, |content_bytes| CommandWeight::Grows { content_bytes });
    let project = operations.first().map(|first| &first.id().project);
    CommandProperties { operations, ..CommandProperties::new(project, weight) }
}

impl Command {
    /// The writes of documents, to which a proposer may add digests. Without them, every node computes the digests.
    pub fn writes_mut(&mut self) -> Vec<&mut ConfigWrite> {
        match self {
            Self::PutConfig { write, .. } => vec![write],
            Self::Transact { operations, .. } => operations
                .iter_mut()
                .filter_map(|operation| match operation {
                    Operation::Put(write) => Some(write),
                    Operation::Check { .. } | Operation::Delete { .. } => None,
                })
                .collect(),
            Self::Layered { command, .. }
            | Self::Change(
                ChangeCommand::Submit(Submission { command, .. })
                | ChangeCommand::Apply { command, .. }
                | ChangeCommand::Finish { command, .. }
                | ChangeCommand::Undo { command, .. }
                | ChangeCommand::Rebase(crate::RequestRebase { command, .. })
                | ChangeCommand::WithConsequences { command, .. }
                | ChangeCommand::Exempt { command, .. }
                | ChangeCommand::Emergency { command, .. },
            )
            | Self::Contract(crate::ContractCommand::Checked { command, .. }) => command.writes_mut(),
            _ => Vec::new(),
        }
    }
}

impl Decision<'_> {
    fn put_config(&self, write: &ConfigWrite, message: &Message) -> Result<Vec<Event>, Rejection> {
        let events = vec![self.put(write, message)?];
        if write.mode == LayerMode::Hide && !write.kind.copies() {
            self.has_something_to_hide(&write.id)?;
        }
        self.within_quotas(&events)?;
        Ok(events)
    }

    /// Every operation sees the state as it was before the transaction, so two operations must not concern the same
    /// config.
    pub(crate) fn transact(
        &self,
        operations: &[Operation],
        message: &Message,
    ) -> Result<Vec<Event>, Rejection> {
        let max = self.state.era().transaction_operations_max();
        if operations.len() > max {
            return Err(Rejection::LimitReached { limit: Limit::OperationsPerTransaction, max: max as u64 });
        }

        let mut events = Vec::with_capacity(operations.len());
        let mut seen = BTreeSet::new();
        for (number, operation) in operations.iter().enumerate() {
            let decided = if seen.insert(operation.id()) {
                self.operation(operation, message)
            } else {
                Err(Rejection::ConfigRepeated(operation.id().clone()))
            };
            let refused = |rejection| Rejection::Operation {
                operation: u32::try_from(number).unwrap_or(u32::MAX),
                rejection: Box::new(rejection),
            };
            events.extend(decided.map_err(refused)?);
        }

        // The quotas apply to the sum, so a deletion makes room for a put of the same transaction.
        self.within_quotas(&events)?;
        Ok(events)
    }

    pub(crate) fn operation(
        &self,
        operation: &Operation,
        message: &Message,
    ) -> Result<Option<Event>, Rejection> {
        match operation {
            Operation::Check { id, expected } => {
                self.require(Permission::DocumentRead, Resource::Config(id))?;
                let environment = self.existing_environment(&id.environment_id())?;
                self.met(environment, id, *expected).map(|_| None)
            }
            Operation::Put(write) => self.put(write, message).map(Some),
            Operation::Delete { id, expected } => self.deletion(id, *expected, message).map(Some),
        }
    }

    fn put(&self, write: &ConfigWrite, message: &Message) -> Result<Event, Rejection> {
        let id = &write.id;
        // For its readers, a hidden config is a deleted one.
        let hides = write.mode == LayerMode::Hide;
        let permission = if hides { Permission::DocumentDelete } else { Permission::DocumentWrite };
        self.require(permission, Resource::Config(id))?;

        // The permission comes first, because the refusals below reveal what exists, and who last changed it.
        let environment = self.existing_environment(&id.environment_id())?;
        self.has_same_base(environment, id)?;
        let current = self.met(environment, id, write.expected)?;
        Self::may_have_mode(environment, id, write.mode)?;
        self.keep_secrets(write)?;

        let (binding, inherits_binding) = match &write.binding {
            _ if hides => (None, true),
            BindingChange::Keep => match current {
                Some(config) => (config.binding.clone(), config.inherits_binding),
                None => (None, environment.base().is_some()),
            },
            BindingChange::Set(binding) => (binding.clone(), false),
            BindingChange::Inherit => (None, environment.base().is_some()),
        };
        let schema = self.state.effective_schema(id, binding.as_ref())?;

        // Another request may be blocking config changes in the project. The block applies even if this environment has
        // no base and is not a base itself, because that request may be about to make it a base.
        self.not_held(id)?;

        // A layer can change several effective documents with different schemas, so its check names a revision. Any
        // other document depends on only one schema version, which its check names.
        let near = if self.is_layered(environment) {
            self.near_schemas(id, binding.as_ref())?
        } else {
            self.checked_against(write, binding.as_ref(), schema.as_ref())?;
            BTreeSet::new()
        };

        // A write that changes which pointers are secret needs a version, even if the document is the same.
        let digest = write.digest.unwrap_or_else(|| write.content.digest());
        let same = |config: &&Config| {
            (config.digest, &config.binding) == (digest, &binding)
                && (config.mode, config.inherits_binding) == (write.mode, inherits_binding)
        };
        let keeps_marks = write.sealing.unsealed.is_empty() && write.sealing.marked.is_empty();
        if let Some(config) = current.filter(same).filter(|_| write.keep_same && keeps_marks) {
            return Ok(Event::ConfigUnchanged { id: id.clone(), version: config.version });
        }

        Ok(Event::ConfigPut(NewConfigVersion {
            id: id.clone(),
            version: self.next_version(id, current),
            // The proposer's kind is kept only if it fits the config as it is now: an undelete of a config that exists
            // is an update.
            kind: match (current, &write.kind) {
                (_, kind @ (ChangeKind::Import | ChangeKind::Promote { .. }))
                | (None, kind @ ChangeKind::Undelete { .. })
                | (Some(_), kind @ (ChangeKind::Rollback { .. } | ChangeKind::Patch)) => kind.clone(),
                (None, _) => ChangeKind::Create,
                (Some(_), _) => ChangeKind::Update,
            },
            binding,
            schema,
            content: write.content.clone(),
            digest,
            created_at: current
                .map_or_else(|| self.state.time_of(self.proposal.at), |config| config.created_at),
            message: message.clone(),
            mode: write.mode,
            inherits_binding,
            near,
            unsealed: write.sealing.unsealed.clone(),
            marked: write.sealing.marked.clone(),
        }))
    }

    /// Rejects the write unless its document was checked against the schema version that its binding now resolves to.
    fn checked_against(
        &self,
        write: &ConfigWrite,
        binding: Option<&Binding>,
        schema: Option<&SchemaRef>,
    ) -> Result<(), Rejection> {
        if schema != write.checked.as_ref() {
            return Err(Rejection::CheckOutdated(write.id.clone()));
        }

        // A schema change that concurrent writes keep outdating blocks them briefly. A pinned document does not depend
        // on the new version, so it need not wait.
        let followed = binding.filter(|binding| binding.pinned.is_none());
        let series = followed.and_then(|binding| self.state.schema(&write.id.schema_id(&binding.schema)));
        match series.filter(|schema| schema.is_held(self.proposal.at)) {
            Some(schema) => Err(Rejection::SchemaHeld(schema.id.clone())),
            None => Ok(()),
        }
    }

    fn delete_config(&self, deletion: &DeletionRequest) -> Result<Vec<Event>, Rejection> {
        Ok(vec![self.deletion(&deletion.id, deletion.expected, &deletion.message)?])
    }

    pub(crate) fn deletion(
        &self,
        id: &ConfigId,
        expected: Precondition,
        message: &Message,
    ) -> Result<Event, Rejection> {
        let current = self.state.config(id);
        // Deleting a layer that hides a config makes the config visible again, so it needs the permission to write.
        let hides = current.is_some_and(|layer| layer.mode == LayerMode::Hide);
        let permission = if hides { Permission::DocumentWrite } else { Permission::DocumentDelete };
        self.require(permission, Resource::Config(id))?;
        let environment = self.existing_environment(&id.environment_id())?;
        self.has_same_base(environment, id)?;

        let Some(current) = current else {
            let inherited = environment.base().is_some() && self.state.stack(id).exists();
            let rejection = if inherited { Rejection::Inherited } else { Rejection::ConfigNotFound };
            return Err(rejection(id.clone()));
        };
        // The layer is present. If it hides the config, `met` would say that it is not.
        if expected != Precondition::Present {
            self.met(environment, id, expected)?;
        }
        self.not_held(id)?;

        Ok(Event::ConfigDeleted(ConfigTombstone {
            id: id.clone(),
            version: Version(self.state.next_number(current.version.0)),
            created_at: current.created_at,
            message: message.clone(),
            near: if self.is_layered(environment) { self.near_schemas(id, None)? } else { BTreeSet::new() },
        }))
    }

    /// The version of the next write. It continues after a deletion or a purge, so that the precondition of an old
    /// client never matches other content.
    fn next_version(&self, id: &ConfigId, current: Option<&Config>) -> Version {
        let last = current
            .map(|config| config.version)
            .or_else(|| self.state.retired_config(id).map(|retired| retired.version))
            // The key may have belonged to a purged config.
            .or_else(|| self.state.purge_mark(&id.environment_id()).map(|mark| mark.version));
        Version(self.state.next_number(last.unwrap_or_default().0))
    }

    /// Checks the precondition and returns the current config. In an environment with a base, returns the environment's
    /// own layer.
    fn met(
        &self,
        environment: &Environment,
        id: &ConfigId,
        expected: Precondition,
    ) -> Result<Option<&Config>, Rejection> {
        let current = self.state.config(id);
        let holds = match expected {
            _ if environment.base().is_some() => self.state.meets(id, expected),
            Precondition::Tag(_) => false,
            Precondition::Absent => current.is_none(),
            Precondition::Present => current.is_some(),
            Precondition::Version(version) => current.is_some_and(|config| config.version == version),
            Precondition::Any => true,
        };

        if holds {
            return Ok(current);
        }
        Err(Rejection::VersionConflict {
            id: id.clone(),
            expected: expected.version(),
            current: current.map_or_default(|config| config.version),
            updated_by: current.map(|config| config.updated_by.clone()),
            updated_at: current.map(|config| config.updated_at),
        })
    }
}

impl State {
    /// The schema version that a config with this binding must satisfy now; `None` without a binding.
    pub fn effective_schema(
        &self,
        id: &ConfigId,
        binding: Option<&Binding>,
    ) -> Result<Option<SchemaRef>, Rejection> {
        let Some(binding) = binding else { return Ok(None) };
        let schema_id = id.schema_id(&binding.schema);
        let unknown = || Rejection::BindingUnknown { id: schema_id.clone(), version: binding.pinned };
        if binding.pinned.is_none() && self.is_built_in(&schema_id) {
            return Ok(Some(SchemaRef { name: binding.schema.clone(), version: crate::BUILT_IN_VERSION }));
        }
        let schema = self.schema(&schema_id).ok_or_else(unknown)?;
        let version = binding.pinned.unwrap_or(schema.latest);
        if !schema.has(version) {
            return Err(unknown());
        }
        Ok(Some(SchemaRef { name: binding.schema.clone(), version }))
    }
}
