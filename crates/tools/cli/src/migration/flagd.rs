//! Reads a file of flagd. Each flag gets its own copy of what the file shares: evaluators and metadata.

use super::findings::Findings;
use crate::flag::object::TextObject;
use crate::output::counted;
use exact_json::{JsonNode, NESTING_MAX, parse};
use flag_rules::{Flag, doubts};
use guardian_client::api::Document;
use guardian_toolkit::document::{self, AmbiguousValue, ScalarType};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use std::path::Path;

/// Maximum size of the evaluators that are copied into one rule, in bytes. References can double it at each level.
const COPIED_BYTES_MAX: usize = 1024 * 1024;

/// The hazard of a flag whose key changes.
pub const NEW_BUCKETS: &str = "new_buckets";

/// Refuses another key for a flag whose rule depends on its key. The server cannot tell, as it never sees the old one.
pub fn require_same_users(name: &str, key: &str, flag: &Document) -> Result {
    if !parse(flag.as_str()).is_some_and(|flag| flag.place("/targeting").is_ok_and(flag_rules::uses_flag_key))
    {
        return Ok(());
    }
    let cause = format!("under the key {key}, the percentages of {name} would select other users");
    Err(Failure::new(exit::CONFLICT, cause).advise(guardian_toolkit::advice::of_hazard(NEW_BUCKETS)))
}

/// Reads the flags with the prefix. Fails with the faults of all flags.
pub fn read(path: &Path, prefix: &str) -> Result<Findings> {
    let source = document::convert_argument(&format!("@{}", path.display()), None, false)?;
    // For flagd, `on` and `off` are text.
    let meant =
        |value: &AmbiguousValue| (value.other_type == ScalarType::Boolean).then_some(ScalarType::Text);
    let file = TextObject::of(&document::typed(&source, meant)?)?;

    let mut faults = Vec::new();
    let flags = flags(&file, &mut faults).ok_or_else(|| {
        Failure::usage(format!("{} is no file of flagd", path.display())).advise(
            "it needs the member `flags`: an object of flags, or an array of flags that each have a `key`",
        )
    })?;

    let mut findings = Findings::default();
    for name in file.names() {
        match name {
            "flags" | "metadata" | "$schema" => {}
            "$evaluators" => findings.warn("each flag gets its own copy of the $evaluators that it uses"),
            _ => findings.skip(name, "a file of flagd has no such member"),
        }
    }

    let evaluators = file.object("$evaluators");
    let metadata = file.object("metadata");
    for (key, flag) in flags.into_iter().filter(|(key, _)| key.starts_with(prefix)) {
        match definition(&flag, &evaluators, metadata.clone()) {
            Err(fault) => faults.push(format!("{key}: {fault}")),
            Ok(text) => {
                for doubt in doubts(&text, None) {
                    findings.warn(format_args!("{key}: {doubt}"));
                }
                findings.add(key, Document::from_checked(text.into()));
            }
        }
    }

    if faults.is_empty() {
        return Ok(findings);
    }
    let failure =
        Failure::new(exit::INVALID, format!("the file has {}", counted(&faults.len(), "invalid flag")));
    Err(faults.iter().fold(failure, Failure::detail).advise("correct or remove them; nothing was imported"))
}

/// The keys and the JSON of the flags. An item without a key is added to `faults`.
fn flags(file: &TextObject, faults: &mut Vec<String>) -> Option<Vec<(String, String)>> {
    let keyed = |item: &JsonNode<'_>| {
        let mut flag = TextObject::parse(&item.text())?;
        let key = flag.string("key")?;
        flag.remove("key");
        Some((key, flag.text()))
    };
    match parse(file.get("flags")?)? {
        JsonNode::Object(members) => {
            Some(members.iter().map(|member| (member.name().into_owned(), member.value.text())).collect())
        }
        JsonNode::Array(items) => {
            let mut flags = Vec::new();
            for (at, item) in items.iter().enumerate() {
                match keyed(item) {
                    Some(flag) => flags.push(flag),
                    None => faults.push(format!("flags[{at}]: a flag in an array is an object with a `key`")),
                }
            }
            Some(flags)
        }
        JsonNode::Scalar(_) => None,
    }
}

/// The document of a flag, or its first fault.
fn definition(
    flag: &str,
    evaluators: &TextObject,
    mut metadata: TextObject,
) -> std::result::Result<String, String> {
    let mut flag =
        TextObject::parse(flag).ok_or("a flag is an object with `state`, `variants` and `defaultVariant`")?;
    if let Some(mut rule) = flag.get("targeting").and_then(parse) {
        expand(&mut rule, evaluators, 0, &mut 0)?;
        let text = rule.text();
        flag.set("targeting", text);
    }
    if !metadata.is_empty()
        && let Some(own) = TextObject::parse(flag.get("metadata").unwrap_or("{}"))
    {
        own.members().for_each(|(name, value)| metadata.set(name, value));
        flag.set("metadata", metadata.text());
    }
    let text = flag.text();
    match Flag::parse(&text).err().unwrap_or_default().first() {
        Some(fault) => Err(format!("{}: {}", fault.pointer, fault.message)),
        None => Ok(text),
    }
}

/// Replaces each `{"$ref": NAME}` with its evaluator.
fn expand<'a>(
    rule: &mut JsonNode<'a>,
    evaluators: &'a TextObject,
    depth: usize,
    copied_bytes: &mut usize,
) -> std::result::Result<(), String> {
    if depth > NESTING_MAX || *copied_bytes > COPIED_BYTES_MAX {
        return Err("its evaluators refer to each other in a circle, or are too large".to_owned());
    }
    let parts = match rule {
        JsonNode::Object(members) if members.len() == 1 && members[0].name() == "$ref" => {
            let written = members[0].value.text();
            let text = serde_json::from_str::<String>(&written).ok().and_then(|name| evaluators.get(&name));
            *copied_bytes += text.map_or(0, str::len);
            *rule = text.and_then(parse).ok_or_else(|| format!("$evaluators has no {written}"))?;
            return expand(rule, evaluators, depth + 1, copied_bytes);
        }
        JsonNode::Object(members) => members.iter_mut().map(|member| &mut member.value).collect(),
        JsonNode::Array(items) => items.iter_mut().collect(),
        JsonNode::Scalar(_) => Vec::new(),
    };
    parts.into_iter().try_for_each(|part| expand(part, evaluators, depth + 1, copied_bytes))
}
