//! Builds nodes from the events of the parser. An alias repeats the events of its anchor, within a budget.

use super::node::{YamlNode, YamlValue};
use crate::error::ReadError;
use crate::literal::repeated;
use granit_parser::{ErrorKind, Event, Marker, Parser, ScalarStyle, ScanError, Tag};
use std::collections::{BTreeMap, BTreeSet};

/// How many bytes the aliases of a text may add: the size limit of a document. Every node counts as at least one.
const EXPANSION_BYTES_MAX: usize = 1024 * 1024;
/// Bounds the recursion. A document may have only half as many levels.
const DEPTH_MAX: usize = 128;
/// The tags of <https://yaml.org/type/> whose values JSON can hold.
const SCALAR_TAGS: [&str; 8] = ["str", "int", "float", "bool", "null", "binary", "timestamp", "merge"];
const SEQUENCE_TAGS: [&str; 3] = ["seq", "omap", "pairs"];
const MAPPING_TAGS: [&str; 2] = ["map", "set"];

/// The documents of a text. Refuses duplicate keys, keys that are no scalars, the tags of applications, and no-break
/// spaces in place of ordinary ones.
pub fn documents(text: &str) -> Result<Vec<YamlNode>, ReadError> {
    let mut events = Vec::new();
    for next in Parser::new_from_str(text) {
        let (event, span) = next.map_err(|error| explained(&error, text))?;
        events.push((event, span.start));
    }
    let mut builder =
        TreeBuilder { events: &events, anchors: BTreeMap::new(), alias: None, expanded_bytes: 0 };
    let mut at = 0;
    let mut documents = Vec::new();
    while let Some((event, _)) = events.get(at) {
        at += 1;
        if matches!(event, Event::DocumentStart { .. }) {
            documents.push(builder.node(&mut at, 0)?);
        }
    }
    documents.iter().try_for_each(|document| super::spaces::check(document, false))?;
    Ok(documents)
}

struct TreeBuilder<'a> {
    events: &'a [(Event<'a>, Marker)],
    /// The first event of every anchored node that is complete.
    anchors: BTreeMap<usize, usize>,
    /// The place of the outermost alias that is being expanded.
    alias: Option<Marker>,
    expanded_bytes: usize,
}

impl TreeBuilder<'_> {
    /// Builds the node that begins with the event `at`, and moves `at` behind it.
    fn node(&mut self, at: &mut usize, depth: usize) -> Result<YamlNode, ReadError> {
        let first = *at;
        let (event, start) =
            self.events.get(first).ok_or_else(|| ReadError::malformed("YAML", "it is cut off"))?;
        let line = start.line();
        let column = start.col() + 1;
        let refused = |cause: &str| ReadError::new(cause).at(line, column);
        *at += 1;
        if depth > DEPTH_MAX {
            return Err(refused("nested too deeply"));
        }
        let checked = |tag: Option<&Tag>, known: &[&str]| {
            standard_tag(tag, known).map_err(|error| error.at(line, column))
        };
        let (anchor, value) = match event {
            Event::Alias { anchor_id, .. } => {
                let anchored = self.anchors.get(anchor_id).copied();
                let mut anchored = anchored.ok_or_else(|| refused("this alias is inside its own anchor"))?;
                let outer = self.alias;
                self.alias = outer.or(Some(*start));
                let copy = self.node(&mut anchored, depth);
                self.alias = outer;
                return copy;
            }
            Event::Scalar { value, style, anchor_id, tag, .. } => {
                let is_omitted = matches!(style, ScalarStyle::Plain { implicit: true, .. });
                let text = if is_omitted { "" } else { value };
                self.spend(text.len() + 1)?;
                let is_plain = matches!(style, ScalarStyle::Plain { .. });
                let tag = checked(tag.as_deref(), &SCALAR_TAGS)?;
                (anchor_id, YamlValue::Scalar { text: text.to_owned(), is_plain, tag })
            }
            Event::SequenceStart { anchor_id, tag, .. } => {
                checked(tag.as_deref(), &SEQUENCE_TAGS)?;
                (anchor_id, YamlValue::Sequence(self.children(at, depth)?))
            }
            Event::MappingStart { anchor_id, tag, .. } => {
                checked(tag.as_deref(), &MAPPING_TAGS)?;
                (anchor_id, YamlValue::Mapping(members(self.children(at, depth)?)?))
            }
            _ => return Err(refused("a value is missing")),
        };
        self.anchors.insert(*anchor, first);
        Ok(YamlNode { line, column, value })
    }

    fn children(&mut self, at: &mut usize, depth: usize) -> Result<Vec<YamlNode>, ReadError> {
        self.spend(1)?;
        let mut children = Vec::new();
        while !matches!(self.events.get(*at), Some((Event::SequenceEnd { .. } | Event::MappingEnd { .. }, _)))
        {
            children.push(self.node(at, depth + 1)?);
        }
        *at += 1;
        Ok(children)
    }

    fn spend(&mut self, bytes: usize) -> Result<(), ReadError> {
        let Some(alias) = self.alias else { return Ok(()) };
        self.expanded_bytes += bytes;
        if self.expanded_bytes > EXPANSION_BYTES_MAX {
            let cause = "with this alias, the document is larger than the limit of 1 MiB";
            return Err(ReadError::new(cause).at(alias.line(), alias.col() + 1));
        }
        Ok(())
    }
}

