//! What a write means for other requests, for temporary changes and for the marks of files. Only the documents show that,
//! so the proposer works it out. It takes effect in the revision of the write.

use super::edit::{FileMarkChange, OvertakeKind, OvertakingChange, TemporaryValue};
use super::exemption::written_layers;
use super::temporary::TemporaryEnd;
use super::{ChangeEvent, ChangeRequest, ReviewOutcome, review_outcome};
use crate::entities::rollout::guard::undone;
use crate::entities::rules::Decision;
use crate::planted::planted;
use crate::{Command, ConfigId, Event, Permission, Rejection, Resource, ReviewRefusal, State};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct WriteConsequences {
    /// Whether the write is refused while a request on its keys rolls or is queued, even if it changes nothing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub takes_turn: bool,
    /// For a kill, a rollback or an emergency change, which makes all requests on its keys stale.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stop: Option<OvertakeKind>,
    /// The requests whose values it changes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub overtaken: Vec<(u64, OvertakingChange)>,
    /// The temporary values that it takes over, so that their ends leave them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub released: Vec<TemporaryValue>,
    /// For a temporary change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub end: Option<TemporaryEnd>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<FileMarkChange>,
    /// The requests whose guards go on, because it changes only other values of their configs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub kept_guards: Vec<u64>,
    /// Whether this direct write gets a guard, because clients without reports read it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_guarded: bool,
}

impl Command {
    /// See [`WriteConsequences::kept_guards`].
    pub(crate) fn kept_guards(&self) -> &[u64] {
        match self {
            Self::Contract(crate::ContractCommand::Checked { command, .. }) => command.kept_guards(),
            Self::Change(super::ChangeCommand::WithConsequences { consequences, .. }) => {
                &consequences.kept_guards
            }
            _ => &[],
        }
    }
}

impl State {
    /// The requests that a kill, a rollback or an emergency change of these layers makes stale. `own` is its request.
    /// A kill is never stale, and the steps that were built on it know of it.
    pub fn stopped_by(&self, near: &BTreeSet<ConfigId>, own: Option<u64>) -> Vec<&ChangeRequest> {
        let mut stopped = self.waiting_on(near, own);
        stopped.retain(|request| {
            !request.predecessors().any(|step| Some(step.number) == own) && !planted!(KillForgotten)
        });
        stopped
    }

    /// The requests on these layers that a change can make stale, except `own`.
    pub fn waiting_on(&self, near: &BTreeSet<ConfigId>, own: Option<u64>) -> Vec<&ChangeRequest> {
        let open = near.first().into_iter().flat_map(|id| self.open_changes_of(&id.project));
        open.filter(|request| {
            request.edit.is_some()
                && Some(request.id.number) != own
                && request.touches(near)
                && !request.is_rolling()
                && !request.is_kill()
                && request.ends().is_none()
                && !self.is_stale(request)
        })
        .collect()
    }
}

impl Decision<'_> {
    /// The events of a write, with those of its consequences.
    pub(super) fn with_consequences(
        &self,
        consequences: &WriteConsequences,
        command: &Command,
    ) -> Result<Vec<Event>, Rejection> {
        let mut events = self.events(command)?;
        let layers = written_layers(&events);
        let near = self.state.layers_near(layers.iter().copied());
        if consequences.takes_turn
            && let Some(last) = self.state.pending_on(&near, self.proposal.at).last()
        {
            return Err(ReviewRefusal::Queued(last.id.number).into());
        }

        let own = match review_outcome(&events) {
            Some((id, ReviewOutcome::Request { .. })) => self.state.change(id),
            _ => None,
        };
        let mut added = self.overtaking_events(consequences, &events, &near, own);
        added.extend(self.state.release_events(&consequences.released, &layers));
        if let Some(end) = &consequences.end {
            added.extend(self.temporary_end(end, &layers, own)?);
        } else if consequences.is_guarded {
            added.extend(self.guard_of_write(command, &events).into_iter().flatten());
        }
        if !consequences.files.is_empty() {
            // A request or a guard has been allowed before. Marks alone pass no gate, because they change no document.
            if own.is_none() && undone(&events).is_none() {
                for FileMarkChange { id, .. } in &consequences.files {
                    let may = |permission| self.require(permission, Resource::Config(id));
                    may(Permission::DocumentWrite).or_else(|denied| {
                        if layers.contains(&id) { may(Permission::DocumentDelete) } else { Err(denied) }
                    })?;
                }
            }
            let request = own.map(|request| request.id.clone());
            added
                .push(Event::Change(ChangeEvent::FilesMarked { files: consequences.files.clone(), request }));
        }

        // The first event gives the receipt, and the gate looks at the last one.
        let end = events.len() - usize::from(review_outcome(&events).is_some() || undone(&events).is_some());
        events.splice(end..end, added);
        Ok(events)
    }

    fn overtaking_events(
        &self,
        consequences: &WriteConsequences,
        events: &[Event],
        near: &BTreeSet<ConfigId>,
        own: Option<&ChangeRequest>,
    ) -> Vec<Event> {
        let (state, at) = (self.state, self.proposal.at);
        let number = own.map(|request| request.id.number);
        let Some(kind) = consequences.stop else {
            let overtaken = |request: &ChangeRequest| {
                let (_, by) = consequences.overtaken.iter().find(|(other, _)| *other == request.id.number)?;
                Some(state.overtake(request, by.clone(), at))
            };
            return state.waiting_on(near, number).into_iter().filter_map(overtaken).flatten().collect();
        };

        let layers = written_layers(events);
        let overtaken = |request: &ChangeRequest| {
            let theirs = state.layers_near(request.layers());
            let layer = (*layers.iter().find(|layer| theirs.contains(layer))?).clone();
            let version = events.iter().find_map(|event| match event {
                Event::ConfigPut(new) if new.id == layer => Some(new.version),
                _ => None,
            });
            let by = Some(own.map_or(&self.proposal.actor, |request| &request.author).clone());
            let by = OvertakingChange { kind, layer, pointer: String::new(), by, number, version };
            Some(state.overtake(request, by, at))
        };
        state.stopped_by(near, number).into_iter().filter_map(overtaken).flatten().collect()
    }
}
