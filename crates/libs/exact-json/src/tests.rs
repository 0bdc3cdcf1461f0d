//! Tests of patches and differences: the examples in the RFCs, comparisons with a second implementation, and
//! property tests.

use crate::{
    JsonChange, JsonOperations, PatchError, PatchLimits, PatchedDocument, changes, compact, compose, merge,
    merge_patch, parse,
};
use proptest::prelude::*;
use serde_json::{Value, json};

const BYTES_MAX: usize = 1024 * 1024;
const NESTING_MAX: usize = 64;
const LIMITS: PatchLimits = PatchLimits { bytes_max: BYTES_MAX, nesting_max: NESTING_MAX };

fn compacted(text: &str) -> String {
    compact(text, NESTING_MAX).expect("a document")
}

fn patch_text(changes: &[JsonChange]) -> String {
    let operation = |change: &JsonChange| {
        let value = change.value.as_ref().map_or_default(|value| format!(",\"value\":{value}"));
        format!("{{\"op\":\"{}\",\"path\":{}{value}}}", change.op, Value::from(change.path.as_str()))
    };
    format!("[{}]", changes.iter().map(operation).collect::<Vec<_>>().join(","))
}

fn operate(document: &str, patch: &str) -> Result<String, PatchError> {
    let document = compacted(document);
    let patch = compacted(patch);
    let mut patched = PatchedDocument::new(parse(&document).expect("compact text"), LIMITS);
    for (at, operation) in
        JsonOperations::parse(parse(&patch).expect("compact text"), 128)?.into_iter().enumerate()
    {
        patched.apply(at, operation)?;
    }
    Ok(patched.into_root().text())
}

fn merged(document: &str, patch: &str) -> String {
    let document = compacted(document);
    let patch = compacted(patch);
    merge(parse(&document).expect("compact"), parse(&patch).expect("compact")).text()
}

#[track_caller]
fn check(document: &str, patch: &str, expected: &str) {
    assert_eq!(operate(document, patch).expect("the patch applies"), compacted(expected));
}

/// Checks that the operation `at` fails with a message that contains `why`.
#[track_caller]
fn check_failed(document: &str, patch: &str, at: usize, why: &str) {
    match operate(document, patch) {
        Err(PatchError::Failed { operation, message, .. }) => {
            assert_eq!(operation, at, "{message}");
            assert!(message.contains(why), "{message}");
        }
        other => panic!("{document} {patch}: {other:?}"),
    }
}

#[track_caller]
fn check_invalid(patch: &str, place: &str, why: &str) {
    match operate("{}", patch) {
        Err(PatchError::Malformed { place: found, message, .. }) => {
            assert_eq!(found, place, "{message}");
            assert!(message.contains(why), "{message}");
        }
        other => panic!("{patch}: {other:?}"),
    }
}

#[track_caller]
fn check_merge(document: &str, patch: &str, expected: &str) {
    assert_eq!(merged(document, patch), compacted(expected));
}

