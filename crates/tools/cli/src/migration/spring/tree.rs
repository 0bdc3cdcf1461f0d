//! Properties as a tree, and the way in which Spring's binder lets one source override another: value by value, and
//! lists as a whole. Unlike in JSON, a name can have both a value and names below it.

use super::json::{self, SpringMember};
use super::name::{self, ElementForm, NameElement};
use super::scalar::{quoted, unquoted};
use super::source::FlatProperty;
use crate::migration::findings::Findings;
use guardian_toolkit::failure::{Failure, Result};
use std::collections::BTreeMap;
use std::mem;

/// The empty string as JSON.
const EMPTY: &str = "\"\"";

/// Where a source comes from. A value is own if any source that sets it is. It is specific if the last one is, or if
/// a specific source of the application's own overrides a shared one.
#[derive(Clone, Copy, Debug, Default)]
pub struct SourceKind {
    /// From the application's own files, not from the shared ones.
    pub is_own: bool,
    /// Active in this environment, but not in its base.
    pub is_specific: bool,
}

/// A name with its value and the names below it.
#[derive(Clone, Debug, Default)]
pub struct PropertyTree {
    /// The last element of the name, as it is written.
    name: String,
    id: String,
    /// The whole name, as the source of the value first wrote it. Its elements may differ from the names in the tree.
    written: Vec<NameElement>,
    is_index: bool,
    /// Whether the application's own files have this name.
    is_own: bool,
    /// The file, the line and the whole name, for messages.
    label: String,
    value: Option<TreeValue>,
    children: Vec<Self>,
    /// The positions in `children`, by name and by id.
    positions: BTreeMap<String, usize>,
}

/// A scalar or a whole list.
#[derive(Clone, Debug, Default)]
struct TreeValue {
    json: String,
    spelling: String,
    /// Whether a lower source has a value for this name that is not empty.
    overrides: bool,
    /// Whether a shared source has a value for this name.
    is_shared: bool,
    kind: SourceKind,
}

impl PropertyTree {
    /// Adds a property of one section. Call [`Self::collect_lists`] after the last one.
    pub fn insert(&mut self, property: FlatProperty, findings: &mut Findings) -> Result {
        let FlatProperty { name, json, place } = property;
        let mut node = self;
        for (at, element) in name.iter().enumerate() {
            let id = element.id();
            let position = node.position(&element.text, &id).unwrap_or_else(|| {
                let label = format!("{place}: {}", name::spelling(&name[..=at]));
                let written = name[..=at].to_vec();
                node.push(Self { name: element.text.clone(), id, written, label, ..Self::default() })
            });
            node = &mut node.children[position];
            node.is_index |= element.form == ElementForm::Index;
        }

        let Some(json) = json else { return Ok(()) };
        let spelling = name::spelling(&name);
        if node.value.is_none() {
            node.written = name;
        } else if !name::is_same_text(&node.written, &name) {
            warn_of_spelling(&format!("{place}: {spelling}"), &node.written, findings);
        }

        // Spring's binder looks for the canonical spelling first, so that one counts wherever it stands.
        if let Some(earlier) = node.value.as_ref().filter(|earlier| earlier.json != json) {
            let both = format!("{place}: {spelling} repeats {} with another value", earlier.spelling);
            let is_canonical = name::is_canonical(&spelling);
            if earlier.spelling != spelling && is_canonical == name::is_canonical(&earlier.spelling) {
                let failure = Failure::usage(format!("{both}, and Spring may take either"));
                return Err(failure.advise("remove one of them, or put keys of a map in brackets: [key]"));
            }
            let wins = is_canonical || earlier.spelling == spelling;
            findings.warn(format_args!("{both}; the {} one counts", if wins { "later" } else { "earlier" }));
            if !wins {
                return Ok(());
            }
        }

        node.value = Some(TreeValue { json, spelling, ..TreeValue::default() });
        Ok(())
    }

    /// Turns the indexes 0, 1, 2… into lists. Other numbers stay keys of a map.
    pub fn collect_lists(&mut self, findings: &mut Findings) -> Result {
        self.children.iter_mut().try_for_each(|child| child.collect_lists(findings))?;
        // The root has no label. It is always an object.
        let may_be_list = self.value.is_none() && !self.label.is_empty();
        if may_be_list && self.children.iter().any(|child| child.is_index) && !self.make_list(findings)? {
            findings.warn(format_args!("{} becomes an object: its indexes are not 0, 1, 2…", self.label));
        }
        Ok(())
    }

