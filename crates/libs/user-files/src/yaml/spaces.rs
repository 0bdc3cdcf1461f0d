//! No-break spaces after keys. YAML takes them for letters, so a key gets another name, or a member becomes a string.

use super::node::{YamlNode, YamlValue};
use crate::error::ReadError;
use crate::literal::{NO_BREAK_CAUSE, NO_BREAK_SPACES};

/// Refuses such keys and strings. `is_beside` says that the node follows its key or dash, where text is expected.
pub(super) fn check(node: &YamlNode, is_beside: bool) -> Result<(), ReadError> {
    let refused = |node: &YamlNode| Err(node.place(ReadError::new(NO_BREAK_CAUSE)));
    match &node.value {
        YamlValue::Scalar { text, is_plain: true, .. } if !is_beside && is_broken_member(text) => {
            refused(node)
        }
        YamlValue::Scalar { .. } => Ok(()),
        YamlValue::Sequence(items) => items.iter().try_for_each(|item| check(item, true)),
        YamlValue::Mapping(members) => members.iter().try_for_each(|(key, value)| match &key.value {
            YamlValue::Scalar { text, is_plain: true, .. }
                if text.ends_with(NO_BREAK_SPACES) || is_broken_member(text) =>
            {
                refused(key)
            }
            _ => check(value, value.line <= key.line),
        }),
    }
}

/// The cause of a syntax error on `line`, if it is such a space. The parser may notice it only at the next member.
pub(super) fn explain(text: &str, line: usize) -> Option<ReadError> {
    let lines = (1..=line).zip(text.lines().map(|line| line.trim_start_matches([' ', '-'])));
    let lines: Vec<_> = lines.filter(|(_, text)| !text.is_empty() && !text.starts_with('#')).collect();
    let (line, _) = lines.iter().rev().take(2).find(|(_, text)| is_broken_member(text))?;
    Some(ReadError::malformed("YAML", NO_BREAK_CAUSE).on_line(*line))
}

fn is_broken_member(text: &str) -> bool {
    text.split_once(':').is_some_and(|(key, rest)| !key.contains(' ') && rest.starts_with(NO_BREAK_SPACES))
}
