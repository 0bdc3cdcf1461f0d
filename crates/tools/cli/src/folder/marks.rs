//! The marks of files. `apply` marks each config with a digest of its file, so that it can tell its own changes from those
//! that were made outside the folder.

use super::reader::ServerReader;
use super::server::ServerConfigs;
use crate::output::{compact, note};
use crate::secret::{is_within, mask};
use aws_lc_rs::digest::{Context, SHA256};
use exact_json::JsonNode;
use guardian_client::api::{
    Code, Document, FileMarkBody, FolderChangeBody, FolderFileBody, LayerModeBody, operations,
};
use guardian_client::{PAGE_SIZE_MAX, ProjectClient};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

/// How often an environment is read while changes from other folders are being applied to it.
const READS_MAX: usize = 10;
/// Maximum number of marks in one request.
const MARKS_PER_CALL_MAX: usize = 2000;

/// The marks of an environment, by key.
pub type FileMarks = BTreeMap<String, FileMarkBody>;

/// The configs of an environment with the marks that belong to them; `None` if it does not exist.
pub async fn marked_configs(
    reader: &mut ServerReader<'_>,
    environment: &str,
    has_base: bool,
) -> Result<Option<(ServerConfigs, FileMarks)>> {
    let list = reader
        .project()
        .environment(environment)
        .request(operations::list_file_marks())
        .query("page_size", PAGE_SIZE_MAX);
    let read = async || match list.clone().pages::<FileMarkBody>().all().await {
        Err(error) if error.code() == Some(Code::EnvironmentNotFound) => Ok(FileMarks::new()),
        marks => marks.map(|marks| marks.into_iter().map(|mark| (mark.key.clone(), mark)).collect()),
    };

    // A commit that is applied between the two lists would look like a change outside the folder.
    let mut before = read().await?;
    for _ in 0..READS_MAX {
        let Some(configs) = reader.configs(environment, has_base).await? else { return Ok(None) };
        let after = read().await?;
        if after == before {
            return Ok(Some((configs, after)));
        }
        before = after;
    }
    Err(Failure::new(exit::CONFLICT, format!("other folders keep changing {environment}"))
        .advise("repeat the command"))
}

/// The digest of a file or a layer. It leaves out what the folder does not own: secrets, a kill, and copies of segments.
/// The order of members and the spelling of strings do not count either.
pub fn digest(content: &Document, mode: LayerModeBody, secrets: &BTreeSet<String>) -> String {
    let mut text = compact(content.as_str());
    if text.contains(r#""targeting""#) {
        text = flag_rules::compared_form(&text, mode == LayerModeBody::Merge).unwrap_or(text);
    }
    let mut left_out = mask::sealed_pointers(content);
    left_out.extend(content.secrets().iter().chain(secrets).cloned());
    left_out.extend(crate::flag::has_kill(content).then(|| flag_rules::KILL_POINTER.to_owned()));

    let mut values = BTreeMap::new();
    if let Some(document) = exact_json::parse(&text) {
        add_values(&document, String::new(), &left_out, &mut values);
    }
    let mut hash = Context::new(&SHA256);
    hash.update(match mode {
        LayerModeBody::Replace => b"replace",
        LayerModeBody::Merge => b"merge",
        LayerModeBody::Hide => b"hide",
    });
    for part in values.iter().flat_map(|(pointer, value)| [pointer, value]) {
        hash.update(&(part.len() as u64).to_be_bytes());
        hash.update(part.as_bytes());
    }
    hash.finish().as_ref().iter().fold(String::new(), |mut hex, byte| {
        // Writing to a `String` cannot fail.
        let _ = write!(hex, "{byte:02x}");
        hex
    })
}

/// Adds everything but objects, by its pointer.
fn add_values(
    node: &JsonNode<'_>,
    pointer: String,
    left_out: &[String],
    values: &mut BTreeMap<String, String>,
) {
    if left_out.iter().any(|secret| is_within(&pointer, secret)) {
        return;
    }
    if let JsonNode::Object(members) = node {
        for member in members {
            let inner = format!("{pointer}/{}", member.name().replace('~', "~0").replace('/', "~1"));
            add_values(&member.value, inner, left_out, values);
        }
        return;
    }
    let text = node.text();
    let string = serde_json::from_str::<String>(&text).ok().map(|string| format!("\"{string}"));
    values.insert(pointer, string.unwrap_or(text));
}

/// Marks configs that equal their files already. Without that, their next hotfix would not be noticed, so a failure gets
/// a warning. A caller who may only propose leaves it to the one who applies.
pub async fn mark_unchanged(project: &ProjectClient, files: &[FolderFileBody]) {
    for files in files.chunks(MARKS_PER_CALL_MAX) {
        let body = FolderChangeBody { operations: Vec::new(), files: files.to_vec(), message: None };
        match project.request(operations::apply_folder(&body)).send().await {
            Err(error) if error.code() != Some(Code::Forbidden) => {
                let failure = Failure::from(error)
                    .during("the unchanged configs were not marked as coming from this folder");
                return note(&format!("warning: {}", failure.message()));
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(text: &str, secrets: &[&str]) -> String {
        let secrets = secrets.iter().map(|pointer| (*pointer).to_owned()).collect();
        digest(&Document::new(text).expect("JSON"), LayerModeBody::Replace, &secrets)
    }

    #[test]
    fn a_digest_has_only_the_values_that_the_folder_owns() {
        let file = of(r#"{"a":"x","db":{"pool":2}}"#, &[]);
        assert_eq!(of(r#"{"db": {"pool": 2}, "a": "\u0078"}"#, &[]), file);
        assert_eq!(of(r#"{"a":"x","db":{"pool":2,"password":"p"}}"#, &["/db/password"]), file);
        assert_ne!(of(r#"{"a":"x","db":{"pool":3}}"#, &[]), file);
        assert_ne!(of(r#"{"a":"x","db":{"pool":"2"}}"#, &[]), file);

        let rule = r#"{"fractional":[["on",5],["off",95]]}"#;
        let killed = of(&format!(r#"{{"targeting":{{"if":["killed","off",{rule}]}}}}"#), &[]);
        assert_eq!(killed, of(&format!(r#"{{"targeting":{rule}}}"#), &[]));
    }
}
