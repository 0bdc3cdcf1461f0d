//! What an entity implements for its commands and events, and what it is given to do so. No method that describes a
//! command or an event has a default, so a new one cannot slip past a limit, the audit or a dry run.

use super::{Command, Event, ResourceKind};
use crate::audit::change::AuditChange;
use crate::{
    Actor, ApplyRules, ConfigId, Content, FORMAT_VERSION_MIN, LayerForm, Limit, Operation, Permission,
    ProjectName, Proposal, Provenance, Receipt, Rejection, RequestId, Resource, Revision, RowKey, SchemaId,
    SchemaVersion, State, Timestamp, Version,
};
use serde::{Deserialize, Serialize};

/// The commands of one entity.
pub(crate) trait EntityCommand<'a> {
    fn properties(&self) -> CommandProperties<'a>;

    /// Checks the permission and every rule, and returns the events. Only reads the state.
    fn decide(&self, decision: &Decision<'_>) -> Result<Vec<Event>, Rejection>;
}

/// The events of one entity.
pub(crate) trait EntityEvent<'a> {
    /// Folds the event into the state. Only writes, and cannot fail: all checks are in `decide`.
    fn evolve(&self, state: &mut State, committed: &Commit);

    /// The change in the audit chain; `None` if the event changes nothing that a user sees.
    fn audit(&self) -> Option<AuditChange<'a>>;

    /// What a dry run shows. `before` is the state before the command.
    fn effect(&self, before: &State) -> Option<EventEffect<'a>>;

    /// The receipt of a command whose first event this is. `after` is the state after all `events`.
    fn receipt(&self, after: &State, events: &[Event]) -> Option<Receipt>;
}

/// Everything that code outside the domain may ask about a command.
#[derive(Clone, Copy, Debug)]
pub struct CommandProperties<'a> {
    /// The project that the command changes; for a transaction, the project of its first operation.
    pub project: Option<&'a ProjectName>,
    pub weight: CommandWeight,
    /// The oldest served format version that supports the command with all the features that it uses. A wrapper must pass
    /// on that of its command.
    pub format_version: u32,
    /// The operations of a transaction; empty for other commands.
    pub operations: &'a [Operation],
    pub named: NamedEffects,
}

/// What a command does to the disks.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum CommandWeight {
    /// Permanently increases disk use. Refused while space is low.
    Grows {
        /// The total size of its documents and schemas, in bytes. The size limit and the fair queue count them.
        content_bytes: usize,
    },
    /// A deletion, or a change in place.
    Steady,
    /// Pruning, a revocation or a membership change. Accepted even when disks are full or the cluster is read-only.
    Upkeep,
}

/// The effects on things that the request names itself. A dry run hides others from a caller who may not read them.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum NamedEffects {
    All,
    /// The command also changes things of other kinds, as the deletion of a project does.
    Only(ResourceKind),
    /// The proposer has searched for the things to change.
    None,
}

impl<'a> CommandProperties<'a> {
    pub(crate) fn new(project: Option<&'a ProjectName>, weight: CommandWeight) -> Self {
        Self {
            project,
            weight,
            format_version: FORMAT_VERSION_MIN,
            operations: &[],
            named: NamedEffects::All,
        }
    }

    /// The total size of the documents and schemas in the command, in bytes.
    pub fn content_bytes(&self) -> usize {
        match self.weight {
            CommandWeight::Grows { content_bytes } => content_bytes,
            CommandWeight::Steady | CommandWeight::Upkeep => 0,
        }
    }

    /// Whether the command changes this project or anything in it.
    pub fn is_about(&self, project: &ProjectName) -> bool {
        self.project == Some(project)
            || self.operations.iter().any(|operation| operation.id().project == *project)
    }
}

/// The inputs of one decision.
#[derive(Clone, Copy)]
pub(crate) struct Decision<'a> {
    pub(crate) state: &'a State,
    pub(crate) proposal: &'a Proposal<Command>,
    pub(crate) authority: crate::Authority,
    /// The revision at which the effects on layered environments were checked; `None` if they were not.
    pub(crate) checked: Option<Revision>,
    /// The form of the written layer, if the check used nothing else of it.
    pub(crate) overwrites: Option<&'a LayerForm>,
}

/// Rejects if a table has reached its limit of `max` rows.
pub(crate) fn within(limit: Limit, rows: usize, max: usize) -> Result<(), Rejection> {
    if rows < max { Ok(()) } else { Err(Rejection::LimitReached { limit, max: max as u64 }) }
}

/// The events of one accepted command, with its revision and origin.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Commit {
    /// The revision of the command.
    pub revision: Revision,
    /// The recorded time of the command.
    pub at: Timestamp,
    /// The actor that issued the command.
    pub actor: Actor,
    pub request_id: RequestId,
    /// The origin of the request.
    pub provenance: Provenance,
    /// The events, in order.
    pub events: Vec<Event>,
    /// The rules by which the events are folded and recorded.
    pub rules: ApplyRules,
    /// The keys of the rows that the events wrote or removed, in no particular order; set when they are folded.
    #[serde(skip)]
    pub touched: Vec<RowKey>,
}

/// The action of a change.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum EffectAction {
    Create,
    Update,
    Delete,
}

impl EffectAction {
    /// The name in the API.
    pub fn name(self) -> &'static str {
        match self {
            Self::Create => "create",
            Self::Update => "update",
            Self::Delete => "delete",
        }
    }

    pub(crate) fn of_write(exists: bool) -> Self {
        if exists { Self::Update } else { Self::Create }
    }
}

/// What an event would change.
#[derive(Clone, Debug)]
pub struct EventEffect<'a> {
    pub action: EffectAction,
    pub kind: ResourceKind,
    /// The name with its owners, such as `demo/default/checkout.limits`.
    pub name: String,
    /// The right that is needed to see stored values of the thing; `None` if the effect has none.
    pub needs: Option<(Permission, Resource<'a>)>,
    /// The version before; 0 if the thing does not exist, `None` if it has no versions.
    pub from_version: Option<Version>,
    pub to_version: Option<Version>,
    pub before: Option<ArchivedContent<'a>>,
    pub after: Option<&'a Content>,
}

/// A content that only the archive has.
#[derive(Clone, Copy, Debug)]
pub enum ArchivedContent<'a> {
    Config(&'a ConfigId, Version),
    Schema(&'a SchemaId, SchemaVersion),
}

impl<'a> EventEffect<'a> {
    /// An effect without versions and contents.
    pub(crate) fn new(
        action: EffectAction,
        kind: ResourceKind,
        name: &impl ToString,
        needs: Option<(Permission, Resource<'a>)>,
    ) -> Self {
        let name = name.to_string();
        Self { action, kind, name, needs, from_version: None, to_version: None, before: None, after: None }
    }
}

impl Command {
    pub fn properties(&self) -> CommandProperties<'_> {
        self.rules(|rules| rules.properties())
    }
}

impl Event {
    /// What a dry run shows for the event. `before` is the state before the command.
    pub fn effect(&self, before: &State) -> Option<EventEffect<'_>> {
        self.rules(|rules| rules.effect(before))
    }
}
