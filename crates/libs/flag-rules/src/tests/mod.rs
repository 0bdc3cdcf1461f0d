//! Tests through the public interface. `tests/drop_in/flagd` compares many more rules with flagd itself.

mod buckets;
mod constants;
mod definitions;
mod limits;
mod prepared;
mod reach;
mod targeting;

use crate::{Flag, FlagContext};
use serde_json::{Value, json};

const KEY: &str = "checkout/new";
const NOW: i64 = 1_800_000_000;

/// A flag with the variants `a`, `b`, `true` and `false`, and this rule.
fn definition(rule: &Value) -> Value {
    let variants = json!({"a": 1, "b": 2, "true": 3, "false": 4});
    json!({"state": "ENABLED", "variants": variants, "defaultVariant": "a", "targeting": rule})
}

fn flag(definition: &Value) -> Flag {
    Flag::parse(&definition.to_string()).expect("a valid flag")
}

fn context(members: &Value) -> FlagContext {
    FlagContext::parse(&members.to_string()).expect("a valid context")
}

/// Asserts that the definition has exactly one fault, at `pointer` and with `words` in its message.
#[track_caller]
fn refused(definition: &Value, pointer: &str, words: &str) {
    let faults = Flag::parse(&definition.to_string()).expect_err("an invalid flag");
    assert!(
        matches!(&faults[..], [fault] if fault.pointer == pointer && fault.message.contains(words)),
        "{faults:?}"
    );
}
