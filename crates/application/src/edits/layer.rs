//! The own layer of an environment, as edits compare and merge it. Secrets stay ciphertext, so this needs no key.

use crate::error::{DocumentFault, Error};
use crate::layers::{is_based, is_flag_layer};
use crate::ports::View;
use domain::limits::DOCUMENT_BYTES_MAX;
use domain::{ChangeKind, ConfigId, ConfigRevision, ConfigWrite, Content, Digest, LayerMode, SecretPlace};
use exact_json::{JsonNode, PlaceSet, parse};
use flag_rules::KILL_POINTER;

/// The values of a flag that are merged as a whole.
const WHOLE_IN_FLAG: [&str; 2] = ["/targeting", "/variants"];

#[derive(Clone, Debug)]
pub(crate) struct LayerDocument {
    /// Empty if the layer hides the config, or if there is no config. An environment with a base that has no layer of
    /// its own counts as having an empty merge patch, so two first overrides of different values both stay.
    pub(crate) content: Content,
    pub(crate) mode: LayerMode,
    pub(crate) is_stored: bool,
    pub(crate) is_flag: bool,
}

/// A layer in the form in which its values are compared.
pub(super) struct ComparedLayer {
    text: String,
    mode: LayerMode,
    is_flag: bool,
}

impl LayerDocument {
    /// The layer in this view.
    pub(crate) fn present(view: &View, id: &ConfigId) -> Result<Self, Error> {
        let Some(layer) = view.state.config(id) else { return Ok(Self::of_version(view, id, None)) };
        // The version is missing only if a concurrent write replaced it and it was then pruned.
        let stored = view.archive.config_revision(id, layer.version)?.ok_or(Error::Contended)?;
        Ok(Self::of_version(view, id, Some(&stored)))
    }

    /// `None` stands for no layer, and so does a deletion.
    pub(crate) fn of_version(view: &View, id: &ConfigId, stored: Option<&ConfigRevision>) -> Self {
        let is_flag = is_flag_layer(&view.state, id);
        let (content, mode) = match stored.filter(|stored| stored.kind != ChangeKind::Delete) {
            Some(stored) => (stored.content.clone(), stored.mode),
            None if is_based(view, &id.environment_id()) => {
                (Content::from_compact("{}").ok(), LayerMode::Merge)
            }
            None => (None, LayerMode::Replace),
        };
        let is_stored = stored.is_some_and(|stored| stored.kind != ChangeKind::Delete);
        Self { content: content.unwrap_or_else(Content::empty), mode, is_stored, is_flag }
    }

    /// This layer after the write.
    pub(crate) fn after(&self, write: &ConfigWrite) -> Self {
        Self { content: write.content.clone(), mode: write.mode, is_stored: true, is_flag: self.is_flag }
    }

    pub(crate) fn bytes(&self) -> usize {
        self.content.as_str().len()
    }

    /// Whether both have a document, and combine it with the base in the same way.
    pub(crate) fn has_form_of(&self, other: &Self) -> bool {
        self.mode == other.mode && self.bytes() > 0 && other.bytes() > 0
    }

    pub(super) fn compared(&self) -> ComparedLayer {
        let of_flag =
            self.is_flag.then(|| flag_rules::compared_form(self.content.as_str(), self.is_merged()));
        let text = of_flag.flatten().unwrap_or_else(|| self.content.as_str().to_owned());
        ComparedLayer { text, mode: self.mode, is_flag: self.is_flag }
    }

    /// The places at which the other layer differs from this one.
    pub(crate) fn changes_to(&self, other: &Self) -> PlaceSet {
        self.compared().changes_to(&other.compared())
    }