    /// Overrides the tree with the tree of a section.
    pub fn merge(&mut self, mut upper: Self, kind: SourceKind, findings: &mut Findings) -> Result {
        self.match_lists(&mut upper, findings)?;

        if let Some(mut value) = upper.value {
            let earlier = self.value.as_ref().map_or_default(|earlier| earlier.kind);
            // The shared config is served too, so a name of the shared files and one of the application's both stay.
            if self.value.is_none() || (kind.is_own && !earlier.is_own) {
                self.written = upper.written;
            } else if kind.is_own == earlier.is_own && !name::is_same_text(&self.written, &upper.written) {
                warn_of_spelling(&upper.label, &self.written, findings);
            }

            value.overrides = self.value.as_ref().is_some_and(|it| it.overrides || it.json != EMPTY);
            value.kind.is_own = kind.is_own || earlier.is_own;
            value.is_shared = !kind.is_own || self.value.as_ref().is_some_and(|it| it.is_shared);
            value.kind.is_specific =
                kind.is_specific || (earlier.is_specific && earlier.is_own && value.is_shared);
            self.value = Some(value);
            self.label = upper.label;
        }

        for child in upper.children {
            let position = self.position(&child.name, &child.id).unwrap_or_else(|| {
                let name = child.name.clone();
                let id = child.id.clone();
                let label = child.label.clone();
                let written = child.written.clone();
                self.push(Self { name, id, written, label, ..Self::default() })
            });
            let lower = &mut self.children[position];
            if kind.is_own && !lower.is_own && lower.name != child.name {
                lower.name.clone_from(&child.name);
                self.positions.insert(child.name.clone(), position);
            }
            lower.is_own |= kind.is_own;
            lower.merge(child, kind, findings)?;
        }
        Ok(())
    }

    /// Removes the empty values of names that have names below them, as after `db:` without members. An empty value
    /// that overrides another stays.
    pub fn remove_empty_parents(&mut self, findings: &mut Findings) {
        let is_idle = |value: &mut TreeValue| value.json == EMPTY && !value.overrides;
        if !self.children.is_empty() && self.value.take_if(is_idle).is_some() {
            findings.warn(format_args!("{} is empty, which does not remove the names below it", self.label));
        }
        for child in &mut self.children {
            child.remove_empty_parents(findings);
        }
    }

    /// Removes the values that the application does not set and that `shared` provides.
    pub fn remove_shared(&mut self, shared: &Self, findings: &mut Findings) {
        let is_shared = |value: &TreeValue| shared.value.as_ref().is_some_and(|it| it.json == value.json);
        let had_value = self.value.take_if(|value| !value.kind.is_own && is_shared(value)).is_some();
        if shared.value.is_some() && !had_value && self.value.is_none() && self.children.is_empty() {
            findings.warn(format_args!("{} is shared, but not every application has it", shared.label));
        }
        let mut is_kept = vec![true; self.children.len()];
        for other in &shared.children {
            let Some(position) = self.position(&other.name, &other.id) else {
                Self::default().remove_shared(other, findings);
                continue;
            };
            let child = &mut self.children[position];
            let is_own_object = child.is_own && child.value.is_none();
            child.remove_shared(other, findings);
            is_kept[position] = is_own_object || child.value.is_some() || !child.children.is_empty();
        }
        let children = self.take_children().into_iter().zip(is_kept);
        self.extend(children.filter_map(|(child, is_kept)| is_kept.then_some(child)));
    }

    /// Gives each value the name with which it was written, because `getProperty` and placeholders find a name with
    /// capitals or underscores only in that spelling. Beside `phone.max`, `PHONE.template` becomes one member with a dot.
    /// Call it last: the tree can no longer be merged.
    pub fn keep_spellings(&mut self, findings: &mut Findings) {
        let depth = self.written.len();
        for mut child in self.take_children() {
            if let Some(own) = child.written.get(depth).filter(|_| child.value.is_some()) {
                child.name.clone_from(&own.text);
            }
            let name = child.name.clone();
            let mut respelled = Vec::new();
            child.take_respelled(depth, &name, &mut respelled, findings);

            if respelled.is_empty() || child.value.is_some() || !child.children.is_empty() {
                child.keep_spellings(findings);
                self.push(child);
            }
            self.extend(respelled.into_iter());
        }
    }

    /// Takes out the values below this name whose element at `depth` is not `name`. Each is named from that element on.
    fn take_respelled(&mut self, depth: usize, name: &str, taken: &mut Vec<Self>, findings: &mut Findings) {
        for mut child in self.take_children() {
            let count = taken.len();
            let rest = child.written.get(depth..).unwrap_or_default();
            if child.value.is_some() && rest.first().is_some_and(|own| own.text != name) {
                if rest.iter().all(NameElement::is_ordinary) {
                    taken.push(Self {
                        name: name::spelling(rest),
                        id: rest.iter().map(NameElement::id).collect::<Vec<_>>().join("."),
                        label: child.label.clone(),
                        value: child.value.take(),
                        ..Self::default()
                    });
                } else {
                    findings.warn(format_args!(
                        "{} is stored with the spelling {name} for {}",
                        child.label, rest[0].text
                    ));
                }
            }
            child.take_respelled(depth, name, taken, findings);

            if taken.len() == count || child.value.is_some() || !child.children.is_empty() {
                self.push(child);
            }
        }
    }

