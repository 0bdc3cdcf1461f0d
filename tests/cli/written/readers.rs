//! Other programs read the files that Guardian writes. Each value comes back, or the document is refused with a position.
//! `readers.py` runs the readers and compares. `GUARDIAN_SEED` repeats the random documents.

use super::documents;
use crate::shell::Shell;
use rand::RngExt as _;
use serde_json::Value;
use std::fs;
use std::process::Command;
use testkit::{print, skip_without, workspace};

/// The exit status of `readers.py` if its reader is not installed.
const MISSING: i32 = 3;

/// How a message shows a user's text: on one line, and without characters that control a terminal.
fn in_message(text: &str) -> String {
    let shown = |character: char| match character {
        '\n' | '\t' => " ".to_owned(),
        '\0'..='\u{1f}' | '\u{7f}'..='\u{9f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => {
            character.escape_unicode().to_string()
        }
        _ => character.to_string(),
    };
    text.chars().map(shown).collect::<String>().replace("##[", r"##\u{5b}")
}

/// A project with the documents as the configs `0`, `1` and so on. The folder `documents` has them too.
struct Samples {
    shell: Shell,
    documents: Vec<String>,
}

impl Samples {
    async fn new() -> Self {
        let seed =
            std::env::var("GUARDIAN_SEED").map(|text| text.parse().expect("GUARDIAN_SEED is a number"));
        let seed = seed.unwrap_or_else(|_| rand::rng().random_range(0..1_000_000));
        print(format_args!("written formats: GUARDIAN_SEED={seed}"));
        let shell = Shell::new().await;
        let documents = documents::all(seed);
        let put = |(at, json): (usize, &String)| {
            shell.write(&format!("documents/{at}.json"), json);
            format!(
                r#"{{"op":"put","environment":"default","key":"{at}","expected_version":"any","content":{json}}}"#
            )
        };
        let operations: Vec<String> = documents.iter().enumerate().map(put).collect();
        shell.write("put.json", format!(r#"{{"operations":[{}]}}"#, operations.join(",")));
        let path = format!("projects/{}/transactions", shell.variable("GUARDIAN_PROJECT"));
        shell.run(&["api", "POST", &path, "-f", "put.json"]).ok();
        Self { shell, documents }
    }

    /// Lets the agent write the documents into the folder `format`. Returns the number of refused documents.
    fn write(&self, format: &str) -> usize {
        let target =
            |at| format!("[[file]]\nkey = \"{at}\"\npath = \"{format}/{at}.out\"\nformat = \"{format}\"\n");
        let targets: Vec<String> = (0..self.documents.len()).map(target).collect();
        self.shell.write("agent.toml", targets.concat());
        let log = self.shell.run(&["agent", "--config", "agent.toml", "--once"]).err;
        let mut refused = 0;
        for (at, json) in self.documents.iter().enumerate() {
            let path = format!("{format}/{at}.out");
            if !self.shell.path(&path).exists() {
                let revision = log.split_once(&format!("  {path}: rejected: ")).map_or("", |(_, rest)| rest);
                let reason = revision.split_once(": ").map_or("", |(_, reason)| reason);
                let names = |pointer: &String| reason.starts_with(&format!("{} ", in_message(pointer)));
                let pointers = pointers(&serde_json::from_str(json).expect("JSON"));
                assert!(pointers.iter().any(names), "{path} is missing without a position: {json}\n{log}");
                refused += 1;
            }
        }
        print(format_args!("{format}: {refused} of {} documents are refused", self.documents.len()));
        assert!(refused * 2 < self.documents.len(), "{format} refuses most documents:\n{log}");
        assert!(
            self.shell.path(&format!("{format}/0.out")).exists(),
            "{format} refuses the easy texts:\n{log}"
        );
        refused
    }

    /// Asserts that each reader gets the documents from all files of the folder.
    fn read(&self, folder: &str, readers: &[&str]) {
        let python = workspace().join("target/python-readers/bin/python");
        let files = fs::read_dir(self.shell.path(folder)).expect("the folder exists").count();
        for reader in readers {
            if !python.exists() {
                skip_without(format_args!("{folder} with {reader}"), "target/python-readers");
                continue;
            }
            let mut command = Command::new(&python);
            command.arg(workspace().join("tests/cli/written/readers.py")).args([*reader, folder]);
            let output = command.current_dir(self.shell.path("")).output().expect("Python can be run");
            let [out, err] = [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes));
            if output.status.code() == Some(MISSING) {
                skip_without(format_args!("{folder} with {reader}"), out.trim());
                continue;
            }
            assert!(out == format!("{files} files match\n"), "{folder} with {reader}:\n{out}{err}");
        }
    }
}

/// The JSON Pointers of all values below the root.
fn pointers(value: &Value) -> Vec<String> {
    let children: Vec<(String, &Value)> = match value {
        Value::Object(members) => {
            members.iter().map(|(name, value)| (name.replace('~', "~0").replace('/', "~1"), value)).collect()
        }
        Value::Array(items) => items.iter().enumerate().map(|(at, item)| (at.to_string(), item)).collect(),
        _ => Vec::new(),
    };
    let below = |(step, child): (String, &Value)| {
        pointers(child).into_iter().chain([String::new()]).map(move |rest| format!("/{step}{rest}"))
    };
    children.into_iter().flat_map(below).collect()
}

#[tokio::test]
async fn yaml_means_the_same_in_both_versions() {
    let samples = Samples::new().await;
    assert_eq!(samples.write("yaml"), 0, "YAML can express every document");
    samples.read("yaml", &["pyyaml", "ruamel", "snakeyaml"]);

    let shell = &samples.shell;
    shell.run(&["pull", "-f", "pulled", "--format", "yaml"]).ok();
    assert_eq!(shell.run(&["plan", "-f", "pulled", "--exit-code"]).ok(), "No changes.");
    let pulled = |at| fs::read(shell.path(&format!("pulled/default/{at}.yaml"))).ok();
    let written = |at| fs::read(shell.path(&format!("yaml/{at}.out"))).ok();
    let as_yaml: Vec<usize> = (0..samples.documents.len()).filter(|at| pulled(*at).is_some()).collect();
    assert!(as_yaml.len() * 2 > samples.documents.len(), "only {as_yaml:?} are pulled as YAML");
    for at in as_yaml {
        assert_eq!(pulled(at), written(at), "pull and the agent differ in document {at}");
    }
}

#[tokio::test]
async fn toml_and_properties_come_back() {
    let samples = Samples::new().await;
    samples.write("toml");
    samples.read("toml", &["tomllib"]);
    samples.write("properties");
    samples.read("properties", &["properties"]);
}

#[tokio::test]
async fn variables_come_back_in_every_dialect() {
    let samples = Samples::new().await;
    for (format, readers) in [
        ("env", ["bash", "dash"].as_slice()),
        ("dotenv", &["python-dotenv", "node-dotenv"]),
        ("docker", &["docker"]),
        ("systemd", &["systemd"]),
    ] {
        samples.write(format);
        samples.read(format, readers);
    }
}
