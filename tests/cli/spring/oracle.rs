//! Compares imported documents with what Spring Boot's loader and binder make of the same files. `GUARDIAN_SEED` repeats
//! the random trees, and `GUARDIAN_SPRING_TREES` sets their number.

use super::trees;
use crate::shell::Shell;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::Value;
use std::collections::BTreeMap;
use std::process::Stdio;
use std::time::Duration;
use testkit::{print, skip_without, workspace};

const RANDOM_TREES: u64 = 25;
const JAVA_TIMEOUT: Duration = Duration::from_mins(5);
/// The active profiles. Each list is one environment.
const PROFILES: [&str; 4] = ["default", "qa", "prod", "prod,eu"];

/// Values by their names, which are in lower case and have no punctuation but dots. A list is one value.
type Properties = BTreeMap<String, Value>;

fn setting(name: &str) -> Option<u64> {
    std::env::var(name).ok().map(|text| text.parse().expect("the setting is a number"))
}

#[tokio::test]
async fn every_environment_has_what_spring_binds() {
    let jars = workspace().join("target/jvm-readers");
    if !jars.exists() {
        return skip_without("the comparison with Spring Boot", "Java and Maven");
    }
    let seed = setting("GUARDIAN_SEED").unwrap_or_else(|| rand::rng().random_range(0..1_000_000));
    print(format_args!("spring: GUARDIAN_SEED={seed}"));
    let mut random = StdRng::seed_from_u64(seed);
    let mut all = trees::written();
    for at in 0..setting("GUARDIAN_SPRING_TREES").unwrap_or(RANDOM_TREES) {
        all.insert(format!("random{at}"), trees::random(&mut random));
    }
    let separate = Shell::new().await;
    let merged = Shell::new().await;
    for (tree, files) in &all {
        for (name, text) in files {
            separate.write(&format!("trees/{tree}/{name}"), text);
        }
    }
    let folder = separate.path("trees").display().to_string();
    let mut java = tokio::process::Command::new("java");
    java.args(["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp"]).arg(jars.join("*"));
    java.arg(workspace().join("tests/cli/spring/Oracle.java")).arg(&folder).args(PROFILES);
    let java = java.stdout(Stdio::piped()).kill_on_drop(true).spawn().expect("java runs");

    let import = ["import", "--from", "spring", &folder, "--profiles", "qa,prod,prod+eu", "--yes"];
    separate.run(&import).ok();
    merged.run(&[&import[..], &["--merge-shared"]].concat()).ok();
    let separate = documents(&separate);
    let merged = documents(&merged);

    let output =
        tokio::time::timeout(JAVA_TIMEOUT, java.wait_with_output()).await.expect("java ends in time");
    let output = String::from_utf8(output.expect("its output").stdout).expect("ASCII");
    assert_eq!(output.lines().count(), all.len() * PROFILES.len() * 2, "{output}");
    for line in output.lines() {
        let (tree, profiles, application, bound): (String, String, String, Value) =
            serde_json::from_str(line).expect("a line of the oracle");
        let find = |documents: &BTreeMap<_, Properties>, application: &str| {
            documents.get(&(profiles.clone(), format!("{tree}/{application}"))).cloned()
        };
        let shared = find(&separate, "application").unwrap_or_default();
        let mut layered = shared.clone();
        layered.extend(find(&separate, &application).unwrap_or_default());
        let whole = find(&merged, &application).unwrap_or(shared);
        let files: Vec<_> = all[&tree].iter().map(|(name, text)| format!("==> {name}\n{text}")).collect();
        let case = format!("{application} with {profiles} in {tree}:\n{}", files.join("\n"));
        let expected = without_empty_parents(flat(&bound));
        assert_eq!(without_empty_parents(layered), expected, "over the shared config: {case}");
        assert_eq!(without_empty_parents(whole), expected, "with --merge-shared: {case}");
    }
}

/// The effective documents, by profiles and key.
fn documents(shell: &Shell) -> BTreeMap<(String, String), Properties> {
    let mut documents = BTreeMap::new();
    for profiles in PROFILES {
        for line in shell.run(&["export", "--env", &profiles.replace(',', "-")]).ok().lines() {
            let line: Value = serde_json::from_str(line).expect("a line of an export");
            if let Some(key) = line["config"]["key"].as_str() {
                documents.insert((profiles.to_owned(), key.to_owned()), flat(&line["config"]["content"]));
            }
        }
    }
    documents
}

/// The properties of a document. Fails if two members are one property.
fn flat(document: &Value) -> Properties {
    let mut properties = Properties::new();
    for (name, value) in document.as_object().expect("an object") {
        let name = name.to_lowercase().replace(|c: char| !c.is_alphanumeric() && c != '.', "");
        let values = match value {
            Value::Object(_) => {
                flat(value).into_iter().map(|(rest, it)| (format!("{name}.{rest}"), it)).collect()
            }
            // Spring's loader does not tell an empty list from an empty string.
            Value::Array(items) if items.is_empty() => vec![(name, Value::from(""))],
            Value::Array(items) => vec![(name, items.iter().map(item).collect())],
            Value::Number(number) if number.is_f64() => vec![(name, number.as_f64().into())],
            _ => vec![(name, value.clone())],
        };
        for (name, value) in values {
            assert!(properties.insert(name, value).is_none(), "a property is repeated: {document}");
        }
    }
    properties
}

/// An item of a list as the oracle binds it: a string, or a flat map of strings.
fn item(value: &Value) -> Value {
    match value {
        Value::Object(_) => flat(value).into_iter().flat_map(|(name, value)| spread(name, &value)).collect(),
        Value::Array(items) => {
            item(&items.iter().zip(0..).map(|(it, at)| (format!("{at}"), it.clone())).collect())
        }
        Value::String(_) => value.clone(),
        _ => value.to_string().into(),
    }
}

fn spread(name: String, value: &Value) -> Vec<(String, Value)> {
    match item(value) {
        Value::Object(members) => {
            members.into_iter().map(|(rest, it)| (format!("{name}.{rest}"), it)).collect()
        }
        text => vec![(name, text)],
    }
}

/// The binder ignores an empty value when it binds the names below it.
fn without_empty_parents(mut properties: Properties) -> Properties {
    let names: Vec<String> = properties.keys().cloned().collect();
    properties
        .retain(|name, value| value != "" || !names.iter().any(|it| it.starts_with(&format!("{name}."))));
    properties
}
