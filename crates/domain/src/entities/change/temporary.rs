//! The end of a temporary change: a scheduled request of the system, which has the earlier values.
//!
//! What allowed the change covers its end. So the end needs no approval, passes freezes, never expires and is never
//! stale. Only a write of one of its values takes that value from it.

use super::edit::{EditTerms, RequestEdit, TemporaryValue, TemporaryValues};
use super::subjects::reviewable;
use super::{ChangeBody, ChangeEvent, ChangeRequest, ChangeWindow, RequestTerms, Submission, intent};
use crate::entities::rules::Decision;
use crate::planted::planted;
use crate::{
    Actor, ChangeDirection, Command, ConfigId, Event, Message, ProjectName, Rejection, ReviewRefusal, State,
    Timestamp,
};
use serde::{Deserialize, Serialize};

/// How a write is taken back.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct TemporaryEnd {
    pub duration_ms: u64,
    /// A transaction that writes the earlier documents. Only the temporary values are taken from them.
    pub command: Box<Command>,
    pub values: Vec<TemporaryValue>,
}

impl State {
    /// The ends of temporary changes in a project that are still to come.
    pub fn temporary_ends(&self, project: &ProjectName) -> impl Iterator<Item = &ChangeRequest> + use<'_> {
        self.open_changes_of(project).filter(|request| request.ends().is_some())
    }

    /// The temporary values of a layer, each with its end.
    pub fn temporary_values<'a>(
        &'a self,
        layer: &'a ConfigId,
    ) -> impl Iterator<Item = (&'a ChangeRequest, &'a TemporaryValue)> {
        self.temporary_ends(&layer.project).flat_map(move |end| {
            let values = end.ends().into_iter().flat_map(|ends| &ends.values);
            values.filter(move |value| value.layer == *layer).map(move |value| (end, value))
        })
    }

    /// The events that take these values of the written layers from their ends, and withdraw the ends without any.
    pub(super) fn release_events(&self, released: &[TemporaryValue], layers: &[&ConfigId]) -> Vec<Event> {
        let ends = released.first().into_iter().flat_map(|value| self.temporary_ends(&value.layer.project));
        let release = |end: &ChangeRequest| {
            let values = &end.ends()?.values;
            let is_taken =
                |value: &&TemporaryValue| layers.contains(&&value.layer) && released.contains(value);
            let taken: Vec<_> = values.iter().filter(is_taken).cloned().collect();
            // Whatever may write beside a rolling end aborts it, and it then starts again with what it has left.
            if taken.len() == values.len() && !end.is_rolling() {
                return Some(end.withdrawn("a later change has taken over its values"));
            }
            (!taken.is_empty())
                .then(|| Event::Change(ChangeEvent::Released { id: end.id.clone(), values: taken }))
        };
        ends.filter_map(release).collect()
    }
}

impl Decision<'_> {
    /// The events that store the end of a write to these layers. `own` is the request of that write.
    pub(super) fn temporary_end(
        &self,
        end: &TemporaryEnd,
        layers: &[&ConfigId],
        own: Option<&ChangeRequest>,
    ) -> Result<Vec<Event>, Rejection> {
        let (project, subjects) = reviewable(&end.command)?;
        if !end.command.layers().iter().all(|layer| layers.contains(layer)) {
            return Err(ReviewRefusal::NotOfDocuments.into());
        }
        // A request has had its room since its submission. Neither its rollout nor a guard may fail for lack of it now.
        let needs_room = own.is_none() && self.proposal.actor != Actor::System;
        if needs_room {
            self.require_room_for_request(&project, false)?;
        }

        let ends = TemporaryValues {
            values: end.values.clone(),
            author: own.map_or(&self.proposal.actor, |request| &request.author).clone(),
            number: own.map(|request| request.id.number),
        };
        let message = match ends.number {
            Some(number) => format!("end temporary change {number}"),
            None => "end a temporary change".to_owned(),
        };

        let duration_ms = if planted!(TemporaryForever) { u64::MAX } else { end.duration_ms };
        let start = Timestamp(self.proposal.at.0.saturating_add_unsigned(duration_ms));
        let window = ChangeWindow { not_before: Some(start), not_after: None };
        let terms = RequestTerms { window, direction: ChangeDirection::Back, ..RequestTerms::default() };
        let message = Message::parse(&message).expect("the message is plain text");
        let submission = Submission::new(Command::clone(&end.command), message, terms, None);

        // Its writes are decided only when it is rebased, so until then all of them count as changes.
        let mut targets = self.targets_of(&submission, subjects, &[]);
        for target in &mut targets {
            target.is_guarded = true;
        }
        let terms = EditTerms { has_edits: true, ..EditTerms::default() };
        let mut request = ChangeRequest {
            author: Actor::System,
            excluded: [].into(),
            is_by_writer: true,
            edit: Some(Box::new(RequestEdit { terms, ends: Some(ends), ..RequestEdit::default() })),
            ..self.new_request(&submission, &project, targets, None)
        };
        request.digest = intent::digest(&submission.command, &request);
        let body = ChangeBody { id: request.id.body(), command: *submission.command };
        let removed = self.make_room(&project, 1, request.bytes(), None);
        let removed = if needs_room { removed? } else { removed.unwrap_or_default() };
        let submitted = ChangeEvent::Submitted { request: Box::new(request), body: Box::new(body) };
        Ok([Event::Change(submitted)].into_iter().chain(removed).collect())
    }
}
