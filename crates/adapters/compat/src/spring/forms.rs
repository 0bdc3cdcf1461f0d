//! The bodies of responses: the property sources, or their merge as JSON, YAML or properties.

use super::budget::{RenderFault, WorkBudget};
use super::entries::{SpringEntries, SpringProperties, WHOLE, quoted, scalar, unquoted};
use super::layers::SpringLayers;
use super::names::NameStyle;
use super::placeholders;
use super::request::{SpringForm, SpringRequest};
use super::sources::{self, SpringSource};
use exact_json::{JsonNode, NESTING_MAX, parse};
use format_writers::properties::{escaped_name, escaped_value};
use format_writers::yaml;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

/// The rest of a name, and its value.
type NestedEntry<'a> = (&'a str, &'a JsonNode<'a>);

pub(super) fn body(
    request: &SpringRequest,
    layers: &SpringLayers,
    budget: &mut WorkBudget,
) -> Result<String, RenderFault> {
    let parsed = sources::ordered(request, layers);
    let mut sources = sources::sources(&parsed, layers.are_alternatives, request.style, budget)?;
    if request.is_provisional {
        sources = sources::provisional(sources);
    }
    if request.form == SpringForm::Environment {
        return environment(request, layers, &sources, budget);
    }

    let mut merged = merge(&sources);
    let properties = merged.properties(request.style, budget)?;

    // A nested form splits each name at its dots, so the dots in the key of a map must be escaped.
    let style = if request.nests_maps { NameStyle::Escapes } else { request.style };
    if request.nests_maps {
        merged = merge(&sources::sources(&parsed, layers.are_alternatives, style, budget)?);
    }

    let scope = request.resolves_placeholders.then_some(&properties);
    let mut writer = MergeWriter { scope, style, budget, out: String::new() };
    if request.form == SpringForm::Properties {
        writer.properties(&properties)?;
        return Ok(writer.out);
    }

    match merged.get(WHOLE).filter(|_| merged.len() == 1 && request.form == SpringForm::Yaml) {
        Some(whole) => writer.value(whole, 0)?,
        None => writer.object(&merged.iter().collect::<Vec<_>>(), 0)?,
    }
    if request.form == SpringForm::Json {
        return Ok(writer.out);
    }
    parse(&writer.out).map(|node| yaml::from_node(&node)).ok_or_else(too_deep)
}

fn merge<'a>(sources: &[SpringSource<'a>]) -> SpringEntries<'a> {
    let mut merged = SpringEntries::default();
    for (name, value) in sources.iter().rev().flat_map(|source| source.entries.iter()) {
        merged.insert(name, value);
    }
    merged
}

