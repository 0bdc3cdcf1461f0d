//! Three-way merges: apply the changes between two versions of a document to another document.
//!
//! Objects are merged member by member. Arrays and scalars are compared as a whole, by their text.

use crate::node::Compare;
use crate::{JsonMember, JsonNode, pointer};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

/// The side that wins a conflict.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum MergeSide {
    /// The document with the changes.
    Theirs,
    /// The document to change.
    Ours,
}

/// A value that both sides changed in different ways.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct MergeConflict {
    /// The position of the value, as a JSON Pointer.
    pub pointer: String,
    /// The JSON text before the changes; `None` if there was no value.
    pub base: Option<String>,
    /// The changed value.
    pub theirs: Option<String>,
    /// The current value in the document to change.
    pub ours: Option<String>,
}

/// The three versions of a document or value; `None` for a missing one.
#[derive(Clone, Copy, Debug, Default)]
pub struct ThreeVersions<'n, 'a> {
    /// The common ancestor: the version before the changes.
    pub base: Option<&'n JsonNode<'a>>,
    /// The version after the changes.
    pub theirs: Option<&'n JsonNode<'a>>,
    /// The document to change.
    pub ours: Option<&'n JsonNode<'a>>,
}

#[derive(Debug, Default)]
pub struct ThreeWayMerge {
    /// Pointers to values of `ours` that the merge must not change.
    excluded: BTreeSet<String>,
    /// Pointers to objects that are compared and taken as a whole.
    whole: BTreeSet<String>,
    /// The side that wins conflicts; `None` keeps `ours` and reports the conflict.
    prefer: Option<MergeSide>,
    conflicts: Vec<MergeConflict>,
}

impl ThreeWayMerge {
    /// Creates a merge that leaves the values at the pointers `excluded` unchanged. If a pointer is malformed, returns
    /// that pointer and the rule that it breaks.
    pub fn new(
        excluded: BTreeSet<String>,
        prefer: Option<MergeSide>,
    ) -> Result<Self, (String, &'static str)> {
        for text in &excluded {
            pointer::Pointer::parse(text).map_err(|rule| (text.clone(), rule))?;
        }
        Ok(Self { excluded, whole: BTreeSet::new(), prefer, conflicts: Vec::new() })
    }

    /// Treats the object at the pointer as one value, unless a value in it is excluded.
    pub fn keep_whole(&mut self, pointer: &str) {
        self.whole.insert(pointer.to_owned());
    }

    /// Merges the versions of a document. Returns the merged document, or `None` if it is removed.
    pub fn merge<'a>(&mut self, versions: ThreeVersions<'_, 'a>) -> Option<JsonNode<'a>> {
        self.value(versions, &mut String::new())
    }

    /// The conflicts since the last call, in order. If no side is preferred, the merged documents keep the value of
    /// `ours` at each conflict.
    pub fn take_conflicts(&mut self) -> Vec<MergeConflict> {
        std::mem::take(&mut self.conflicts)
    }

    fn value<'a>(&mut self, versions: ThreeVersions<'_, 'a>, path: &mut String) -> Option<JsonNode<'a>> {
        let ThreeVersions { base, theirs, ours } = versions;
        if self.excluded.contains(path.as_str()) || same(base, theirs) {
            return ours.cloned();
        }
        // An object that contains an excluded value is merged member by member, even if one side lacks the object.
        let is_shared =
            members(theirs).is_some() && members(ours).is_some() && !self.whole.contains(path.as_str());
        let may_be_parted =
            [theirs, ours].into_iter().flatten().all(|node| matches!(node, JsonNode::Object(_)));
        if is_shared || (may_be_parted && self.excludes_below(path)) {
            let merged = self.object(versions, path);
            return (theirs.is_some() || !merged.is_empty()).then_some(JsonNode::Object(merged));
        }
        if same(base, ours) || same(theirs, ours) {
            return theirs.cloned();
        }
        let text = |node: Option<&JsonNode<'_>>| node.map(JsonNode::text);
        if self.prefer.is_none() {
            let base = text(base);
            let theirs = text(theirs);
            let ours = text(ours);
            self.conflicts.push(MergeConflict { pointer: path.clone(), base, theirs, ours });
        }
        if self.prefer == Some(MergeSide::Theirs) { theirs.cloned() } else { ours.cloned() }
    }

    /// Merges members: first the members of `ours` in their order, then new members of `theirs`.
    fn object<'a>(&mut self, versions: ThreeVersions<'_, 'a>, path: &mut String) -> Vec<JsonMember<'a>> {
        let base = by_name(versions.base);
        let mut theirs = by_name(versions.theirs);
        let mut merged = Vec::new();
        for own in members(versions.ours).unwrap_or_default() {
            let name = own.name();
            let base = base.get(&name).copied();
            let theirs = theirs.remove(&name);
            let value = self.member(&name, ThreeVersions { base, theirs, ours: Some(&own.value) }, path);
            merged.extend(value.map(|value| JsonMember { written: own.written.clone(), value }));
        }
        for new in members(versions.theirs).unwrap_or_default() {
            let name = new.name();
            if theirs.contains_key(&name) {
                let base = base.get(&name).copied();
                let value =
                    self.member(&name, ThreeVersions { base, theirs: Some(&new.value), ours: None }, path);
                merged.extend(value.map(|value| JsonMember { written: new.written.clone(), value }));
            }
        }
        merged
    }

