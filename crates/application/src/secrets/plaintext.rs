//! Keeps credentials out of the plaintext of protected environments. No refusal quotes a value.

use crate::error::{Error, Hazard};
use crate::request::RequestContext;
use domain::limits::{SECRET_POINTER_BYTES_MAX, SECRETS_PER_CONFIG_MAX};
use domain::{CIPHERTEXT_PREFIX, ConfigId, Content, SecretForm, SecretPlace, is_within};
use exact_json::{SuspectValue, parse, visit_suspects};
use std::collections::BTreeSet;

/// Maximum number of values that a refusal names. It counts the others.
const NAMED_MAX: usize = 20;
/// Maximum length of a pointer in a refusal, in bytes.
const POINTER_BYTES_MAX: usize = 200;

/// The credentials that a document has as plaintext.
pub(crate) struct PlainCredentials(Vec<PlainCredential>);

struct PlainCredential {
    pointer: String,
    value: String,
    /// Where and what it is.
    description: String,
}

impl PlainCredentials {
    /// `None` if there are none. The writer has declared the values at `unsealed` public.
    pub(crate) async fn of(
        ctx: &RequestContext,
        id: &ConfigId,
        content: &Content,
        unsealed: Vec<String>,
    ) -> Result<Option<Self>, Error> {
        let (id, document) = (id.clone(), content.clone());
        let search = move || {
            let mut found = Vec::new();
            each_suspect(&id, &document, &mut |suspect| {
                if suspect.is_credential && !unsealed.iter().any(|outer| is_within(suspect.pointer, outer)) {
                    let line = suspect.line.map_or_default(|number| format!("line {number} of "));
                    let description =
                        format!("{line}{} {}", place_text(suspect.pointer), suspect.reason.text());
                    let (pointer, value) = (suspect.pointer.to_owned(), suspect.text.to_owned());
                    found.push(PlainCredential { pointer, value, description });
                }
            });
            (!found.is_empty()).then_some(Self(found))
        };
        ctx.work(content.as_str().len(), search).await
    }

    /// Describes those that the earlier document has not shown already; `None` if there are none. For a writer who
    /// may not read that document, a value must have kept its place, or else the result would confirm a guess.
    pub(crate) async fn new_since(
        &self,
        ctx: &RequestContext,
        id: &ConfigId,
        before: Option<Content>,
        may_read: bool,
    ) -> Result<Option<String>, Error> {
        let (id, before) = (id.clone(), before.unwrap_or_else(Content::empty));
        let bytes = before.as_str().len();
        let identity =
            move |pointer: &str, value: &str| ((!may_read).then(|| pointer.to_owned()), value.to_owned());
        let search = move || {
            let mut known = BTreeSet::new();
            each_suspect(&id, &before, &mut |suspect| {
                known.insert(identity(suspect.pointer, suspect.text));
            });
            known
        };
        let known = ctx.work(bytes, search).await?;
        let new = self.0.iter().filter(|found| !known.contains(&identity(&found.pointer, &found.value)));
        Ok(listed(new.map(|found| found.description.clone())))
    }
}

/// The refusal of new credentials in a protected config. `is_own` says whether the change has written them there.
pub(crate) fn credentials_refused(id: &ConfigId, found: &str, is_own: bool) -> Error {
    let ConfigId { environment, key, .. } = id;
    let verb = if is_own { "have" } else { "inherit" };
    let cause = format!(
        "{environment} is protected, and {key} would {verb} plaintext that every reader sees: {found}"
    );
    if is_own {
        return Error::sealable_plaintext(id, &cause);
    }
    Error::unsafe_change(
        Hazard::Plaintext,
        Some(id),
        format!("{cause}; seal such values in the layer that has them"),
    )
}

/// The document, with its suspected values named as secrets.
pub(super) fn with_suspects_named(id: &ConfigId, content: Content) -> Content {
    let mut places = content.secrets().to_vec();
    let mut has_room = true;
    each_suspect(id, &content, &mut |SuspectValue { sealable, .. }| {
        if has_room && !places.iter().any(|place| is_within(sealable, &place.pointer)) {
            places.push(SecretPlace { pointer: sealable.to_owned(), form: SecretForm::Open });
            // The first pointer beyond a limit refuses the write.
            has_room = places.len() <= SECRETS_PER_CONFIG_MAX && sealable.len() <= SECRET_POINTER_BYTES_MAX;
        }
    });
    content.with_secrets(places)
}

fn each_suspect(id: &ConfigId, content: &Content, each: &mut dyn FnMut(SuspectValue<'_>)) {
    let Some(document) = parse(content.as_str()) else { return };
    visit_suspects(id.key.as_str(), &document, &mut |suspect| {
        if !suspect.text.starts_with(CIPHERTEXT_PREFIX) {
            each(suspect);
        }
    });
}

/// A pointer in a refusal.
pub(crate) fn place_text(pointer: &str) -> &str {
    if pointer.is_empty() {
        "the document"
    } else {
        &pointer[..pointer.floor_char_boundary(POINTER_BYTES_MAX)]
    }
}

/// The first items, and the number of the others; `None` if there are none.
pub(crate) fn listed(mut items: impl Iterator<Item = String>) -> Option<String> {
    let named: Vec<_> = items.by_ref().take(NAMED_MAX).collect();
    let more = match items.count() {
        0 => String::new(),
        count => format!(", and {count} more"),
    };
    (!named.is_empty()).then(|| named.join(", ") + &more)
}
