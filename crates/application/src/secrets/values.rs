//! The work on the text of a write: opening the ciphertext that it carries, and sealing its secrets.

use super::deferred::UNSEAL_MASKS;
use super::opener::{Opener, ciphertext_at};
use crate::documents::MASKS;
use crate::error::{DocumentFault, Error, SecretError};
use domain::limits::{DOCUMENT_BYTES_MAX, SECRET_POINTER_BYTES_MAX, SECRETS_PER_CONFIG_MAX};
use domain::{CIPHERTEXT_PREFIX, ConfigId, Content, LayerMode, SecretForm, SecretPlace, is_within};
use exact_json::{JsonNode, PlaceFault, parse};
use std::collections::{BTreeMap, BTreeSet};

/// A text that has this many characters of a ciphertext's random part is meant to be one.
const TELLING_CHARS: usize = 32;

const FOREIGN: &str = "has ciphertext that was changed, or was made for another cluster, project, environment, key \
                       or pointer; write the plaintext and mark it as a secret, or use `guardian copy`, which \
                       keeps the seals under a new key";

/// A write while it is sealed.
#[derive(Clone)]
pub(super) struct WrittenValues {
    pub(super) id: ConfigId,
    pub(super) mode: LayerMode,
    pub(super) opener: Opener,
    /// The document; after [`Self::open`], with plaintext only.
    pub(super) content: Content,
    /// The effective document before the write.
    pub(super) before: Option<Content>,
    /// The pointers that the write names. Each must have a value.
    pub(super) named: BTreeSet<String>,
    /// The pointers that are secret if they have a value.
    pub(super) implied: BTreeSet<String>,
    /// The pointers that a base had marked when the layer was last written. They are implied too, unless that write has
    /// unsealed them.
    pub(super) settled: BTreeSet<String>,
    pub(super) unsealed: BTreeSet<String>,
    /// By pointer, the ciphertext that the write has, and the environment that it was made for.
    pub(super) carried: BTreeMap<String, (String, domain::EnvironmentName)>,
}

pub(super) fn tree(content: &Content) -> Result<JsonNode<'_>, Error> {
    parse(content.as_str()).ok_or_else(|| Error::Internal("a document is not JSON".into()))
}

pub(super) fn text_of(document: &JsonNode<'_>) -> Result<Content, DocumentFault> {
    Content::from_compact(&document.text()).map_err(|error| DocumentFault::TooLarge {
        field: "content with its secrets sealed",
        bytes: error.bytes,
        bytes_max: DOCUMENT_BYTES_MAX,
    })
}

fn too_many(pointer: &str) -> SecretError {
    SecretError::invalid(
        pointer,
        format!("is one more than the {SECRETS_PER_CONFIG_MAX} that a config may have"),
    )
}

impl WrittenValues {
    /// A secret of the layer itself at which the write has no value, not even `null`.
    pub(super) fn first_omitted(&self) -> Option<String> {
        let own = SecretForm::Sealed(self.id.environment.clone());
        let mut places =
            self.before.iter().flat_map(Content::secrets).filter(|place| place.form == own).peekable();
        places.peek()?;
        let document = parse(self.content.as_str())?;
        places.map(|place| &place.pointer).find(|pointer| document.place(pointer).is_err()).cloned()
    }

    /// Replaces each ciphertext by its value, and refuses one that does not belong where it is. In a copy of a stored
    /// version, only the listed places have any.
    pub(super) fn open(mut self, is_stored: bool) -> Result<Self, Error> {
        let mut carried = BTreeMap::new();
        let mut values = Vec::new();
        let mut document = tree(&self.content)?;
        let before = self.before.as_ref().map(tree).transpose()?;
        let is_absent = |pointer: &String| {
            before.as_ref().is_none_or(|before| before.place(pointer).ok().is_none_or(JsonNode::is_null))
        };
        self.implied.extend(std::mem::take(&mut self.settled).into_iter().filter(is_absent));

        let mut suspects = 0;
        document.try_strings(&mut |pointer, text| {
            let is_secret = self.named.contains(pointer) || (!is_stored && self.implied.contains(pointer));
            let has_form = text
                .strip_prefix(CIPHERTEXT_PREFIX)
                .is_some_and(|rest| is_secret || rest.len() >= TELLING_CHARS);
            if !is_secret && (is_stored || !has_form) {
                return Ok(());
            }

            // A text with the end of the stored ciphertext is a damaged copy of it. It must be refused, or it would be
            // sealed as the new value.
            let earlier = before.as_ref().and_then(|before| ciphertext_at(before, pointer));
            let owner = self.owner_before(pointer);
            let tail = earlier
                .filter(|_| owner.is_some())
                .and_then(|ciphertext| ciphertext.get(ciphertext.len().checked_sub(TELLING_CHARS)?..));
            suspects += usize::from(has_form);
            if suspects > SECRETS_PER_CONFIG_MAX {
                return Err(too_many(pointer));
            }
            let is_ordinary = owner.is_none() && earlier == Some(text);
            if is_ordinary || !(has_form || tail.is_some_and(|tail| text.contains(tail))) {
                return Ok(());
            }

            let owner = owner.filter(|_| earlier == Some(text));
            let value = self.value_of(pointer, text, owner)?.filter(|_| document.place(pointer).is_ok());
            let value = match value {
                Some(value) => value,
                None if owner.is_some() || is_stored => return Err(SecretError::Lost(self.id.clone())),
                None => return Err(SecretError::invalid(pointer, FOREIGN)),
            };
            values.push((pointer.to_owned(), value));
            carried
                .insert(pointer.to_owned(), (text.to_owned(), owner.unwrap_or(&self.id.environment).clone()));
            Ok(())
        })?;

        for (pointer, json) in &values {
            document.set_place(pointer, JsonNode::Scalar(json));
        }
        self.content = text_of(&document)?;
        self.carried = carried;
        Ok(self)
    }

