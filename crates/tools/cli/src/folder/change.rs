//! One config that differs between the folder and the server.

use super::files::DocumentFile;
use super::marks;
use super::server::{KeyTrace, SchemaPin, ServerConfig};
use crate::output::{compact, note, unified_with};
use crate::secret::mask::{DiffMask, is_ciphertext};
use crate::secret::suspect::{self, Suspect};
use crate::secret::{SuspectReport, exposure, is_within, places};
use crate::text_file::text_of;
use guardian_client::api::{
    BindingField, Document, ExpectedVersion, FolderFileBody, LayerModeBody, TransactionOperationBody,
    TransactionOperationKind,
};
use guardian_toolkit::document::at;
use serde::Serialize;
use std::collections::BTreeSet;
use std::path::PathBuf;

/// The change to a config.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Action {
    Create,
    /// The config gets a new document or binding.
    Update,
    Delete,
}

/// A config that differs.
#[derive(Clone, Debug)]
pub struct PlannedChange {
    pub action: Action,
    pub environment: String,
    pub key: String,
    /// The file; `None` for a deletion.
    pub path: Option<PathBuf>,
    before: Option<ServerConfig>,
    after: Option<Document>,
    /// How the document combines with the base's document; `None` without a base.
    mode: Option<LayerModeBody>,
    schema: BindingField,
    /// The pointers that are known to be sealed after the change.
    secrets: BTreeSet<String>,
    /// More pointers that the diff must not show; `None` if any value may be a secret.
    hidden: Option<BTreeSet<String>>,
    /// Whether an earlier change from a folder is rolling out or queued for the config.
    pub(super) is_after_pending: bool,
    /// Whether the mark of the config is not that of its file.
    pub(super) needs_mark: bool,
}

/// The compact text of a file. A flag gets the server's copies of its segments, as it would when it is written.
fn refreshed(file: &DocumentFile, before: Option<&ServerConfig>) -> String {
    // JSON has several spellings of a string, and the file of a text chooses none of them.
    if let Some(before) =
        before.filter(|before| file.is_text && text_of(&before.content) == text_of(&file.content))
    {
        return compact(before.content.as_str());
    }

    let copies = before.map(|before| flag_rules::segment_copies(&compact(before.content.as_str())));
    flag_rules::with_segment_copies(&compact(file.content.as_str()), &copies.unwrap_or_default())
}

impl PlannedChange {
    /// Compares a config; `None` if nothing differs.
    pub fn between(
        environment: &str,
        key: &str,
        before: Option<&ServerConfig>,
        file: Option<&DocumentFile>,
        schema: BindingField,
    ) -> Option<Self> {
        let action = match (before, file) {
            (None, None) => return None,
            (None, Some(_)) => Action::Create,
            (Some(_), None) => Action::Delete,
            (Some(before), Some(file)) => {
                let same = compact(before.content.as_str()) == refreshed(file, Some(before));
                let seals = file.content.secrets().iter().any(|new| !before.content.secrets().contains(new));
                if same && !seals && before.mode == file.mode && is_bound(before.binding.as_ref(), &schema) {
                    return None;
                }
                Action::Update
            }
        };
        Some(Self::new(action, environment, key, before, file, schema))
    }

    fn new(
        action: Action,
        environment: &str,
        key: &str,
        before: Option<&ServerConfig>,
        file: Option<&DocumentFile>,
        schema: BindingField,
    ) -> Self {
        let stored = before.map_or(&[][..], |before| before.content.secrets());
        let after = file.map(|file| {
            // A value inside a stored secret is sealed with it.
            let mut named = file.content.secrets().to_vec();
            named.retain(|new| !stored.iter().any(|old| old != new && is_within(new, old)));
            Document::from_checked(refreshed(file, before).into()).with_secrets(named)
        });

        Self {
            is_after_pending: false,
            needs_mark: false,
            secrets: after.iter().flat_map(Document::secrets).chain(stored).cloned().collect(),
            hidden: None,
            action,
            environment: environment.to_owned(),
            key: key.to_owned(),
            path: file.map(|file| file.path.clone()),
            before: before.cloned(),
            after,
            mode: file.map(|file| file.mode).filter(|mode| *mode != LayerModeBody::Replace),
            schema,
        }
    }

    /// As [`Self::between`], while an earlier change from a folder is about to write the config. The present document
    /// does not show what that will leave, so every file is written, and a config without one is deleted.
    pub(super) fn after_pending(
        environment: &str,
        key: &str,
        before: Option<&ServerConfig>,
        file: Option<&DocumentFile>,
        schema: BindingField,
    ) -> Self {
        let action = match (before, file) {
            (_, None) => Action::Delete,
            (None, Some(_)) => Action::Create,
            (Some(_), Some(_)) => Action::Update,
        };
        Self { is_after_pending: true, ..Self::new(action, environment, key, before, file, schema) }
    }