fn environment(
    request: &SpringRequest,
    layers: &SpringLayers,
    sources: &[SpringSource<'_>],
    budget: &mut WorkBudget,
) -> Result<String, RenderFault> {
    let head = format!(
        r#"{{"name":{},"profiles":{},"label":{},"version":"{}","state":null,"propertySources":["#,
        quoted(&request.name),
        serde_json::json!(request.profiles),
        serde_json::json!(request.label),
        layers.revision,
    );
    let mut out = String::new();
    budget.write(&mut out, &[&head])?;
    for (at, SpringSource { name, entries }) in sources.iter().enumerate() {
        budget.write(&mut out, &[comma(at), r#"{"name":"#, &quoted(name), r#","source":{"#])?;
        for (at, (name, json)) in entries.properties(request.style, budget)?.iter().enumerate() {
            budget.write(&mut out, &[comma(at), &quoted(name), ":", json])?;
        }
        budget.write(&mut out, &["}}"])?;
    }
    budget.write(&mut out, &["]}"])?;
    Ok(out)
}

/// Writes merged properties.
struct MergeWriter<'a> {
    /// The values of placeholders; `None` if they are not resolved.
    scope: Option<&'a SpringProperties<'a>>,
    style: NameStyle,
    budget: &'a mut WorkBudget,
    out: String,
}

impl MergeWriter<'_> {
    fn properties(&mut self, properties: &SpringProperties<'_>) -> Result<(), RenderFault> {
        for (name, json) in properties.iter() {
            let value = escaped_value(&unquoted(&self.resolved(json)?));
            self.write(&[&escaped_name(name), ": ", &value, "\n"])?;
        }
        Ok(())
    }

    /// Nests names at their dots. If `a` has a value, `a.b` stays beside it.
    fn object(&mut self, entries: &[NestedEntry<'_>], depth: usize) -> Result<(), RenderFault> {
        if depth >= NESTING_MAX {
            return Err(too_deep());
        }

        let with_value: BTreeSet<&str> = entries.iter().map(|(name, _)| *name).collect();
        let mut members = Vec::new();
        let mut positions = BTreeMap::new();
        for &(name, value) in entries {
            self.budget.spend(name.len())?;
            let Some((head, rest)) = split(name).filter(|(head, _)| !with_value.contains(head)) else {
                members.push((name, Some(value), Vec::new()));
                continue;
            };
            let at = *positions.entry(head).or_insert_with(|| {
                members.push((head, None, Vec::new()));
                members.len() - 1
            });
            members[at].2.push((rest, value));
        }

        self.write(&["{"])?;
        for (at, (name, value, below)) in members.into_iter().enumerate() {
            self.indent(1, depth)?;
            self.write(&[comma(at), &quoted(&self.style.member(name)), ":"])?;
            match value {
                Some(value) => self.value(value, depth + 1)?,
                None => self.object(&below, depth + 1)?,
            }
        }
        self.write(&["}"])
    }

    fn value(&mut self, value: &JsonNode<'_>, depth: usize) -> Result<(), RenderFault> {
        match value {
            JsonNode::Object(_) => {
                let entries = SpringEntries::of_item(value, self.style, self.budget)?;
                self.object(&entries.iter().collect::<Vec<_>>(), depth)
            }
            JsonNode::Array(items) if !items.is_empty() => {
                self.write(&["["])?;
                for (at, item) in items.iter().enumerate() {
                    self.out.push_str(comma(at));
                    self.value(item, depth + 1)?;
                }
                self.write(&["]"])
            }
            _ => {
                let json = self.resolved(scalar(value))?;
                self.indent(1 + json.matches("\\n").count(), depth)?;
                self.write(&[&json])
            }
        }
    }

    /// The JSON of a scalar, with the values of its placeholders.
    fn resolved<'j>(&mut self, json: &'j str) -> Result<Cow<'j, str>, RenderFault> {
        let Some(scope) = self.scope.filter(|_| json.contains(['$', '\\'])) else { return Ok(json.into()) };
        Ok(quoted(&placeholders::resolved(&unquoted(json), scope, self.budget)?).into())
    }

    /// Pays for the spaces that these lines have in YAML.
    fn indent(&mut self, lines: usize, depth: usize) -> Result<(), RenderFault> {
        self.budget.spend(lines * depth * 2)
    }

    fn write(&mut self, texts: &[&str]) -> Result<(), RenderFault> {
        self.budget.write(&mut self.out, texts)
    }
}

/// Splits a name at its first dot outside brackets, if text is on both sides.
fn split(name: &str) -> Option<(&str, &str)> {
    let mut open = 0_usize;
    let at = name.bytes().position(|byte| {
        open = (open + usize::from(byte == b'[')).saturating_sub(usize::from(byte == b']'));
        byte == b'.' && open == 0
    })?;
    (at > 0 && at + 1 < name.len()).then(|| (&name[..at], &name[at + 1..]))
}

fn comma(position: usize) -> &'static str {
    if position == 0 { "" } else { "," }
}

fn too_deep() -> RenderFault {
    RenderFault::Invalid(format!("a name has more than {NESTING_MAX} parts; ask for .properties instead"))
}