    /// The environment whose layer had sealed this pointer before the write.
    fn owner_before(&self, pointer: &str) -> Option<&domain::EnvironmentName> {
        let place = self.before.as_ref()?.secrets().iter().find(|place| place.pointer == pointer)?;
        if let SecretForm::Sealed(owner) = &place.form { Some(owner) } else { None }
    }

    fn value_of(
        &self,
        pointer: &str,
        ciphertext: &str,
        owner: Option<&domain::EnvironmentName>,
    ) -> Result<Option<String>, SecretError> {
        let state = &self.opener.state;
        let owner = owner.unwrap_or(&self.id.environment);
        if let Some(environment) = state.withholding_environment(&self.id.environment_id(), owner) {
            return Err(SecretError::NotInherited { config: self.id.clone(), environment });
        }
        // Without a seed, the ciphertext can only be that of a dry run.
        state
            .seed(&self.id.project)
            .map_or(Ok(None), |_| self.opener.open_value(&self.id, owner, pointer, ciphertext))
    }

    /// The pointers to seal, sorted; none leads into another. `marked` are those of the schemas.
    pub(super) fn pointers(&self, marked: &[String]) -> Result<Vec<String>, Error> {
        let document = tree(&self.content)?;
        let lack = |pointer: &str| match document.place(pointer) {
            Ok(value)
                if value.is_null()
                    && self.mode == LayerMode::Merge
                    && !self.carried.contains_key(pointer) =>
            {
                Some("is null, which removes the member of the base".to_owned())
            }
            Ok(_) => None,
            Err(PlaceFault::Malformed(rule)) => Some(format!("needs a JSON Pointer, which {rule}")),
            Err(PlaceFault::InArray) => Some("is inside an array; seal the whole array".to_owned()),
            Err(PlaceFault::Absent) => Some("has no value in the written document".to_owned()),
        };
        if let Some((pointer, rule)) = self.named.iter().find_map(|pointer| Some((pointer, lack(pointer)?))) {
            return Err(SecretError::invalid(pointer, rule).into());
        }

        // In sorted order, a pointer comes before those that lead into it.
        let kept = self
            .implied
            .iter()
            .chain(self.carried.keys())
            .filter(|pointer| !self.unsealed.contains(*pointer));
        let mut outermost: Vec<String> = Vec::new();
        for pointer in kept.chain(marked).chain(&self.named).collect::<BTreeSet<_>>() {
            if outermost.iter().any(|outer| is_within(pointer, outer)) || lack(pointer).is_some() {
                continue;
            }
            if pointer.len() > SECRET_POINTER_BYTES_MAX {
                let rule = format!("has a pointer of more than {SECRET_POINTER_BYTES_MAX} bytes");
                return Err(SecretError::invalid(pointer, rule).into());
            }
            if outermost.len() == SECRETS_PER_CONFIG_MAX {
                return Err(too_many(pointer).into());
            }
            outermost.push(pointer.clone());
        }

        for pointer in &self.unsealed {
            let is_inherited = self.owner_before(pointer).is_some_and(|owner| *owner != self.id.environment);
            let rule = if marked.iter().any(|outer| is_within(pointer, outer)) {
                "a schema marks it with x-secret"
            } else if outermost.iter().any(|outer| is_within(pointer, outer)) {
                "it is, or is part of, a value that this write seals"
            } else if !self.implied.contains(pointer) {
                "it is not sealed"
            } else if is_inherited && self.mode == LayerMode::Merge && lack(pointer).is_some() {
                "it belongs to a base"
            } else {
                continue;
            };
            return Err(SecretError::cannot_unseal(pointer, rule).into());
        }
        Ok(outermost)
    }

    /// The document to store. With `may_compare`, a value that is the same as before keeps its ciphertext. For any other
    /// writer, that would confirm a guess.
    pub(super) fn sealed(&self, pointers: Vec<String>, may_compare: bool) -> Result<Content, Error> {
        let own = &self.id.environment;
        let mut strings = Vec::new();
        let mut document = tree(&self.content)?;
        let before = self.before.as_ref().map(tree).transpose()?;

        for pointer in &pointers {
            let json =
                document.place(pointer).map_err(|_| Error::Internal("a secret has no value".into()))?.text();
            if MASKS.iter().chain(&UNSEAL_MASKS).any(|mask| *mask == json) {
                return Err(SecretError::invalid(
                    pointer,
                    "has the mask from a diff; write its ciphertext, or a new value",
                )
                .into());
            }

            let earlier = before.as_ref().filter(|_| may_compare && self.owner_before(pointer) == Some(own));
            let earlier = earlier.filter(|_| !self.unsealed.contains(pointer));
            let ciphertext = match (
                self.carried.get(pointer),
                earlier.and_then(|before| ciphertext_at(before, pointer)),
            ) {
                (Some((ciphertext, owner)), _) if owner == own => ciphertext.clone(),
                (_, Some(same)) if self.value_of(pointer, same, None)?.as_ref() == Some(&json) => {
                    same.to_owned()
                }
                _ => self.opener.seal_value(&self.id, pointer, &json)?,
            };
            strings.push(format!("\"{ciphertext}\""));
        }

        for (pointer, string) in pointers.iter().zip(&strings) {
            document.set_place(pointer, JsonNode::Scalar(string));
        }
        let places = pointers
            .into_iter()
            .map(|pointer| SecretPlace { pointer, form: SecretForm::Sealed(own.clone()) });
        Ok(text_of(&document)?.with_secrets(places.collect()))
    }
}
