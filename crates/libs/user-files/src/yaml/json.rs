//! Writes a node as JSON, and notes its ambiguous values and the copies that its aliases have made.

use super::ambiguity::other_reading;
use super::core_schema::{TypedScalar, member_name, typed};
use super::node::{YamlNode, YamlValue};
use crate::conversion::{AmbiguousValue, Conversion, ValueCopy};
use crate::error::ReadError;
use crate::literal::{repeated, string};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

pub(super) fn convert(root: &YamlNode) -> Result<Conversion, ReadError> {
    let mut writer = YamlJsonWriter::default();
    writer.write(root)?;
    Ok(writer.conversion)
}

#[derive(Default)]
struct YamlJsonWriter {
    conversion: Conversion,
    /// The JSON Pointer of the node that is being written.
    pointer: String,
    /// The length of the pointer of the outermost list around that node.
    list_end: Option<usize>,
    /// The pointer of the first use of each scalar and its `list_end`, by its line and column.
    first_uses: BTreeMap<(usize, usize), (String, Option<usize>)>,
}

impl YamlJsonWriter {
    fn write(&mut self, node: &YamlNode) -> Result<(), ReadError> {
        match &node.value {
            YamlValue::Scalar { is_plain, tag, .. } => self.scalar(node, *is_plain && tag.is_none())?,
            YamlValue::Sequence(items) => {
                let outer = self.list_end;
                self.list_end = outer.or(Some(self.pointer.len()));
                self.conversion.json.push('[');
                for (index, item) in items.iter().enumerate() {
                    self.conversion.json.push_str(if index == 0 { "" } else { "," });
                    self.write_below(&index.to_string(), item)?;
                }
                self.conversion.json.push(']');
                self.list_end = outer;
            }
            YamlValue::Mapping(members) => {
                let mut lines = BTreeMap::new();
                self.conversion.json.push('{');
                for (index, (key, value)) in members.iter().enumerate() {
                    let name = member_name(key)?;
                    if let Some(first) = lines.insert(name.clone(), key.line) {
                        return Err(key.place(repeated(&name, first)));
                    }
                    self.conversion.json.extend([if index == 0 { "" } else { "," }, &string(&name), ":"]);
                    self.write_below(&name.replace('~', "~0").replace('/', "~1"), value)?;
                }
                self.conversion.json.push('}');
            }
        }
        Ok(())
    }

    fn write_below(&mut self, token: &str, node: &YamlNode) -> Result<(), ReadError> {
        let length = self.pointer.len();
        self.pointer.extend(["/", token]);
        self.write(node)?;
        self.pointer.truncate(length);
        Ok(())
    }

    /// `is_bare` says that only its text decides on the type.
    fn scalar(&mut self, node: &YamlNode, is_bare: bool) -> Result<(), ReadError> {
        let scalar = typed(node)?;
        if !matches!(scalar, TypedScalar::Null) {
            self.note_use(node);
        }

        let start = self.conversion.json.len();
        self.conversion.json.push_str(&match &scalar {
            TypedScalar::Null => "null".to_owned(),
            TypedScalar::Boolean(value) => value.to_string(),
            TypedScalar::Number(number) => number.clone(),
            TypedScalar::Text(text) => string(text),
        });

        if is_bare
            && let TypedScalar::Text(text) = scalar
            && let Some((other_type, other_json)) = other_reading(text)
        {
            self.conversion.ambiguous.push(AmbiguousValue {
                pointer: self.pointer.clone(),
                other_type,
                other_json,
                bytes: start..self.conversion.json.len(),
                line: node.line,
                column: node.column,
            });
        }
        Ok(())
    }

    /// An alias has the place of its anchor. Either of the two may be the secret, so each is a copy of the other.
    fn note_use(&mut self, node: &YamlNode) {
        let copy = |from: &str, to: &str, list_end: Option<usize>| ValueCopy {
            from: from.to_owned(),
            to: to.to_owned(),
            member: to[..list_end.unwrap_or(to.len())].to_owned(),
        };
        match self.first_uses.entry((node.line, node.column)) {
            Entry::Vacant(entry) => {
                entry.insert((self.pointer.clone(), self.list_end));
            }
            Entry::Occupied(entry) => {
                let (first, list_end) = entry.get();
                self.conversion.copies.push(copy(first, &self.pointer, self.list_end));
                self.conversion.copies.push(copy(&self.pointer, first, *list_end));
            }
        }
    }
}
