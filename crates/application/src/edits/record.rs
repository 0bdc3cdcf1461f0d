//! Works out the edit of a write: the values that its author means to change.

use super::layer::LayerDocument;
use crate::error::Error;
use crate::layers::is_based;
use crate::ports::View;
use crate::request::{ChangeRoute, NamedValue, RequestContext};
use domain::{
    BindingChange, ChangeDirection, ChangeKind, ConfigId, ConfigWrite, Content, EditedValue, LayerEdit,
    Precondition, State,
};
use exact_json::{JsonNode, PlaceSet, parents, parse};
use flag_rules::KILL_POINTER;

/// Maximum number of values in the edit of one layer. Beyond that, their parents stand for them.
pub(super) const EDITED_VALUES_MAX: usize = 1000;

/// The documents that a write may have been made from.
#[derive(Clone, Copy)]
pub(crate) struct EditBasis<'a> {
    /// The view after the earlier requests.
    pub(crate) ahead: &'a View,
    /// The view before them, if the author has read that one.
    pub(crate) present: Option<&'a View>,
    /// The precondition that the author gave.
    pub(crate) given: Precondition,
    /// Whether any kill in the document is the present one, and not that of the author.
    pub(crate) keeps_kill: bool,
}

/// Whether a write to this layer needs its edit. A plain write does not, and so reads no document for it.
pub(crate) fn records_edit(ctx: &RequestContext, state: &State, id: &ConfigId, content: &Content) -> bool {
    state.has_edits()
        && (ctx.route.is_proposal()
            || ctx.write_options().duration_ms.is_some()
            || state.temporary_values(id).next().is_some()
            || content.as_str().contains("\"killed"))
}

/// The values that a merge patch or a list of operations names. They `may_be_derived` if its author has read the document.
pub(crate) fn named_by_patch(patch: &Content, is_merge: bool, may_be_derived: bool) -> Vec<NamedValue> {
    let Some(patch) = parse(patch.as_str()) else { return Vec::new() };
    if is_merge {
        let named = PlaceSet::between(Some(&JsonNode::Object(Vec::new())), Some(&patch), &[]);
        return named
            .iter()
            .map(|pointer| NamedValue { pointer: pointer.to_owned(), may_be_derived })
            .collect();
    }

    let JsonNode::Array(operations) = &patch else { return Vec::new() };
    let named = |operation: &JsonNode<'_>| {
        let text = |name| serde_json::from_str::<String>(&operation.place(name).ok()?.text()).ok();
        // The others read the document, and what they change shows in its differences.
        let sets_value = matches!(text("/op")?.as_str(), "add" | "remove" | "replace");
        sets_value.then_some(NamedValue { pointer: text("/path")?, may_be_derived })
    };
    operations.iter().filter_map(named).collect()
}

/// Gives a sealed write its edit. If it was made from the present document and earlier requests will change that, its
/// document becomes theirs with its own values.
pub(crate) async fn record_edit(
    ctx: &RequestContext,
    basis: EditBasis<'_>,
    write: &mut ConfigWrite,
    may_be_skipped: bool,
) -> Result<(), Error> {
    let ahead = LayerDocument::present(basis.ahead, &write.id)?;
    let read = basis.present.map(|view| LayerDocument::present(view, &write.id)).transpose()?;
    let options = ctx.write_options();
    let is_forward = ctx.direction == ChangeDirection::Forward && !matches!(ctx.route, ChangeRoute::Undo(_));

    let recording = Recording {
        new: ahead.after(write),
        read: read.unwrap_or_else(|| ahead.clone()),
        ahead,
        named: options.named.clone(),
        changes_form: rebinds(basis.ahead, write)
            || !write.sealing.unsealed.is_empty()
            || !write.sealing.marked.is_empty(),
        is_from_folder: !options.files.is_empty(),
        is_blind: is_forward
            && write.kind == ChangeKind::Update
            && matches!(basis.given, Precondition::Any | Precondition::Present),
        is_step: ctx.route.schedule().is_some(),
        keeps_kill: basis.keeps_kill,
    };
    let bytes = recording.read.bytes() + recording.ahead.bytes() + recording.new.bytes();
    let (edit, content) = ctx.work(bytes, move || recording.edit()).await??;

    // Without a version, a write that sets a value again would neither be scheduled nor meet the policies.
    let places: PlaceSet = edit.pointers().collect();
    let state = &basis.ahead.state;
    let names_temporary = options.files.is_empty()
        && state.temporary_values(&write.id).any(|(_, value)| places.overlaps(&value.pointer));
    if names_temporary || (ctx.route.schedule().is_some() && !places.is_empty()) {
        write.keep_same = false;
    }
    write.content = content;
    write.edit = Some(Box::new(LayerEdit { may_be_skipped, keeps_kill: basis.keeps_kill, ..edit }));
    Ok(())
}

fn rebinds(view: &View, write: &ConfigWrite) -> bool {
    let has_base = is_based(view, &write.id.environment_id());
    let layer = view.state.config(&write.id);
    let present = layer.map_or((&None, has_base), |layer| (&layer.binding, layer.inherits_binding));
    match &write.binding {
        BindingChange::Keep => false,
        BindingChange::Set(binding) => present != (binding, false),
        BindingChange::Inherit => present != (&None, has_base),
    }
}

