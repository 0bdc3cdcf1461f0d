//! Documents that users write: JSON, YAML and TOML, from an argument, a file or standard input.

mod leaves;
mod pointer;
mod toml;
pub mod yaml;

use crate::failure::{Failure, Result};
use guardian_client::api::Document;
use std::fs;
use std::io::{self, Read as _};
use std::path::Path;

pub use leaves::{Leaf, PathStep, leaves};
pub use pointer::at;

/// How a document is written.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Syntax {
    Json,
    Yaml,
    Toml,
}

impl Syntax {
    /// The syntax for the extension of a file; `None` for an unknown extension.
    pub fn of(path: &Path) -> Option<Self> {
        match path.extension()?.to_str()? {
            "json" => Some(Self::Json),
            "yaml" | "yml" => Some(Self::Yaml),
            "toml" => Some(Self::Toml),
            _ => None,
        }
    }
}

/// Reads the document that an argument gives: `@FILE`, `-` for standard input, or the text itself.
pub fn argument(value: &str) -> Result<Document> {
    if value == "-" {
        return parse(&standard_input()?, Syntax::Json, "standard input");
    }
    match value.strip_prefix('@') {
        Some(path) => file(Path::new(path)),
        None => parse(value, Syntax::Json, "the value").map_err(|failure| {
            failure.advise("put quotes around a string, as in '\"blue\"', or use --string; a file is @FILE")
        }),
    }
}

/// Like [`argument`], but for a config whose document is a string.
pub fn text_argument(value: &str) -> Result<Document> {
    let text = match value.strip_prefix('@') {
        _ if value == "-" => standard_input()?,
        Some(path) => read(Path::new(path))?,
        None => value.to_owned(),
    };
    Document::from_value(&text).map_err(|error| Failure::usage(error.to_string()))
}

/// The document in a file. The extension determines the syntax; the default is JSON.
pub fn file(path: &Path) -> Result<Document> {
    parse(&read(path)?, Syntax::of(path).unwrap_or(Syntax::Json), &path.display().to_string())
}

/// Reads text from a file, without a byte order mark.
pub fn read(path: &Path) -> Result<String> {
    let failed = |error: &io::Error| Failure::usage(format!("cannot read {}: {error}", path.display()));
    let bytes = fs::read(path).map_err(|error| failed(&error))?;
    decode(bytes, &path.display().to_string())
}

/// Reads text from standard input.
pub fn standard_input() -> Result<String> {
    let mut bytes = Vec::new();
    let read = io::stdin().lock().read_to_end(&mut bytes);
    read.map_err(|error| Failure::io("cannot read standard input", &error))?;
    decode(bytes, "standard input")
}

fn decode(bytes: Vec<u8>, name: &str) -> Result<String> {
    let text = String::from_utf8(bytes).map_err(|error| {
        let at = error.utf8_error().valid_up_to();
        Failure::usage(format!("{name} is not UTF-8: byte {at} is invalid"))
    })?;
    Ok(text.strip_prefix('\u{feff}').map(str::to_owned).unwrap_or(text))
}

/// Parses a document. JSON stays unchanged, byte for byte.
pub fn parse(text: &str, syntax: Syntax, name: &str) -> Result<Document> {
    match syntax {
        Syntax::Json => Document::new(text.trim()).map_err(|error| {
            let (line, column) = (error.line(), error.column());
            Failure::usage(format!("{name} is not JSON: line {line}, column {column}: {}", plain(&error)))
        }),
        Syntax::Yaml => yaml::parse(text).map_err(|failure| failure.during(name)),
        Syntax::Toml => toml::parse(text).map_err(|failure| failure.during(name)),
    }
}

/// The message of a JSON error without its position.
fn plain(error: &serde_json::Error) -> String {
    let text = error.to_string();
    text.rsplit_once(" at line ").map_or(text.clone(), |(message, _)| message.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(text: &str, syntax: Syntax, expected: std::result::Result<&str, &str>) {
        match (parse(text, syntax, "x"), expected) {
            (Ok(document), Ok(expected)) => assert_eq!(document.as_str(), expected, "{text}"),
            (Err(failure), Err(part)) => {
                assert!(failure.message().contains(part), "{text}: {}", failure.message());
                assert_eq!(failure.status, crate::exit::USAGE);
            }
            (result, _) => panic!("{text}: {result:?}"),
        }
    }

    #[test]
    fn documents_of_three_syntaxes_become_json() {
        check(" {\"a\": 1.10}\r\n", Syntax::Json, Ok("{\"a\": 1.10}"));
        check(
            "b: 1\r\na: [x, null, 2.5]\r\n8080: yes\r\n",
            Syntax::Yaml,
            Ok(r#"{"b":1,"a":["x",null,2.5],"8080":"yes"}"#),
        );
        check(
            "b = 1\na = 2026-11-21\n[t]\nx = 'y'\n",
            Syntax::Toml,
            Ok(r#"{"b":1,"a":"2026-11-21","t":{"x":"y"}}"#),
        );
    }

    #[test]
    fn a_syntax_error_has_its_line_and_column() {
        check("{\"a\":\n  oops}", Syntax::Json, Err("line 2, column 3"));
        check("a: 1\nb: [1\n", Syntax::Yaml, Err("line "));
        check("a = 1\nb = = 2\n", Syntax::Toml, Err("line 2, column 5"));
        check("a: .nan", Syntax::Yaml, Err("not a JSON number"));
        check("a = inf", Syntax::Toml, Err("not a JSON number"));
        check("a: !secret x", Syntax::Yaml, Err("tag"));
    }
}
