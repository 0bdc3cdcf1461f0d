//! Keeps the copies of segments in flags current. Every change to documents or bases passes here.
//!
//! A layer of a flag has a copy of each segment as its own environment sees it, and no environment inherits a copy that
//! differs from its own segment. A new change is completed so that this holds. A change request gets the present copies
//! when it is rebased. One without edits is refused instead. A [stamp](domain::SegmentStamp) detects concurrent changes.

mod copies;
mod reader;
mod rewrite;

pub(crate) use reader::segment_users;

use super::layers::CheckedChange;
use super::schema::DocumentChecks;
use crate::error::Error;
use crate::ports::View;
use crate::request::{ChangeRoute, RequestContext};
use domain::{
    Command, ConfigId, FLAG_SCHEMA, Operation, Permission, Resource, Revision, SEGMENT_SCHEMA, State,
};

/// Whether the command may change a segment, or a flag that uses one. Reads no stored document.
pub(crate) fn concerns_segments(state: &State, command: &Command) -> bool {
    let has_segments = command.properties().project.is_some_and(|project| state.has_segments(project));
    let writes_segment_or_copy = writes(command).into_iter().any(|write| {
        let binding = state.binding_with(&write.id, &write.binding);
        let content = &write.content;
        state.binds_built_in(&write.id, binding, SEGMENT_SCHEMA)
            || (state.binds_built_in(&write.id, binding, FLAG_SCHEMA)
                && (has_segments || content.has_secrets() || flag_rules::may_copy_segment(content.as_str())))
    });
    if writes_segment_or_copy {
        return true;
    }

    let is_flag_or_segment =
        |id: &ConfigId| state.has_built_in(id, FLAG_SCHEMA) || state.has_built_in(id, SEGMENT_SCHEMA);
    has_segments
        && (matches!(command, Command::DefineEnvironment(_))
            || state.layers_near(command.layers()).iter().any(is_flag_or_segment))
}

fn writes(command: &Command) -> Vec<&domain::ConfigWrite> {
    if let Command::PutConfig { write, .. } = command {
        return vec![write];
    }
    let operations = command.properties().operations.iter();
    operations
        .filter_map(|operation| if let Operation::Put(write) = operation { Some(write) } else { None })
        .collect()
}

/// One change, with the views around it.
struct SegmentCheck<'a> {
    checks: &'a DocumentChecks,
    ctx: &'a RequestContext,
    before: &'a View,
    /// The view after the command as it was given.
    after: &'a View,
    command: &'a Command,
}

impl DocumentChecks {
    /// As [`Self::check_layers`], for a command that [concerns segments](concerns_segments). The flags that it must
    /// rewrite follow its own operations, so a single write may become a transaction.
    pub(super) async fn check_segments(
        &self,
        ctx: &RequestContext,
        view: &View,
        command: Command,
        since: Option<Revision>,
    ) -> Result<CheckedChange, Error> {
        let mut checked = self.check_effects(ctx, view, command.clone(), since).await?;
        // The review of a scheduled request does not see all steps on which its copies may depend.
        if matches!(&ctx.route, ChangeRoute::Review(id)
            if view.state.change(id).is_some_and(|request| request.window.not_before.is_some()))
        {
            return Ok(checked);
        }

        let after = checked.after.clone().unwrap_or_else(|| view.clone());
        let check = SegmentCheck { checks: self, ctx, before: view, after: &after, command: &command };
        let segments = check.changed_segments();
        let outdated = check.outdated_flags(&segments).await?;
        if !outdated.is_empty() {
            checked = check.rewrite(outdated).await?;
        }

        // A scheduled or queued request is judged on a future state, and is checked again when it is applied.
        if ctx.route.after_others().is_none()
            && let Some(first) = command.layers().first()
            && let Command::Layered { segments: stamp, .. } = &mut checked.command
        {
            *stamp = Some(Box::new(view.state.segment_stamp(&first.environment_id(), !segments.is_empty())));
        }
        Ok(checked)
    }
}

impl SegmentCheck<'_> {
    fn may(&self, permission: Permission, id: &ConfigId) -> bool {
        self.ctx.require(self.before, permission, Resource::Config(id), self.checks.replica.now()).is_ok()
    }

    /// Whether a review or a guard has allowed the change, so that the caller's rights do not count.
    fn is_granted(&self) -> bool {
        self.ctx.route.authority() == domain::Authority::Granted
    }

    /// Names a flag in a refusal. The refusal of a change request is stored, and others read it.
    fn flag_name(&self, id: &ConfigId) -> String {
        let is_readable = self.ctx.actor != domain::Actor::System && self.may(Permission::DocumentRead, id);
        if is_readable || self.command.layers().contains(&id) {
            format!("flag {} in {}", id.key, id.environment)
        } else {
            "another flag".to_owned()
        }
    }
}
