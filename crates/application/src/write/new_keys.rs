//! Examines what does not follow a document to a new key: its protection, and the buckets of a flag or a segment.
//!
//! Copies and moves are recognised in the command, so a renamed file is examined like a move.

use super::protection::ProtectionCheck;
use super::writer::Writer;
use crate::commit::ChangeWarning;
use crate::error::{Error, Hazard};
use crate::layers::is_flag_layer;
use crate::ports::View;
use crate::request::{RequestContext, yield_now};
use domain::{Command, ConfigId, ConfigWrite, Operation, SEGMENT_SCHEMA, State};
use exact_json::parse;
use flag_rules::uses_flag_key;
use std::collections::BTreeMap;

/// A layer whose document a transaction writes under a new key.
pub(super) struct CopiedLayer<'a> {
    pub(super) from: &'a ConfigId,
    pub(super) write: &'a ConfigWrite,
    is_move: bool,
    /// Whether the documents are equal. Otherwise it is only likely that one replaces the other.
    is_equal: bool,
}

impl Writer {
    /// The warnings about what stays behind when a command gives a config another key, environment or schema. The view
    /// is from before the command.
    pub(super) async fn new_key_warnings(
        &self,
        ctx: &RequestContext,
        view: &View,
        command: &Command,
    ) -> Result<Vec<ChangeWarning>, Error> {
        let check = ProtectionCheck { ctx, view, now: self.replica.now() };
        let mut warnings = check.of_writes(command).await?;
        let Command::Transact { operations, .. } = command.unlayered() else { return Ok(warnings) };
        if operations.iter().all(|operation| matches!(operation, Operation::Put(_))) {
            return Ok(warnings);
        }

        let copies = readable_copies(check, operations);
        warnings.extend(check.of_copies(&copies).await?);

        refuse_new_buckets(ctx, view, &copies).await?;
        Ok(warnings)
    }

    /// Refuses the renames among operations that will not be one transaction, if they change the buckets of users.
    pub(crate) async fn examine_renames(
        &self,
        ctx: &RequestContext,
        view: &View,
        operations: &[Operation],
    ) -> Result<(), Error> {
        let check = ProtectionCheck { ctx, view, now: self.replica.now() };
        refuse_new_buckets(ctx, view, &readable_copies(check, operations)).await
    }
}

fn readable_copies<'a>(check: ProtectionCheck<'_>, operations: &'a [Operation]) -> Vec<CopiedLayer<'a>> {
    let mut copies = copied_layers(&check.view.state, operations);
    copies.retain(|copy| check.may_read(copy.from) && check.may_read(&copy.write.id));
    copies
}

async fn refuse_new_buckets(
    ctx: &RequestContext,
    view: &View,
    copies: &[CopiedLayer<'_>],
) -> Result<(), Error> {
    for copy in copies.iter().filter(|copy| copy.is_move && ctx.refuses(Hazard::NewBuckets)) {
        yield_now().await;
        if gets_new_buckets(ctx, view, copy).await? {
            let ConfigId { environment, key, .. } = copy.from;
            let kind = if view.state.has_built_in(copy.from, SEGMENT_SCHEMA) { "segment" } else { "flag" };
            let cause = format!(
                "the {kind} {key} splits users by its key in {environment}, so under the key {} some of them \
                     get another variant",
                copy.write.id.key
            );
            return Err(Error::unsafe_change(Hazard::NewBuckets, Some(copy.from), cause));
        }
    }
    Ok(())
}

/// Pairs each layer that the operations check or delete with a new one that has its document. Ciphertext differs under
/// each key, so documents with secrets count as equal if they have the same size.
fn copied_layers<'a>(state: &State, operations: &'a [Operation]) -> Vec<CopiedLayer<'a>> {
    let mut created = BTreeMap::new();
    let mut created_in = BTreeMap::<_, Vec<_>>::new();
    let mut deleted_in = BTreeMap::<_, usize>::new();
    for operation in operations {
        match operation {
            Operation::Put(write) if state.config(&write.id).is_none() => {
                let content = &write.content;
                let digest =
                    (!content.has_secrets()).then(|| write.digest.unwrap_or_else(|| content.digest()));
                created.insert((&write.id.environment, content.as_str().len(), digest), write);
                created_in.entry(&write.id.environment).or_default().push(write);
            }
            Operation::Delete { id, .. } => *deleted_in.entry(&id.environment).or_default() += 1,
            Operation::Put(_) | Operation::Check { .. } => {}
        }
    }

    let sources = operations.iter().filter(|operation| !matches!(operation, Operation::Put(_)));
    let pair = |operation: &'a Operation| {
        let from = operation.id();
        let layer = state.config(from)?;
        let is_move = matches!(operation, Operation::Delete { .. });
        let find = |digest| created.get(&(&from.environment, layer.bytes as usize, digest)).copied();
        if let Some(write) = find(Some(layer.digest)).or_else(|| state.marks(from).and(find(None))) {
            return Some(CopiedLayer { from, write, is_move, is_equal: true });
        }

        // A file that is renamed and edited at once leaves one deleted layer and one new layer.
        let [write] = created_in.get(&from.environment)?[..] else { return None };
        let is_alone = is_move && deleted_in.get(&from.environment) == Some(&1);
        is_alone.then_some(CopiedLayer { from, write, is_move, is_equal: false })
    };
    sources.filter_map(pair).collect()
}

/// Whether a flag or a segment keeps its rules, and they give users other variants under the new key.
async fn gets_new_buckets(ctx: &RequestContext, view: &View, copy: &CopiedLayer<'_>) -> Result<bool, Error> {
    let is_segment = view.state.has_built_in(copy.from, SEGMENT_SCHEMA);
    let has_rules = is_segment || is_flag_layer(&view.state, copy.from);
    let Some(layer) = view.state.config(copy.from).filter(|_| has_rules) else {
        return Ok(false);
    };
    let new = copy.write.content.clone();
    let old = if copy.is_equal {
        Some(new.clone())
    } else {
        view.archive.config_revision(copy.from, layer.version)?.and_then(|stored| stored.content)
    };

    let compare = move || {
        let (old, new) = (parse(old.as_ref()?.as_str())?, parse(new.as_str())?);
        let pointer = if is_segment { "/condition" } else { "/targeting" };
        let rules = new.place(pointer).ok()?;
        Some(uses_flag_key(rules) && rules.equals(old.place(pointer).ok()?))
    };
    Ok(ctx.work(copy.write.content.as_str().len(), compare).await?.unwrap_or(false))
}
