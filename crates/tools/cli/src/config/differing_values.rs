//! `guardian diff --values`: a comparison of two environments as a table.

use crate::invocation::Invocation;
use crate::output::{ListTable, note};
use crate::secret::mask::{masked, without_passwords};
use guardian_client::api::{ConfigDifferenceBody, DiffOperation, DifferenceState};
use guardian_toolkit::failure::Result;
use serde::Serialize;

/// Maximum length of a printed value, in characters.
const VALUE_CHARS_MAX: usize = 80;

#[derive(Serialize)]
struct DifferingValue {
    key: String,
    pointer: String,
    difference: String,
}

/// Prints what `to` has in place of each value of `from`, and then the counts.
pub(super) fn print_values(
    invocation: &Invocation,
    found: &[ConfigDifferenceBody],
    from: &str,
    to: &str,
) -> Result {
    let mut rows = Vec::new();
    for config in found {
        let row = |pointer: &str, difference| DifferingValue {
            key: config.key.clone(),
            pointer: pointer.to_owned(),
            difference,
        };
        match config.state {
            DifferenceState::OnlyFrom => rows.push(row("", format!("only in {from}"))),
            DifferenceState::OnlyTo => rows.push(row("", format!("only in {to}"))),
            DifferenceState::Different if config.patch.is_empty() => {
                rows.push(row("", "only the form differs".to_owned()));
            }
            DifferenceState::Different => {
                rows.extend(
                    config.patch.iter().map(|step| row(&step.path, difference(&config.key, step, from, to))),
                );
            }
        }
    }

    let table = ListTable::new("differences", "KEY", |row: &DifferingValue| row.key.clone())
        .column("VALUE", |row| row.pointer.clone())
        .column("DIFFERENCE", |row| row.difference.clone());
    invocation.out.list(&rows, &table)?;
    note(&format!("Keys that differ: {}. Values: {}.", found.len(), rows.len()));
    Ok(())
}

fn difference(key: &str, step: &DiffOperation, from: &str, to: &str) -> String {
    let Some(value) = &step.value else { return format!("only in {from}") };
    // An item has the name of its list.
    let name = step.path.rsplit('/').find(|token| !token.bytes().all(|byte| byte.is_ascii_digit()));
    let text = masked(&without_passwords(name.unwrap_or(key), value.as_str()));
    let shown = match text.char_indices().nth(VALUE_CHARS_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text,
    };
    if step.op == "add" { format!("only in {to}: {shown}") } else { format!("{to} has {shown}") }
}
