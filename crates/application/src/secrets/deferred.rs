//! An unseal in a change request. The request has ciphertext, so the log, its readers and its candidates get no
//! plaintext before it is applied.

use super::opener::{ciphertext_at, effort};
use super::seal::WriteSealer;
use super::values::{WrittenValues, text_of, tree};
use crate::error::{Error, SecretError};
use domain::{ConfigWrite, Content, DeferredUnseal, SecretForm, SecretPlace, is_within};
use exact_json::JsonNode;
use std::collections::BTreeSet;

/// What a request shows for a value that it unseals, and for one that it also replaces.
pub(super) const UNSEAL_MASKS: [&str; 2] = [r#""(unsealed)""#, r#""(replaced and unsealed)""#];

impl WrittenValues {
    /// The document that a request stores. `secrets` are the pointers that stay sealed after it.
    pub(super) fn deferred(mut self, secrets: Vec<String>) -> Result<(Content, DeferredUnseal), Error> {
        let document = tree(&self.content)?;
        let before = self.before.as_ref().map(tree).transpose()?;
        let mut all: BTreeSet<&String> = secrets.iter().collect();
        let mut rewritten = Vec::new();
        for pointer in &self.unsealed {
            // New ciphertext makes the document differ, so that reviews and rollouts find whom the change reaches.
            let carried = self.carried.remove(pointer).map(|(ciphertext, _)| ciphertext);
            if carried.is_some() || document.place(pointer).is_ok_and(|value| !value.is_null()) {
                all.insert(pointer);
            }
            let stored = before.as_ref().and_then(|before| ciphertext_at(before, pointer));
            if carried.is_none() || carried.as_deref() != stored {
                rewritten.push(pointer.clone());
            }
        }

        let outermost = all
            .iter()
            .filter(|pointer| !all.iter().any(|outer| outer != *pointer && is_within(pointer, outer)));
        let content = self.sealed(outermost.map(|pointer| (*pointer).clone()).collect(), true)?;
        let digest = content.digest();
        Ok((content, DeferredUnseal { digest, secrets, rewritten }))
    }
}

impl WriteSealer<'_> {
    /// Puts the plaintext into the write of a request. Its author had the permission at the submission.
    pub(crate) async fn unseal_deferred(self, write: &mut ConfigWrite) -> Result<(), Error> {
        let Some(deferred) = write.sealing.deferred.clone() else { return Ok(()) };
        let opener = self.secrets.opener(&self.view.state, &write.id.project).await;
        let id = write.id.clone();
        let stored = write.content.clone();
        let unseal = move || -> Result<Content, Error> {
            let (mut places, released): (Vec<_>, Vec<_>) =
                stored.secrets().iter().cloned().partition(|place| deferred.secrets.contains(&place.pointer));
            let plain = opener.open(&id, &stored.with_secrets(released))?;

            let mut inner = Vec::new();
            let mut document = tree(&plain)?;
            // A part of an unsealed value may stay secret.
            for pointer in
                deferred.secrets.iter().filter(|pointer| places.iter().all(|kept| kept.pointer != **pointer))
            {
                let value = document.place(pointer).map_err(|_| SecretError::Lost(id.clone()))?;
                inner.push((pointer, format!("\"{}\"", opener.seal_value(&id, pointer, &value.text())?)));
            }

            for (pointer, string) in &inner {
                document.set_place(pointer, JsonNode::Scalar(string));
                places.push(SecretPlace {
                    pointer: (*pointer).clone(),
                    form: SecretForm::Sealed(id.environment.clone()),
                });
            }
            places.sort_by(|a, b| a.pointer.cmp(&b.pointer));
            Ok(text_of(&document)?.with_secrets(places))
        };

        write.content = self.ctx.work(effort(&write.content), unseal).await??;
        write.digest = None;
        Ok(())
    }
}

/// Puts words in place of the ciphertext that the write will unseal, in a document that may have it.
pub(crate) fn label_unsealed(shown: &mut Content, write: &ConfigWrite) -> Result<(), Error> {
    let Some(deferred) = &write.sealing.deferred else { return Ok(()) };
    let proposed = tree(&write.content)?;
    let mut document = tree(shown)?;
    let (released, kept): (Vec<_>, Vec<_>) =
        shown.secrets().iter().cloned().partition(|SecretPlace { pointer, .. }| {
            write.sealing.unsealed.contains(pointer)
                && ciphertext_at(&document, pointer) == ciphertext_at(&proposed, pointer)
        });
    for SecretPlace { pointer, .. } in &released {
        let mask = UNSEAL_MASKS[usize::from(deferred.rewritten.contains(pointer))];
        document.set_place(pointer, JsonNode::Scalar(mask));
    }
    *shown = text_of(&document)?.with_secrets(kept);
    Ok(())
}

/// Removes the plaintext from a write that [exposes](domain::SealTerms::exposes_plaintext) it.
pub(crate) fn hide_unsealed(write: &mut ConfigWrite) -> Result<(), Error> {
    let mut document = tree(&write.content)?;
    let mut places = write.content.secrets().to_vec();
    for pointer in &write.sealing.unsealed {
        if document.place(pointer).is_ok() {
            document.set_place(pointer, JsonNode::Scalar(UNSEAL_MASKS[0]));
            places.retain(|place| !is_within(&place.pointer, pointer));
        }
    }
    write.content = text_of(&document)?.with_secrets(places);
    Ok(())
}
