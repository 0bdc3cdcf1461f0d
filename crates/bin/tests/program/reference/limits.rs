//! The page of the limits. The name of a constant decides its section and its unit.

use super::markdown::{code, table};
use super::source::{Declaration, declarations, read};

pub const SOURCE: &str = "crates/domain/src/limits.rs";
const INTRODUCTION: &str = "\
These values are built into Guardian. A default applies until you set another value, for example with
`guardian project update`. The limits that an operator sets for a node are in the [settings](configuration.md).

On this page, a *command* is one entry of the replicated log. A *receipt* is the stored answer to a request with an
idempotency key. An *epoch* is a counter that rises when a right or a session of a user is revoked.";

/// The sections, each with parts of the names of its constants. The longest part that a name contains decides.
const SECTIONS: &[(&str, &str)] = &[
    ("Configs and secret values", "DOCUMENT_BYTES NESTING CONFIG_KEY MESSAGE SECRET SEEDS"),
    ("Schemas and contracts", "SCHEMA SCHEMA_NAME CONTRACT"),
    ("Projects and environments", "PROJECTS NAME DESCRIPTION ENVIRONMENTS BASE_LINKS"),
    ("Quotas", "PER_PROJECT_DEFAULT QUOTA HISTORY_BYTES HISTORY_ROW"),
    ("Retention", "RETENTION HISTORY PRUNED PURGED"),
    (
        "Requests and transactions",
        "TRANSACTION COMMAND ANSWERS RECEIPT IDEMPOTENCY REQUEST_ID TRACE_ID KEY_HOLDS",
    ),
    ("Policies and change requests", "APPROV FREEZES CHANGE WINDOW COMMENT EXCEPTION EARLIER_TARGETS"),
    (
        "Rollouts",
        "ROLLOUTS STAGE SWITCH ENVIRONMENTS_PER_STAGE LABELS PAUSE BAKE FAILURES CHECK ROUTE VARIANT_NAME START_WAIT GUARD AWAITED",
    ),
    ("Alarms", "ALARM MONITORED"),
    ("Project alerts and webhooks", "ALERTS WEBHOOKS"),
    ("Users and API keys", "API_KEY ASSISTANT KEY_LABEL EMAIL GRANTS EPOCHS"),
    ("The cluster", "MEMBER RESTORED"),
];
const DAY_MS: u64 = 24 * 60 * 60 * 1000;

pub fn page() -> Vec<String> {
    let limits = declarations(&read(SOURCE));
    let mut blocks = vec![INTRODUCTION.to_owned()];
    for (title, _) in SECTIONS {
        let rows = limits.iter().filter(|limit| section(limit.constant().0) == *title).map(row);
        blocks.extend([format!("## {title}"), table(["Meaning", "Value", "Name in the source"], rows)]);
    }
    blocks
}

fn section(name: &str) -> &'static str {
    let parts = SECTIONS.iter().flat_map(|(title, parts)| parts.split(' ').map(move |part| (*title, part)));
    let longest = parts.filter(|(_, part)| name.contains(part)).max_by_key(|(_, part)| part.len());
    longest.unwrap_or_else(|| panic!("add {name} to SECTIONS")).0
}

fn row(limit: &Declaration) -> [String; 3] {
    let (name, value) = limit.constant();
    let mut meaning = limit.meaning();
    // A duration is shown in a unit of its own.
    for unit in [", in milliseconds", ", in seconds"] {
        if let Some(start) = meaning.find(unit) {
            let end = start + meaning[start..].find('.').expect("the sentence ends");
            meaning.replace_range(start..end, "");
        }
    }
    [meaning, readable(name, value), code(name)]
}

fn readable(name: &str, value: u64) -> String {
    let with_unit = name.split('_').find_map(|word| match word {
        // Bytes per byte are a factor.
        "BYTES" if !name.ends_with("_BYTE") => Some(size(value)),
        "MS" => Some(duration(value)),
        "SECONDS" => Some(duration(value * 1000)),
        "DAYS" => Some(duration(value * DAY_MS)),
        "PERCENT" => Some(format!("{value}%")),
        _ => None,
    });
    with_unit.unwrap_or_else(|| number(value))
}

fn size(bytes: u64) -> String {
    in_largest_unit(bytes, &[(1 << 30, "GiB"), (1 << 20, "MiB"), (1 << 10, "KiB"), (1, "bytes")])
}

fn duration(ms: u64) -> String {
    let units = [
        (365 * DAY_MS, "years"),
        (DAY_MS, "days"),
        (3_600_000, "hours"),
        (1000, "seconds"),
        (1, "milliseconds"),
    ];
    in_largest_unit(ms, &units)
}

fn in_largest_unit(value: u64, units: &[(u64, &str)]) -> String {
    let &(factor, unit) =
        units.iter().find(|(factor, _)| value.is_multiple_of(*factor)).expect("the last is 1");
    format!("{} {}", number(value / factor), if value == factor { unit.trim_end_matches('s') } else { unit })
}

fn number(value: u64) -> String {
    if value < 1000 { value.to_string() } else { format!("{},{:03}", number(value / 1000), value % 1000) }
}
