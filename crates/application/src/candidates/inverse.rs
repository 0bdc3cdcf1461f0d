//! The candidate of a switch back in a guard: what the undo of the change would write.

use crate::edits::{Step, inverse_steps};
use crate::error::Error;
use crate::layers::is_flag_layer;
use crate::ports::View;
use domain::{
    ChangeRequest, Commit, ConfigWrite, EnvironmentId, Operation, ReviewRefusal, Revision, SealTerms, State,
    is_within,
};

/// The last revision that has changed a layer of the request's keys. A guard locks none, so each such change makes a new
/// candidate, and an emergency change reaches the instances that are switched back too.
pub(super) fn last_input(state: &State, request: &ChangeRequest) -> Revision {
    let ids = request
        .environments
        .iter()
        .map(|name| EnvironmentId { project: request.id.project.clone(), name: name.clone() });
    let chains: Vec<_> = ids.flat_map(|id| state.chain(&id)).collect();
    let layers = request.changed_layers().flat_map(|layer| chains.iter().map(|id| id.config(&layer.key)));

    let applied = request.end.as_ref().map_or_default(|end| end.revision);
    layers.filter_map(|layer| state.layer_changed(&layer)).fold(applied, Revision::max)
}

/// A copy of the state with the undo applied, and the events of that.
pub(super) fn applied(view: &View, request: &ChangeRequest) -> Result<(State, Commit), Error> {
    let steps: Vec<_> = inverse_steps(view, request).collect::<Result<_, _>>()?;
    if !steps.iter().all(|step| is_complete(&view.state, request, step)) {
        return Err(Error::Rejected(ReviewRefusal::NotUndoable(request.id.number).into()));
    }

    let operations = steps.into_iter().map(operation).collect();
    view.state.with_inverse(request, operations).map_err(Error::Rejected)
}

/// False if only a write could finish the document: it would seal plaintext, or give a flag the present copies of its
/// segments.
fn is_complete(state: &State, request: &ChangeRequest, step: &Step) -> bool {
    let Step::Put { id, content, .. } = step else { return true };
    let has_changed = state.layer_changed(id) > request.end.as_ref().map(|end| end.revision);
    if has_changed && is_flag_layer(state, id) {
        return false;
    }

    let chain = state.chain(&id.environment_id());
    let mut marked = chain
        .iter()
        .filter_map(|below| state.marks(&below.config(&id.key)))
        .flat_map(|marks| &marks.pointers);
    marked.all(|pointer| {
        content.secrets().iter().any(|secret| is_within(pointer, &secret.pointer))
            || exact_json::parse(content.as_str()).is_none_or(|document| document.place(pointer).is_err())
    })
}

fn operation(step: Step) -> Operation {
    match step {
        Step::Check { id, expected } => Operation::Check { id, expected },
        Step::Delete { id, expected } => Operation::Delete { id, expected },
        Step::Put { id, content, mode, binding, expected, kind } => Operation::Put(ConfigWrite {
            id,
            content,
            binding,
            checked: None,
            expected,
            kind,
            keep_same: false,
            mode: mode.unwrap_or_default(),
            digest: None,
            sealing: SealTerms::default(),
            edit: None,
        }),
    }
}
