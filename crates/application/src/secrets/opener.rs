//! Opens the secrets of documents, and keeps them out of what a schema check reports. Checks no permission.

use crate::error::SecretError;
use crate::ports::{KeyFault, Keyring, ValueCipher, Violation};
use domain::{
    CIPHERTEXT_PREFIX, ConfigId, Content, EnvironmentName, ProjectName, SecretForm, SecretPlace, State,
    is_within,
};
use exact_json::{JsonNode, parse};
use std::sync::Arc;

/// The cipher of a project, and the state that says which bases pass on secrets. A missing key fails only the documents
/// that need it.
#[derive(Clone)]
pub(crate) struct Opener {
    cipher: Result<Arc<dyn ValueCipher>, KeyFault>,
    pub(super) state: Arc<State>,
}

/// What a ciphertext is bound to. Names contain no zero byte, so no two places have the same bytes.
fn place(id: &ConfigId, owner: &EnvironmentName, pointer: &str) -> String {
    [id.project.as_str(), owner.as_str(), id.key.as_str(), pointer].join("\0")
}

/// The ciphertext at a sealed place of a stored document. It has no escapes.
pub(crate) fn ciphertext_at<'a>(document: &JsonNode<'a>, pointer: &str) -> Option<&'a str> {
    if let Ok(JsonNode::Scalar(text)) = document.place(pointer) { Some(text.trim_matches('"')) } else { None }
}

impl Opener {
    pub(crate) async fn new(
        keyring: Option<&Arc<dyn Keyring>>,
        state: Arc<State>,
        project: &ProjectName,
    ) -> Self {
        // The seed of a planned state has no name.
        let cipher = match (keyring, state.seed(project).filter(|row| !row.seed.id.is_empty())) {
            (None, _) => Err(KeyFault::NotConfigured),
            (Some(keyring), Some(row)) => keyring.cipher(row).await,
            (Some(keyring), None) => keyring.dry_run_cipher(),
        };
        Self { cipher, state }
    }

    pub(crate) fn cipher(&self) -> Result<&dyn ValueCipher, SecretError> {
        self.cipher.as_deref().map_err(|fault| SecretError::of_key(fault.clone(), &self.state))
    }

    /// The ciphertext of a JSON text, for a pointer of this layer.
    pub(super) fn seal_value(&self, id: &ConfigId, pointer: &str, json: &str) -> Result<String, SecretError> {
        let sealed = self.cipher()?.seal(place(id, &id.environment, pointer).as_bytes(), json);
        Ok(format!("{CIPHERTEXT_PREFIX}{}", sealed.map_err(SecretError::KeyUnavailable)?))
    }

    /// The JSON text in a ciphertext; `None` unless it was made for this pointer in the layer of `owner`.
    pub(super) fn open_value(
        &self,
        id: &ConfigId,
        owner: &EnvironmentName,
        pointer: &str,
        ciphertext: &str,
    ) -> Result<Option<String>, SecretError> {
        let cipher = self.cipher()?;
        let place = place(id, owner, pointer);
        Ok(ciphertext
            .strip_prefix(CIPHERTEXT_PREFIX)
            .and_then(|sealed| cipher.open(place.as_bytes(), sealed)))
    }

    /// The document of a config with plaintext. Secrets that a base withholds stay sealed.
    pub(crate) fn open(&self, id: &ConfigId, content: &Content) -> Result<Content, SecretError> {
        if !content.has_secrets() {
            return Ok(content.clone());
        }

        let lost = || SecretError::Lost(id.clone());
        let reader = id.environment_id();
        let mut places = content.secrets().to_vec();
        let mut values = Vec::new();
        let mut document = parse(content.as_str()).ok_or_else(lost)?;
        for SecretPlace { pointer, form } in &mut places {
            if let SecretForm::Sealed(owner) = form
                && self.state.withholding_environment(&reader, owner).is_none()
            {
                let ciphertext = ciphertext_at(&document, pointer).ok_or_else(lost)?;
                values.push((&**pointer, self.open_value(id, owner, pointer, ciphertext)?.ok_or_else(lost)?));
                *form = SecretForm::Open;
            }
        }

        for (pointer, json) in &values {
            document.set_place(pointer, JsonNode::Scalar(json));
        }
        // A ciphertext is longer than its value, so the text fits.
        let opened = Content::from_compact(&document.text()).map_err(|_| lost())?;
        Ok(opened.with_secrets(places))
    }
}

/// The work on a document with secrets, as the size of a plain one that takes as long.
pub(super) fn effort(content: &Content) -> usize {
    content.as_str().len() + content.secrets().len() * 1024
}

/// The violations of an opened document, without anything from inside its secrets. A rule that met the ciphertext of a
/// withheld secret says nothing about the document, and is left out.
pub(crate) fn redacted(opened: &Content, violations: Vec<Violation>) -> Vec<Violation> {
    if !opened.has_secrets() {
        return violations;
    }
    let mut kept = Vec::new();
    for mut violation in violations {
        let Violation { pointer, keyword, message, .. } = &mut violation;
        let reads_members = matches!(&**keyword, "anyOf" | "oneOf" | "not" | "const" | "enum");
        let met = |place: &SecretPlace| {
            place.pointer == *pointer || (reads_members && is_within(&place.pointer, pointer))
        };
        if opened.secrets().iter().any(|place| place.form != SecretForm::Open && met(place)) {
            continue;
        }

        let secret = opened.secrets().iter().find(|place| is_within(pointer, &place.pointer));
        if let Some(secret) = secret {
            pointer.clone_from(&secret.pointer);
            *message = format!("the secret fails `{keyword}`");
        } else if !matches!(&**keyword, "required" | "dependentRequired" | "additionalProperties" | "") {
            // Those name only members, or say why there was no check.
            *message = format!("fails `{keyword}`; values are not quoted in a document with secrets");
        }
        if !kept.contains(&violation) {
            kept.push(violation);
        }
    }
    kept
}
