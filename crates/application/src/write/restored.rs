//! The document that a rollback writes: an earlier version of a layer, with the present kill and the newer secrets. Only a
//! command that names them may reverse those.

use super::kills::kept_kill_warning;
use super::newer_secrets::{entanglement, newer_secrets, removed_secrets, tree, with_secrets_of};
use super::writer::Writer;
use crate::commit::{ChangeWarning, WarningCode};
use crate::edits::with_present_kill;
use crate::error::{Error, SecretError};
use crate::layers::{is_flag_layer, present, read_error};
use crate::ports::View;
use crate::request::RequestContext;
use domain::limits::DOCUMENT_BYTES_MAX;
use domain::{ConfigId, ConfigRevision, Content, LayerMode, SecretPlace};

/// What a rollback does with the secrets that are newer than its version.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum RollbackSecrets {
    /// Keeps them, but is refused if one was changed together with other values, such as the name of its user.
    #[default]
    KeepOrRefuse,
    Keep,
    Restore,
}

pub(crate) struct RestoredLayer {
    /// `None` for a deletion or a hidden config.
    pub(crate) content: Option<Content>,
    /// What stays as it is now.
    pub(crate) kept: Vec<ChangeWarning>,
    /// The pointers of the kept secrets, as text.
    pub(crate) kept_secrets: Option<String>,
    /// Whether the layer differs from the earlier one only in what is kept.
    pub(crate) is_idle: bool,
    /// Whether it was made from the present layer too.
    pub(crate) depends_on_layer: bool,
}

impl Writer {
    /// The layer that takes the config back to `earlier`. `None` stands for a time at which it had no layer.
    pub(crate) async fn restored_layer(
        &self,
        ctx: &RequestContext,
        view: &View,
        id: &ConfigId,
        earlier: Option<&ConfigRevision>,
        secrets: RollbackSecrets,
    ) -> Result<RestoredLayer, Error> {
        let content = earlier.and_then(|earlier| earlier.content.clone());
        let is_flag = is_flag_layer(&view.state, id);
        let depends_on_layer = is_flag || view.state.marks(id).is_some();
        let mut layer =
            RestoredLayer { content, kept: Vec::new(), kept_secrets: None, is_idle: false, depends_on_layer };
        if !depends_on_layer {
            return Ok(layer);
        }

        let own = view.state.config(id).map(|own| view.archive.config_revision(id, own.version));
        let own = own.transpose()?.flatten();
        let effective = if is_flag {
            let resolved = present(view, id, self.replica.merger(ctx)).await;
            resolved.map_err(|fault| read_error(view, fault))?.and_then(|resolved| resolved.config.content)
        } else {
            None
        };

        let (view, id, earlier) = (view.clone(), id.clone(), earlier.cloned());
        let restore = move || {
            match (&earlier, &own) {
                (_, None) => {}
                _ if secrets == RollbackSecrets::Restore => {}
                (Some(earlier), Some(own)) => layer.keep_secrets(&view, earlier, own, secrets)?,
                (None, Some(own)) => layer.keep_override(&view, own, secrets)?,
            }
            if is_flag && earlier.is_none() {
                layer.keep_base_of_kill(&view, &id)?;
            }
            let own_content = own.as_ref().and_then(|own| own.content.as_ref());
            let mode = earlier.as_ref().map(|earlier| earlier.mode);
            if let Some(effective) = &effective {
                layer.keep_kill(&id, mode, own_content, effective)?;
            }

            let documents = layer.content.as_ref().and_then(tree).zip(own_content.and_then(tree));
            let is_same = documents.is_some_and(|(new, own)| new.equals(&own));
            layer.is_idle |= !layer.kept.is_empty() && is_same && mode == own.as_ref().map(|own| own.mode);
            Ok(layer)
        };
        ctx.work(DOCUMENT_BYTES_MAX, restore).await?
    }
}

