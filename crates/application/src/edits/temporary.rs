//! Temporary changes: the end that a write gets, the temporary values that it takes over, and what an end writes.

use super::layer::LayerDocument;
use super::merge::MergedCommand;
use super::record::EDITED_VALUES_MAX;
use super::{operations_of, stored_command, with_operations};
use crate::error::Error;
use crate::ports::View;
use crate::request::{ChangeRoute, RequestContext, yield_now};
use domain::{
    BindingChange, ChangeDirection, ChangeKind, ChangeRequest, Command, ConfigId, ConfigWrite, Digest,
    Ending, LayerEdit, Message, Operation, Precondition, Revision, SealTerms, TemporaryEnd, TemporaryValue,
    Timestamp,
};
use exact_json::PlaceSet;
use flag_rules::KILL_POINTER;

/// Maximum number of values of one temporary change. The state has them all.
const TEMPORARY_VALUES_MAX: usize = 4000;
/// Maximum number of versions of a layer that are searched for the document that an end yields.
const SEARCHED_VERSIONS_MAX: usize = 32;

/// What a write does to the temporary values of its layers.
#[derive(Default)]
pub(crate) struct TemporaryEffects {
    pub(crate) released: Vec<TemporaryValue>,
    /// `None` unless the write has a duration and changes something.
    pub(crate) end: Option<TemporaryEnd>,
}

#[derive(Clone, Copy)]
pub(crate) struct TemporaryTerms {
    /// Makes the write itself temporary.
    pub(crate) duration_ms: Option<u64>,
    pub(crate) is_rollback: bool,
    pub(crate) now: Timestamp,
}

/// A layer with the ends that are still to come for it.
struct TemporaryLayer {
    id: ConfigId,
    present: LayerDocument,
    new: LayerDocument,
    /// The values that the write sets even if they stay the same.
    named: PlaceSet,
    changes_form: bool,
    /// Each temporary value, with the operation by which its end takes it back.
    pending: Vec<(TemporaryValue, Operation)>,
}

/// `own` is the request that is applied.
pub(crate) async fn temporary_effects(
    ctx: &RequestContext,
    view: &View,
    command: &Command,
    own: Option<&ChangeRequest>,
    TemporaryTerms { duration_ms, is_rollback, now }: TemporaryTerms,
) -> Result<TemporaryEffects, Error> {
    // A folder and a way back take over only the values that they change.
    let names_values = ctx.write_options().files.is_empty()
        && ctx.direction == ChangeDirection::Forward
        && !matches!(ctx.route, ChangeRoute::Undo(_))
        && own.is_none_or(|request| !request.is_from_folder() && !request.is_way_back());

    let mut effects = TemporaryEffects::default();
    let (mut operations, mut values) = (Vec::new(), Vec::new());
    let mut remaining_ms = None;
    for operation in operations_of(command) {
        let restored = restored_revision(view, &operation)?;
        if let Some(restored) = restored.filter(|_| duration_ms.is_none())
            && let Some(revived) = Box::pin(revived_end(ctx, view, &operation, restored)).await?
        {
            let left_ms = u64::try_from(revived.time.0.saturating_sub(now.0)).unwrap_or_default();
            remaining_ms = Some(left_ms.min(remaining_ms.unwrap_or(u64::MAX)));
            operations.push(revived.back);
            values.extend(revived.values);
        }
        // A rollback decides on all values, so no later end may take one of them back. It keeps a kill as it is.
        let newer = view.state.temporary_values(operation.id()).filter(|(end, value)| {
            is_rollback
                && restored.is_some_and(|restored| restored < end.revision)
                && value.pointer != KILL_POINTER
        });
        effects.released.extend(newer.map(|(_, value)| value.clone()));

        let is_concerned =
            duration_ms.is_some() || view.state.temporary_values(operation.id()).next().is_some();
        let layer = is_concerned.then(|| TemporaryLayer::of(view, &operation, own, names_values));
        let Some(layer) = layer.transpose()?.flatten() else { continue };
        yield_now().await;

        let (view, bytes) = (view.clone(), layer.present.bytes() + layer.new.bytes());
        let examine = move || {
            let released = layer.released();
            let end = duration_ms.map(|_| layer.end(&view, &released)).transpose()?;
            Ok::<_, Error>((released, end.flatten()))
        };
        let (released, end) = ctx.work(bytes, examine).await??;
        effects.released.extend(released);
        if let Some((operation, temporary)) = end {
            operations.push(operation);
            values.extend(temporary);
        }
    }

    if values.len() > TEMPORARY_VALUES_MAX {
        let message = format!(
            "a temporary change may set {TEMPORARY_VALUES_MAX} values, and this one sets {}",
            values.len()
        );
        return Err(Error::Invalid { field: "for_seconds", message });
    }
    let message = Message::parse("end a temporary change").unwrap_or_default();
    let command = Box::new(Command::Transact { operations, message });
    effects.end = duration_ms
        .or(remaining_ms)
        .filter(|_| !values.is_empty())
        .map(|duration_ms| TemporaryEnd { duration_ms, command, values });
    Ok(effects)
}

