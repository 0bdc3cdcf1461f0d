//! The warning that a write repeats content whose rollout Guardian has aborted or undone. It is for the writes that
//! `stopped` lets pass, such as a retry.

use super::writer::Writer;
use crate::commit::{ChangeWarning, WarningCode};
use crate::error::Error;
use crate::ports::{Freshness, View};
use crate::request::{ChangeRoute, RequestContext};
use domain::{ChangeRequest, Command, ConfigId, ConfigWrite, LayerContent, Operation, Permission, Resource};
use std::collections::BTreeMap;

/// Maximum number of stopped requests whose commands one write reads.
pub(super) const COMPARED_MAX: usize = 5;

/// `None` stands for a deletion.
type WrittenLayers = BTreeMap<ConfigId, Option<LayerContent>>;

impl Writer {
    /// Names the newest stopped request that wrote the same content, if the caller may read it.
    pub(super) async fn repetition_warning(
        &self,
        ctx: &RequestContext,
        command: &Command,
    ) -> Result<Option<ChangeWarning>, Error> {
        let is_unread = matches!(ctx.route, ChangeRoute::Finish(..) | ChangeRoute::Undo(_));
        let Some(project) = command.properties().project.filter(|_| command.writes_documents() && !is_unread)
        else {
            return Ok(None);
        };
        let view = self.replica.view(Freshness::STALE).await?;
        let now = self.replica.now();
        let stopped: Vec<_> = view.state.harmful_changes(project).collect();
        if stopped.is_empty() {
            return Ok(None);
        }

        // The warning must not confirm the guess of a secret value.
        let mut written = written_layers(command, |write| {
            !write.content.has_secrets()
                || ctx.require(&view, Permission::SecretRead, Resource::Config(&write.id), now).is_ok()
        });
        written.retain(|id, content| view.state.layer_content(id) != *content);

        let related: Vec<ChangeRequest> = stopped
            .into_iter()
            .filter(|request| request.changed_layers().any(|id| written.contains_key(id)))
            .filter(|request| view.state.may_read_change(ctx.principal(), request, now))
            .take(COMPARED_MAX)
            .cloned()
            .collect();
        let bytes: u64 = related.iter().map(|request| request.body_bytes).sum();
        let view = view.clone();
        let compare = move || first_repetition(&view, &related, &written);
        Box::pin(ctx.work(usize::try_from(bytes).unwrap_or(usize::MAX), compare)).await?
    }
}

fn first_repetition(
    view: &View,
    stopped: &[ChangeRequest],
    written: &WrittenLayers,
) -> Result<Option<ChangeWarning>, Error> {
    for request in stopped {
        let Some(body) = view.archive.change_body(&request.id.body())? else { continue };
        let earlier = written_layers(&body.command, |write| written.contains_key(&write.id));
        let is_repeated =
            |id: &&ConfigId| written.get(*id).is_some_and(|content| earlier.get(*id) == Some(content));

        if let Some(id @ ConfigId { key, environment, .. }) = request.changed_layers().find(is_repeated) {
            let code = request.stop_code().map_or_default(|code| format!(" ({})", code.name()));
            let number = request.id.number;
            let message = format!(
                "Guardian stopped the same change of {key} in {environment} before: see change request {number}{code}"
            );
            return Ok(Some(ChangeWarning::new(WarningCode::HarmRepeated, message).about(id)));
        }
    }
    Ok(None)
}

/// The deletions of the command, and the selected writes.
fn written_layers(command: &Command, selects: impl Fn(&ConfigWrite) -> bool) -> WrittenLayers {
    let put = |write: &ConfigWrite| {
        selects(write).then(|| {
            let digest = write.digest.unwrap_or_else(|| write.content.digest());
            (write.id.clone(), Some(LayerContent { digest, mode: write.mode }))
        })
    };
    let of_operation = |operation: &Operation| match operation {
        Operation::Put(write) => put(write),
        Operation::Delete { id, .. } => Some((id.clone(), None)),
        Operation::Check { .. } => None,
    };
    match command.unlayered() {
        Command::PutConfig { write, .. } => put(write).into_iter().collect(),
        Command::DeleteConfig(deletion) => [(deletion.id.clone(), None)].into(),
        other => other.properties().operations.iter().filter_map(of_operation).collect(),
    }
}