    /// The members of the JSON object. If `a` has both a value and the name `b` below it, they are `a` and `a.b`.
    pub fn members(&self, findings: &mut Findings) -> Result<Vec<SpringMember>> {
        let mut members = Vec::new();
        let mut labels = BTreeMap::new();
        for child in &self.children {
            let below = child.members(findings)?;
            let first = members.len();
            let name = &child.name;
            let id = &child.id;
            match &child.value {
                None => members.push(SpringMember::object(name, id, below)),
                Some(value) => {
                    if let Some(member) = below.first() {
                        findings.warn(format_args!(
                            "{} has a value and names below it, which become members like \"{name}.{}\"",
                            child.label, member.name
                        ));
                    }
                    members.push(SpringMember::value(name, id, &value.json, value.kind.is_specific));
                    members.extend(below.into_iter().map(|member| member.beside(name, id)));
                }
            }

            // A member with a dot, such as `a.b`, can also come from a key in brackets.
            for SpringMember { name, .. } in &members[first..] {
                if let Some(other) = labels.insert(name.clone(), &child.label) {
                    let both = format!("{other} and {} both need the member {name:?}", child.label);
                    return Err(
                        Failure::usage(both).advise("write both names with brackets, or both without")
                    );
                }
            }
        }
        Ok(members)
    }

    /// Brings two sources to one form if one of them has a list here.
    fn match_lists(&mut self, upper: &mut Self, findings: &mut Findings) -> Result {
        if self.has_list() {
            if let Some(value) = upper.value.as_mut().filter(|value| !value.json.starts_with('[')) {
                value.json = split(&value.json);
            } else if upper.value.is_none() && upper.has_numbers() && !upper.make_list(findings)? {
                let reason = format!("{} overrides a list, but its indexes are not 0, 1, 2…", upper.label);
                return Err(
                    Failure::usage(reason).advise("Spring replaces a list as a whole: repeat all items")
                );
            }
        } else if upper.has_list() && self.has_numbers() && !self.make_list(findings)? {
            let reason = format!("{} is a list, but {} is a map with numbers", upper.label, self.label);
            return Err(Failure::usage(reason).advise("write the keys of a map with dots: name.0"));
        }
        Ok(())
    }

    /// Moves the numbered children into a list; false if their numbers are not 0, 1, 2…
    fn make_list(&mut self, findings: &mut Findings) -> Result<bool> {
        let numbered = self.children.iter().filter_map(|child| Some((name::index(&child.name)?, child)));
        let items: BTreeMap<usize, &Self> = numbered.collect();
        if !items.keys().copied().eq(0..items.len()) {
            return Ok(false);
        }
        for item in items.values() {
            if item.written.split_last().is_some_and(|(_, list)| !name::is_same_text(list, &self.written)) {
                warn_of_spelling(&item.label, &self.written, findings);
            }
        }
        let items = items.values().map(|item| item.item(findings)).collect::<Result<Vec<_>>>()?;
        self.value = Some(TreeValue { json: format!("[{}]", items.join(",")), ..TreeValue::default() });
        let children = self.take_children();
        self.extend(children.into_iter().filter(|child| name::index(&child.name).is_none()));
        Ok(true)
    }

    /// The JSON of an item of a list.
    fn item(&self, findings: &mut Findings) -> Result<String> {
        match &self.value {
            None => {
                let mut object = self.clone();
                object.keep_spellings(findings);
                Ok(json::object(&object.members(findings)?))
            }
            Some(value) if self.children.is_empty() => Ok(value.json.clone()),
            Some(_) => Err(Failure::usage(format!("{} is both a value and an object", self.label))),
        }
    }

    fn has_list(&self) -> bool {
        self.value.as_ref().is_some_and(|value| value.json.starts_with('['))
    }

    fn has_numbers(&self) -> bool {
        self.children.iter().any(|child| name::index(&child.name).is_some())
    }

    fn position(&self, name: &str, id: &str) -> Option<usize> {
        self.positions.get(name).or_else(|| self.positions.get(id)).copied()
    }

    fn push(&mut self, child: Self) -> usize {
        let position = self.children.len();
        self.positions.extend([(child.name.clone(), position), (child.id.clone(), position)]);
        self.children.push(child);
        position
    }

    fn extend(&mut self, children: impl Iterator<Item = Self>) {
        for child in children {
            self.push(child);
        }
    }

    fn take_children(&mut self) -> Vec<Self> {
        self.positions.clear();
        mem::take(&mut self.children)
    }
}

fn warn_of_spelling(label: &str, stored: &[NameElement], findings: &mut Findings) {
    findings.warn(format_args!("{label} is stored with the spelling {}", name::spelling(stored)));
}

/// The list that the binder makes of a scalar. A placeholder stays a string, because it may stand for several items.
fn split(json: &str) -> String {
    let text = unquoted(json);
    if text.contains("${") {
        return json.to_owned();
    }
    let items = match json {
        EMPTY => Vec::new(),
        _ if json.starts_with('"') => text.split(',').map(|item| quoted(item.trim())).collect(),
        _ => vec![text],
    };
    format!("[{}]", items.join(","))
}
