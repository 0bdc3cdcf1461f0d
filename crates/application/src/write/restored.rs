//! The document that a rollback writes: an earlier version of a layer, with the present kill and the newer secrets. Only a
//! command that names them may reverse those.

use super::new_keys::is_flag_layer;
use super::newer_secrets::{entanglement, newer_secrets, tree, with_secrets_of};
use super::writer::Writer;
use crate::commit::{ChangeWarning, WarningCode};
use crate::error::{DocumentFault, Error, SecretError};
use crate::layers::{present, read_error};
use crate::ports::View;
use crate::request::RequestContext;
use domain::limits::DOCUMENT_BYTES_MAX;
use domain::{ConfigId, ConfigRevision, Content, LayerMode};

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
        let mut layer = RestoredLayer { content, kept: Vec::new(), kept_secrets: None, is_idle: false };
        let is_flag = is_flag_layer(&view.state, id);
        if !is_flag && view.state.marks(id).is_none() {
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
            if let Some((earlier, own)) = earlier.as_ref().zip(own.as_ref()) {
                layer.keep_secrets(&view, earlier, own, secrets)?;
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
        let newer = newer_secrets(old, new);
        if newer.is_empty() || secrets == RollbackSecrets::Restore {
            return Ok(());
        }

        let id = &own.id;
        let pointers =
            newer.iter().map(|place| format!("{:?}", place.pointer)).collect::<Vec<_>>().join(", ");
        let refused =
            |cause: String| SecretError::Newer { config: id.clone(), pointers: pointers.clone(), cause };
        if secrets == RollbackSecrets::KeepOrRefuse
            && let Some(cause) = entanglement(view, earlier, own, &newer)?
        {
            return Err(refused(cause).into());
        }
        let no_place = || refused(format!("the document of version {} has no place for it", earlier.version));
        self.content = Some(with_secrets_of(new, old).ok_or_else(no_place)?);

        let message = format!("{}/{} keeps its newer secret at {pointers}", id.environment, id.key);
        self.kept.push(ChangeWarning::new(WarningCode::Kept, message).about(id));
        self.kept_secrets = Some(pointers);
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
        let own_kill = own.and_then(tree).filter(flag_rules::has_kill_switch);
        let inherited_kill = || tree(effective).filter(flag_rules::is_killed);
        let is_merged = mode == Some(LayerMode::Merge);

        if let Some(content) = self.content.clone() {
            let Some(layer) = tree(&content) else { return Ok(()) };
            let overrides =
                !is_merged || ["/state", "/targeting"].iter().any(|name| layer.place(name).is_ok());
            let killed = own_kill.or_else(|| inherited_kill().filter(|_| overrides));
            let Some(text) = killed.and_then(|killed| flag_rules::with_kill_of(&killed, &layer, is_merged))
            else {
                return Ok(());
            };
            let too_large = |bytes| DocumentFault::TooLarge {
                field: "content with its kill",
                bytes,
                bytes_max: DOCUMENT_BYTES_MAX,
            };
            let killed = Content::from_compact(&text).map_err(|error| too_large(error.bytes))?;
            self.content = Some(killed.with_secrets(content.secrets().to_vec()));
        } else if own_kill.is_some() {
            // Without the layer, applications would get the base's flag, or the default in their code.
            self.is_idle = true;
        } else {
            return Ok(());
        }

        let message = format!("{}/{} stays killed, until `guardian flag on`", id.environment, id.key);
        self.kept.push(ChangeWarning::new(WarningCode::Kept, message).about(id));
        Ok(())
    }
}
