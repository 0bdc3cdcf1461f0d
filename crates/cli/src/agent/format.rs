//! Converts documents to files in several formats. No value is rounded: a document that a format cannot express is
//! refused.

use crate::document::{Leaf, PathStep, Syntax, leaves, parse, yaml};
use crate::process::Variables;
use exact_json::NESTING_MAX;
use guardian_client::api::Document;
use serde::Deserialize;
use std::path::Path;

/// The format of a file.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq)]
#[serde(rename_all = "lowercase")]
pub enum Format {
    /// The unchanged JSON text.
    Json,
    Yaml,
    /// TOML; for objects without `null`.
    Toml,
    /// Java properties with the names that Spring uses: `a.b[0]`.
    Properties,
    /// Environment variables, for a shell and for systemd.
    Env,
    /// The text of a document that is a string.
    Raw,
}

impl Format {
    /// The format for the extension of a file.
    pub fn of(path: &Path) -> Option<Self> {
        match path.extension()?.to_str()? {
            "json" => Some(Self::Json),
            "yaml" | "yml" => Some(Self::Yaml),
            "toml" => Some(Self::Toml),
            "properties" => Some(Self::Properties),
            "env" => Some(Self::Env),
            _ => None,
        }
    }

    /// The file extension with its dot; empty for [`Self::Raw`].
    pub fn extension(self) -> &'static str {
        match self {
            Self::Json => ".json",
            Self::Yaml => ".yaml",
            Self::Toml => ".toml",
            Self::Properties => ".properties",
            Self::Env => ".env",
            Self::Raw => "",
        }
    }

    /// Converts a document. The error is the reason why the format cannot express it.
    pub fn write(self, document: &Document) -> Result<Vec<u8>, String> {
        let text = match self {
            Self::Json => document.as_str().to_owned() + "\n",
            Self::Yaml => exact(document, to_yaml(document)?, Syntax::Yaml)?,
            Self::Toml => exact(document, to_toml(document)?, Syntax::Toml)?,
            Self::Properties => to_properties(document)?,
            Self::Env => to_variables(document)?,
            Self::Raw => {
                document.parse().map_err(|_| "only a string can be written as raw text".to_owned())?
            }
        };
        Ok(text.into_bytes())
    }
}

fn to_yaml(document: &Document) -> Result<String, String> {
    yaml::from_json(document.as_str()).map_err(|failure| failure.message().to_owned())
}

fn to_toml(document: &Document) -> Result<String, String> {
    if !document.as_str().trim_start().starts_with('{') {
        return Err("only an object can be written as TOML".to_owned());
    }
    if let Some(null) = leaves(document, true).into_iter().find(Leaf::is_null) {
        return Err(format!("{} is null, which TOML cannot express", null.pointer()));
    }
    let table: toml::Table = document.parse().map_err(|error| error.to_string())?;
    toml::to_string(&table).map_err(|error| error.to_string())
}

/// Returns `text` if parsing it gives the same values as the document. Fails otherwise.
fn exact(document: &Document, text: String, syntax: Syntax) -> Result<String, String> {
    let back = parse(&text, syntax, "the file").map_err(|failure| failure.message().to_owned())?;
    let (before, after) = (sorted(document), sorted(&back));
    let differing = before.iter().zip(&after).find(|(before, after)| !same(before, after));
    match differing {
        None if before.len() == after.len() => Ok(text),
        // The error is printed, so it omits the value, which may be a secret.
        differing => {
            let place = differing.map(|(before, _)| before.pointer()).unwrap_or_default();
            Err(format!("{place} cannot be written exactly in this format"))
        }
    }
}

/// The leaf values of a document, sorted by path, because formats may order object members differently.
fn sorted(document: &Document) -> Vec<Leaf> {
    let mut leaves = leaves(document, true);
    leaves.sort_by_cached_key(Leaf::pointer);
    leaves
}

fn same(a: &Leaf, b: &Leaf) -> bool {
    let compact = |leaf: &Leaf| exact_json::compact(&leaf.json, NESTING_MAX).unwrap_or_default();
    let (left, right) = (compact(a), compact(b));
    let values = exact_json::parse(&left).zip(exact_json::parse(&right));
    a.path == b.path && values.is_some_and(|(left, right)| left.equals(&right))
}

