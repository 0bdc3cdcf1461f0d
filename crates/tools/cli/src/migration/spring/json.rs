//! Writes merged properties as a document, or as the merge layer that turns the base's document into it. No value is
//! `null`, so a `null` in a layer always removes a member.

use super::scalar::quoted;
use std::collections::{BTreeMap, BTreeSet};

/// A member of a document.
#[derive(Debug)]
pub struct SpringMember {
    pub name: String,
    /// What all spellings of the name have in common.
    id: String,
    content: MemberContent,
}

#[derive(Debug)]
enum MemberContent {
    /// A scalar or a list. If a profile sets it, the layer has it even if the base has the same value.
    Value {
        json: String,
        is_specific: bool,
    },
    Object(Vec<SpringMember>),
}

impl SpringMember {
    pub fn value(name: &str, id: &str, json: &str, is_specific: bool) -> Self {
        let content = MemberContent::Value { json: json.to_owned(), is_specific };
        Self { name: name.to_owned(), id: id.to_owned(), content }
    }

    pub fn object(name: &str, id: &str, members: Vec<Self>) -> Self {
        Self { name: name.to_owned(), id: id.to_owned(), content: MemberContent::Object(members) }
    }

    /// The member with a dotted name, for a place beside its parent.
    pub fn beside(self, name: &str, id: &str) -> Self {
        Self { name: format!("{name}.{}", self.name), id: format!("{id}.{}", self.id), ..self }
    }

    fn json(&self) -> String {
        match &self.content {
            MemberContent::Value { json, .. } => json.clone(),
            MemberContent::Object(members) => object(members),
        }
    }
}

/// The JSON object with these members.
pub fn object(members: &[SpringMember]) -> String {
    braces(members.iter().map(|member| (member.name.as_str(), member.json())))
}

/// The merge patch from `base` to `wanted`. A value that no profile sets keeps the spelling of the base. A value whose
/// id is in `set` is in the patch even if the base has it too. The ids of the patch's values that no profile sets are
/// added to `set`.
pub fn layer(base: &[SpringMember], wanted: &[SpringMember], set: &mut BTreeSet<String>) -> String {
    patch(base, wanted, "", set)
}

fn patch(base: &[SpringMember], wanted: &[SpringMember], parent: &str, set: &mut BTreeSet<String>) -> String {
    let names: BTreeMap<&str, &str> = base.iter().map(|member| (&*member.id, &*member.name)).collect();
    let mut unmatched: BTreeMap<&str, &SpringMember> =
        base.iter().map(|member| (&*member.name, member)).collect();
    let mut changes = Vec::new();
    for member in wanted {
        let is_inherited = matches!(member.content, MemberContent::Value { is_specific: false, .. });
        let respelled = names.get(&*member.id).filter(|_| is_inherited);
        let lower = unmatched.remove(&*member.name).or_else(|| unmatched.remove(respelled?));
        let id = format!("{parent}.{}", member.id);
        let json = match (lower.map(|lower| &lower.content), &member.content) {
            (Some(MemberContent::Object(base)), MemberContent::Object(wanted)) => {
                Some(patch(base, wanted, &id, set)).filter(|layer| layer != "{}")
            }
            (_, MemberContent::Object(wanted)) => Some(patch(&[], wanted, &id, set)),
            (Some(MemberContent::Value { json: before, .. }), MemberContent::Value { json, is_specific })
                if json == before && !is_specific && !set.contains(&id) =>
            {
                None
            }
            (_, MemberContent::Value { json, is_specific }) => {
                set.extend((!is_specific).then_some(id));
                Some(json.clone())
            }
        };
        changes.extend(json.map(|json| (lower.unwrap_or(member).name.as_str(), json)));
    }
    braces(changes.into_iter().chain(unmatched.into_keys().map(|name| (name, "null".to_owned()))))
}

/// The scalars and lists with their whole names, by their ids.
pub fn values(members: &[SpringMember]) -> BTreeMap<String, (String, &str)> {
    let mut found = BTreeMap::new();
    for SpringMember { name, id, content } in members {
        match content {
            MemberContent::Value { json, .. } => found.extend([(id.clone(), (name.clone(), json.as_str()))]),
            MemberContent::Object(below) => {
                for (inner_id, (inner, json)) in values(below) {
                    found.insert(format!("{id}.{inner_id}"), (format!("{name}.{inner}"), json));
                }
            }
        }
    }
    found
}

fn braces<'a>(members: impl Iterator<Item = (&'a str, String)>) -> String {
    let members: Vec<String> = members.map(|(name, json)| format!("{}:{json}", quoted(name))).collect();
    format!("{{{}}}", members.join(","))
}
