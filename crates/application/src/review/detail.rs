//! Everything that a reviewer needs about one change request.

use super::ChangeRequests;
use super::apply::is_about_change;
use super::retry::require_retryable;
use super::undo::{pending_end, require_undoable};
use super::unsealing::label_effects;
use crate::commit::{CommitMode, Effect, add_differences};
use crate::edits::{overtaking_change, stored_command};
use crate::error::Error;
use crate::ports::{Freshness, View};
use crate::request::{AtRevision, ChangeRoute, RequestContext};
use crate::write::ChangeSummary;
use domain::{
    Actor, ChangeRequest, ChangeRequestId, ChangeSubject, ChangeTarget, Command, ConfigId, Content,
    EffectAction, LayerMode, Operation, Permission, Resource, ResourceKind, SchemaCreation, SchemaUpdate,
    SchemaVersion, State, Timestamp, Version,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Once the earlier documents of a request reach this size, in bytes, further effects have none.
const EARLIER_BYTES_MAX: usize = 16 * 1024 * 1024;

#[derive(Debug)]
pub struct ChangeDetail {
    pub summary: ChangeSummary,
    /// The changes to documents and schemas.
    pub effects: Vec<Effect>,
    /// The stored command.
    pub command: Command,
    /// The present state; `None` if the request has ended, or if the caller may not read all targets.
    pub before: Option<Arc<State>>,
    /// Whether the command passes its checks now; `None` if they did not run.
    pub validation: Option<Result<(), Error>>,
    /// What made the request stale, if the caller may read that.
    pub stale_cause: Option<ChangeSubject>,
    pub offers: Vec<ChangeOffer>,
    /// The time for which all this holds.
    pub now: Timestamp,
}

/// Something that the caller may do with a request now.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ChangeOffer {
    Approve,
    Apply,
    Comment,
    Reject,
    Withdraw,
    Pause,
    Resume,
    Advance,
    Abort,
    Undo,
    Retry,
    Confirm,
}

impl ChangeRequests {
    /// A request with its diffs. While it can be applied, they come from a dry run, and so cover the effective
    /// documents of every environment that it reaches.
    pub async fn detail(
        &self,
        ctx: &RequestContext,
        id: &ChangeRequestId,
        freshness: Freshness,
    ) -> Result<AtRevision<ChangeDetail>, Error> {
        let view = self.replica.view(freshness).await?;
        let now = self.replica.now();
        ctx.check_credential(&view, now)?;
        let request = view.state.visible_change(ctx.principal(), id, now).map_err(Error::Rejected)?;

        let mut summary = self.with_progress(ctx, &view, request).await?;
        let mut command = stored_command(&view, id)?;
        // A write records which requests it overtakes, but it may not have known of this one.
        if request.has_edits()
            && request.ends().is_none()
            && request.rollout.is_none()
            && summary.ending.is_none()
            && !summary.is_stale
            && let Some(by) = Box::pin(overtaking_change(ctx, &view, request, &command)).await?
        {
            let is_readable =
                ctx.require(&view, Permission::DocumentRead, Resource::Config(&by.layer), now).is_ok();
            summary = ChangeSummary {
                is_stale: true,
                is_ready: false,
                overtaken_by: is_readable.then_some(by),
                ..summary
            };
        }
        let is_hidden = self.hide_plaintext(ctx, &view, &mut command)?;

        // The dry run would quote the documents of the earlier steps.
        let is_unreadable = |number| {
            view.state
                .visible_change(ctx.principal(), &ChangeRequestId { number, ..id.clone() }, now)
                .is_err()
        };
        let is_live = summary.ending.is_none() && !summary.is_stale && !request.awaited().any(is_unreadable);
        let mut effects = None;
        let mut validation = None;
        // A dry run needs a leader, which a stale read does not wait for.
        if is_live && !is_hidden && view.stale_for_ms.is_none() && !view.state.header().read_only {
            let review =
                RequestContext { dry_run: true, route: ChangeRoute::Review(id.clone()), ..ctx.clone() };
            validation = Some(match self.check_and_commit(&review, id).await {
                Ok(tried) => {
                    summary.warnings = tried.warnings;
                    summary.impact.readers = tried.impact.and_then(|impact| impact.readers);
                    if let CommitMode::DryRun(previewed) = tried.mode {
                        effects = Some(previewed);
                    }
                    Ok(())
                }
                Err(error) if is_about_change(&error) => Err(error),
                Err(error) => return Err(error),
            });
        }

        // Without a successful dry run, the diffs compare the stored command with the versions at its submission.
        let is_tried = effects.is_some();
        let mut effects = effects.map_or_else(|| written(ctx, &view, request, &command, now), Ok)?;
        if !is_tried {
            self.cover_effects(ctx, &view, request, &mut effects).await?;
            add_differences(ctx, &mut effects).await?;
        }
        label_effects(ctx, &mut effects, &mut command).await?;
        effects.retain(|effect| {
            matches!(effect.kind, ResourceKind::Config | ResourceKind::Schema) || effect.unreadable > 0
        });

        let reads = |target: &ChangeTarget| may_read(ctx, &view, target, now);
        let before =
            (summary.ending.is_none() && request.targets.iter().all(reads)).then(|| view.state.clone());
        let is_readable = |cause: &ChangeSubject| {
            ctx.require(&view, cause.read_permission(), cause.resource(), now).is_ok()
        };
        let stale_cause = view.state.stale_cause(request).filter(is_readable);

        let offers = offers(ctx, &view, &summary, now);
        Ok(AtRevision::new(
            ChangeDetail { summary, effects, command, before, validation, stale_cause, offers, now },
            &view,
        ))
    }
}