/// The revision of the version to which the operation returns, if it is a way back.
fn restored_revision(view: &View, operation: &Operation) -> Result<Option<Revision>, Error> {
    let Operation::Put(write) = operation else { return Ok(None) };
    let (ChangeKind::Rollback { from } | ChangeKind::Undelete { from }) = write.kind else { return Ok(None) };
    Ok(view.archive.config_revision(&write.id, from)?.map(|version| version.revision))
}

/// What is left of an end whose values a later change had taken over.
struct RevivedEnd {
    time: Timestamp,
    back: Operation,
    values: Vec<TemporaryValue>,
}

/// A way back brings temporary values back only with their end. `restored` is the revision to which it returns.
async fn revived_end(
    ctx: &RequestContext,
    view: &View,
    operation: &Operation,
    restored: Revision,
) -> Result<Option<RevivedEnd>, Error> {
    let Operation::Put(write) = operation else { return Ok(None) };
    let own_values = |end: &ChangeRequest| -> Vec<TemporaryValue> {
        end.ends()
            .iter()
            .flat_map(|ends| &ends.values)
            .filter(|value| value.layer == write.id)
            .cloned()
            .collect()
    };
    let was_pending = |end: &&ChangeRequest| {
        let withdrawn = end.end.as_ref().filter(|closed| closed.ending == Ending::Withdrawn);
        withdrawn.is_some_and(|closed| (end.revision..closed.revision).contains(&restored))
            && !own_values(end).is_empty()
    };

    let ends: Vec<_> = view.state.changes(&write.id.project).filter(was_pending).cloned().collect();
    for end in ends {
        let present = LayerDocument::present(view, &write.id)?;
        let (new, values) = (present.after(write), own_values(&end));
        let bytes = present.bytes() + new.bytes();
        let returning = move || {
            let [before, after] = [present, new]
                .map(|layer| layer.compared().digests(values.iter().map(|value| value.pointer.as_str())));
            let compared = values.into_iter().zip(before.into_iter().zip(after));
            let returns =
                compared.filter(|(value, (before, after))| value.digest == *after && before != after);
            returns.map(|(value, _)| value).collect::<Vec<_>>()
        };
        let values = ctx.work(bytes, returning).await?;
        let back =
            operations_of(&stored_command(view, &end.id)?).into_iter().find(|back| *back.id() == write.id);
        if let Some((back, time)) = back.zip(end.window.not_before).filter(|_| !values.is_empty()) {
            return Ok(Some(RevivedEnd { time, back, values }));
        }
    }
    Ok(None)
}

