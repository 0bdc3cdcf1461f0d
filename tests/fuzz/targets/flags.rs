//! Definitions of feature flags and evaluation contexts: checking and evaluating never panic, every fault points into
//! the definition, and an evaluation gives one of the variants, the same each time.

use crate::schemas::document;
use flag_rules::{Flag, FlagContext};
use fuzz::{Source, Target};
use serde_json::{Value, json};

/// Maximum nesting depth of generated rules.
const DEPTH_MAX: usize = 4;
/// Operators, each with a number of operands that it accepts.
const OPERATORS: [(&str, usize); 22] = [
    ("var", 2),
    ("if", 3),
    ("and", 2),
    ("or", 2),
    ("!", 1),
    ("==", 2),
    ("!==", 2),
    ("<=", 3),
    ("in", 2),
    ("ends_with", 2),
    ("+", 2),
    ("-", 1),
    ("*", 2),
    ("/", 2),
    ("%", 2),
    ("max", 2),
    ("cat", 2),
    ("substr", 2),
    ("substr", 3),
    ("merge", 2),
    ("missing", 1),
    ("missing_some", 2),
];
const PATHS: [&str; 8] = ["a", "b", "", "a.b", "b.1", "é.-1", "targetingKey", "$flagd.timestamp"];

/// Most operands come from the context, because the check refuses constants of a wrong type.
fn rule(source: &mut Source<'_>, depth: usize) -> Value {
    if source.once_in(24) {
        return document(source, 2);
    }
    if depth == 0 || source.once_in(4) {
        return json!({"var": source.one_of(&PATHS)});
    }
    let (name, count) = source.one_of(&OPERATORS);
    let form = source.below(8);
    let count = count + usize::from(source.once_in(40));
    let mut part = || rule(source, depth - 1);
    match form {
        1 => json!({"fractional": [part(), ["a", part()], [part(), 3]]}),
        2 => json!({"sem_ver": [part(), "<", part()]}),
        _ => json!({name: (0..count).map(|_| part()).collect::<Value>()}),
    }
}

fn check(definition: &str, context: &str) {
    let context = FlagContext::parse(context);
    let written = serde_json::from_str::<Value>(definition);
    let flag = match Flag::parse(definition) {
        Ok(flag) => flag,
        Err(faults) => {
            assert!((1..=100).contains(&faults.len()));
            let Ok(written) = written else { return };
            for fault in faults {
                let may_be_absent = ["/state", "/variants", "/defaultVariant"].contains(&&*fault.pointer);
                assert!(may_be_absent || written.pointer(&fault.pointer).is_some(), "{fault:?}");
            }
            return;
        }
    };
    let (Ok(context), Ok(written)) = (context, written) else { return };
    let result = flag.evaluate("key", &context, 1_800_000_000);
    assert_eq!(flag.evaluate("key", &context, 1_800_000_000), result);
    for fault in flag_rules::misread_constants(definition) {
        assert!(written.pointer(&fault.pointer).is_some(), "{fault:?}");
    }
    if let Ok(result) = result {
        if result.variant.is_empty() {
            assert!(written["defaultVariant"].is_null() && result.value.is_empty(), "{result:?}");
            return;
        }
        assert!(written["variants"].get(result.variant).is_some(), "{result:?}");
        assert!(serde_json::from_str::<Value>(result.value).is_ok(), "{result:?}");
    }
}

#[test]
fn flags() {
    Target::new("flags").rounds(4000).check(|bytes| {
        // The input is either a definition and a context with an empty line between them, or a sequence of choices for
        // generating them.
        if bytes.starts_with(b"{") {
            let text = String::from_utf8_lossy(bytes);
            let (definition, context) = text.split_once("\n\n").unwrap_or((&text, "{}"));
            return check(definition, context);
        }
        let mut source = Source::new(bytes);
        let mut member = || document(&mut source, 2);
        let context =
            json!({"a": member(), "b": member(), "é": member(), "targetingKey": member().to_string()});
        let definition = json!({
            "state": "ENABLED",
            "variants": {"a": 1, "true": 2.5, "false": 0},
            "defaultVariant": "a",
            "targeting": {"if": [rule(&mut source, DEPTH_MAX), "true", {"var": "a"}]},
        });
        check(&definition.to_string(), &context.to_string());
    });
}
