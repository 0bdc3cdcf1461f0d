//! What is refused when a flag is written, and what a flag without a rule gives.

use super::{KEY, NOW, context, definition, flag, refused};
use crate::{Flag, FlagReason};
use serde_json::{Value, json};

fn with(name: &str, value: Value) -> Value {
    let mut definition = definition(&json!({}));
    definition[name] = value;
    definition
}

#[track_caller]
fn rule_refused(rule: &Value, pointer: &str, words: &str) {
    refused(&definition(rule), &format!("/targeting{pointer}"), words);
}

#[test]
fn members_are_checked() {
    refused(&json!([]), "", "a flag is an object");
    refused(&with("a/b", json!(1)), "/a~1b", "unknown member");
    refused(&with("state", json!("on")), "/state", "ENABLED");
    refused(&with("variants", json!({})), "/variants", "at least one");
    refused(&with("variants", json!({"a": 1, "b": "2"})), "/variants/b", "a string, but \"a\" is a number");
    refused(&with("variants", json!({"a": [], "b": 1})), "/variants/a", "not an array");
    refused(&with("variants", json!({"a": 1, "": 1})), "/variants/", "needs a name");
    refused(&with("defaultVariant", json!("c")), "/defaultVariant", "\"c\"; the variants are \"a\", \"b\"");
    refused(&with("defaultVariant", json!(1)), "/defaultVariant", "default variant");
    refused(&with("description", json!(1)), "/description", "a string");
    refused(&with("targeting", json!("a")), "/targeting", "is an object");
    refused(&with("metadata", json!({"team": {}})), "/metadata/team", "a boolean, a number or a string");
}

#[test]
fn operators_and_operands_are_checked() {
    rule_refused(&json!({"if": [{"a/b": 1}, "a"]}), "/if/0/a~1b", "unknown operator \"a/b\"");
    rule_refused(&json!({"some": [[], true]}), "/some", "loops");
    rule_refused(&json!({"if": [{"$ref": "staff"}, "a"]}), "/if/0/$ref", "share no evaluators");
    rule_refused(&json!({"if": [1, "a"], "or": ["a"]}), "", "both \"if\" and \"or\"");
    rule_refused(&json!({"if": [{}, "a"]}), "/if/0", "empty");
    rule_refused(&json!({"==": [1]}), "/==", "takes 2 operands, not 1");
    rule_refused(&json!({"==": ["plan", "pro"]}), "/==", "two fixed strings");
    rule_refused(&json!({"in": [["a", "b"], {"var": "plan"}]}), "/in", "the value first");
    rule_refused(&json!({"<": [1, 2, 3, 4]}), "/<", "takes 2 or 3 operands, not 4");
    rule_refused(&json!({"and": true}), "/and", "takes an array");
    rule_refused(&json!({"var": true}), "/var", "a path");
    rule_refused(&json!({"/": [1, "x"]}), "/~1/1", "a number");
    rule_refused(&json!({"starts_with": [{"var": "x"}, 1]}), "/starts_with/1", "a string");
    rule_refused(&json!({"in": ["x", 1]}), "/in/1", "a string or an array");
    rule_refused(&json!({"sem_ver": [{"var": "x"}, "==", "1"]}), "/sem_ver/1", "comparisons");
    rule_refused(&json!({"sem_ver": [{"var": "x"}, "=", "1.x"]}), "/sem_ver/2", "a version");
}

#[test]
fn buckets_are_checked() {
    for weight in [json!(0.5), json!(-1), json!("5"), json!(1_u64 << 31), json!(1e300), Value::Null] {
        rule_refused(&json!({"fractional": [["a", 1], ["b", weight]]}), "/fractional/1/1", "whole number");
    }
    rule_refused(&json!({"fractional": [["a", i32::MAX], ["b"]]}), "/fractional", "add up to 2147483648");
    rule_refused(&json!({"fractional": [["a", 0], ["b", 0]]}), "/fractional", "above 0");
    rule_refused(&json!({"fractional": [{"var": "x"}]}), "/fractional", "above 0");
    rule_refused(&json!({"fractional": ["email", ["a"]]}), "/fractional/0", "all users into one bucket");
    rule_refused(&json!({"fractional": [["a"], ["b", 1, 2]]}), "/fractional/1", "a bucket is");
}

#[test]
fn every_place_that_can_return_a_variant_is_checked() {
    let x = json!({"var": "x"});
    for (rule, pointer) in [
        (json!({"if": [x, "c", "a"]}), "/if/1"),
        (json!({"if": [x, "a", "not a result", "b", "c"]}), "/if/4"),
        (json!({"if": [x, {"fractional": [x, ["a"], [{"if": [x, "c"]}]]}]}), "/if/1/fractional/2/0/if/1"),
        (json!({"or": [{"and": [{"!": x}, "c"]}, "a"]}), "/or/0/and/1"),
        (json!({"var": ["x", "c"]}), "/var/1"),
    ] {
        rule_refused(&rule, pointer, "unknown variant \"c\"");
    }
    rule_refused(&json!({"if": [x, 7]}), "/if/1", "unknown variant \"7\"");
    rule_refused(&json!({"if": [x, ["a"]]}), "/if/1", "an array is not");
    rule_refused(&json!({"merge": [x]}), "/merge", "returns an array");

    let mut plain = with("variants", json!({"a": 1, "b": 2}));
    plain["targeting"] = json!({"and": [{"!": x}, "b"]});
    refused(&plain, "/targeting/and/0/!", "no variant \"false\"");
    plain["targeting"] = json!({"or": [{"and": [{"!": x}, "b"]}, "", "a"]});
    assert!(Flag::parse(&plain.to_string()).is_ok());
}

#[test]
fn values_keep_their_text() {
    let value = |variants: &str| {
        let text = format!(r#"{{"state": "ENABLED", "defaultVariant": "a", "variants": {variants}}}"#);
        let flag = Flag::parse(&text).expect("a valid flag");
        flag.evaluate(KEY, &context(&json!({})), NOW).expect("a result").value.to_owned()
    };
    assert_eq!(value(r#"{"a": 9007199254740993, "b": -1}"#), "9007199254740993");
    assert_eq!(value(r#"{"a": -1, "b": 0.5}"#), "-1.0");
    assert_eq!(value(r#"{"a": 1e3, "b": 0.5}"#), "1e3");
    assert_eq!(value(r#"{"a": {"z": 1.50, "y": null}}"#), r#"{"z":1.50,"y":null}"#);
}

#[test]
fn the_reason_says_how_the_variant_was_chosen() {
    let chosen = |definition: &Value| {
        let flag = flag(definition);
        let result = flag.evaluate(KEY, &context(&json!({})), NOW).expect("a result");
        (result.variant.to_owned(), result.reason)
    };
    let mut targeted = definition(&json!({"if": [true, "b"]}));
    assert_eq!(chosen(&targeted), ("b".into(), FlagReason::TargetingMatch));
    targeted["state"] = json!("DISABLED");
    assert_eq!(chosen(&targeted), ("a".into(), FlagReason::Disabled));
    assert_eq!(chosen(&definition(&json!({"if": [false, "b"]}))), ("a".into(), FlagReason::Default));
    assert_eq!(chosen(&definition(&json!({}))), ("a".into(), FlagReason::Static));
    assert_eq!(flag(&with("metadata", json!({"team": "web"}))).metadata(), r#"{"team":"web"}"#);
    assert_eq!(chosen(&with("defaultVariant", Value::Null)), (String::new(), FlagReason::Default));
    assert_eq!(flag(&targeted).metadata(), "{}");
}
