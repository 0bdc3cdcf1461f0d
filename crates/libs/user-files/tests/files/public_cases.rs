//! The valid cases of the YAML test suite and of toml-test, from `../shared/formats` beside the repository. They are
//! not part of the project, so without that folder the tests only say so.

use serde_json::Value;
use serde_json::value::RawValue;
use std::collections::BTreeMap;
use std::io::Write as _;
use std::path::Path;
use user_files::{Syntax, parse};

fn cases(file: &str) -> Vec<Value> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../../shared/formats");
    if !folder.exists() {
        writeln!(std::io::stderr(), "not run: the cases of {file}; ../shared/formats is missing")
            .expect("a stream");
        return Vec::new();
    }
    let text = std::fs::read_to_string(folder.join(file)).expect("the folder has the file");
    let cases: Vec<Value> = text.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect();
    assert!(cases.len() > 100, "{file} has only {} cases", cases.len());
    cases
}

fn read(case: &Value, syntax: Syntax) -> Result<String, String> {
    parse(case["text"].as_str().expect("a text"), syntax).map_err(|error| error.to_string())
}

/// Whether JSON text has the expected structure, and its leaves agree. They are passed as text, to keep every digit.
fn agree(found: &str, expected: &Value, leaves: fn(&str, &Value) -> bool) -> bool {
    let items = serde_json::from_str::<Vec<&RawValue>>(found);
    let members = serde_json::from_str::<BTreeMap<String, &RawValue>>(found);
    match (items, members, expected) {
        (Ok(found), _, Value::Array(expected)) => {
            found.len() == expected.len()
                && found.iter().zip(expected).all(|(a, b)| agree(a.get(), b, leaves))
        }
        (_, Ok(found), Value::Object(expected)) => {
            let has =
                |(name, b): (&String, &Value)| found.get(name).is_some_and(|a| agree(a.get(), b, leaves));
            found.len() == expected.len() && expected.iter().all(has)
        }
        _ => leaves(found, expected),
    }
}

#[test]
fn yaml_is_read_except_for_the_tags_of_applications() {
    let leaves = |found: &str, expected: &Value| match expected {
        Value::Number(number) => found.parse().ok() == number.as_f64(),
        _ => found.parse::<Value>().is_ok_and(|found| found == *expected),
    };
    let mut wrong = Vec::new();
    let mut with_tags = 0;
    for case in cases("yaml-test-suite.jsonl") {
        match read(&case, Syntax::Yaml) {
            Ok(found) if agree(&found, &case["json"], leaves) => {}
            Err(error) if error.contains("JSON has no tags such as") => with_tags += 1,
            other => wrong.push(format!("{}: {other:?} instead of {}", case["name"], case["json"])),
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
    assert!(with_tags <= 10, "{with_tags} cases are refused for their tags, but only 10 have their own");
}

/// A time without the differences that RFC 3339 allows.
fn normal_time(time: &str) -> String {
    let time = time.to_uppercase().replace(' ', "T").replace("+00:00", "Z");
    let Some((seconds, rest)) = time.split_once('.') else { return time };
    let (fraction, zone) = rest.split_at(rest.find(['Z', '+', '-']).unwrap_or(rest.len()));
    format!("{seconds}.{}{zone}", fraction.trim_end_matches('0'))
}

#[test]
fn toml_is_read_except_for_empty_files_and_numbers_that_json_lacks() {
    let leaves = |found: &str, tagged: &Value| {
        let text = serde_json::from_str::<String>(found).ok();
        match (tagged["type"].as_str(), tagged["value"].as_str()) {
            (Some("string"), Some(value)) => text.as_deref() == Some(value),
            (Some("bool"), Some(value)) => found == value,
            (Some("integer"), Some(value)) => found.parse() == Ok(value.parse::<i64>().expect("an integer")),
            (Some("float"), Some(value)) => found.parse() == Ok(value.parse::<f64>().expect("a float")),
            (Some(_), Some(value)) => text.as_deref().map(normal_time) == Some(normal_time(value)),
            _ => false,
        }
    };
    let mut wrong = Vec::new();
    for case in cases("toml-test.jsonl") {
        let expected = case["tagged"].to_string();
        let is_not_finite = ["inf\"", "nan\""].iter().any(|word| expected.contains(word));
        match read(&case, Syntax::Toml) {
            Ok(found) if agree(&found, &case["tagged"], leaves) => {}
            Err(error) if expected == "{}" && error.contains("is empty") => {}
            Err(error) if is_not_finite && error.contains("not a JSON number") => {}
            other => wrong.push(format!("{}: {other:?} instead of {expected}", case["name"])),
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}
