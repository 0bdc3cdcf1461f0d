//! The page of the agent's settings and metrics.

use super::markdown::{code, code_list, table};
use super::source::{Declaration, between, body, declarations, evaluate, read};

pub const SOURCES: &str = "crates/tools/agent/src";
const INTRODUCTION: &str = "\
The [agent](agent.md) reads these settings from the TOML file that `--config` names. Paths are relative to the folder of
that file, and an unknown setting is an error. `guardian check-config --config FILE` checks a file. A command is a list
of words, and [files](files.md) describes the formats.";
const METRICS: &str = "\
The local API and `metrics_listen` serve these metrics at `/metrics`, together with the usual `process_*` metrics.";

/// The struct of each table, the title of its section, and where its settings stand in the file.
const TABLES: &[(&str, &str, &str)] = &[
    ("AgentSettings", "Top level", "at the top of the file"),
    ("Context", "Context", "in `[context]`"),
    ("TargetSettings", "Targets", "in `[[file]]`, `[[tree]]` or `[[template]]`"),
    ("ReloadSettings", "Reload", "in `reload` of a target"),
    ("ApiSettings", "Local API", "in `[api]`"),
    ("InstanceSettings", "Instance", "in `[instance]`"),
    ("ContractSettings", "Contracts", "in `[[instance.contract]]`"),
    ("EnrolmentSettings", "Enrolment", "in `[enrolment]`"),
    ("ConfigMapSettings", "ConfigMaps", "in `[[configmap]]`"),
    ("KubernetesSettings", "Kubernetes", "in `[kubernetes]`"),
];

pub fn page() -> Vec<String> {
    let source = module("settings") + &read("crates/tools/toolkit/src/context/file.rs");
    let all = declarations(&source);
    let mut blocks = vec![INTRODUCTION.to_owned()];
    for (name, title, place) in TABLES {
        let head = format!("pub struct {name}");
        let parent = all
            .iter()
            .find(|declaration| declaration.line == format!("{head} {{"))
            .expect("the struct exists");
        let rows = body(&source, &head).into_iter().map(|field| setting(parent, &field));
        blocks.push(format!("## {title}"));
        blocks.push(table([&format!("Setting {place}"), "Type", "Default", "Meaning"], rows));
    }
    blocks.extend(["## Metrics".to_owned(), METRICS.to_owned(), metrics()]);
    blocks
}

/// The source of a module of the agent.
fn module(path: &str) -> String {
    read(&format!("{SOURCES}/{}.rs", path.replace("::", "/")))
}

fn setting(parent: &Declaration, field: &Declaration) -> [String; 4] {
    let attributes = format!("{}{}", parent.attributes, field.attributes);
    for unknown in ["flatten", "rename_all", "alias", "default =", "skip)", "with ="] {
        assert!(!attributes.contains(unknown), "cannot read {attributes} of {}", field.line);
    }
    let name = if attributes.contains("rename") {
        between(&attributes, "rename = \"", "\"")
    } else {
        between(&field.line, "pub ", ":")
    };
    let rust_type = field.line.split_once(": ").expect("a field has a type").1.trim_end_matches(',');
    let comment = match (name, field.comment.as_str()) {
        ("project", "") => "The project.".to_owned(),
        ("environment", "") => "The environment. Default: `default`.".to_owned(),
        _ => field.meaning(),
    };
    let implied = match rust_type {
        _ if rust_type.starts_with("Option<") => "not set",
        _ if !attributes.contains("default") => "required",
        "bool" => "`false`",
        _ => "empty",
    };
    let (meaning, default) = comment.split_once(" Default: ").unwrap_or((&comment, implied));
    [code(name), type_name(rust_type), resolve(default.trim_end_matches('.')), meaning.to_owned()]
}

/// The value of the constant that a default names, or else the default itself.
fn resolve(default: &str) -> String {
    let Some((path, name)) = default.trim_matches('`').rsplit_once("::") else { return default.to_owned() };
    let source = module(path);
    let value = between(between(&source, &format!("const {name}:"), "\n"), "= ", ";");
    match value.strip_prefix("0o") {
        Some(mode) => format!("`\"0{mode}\"`"),
        None => format!("`{}`", evaluate(value)),
    }
}

fn type_name(rust_type: &str) -> String {
    let inner = |wrapper: &str| rust_type.strip_prefix(wrapper).and_then(|rest| rest.strip_suffix('>'));
    if let Some(value) = inner("Option<") {
        return type_name(value);
    }
    if let Some(item) = inner("Vec<") {
        return format!("a list, each item {}", type_name(item));
    }
    if let Some((_, title, _)) = TABLES.iter().find(|(name, ..)| *name == rust_type) {
        return format!("a [table](#{})", title.to_lowercase().replace(' ', "-"));
    }
    let name = match rust_type {
        "bool" => "true or false",
        "u64" => "an integer",
        "String" => "a string",
        "PathBuf" => "a path",
        "SocketAddr" => "an IP address with a port",
        "BTreeMap<String, String>" => "a table of strings",
        "HealthSettings" => "a URL, or a list of strings",
        "TargetFormat" => {
            let formats = body(&module("format"), "enum TargetFormat");
            return code_list(formats.iter().map(|format| format.line.trim_end_matches(',').to_lowercase()));
        }
        _ => panic!("the page cannot describe the type {rust_type}"),
    };
    name.to_owned()
}

/// Reads the string literals of each statement that creates a metric: the name, the help and the labels.
fn metrics() -> String {
    let source = module("api::metrics");
    let mut rows = Vec::new();
    let mut help = None;
    // The metrics follow the closure `gauge`, which adds the prefix to a name.
    let prefix = between(&source, "format!(\"", "{name}");
    for statement in between(&source, "\n    };\n", "\n}").split(";\n") {
        let literals: Vec<&str> = statement.split('"').skip(1).step_by(2).collect();
        let (name, kind, meaning, labels) = match &literals[..] {
            [] => continue,
            [text] if statement.contains("let help =") => {
                help = Some(*text);
                continue;
            }
            [name, labels @ ..] if statement.contains("gauge(") && statement.contains(", help,") => {
                (format!("{prefix}{name}"), "gauge", help.take().expect("`help` precedes its use"), labels)
            }
            [name, text, labels @ ..] if statement.contains("gauge(") => {
                (format!("{prefix}{name}"), "gauge", *text, labels)
            }
            [name, labels @ ..] if statement.contains("IntCounterVec::new(") => {
                ((*name).to_owned(), "counter", help.take().expect("`help` precedes a counter"), labels)
            }
            _ => panic!("cannot read a metric from: {statement}"),
        };
        rows.push([code(&name), kind.to_owned(), code_list(labels), format!("{meaning}.")]);
    }
    rows.sort();
    table(["Metric", "Type", "Labels", "Meaning"], rows)
}
