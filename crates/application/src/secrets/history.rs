//! A seal covers the past. Stored versions never change, so each read of one withholds the plaintext that it has at
//! pointers which were sealed later, unless the caller may read secrets.

use super::deferred::UNSEAL_MASKS;
use super::values::{text_of, tree};
use crate::documents::WITHHELD;
use crate::error::Error;
use crate::layers::{present, read_error};
use crate::ports::View;
use crate::replica::LocalReplica;
use crate::request::RequestContext;
use domain::{
    ConfigId, ConfigRevision, Content, EnvironmentName, Permission, Resource, Revision, SecretForm,
    SecretMarks, SecretPlace, is_within,
};
use exact_json::JsonNode;
use std::sync::Arc;

/// Prepares documents of the past for one caller.
#[derive(Clone, Copy)]
pub(crate) struct HistoryCover<'a> {
    pub(crate) replica: &'a LocalReplica,
    pub(crate) ctx: &'a RequestContext,
    pub(crate) view: &'a View,
}

impl<'a> HistoryCover<'a> {
    /// Covers a version or an effective document. Its digest would confirm a guess, so it becomes that of the covered
    /// document, also for a version in a list, which comes without one.
    pub(crate) async fn version(self, config: &mut ConfigRevision) -> Result<(), Error> {
        let places = self.sealed_since(&config.id, config.revision);
        if places.is_empty() {
            return Ok(());
        }
        let stored = match &config.content {
            Some(content) => Some(content.clone()),
            None => self
                .view
                .archive
                .config_revision(&config.id, config.version)?
                .and_then(|stored| stored.content),
        };
        if let Some(stored) = stored {
            let covered = Box::pin(self.without(&config.id, stored, places)).await?;
            config.digest = covered.digest();
            config.content = config.content.is_some().then_some(covered);
        }
        Ok(())
    }

    /// As [`Self::version`], for one that watchers share.
    pub(crate) async fn shared(self, config: &mut Arc<ConfigRevision>) -> Result<(), Error> {
        if self.sealed_since(&config.id, config.revision).is_empty() {
            return Ok(());
        }
        Box::pin(self.version(Arc::make_mut(config))).await
    }

    /// Covers a document from the time of this revision.
    pub(crate) async fn document(
        self,
        id: &ConfigId,
        revision: Revision,
        content: Option<Content>,
    ) -> Result<Option<Content>, Error> {
        let places = self.sealed_since(id, revision);
        match content {
            Some(content) if !places.is_empty() => {
                Box::pin(self.without(id, content, places)).await.map(Some)
            }
            other => Ok(other),
        }
    }

    /// The pointers that may have been sealed after the revision, and whose secrets the caller may not read. They are
    /// those of the config, and of every layer that it may ever have inherited.
    fn sealed_since(self, id: &ConfigId, revision: Revision) -> Vec<SecretPlace> {
        let state = &self.view.state;
        let mut places = Vec::new();
        if revision >= state.revision() || state.seed(&id.project).is_none() {
            return places;
        }

        let reader = id.environment_id();
        let may_reveal = |id: &ConfigId| {
            self.ctx
                .require(self.view, Permission::SecretRead, Resource::Config(id), self.replica.now())
                .is_ok()
        };
        let mut owners: Vec<&EnvironmentName> = vec![&id.environment];
        let mut at = 0;
        while let Some(owner) = owners.get(at).copied() {
            at += 1;
            let environment = reader.sibling(owner);
            let links = state.environment(&environment).into_iter().flat_map(|stored| &stored.links);
            for base in links.filter_map(|link| link.base.as_ref()) {
                if !owners.contains(&base) {
                    owners.push(base);
                }
            }

            let layer = environment.config(&id.key);
            let all = state.marks(&layer).into_iter().chain(self.marks_of_successors(&layer));
            let mut pointers =
                all.filter(|marks| marks.revision > revision).flat_map(|marks| &marks.pointers).peekable();
            let is_passed_on = || state.withholding_environment(&reader, owner).is_none();
            if pointers.peek().is_some() && !may_reveal(if is_passed_on() { id } else { &layer }) {
                let form = SecretForm::Sealed(owner.clone());
                places.extend(
                    pointers.map(|pointer| SecretPlace { pointer: pointer.clone(), form: form.clone() }),
                );
            }
        }
        places
    }

    /// A move leaves the history with the old key. So the seals of the layers that were created when this one was deleted
    /// cover it too. If the time of the deletion cannot be read, all later seals of the environment do.
    fn marks_of_successors(self, layer: &ConfigId) -> Vec<&'a SecretMarks> {
        let View { state, archive, .. } = self.view;
        let Some(deleted) = state.retired_config(layer) else { return Vec::new() };
        let marked = state.marked_in(&layer.environment_id()).filter_map(|id| Some((id, state.marks(id)?)));
        let mut marked: Vec<_> = marked.filter(|(_, marks)| marks.revision >= deleted.revision).collect();
        if !marked.is_empty()
            && let Ok(Some(deletion)) = archive.config_revision(layer, deleted.version)
        {
            marked.retain(|(id, _)| state.config(id).is_some_and(|config| config.created_at == deletion.at));
        }
        marked.into_iter().map(|(_, marks)| marks).collect()
    }

    /// The document without its plaintext at these places, which then count as its secrets. A value stays if the config
    /// still has it as plaintext, as an override may.
    async fn without(
        self,
        id: &ConfigId,
        content: Content,
        mut places: Vec<SecretPlace>,
    ) -> Result<Content, Error> {
        places.retain(|place| {
            !content.secrets().iter().any(|sealed| is_within(&place.pointer, &sealed.pointer))
        });
        if places.is_empty() {
            return Ok(content);
        }
        let now = present(self.view, id, self.replica.merger(self.ctx)).await;
        let now =
            now.map_err(|fault| read_error(self.view, fault))?.and_then(|resolved| resolved.config.content);

        let bytes = content.as_str().len() + now.as_ref().map_or(0, |now| now.as_str().len());
        let withhold = move || -> Result<Content, Error> {
            let now = now.as_ref().map(tree).transpose()?;
            let mut document = tree(&content)?;
            let mut secrets = content.secrets().to_vec();
            // An outer pointer comes first, and leaves no value for those that lead into it.
            places.sort_by(|one, other| one.pointer.cmp(&other.pointer));
            for place in places {
                let pointer = &place.pointer;
                let Ok(value) = document.place(pointer) else { continue };
                let is_public = value.is_null()
                    || UNSEAL_MASKS.contains(&value.text().as_str())
                    || now
                        .as_ref()
                        .and_then(|now| now.place(pointer).ok())
                        .is_some_and(|now| now.equals(value));
                if !is_public {
                    document.set_place(pointer, JsonNode::Scalar(WITHHELD));
                    secrets.retain(|inner| !is_within(&inner.pointer, pointer));
                    secrets.push(place);
                }
            }
            secrets.sort_by(|one, other| one.pointer.cmp(&other.pointer));
            Ok(text_of(&document)?.with_secrets(secrets))
        };
        self.ctx.work(bytes, withhold).await?
    }
}