impl TemporaryLayer {
    /// `None` for a check, and for a flag that only follows its segments.
    fn of(
        view: &View,
        operation: &Operation,
        own: Option<&ChangeRequest>,
        names_values: bool,
    ) -> Result<Option<Self>, Error> {
        let id = operation.id().clone();
        let present = LayerDocument::present(view, &id)?;
        let (new, edit) = match operation {
            Operation::Put(write @ ConfigWrite { edit: Some(edit), .. }) => {
                (present.after(write), Some(edit))
            }
            Operation::Delete { .. } => (LayerDocument::of_version(view, &id, None), None),
            Operation::Put(_) | Operation::Check { .. } => return Ok(None),
        };

        let mut pending = Vec::new();
        for end in view.state.temporary_ends(&id.project).filter(|end| own.is_none_or(|own| own.id != end.id))
        {
            let mut values = end
                .ends()
                .into_iter()
                .flat_map(|ends| &ends.values)
                .filter(|value| value.layer == id)
                .peekable();
            if values.peek().is_some()
                && let Some(back) =
                    operations_of(&stored_command(view, &end.id)?).into_iter().find(|back| *back.id() == id)
            {
                pending.extend(values.map(|value| (value.clone(), back.clone())));
            }
        }
        // A new binding concerns the whole config, but sets no value.
        let named = edit.filter(|_| names_values).into_iter().flat_map(|edit| &edit.values);
        let named = named.filter(|value| !value.pointer.is_empty() || value.made_from.is_none());
        let named = named.map(|value| value.pointer.as_str()).collect();
        let changes_form = edit.is_none_or(|edit| edit.changes_form);
        Ok(Some(Self { id, present, new, named, changes_form, pending }))
    }

    fn released(&self) -> Vec<TemporaryValue> {
        let changed = self.present.changes_to(&self.new);
        let is_taken =
            |value: &&TemporaryValue| changed.overlaps(&value.pointer) || self.named.overlaps(&value.pointer);
        self.pending.iter().map(|(value, _)| value).filter(is_taken).cloned().collect()
    }

    /// The operation that takes the write back, and its temporary values. A value that was temporary before returns to
    /// what it was before that.
    fn end(
        &self,
        view: &View,
        released: &[TemporaryValue],
    ) -> Result<Option<(Operation, Vec<TemporaryValue>)>, Error> {
        let mut earlier = self.present.clone();
        let mut binding = self.changes_form.then(|| present_binding(view, &self.id));
        let mut has_run = self.present.content.digest();
        for (value, back) in self.pending.iter().filter(|(value, _)| released.contains(value)) {
            let Some(returned) = returned(view, &earlier, back, std::slice::from_ref(value))? else {
                continue;
            };
            earlier = returned;
            if let Operation::Put(ConfigWrite { edit: Some(edit), binding: first, .. }) = back {
                binding = edit.changes_form.then(|| first.clone()).or(binding);
                has_run = edit.base;
            }
        }

        let changed = earlier.changes_to(&self.new).outermost(EDITED_VALUES_MAX);
        let is_whole = binding.is_some() && (self.new.is_stored || earlier.is_stored);
        let places = if is_whole { [""].into_iter().collect() } else { changed };
        if places.is_empty() {
            return Ok(None);
        }
        if [&earlier, &self.new]
            .iter()
            .flat_map(|layer| layer.content.secrets())
            .any(|secret| places.overlaps(&secret.pointer))
        {
            let message =
                format!("a change that sets or replaces a secret cannot be temporary, as in {}", self.id.key);
            return Err(Error::Invalid { field: "for_seconds", message });
        }

        let value = |(pointer, digest): (&str, _)| TemporaryValue {
            layer: self.id.clone(),
            pointer: pointer.to_owned(),
            digest,
        };
        let values = places.iter().zip(self.new.compared().digests(places.iter())).map(value).collect();
        Ok(Some((write_of(&self.id, earlier, binding, has_run), values)))
    }
}

/// The change that gives a layer its present binding again.
fn present_binding(view: &View, id: &ConfigId) -> BindingChange {
    let own = view.state.config(id).filter(|layer| !layer.inherits_binding);
    own.map_or(BindingChange::Inherit, |layer| BindingChange::Set(layer.binding.clone()))
}

/// The operation of an end that leaves this layer. `has_run` is the digest of a document that is known to have run.
fn write_of(
    id: &ConfigId,
    layer: LayerDocument,
    binding: Option<BindingChange>,
    has_run: Digest,
) -> Operation {
    let (id, expected) = (id.clone(), Precondition::Any);
    if !layer.is_stored {
        return Operation::Delete { id, expected };
    }
    let edit = LayerEdit {
        base: has_run,
        changes_form: binding.is_some(),
        may_be_skipped: true,
        ..LayerEdit::default()
    };
    Operation::Put(ConfigWrite {
        id,
        content: layer.content,
        binding: binding.unwrap_or(BindingChange::Keep),
        checked: None,
        expected,
        kind: ChangeKind::Update,
        keep_same: true,
        mode: layer.mode,
        digest: None,
        sealing: SealTerms::default(),
        edit: Some(Box::new(edit)),
    })
}

