//! Finds the members and items of one version of a document in another.

use crate::syntax::Syntax;
use crate::yaml::{self, YamlNode, YamlValue};
use jsonc_parser::ast::Value;
use jsonc_parser::common::Ranged as _;
use std::collections::BTreeMap;

/// For each line of `old` on which a value begins: its line in `new`, or `None` if it is gone. Lines count from 1.
pub(super) fn moved_lines(old: &str, new: &str, syntax: Syntax) -> Option<BTreeMap<usize, Option<usize>>> {
    let old = ValueOutline::read(old, syntax)?;
    let new = ValueOutline::read(new, syntax)?;
    let mut moves = BTreeMap::new();
    old.follow(Some(&new), &mut moves);
    moves.entry(old.line).or_insert(Some(new.line));
    Some(moves)
}

#[derive(Default)]
struct ValueOutline {
    line: usize,
    /// The name of a member.
    name: Option<String>,
    /// The text of a scalar.
    text: Option<String>,
    parts: Vec<Self>,
}

impl ValueOutline {
    fn read(text: &str, syntax: Syntax) -> Option<Self> {
        match syntax {
            Syntax::Yaml => Some(Self::of_yaml(&yaml::only_document(text).ok()?)),
            Syntax::Json | Syntax::Jsonc => {
                let breaks: Vec<usize> = text.match_indices('\n').map(|(at, _)| at).collect();
                Some(Self::of_json(&crate::json::tree(text, true).ok()??, text, &breaks))
            }
            Syntax::Toml | Syntax::Properties | Syntax::Env(_) => None,
        }
    }

    fn of_yaml(node: &YamlNode) -> Self {
        let member = |(key, value): &(YamlNode, YamlNode)| Self {
            line: key.line,
            name: key.text().map(str::to_owned),
            ..Self::of_yaml(value)
        };
        let parts = match &node.value {
            YamlValue::Mapping(members) => members.iter().map(member).collect(),
            YamlValue::Sequence(items) => items.iter().map(Self::of_yaml).collect(),
            YamlValue::Scalar { .. } => Vec::new(),
        };
        Self { line: node.line, name: None, text: node.text().map(str::to_owned), parts }
    }

    /// `breaks` has the positions of the line breaks in `source`.
    fn of_json(node: &Value<'_>, source: &str, breaks: &[usize]) -> Self {
        let line = |at: usize| breaks.partition_point(|line_break| *line_break < at) + 1;
        let mut outline = Self { line: line(node.start()), ..Self::default() };
        match node {
            Value::Object(object) => outline.parts.extend(object.properties.iter().map(|member| Self {
                line: line(member.name.start()),
                name: Some(member.name.as_str().to_owned()),
                ..Self::of_json(&member.value, source, breaks)
            })),
            Value::Array(array) => {
                outline.parts.extend(array.elements.iter().map(|item| Self::of_json(item, source, breaks)));
            }
            _ => outline.text = Some(source[node.start()..node.end()].to_owned()),
        }
        outline
    }

    /// Records where the parts went. The first value on a line decides for that line.
    fn follow(&self, new: Option<&Self>, moves: &mut BTreeMap<usize, Option<usize>>) {
        let others = new.map_or_default(|new| new.parts.as_slice());
        let mut equal = grouped(others, |part| Some(part.identity()));
        let old_similar = grouped(&self.parts, Self::first_part);
        let new_similar = grouped(others, Self::first_part);
        for part in &self.parts {
            // An edited item is known by its first member, such as `name: web`, unless another item has the same.
            let edited = || {
                let first = part.first_part()?;
                match (old_similar.get(&first)?.as_slice(), new_similar.get(&first)?.as_slice()) {
                    ([_], [other]) => Some(*other),
                    _ => None,
                }
            };
            let found = equal.get_mut(&part.identity()).and_then(Vec::pop).or_else(edited);
            moves.entry(part.line).or_insert(found.map(|found| found.line));
            part.follow(found, moves);
        }
    }

    /// The name of a member, or the content of an item. A position would give a comment to the wrong item.
    fn identity(&self) -> String {
        self.name.clone().unwrap_or_else(|| self.content())
    }

    fn first_part(&self) -> Option<String> {
        self.parts.first().filter(|_| self.name.is_none()).map(Self::content)
    }

    fn content(&self) -> String {
        let parts: String = self.parts.iter().map(Self::content).collect();
        format!("{:?}{:?}[{parts}]", self.name, self.text)
    }
}

/// The parts that have a key, by that key. Each group is in reverse order.
fn grouped(
    parts: &[ValueOutline],
    key: fn(&ValueOutline) -> Option<String>,
) -> BTreeMap<String, Vec<&ValueOutline>> {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for part in parts.iter().rev() {
        if let Some(key) = key(part) {
            groups.entry(key).or_default().push(part);
        }
    }
    groups
}
