//! The syntaxes, their extensions, and the rule for empty files.

use crate::conversion::Conversion;
use crate::encoding::{decode, latin1, read_bytes, refuse_zero};
use crate::error::ReadError;
use crate::references::EnvReferences;
use crate::{dotenv, json, properties, toml, yaml};
use serde::de::DeserializeOwned;
use std::path::Path;
use std::str::FromStr;

/// How a document is written.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Syntax {
    /// JSON. Comments and trailing commas are accepted.
    Json,
    /// The same syntax, under the extension `.jsonc`.
    Jsonc,
    /// YAML 1.2, with merge keys.
    Yaml,
    Toml,
    /// Java's properties: an object of strings.
    Properties,
    /// Lines of `NAME=VALUE`: an object of strings.
    Env(EnvReferences),
}

impl Syntax {
    /// The syntax for the name of a file, in any letter case; `None` for an unknown extension.
    pub fn of(path: &Path) -> Option<Self> {
        let name = path.file_name()?.to_string_lossy().to_ascii_lowercase();
        let (_, extension) = name.rsplit_once('.')?;
        extension
            .parse()
            .ok()
            .or_else(|| name.starts_with(".env.").then_some(Self::Env(EnvReferences::Refuse)))
    }

    /// Whether this is JSON, YAML or TOML under its usual extension. Only these are documents in a folder for `apply`.
    pub fn is_structured(self) -> bool {
        matches!(self, Self::Json | Self::Yaml | Self::Toml)
    }

    /// Whether a text has nothing but white space, comments and, in YAML, the marks between documents.
    pub fn is_blank(self, text: &str) -> bool {
        let mut lines = text.split(['\n', '\r']).map(str::trim);
        let is_comment = |line: &str| line.is_empty() || line.starts_with('#');
        match self {
            Self::Json | Self::Jsonc => json::is_blank(text),
            Self::Toml | Self::Env(_) => lines.all(is_comment),
            Self::Properties => lines.all(|line| is_comment(line) || line.starts_with('!')),
            Self::Yaml => lines.all(|line| match line.split_once([' ', '\t']).unwrap_or((line, "")) {
                ("---" | "...", rest) => is_comment(rest.trim_start()),
                _ => is_comment(line),
            }),
        }
    }
}

impl FromStr for Syntax {
    type Err = &'static str;

    /// Parses an extension without its dot.
    fn from_str(extension: &str) -> Result<Self, Self::Err> {
        match extension.to_ascii_lowercase().as_str() {
            "json" => Ok(Self::Json),
            "jsonc" => Ok(Self::Jsonc),
            "yaml" | "yml" => Ok(Self::Yaml),
            "toml" => Ok(Self::Toml),
            "properties" => Ok(Self::Properties),
            "env" => Ok(Self::Env(EnvReferences::Refuse)),
            _ => Err("expected json, yaml, toml, properties or env"),
        }
    }
}

/// Reads the text of a file with this syntax. Properties that are not UTF-8 are Latin-1, as in Java.
pub fn read_source(path: &Path, syntax: Syntax) -> Result<String, ReadError> {
    let bytes = read_bytes(path)?;
    decode(&bytes)
        .or_else(|error| match syntax {
            Syntax::Properties => latin1(&bytes).ok_or(error),
            _ => Err(error),
        })
        .map_err(|error| error.in_file(path.display()))
}

/// Converts a text to JSON. Members keep their order, and numbers their digits. Valid JSON is only trimmed. A value whose
/// type depends on the reader is refused.
pub fn parse(text: &str, syntax: Syntax) -> Result<String, ReadError> {
    convert(text, syntax)?.typed(|_| None)
}

/// Like [`parse`], for a caller that may know the types of such values.
///
/// A text without a value is refused in every syntax: it is more often a failed download or redirection than the wish
/// for an empty document. That is `{}` in every syntax.
pub fn convert(text: &str, syntax: Syntax) -> Result<Conversion, ReadError> {
    if syntax.is_blank(text) {
        let what = if text.trim().is_empty() { "is empty" } else { "is empty except for comments" };
        return Err(ReadError::new(format!("it {what}; an empty document is written as {{}}")));
    }
    check_text(text)?;
    let is_empty_document = || {
        let mut lines = text.lines().filter(|line| !syntax.is_blank(line));
        lines.next().is_some_and(|line| line.trim() == "{}") && lines.next().is_none()
    };
    match syntax {
        Syntax::Json | Syntax::Jsonc => json::lenient(text).map(Conversion::from),
        Syntax::Yaml => yaml::convert(text),
        _ if is_empty_document() => Ok(Conversion::from("{}".to_owned())),
        Syntax::Toml => toml::to_json(text).map(Conversion::from),
        Syntax::Properties => properties::to_json(text).map(Conversion::from),
        Syntax::Env(references) => dotenv::convert(text, references),
    }
}

/// Reads settings into their type. An empty file of TOML has no settings, which is no error.
pub fn deserialize<T: DeserializeOwned>(text: &str, syntax: Syntax) -> Result<T, ReadError> {
    check_text(text)?;
    match syntax {
        Syntax::Toml => toml::deserialize(text),
        Syntax::Yaml if !syntax.is_blank(text) => T::deserialize(&yaml::only_document(text)?),
        _ => serde_json::from_str(&parse(text, syntax)?).map_err(|error| ReadError::new(error.to_string())),
    }
}

/// Refuses the traces of accidents, which the more tolerant syntaxes would take for names or values.
pub fn check_text(text: &str) -> Result<(), ReadError> {
    refuse_zero(text)?;
    if text.starts_with("{\\rtf") {
        return Err(ReadError::new("the file is rich text (RTF); save it as plain text"));
    }
    let line_with =
        |start: &str| text.match_indices(start).find(|(at, _)| *at == 0 || text[..*at].ends_with('\n'));
    if let (Some((at, _)), Some(_)) = (line_with("<<<<<<< "), line_with(">>>>>>> ")) {
        return Err(ReadError::new("an unresolved merge conflict begins here").at_byte(text, at));
    }
    Ok(())
}
