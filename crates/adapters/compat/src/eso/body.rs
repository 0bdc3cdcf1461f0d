//! The body of a response: a value as one string, and an object as the keys of a Kubernetes Secret.
//!
//! All values are strings, because the operator rounds the numbers that it parses.

use super::request::{EsoMembers, EsoRequest};
use domain::Revision;
use drop_in::{Code, DropInError};
use exact_json::{JsonMember, JsonNode};
use serde::Serialize;
use serde_json::value::{RawValue, to_raw_value};
use std::collections::BTreeMap;

/// Maximum length of a key of a Secret, in bytes.
const SECRET_KEY_BYTES_MAX: usize = 253;
/// Maximum size of the keys and values of `data`, in bytes. Kubernetes stores no larger Secret.
const DATA_BYTES_MAX: usize = 1024 * 1024;
/// The members around the values, in bytes.
const FRAME_BYTES: usize = 64;

/// The members of a response. Its strings are raw JSON, so that they keep the escapes of the document.
#[derive(Serialize)]
struct EsoBody {
    #[serde(skip_serializing_if = "Option::is_none")]
    value: Option<Box<RawValue>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    data: Option<BTreeMap<String, Box<RawValue>>>,
    revision: u64,
}

/// The keys of a Secret, with their values as JSON strings.
#[derive(Default)]
struct SecretData {
    entries: BTreeMap<String, Box<RawValue>>,
    bytes: usize,
}

/// An upper bound of the size of the response, in bytes. Escapes can double a value, and each member gets a full key.
pub(super) fn bytes_at_most(request: &EsoRequest, document: &str) -> usize {
    let value = 2 * document.len();
    let data = || value + (document.matches("\":").count() * SECRET_KEY_BYTES_MAX).min(DATA_BYTES_MAX);
    FRAME_BYTES
        + match request.members {
            EsoMembers::Value => value,
            EsoMembers::Data => data(),
            EsoMembers::Both => value + data(),
        }
}

pub(super) fn write(request: &EsoRequest, document: &str, revision: Revision) -> Result<String, DropInError> {
    let root = exact_json::parse(document).ok_or_else(not_json)?;
    let node = request.property.iter().try_fold(&root, |node, token| child(node, token));
    let node = node.ok_or_else(|| request.missing("property"))?;

    let value = (request.members != EsoMembers::Data).then(|| as_string(node)).transpose()?;
    let data = match (request.members, node) {
        (EsoMembers::Both | EsoMembers::Data, JsonNode::Object(members)) => {
            let mut data = SecretData::default();
            data.add("", members)?;
            Some(data.entries)
        }
        (EsoMembers::Data, _) => return Err(unusable("the value is not an object")),
        // An empty `data` would empty a Secret. Without the member, the operator reports an error.
        (EsoMembers::Both | EsoMembers::Value, _) => None,
    };
    serde_json::to_string(&EsoBody { value, data, revision: revision.0 }).map_err(|_| not_json())
}

impl SecretData {
    /// Adds the members of an object. The names of nested objects are joined with dots.
    fn add(&mut self, prefix: &str, members: &[JsonMember<'_>]) -> Result<(), DropInError> {
        for member in members {
            let key = format!("{prefix}{}", member.name());
            if !is_secret_key(&key) {
                let shown: String = key.chars().take(SECRET_KEY_BYTES_MAX).collect();
                return Err(unusable(&format!(
                    "the key {shown:?} must have 1 to {SECRET_KEY_BYTES_MAX} letters, digits, '-', '_' or '.', and \
                     must not be '.' or begin with '..'"
                )));
            }
            match &member.value {
                JsonNode::Object(inner) if !inner.is_empty() => self.add(&format!("{key}."), inner)?,
                leaf => self.insert(key, leaf)?,
            }
        }
        Ok(())
    }

    fn insert(&mut self, key: String, leaf: &JsonNode<'_>) -> Result<(), DropInError> {
        if self.entries.contains_key(&key) {
            return Err(unusable(&format!("two values would have the key {key:?}")));
        }
        let value = as_string(leaf)?;
        self.bytes += key.len() + value.get().len();
        if self.bytes > DATA_BYTES_MAX {
            return Err(unusable(&format!("the keys and values have more than {DATA_BYTES_MAX} bytes")));
        }
        self.entries.insert(key, value);
        Ok(())
    }
}

fn child<'n, 'a>(node: &'n JsonNode<'a>, token: &str) -> Option<&'n JsonNode<'a>> {
    match node {
        JsonNode::Object(members) => {
            members.iter().find(|member| member.name() == token).map(|member| &member.value)
        }
        JsonNode::Array(items) => items.get(token.parse().ok().filter(|at: &usize| at.to_string() == token)?),
        JsonNode::Scalar(_) => None,
    }
}

/// A JSON string: a string stays as it is, and any other value becomes its JSON text.
fn as_string(node: &JsonNode<'_>) -> Result<Box<RawValue>, DropInError> {
    let json = match node {
        JsonNode::Scalar(text) if text.starts_with('"') => RawValue::from_string((*text).to_owned()),
        other => to_raw_value(&other.text()),
    };
    json.map_err(|_| not_json())
}

fn is_secret_key(key: &str) -> bool {
    (1..=SECRET_KEY_BYTES_MAX).contains(&key.len())
        && key.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte))
        && key != "."
        && !key.starts_with("..")
}

fn not_json() -> DropInError {
    DropInError::Refused(Code::Internal, "a stored document is not JSON".to_owned())
}

fn unusable(reason: &str) -> DropInError {
    let detail = format!("data cannot be the keys of a Secret: {reason}; read one value with only=value");
    DropInError::Refused(Code::ValidationFailed, detail)
}