impl RestoredLayer {
    fn keep_secrets(
        &mut self,
        view: &View,
        earlier: &ConfigRevision,
        own: &ConfigRevision,
        secrets: RollbackSecrets,
    ) -> Result<(), Error> {
        let Some((old, new)) = earlier.content.as_ref().zip(own.content.as_ref()) else { return Ok(()) };
        let (newer, removed) = (newer_secrets(old, new), removed_secrets(old, new));
        if newer.is_empty() && removed.is_empty() {
            return Ok(());
        }

        let id = &own.id;
        let pointers = quoted(newer.iter().chain(&removed));
        let kept = with_secrets_of(new, old);
        if secrets == RollbackSecrets::KeepOrRefuse && kept.is_some() {
            let removal = (!removed.is_empty()).then(|| format!("{} was removed or moved", quoted(&removed)));
            if let Some(cause) =
                removal.map_or_else(|| entanglement(view, earlier, own, &newer), |cause| Ok(Some(cause)))?
            {
                return Err(SecretError::Newer { config: id.clone(), pointers, cause }.into());
            }
        }

        let no_place = || {
            let version = earlier.version;
            if secrets == RollbackSecrets::Keep {
                let message = format!(
                    "version {version} has no place for the secret at {pointers}; restore the earlier secrets, or edit the config"
                );
                return Error::Invalid { field: "secrets", message };
            }
            let cause = format!("version {version} has no place for it");
            SecretError::Newer { config: id.clone(), pointers: pointers.clone(), cause }.into()
        };
        self.content = Some(kept.ok_or_else(no_place)?);

        let message =
            format!("{}/{} keeps its secrets at {pointers} as they are now", id.environment, id.key);
        self.kept.push(ChangeWarning::new(WarningCode::Kept, message).about(id));
        self.kept_secrets = Some(pointers);
        Ok(())
    }

    /// Without its layer, the environment would get the secrets of its base, which it may have replaced for a reason.
    fn keep_override(
        &mut self,
        view: &View,
        own: &ConfigRevision,
        secrets: RollbackSecrets,
    ) -> Result<(), Error> {
        let id = &own.id;
        let places = own.content.as_ref().map_or_default(Content::secrets);
        let bases = view.state.chain(&id.environment_id());
        if places.is_empty()
            || bases.iter().skip(1).all(|base| view.state.config(&base.config(&id.key)).is_none())
        {
            return Ok(());
        }

        let pointers = quoted(places);
        if secrets == RollbackSecrets::KeepOrRefuse {
            let cause = format!("{} would get the value of its base", id.environment);
            return Err(SecretError::Newer { config: id.clone(), pointers, cause }.into());
        }
        let message = format!(
            "{}/{} keeps its whole override, because of its secrets at {pointers}",
            id.environment, id.key
        );
        self.kept.push(ChangeWarning::new(WarningCode::Kept, message).about(id));
        self.is_idle = true;
        Ok(())
    }

    /// The kill in a merge layer is no flag without the layer below it.
    fn keep_base_of_kill(&mut self, view: &View, id: &ConfigId) -> Result<(), Error> {
        for heir in view.state.subtree(&id.environment_id()).iter().map(|above| above.config(&id.key)) {
            let Some(layer) =
                view.state.config(&heir).filter(|layer| heir != *id && layer.mode == LayerMode::Merge)
            else {
                continue;
            };
            let content =
                view.archive.config_revision(&heir, layer.version)?.and_then(|stored| stored.content);
            if content.as_ref().and_then(tree).is_some_and(|layer| flag_rules::has_kill_switch(&layer)) {
                let message = format!(
                    "{}/{} stays, because an environment that inherits it has killed it",
                    id.environment, id.key
                );
                self.kept.push(ChangeWarning::new(WarningCode::Kept, message).about(id));
                self.is_idle = true;
                break;
            }
        }
        Ok(())
    }

    /// `mode` is that of the earlier layer, if there was one.
    fn keep_kill(
        &mut self,
        id: &ConfigId,
        mode: Option<LayerMode>,
        own: Option<&Content>,
        effective: &Content,
    ) -> Result<(), Error> {
        if let Some((content, mode)) = self.content.as_ref().zip(mode) {
            let Some(killed) = with_present_kill(content, mode, own, Some(effective))? else { return Ok(()) };
            self.content = Some(killed);
        } else if own.and_then(tree).is_some_and(|layer| flag_rules::has_kill_switch(&layer)) {
            // Without the layer, applications would get the base's flag, or the default in their code.
            self.is_idle = true;
        } else {
            return Ok(());
        }
        self.kept.push(kept_kill_warning(id));
        Ok(())
    }
}

fn quoted<'a>(places: impl IntoIterator<Item = &'a SecretPlace>) -> String {
    places.into_iter().map(|place| format!("{:?}", place.pointer)).collect::<Vec<_>>().join(", ")
}