/// The layer after an end has taken back those of the values that are still temporary; `None` if none is.
fn returned(
    view: &View,
    layer: &LayerDocument,
    back: &Operation,
    values: &[TemporaryValue],
) -> Result<Option<LayerDocument>, Error> {
    let earlier = match back {
        Operation::Put(write) => layer.after(write),
        Operation::Delete { id, .. } => LayerDocument::of_version(view, id, None),
        Operation::Check { .. } => return Ok(None),
    };
    let found = layer.compared().digests(values.iter().map(|value| value.pointer.as_str()));
    let own = values.iter().zip(found).filter(|(value, found)| value.digest == *found);
    let places: PlaceSet = own.map(|(value, _)| value.pointer.as_str()).collect();
    if places.is_empty() || !(places.covers("") || layer.has_form_of(&earlier)) {
        return Ok(None);
    }

    // The environment inherits again, unless somebody has added values to its layer.
    let returned = layer.with_values_of(&earlier, &places, &[])?;
    Ok(Some(if returned.content == earlier.content { earlier } else { returned }))
}

/// The command with which a temporary change ends in this view.
pub(crate) async fn merged_end(
    ctx: &RequestContext,
    view: &View,
    end: &ChangeRequest,
    stored: &Command,
) -> Result<MergedCommand, Error> {
    let mut operations = Vec::new();
    let mut needs_stages = false;
    for back in operations_of(stored) {
        let id = back.id().clone();
        if view.state.environment(&id.environment_id()).is_none() {
            continue;
        }
        yield_now().await;
        let values = end.ends().into_iter().flat_map(|ends| &ends.values);
        let values: Vec<_> = values.filter(|value| value.layer == id).cloned().collect();
        let (binding, has_run) = match &back {
            Operation::Put(ConfigWrite { edit: Some(edit), binding, .. }) => {
                (edit.changes_form.then(|| binding.clone()), edit.base)
            }
            _ => (None, Digest::default()),
        };

        let layer = LayerDocument::present(view, &id)?;
        let (was_stored, bytes, own_view) = (layer.is_stored, 2 * layer.bytes(), view.clone());
        let returned = ctx.work(bytes, move || returned(&own_view, &layer, &back, &values)).await??;
        let Some(returned) = returned.filter(|returned| returned.is_stored || was_stored) else {
            operations.push(Operation::Check { id, expected: Precondition::Any });
            continue;
        };

        needs_stages |= !has_been_served(view, end, &id, &returned, has_run)?;
        let mut operation = write_of(&id, returned, binding, has_run);
        if let Operation::Put(write) = &mut operation {
            write.sealing.stamp = view.state.seal_stamp(write);
        }
        operations.push(operation);
    }

    // A flag that only follows a segment gets its copy from the check, which refuses a transaction that only checks it.
    let is_check = |operation: &Operation| matches!(operation, Operation::Check { .. });
    if !operations.iter().all(is_check) {
        operations.retain(|operation| !is_check(operation));
    }
    Ok(MergedCommand { command: with_operations(stored, operations), differs: false, needs_stages })
}

/// Whether the layer had this document before, and the layers near it are still what they were then.
fn has_been_served(
    view: &View,
    end: &ChangeRequest,
    id: &ConfigId,
    layer: &LayerDocument,
    has_run: Digest,
) -> Result<bool, Error> {
    let state = &view.state;
    let is_unchanged_since = |revision| {
        state.layers_near([id]).iter().all(|near| near == id || state.layer_changed(near) <= Some(revision))
    };
    let digest = layer.content.digest();
    if !layer.is_stored || digest == has_run {
        return Ok(is_unchanged_since(end.revision));
    }

    // A version ran until the next one was written.
    let mut next: Option<domain::ConfigRevision> = None;
    for _ in 0..SEARCHED_VERSIONS_MAX {
        let Some(version) = view.archive.config_history(id, next.as_ref().map(|next| next.version), 1)?.pop()
        else {
            break;
        };
        if version.digest == digest && version.mode == layer.mode {
            return Ok(is_unchanged_since(next.map_or(state.revision(), |next| next.revision)));
        }
        next = Some(version);
    }
    Ok(false)
}