fn may_read(ctx: &RequestContext, view: &View, target: &ChangeTarget, now: Timestamp) -> bool {
    ctx.require(view, target.subject.read_permission(), target.subject.resource(), now).is_ok()
}

fn offers(ctx: &RequestContext, view: &View, summary: &ChangeSummary, now: Timestamp) -> Vec<ChangeOffer> {
    let state = &view.state;
    let who = ctx.principal();
    let request = &summary.request;
    let is_open = summary.ending.is_none();
    let adds_something = |new: domain::Approval| {
        request
            .approvals
            .iter()
            .all(|old| Actor::User(old.user.clone()) != ctx.actor || old.environments != new.environments)
    };
    let is_author = request.author == ctx.actor;
    let may_stop = state.may_stop(who, request, now).is_ok();
    let steers = request.is_rolling() && may_stop;
    let returns_slowly = summary.progress.as_ref().is_some_and(|progress| !progress.still_running.is_empty())
        && request.rollout.as_ref().is_some_and(|rollout| !rollout.returns_at_once)
        && (summary.ending == Some(domain::Ending::Aborted) || request.is_undone());
    let may_undo = if request.is_guarded() { may_stop } else { state.may_apply(who, request, now).is_ok() };
    let is_end = request.ends().is_some();
    let is_paused = request.rollout.as_ref().is_some_and(|rollout| rollout.is_paused);

    let all = [
        (
            ChangeOffer::Approve,
            is_open
                && !is_end
                && !summary.is_stale
                && state.approval_by(who, request, now).is_ok_and(adds_something),
        ),
        (ChangeOffer::Apply, summary.is_ready && state.may_apply(who, request, now).is_ok()),
        (ChangeOffer::Comment, state.may_comment(who, request, now).is_ok()),
        (
            ChangeOffer::Reject,
            is_open && !steers && !is_author && !is_end && state.may_reject(who, request, now).is_ok(),
        ),
        (ChangeOffer::Withdraw, is_open && !steers && is_author),
        (ChangeOffer::Pause, steers && !is_paused),
        (ChangeOffer::Resume, steers && is_paused && state.may_resume(who, request, now).is_ok()),
        (
            ChangeOffer::Advance,
            steers && request.is_releasable(now) && state.may_advance(who, request, now).is_ok(),
        ),
        (ChangeOffer::Abort, (steers && !is_end) || (may_stop && returns_slowly)),
        (
            ChangeOffer::Undo,
            may_undo
                && (pending_end(state, request).is_some()
                    || (!is_end && require_undoable(view, request).is_ok())),
        ),
        (
            ChangeOffer::Retry,
            !request.needs_confirmation() && require_retryable(ctx, view, request, now).is_ok(),
        ),
        (ChangeOffer::Confirm, state.may_confirm(who, request, now).is_ok()),
    ];
    all.into_iter().filter_map(|(offer, is_possible)| is_possible.then_some(offer)).collect()
}