    /// Writes a layer again as it is, with another binding.
    pub(super) fn rebinding(
        environment: &str,
        key: &str,
        stored: &ServerConfig,
        schema: BindingField,
    ) -> Self {
        Self {
            after: Some(Document::from_checked(stored.content.as_str().into())),
            mode: Some(stored.mode).filter(|mode| *mode != LayerModeBody::Replace),
            hidden: Some(BTreeSet::new()),
            ..Self::new(Action::Update, environment, key, Some(stored), None, schema)
        }
    }

    /// Whether it is a [rebinding](Self::rebinding). Its document comes from no file, so the config keeps its mark.
    pub(super) fn is_rebinding(&self) -> bool {
        self.path.is_none() && self.after.is_some()
    }

    /// Whether it deletes the layer, or says which schema that has.
    pub(super) fn ends_binding(&self) -> bool {
        self.action == Action::Delete || self.schema != BindingField::Missing
    }

    /// Whether it leaves the document as it is, and lifts a pin.
    pub(super) fn only_lifts_pin(&self) -> bool {
        let Some((before, after)) = self.before.as_ref().zip(self.after.as_ref()) else { return false };
        matches!(&before.binding, Some((name, Some(_))) if is_bound(Some(&(name.clone(), None)), &self.schema))
            && compact(before.content.as_str()) == after.as_str()
            && before.mode == self.mode.unwrap_or(LayerModeBody::Replace)
    }

    /// Expects the version that a pin is about to write.
    pub(super) fn follow_pin(&mut self) {
        if let Some(before) = &mut self.before {
            before.version += 1;
        }
    }

    /// Leaves the binding out. Returns whether there was one.
    pub(super) fn unbind(&mut self) -> bool {
        matches!(std::mem::take(&mut self.schema), BindingField::Named(_))
    }

    /// The mark that the config gets. `sealed` has further pointers that the server seals.
    pub(super) fn mark(&self, sealed: &BTreeSet<String>) -> FolderFileBody {
        let mode = self.mode.unwrap_or(LayerModeBody::Replace);
        let digest = self.after.as_ref().map(|after| marks::digest(after, mode, &(&self.secrets | sealed)));
        FolderFileBody { environment: self.environment.clone(), key: self.key.clone(), digest }
    }

    /// Adapts the change to an environment with a base. Such an environment requires an explicit mode, so a document
    /// without one gets `replace`.
    #[must_use]
    pub fn in_layers(mut self) -> Self {
        self.mode = self.after.as_ref().map(|_| self.mode.unwrap_or(LayerModeBody::Replace));
        self
    }

    /// This change as a transaction operation. The operation fails if the config has changed since the plan was made.
    pub fn operation(&self) -> TransactionOperationBody {
        let version = self.before.as_ref().map_or(0, |before| before.version);
        TransactionOperationBody {
            op: if self.action == Action::Delete {
                TransactionOperationKind::Delete
            } else {
                TransactionOperationKind::Put
            },
            environment: self.environment.clone(),
            key: self.key.clone(),
            expected_version: if version == 0 && self.action == Action::Delete {
                ExpectedVersion::Any
            } else {
                ExpectedVersion::Number(version)
            },
            expected_etag: None,
            content: self.after.clone().filter(|_| self.mode != Some(LayerModeBody::Hide)),
            schema: self.schema.clone(),
            mode: self.mode,
            inherit_schema: false,
        }
    }

    /// The environment and the key.
    pub fn name(&self) -> String {
        format!("{}/{}", self.environment, self.key)
    }

    /// The path of the file, or the name of the config if it has no file.
    pub fn place(&self) -> String {
        self.path.as_ref().map_or_else(|| self.name(), |path| path.display().to_string())
    }

    /// The size of the new document.
    pub fn document_bytes(&self) -> usize {
        self.after.as_ref().map_or(0, |after| after.as_str().len())
    }

    /// An upper bound for the size of the operation in a request.
    pub fn bytes(&self) -> usize {
        let secrets: usize = self.named_secrets().iter().map(|pointer| 2 * pointer.len() + 16).sum();
        self.document_bytes() + secrets + 2 * self.key.len() + 550
    }

    /// The unified diff of the documents, without secrets and suspects.
    pub fn diff(&self) -> String {
        let Some(hidden) = self.hidden.clone() else {
            return "(no diff: the schema may mark secrets, and no dry run shows which)\n".to_owned();
        };
        let before = self.before.as_ref().map(|before| &before.content);
        let after = self.after.as_ref();
        unified_with(
            before,
            after,
            &DiffMask { sealed: self.secrets.clone(), hidden, key: Some(self.key.clone()) },
        )
    }

