//! The locks that keep candidates valid: until a rollout ends, the inputs of its check stay as they are.
//! A guard locks nothing: a change to its documents ends it. A later rollout of them has changed nothing yet, so
//! the guard goes on beside it, and its undo aborts that rollout.

use super::events::RolloutStep;
use crate::entities::change::review_outcome;
use crate::planted::planted;
use crate::{
    ChangeEvent, ChangeRequest, ConfigId, EnvironmentId, Event, ProjectName, Rejection, ReviewOutcome,
    ReviewRefusal, SchemaId, State,
};
use std::collections::{BTreeMap, BTreeSet};

/// What one rollout locks.
struct RolloutLock<'a> {
    state: &'a State,
    request: &'a ChangeRequest,
    /// For each environment near a written layer: the keys of these layers.
    keys: BTreeMap<EnvironmentId, BTreeSet<&'a crate::ConfigKey>>,
}

impl<'a> RolloutLock<'a> {
    fn of(state: &'a State, request: &'a ChangeRequest) -> Self {
        // Preconditions on other configs lock nothing. Otherwise the right to read a key would be enough to lock it.
        Self::on(state, request, request.layers())
    }

    fn on(state: &'a State, request: &'a ChangeRequest, layers: impl Iterator<Item = &'a ConfigId>) -> Self {
        let mut written: BTreeMap<EnvironmentId, Vec<_>> = BTreeMap::new();
        for layer in layers {
            written.entry(layer.environment_id()).or_default().push(&layer.key);
        }

        let mut keys: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        for (environment, written) in &written {
            for near in state.near(environment) {
                keys.entry(near).or_default().extend(written.iter().copied());
            }
        }
        Self { state, request, keys }
    }

    fn has_layer(&self, id: &ConfigId) -> bool {
        self.keys.get(&id.environment_id()).is_some_and(|keys| keys.contains(&id.key))
    }

    fn has_schema(&self, id: &SchemaId) -> bool {
        self.request.rollout.as_ref().is_some_and(|rollout| rollout.schemas.contains(&id.name))
    }

    /// Why the event ends the guard of the request. A write in an environment that is newer than the rollout does not.
    fn overtaking(&self, event: &Event) -> Option<String> {
        let is_new = |id: &ConfigId| {
            let created =
                self.state.environment(&id.environment_id()).map(|environment| environment.revision);
            created > self.request.rollout.as_ref().map(|rollout| rollout.revision)
        };
        let written = |id: &ConfigId| (!is_new(id)).then(|| format!("{} was changed again", id.key));

        match event {
            _ if locked_project(event) != Some(&self.request.id.project) || !self.blocks(event) => None,
            Event::ConfigPut(new) => written(&new.id),
            Event::ConfigDeleted(gone) => written(&gone.id),
            Event::EnvironmentDefined(_) | Event::EnvironmentDeleted { .. } => {
                Some("an environment was deleted, or its base was changed".to_owned())
            }
            Event::Rollout(other) if !self.request.era().guards_beside_rollouts() => {
                Some(format!("the rollout of change request {} began", other.label.id.number))
            }
            _ => None,
        }
    }

    /// Whether the event changes something that is locked. The caller has checked that it is in the same project.
    fn blocks(&self, event: &Event) -> bool {
        match event {
            Event::ConfigPut(new) => self.has_layer(&new.id),
            Event::ConfigDeleted(gone) => self.has_layer(&gone.id),
            Event::SchemaRegistered(new) => self.has_schema(&new.id),
            Event::SchemaDeleted { id, .. } => self.has_schema(id),
            // An environment without layers is no input of the check. The end of the rollout checks a new one.
            Event::EnvironmentDeleted { id } if self.request.era().follows_environments() => {
                self.request.layers().any(|layer| layer.environment == id.name)
            }
            Event::EnvironmentDefined(new)
                if self.request.era().follows_environments() && self.state.environment(&new.id).is_none() =>
            {
                false
            }
            Event::EnvironmentDeleted { id } => self.keys.contains_key(id),
            Event::EnvironmentDefined(new) => {
                let old = self.state.environment(&new.id).map(|old| (old.base(), old.is_abstract()));
                let joins = new.base.as_ref().is_some_and(|base| self.request.environments.contains(base));
                old != Some((new.base.as_ref(), new.is_abstract))
                    && (joins || self.keys.contains_key(&new.id))
            }
            Event::Rollout(other) if matches!(other.step, RolloutStep::Started { .. }) => self
                .state
                .change(&other.label.id)
                .is_some_and(|other| other.layers().any(|layer| self.has_layer(layer))),
            _ => false,
        }
    }
}

