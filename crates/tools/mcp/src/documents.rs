//! The tool `read_config`. Documents and schemas travel as text, so that no number is rounded. A model gets no
//! value that looks like a password.

use crate::answer::{ToolResult, fitted};
use crate::arguments::{ToolArguments, usage};
use crate::session::AssistantProject;
use exact_json::{JsonNode, PasswordMask, parse};
use guardian_client::api::{CIPHERTEXT_PREFIX, ConfigBody, Document, operations};
use serde::Deserialize;
use serde_json::Value;

/// Maximum size of the part of a document or a schema in one answer, in bytes.
const PART_BYTES_MAX: usize = 16_000;
/// The version with which a config names a built-in schema.
const BUILT_IN_VERSION: u64 = 0;

#[derive(Deserialize)]
struct StoredSchema {
    schema: Document,
}

pub(crate) async fn read_config(project: &AssistantProject<'_>, arguments: &ToolArguments) -> ToolResult {
    let environment = project.environment(arguments.needed_text("environment")?);
    let call = environment.request(operations::get_config(arguments.needed_text("key")?));
    let version = arguments.number("version");
    let response = call.query_if("version", version).query("reveal", false).send().await?;
    let config: ConfigBody = response.json()?;

    // The tag of an earlier version would only make a proposal fail.
    let mut answer = fitted(&config.meta);
    if let Some(tag) = response.header("etag").filter(|_| version.is_none()) {
        answer["version_tag"] = tag.trim_start_matches("W/").trim_matches('"').into();
    }

    let only = arguments.text("only");
    let pointer = arguments.text("pointer").unwrap_or_default();
    let offset = arguments.number("offset").map_or(0, |offset| usize::try_from(offset).unwrap_or(usize::MAX));
    if only != Some("schema") {
        let mask = PasswordMask { key: arguments.needed_text("key")?, ciphertext_prefix: CIPHERTEXT_PREFIX };
        let document = parse(config.content.as_str()).ok_or_else(|| usage("the document cannot be read"))?;
        add_part(&mut answer, "document", &part_at(&mask.document(&document), pointer)?, offset)?;
    }

    // A later part of a document need not repeat the schema.
    let wants_schema = only.map_or(offset == 0, |only| only == "schema");
    match config.meta.schema.filter(|schema| wants_schema && schema.version != BUILT_IN_VERSION) {
        Some(schema) => {
            let call = project.request(operations::get_schema_version(&schema.name, schema.version));
            let text = call.untyped().json::<StoredSchema>().await?.schema;
            let (pointer, offset) = if only.is_some() { (pointer, offset) } else { ("", 0) };
            add_part(&mut answer, "schema", &part_at(text.as_str(), pointer)?, offset)?;
        }
        None if only == Some("schema") => return Err(usage("the config has no stored schema")),
        None => {}
    }
    Ok(answer)
}

/// The JSON text of the value at a pointer.
fn part_at(text: &str, pointer: &str) -> ToolResult<String> {
    if pointer.is_empty() {
        return Ok(text.to_owned());
    }
    let tokens = pointer.strip_prefix('/').ok_or_else(|| usage("pointer must begin with /"))?.split('/');
    let root = parse(text).ok_or_else(|| usage("the document is too deep for a pointer"))?;

    let mut node = &root;
    for token in tokens {
        let name = token.replace("~1", "/").replace("~0", "~");
        let inner = match node {
            JsonNode::Object(members) => {
                members.iter().find(|member| member.name() == name).map(|member| &member.value)
            }
            JsonNode::Array(items) => name.parse().ok().and_then(|index: usize| items.get(index)),
            JsonNode::Scalar(_) => None,
        };
        node = inner.ok_or_else(|| usage(format!("there is no value at {pointer}")))?;
    }
    Ok(node.text())
}

/// Adds as much of a text as fits, from an offset in bytes, and says where it goes on.
fn add_part(answer: &mut Value, what: &str, text: &str, offset: usize) -> ToolResult<()> {
    let rest = text.get(offset..).ok_or_else(|| usage("offset must be a next_offset of the same read"))?;
    let end = rest.floor_char_boundary(PART_BYTES_MAX);
    answer[format!("{what}_json")] = rest[..end].into();
    if end < rest.len() {
        let next = offset + end;
        answer[format!("{what}_omitted")] = format!(
            "{} bytes follow. Read on with only={what} and offset={next}, or choose a pointer.",
            rest.len() - end
        )
        .into();
        if answer.get("next_offset").is_none() {
            answer["next_offset"] = next.into();
        }
    }
    Ok(())
}
