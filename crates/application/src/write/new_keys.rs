//! Warns of what does not follow a document to a new key: its readers, its protection, and the buckets of a flag.
//!
//! Copies and moves are recognised in the command. So the approver of a request gets the same warnings as its author,
//! and a renamed file gets them too.

use super::protection::ProtectionCheck;
use super::writer::Writer;
use crate::commit::{ChangeWarning, WarningCode};
use crate::error::Error;
use crate::layers::is_flag_layer;
use crate::ports::View;
use crate::request::{RequestContext, yield_now};
use domain::{Command, ConfigId, ConfigWrite, Content, EnvironmentId, Operation, State};
use exact_json::parse;
use flag_rules::uses_flag_key;
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of instances that a warning names. It counts the others.
const INSTANCES_NAMED_MAX: usize = 5;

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
        let mut warnings = check.of_writes(command).await;
        let Command::Transact { operations, .. } = command.unlayered() else { return Ok(warnings) };
        if operations.iter().all(|operation| matches!(operation, Operation::Put(_))) {
            return Ok(warnings);
        }

        let mut copies = copied_layers(&view.state, operations);
        copies.retain(|copy| check.may_read(copy.from) && check.may_read(&copy.write.id));
        warnings.extend(check.of_copies(&copies).await);

        copies.retain(|copy| copy.is_equal);
        let mut left = BTreeMap::<EnvironmentId, BTreeSet<ConfigId>>::new();
        for CopiedLayer { from, write, is_move, .. } in copies {
            yield_now().await;
            if buckets_depend_on_key(ctx, &view.state, from, &write.content).await? {
                let message = format!(
                    "in {}, the percentages of {} select other users than those of {}, because they depend on the key",
                    from.environment, write.id.key, from.key
                );
                warnings.push(ChangeWarning::new(WarningCode::BucketsChanged, message).about(&write.id));
            }
            for environment in view.state.subtree(&from.environment_id()) {
                let id = environment.config(&from.key);
                if is_move
                    && check.may_read(&id)
                    && view.state.stack(&id).layers.iter().any(|layer| layer.id == *from)
                {
                    left.entry(environment).or_default().insert(id);
                }
            }
        }

        for (environment, configs) in &left {
            warnings.extend(self.readers_left(view, environment, configs).await);
        }
        Ok(warnings)
    }

    /// Names the running instances that select the old keys.
    async fn readers_left(
        &self,
        view: &View,
        environment: &EnvironmentId,
        configs: &BTreeSet<ConfigId>,
    ) -> Vec<ChangeWarning> {
        let instances = self.cohorts.fleet.histories(&view.state, environment);
        let mut warnings = Vec::new();
        for id in configs {
            yield_now().await;
            let names: BTreeSet<_> = instances
                .iter()
                .filter(|instance| instance.is_present() && instance.report().reads.covers(&id.key))
                .map(|instance| instance.report().identity.name.as_str())
                .collect();
            if names.is_empty() {
                continue;
            }

            let listed = names.iter().take(INSTANCES_NAMED_MAX).copied().collect::<Vec<_>>().join(", ");
            let others = match names.len().saturating_sub(INSTANCES_NAMED_MAX) {
                0 => String::new(),
                count => format!(" and {count} more"),
            };
            let message = format!(
                "in {}, instances still select the old key {}: {listed}{others}",
                id.environment, id.key
            );
            warnings.push(ChangeWarning::new(WarningCode::ReadersLeft, message).about(id));
        }
        warnings
    }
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

/// Whether the layer belongs to a flag, and this content of it gives users other variants under another key.
pub(crate) async fn buckets_depend_on_key(
    ctx: &RequestContext,
    state: &State,
    layer: &ConfigId,
    content: &Content,
) -> Result<bool, Error> {
    if !is_flag_layer(state, layer) {
        return Ok(false);
    }
    let content = content.clone();
    ctx.work(content.as_str().len(), move || {
        parse(content.as_str()).is_some_and(|flag| flag.place("/targeting").is_ok_and(uses_flag_key))
    })
    .await
}