impl State {
    /// Refuses events that change what a rollout locks. `self` is the state before them.
    pub fn require_unlocked(&self, events: &[Event]) -> Result<(), Rejection> {
        if !self.has_rollouts() || planted!(RolloutWithoutLock) {
            return Ok(());
        }

        // An emergency change aborts the rollouts in its way, and so does the undo of a request of format version 5 or
        // later.
        let undone_request = super::guard::undone(events).and_then(|id| self.change(id));
        if undone_request.is_some_and(|request| request.era().guards_beside_rollouts()) {
            return Ok(());
        }
        let own = match review_outcome(events) {
            Some((_, ReviewOutcome::Emergency { .. })) => return Ok(()),
            other => other.map(|(id, _)| id),
        };

        // A kill or a rollback aborts them too, unless the policies have changed since it was proposed.
        let is_exempt = self.is_exempt(events);
        let is_aborted = |request: &ChangeRequest| {
            let aborts = |event: &Event| matches!(event, Event::Change(ChangeEvent::Closed { label, .. }) if label.id == request.id);
            is_exempt && events.iter().any(aborts)
        };

        let projects: BTreeSet<&ProjectName> = events.iter().filter_map(locked_project).collect();
        let rollouts = projects.into_iter().flat_map(|project| self.rollouts_of(project));
        // The end of a rollout writes the very layers that it has locked.
        for request in rollouts.filter(|request| Some(&request.id) != own && !is_aborted(request)) {
            let lock = RolloutLock::of(self, request);
            let is_blocked =
                |event: &Event| locked_project(event) == Some(&request.id.project) && lock.blocks(event);
            if events.iter().any(is_blocked) {
                return Err(ReviewRefusal::RolloutInProgress(request.id.number).into());
            }
        }
        Ok(())
    }

    /// The number of another request whose rollout locks a config of this one.
    pub fn locking_rollout(&self, request: &ChangeRequest) -> Option<u64> {
        self.rollouts_of(&request.id.project).filter(|other| other.id != request.id).find_map(|other| {
            let lock = RolloutLock::of(self, other);
            request.changed_layers().any(|layer| lock.has_layer(layer)).then_some(other.id.number)
        })
    }

    /// The events that end the guards whose documents these events change, except the `kept` ones. `self` is the state
    /// before them.
    pub(crate) fn overtaken_guards(&self, events: &[Event], kept: &[u64]) -> Vec<Event> {
        let projects: BTreeSet<&ProjectName> = events.iter().filter_map(locked_project).collect();
        let overtaken = |request: &ChangeRequest| {
            let lock = RolloutLock::on(self, request, request.changed_layers());
            let cause = events.iter().find_map(|event| lock.overtaking(event))?;
            Some(request.guard_overtaken(&cause))
        };
        let guards = projects.into_iter().flat_map(|project| self.guards_of(project));
        guards
            .filter(|request| {
                Some(&request.id) != super::guard::undone(events) && !kept.contains(&request.id.number)
            })
            .filter_map(overtaken)
            .collect()
    }

    /// The rollouts that an emergency change, an exempt one or a guard's undo with these events aborts. Writing the
    /// stable document again counts too.
    pub(crate) fn overlapped<'a>(
        &'a self,
        project: &ProjectName,
        events: &[Event],
    ) -> Vec<&'a ChangeRequest> {
        let overlaps = |request: &&ChangeRequest| {
            let lock = RolloutLock::of(self, request);
            events.iter().any(|event| match event {
                Event::ConfigUnchanged { id, .. } => lock.has_layer(id),
                other => lock.blocks(other),
            })
        };
        self.rollouts_of(project).filter(overlaps).collect()
    }
}

/// The project of an event that a lock can block.
fn locked_project(event: &Event) -> Option<&ProjectName> {
    match event {
        Event::ConfigPut(new) => Some(&new.id.project),
        Event::ConfigDeleted(gone) => Some(&gone.id.project),
        Event::SchemaRegistered(new) => Some(&new.id.project),
        Event::SchemaDeleted { id, .. } => Some(&id.project),
        Event::EnvironmentDeleted { id } => Some(&id.project),
        Event::EnvironmentDefined(new) => Some(&new.id.project),
        Event::Rollout(event) => Some(&event.label.id.project),
        _ => None,
    }
}
