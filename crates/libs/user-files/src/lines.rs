//! Finds the line of a value in the text of a document.

use crate::syntax::Syntax;
use crate::yaml::{self, YamlNode, YamlValue};
use ::toml::de::{DeTable, DeValue};
use jsonc_parser::ast::Value;
use jsonc_parser::common::Ranged as _;

/// The lines, from 1, of the members and items along a JSON Pointer, as far as the text has them. A member has the line
/// of its name. The result is empty for an invalid text, and for syntaxes other than JSON, YAML and TOML.
pub fn lines_along(text: &str, syntax: Syntax, pointer: &str) -> Vec<usize> {
    let line = |at: usize| text[..text.floor_char_boundary(at)].matches('\n').count() + 1;
    let lines = match syntax {
        Syntax::Json | Syntax::Jsonc => crate::json::tree(text, true)
            .ok()
            .flatten()
            .map(|root| walk(&root, pointer, json_child).map(line).collect()),
        Syntax::Yaml => yaml::only_document(text).ok().map(|root| walk(&root, pointer, yaml_child).collect()),
        Syntax::Toml => DeTable::parse(text)
            .ok()
            .map(|root| walk(&DeValue::Table(root.into_inner()), pointer, toml_child).map(line).collect()),
        Syntax::Properties | Syntax::Env(_) => None,
    };
    lines.unwrap_or_default()
}

/// The positions that `child` gives for each step of the pointer.
fn walk<'a, T>(
    mut node: &'a T,
    pointer: &str,
    child: impl Fn(&'a T, &str) -> Option<(usize, &'a T)>,
) -> impl Iterator<Item = usize> {
    pointer.split('/').skip(1).map_while(move |token| {
        let (position, inner) = child(node, &token.replace("~1", "/").replace("~0", "~"))?;
        node = inner;
        Some(position)
    })
}

fn json_child<'a, 't>(node: &'a Value<'t>, name: &str) -> Option<(usize, &'a Value<'t>)> {
    match node {
        Value::Object(object) => object.get(name).map(|member| (member.name.start(), &member.value)),
        Value::Array(array) => item(&array.elements, name).map(|item| (item.start(), item)),
        _ => None,
    }
}

fn yaml_child<'a>(node: &'a YamlNode, name: &str) -> Option<(usize, &'a YamlNode)> {
    match &node.value {
        YamlValue::Mapping(members) => members
            .iter()
            .find(|(key, _)| yaml::member_name(key).as_deref() == Ok(name))
            .map(|(key, value)| (key.line, value)),
        YamlValue::Sequence(items) => item(items, name).map(|item| (item.line, item)),
        YamlValue::Scalar { .. } => None,
    }
}

fn toml_child<'a, 't>(node: &'a DeValue<'t>, name: &str) -> Option<(usize, &'a DeValue<'t>)> {
    match node {
        DeValue::Table(table) => table
            .iter()
            .find(|(key, _)| key.get_ref() == name)
            .map(|(key, value)| (key.span().start, value.get_ref())),
        DeValue::Array(items) => item(items, name).map(|item| (item.span().start, item.get_ref())),
        _ => None,
    }
}

fn item<'a, T>(items: &'a [T], index: &str) -> Option<&'a T> {
    items.get(index.parse::<usize>().ok()?)
}
