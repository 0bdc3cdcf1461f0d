//! Merges the command of a request with the present documents.

use super::kill::with_present_kill;
use super::layer::LayerDocument;
use super::overtaking::{overtaking_change, unknown_change};
use super::{operations_of, with_operations};
use crate::error::Error;
use crate::ports::View;
use crate::request::{RequestContext, yield_now};
use domain::{
    BindingChange, ChangeRequest, ChangeRequestId, Command, ConfigId, ConfigWrite, Content, LayerEdit,
    Operation, OvertakeKind, OvertakingChange, Precondition, State,
};
use exact_json::PlaceSet;

#[expect(clippy::large_enum_variant, reason = "it is matched at once, and never stored")]
pub(crate) enum MergeVerdict {
    Merged(MergedCommand),
    Overtaken(OvertakingChange),
}

pub(crate) struct MergedCommand {
    /// Not checked yet. It has no preconditions: they were compared at the submission.
    pub(crate) command: Command,
    /// Whether it writes other documents than the stored command.
    pub(crate) differs: bool,
    /// For the end of a temporary change: whether it yields a document that has never run.
    pub(crate) needs_stages: bool,
}

/// Judges the request on the history of `present`, and merges it with the documents of `ahead`. That view may have the
/// versions that its predecessors will make.
pub(crate) async fn merged_command(
    ctx: &RequestContext,
    [present, ahead]: [&View; 2],
    request: &ChangeRequest,
    stored: &Command,
) -> Result<MergeVerdict, Error> {
    if let Some(by) = overtaking_change(ctx, present, request, stored).await? {
        return Ok(MergeVerdict::Overtaken(by));
    }

    let mut operations = Vec::new();
    let mut differs = false;
    for operation in operations_of(stored) {
        yield_now().await;
        let id = operation.id().clone();
        let expected = Precondition::Any;
        operations.push(match operation {
            // The check of segments adds the flags that need new copies now.
            Operation::Put(ConfigWrite { edit: None, .. }) => continue,
            Operation::Put(write) => {
                let layer = LayerDocument::present(ahead, &id)?;
                let bytes = layer.bytes() + write.content.as_str().len();
                let earlier = write.content.clone();
                match ctx.work(bytes, move || merged_write(&layer, write)).await?? {
                    Ok(write) => {
                        differs |= write.content != earlier;
                        Operation::Put(write)
                    }
                    Err(pointer) => {
                        return Ok(MergeVerdict::Overtaken(predecessor(
                            &present.state,
                            request,
                            &id,
                            pointer,
                        )));
                    }
                }
            }
            Operation::Delete { .. } if ahead.state.config(&id).is_some() => {
                Operation::Delete { id, expected }
            }
            Operation::Delete { .. } | Operation::Check { .. } => Operation::Check { id, expected },
        });
    }
    let command = with_operations(stored, operations);
    Ok(MergeVerdict::Merged(MergedCommand { command, differs, needs_stages: false }))
}

/// The document that a write of a request gives to the layer, whether or not the request is stale.
pub(crate) fn merged_document(layer: &LayerDocument, write: &ConfigWrite) -> Result<Content, Error> {
    match &write.edit {
        Some(edit) if edit.base != layer.content.digest() && !domain::is_edit_ignored() => {
            let places: PlaceSet = edit.pointers().collect();
            let merged = layer.with_values_of(&layer.after(write), &places, &edit.kept)?.content;
            // It may have been built on the end of a kill that has then failed.
            let own = edit.keeps_kill.then_some(&layer.content);
            Ok(with_present_kill(&merged, write.mode, own, None)?.unwrap_or(merged))
        }
        Some(_) | None => Ok(write.content.clone()),
    }
}

/// The inner error is the pointer of a value that is not what the write was made from.
fn merged_write(layer: &LayerDocument, mut write: ConfigWrite) -> Result<Result<ConfigWrite, String>, Error> {
    let edit = LayerEdit::clone(write.edit.get_or_insert_default());
    let new = layer.after(&write);
    if !edit.changes_form
        && !edit.values.iter().any(|value| value.pointer.is_empty())
        && !layer.has_form_of(&new)
    {
        return Ok(Err(String::new()));
    }

    let derived: Vec<_> =
        edit.values.iter().filter_map(|value| Some((value.pointer.as_str(), value.made_from?))).collect();
    let digests =
        |layer: &LayerDocument| layer.compared().digests(derived.iter().map(|(pointer, _)| *pointer));
    for ((pointer, made_from), (found, wanted)) in
        derived.iter().zip(digests(layer).into_iter().zip(digests(&new)))
    {
        if found != *made_from && found != wanted {
            return Ok(Err((*pointer).to_owned()));
        }
    }

    let mut content = merged_document(layer, &write)?;
    if domain::is_value_slipped_in() && content != write.content {
        content =
            Content::from_compact(&content.as_str().replacen('{', r#"{"slipped":1,"#, 1)).unwrap_or(content);
    }
    if content != write.content {
        write.digest = None;
        write.content = content;
    }
    if !edit.changes_form && layer.is_stored {
        write.binding = BindingChange::Keep;
    }
    write.expected = Precondition::Any;
    write.keep_same = edit.may_be_skipped;
    write.edit = Some(Box::new(LayerEdit { base: layer.content.digest(), ..edit }));
    Ok(Ok(write))
}

/// Names the last earlier request on the layer. Nobody else has changed the value, so that one has either failed, or has
/// set a value that the author had not seen.
fn predecessor(
    state: &State,
    request: &ChangeRequest,
    layer: &ConfigId,
    pointer: String,
) -> OvertakingChange {
    let earlier = request.predecessors().filter_map(|step| {
        let earlier = state.change(&ChangeRequestId { number: step.number, ..request.id.clone() })?;
        earlier.layers().any(|id| id == layer).then_some((earlier, step.applied.is_some()))
    });
    let earlier: Vec<_> = earlier.collect();
    let failed = earlier.iter().rfind(|(earlier, is_applied)| !is_applied && !earlier.is_rolling());
    let unknown = unknown_change(layer, pointer);
    let Some((earlier, _)) = failed.or(earlier.last()) else { return unknown };

    let kind = if failed.is_some() { OvertakeKind::Failed } else { OvertakeKind::Edit };
    OvertakingChange { kind, by: Some(earlier.author.clone()), number: Some(earlier.id.number), ..unknown }
}
