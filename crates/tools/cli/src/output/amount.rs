//! Numbers with their nouns and units.

use super::inert;

/// Maximum number of instances that are named.
pub const INSTANCES_SHOWN_MAX: usize = 20;

/// A number with its noun, such as `1 config` or `3 configs`.
pub fn counted(count: &impl ToString, noun: &str) -> String {
    let count = count.to_string();
    let ending = if count == "1" { "" } else { "s" };
    format!("{count} {noun}{ending}")
}

/// A duration as options take it, such as `1h30m`.
pub fn span(seconds: u64) -> String {
    let parts =
        [(seconds / 86_400, "d"), (seconds / 3600 % 24, "h"), (seconds / 60 % 60, "m"), (seconds % 60, "s")];
    let parts = parts.iter().filter(|(number, _)| *number > 0);
    let parts: Vec<String> = parts.map(|(number, unit)| format!("{number}{unit}")).collect();
    if parts.is_empty() { "0s".to_owned() } else { parts.concat() }
}

/// The numbers that are not 0, such as `2 applied, 198 stable`.
pub fn tally(counts: &[(u64, &str)]) -> String {
    let counts = counts.iter().filter(|(count, _)| *count > 0);
    let parts: Vec<String> = counts.map(|(count, state)| format!("{count} {state}")).collect();
    if parts.is_empty() { "no instances".to_owned() } else { parts.join(", ") }
}

/// The first names of a list; `None` if it is empty.
pub fn named(mut names: impl Iterator<Item = String>) -> Option<String> {
    let shown: Vec<String> = names.by_ref().take(INSTANCES_SHOWN_MAX).collect();
    let more = if names.next().is_some() { " and more" } else { "" };
    (!shown.is_empty()).then(|| inert(&shown.join(", ")) + more)
}
