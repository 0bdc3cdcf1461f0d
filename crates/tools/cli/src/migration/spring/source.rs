//! Flattens a YAML or properties file into properties, one list for each of its documents, as Spring's loaders do.

use super::name::{self, ElementForm, NameElement};
use super::scalar::{SpringScalar, quoted};
use crate::migration::findings::Findings;
use guardian_toolkit::failure::{Failure, Result};
use std::fs;
use std::path::Path;
use user_files::Syntax;
use user_files::properties::Property;
use user_files::yaml::{YamlNode, YamlValue};

/// Maximum number of elements in a name. No document may be nested deeper.
const ELEMENTS_MAX: usize = 64;

/// A property of a file.
#[derive(Debug)]
pub struct FlatProperty {
    pub name: Vec<NameElement>,
    /// A scalar or `[]`, as JSON. `None` for `{}`, which gives the name no value.
    pub json: Option<String>,
    /// The file and the line.
    pub place: String,
}

/// The documents of a properties file.
pub fn properties(path: &Path, findings: &mut Findings) -> Result<Vec<Vec<FlatProperty>>> {
    let file = path.display().to_string();
    let text = read(path, Syntax::Properties)?;
    let sections = user_files::properties::sections(&text).map_err(|error| error.in_file(&file))?;
    let is_affected = |line: &str| !line.is_ascii() && !line.trim_start().starts_with(['#', '!']);
    if text.lines().any(is_affected) && fs::read_to_string(path).is_ok() {
        findings.warn(format_args!("{file} is read as UTF-8; Spring Boot would read it as ISO 8859-1"));
    }
    let section = |properties: Vec<Property>| -> Result<Vec<FlatProperty>> {
        let mut flat = Vec::new();
        for Property { name, value, line } in properties {
            let place = format!("{file}: line {line}");
            let Some(list) = name.trim().strip_suffix("[]") else {
                flat.push(property(name::elements(name.trim()), Some(quoted(&value)), place)?);
                continue;
            };
            if has_escaped_comma(&text, line) {
                let failure = Failure::usage(format!("{place}: {name} has an escaped comma"));
                return Err(failure.advise(format!("write the items as {list}[0], {list}[1] and so on")));
            }
            for (at, item) in value.strip_suffix(',').unwrap_or(&value).split(',').enumerate() {
                let item = quoted(item.trim_start_matches([' ', '\t', '\u{c}']));
                flat.push(property(name::elements(&format!("{list}[{at}]")), Some(item), place.clone())?);
            }
        }
        Ok(flat)
    };
    sections.into_iter().map(section).collect()
}

/// The documents of a YAML file; `None` if the whole file is one list or one scalar.
pub fn yaml(path: &Path, findings: &mut Findings) -> Result<Option<Vec<Vec<FlatProperty>>>> {
    let file = path.display().to_string();
    let text = read(path, Syntax::Yaml)?;
    let mut roots = user_files::yaml::documents(&text).map_err(|error| error.in_file(&file))?;
    roots.retain(|root| scalar(root, &file).ok() != Some(SpringScalar::Null));
    let is_mapping = |root: &YamlNode| matches!(root.value, YamlValue::Mapping(_));
    if roots.len() == 1 && !is_mapping(&roots[0]) {
        return Ok(None);
    }
    let mut documents = Vec::new();
    for root in &roots {
        // Spring gives this name to a document that has no names.
        let name = if is_mapping(root) { Vec::new() } else { name::elements("document") };
        let mut flat = Vec::new();
        flatten(root, name, &file, &mut flat, findings)?;
        documents.push(flat);
    }
    Ok(Some(documents))
}

fn read(path: &Path, syntax: Syntax) -> Result<String> {
    let text = user_files::read_source(path, syntax)?;
    user_files::check_text(&text).map_err(|error| error.in_file(path.display()))?;
    Ok(text)
}

fn flatten(
    node: &YamlNode,
    name: Vec<NameElement>,
    file: &str,
    flat: &mut Vec<FlatProperty>,
    findings: &mut Findings,
) -> Result {
    let place = format!("{file}: line {}", node.line);
    let json = match &node.value {
        YamlValue::Mapping(members) if members.is_empty() => None,
        YamlValue::Sequence(items) if items.is_empty() => Some("[]".to_owned()),
        YamlValue::Mapping(members) => {
            return members.iter().try_for_each(|(key, value)| {
                let elements = match scalar(key, file)? {
                    SpringScalar::Text(text) => name::elements(&text),
                    typed => vec![NameElement::new(typed.key(), ElementForm::Key)],
                };
                flatten(value, [&name[..], &elements].concat(), file, flat, findings)
            });
        }
        YamlValue::Sequence(items) => {
            return items.iter().enumerate().try_for_each(|(at, item)| {
                let index = [NameElement::new(at.to_string(), ElementForm::Index)];
                flatten(item, [&name[..], &index].concat(), file, flat, findings)
            });
        }
        YamlValue::Scalar { .. } => {
            let typed = scalar(node, file)?;
            if let SpringScalar::NotFinite(number) = typed {
                findings.warn(format_args!("{place}: JSON has no number {number}; it becomes a string"));
            }
            Some(typed.json())
        }
    };

    flat.push(property(name, json, place)?);
    Ok(())
}

fn scalar(node: &YamlNode, file: &str) -> Result<SpringScalar> {
    let typed = match &node.value {
        YamlValue::Scalar { text, is_plain, tag } => SpringScalar::resolve(text, *is_plain, tag.as_deref()),
        YamlValue::Sequence(_) | YamlValue::Mapping(_) => {
            Err("a key is a list or a mapping; put quotes around a key in brackets".to_owned())
        }
    };
    typed.map_err(|cause| Failure::usage(format!("{file}: line {}: {cause}", node.line)))
}

fn property(name: Vec<NameElement>, json: Option<String>, place: String) -> Result<FlatProperty> {
    if name.len() > ELEMENTS_MAX {
        return Err(Failure::usage(format!("{place}: the name has more than {ELEMENTS_MAX} parts")));
    }
    Ok(FlatProperty { name, json, place })
}

/// Whether the property that begins in this line has `\,`. After parsing, that looks like any other comma.
fn has_escaped_comma(text: &str, line: usize) -> bool {
    let mut lines = text.lines().skip(line.saturating_sub(1));
    lines.find(|line| line.contains("\\,") || !line.ends_with('\\')).is_some_and(|line| line.contains("\\,"))
}