    /// Lets the diff show all values but secrets, suspects and these.
    pub fn allow_diff(&mut self, hidden: &BTreeSet<String>) {
        self.hidden = Some(hidden.clone());
    }

    /// Records pointers that the server will seal.
    pub fn add_secrets(&mut self, pointers: &[String]) {
        self.secrets.extend(pointers.iter().cloned());
    }

    pub fn has_secrets(&self) -> bool {
        self.after.is_some() && !self.secrets.is_empty()
    }

    /// Whether the new document has secrets or suspects.
    pub fn concerns_secrets(&self) -> bool {
        self.has_secrets() || !self.suspects().is_empty()
    }

    /// What the change means for the other layers of its key.
    pub fn trace(&self) -> KeyTrace {
        let mut trace = KeyTrace { secrets: self.secrets.clone(), schemas: BTreeSet::new() };
        if let BindingField::Named(binding) = &self.schema {
            trace.schemas.insert((binding.name.clone(), binding.version));
        }
        trace
    }

    /// Warns of suspects, of outdated ciphertext, and of secrets whose plaintext is in the file or in the history.
    pub fn report_secrets(&self, report: &mut SuspectReport<'_>) {
        let Some(after) = &self.after else { return };
        let plain = |document| -> Vec<String> {
            self.secrets
                .iter()
                .filter(|pointer| exposure::has_plaintext(document, pointer))
                .cloned()
                .collect()
        };

        SuspectReport::sealing(&self.environment, &self.key, self.named_secrets());
        let unnamed = places(plain(after).iter().filter(|pointer| !self.named_secrets().contains(pointer)));
        if !unnamed.is_empty() {
            note(&format!("warning: {} has plaintext for {unnamed}, which the server seals", self.place()));
        }

        if let Some(before) = &self.before {
            exposure::warn(&self.name(), &plain(&before.content));

            let is_older = |pointer: &&String| {
                at(after, pointer).is_some_and(|new| {
                    is_ciphertext(new.as_str()) && at(&before.content, pointer) != Some(new)
                })
            };
            let older = places(before.content.secrets().iter().filter(is_older));
            if !older.is_empty() {
                note(&format!(
                    "warning: {} brings back an earlier secret for {older}; `guardian pull` fetches the present one",
                    self.place()
                ));
            }
        }

        report.add(&self.environment, &self.key, &self.suspects());
    }

    fn named_secrets(&self) -> &[String] {
        self.after.as_ref().map_or(&[], Document::secrets)
    }

    fn suspects(&self) -> Vec<Suspect> {
        let is_sealed =
            |suspect: &Suspect| self.secrets.iter().any(|secret| is_within(&suspect.pointer, secret));
        let found = self.after.iter().flat_map(|after| suspect::find(&self.key, after));
        found.filter(|suspect| suspect.reason.is_encrypted() || !is_sealed(suspect)).collect()
    }

    /// Whether the config is in an environment with a base.
    pub fn is_layered(&self) -> bool {
        self.mode.is_some()
            || self.before.as_ref().is_some_and(|before| before.mode != LayerModeBody::Replace)
    }

    /// The mode of the layer on the server; `None` for a new config.
    pub fn old_mode(&self) -> Option<LayerModeBody> {
        self.before.as_ref().map(|before| before.mode)
    }

    /// Whether the new document needs no document of a base.
    pub fn is_whole(&self) -> bool {
        self.after.is_some() && self.mode.is_none_or(|mode| mode == LayerModeBody::Replace)
    }

    /// The new mode of the layer in words, if the mode changes.
    pub fn new_mode(&self) -> Option<String> {
        let mode = self.mode.filter(|mode| self.before.as_ref().is_none_or(|before| before.mode != *mode))?;
        match mode {
            LayerModeBody::Merge => Some("merged".to_owned()),
            LayerModeBody::Hide => Some("hidden".to_owned()),
            LayerModeBody::Replace => self.before.as_ref().map(|_| "replaced".to_owned()),
        }
    }

    /// The new binding, if it changes.
    pub fn new_binding(&self) -> Option<String> {
        if self.before.as_ref().is_some_and(|before| is_bound(before.binding.as_ref(), &self.schema)) {
            return None;
        }
        match &self.schema {
            BindingField::Missing => None,
            BindingField::Null => self.before.as_ref().map(|_| "no schema".to_owned()),
            BindingField::Named(binding) => Some(match binding.version {
                Some(version) => format!("schema {}@{version}", binding.name),
                None => format!("schema {}", binding.name),
            }),
        }
    }
}

/// Whether a binding equals the requested one.
fn is_bound(present: Option<&SchemaPin>, wanted: &BindingField) -> bool {
    match wanted {
        BindingField::Missing => true,
        BindingField::Null => present.is_none(),
        BindingField::Named(binding) => present == Some(&(binding.name.clone(), binding.version)),
    }
}
