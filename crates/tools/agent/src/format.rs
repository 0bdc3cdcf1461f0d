//! The formats of the agent's files: their names, their extensions and their writers.

use guardian_client::api::Document;
use guardian_toolkit::follow::secrets::DETAILS_WITHHELD;
use guardian_toolkit::writer::env_file::{self, EnvSyntax};
use guardian_toolkit::writer::{properties, toml, yaml};
use serde::Deserialize;
use std::path::Path;

/// The format of a file.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq)]
#[serde(rename_all = "lowercase")]
pub enum TargetFormat {
    /// The unchanged JSON text.
    Json,
    Yaml,
    /// TOML; for objects without `null`.
    Toml,
    /// Java properties with the names that Spring uses: `a.b[0]`.
    Properties,
    /// Environment variables for a shell.
    Env,
    /// Environment variables for the dotenv libraries of Python and Node.js.
    Dotenv,
    /// Environment variables for `docker run --env-file`.
    Docker,
    /// Environment variables for `EnvironmentFile=` of systemd.
    Systemd,
    /// The text of a document that is a string.
    Raw,
}

impl TargetFormat {
    /// The format for the extension of a file, in any letter case. A file with the name `.env` has none, because many
    /// readers use that name.
    pub fn of(path: &Path) -> Option<Self> {
        match path.extension()?.to_str()?.to_ascii_lowercase().as_str() {
            "json" => Some(Self::Json),
            "yaml" | "yml" => Some(Self::Yaml),
            "toml" => Some(Self::Toml),
            "properties" => Some(Self::Properties),
            "env" => Some(Self::Env),
            _ => None,
        }
    }

    /// The format of a document for which the settings name none. A text is written as it is.
    pub fn unless_text(self, document: &Document) -> Self {
        if is_text(document) { Self::Raw } else { self }
    }

    /// The file extension with its dot; empty for [`Self::Raw`].
    pub fn extension(self) -> &'static str {
        match self {
            Self::Json => ".json",
            Self::Yaml => ".yaml",
            Self::Toml => ".toml",
            Self::Properties => ".properties",
            Self::Env | Self::Dotenv | Self::Docker | Self::Systemd => ".env",
            Self::Raw => "",
        }
    }

    /// Converts a document. The error is the reason why the format cannot express it.
    pub fn write(self, document: &Document) -> Result<Vec<u8>, String> {
        let text = match self {
            Self::Json => Ok(document.as_str().to_owned() + "\n"),
            Self::Yaml => yaml::from_json(document.as_str()).map_err(|failure| failure.message().to_owned()),
            Self::Toml => toml::write(document),
            Self::Properties => properties::write(document),
            Self::Env => env_file::write(document, EnvSyntax::Shell),
            Self::Dotenv => env_file::write(document, EnvSyntax::Dotenv),
            Self::Docker => env_file::write(document, EnvSyntax::Docker),
            Self::Systemd => env_file::write(document, EnvSyntax::Systemd),
            Self::Raw => document.parse().map_err(|_| "only a string can be written as raw text".to_owned()),
        };
        if text.is_err() && !document.secrets().is_empty() {
            return Err(format!("the format cannot express the document {DETAILS_WITHHELD}"));
        }
        text.map(String::into_bytes)
    }
}

/// Whether a document is one string.
pub fn is_text(document: &Document) -> bool {
    document.as_str().trim_start().starts_with('"')
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(format: TargetFormat, json: &str, expected: Result<&str, &str>) {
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
        check(TargetFormat::Json, json, Ok(&format!("{json}\n")));
        check(
            TargetFormat::Yaml,
            json,
            Ok("port: 80\ntls:\n  'on': true\nhosts:\n- a b\n- ü\nprice: 1.10\n"),
        );
        check(
            TargetFormat::Toml,
            json,
            Ok("port = 80\nhosts = [\"a b\", \"ü\"]\nprice = 1.1\n\n[tls]\non = true\n"),
        );
        let lines = "port=80\ntls.on=true\nhosts[0]=a b\nhosts[1]=\\u00fc\nprice=1.10\n";
        check(TargetFormat::Properties, json, Ok(lines));
        check(
            TargetFormat::Properties,
            r#"{"a b":" x\\=\n\ud83d\ude00"}"#,
            Ok("a\\ b=\\ x\\\\=\\n\\ud83d\\ude00\n"),
        );
        check(
            TargetFormat::Env,
            json,
            Ok("HOSTS=\"[\\\"a b\\\",\\\"ü\\\"]\"\nPORT=80\nPRICE=1.10\nTLS_ON=true\n"),
        );
        check(TargetFormat::Raw, r#""listen 80;\n""#, Ok("listen 80;\n"));
    }

    #[test]
    fn a_document_that_a_format_cannot_express_is_refused() {
        let large = r#"{"a":{"b":123456789012345678901234567890}}"#;
        check(TargetFormat::Toml, large, Err("/a/b is an integer outside"));
        check(TargetFormat::Toml, r#"{"a":0.12345678901234567890}"#, Err("/a is a number that"));
        check(TargetFormat::Toml, r#"{"a":[1,null]}"#, Err("/a/1 is null"));
        check(TargetFormat::Toml, "[1]", Err("only an object"));
        check(TargetFormat::Properties, "1", Err("only an object"));
        check(TargetFormat::Env, r#"{"1":1}"#, Err("valid name"));
        check(TargetFormat::Env, r#"{"a b":1,"a_b":1}"#, Err("both map to the variable A_B"));
        check(TargetFormat::Properties, r#"{"a":[1],"a[0]":2}"#, Err("/a/0 and /a[0] both map"));
        check(TargetFormat::Env, r#"{"ü":1}"#, Err("/ü maps to the variable `_`"));
        check(TargetFormat::Dotenv, r#"{"a":"${HOME}"}"#, Err("/a contains `${"));
        check(TargetFormat::Dotenv, r#"{"a":"'\"\n"}"#, Err("/a needs escaped quotes"));
        check(TargetFormat::Docker, r#"{"a":"x\ny"}"#, Err("/a contains a line break"));
        check(TargetFormat::Systemd, r#"{"a":"\uffff"}"#, Err("/a contains a Unicode noncharacter"));
        check(TargetFormat::Raw, "{}", Err("only a string"));
    }

    #[test]
    fn an_empty_object_is_an_empty_file() {
        for format in [TargetFormat::Toml, TargetFormat::Properties, TargetFormat::Env, TargetFormat::Docker]
        {
            check(format, "{}", Ok(""));
        }
    }
}
