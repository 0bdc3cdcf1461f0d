//! Puts the flags with their new copies into a command, and checks the result.

use super::SegmentCheck;
use crate::checks::CheckedChange;
use crate::error::{Error, SegmentRefusal};
use crate::ports::Violation;
use crate::request::ChangeRoute;
use domain::{
    BindingChange, ChangeKind, ChangeRequestId, Command, ConfigId, ConfigWrite, Content, DeletionRequest,
    Operation, Permission, Precondition, SealTerms,
};
use std::collections::BTreeMap;

impl SegmentCheck<'_> {
    pub(super) async fn rewrite(
        &self,
        mut flags: BTreeMap<ConfigId, Content>,
    ) -> Result<CheckedChange, Error> {
        if let Some(first) = flags.keys().next() {
            self.require_editable(first)?;
        }

        let mut command = self.command.clone();
        for write in command.writes_mut() {
            let Some(content) = flags.remove(&write.id) else { continue };
            if let Some(deferred) = &mut write.sealing.deferred {
                deferred.digest = content.digest();
            }
            write.content = content;
            write.digest = None;
            self.validate(write).await?;
        }

        let mut others = Vec::new();
        for (id, content) in flags {
            let mut write = self.write_of(id, content)?;
            self.validate(&mut write).await?;
            others.push(Operation::Put(write));
        }

        let command = extended(command, others);
        let layers: Vec<ConfigId> = command.layers().into_iter().cloned().collect();
        match self.checks.check_effects(self.ctx, self.before, command, None).await {
            // The caller does not know the added operations by their numbers.
            Err(Error::StepsInvalid(failures)) if !failures.is_empty() => {
                Err(self.invalid(&layers[failures[0].step], &failures[0].violations))
            }
            checked => checked,
        }
    }

    /// Refuses a command that cannot take the new document of this flag.
    fn require_editable(&self, flag: &ConfigId) -> Result<(), SegmentRefusal> {
        let name = self.flag_name(flag);
        if !self.command.writes_documents() {
            return Err(SegmentRefusal::InUse(format!(
                "{name} uses a segment that differs in the new base; give the environment its own segment first"
            )));
        }

        let is_stored = match &self.ctx.route {
            ChangeRoute::Apply(_) | ChangeRoute::Finish(..) => true,
            ChangeRoute::Review(id) => {
                !self.before.state.change(id).is_some_and(domain::ChangeRequest::has_edits)
            }
            // A retry that keeps the approvals of its request must also keep its content.
            ChangeRoute::Propose(terms) => terms.retries.is_some_and(|number| {
                let old =
                    self.before.state.change(&ChangeRequestId { project: flag.project.clone(), number });
                old.is_some_and(|old| !old.has_edits() && old.lends_approvals(self.checks.replica.now()))
            }),
            ChangeRoute::Direct
            | ChangeRoute::Emergency(_)
            | ChangeRoute::Rebase(_)
            | ChangeRoute::Undo(_) => false,
        };
        if is_stored {
            return Err(SegmentRefusal::Outdated(format!(
                "{name} would have an outdated copy of a segment, because one of them has changed since the request \
                 was made; propose the change again"
            )));
        }
        Ok(())
    }

    /// The write of a flag that the command does not name. Its secrets stay sealed as they are.
    fn write_of(&self, id: ConfigId, content: Content) -> Result<ConfigWrite, Error> {
        if !self.is_granted() && !self.may(Permission::DocumentWrite, &id) {
            let name = self.flag_name(&id);
            let message =
                format!("{name} uses the segment, so the change needs the right to write that flag");
            return Err(SegmentRefusal::Forbidden(message).into());
        }
        if self.command.layers().contains(&&id) {
            let name = self.flag_name(&id);
            let message = format!("{name} changes with its segment, so the transaction cannot only check it");
            return Err(SegmentRefusal::InUse(message).into());
        }

        let layer = self.before.state.config(&id).ok_or_else(|| Error::no_config(&id))?;
        // Staleness protects a scheduled request, whose earlier steps have no versions yet.
        let is_scheduled = self.ctx.route.after_others().is_some();
        let mut write = ConfigWrite {
            content,
            binding: BindingChange::Keep,
            checked: None,
            expected: if is_scheduled { Precondition::Any } else { Precondition::Version(layer.version) },
            kind: ChangeKind::Update,
            keep_same: false,
            mode: layer.mode,
            digest: None,
            sealing: SealTerms::default(),
            edit: None,
            id,
        };
        write.sealing.stamp = self.before.state.seal_stamp(&write);
        Ok(write)
    }

    /// Checks a rewritten flag against its schema. In a layered environment, the effective documents are checked
    /// instead.
    async fn validate(&self, write: &mut ConfigWrite) -> Result<(), Error> {
        if !self.before.state.is_layered(&write.id.environment_id()) {
            write.checked = match self.checks.check_document(self.ctx, self.before, write).await {
                Err(Error::ValidationFailed { violations, .. }) => {
                    return Err(self.invalid(&write.id, &violations));
                }
                checked => checked?,
            };
        }
        Ok(())
    }

    fn invalid(&self, flag: &ConfigId, violations: &[Violation]) -> Error {
        let cause = violations.first().filter(|_| self.may(Permission::DocumentRead, flag));
        let cause = cause.map_or_default(|first| format!(": {}", first.message));
        SegmentRefusal::Unusable(format!(
            "{} would be invalid with its segments{cause}",
            self.flag_name(flag)
        ))
        .into()
    }
}

/// A command that writes documents, followed by more operations.
fn extended(command: Command, others: Vec<Operation>) -> Command {
    if others.is_empty() {
        return command;
    }
    let (mut operations, message) = match command {
        Command::PutConfig { write, message } => (vec![Operation::Put(write)], message),
        Command::DeleteConfig(DeletionRequest { id, expected, message }) => {
            (vec![Operation::Delete { id, expected }], message)
        }
        Command::Transact { operations, message } => (operations, message),
        other => return other,
    };
    operations.extend(others);
    Command::Transact { operations, message }
}
