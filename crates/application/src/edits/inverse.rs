//! The operations that give layers the values from before a change request.

use super::layer::LayerDocument;
use super::refreshes::is_only_refreshed;
use super::step::Step;
use crate::error::Error;
use crate::ports::View;
use domain::{
    Binding, BindingChange, ChangeKind, ChangeRequest, ChangeTarget, ConfigId, ConfigRevision, Content,
    Precondition, ReviewRefusal, Version,
};

/// A request can be undone until one of its layers has this many later versions.
const LATER_VERSIONS_MAX: usize = 32;

/// The operations that take back an applied request.
pub(crate) fn inverse_steps<'a>(
    view: &'a View,
    request: &'a ChangeRequest,
) -> impl Iterator<Item = Result<Step, Error>> + 'a {
    let guarded = request.targets.iter().filter(|target| target.is_guarded);
    guarded.filter_map(|target| inverse_step(view, request, target.layer()?, target).transpose())
}

/// Whether the request is in force in each of its layers, and its guard may take it back there. A guard may only restore a
/// version or delete a layer, so it cannot edit one that the request has created.
pub(crate) fn has_whole_inverse(view: &View, request: &ChangeRequest) -> bool {
    request.targets.iter().filter(|target| target.is_guarded).all(|target| {
        let step = target.layer().and_then(|id| inverse_step(view, request, id, target).ok()?);
        step.is_some_and(|step| !matches!(step, Step::Put { kind: ChangeKind::Update, .. }))
    })
}

/// The operation that takes back what the request did to a layer, and leaves later changes to its other values. `None` if
/// the layer has the earlier values again.
fn inverse_step(
    view: &View,
    request: &ChangeRequest,
    id: &ConfigId,
    target: &ChangeTarget,
) -> Result<Option<Step>, Error> {
    let mut step = earlier_step(view, id, target, request.knows_pins())?;
    let is_known = |revision| request.end.as_ref().is_some_and(|end| revision <= end.revision);
    if view.state.layer_changed(id).is_none_or(is_known) || is_only_refreshed(view, id, is_known)? {
        return Ok(Some(step));
    }

    let changed =
        || Error::Rejected(ReviewRefusal::ChangedSince { number: request.id.number, id: id.clone() }.into());
    let mut own = view
        .archive
        .config_history(id, None, LATER_VERSIONS_MAX)?
        .into_iter()
        .skip_while(|version| !is_known(version.revision));
    let (applied, before) = (own.next().ok_or_else(changed)?, own.next());
    if target.version > 0 && before.as_ref().is_none_or(|before| before.version != Version(target.version)) {
        return Err(changed());
    }
    let before = before.filter(|_| target.version > 0);
    let [earlier, later] =
        [before.as_ref(), Some(&applied)].map(|version| LayerDocument::of_version(view, id, version));
    let present = LayerDocument::present(view, id)?;

    // A new binding concerns the whole config.
    let form = |version: &ConfigRevision| {
        (
            version.inherits_binding,
            version.schema.clone().filter(|_| !version.inherits_binding).map(|schema| schema.name),
        )
    };
    let is_rebound = before.as_ref().map_or((true, None), form) != form(&applied);
    let places = if is_rebound { [""].into_iter().collect() } else { earlier.changes_to(&later) };
    let (since, remaining) = (later.changes_to(&present), present.changes_to(&earlier));
    if places.iter().any(|place| since.overlaps(place) && remaining.overlaps(place)) {
        return Err(changed());
    }
    let is_in_force =
        places.iter().any(|place| remaining.overlaps(place)) || (is_rebound && since.is_empty());
    if !is_in_force {
        return Ok(None);
    }
    if since.is_empty() {
        return Ok(Some(step));
    }

    let content = present.with_values_of(&earlier, &places, &[])?.content;
    if let Step::Put { expected, .. } | Step::Delete { expected, .. } = step {
        let (mode, binding) = (Some(present.mode), BindingChange::Keep);
        let kind = before.map_or(ChangeKind::Update, |before| ChangeKind::Rollback { from: before.version });
        step = Step::Put { id: id.clone(), content, mode, binding, expected, kind };
    }
    Ok(Some(step))
}

/// The operation that gives a layer its earlier document, mode and binding. Older requests have not recorded pins, so
/// their layers keep a binding to the same schema as it is.
fn earlier_step(view: &View, id: &ConfigId, target: &ChangeTarget, knows_pin: bool) -> Result<Step, Error> {
    let current = view.state.config(id);
    let expected = Precondition::Version(current.map_or_default(|layer| layer.version));
    if target.version == 0 {
        return Ok(Step::Delete { id: id.clone(), expected });
    }

    let from = Version(target.version);
    let oldest = view.state.oldest_retained(id);
    let earlier = view.archive.config_revision(id, from)?.filter(|_| from >= oldest);
    let earlier = earlier.ok_or_else(|| Error::HistoryPruned { config: id.clone(), oldest })?;

    let present = current.and_then(|layer| layer.binding.as_ref());
    let binding = match earlier.schema {
        _ if earlier.inherits_binding => BindingChange::Inherit,
        Some(schema) if !knows_pin && present.is_some_and(|present| present.schema == schema.name) => {
            BindingChange::Keep
        }
        schema => BindingChange::Set(schema.map(|schema| Binding {
            schema: schema.name,
            pinned: target.was_pinned.then_some(schema.version),
        })),
    };

    let kind = if current.is_some() { ChangeKind::Rollback { from } } else { ChangeKind::Undelete { from } };
    let content = earlier.content.unwrap_or_else(Content::empty);
    Ok(Step::Put { id: id.clone(), content, mode: Some(earlier.mode), binding, expected, kind })
}