fn to_properties(document: &Document) -> Result<String, String> {
    let mut text = String::new();
    for leaf in leaves(document, true) {
        let mut name = String::new();
        for step in &leaf.path {
            match step {
                PathStep::Member(member) if name.is_empty() => name += member,
                PathStep::Member(member) => name.extend([".", member]),
                PathStep::Item(at) => name.extend(["[", &at.to_string(), "]"]),
            }
        }
        if name.is_empty() {
            return Err("only an object can be written as properties".to_owned());
        }
        let value = if leaf.is_null() { String::new() } else { leaf.plain() };
        text.extend([escaped(&name, true).as_str(), "=", &escaped(&value, false), "\n"]);
    }
    Ok(text)
}

/// Escapes a name or a value for `java.util.Properties`. Only ASCII is written, because readers use different
/// encodings.
fn escaped(text: &str, is_name: bool) -> String {
    let mut escaped = String::new();
    for (at, c) in text.char_indices() {
        match c {
            '\n' => escaped += "\\n",
            '\r' => escaped += "\\r",
            '\t' => escaped += "\\t",
            '\\' => escaped += "\\\\",
            ' ' if is_name || at == 0 => escaped += "\\ ",
            '=' | ':' | '#' | '!' if is_name => escaped.extend(['\\', c]),
            ' '..='~' => escaped.push(c),
            _ => escaped.extend(c.encode_utf16(&mut [0; 2]).iter().map(|unit| format!("\\u{unit:04x}"))),
        }
    }
    escaped
}

fn to_variables(document: &Document) -> Result<String, String> {
    if !document.as_str().trim_start().starts_with('{') {
        return Err("only an object can be written as variables".to_owned());
    }
    let mut variables = Variables::default();
    variables.add("", document, false).map_err(|failure| failure.message().trim().to_owned())?;
    let lines: Vec<String> =
        variables.iter().map(|(name, value)| format!("{name}={}\n", quoted(value))).collect();
    Ok(lines.concat())
}

/// Quotes a value for shells and systemd.
fn quoted(value: &str) -> String {
    if !value.is_empty() && value.chars().all(|c| c.is_ascii_alphanumeric() || "_-./:@%+,".contains(c)) {
        return value.to_owned();
    }
    let mut quoted = String::from('"');
    for c in value.chars() {
        if matches!(c, '"' | '\\' | '$' | '`') {
            quoted.push('\\');
        }
        quoted.push(c);
    }
    quoted + "\""
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(format: Format, json: &str, expected: Result<&str, &str>) {
        let written = format.write(&Document::new(json).expect("JSON"));
        match (written, expected) {
            (Ok(bytes), Ok(expected)) => assert_eq!(String::from_utf8_lossy(&bytes), expected, "{json}"),
            (Err(reason), Err(part)) => assert!(reason.contains(part), "{json}: {reason}"),
            (written, _) => panic!("{json}: {written:?}"),
        }
    }

    #[test]
    fn documents_become_files() {
        let json = r#"{"port":80,"tls":{"on":true},"hosts":["a b","ü"],"price":1.10}"#;
        check(Format::Json, json, Ok(&format!("{json}\n")));
        check(Format::Yaml, json, Ok("port: 80\ntls:\n  on: true\nhosts:\n- a b\n- ü\nprice: 1.1\n"));
        check(
            Format::Toml,
            json,
            Ok("port = 80\nhosts = [\"a b\", \"ü\"]\nprice = 1.1\n\n[tls]\non = true\n"),
        );
        let lines = "port=80\ntls.on=true\nhosts[0]=a b\nhosts[1]=\\u00fc\nprice=1.10\n";
        check(Format::Properties, json, Ok(lines));
        check(
            Format::Properties,
            r#"{"a b":" x\\=\n\ud83d\ude00"}"#,
            Ok("a\\ b=\\ x\\\\=\\n\\ud83d\\ude00\n"),
        );
        check(Format::Env, json, Ok("HOSTS=\"[\\\"a b\\\",\\\"ü\\\"]\"\nPORT=80\nPRICE=1.10\nTLS_ON=true\n"));
        check(Format::Raw, r#""listen 80;\n""#, Ok("listen 80;\n"));
    }

    #[test]
    fn a_document_that_a_format_cannot_express_is_refused() {
        let large = r#"{"a":{"b":123456789012345678901234567890}}"#;
        check(Format::Yaml, large, Err("/a/b cannot be written exactly"));
        check(Format::Toml, large, Err("/a/b"));
        check(Format::Toml, r#"{"a":[1,null]}"#, Err("/a/1 is null"));
        check(Format::Toml, "[1]", Err("only an object"));
        check(Format::Properties, "1", Err("only an object"));
        check(Format::Env, r#"{"1":1}"#, Err("valid name"));
        check(Format::Env, r#"{"a b":1,"a_b":1}"#, Err("both map to the variable A_B"));
        check(Format::Raw, "{}", Err("only a string"));
    }
}