    fn member<'a>(
        &mut self,
        name: &str,
        versions: ThreeVersions<'_, 'a>,
        path: &mut String,
    ) -> Option<JsonNode<'a>> {
        let length = path.len();
        pointer::push(path, name);
        let merged = self.value(versions, path);
        path.truncate(length);
        merged
    }

    fn excludes_below(&self, path: &str) -> bool {
        let mut after =
            self.excluded.range::<str, _>((std::ops::Bound::Excluded(path), std::ops::Bound::Unbounded));
        // Other pointers may sort between a pointer and its descendants, such as `/a-b` between `/a` and `/a/b`.
        after.any(|other| other.strip_prefix(path).is_some_and(|rest| rest.starts_with('/')))
    }
}

fn members<'n, 'a>(node: Option<&'n JsonNode<'a>>) -> Option<&'n [JsonMember<'a>]> {
    match node {
        Some(JsonNode::Object(members)) => Some(members),
        _ => None,
    }
}

fn by_name<'n, 'a>(node: Option<&'n JsonNode<'a>>) -> BTreeMap<Cow<'n, str>, &'n JsonNode<'a>> {
    members(node).unwrap_or_default().iter().map(|member| (member.name(), &member.value)).collect()
}

/// Whether both values are equal or both are missing.
fn same(a: Option<&JsonNode<'_>>, b: Option<&JsonNode<'_>>) -> bool {
    match (a, b) {
        (Some(a), Some(b)) => a.same(b, Compare::Text),
        (None, None) => true,
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::parse;

    struct Case {
        excluded: &'static [&'static str],
        prefer: Option<MergeSide>,
    }

    const PLAIN: Case = Case { excluded: &[], prefer: None };

    impl Case {
        /// Merges texts; an empty text stands for no document. Returns the merged text and the pointers of the
        /// conflicts.
        fn merge(&self, base: &str, theirs: &str, ours: &str) -> (String, String) {
            let excluded = self.excluded.iter().map(|text| (*text).to_owned()).collect();
            let mut merge = ThreeWayMerge::new(excluded, self.prefer).expect("pointers");
            let base = parse(base);
            let theirs = parse(theirs);
            let ours = parse(ours);
            let versions =
                ThreeVersions { base: base.as_ref(), theirs: theirs.as_ref(), ours: ours.as_ref() };
            let merged = merge.merge(versions).map_or_else(String::new, |node| node.text());
            let conflicts: Vec<String> =
                merge.take_conflicts().into_iter().map(|conflict| conflict.pointer).collect();
            (merged, conflicts.join(" "))
        }

        #[track_caller]
        fn check(&self, versions: [&str; 3], merged: &str, conflicts: &str) {
            let [base, theirs, ours] = versions;
            assert_eq!(
                self.merge(base, theirs, ours),
                (merged.to_owned(), conflicts.to_owned()),
                "{versions:?}"
            );
        }
    }

    #[test]
    fn changes_of_both_sides_are_combined() {
        PLAIN.check([r#"{"a":1,"b":1}"#, r#"{"a":2,"b":1}"#, r#"{"b":3,"a":1}"#], r#"{"b":3,"a":2}"#, "");
        PLAIN.check(
            [r#"{"a":1,"b":1}"#, r#"{"b":1,"n":[1]}"#, r#"{"a":1,"b":1,"c":1}"#],
            r#"{"b":1,"c":1,"n":[1]}"#,
            "",
        );
        PLAIN.check(
            [r#"{"a":{"x":1.0}}"#, r#"{"a":{"x":1.0,"y":2}}"#, r#"{"a":{"x":7}}"#],
            r#"{"a":{"x":7,"y":2}}"#,
            "",
        );
        PLAIN.check(["1", "2", "2"], "2", "");
        PLAIN.check(["", r#"{"a":1}"#, ""], r#"{"a":1}"#, "");
        PLAIN.check(["[1]", "", "[1]"], "", "");
    }

    #[test]
    fn a_value_that_both_changed_is_a_conflict() {
        let versions =
            [r#"{"a":1,"o":{"b/c":[1]}}"#, r#"{"a":2,"o":{"b/c":[2]}}"#, r#"{"a":3,"o":{"b/c":[3]}}"#];
        PLAIN.check(versions, versions[2], "/a /o/b~1c");
        Case { prefer: Some(MergeSide::Theirs), ..PLAIN }.check(versions, versions[1], "");
        Case { prefer: Some(MergeSide::Ours), ..PLAIN }.check(versions, versions[2], "");
        PLAIN.check(["", r#"{"a":1,"b":1}"#, r#"{"a":2}"#], r#"{"a":2,"b":1}"#, "/a");
        PLAIN.check([r#"{"a":1}"#, "{}", r#"{"a":2}"#], r#"{"a":2}"#, "/a");
    }

    #[test]
    fn excluded_values_stay() {
        let case = Case { excluded: &["/db-x", "/db/url"], prefer: None };
        let new = r#"{"db":{"url":"staging","pool":9}}"#;
        case.check(["", new, r#"{"db":{"url":"prod"}}"#], r#"{"db":{"url":"prod","pool":9}}"#, "");
        case.check(["", new, ""], r#"{"db":{"pool":9}}"#, "");
        case.check([new, "{}", new], r#"{"db":{"url":"staging"}}"#, "");
        let wrong = ThreeWayMerge::new(BTreeSet::from(["db".to_owned()]), None);
        assert!(wrong.is_err(), "a pointer begins with /");
    }
}