/// The name of a tag, which must be among the known ones. The tag `!` makes a scalar a string.
fn standard_tag(tag: Option<&Tag>, known: &[&str]) -> Result<Option<String>, ReadError> {
    let Some(tag) = tag else { return Ok(None) };
    if matches!(tag.parts(), ("", "!") | ("!", "")) {
        return Ok(Some("str".to_owned()));
    }
    match tag.suffix_in_namespace("tag:yaml.org,2002:") {
        Some(name) if known.contains(&name.as_ref()) => Ok(Some(name.into_owned())),
        _ => Err(ReadError::new(format!(
            "JSON has no tags such as {}; put quotes around the value if it is text",
            tag.original()
        ))
        .quoting(tag.original())),
    }
}

/// Pairs keys and values, and replaces the merge key (<https://yaml.org/type/merge.html>) by the members that it
/// includes. The mapping's own members take precedence, then those of earlier included mappings.
fn members(children: Vec<YamlNode>) -> Result<Vec<(YamlNode, YamlNode)>, ReadError> {
    let mut children = children.into_iter();
    let mut written = Vec::new();
    let mut lines = BTreeMap::new();
    while let (Some(key), Some(value)) = (children.next(), children.next()) {
        let cause = "a key must be a simple value; put quotes around text that begins with `{` or `[`";
        let name = key.text().ok_or_else(|| key.place(ReadError::new(cause)))?;
        if let Some(first) = lines.insert((name.to_owned(), is_merge_key(&key)), key.line) {
            return Err(key.place(repeated(name, first)));
        }
        written.push((key, value));
    }
    let mut names: BTreeSet<String> =
        lines.into_keys().filter(|(_, merges)| !merges).map(|(name, _)| name).collect();
    let mut members = Vec::new();
    for (key, value) in written {
        if !is_merge_key(&key) {
            members.push((key, value));
            continue;
        }
        let sources = if let YamlValue::Sequence(items) = value.value { items } else { vec![value] };
        for source in sources {
            let YamlValue::Mapping(included) = source.value else {
                return Err(
                    key.place(ReadError::new("the merge key `<<` needs a mapping or a list of mappings"))
                );
            };
            let mut is_new = |key: &YamlNode| names.insert(key.text().unwrap_or_default().to_owned());
            members.extend(included.into_iter().filter(|(key, _)| is_new(key)));
        }
    }
    Ok(members)
}

fn is_merge_key(key: &YamlNode) -> bool {
    match &key.value {
        YamlValue::Scalar { tag: Some(tag), .. } => tag == "merge",
        YamlValue::Scalar { text, is_plain, .. } => *is_plain && text == "<<",
        YamlValue::Sequence(_) | YamlValue::Mapping(_) => false,
    }
}

/// The error of the parser, in the words of a user where the mistake is a common one.
fn explained(error: &ScanError, text: &str) -> ReadError {
    let marker = error.marker();
    if let Some(explained) = super::spaces::explain(text, marker.line()) {
        return explained;
    }
    let line = text.lines().nth(marker.line().saturating_sub(1)).unwrap_or_default();
    let indentation = &line[..line.len() - line.trim_start().len()];
    let cause = match error.kind() {
        _ if indentation.contains('\t') => "the line is indented with a tab; YAML needs spaces".to_owned(),
        _ if indentation.contains('\u{a0}') => "the line is indented with no-break spaces".to_owned(),
        ErrorKind::MappingValueNotAllowed => {
            "unexpected `: `; check the indentation, or put quotes around a value that contains `: `"
                .to_owned()
        }
        ErrorKind::UnknownAnchor => {
            "this alias has no anchor; put quotes around a value that begins with `*`".to_owned()
        }
        ErrorKind::UnknownQuotedScalarEscape | ErrorKind::InvalidQuotedScalarHexEscape => {
            "unknown escape; write a backslash as `\\\\`, or use single quotes".to_owned()
        }
        _ => error.info(),
    };
    ReadError::malformed("YAML", cause).at(marker.line(), marker.col() + 1)
}