#[test]
fn the_examples_of_rfc_6902_pass() {
    let a = r#"{"foo":"bar"}"#;
    check(a, r#"[{"op":"add","path":"/baz","value":"qux"}]"#, r#"{"foo":"bar","baz":"qux"}"#);
    let document = r#"{"foo":["bar","baz"]}"#;
    check(document, r#"[{"op":"add","path":"/foo/1","value":"qux"}]"#, r#"{"foo":["bar","qux","baz"]}"#);
    check(r#"{"baz":"qux","foo":"bar"}"#, r#"[{"op":"remove","path":"/baz"}]"#, a);
    check(r#"{"foo":["bar","qux","baz"]}"#, r#"[{"op":"remove","path":"/foo/1"}]"#, document);
    let replaced = r#"{"baz":"boo","foo":"bar"}"#;
    check(r#"{"baz":"qux","foo":"bar"}"#, r#"[{"op":"replace","path":"/baz","value":"boo"}]"#, replaced);
    check(
        r#"{"foo":{"bar":"baz","waldo":"fred"},"qux":{"corge":"grault"}}"#,
        r#"[{"op":"move","from":"/foo/waldo","path":"/qux/thud"}]"#,
        r#"{"foo":{"bar":"baz"},"qux":{"corge":"grault","thud":"fred"}}"#,
    );
    check(
        r#"{"foo":["all","grass","cows","eat"]}"#,
        r#"[{"op":"move","from":"/foo/1","path":"/foo/3"}]"#,
        r#"{"foo":["all","cows","eat","grass"]}"#,
    );
    let tested = r#"{"baz":"qux","foo":["a",2,"c"]}"#;
    check(
        tested,
        r#"[{"op":"test","path":"/baz","value":"qux"},{"op":"test","path":"/foo/1","value":2}]"#,
        tested,
    );
    check_failed(r#"{"baz":"qux"}"#, r#"[{"op":"test","path":"/baz","value":"bar"}]"#, 0, "differs");
    check(
        a,
        r#"[{"op":"add","path":"/child","value":{"grandchild":{}}}]"#,
        r#"{"foo":"bar","child":{"grandchild":{}}}"#,
    );
    check(a, r#"[{"op":"add","path":"/baz","value":"qux","xyz":123}]"#, r#"{"foo":"bar","baz":"qux"}"#);
    check_failed(a, r#"[{"op":"add","path":"/baz/bat","value":"qux"}]"#, 0, "no member \"baz\"");
    check(r#"{"/":9,"~1":10}"#, r#"[{"op":"test","path":"/~01","value":10}]"#, r#"{"/":9,"~1":10}"#);
    check_failed(r#"{"/":9,"~1":10}"#, r#"[{"op":"test","path":"/~01","value":"10"}]"#, 0, "differs");
    check(r#"{"foo":["bar"]}"#, r#"[{"op":"add","path":"/foo/-","value":["abc","def"]}]"#, {
        r#"{"foo":["bar",["abc","def"]]}"#
    });
}

#[test]
fn the_examples_of_rfc_7396_pass() {
    for (original, patch, result) in [
        (r#"{"a":"b"}"#, r#"{"a":"c"}"#, r#"{"a":"c"}"#),
        (r#"{"a":"b"}"#, r#"{"b":"c"}"#, r#"{"a":"b","b":"c"}"#),
        (r#"{"a":"b"}"#, r#"{"a":null}"#, "{}"),
        (r#"{"a":"b","b":"c"}"#, r#"{"a":null}"#, r#"{"b":"c"}"#),
        (r#"{"a":["b"]}"#, r#"{"a":"c"}"#, r#"{"a":"c"}"#),
        (r#"{"a":"c"}"#, r#"{"a":["b"]}"#, r#"{"a":["b"]}"#),
        (r#"{"a":{"b":"c"}}"#, r#"{"a":{"b":"d","c":null}}"#, r#"{"a":{"b":"d"}}"#),
        (r#"{"a":[{"b":"c"}]}"#, r#"{"a":[1]}"#, r#"{"a":[1]}"#),
        (r#"["a","b"]"#, r#"["c","d"]"#, r#"["c","d"]"#),
        (r#"{"a":"b"}"#, r#"["c"]"#, r#"["c"]"#),
        (r#"{"a":"foo"}"#, "null", "null"),
        (r#"{"a":"foo"}"#, r#""bar""#, r#""bar""#),
        (r#"{"e":null}"#, r#"{"a":1}"#, r#"{"e":null,"a":1}"#),
        ("[1,2]", r#"{"a":"b","c":null}"#, r#"{"a":"b"}"#),
        ("{}", r#"{"a":{"bb":{"ccc":null}}}"#, r#"{"a":{"bb":{}}}"#),
    ] {
        check_merge(original, patch, result);
    }
}

#[test]
fn unchanged_values_keep_their_text() {
    let document =
        r#"{"price":1.10,"big":18446744073709551616,"n\u00e9":"\u00e9","tiny":1E-400,"x":[0.0,-0]}"#;
    let expected =
        r#"{"price":1.10,"big":18446744073709551616,"n\u00e9":"\u00e9","tiny":1E-400,"x":[0.0,2.50]}"#;
    check(document, r#"[{"op":"replace","path":"/x/1","value":2.50}]"#, expected);
    check_merge(document, r#"{"x":[0.0,2.50]}"#, expected);
    // A member is found regardless of the escapes in its name, and the name keeps its original text.
    let renamed = r#"{"n\u00e9":1}"#;
    check(renamed, r#"[{"op":"replace","path":"/né","value":2}]"#, r#"{"n\u00e9":2}"#);
    check(renamed, r#"[{"op":"add","path":"/né","value":2}]"#, r#"{"n\u00e9":2}"#);
    check_merge(renamed, r#"{"né":2}"#, r#"{"n\u00e9":2}"#);
    // A changed member keeps its position.
    check_merge(r#"{"z":1,"a":{"y":1,"b":2}}"#, r#"{"a":{"y":3},"z":null,"z2":4}"#, {
        r#"{"a":{"y":3,"b":2},"z2":4}"#
    });
}

#[test]
fn test_operations_compare_by_value() {
    let document = r#"{"n":1.0,"big":18446744073709551616,"o":{"a":1,"b":"\u00e9"}}"#;
    check(document, r#"[{"op":"test","path":"/n","value":1}]"#, document);
    check(document, r#"[{"op":"test","path":"/o","value":{"b":"é","a":1.00}}]"#, document);
    check_failed(document, r#"[{"op":"test","path":"/big","value":18446744073709551617}]"#, 0, "differs");
    check_failed(document, r#"[{"op":"test","path":"/n","value":"1"}]"#, 0, "differs");
    check_failed(document, r#"[{"op":"test","path":"/o","value":{"a":1}}]"#, 0, "differs");
}

#[test]
fn errors_name_the_failed_operation() {
    let fine = r#"{"op":"add","path":"/b","value":1}"#;
    let second = |operation: &str, why: &str| {
        check_failed(r#"{"a":[1,2]}"#, &format!("[{fine},{operation}]"), 1, why);
    };
    second(r#"{"op":"remove","path":"/c"}"#, "no member \"c\"");
    second(r#"{"op":"remove","path":""}"#, "whole document");
    second(r#"{"op":"remove","path":"/a/2"}"#, "no item 2");
    second(r#"{"op":"remove","path":"/a/-"}"#, "after the end");
    second(r#"{"op":"remove","path":"/a/01"}"#, "not an array index");
    second(r#"{"op":"replace","path":"/c","value":1}"#, "no member");
    second(r#"{"op":"add","path":"/a/3","value":1}"#, "no item 3");
    second(r#"{"op":"add","path":"/a/+1","value":1}"#, "not an array index");
    second(r#"{"op":"add","path":"/b/c","value":1}"#, "neither an object nor an array");
    second(r#"{"op":"add","path":"/a/99999999999999999999","value":1}"#, "not an array index");
    second(r#"{"op":"move","from":"/a","path":"/a/0"}"#, "into itself");
    second(r#"{"op":"move","from":"/c","path":"/d"}"#, "from: there is no member");
    second(r#"{"op":"copy","from":"/c","path":"/d"}"#, "from: there is no member");
    second(r#"{"op":"move","from":"","path":"/d"}"#, "into itself");
    check(r#"{"a":1}"#, r#"[{"op":"move","from":"/a","path":"/a"}]"#, r#"{"a":1}"#);
    check(r#"{"a":1}"#, r#"[{"op":"copy","from":"","path":"/b"}]"#, r#"{"a":1,"b":{"a":1}}"#);
    check(r#"{"a":1}"#, r#"[{"op":"replace","path":"","value":[]}]"#, "[]");
}

#[test]
fn malformed_patches_are_refused() {
    check_invalid("{}", ".", "an array");
    check_invalid("[1]", "[0]", "an object");
    check_invalid(r#"[{"path":"/a"}]"#, "[0].op", "missing");
    check_invalid(r#"[{"op":1,"path":"/a"}]"#, "[0].op", "a string");
    check_invalid(r#"[{"op":"spam","path":"/a"}]"#, "[0].op", "must be add");
    check_invalid(r#"[{"op":"remove"}]"#, "[0].path", "missing");
    check_invalid(r#"[{"op":"remove","path":"a"}]"#, "[0].path", "begin with /");
    check_invalid(r#"[{"op":"remove","path":"/~2"}]"#, "[0].path", "after each ~");
    check_invalid(r#"[{"op":"remove","path":"/~"}]"#, "[0].path", "after each ~");
    check_invalid(r#"[{"op":"add","path":"/a"}]"#, "[0].value", "missing");
    check_invalid(r#"[{"op":"move","path":"/a"}]"#, "[0].from", "missing");
    let many = |count: usize| format!("[{}]", vec![r#"{"op":"add","path":"/a","value":1}"#; count].join(","));
    assert!(operate("{}", &many(128)).is_ok());
    check_invalid(&many(129), ".", "at most 128");
}

/// Each copy doubles the size, so without a limit, 128 operations would exhaust any memory.
#[test]
fn patches_beyond_the_limits_are_refused() {
    let double = r#"{"op":"copy","from":"","path":"/-"}"#;
    let patch = format!("[{}]", vec![double; 128].join(","));
    let doubled = operate("[]", &patch);
    assert!(matches!(&doubled, Err(PatchError::TooLarge { bytes }) if *bytes > BYTES_MAX), "{doubled:?}");
    let half = format!("{{\"a\":\"{}\"}}", "x".repeat(BYTES_MAX / 2));
    let copy = r#"[{"op":"copy","from":"/a","path":"/b"}]"#;
    assert!(matches!(operate(&half, copy), Err(PatchError::TooLarge { bytes }) if bytes > BYTES_MAX));
    // Repeated copying is fine if the result stays within the limit.
    let again = r#"{"op":"copy","from":"/a","path":"/b"},{"op":"remove","path":"/b"}"#;
    let third = format!("{{\"a\":\"{}\"}}", "x".repeat(BYTES_MAX / 3));
    assert!(operate(&third, &format!("[{}]", [again; 64].join(","))).is_ok());
    let deep = format!("{}{}", "[".repeat(NESTING_MAX), "]".repeat(NESTING_MAX));
    let place = "/0".repeat(NESTING_MAX - 1);
    assert!(operate(&deep, &format!(r#"[{{"op":"add","path":"{place}/0","value":1}}]"#)).is_ok());
    let deeper = operate(&deep, &format!(r#"[{{"op":"add","path":"{place}/0","value":[]}}]"#));
    assert!(matches!(deeper, Err(PatchError::TooDeep)), "{deeper:?}");
}

/// Random values with few distinct names and scalars, so that any two values have much in common.
fn value() -> impl Strategy<Value = Value> {
    let scalar = prop_oneof![
        Just(json!(null)),
        any::<bool>().prop_map(Value::from),
        (0..4_i64).prop_map(Value::from),
        prop_oneof![Just("a"), Just("é"), Just("/~"), Just("")].prop_map(Value::from),
    ];
    scalar.prop_recursive(4, 40, 5, |inner| {
        let name = prop_oneof![Just("a"), Just("b"), Just("c/d"), Just("~"), Just(""), Just("0")];
        prop_oneof![
            prop::collection::vec(inner.clone(), 0..5).prop_map(Value::from),
            prop::collection::btree_map(name.prop_map(str::to_owned), inner, 0..5)
                .prop_map(|members| Value::Object(members.into_iter().collect())),
        ]
    })
}

fn pointer() -> impl Strategy<Value = String> {
    let token =
        prop_oneof![Just("/a"), Just("/b"), Just("/c~1d"), Just("/~0"), Just("/0"), Just("/1"), Just("/-")];
    prop::collection::vec(token, 0..3).prop_map(|tokens| tokens.concat())
}

fn operation() -> impl Strategy<Value = Value> {
    let op =
        prop_oneof![Just("add"), Just("remove"), Just("replace"), Just("move"), Just("copy"), Just("test")];
    (op, pointer(), pointer(), value()).prop_map(|(op, path, from, value)| match op {
        "remove" => json!({"op": op, "path": path}),
        "move" | "copy" => json!({"op": op, "path": path, "from": from}),
        _ => json!({"op": op, "path": path, "value": value}),
    })
}

fn patch_of(patch: &Value) -> json_patch::Patch {
    serde_json::from_value(patch.clone()).expect("a patch")
}

fn read_value(text: &str) -> Value {
    serde_json::from_str(text).expect("the result is JSON")
}

proptest! {
    #[test]
    fn applying_a_difference_gives_the_second_document(from in value(), to in value()) {
        let from = from.to_string();
        let to = to.to_string();
        let found = changes(&parse(&from).expect("compact"), &parse(&to).expect("compact"), BYTES_MAX);
        let patched = operate(&from, &patch_text(&found)).expect("the patch applies");
        prop_assert_eq!(read_value(&patched), read_value(&to));
        prop_assert_eq!(found.is_empty(), read_value(&from) == read_value(&to));
        // A second implementation also applies the patch.
        let patch = patch_of(&read_value(&patch_text(&found)));
        let mut theirs = read_value(&from);
        json_patch::patch(&mut theirs, &patch).expect("the patch applies");
        prop_assert_eq!(theirs, read_value(&to));
    }

    #[test]
    fn patches_agree_with_a_second_implementation(document in value(), operations in prop::collection::vec(operation(), 1..4)) {
        let patch = Value::from(operations);
        let ours = operate(&document.to_string(), &patch.to_string());
        let mut theirs = document.clone();
        // `patch_unsafe` does not revert a failed patch. `json_patch::patch` does, but can panic.
        let done = json_patch::patch_unsafe(&mut theirs, &patch_of(&patch));
        match (&ours, done) {
            (Ok(text), Ok(())) => prop_assert_eq!(read_value(text), theirs, "{} {}", document, patch),
            (Err(_), Err(_)) => {}
            // The second implementation permits what RFC 6902 leaves open or forbids: removing the whole
            // document, and moving a value into itself.
            (Err(PatchError::Failed { message, .. }), Ok(()))
                if message.contains("whole document") || message.contains("into itself") => {}
            // The second implementation refuses to move the whole document to itself.
            (Ok(_), Err(_)) if patch.to_string().contains(r#"{"from":"","op":"move","path":""}"#) => {}
            (ours, done) => prop_assert!(false, "{document} {patch}: {ours:?}, the second implementation: {done:?}"),
        }
    }

    #[test]
    fn merges_agree_with_a_second_implementation(document in value(), patch in value()) {
        let mut theirs = document.clone();
        json_patch::merge(&mut theirs, &patch);
        prop_assert_eq!(read_value(&merged(&document.to_string(), &patch.to_string())), theirs);
    }

    #[test]
    fn a_composed_merge_patch_has_the_effect_of_both(document in value(), first in value(), second in value()) {
        let first = first.to_string();
        let second = second.to_string();
        let parts = (parse(&first).expect("compact"), parse(&second).expect("compact"));
        if let Some(both) = compose(parts.0, parts.1) {
            let in_turn = merged(&merged(&document.to_string(), &first), &second);
            prop_assert_eq!(read_value(&merged(&document.to_string(), &both.text())), read_value(&in_turn));
        }
    }

    #[test]
    fn a_merge_patch_turns_one_value_into_another(from in value(), to in value()) {
        let from = from.to_string();
        let to = to.to_string();
        match merge_patch(&parse(&from).expect("compact"), &parse(&to).expect("compact")) {
            Some(patch) => prop_assert_eq!(read_value(&merged(&from, &patch.text())), read_value(&to)),
            None => prop_assert!(to.contains("null"), "{from} {to}"),
        }
    }

    #[test]
    fn parsed_values_are_written_unchanged(value in value()) {
        let text = value.to_string();
        prop_assert_eq!(parse(&text).expect("compact").text(), text);
    }
}