/// The layers and schemas that the command writes, each against its version at the submission, if that is retained.
fn written(
    ctx: &RequestContext,
    view: &View,
    request: &ChangeRequest,
    command: &Command,
    now: Timestamp,
) -> Result<Vec<Effect>, Error> {
    let mut effects = Vec::new();
    let mut bytes = 0;
    let planned = planned_documents(ctx, view, request, now)?;

    for (number, target) in request.targets.iter().enumerate().filter(|(_, target)| !target.is_check()) {
        let is_readable = planned.is_some() && may_read(ctx, view, target, now);
        let is_too_large = is_readable && bytes >= EARLIER_BYTES_MAX;
        let is_shown = is_readable && !is_too_large;

        // `before` is `None` if the earlier version is not shown, and `Some(None)` if that version has no document.
        let (kind, name, before) = match &target.subject {
            ChangeSubject::Config(id) => {
                // The version that an earlier step did not make may be that of another change.
                let earlier = match planned.as_ref().and_then(|planned| planned.get(id)) {
                    _ if !is_shown => None,
                    Some(document) => Some(document.clone()),
                    None => view
                        .archive
                        .config_revision(id, Version(target.version))?
                        .map(|stored| stored.content),
                };
                (ResourceKind::Config, id.to_string(), earlier)
            }
            ChangeSubject::Schema(id) => {
                let earlier = if is_shown {
                    view.archive.schema_revision(id, SchemaVersion(target.version))?
                } else {
                    None
                };
                (ResourceKind::Schema, id.to_string(), earlier.map(|stored| Some(stored.schema)))
            }
            ChangeSubject::Environment(_) | ChangeSubject::Policy(_) | ChangeSubject::Project(_) => continue,
        };

        let from_version =
            (before.is_some() || (is_shown && target.version == 0)).then_some(Version(target.version));
        let before = before.flatten();
        let after = proposed(command, number).cloned();
        bytes += before.as_ref().map_or(0, |before| before.as_str().len());

        let action = match (&after, target.version) {
            (None, _) => EffectAction::Delete,
            (Some(_), 0) => EffectAction::Create,
            (Some(_), _) => EffectAction::Update,
        };
        let to_version = from_version.map(Version::next);
        effects.push(Effect {
            from_version,
            to_version,
            before,
            after,
            is_too_large,
            ..Effect::plain(action, kind, name)
        });
    }
    Ok(effects)
}

/// What the requests on which a request was built would have made of its layers. `None` if a step is no longer retained, if the
/// caller may not read it, or if the steps are too large.
fn planned_documents(
    ctx: &RequestContext,
    view: &View,
    request: &ChangeRequest,
    now: Timestamp,
) -> Result<Option<BTreeMap<ConfigId, Option<Content>>>, Error> {
    let mut unknown: BTreeSet<_> = request.layers().collect();
    let mut planned = BTreeMap::new();
    let mut bytes = 0;

    // The newest step comes first, because the last write of a layer is the one that the request builds on.
    let is_rebased = request.edit.as_ref().is_some_and(|edit| edit.rebase.is_some());
    let steps: Vec<_> = request.predecessors().filter(|step| step.applied.is_none() && !is_rebased).collect();
    for earlier in steps.into_iter().rev() {
        let id = ChangeRequestId { number: earlier.number, ..request.id.clone() };
        let Ok(step) = view.state.visible_change(ctx.principal(), &id, now) else { return Ok(None) };
        if !step.changed_layers().any(|layer| unknown.contains(layer)) {
            continue;
        }
        if bytes >= EARLIER_BYTES_MAX as u64 {
            return Ok(None);
        }
        bytes += step.body_bytes;

        let Some(body) = view.archive.change_body(&id.body())? else { return Ok(None) };
        for (number, target) in step.targets.iter().enumerate().filter(|(_, target)| target.is_guarded) {
            if let Some(layer) = target.layer()
                && unknown.remove(layer)
            {
                planned.insert(layer.clone(), proposed(&body.command, number).cloned());
            }
        }
    }
    Ok(Some(planned))
}

/// The content that the command gives to its target with this index; `None` if it deletes or hides the target.
fn proposed(command: &Command, number: usize) -> Option<&Content> {
    let write = match command {
        Command::CreateSchema(SchemaCreation { schema, .. })
        | Command::UpdateSchema(SchemaUpdate { schema, .. }) => {
            return Some(schema);
        }
        Command::PutConfig { write, .. } => write,
        other => match other.properties().operations.get(number)? {
            Operation::Put(write) => write,
            Operation::Check { .. } | Operation::Delete { .. } => return None,
        },
    };
    (write.mode != LayerMode::Hide).then_some(&write.content)
}
