//! Converts lists to and from columns. A list takes one column, as a JSON array of texts.

use crate::error::SqlError;
use crate::row::SqlRow;
use domain::{EnvironmentName, Permission};
use std::collections::BTreeSet;

/// A list of texts in its stored form.
pub(crate) fn list<'a>(texts: impl Iterator<Item = &'a str>) -> String {
    serde_json::Value::from(texts.collect::<Vec<_>>()).to_string()
}

/// Reads a list of texts; `None` for `NULL`.
pub(crate) fn set<T: Ord>(
    row: &SqlRow,
    column: &str,
    read: impl Fn(&str) -> Option<T>,
) -> Result<Option<BTreeSet<T>>, SqlError> {
    let Some(text) = row.get::<Option<String>>(column)? else { return Ok(None) };
    let texts: Vec<String> = serde_json::from_str(&text).map_err(|_| SqlError::corrupt(column))?;
    let all: Option<BTreeSet<T>> = texts.iter().map(|text| read(text)).collect();
    all.map(Some).ok_or_else(|| SqlError::corrupt(column))
}

/// Reads the environments and key prefixes to which a role binding is limited.
#[expect(clippy::type_complexity, reason = "the same field types as in a role binding and a grant")]
pub(crate) fn limits(
    row: &SqlRow,
) -> Result<(Option<BTreeSet<EnvironmentName>>, Option<BTreeSet<String>>), SqlError> {
    let environments = set(row, "environments", |text| EnvironmentName::parse(text).ok())?;
    Ok((environments, set(row, "key_prefixes", |text| Some(text.to_owned()))?))
}

/// Reads permissions. Permissions of newer releases are ignored.
pub(crate) fn permissions(row: &SqlRow, column: &str) -> Result<BTreeSet<Permission>, SqlError> {
    let texts = set(row, column, |text| Some(text.to_owned()))?.unwrap_or_default();
    Ok(texts.iter().filter_map(|text| Permission::parse(text)).collect())
}
