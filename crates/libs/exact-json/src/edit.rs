//! The places at which two documents differ, and copying such places from one document to another.
//!
//! Objects are compared member by member. Everything else is one value, and is compared by its text.

use crate::node::Compare;
use crate::{JsonMember, JsonNode, pointer};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

/// A set of JSON Pointers that lead through objects only.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct PlaceSet(BTreeSet<String>);

impl PlaceSet {
    /// The places at which the documents differ; `None` is no document. A new object counts as its members, so that two
    /// edits can each add one. A removed object is one place, and so is any object in `whole`.
    pub fn between(before: Option<&JsonNode<'_>>, after: Option<&JsonNode<'_>>, whole: &[&str]) -> Self {
        let mut places = Self::default();
        if before.is_none() && after.is_some() {
            places.0.insert(String::new());
        } else {
            places.add_differences(before, after, whole, &mut String::new());
        }
        places
    }

    pub fn iter(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(String::as_str)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether the pointer is a place of the set, or leads into one.
    pub fn covers(&self, pointer: &str) -> bool {
        self.0.contains(pointer) || parents(pointer).any(|parent| self.0.contains(parent))
    }

    /// Whether the set covers the pointer, or has a place inside its value.
    pub fn overlaps(&self, pointer: &str) -> bool {
        self.covers(pointer) || self.inside(pointer).next().is_some()
    }

    /// The places inside the value at the pointer.
    pub fn inside(&self, pointer: &str) -> impl Iterator<Item = &str> {
        // `0` follows `/`, so these are exactly the texts that continue with `/`.
        let range = (Bound::Included(format!("{pointer}/")), Bound::Excluded(format!("{pointer}0")));
        self.0.range::<String, _>(range).map(String::as_str)
    }

    /// The set without places inside others, and with parents in place of their members until it has at most `max`.
    #[must_use]
    pub fn outermost(self, max: usize) -> Self {
        let is_outermost = |place: &&str| !parents(place).any(|parent| self.0.contains(parent));
        let outermost: Self = self.iter().filter(is_outermost).collect();
        let depth = |place: &str| place.matches('/').count();
        let deepest = outermost.iter().map(depth).max().filter(|_| outermost.len() > max.max(1));
        let Some(deepest) = deepest else { return outermost };

        let lifted = outermost
            .iter()
            .map(|place| if depth(place) == deepest { parents(place).next().unwrap_or("") } else { place });
        lifted.collect::<Self>().outermost(max)
    }

    fn add_differences(
        &mut self,
        before: Option<&JsonNode<'_>>,
        after: Option<&JsonNode<'_>>,
        whole: &[&str],
        path: &mut String,
    ) {
        let (old, new): (&[JsonMember<'_>], _) = match (before, after) {
            (None, None) => return,
            (Some(JsonNode::Object(old)), Some(JsonNode::Object(new))) if !whole.contains(&path.as_str()) => {
                (old, new)
            }
            (None, Some(JsonNode::Object(new))) if !new.is_empty() && !whole.contains(&path.as_str()) => {
                (&[], new)
            }
            (Some(before), Some(after)) if before.same(after, Compare::Text) => return,
            _ => {
                self.0.insert(path.clone());
                return;
            }
        };

        let mut members: BTreeMap<_, (Option<_>, Option<_>)> = BTreeMap::new();
        for member in old {
            members.entry(member.name()).or_default().0 = Some(&member.value);
        }
        for member in new {
            members.entry(member.name()).or_default().1 = Some(&member.value);
        }
        let length = path.len();
        for (name, (before, after)) in members {
            pointer::push(path, &name);
            self.add_differences(before, after, whole, path);
            path.truncate(length);
        }
    }
}

impl<T: Into<String>> FromIterator<T> for PlaceSet {
    fn from_iter<I: IntoIterator<Item = T>>(places: I) -> Self {
        Self(places.into_iter().map(Into::into).collect())
    }
}

/// The pointers of the objects around a value, the nearest first. The last one is that of the document.
pub fn parents(pointer: &str) -> impl Iterator<Item = &str> {
    pointer.rmatch_indices('/').map(|(at, _)| &pointer[..at])
}

impl JsonNode<'_> {
    /// Makes the value at the pointer what it is in `source`. If that has none, the value is removed, and so are the
    /// objects around it that become empty and that `source` lacks. A value in the way of the pointer is replaced.
    pub fn copy_place(&mut self, source: &Self, pointer: &str) {
        if let Ok(value) = source.place(pointer) {
            let is_in_the_way =
                |parent: &&str| self.place(parent).is_ok_and(|node| !matches!(node, Self::Object(_)));
            if let Some(parent) = parents(pointer).find(is_in_the_way) {
                self.set_place(parent, Self::Object(Vec::new()));
            }
            self.set_place(pointer, value.clone());
            return;
        }

        self.remove_place(pointer);
        for parent in parents(pointer).filter(|parent| source.place(parent).is_err()) {
            if matches!(self.place(parent), Ok(Self::Object(members)) if members.is_empty()) {
                self.remove_place(parent);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::parse;

    #[track_caller]
    fn check(before: &str, after: &str, places: &[&str]) {
        let (old, new) = (parse(before), parse(after));
        let found = PlaceSet::between(old.as_ref(), new.as_ref(), &["/whole"]);
        assert_eq!(found.iter().collect::<Vec<_>>(), places);

        // The places lead from each document to the other.
        for (from, to) in [(&old, &new), (&new, &old)] {
            let Some((mut edited, wanted)) = from.clone().zip(to.as_ref()) else { continue };
            found.iter().for_each(|place| edited.copy_place(wanted, place));
            assert!(edited.equals(wanted), "{}", edited.text());
        }
    }

    #[test]
    fn an_edit_has_the_innermost_places() {
        check(r#"{"a":1,"b":{"c":1,"d":[1]}}"#, r#"{"b":{"d":[2],"c":1},"a":1.0}"#, &["/a", "/b/d"]);
        check("{}", r#"{"a":{"b/c":1,"d":{}}}"#, &["/a/b~1c", "/a/d"]);
        check(r#"{"a":{"b":1},"c":1}"#, r#"{"c":{"d":1}}"#, &["/a", "/c"]);
        check(r#"{"whole":{"a":1,"b":1}}"#, r#"{"whole":{"a":2,"b":1}}"#, &["/whole"]);
        check("1", "2", &[""]);
        check("", r#"{"a":1}"#, &[""]);
        check(r#"{"a":1}"#, "", &[""]);
    }

    #[test]
    fn places_overlap_only_along_a_path() {
        let places: PlaceSet = ["/a/b", "/a-b", "/c"].into_iter().collect();
        let overlapping =
            ["", "/a", "/a/b/c", "/a/c", "/a/bb", "/cc"].map(|pointer| places.overlaps(pointer));
        assert_eq!(overlapping, [true, true, true, false, false, false]);
    }

    #[test]
    fn too_many_places_become_their_parents() {
        let places: PlaceSet = ["/a/b", "/a/c", "/d", "/d/e"].into_iter().collect();
        let outermost = |max| places.clone().outermost(max).iter().collect::<Vec<_>>().join(" ");
        assert_eq!([3, 2, 1].map(outermost), ["/a/b /a/c /d", "/a /d", ""]);
    }
}
