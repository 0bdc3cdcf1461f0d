//! Whether a change does nothing but kill flags. The effective documents decide, not the layers that it writes.

use super::ExaminedChange;
use crate::error::Error;
use crate::layers::{Merger, present};
use crate::ports::View;
use crate::request::yield_now;
use domain::{Command, ConfigId, ConfigWrite, Content, FLAG_SCHEMA, Operation};
use std::sync::Arc;

/// Whether all that the command does is to write layers that may have the kill switch, with their seals as they are.
pub(super) fn writes_only_switches(command: &Command) -> bool {
    let may_kill = |write: &ConfigWrite| {
        write.sealing.unsealed.is_empty()
            && write.sealing.marked.is_empty()
            && write.content.as_str().contains("\"killed")
            && write.edit.as_ref().is_none_or(|edit| !edit.keeps_kill)
    };
    match command.unlayered() {
        Command::PutConfig { write, .. } => may_kill(write),
        Command::Transact { operations, .. } => operations.iter().all(|operation| match operation {
            Operation::Put(write) => may_kill(write),
            Operation::Check { .. } => true,
            Operation::Delete { .. } => false,
        }),
        _ => false,
    }
}

impl ExaminedChange<'_> {
    /// Whether each written layer is a part of a killed flag, and every document that changes is killed and otherwise
    /// the same.
    pub(super) async fn is_kill(&self) -> Result<bool, Error> {
        for layer in self.layers {
            if !self.keeps_bindings(layer) || !self.only_kills(layer).await? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// An environment can inherit the binding without the document, so all that are above the layer count.
    fn keeps_bindings(&self, layer: &ConfigId) -> bool {
        self.before.state.subtree(&layer.environment_id()).iter().all(|environment| {
            let id = environment.config(&layer.key);
            self.before.state.stack(&id).binding() == self.after.state.stack(&id).binding()
        })
    }

    async fn only_kills(&self, layer: &ConfigId) -> Result<bool, Error> {
        let mut has_killed_flag = false;
        for id in self.configs_of(layer) {
            // Nobody reads the document of an abstract environment, and it need not be a whole flag.
            if self.before.state.is_abstract(&id.environment_id()) {
                continue;
            }

            yield_now().await;
            let before = self.document(self.before, &id).await?;
            let after = self.document(self.after, &id).await?;
            let is_changed = before != after;
            let is_killed = match before.zip(after) {
                Some((before, after)) if self.after.state.has_built_in(&id, FLAG_SCHEMA) => {
                    let bytes = before.as_str().len() + after.as_str().len();
                    self.ctx.work(bytes, move || is_plain_kill(&before, &after)).await?
                }
                _ => false,
            };

            if is_changed && !is_killed {
                return Ok(false);
            }
            has_killed_flag |= is_killed;
        }
        Ok(has_killed_flag)
    }

    /// The effective document. Its secrets stay ciphertext, so a new secret value is a difference.
    async fn document(&self, view: &View, id: &ConfigId) -> Result<Option<Content>, Error> {
        // The new versions are not committed, so their merges must stay out of the cache of the node.
        let cache = Arc::default();
        let resolved = present(view, id, Merger { cache: &cache, ctx: self.ctx }).await?;
        Ok(resolved.and_then(|resolved| resolved.config.content))
    }
}

fn is_plain_kill(before: &Content, after: &Content) -> bool {
    let documents = exact_json::parse(before.as_str()).zip(exact_json::parse(after.as_str()));
    documents.is_some_and(|(before, after)| flag_rules::is_plain_kill(&before, &after))
}
