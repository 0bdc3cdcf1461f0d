//! The plaintext that a change brings into an effective document from other layers than those that it has sealed.

use super::Comparison;
use crate::error::{Error, Hazard};
use crate::layers::EffectiveFault;
use crate::request::yield_now;
use crate::secrets::{PlainCredentials, credentials_refused, exposed_pointers, listed, marking, place_text};
use domain::{Binding, ConfigId, Content};

impl Comparison<'_> {
    /// Fails if a protected environment gets a new credential, or if a new binding meets plaintext that its schema
    /// marks. All configs in `ids` have the same document.
    pub(super) async fn refuse_plaintext(&self, ids: &[ConfigId]) -> Result<(), Error> {
        if !self.ctx.refuses(Hazard::Plaintext) {
            return Ok(());
        }
        let protected: Vec<_> = ids.iter().filter(|id| self.inherits_into_protected(id)).collect();
        let rebound = ids.iter().find_map(|id| Some((id, self.new_binding(id)?)));
        let Some(first) = protected.first().copied().or(rebound.map(|(id, _)| id)) else { return Ok(()) };

        let document = match Box::pin(self.document_after(first)).await {
            Ok(Some(document)) => document,
            Err(EffectiveFault::Threads(error)) => return Err(error),
            // The check of the merge refuses the change.
            Ok(None) | Err(EffectiveFault::Layers(_)) => return Ok(()),
        };
        if let Some((id, binding)) = rebound {
            Box::pin(self.refuse_marked(id, binding, &document)).await?;
        }
        Box::pin(self.refuse_credentials(&protected, &document)).await
    }

    /// A document that is written as a whole was judged when it was sealed.
    fn inherits_into_protected(&self, id: &ConfigId) -> bool {
        let state = &self.after.state;
        state.policy(&id.environment_id()).is_some()
            && !(self.written.contains(id) && state.stack(id).layers.len() == 1)
    }

    /// Only a project with a seed has schemas that mark secrets.
    fn new_binding(&self, id: &ConfigId) -> Option<&Binding> {
        self.after.state.seed(&id.project)?;
        let binding = self.after.state.stack(id).binding();
        binding.filter(|_| binding != self.before.state.stack(id).binding())
    }

    async fn refuse_marked(&self, id: &ConfigId, binding: &Binding, document: &Content) -> Result<(), Error> {
        let schemas = marking(&*self.checks.engine, &self.after, id, std::slice::from_ref(binding)).await?;
        let exposed = exposed_pointers(&schemas, document).await?;
        let Some(pointers) = listed(exposed.iter().map(|pointer| place_text(pointer).to_owned())) else {
            return Ok(());
        };
        if !self.may_read(id) {
            return Err(unreadable());
        }
        let cause = format!(
            "the schema {} marks {pointers} with x-secret, but {}/{} has plaintext there from a layer that this change \
             does not write; seal it in that layer first",
            binding.schema, id.environment, id.key
        );
        Err(Error::unsafe_change(Hazard::Plaintext, Some(id), cause))
    }

    async fn refuse_credentials(&self, protected: &[&ConfigId], document: &Content) -> Result<(), Error> {
        let Some(first) = protected.first() else { return Ok(()) };
        let unsealed = self.unsealed.get(&first.key).cloned().unwrap_or_default();
        let Some(found) = PlainCredentials::of(self.ctx, first, document, unsealed).await? else {
            return Ok(());
        };
        for id in protected {
            yield_now().await;
            let before = self.document_before(id).await?;
            if let Some(new) = found.new_since(self.ctx, id, before, self.may_read(id)).await? {
                return Err(if self.may_read(id) {
                    credentials_refused(id, &new, false)
                } else {
                    unreadable()
                });
            }
        }
        Ok(())
    }
}

fn unreadable() -> Error {
    let cause = "a config that you may not read would inherit a secret value as plaintext; seal that value";
    Error::unsafe_change(Hazard::Plaintext, None, cause)
}
