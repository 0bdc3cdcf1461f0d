//! No-break spaces where ordinary ones belong. YAML takes them for letters, so a key gets another name, or a member, an
//! item or a number becomes a string.

use super::node::{YamlNode, YamlValue};
use crate::error::ReadError;
use crate::literal::{NO_BREAK_CAUSE, NO_BREAK_SPACES, has_stray_space};

/// Refuses such keys and strings. `is_beside` says that the node follows its key, where text is expected.
pub(super) fn check(node: &YamlNode, is_beside: bool) -> Result<(), ReadError> {
    match &node.value {
        YamlValue::Scalar { text, is_plain: true, .. }
            if has_stray_space(text) || !is_beside && is_broken_member(text) =>
        {
            Err(node.place(ReadError::new(NO_BREAK_CAUSE)))
        }
        YamlValue::Scalar { .. } => Ok(()),
        YamlValue::Sequence(items) => items.iter().try_for_each(|item| check(item, false)),
        YamlValue::Mapping(members) => members.iter().try_for_each(|(key, value)| {
            if matches!(&key.value, YamlValue::Scalar { text, is_plain: true, .. } if text.starts_with(NO_BREAK_SPACES))
            {
                return Err(key.place(ReadError::new("the line is indented with no-break spaces")));
            }
            check(key, false)?;
            check(value, value.line <= key.line)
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

/// Whether such a space follows the colon of a member, or the dash of an item.
fn is_broken_member(text: &str) -> bool {
    let after_key = text.split_once(':').filter(|(key, _)| !key.contains(' ')).map(|(_, rest)| rest);
    after_key.into_iter().chain(text.strip_prefix('-')).any(|rest| rest.starts_with(NO_BREAK_SPACES))
}
