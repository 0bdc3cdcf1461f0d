//! Keeps the kill of a flag through a write whose author has not read the flag: a whole document without a version, an
//! import or a promotion. Such a write cannot mean to end a kill.

use super::newer_secrets::tree;
use super::writer::Writer;
use crate::commit::{ChangeWarning, WarningCode};
use crate::edits::{KillHandling, LayerDocument, with_present_kill};
use crate::error::Error;
use crate::layers::{is_flag_layer, present, read_error};
use crate::ports::{Freshness, View};
use crate::request::RequestContext;
use domain::{
    ChangeKind, Command, ConfigId, ConfigWrite, LayerMode, Operation, Permission, Precondition, Resource,
};

impl Writer {
    /// Names the flags whose kills the writes of a command have kept.
    pub(super) fn kept_kill_warnings(command: &Command) -> Vec<ChangeWarning> {
        let has_kept = |write: &&ConfigWrite| {
            write.edit.as_ref().is_some_and(|edit| edit.keeps_kill)
                && tree(&write.content).is_some_and(|layer| flag_rules::has_kill_switch(&layer))
        };
        let single =
            if let Command::PutConfig { write, .. } = command.unlayered() { Some(write) } else { None };
        let others = command.properties().operations.iter().filter_map(|operation| match operation {
            Operation::Put(write) => Some(write),
            Operation::Check { .. } | Operation::Delete { .. } => None,
        });
        single.into_iter().chain(others).filter(has_kept).map(|write| kept_kill_warning(&write.id)).collect()
    }

    /// Puts the kill of the view around the rule of a sealed write, unless its author has read the flag. `given` is the
    /// precondition of the caller.
    pub(crate) async fn keep_kill(
        &self,
        ctx: &RequestContext,
        view: &View,
        write: &mut ConfigWrite,
        given: Precondition,
    ) -> Result<KillHandling, Error> {
        let is_blind =
            write.kind == ChangeKind::Update && matches!(given, Precondition::Any | Precondition::Present);
        let is_unread = is_blind || matches!(write.kind, ChangeKind::Import | ChangeKind::Promote { .. });
        if !is_unread || write.mode == LayerMode::Hide || !is_flag_layer(&view.state, &write.id) {
            return Ok(KillHandling::AsWritten);
        }
        Box::pin(self.keep_kill_of_flag(ctx, view, write, is_blind)).await
    }

    async fn keep_kill_of_flag(
        &self,
        ctx: &RequestContext,
        view: &View,
        write: &mut ConfigWrite,
        is_blind: bool,
    ) -> Result<KillHandling, Error> {
        // Without a precondition, nothing else would notice a kill of which this node does not know yet.
        if is_blind && !self.is_planning {
            let fresh = self.replica.view(Freshness::LINEARIZABLE).await?.state;
            if fresh.layer_changed(&write.id) > Some(view.state.revision()) {
                return Ok(KillHandling::Outdated);
            }
        }

        let own = LayerDocument::present(view, &write.id)?.content;
        let resolved = present(view, &write.id, self.replica.merger(ctx)).await;
        let effective =
            resolved.map_err(|fault| read_error(view, fault))?.and_then(|resolved| resolved.config.content);
        let (new, mode) = (write.content.clone(), write.mode);
        let bytes = new.as_str().len() + 2 * own.as_str().len();
        let kept = move || {
            if tree(&new).is_some_and(|layer| flag_rules::has_kill_switch(&layer)) {
                return Ok((KillHandling::AsWritten, new));
            }
            let killed = with_present_kill(&new, mode, Some(&own), effective.as_ref())?;
            Ok::<_, Error>((KillHandling::Kept, killed.unwrap_or(new)))
        };
        let (handling, content) = ctx.work(bytes, kept).await??;
        // The response would show the kill, which may have the rule of a base.
        let resource = Resource::Config(&write.id);
        if content != write.content
            && ctx.require(view, Permission::DocumentRead, resource, self.replica.now()).is_err()
        {
            let message = "the flag is killed, and only a caller who may read it can change it".to_owned();
            return Err(Error::Invalid { field: "content", message });
        }
        write.content = content;
        Ok(handling)
    }
}

pub(super) fn kept_kill_warning(id: &ConfigId) -> ChangeWarning {
    let message = format!("{}/{} stays killed, until `guardian flag on`", id.environment, id.key);
    ChangeWarning::new(WarningCode::Kept, message).about(id)
}