    /// This layer with the values that `source` has at these places. The secrets at `kept` stay as they are here.
    pub(crate) fn with_values_of(
        &self,
        source: &Self,
        places: &PlaceSet,
        kept: &[String],
    ) -> Result<Self, Error> {
        let kept: PlaceSet = kept.iter().map(String::as_str).collect();
        if places.covers("") && kept.is_empty() {
            return Ok(source.clone());
        }
        let Some((own, theirs)) = parse(self.content.as_str()).zip(parse(source.content.as_str())) else {
            return Ok(if places.is_empty() { self.clone() } else { source.clone() });
        };

        let text = if places.covers("") {
            copied(theirs, &own, kept.iter()).text()
        } else if self.is_flag && (places.covers("/targeting") != places.covers(KILL_POINTER)) {
            self.flag_with_values_of([&own, &theirs], source, places)
        } else {
            copied(own, &theirs, places.iter().filter(|place| !self.is_flag || *place != KILL_POINTER)).text()
        };
        let too_large =
            |bytes| DocumentFault::TooLarge { field: "merged content", bytes, bytes_max: DOCUMENT_BYTES_MAX };
        let content = Content::from_compact(&text).map_err(|error| too_large(error.bytes))?;

        let is_theirs = |place: &&SecretPlace| places.covers(&place.pointer) && !kept.covers(&place.pointer);
        let own_secrets = self.content.secrets().iter().filter(|place| !is_theirs(place));
        let mut secrets: Vec<_> =
            own_secrets.chain(source.content.secrets().iter().filter(is_theirs)).cloned().collect();
        secrets.sort_by(|one, other| one.pointer.cmp(&other.pointer));
        Ok(Self { content: content.with_secrets(secrets), is_stored: true, ..self.clone() })
    }

    /// The rule and the kill of a flag are stored as one value, and here each comes from another side.
    fn flag_with_values_of(
        &self,
        [own, theirs]: [&JsonNode<'_>; 2],
        source: &Self,
        places: &PlaceSet,
    ) -> String {
        let differences = self.changes_to(source);
        let plain = places.iter().filter(|place| *place != KILL_POINTER);
        if [KILL_POINTER, "/targeting"].iter().all(|place| places.covers(place) || !differences.covers(place))
        {
            return copied(own.clone(), theirs, plain.chain(["/targeting"])).text();
        }

        let is_merged = self.is_merged();
        let rule_of = |layer| flag_rules::without_kill(layer, is_merged);
        let unkilled = copied(rule_of(own), &rule_of(theirs), plain);
        let killed = if places.covers(KILL_POINTER) { theirs } else { own };
        flag_rules::with_kill_of(killed, &unkilled, is_merged).unwrap_or_else(|| unkilled.text())
    }

    fn is_merged(&self) -> bool {
        self.mode == LayerMode::Merge
    }
}

fn copied<'a, 'text>(
    mut target: JsonNode<'text>,
    source: &JsonNode<'text>,
    places: impl Iterator<Item = &'a str>,
) -> JsonNode<'text> {
    for place in places {
        target.copy_place(source, place);
    }
    target
}

impl ComparedLayer {
    pub(super) fn tree(&self) -> Option<JsonNode<'_>> {
        parse(&self.text)
    }

    pub(super) fn whole_values(&self) -> &'static [&'static str] {
        if self.is_flag { &WHOLE_IN_FLAG } else { &[] }
    }

    /// Layers of different modes differ as a whole.
    pub(super) fn changes_to(&self, other: &Self) -> PlaceSet {
        if self.mode != other.mode {
            return [""].into_iter().collect();
        }
        PlaceSet::between(self.tree().as_ref(), other.tree().as_ref(), self.whole_values())
    }

    /// The digests of the values at these pointers. A missing value has one too.
    pub(super) fn digests<'a>(&self, pointers: impl IntoIterator<Item = &'a str>) -> Vec<Digest> {
        let tree = self.tree();
        let mode: &[u8] = match self.mode {
            LayerMode::Replace => b"replace",
            LayerMode::Merge => b"merge",
            LayerMode::Hide => b"hide",
        };
        let digest = |pointer: &str| {
            let value = tree.as_ref().and_then(|tree| tree.place(pointer).ok()).map(JsonNode::text);
            Digest::of(&[mode, b"\0", value.unwrap_or_default().as_bytes()])
        };
        pointers.into_iter().map(digest).collect()
    }
}