#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
struct Recording {
    /// The layer that the author has read.
    read: LayerDocument,
    /// The layer after the earlier requests.
    ahead: LayerDocument,
    new: LayerDocument,
    named: Vec<NamedValue>,
    changes_form: bool,
    is_from_folder: bool,
    /// Whether the author has named no version, and so may never have seen the document.
    is_blind: bool,
    is_step: bool,
    keeps_kill: bool,
}

impl Recording {
    /// The edit, and the document of the write.
    fn edit(self) -> Result<(LayerEdit, Content), Error> {
        let (read, new) = (self.read.compared(), self.new.compared());
        let changes_form =
            self.changes_form || !self.new.has_form_of(&self.read) || !self.new.has_form_of(&self.ahead);
        let changed = read.changes_to(&new);
        let trees = [read.tree(), new.tree()];
        // Each is looked up in both documents. Of so many, those that differ are enough.
        let named: Vec<_> = if self.named.len() > EDITED_VALUES_MAX {
            Vec::new()
        } else {
            self.named.iter().map(|named| resolved(named, &trees, new.whole_values())).collect()
        };
        drop(trees);
        let mut edit = LayerEdit { base: self.ahead.content.digest(), changes_form, ..LayerEdit::default() };

        // A step that repeats the present document can only mean to return to it.
        let returns = self.is_step && changed.is_empty() && named.is_empty();
        let fixed: PlaceSet;
        let places: PlaceSet = if !changes_form && self.is_kill(&changed, &named) {
            edit.is_kill = true;
            fixed = [KILL_POINTER, "/state"].into_iter().collect();
            fixed.clone()
        } else if self.is_blind || self.is_from_folder {
            edit.kept = if changes_form { Vec::new() } else { self.untouched_secrets(&changed) };
            fixed = [""].into_iter().collect();
            fixed.clone()
        } else if changes_form {
            fixed = PlaceSet::default();
            [""].into_iter().collect()
        } else {
            fixed = named
                .iter()
                .filter(|named| !named.may_be_derived)
                .map(|named| named.pointer.as_str())
                .collect();
            let changed = if returns { self.ahead.changes_to(&self.new) } else { changed };
            let all = changed.iter().chain(named.iter().map(|named| named.pointer.as_str()));
            all.collect::<PlaceSet>().outermost(EDITED_VALUES_MAX)
        };

        // A step waits for the earlier ones, so their values are what it must find.
        let made_from = if self.is_step { self.ahead.compared() } else { read }.digests(places.iter());
        let value = |(pointer, digest): (&str, _)| EditedValue {
            pointer: pointer.to_owned(),
            made_from: (!fixed.covers(pointer)).then_some(digest),
        };
        edit.values = places.iter().zip(made_from).map(value).collect();

        let content = if self.read.content == self.ahead.content {
            self.new.content
        } else {
            self.ahead.with_values_of(&self.new, &places, &edit.kept)?.content
        };
        Ok((edit, content))
    }

    fn is_kill(&self, changed: &PlaceSet, named: &[NamedValue]) -> bool {
        let is_of_kill = |pointer: &str| [KILL_POINTER, "/state"].contains(&pointer);
        let is_killed = |layer: JsonNode<'_>| {
            // A switch that turns a feature on for everyone must not outlast a real kill.
            flag_rules::has_kill_switch(&layer)
                && !flag_rules::forces_on(&layer)
                && !layer.place("/state").is_ok_and(|state| state.text() == r#""DISABLED""#)
        };
        self.new.is_flag
            && !self.is_from_folder
            && !self.keeps_kill
            && changed.iter().all(is_of_kill)
            && named.iter().all(|named| is_of_kill(&named.pointer) || named.pointer == "/targeting")
            && parse(self.new.content.as_str()).is_some_and(is_killed)
    }

    fn untouched_secrets(&self, changed: &PlaceSet) -> Vec<String> {
        let secrets = self.new.content.secrets().iter().map(|place| place.pointer.clone());
        secrets.filter(|pointer| !changed.overlaps(pointer)).collect()
    }
}

/// The value that edits know in place of a named one: a list, a secret and the rule of a flag have no parts.
fn resolved(named: &NamedValue, trees: &[Option<JsonNode<'_>>], whole: &[&str]) -> NamedValue {
    let is_whole = |pointer: &str| whole.contains(&pointer);
    let any_value = |pointer: &str, test: fn(&JsonNode<'_>) -> bool| {
        trees.iter().flatten().any(|tree| tree.place(pointer).is_ok_and(test))
    };

    let has_no_parts =
        |parent: &&str| is_whole(parent) || any_value(parent, |node| !matches!(node, JsonNode::Object(_)));
    if let Some(parent) = parents(&named.pointer).filter(has_no_parts).last() {
        return NamedValue { pointer: parent.to_owned(), may_be_derived: true };
    }
    let is_collection =
        is_whole(&named.pointer) || any_value(&named.pointer, |node| matches!(node, JsonNode::Array(_)));
    NamedValue { pointer: named.pointer.clone(), may_be_derived: named.may_be_derived && is_collection }
}
