//! Documents that users give: in an argument, in a file or on standard input. The crate `user-files` reads them.

mod leaves;
mod pointer;

use crate::failure::{Failure, Result};
use crate::output::{inert, note};
use guardian_client::api::Document;
use std::io::{self, Read as _};
use std::path::Path;
use user_files::ReadError;

pub use leaves::{Leaf, PathStep, leaves};
pub use pointer::at;
pub use user_files::Syntax;

const STANDARD_INPUT: &str = "standard input";

impl From<ReadError> for Failure {
    fn from(error: ReadError) -> Self {
        Self::usage(error.to_string())
    }
}

/// Reads the document that an argument gives: `@FILE`, `-` for standard input, or the text itself.
pub fn argument(value: &str) -> Result<Document> {
    argument_in(value, None)
}

/// Like [`argument`], for the commands that have `--syntax`. The default is the syntax of the extension, or JSON.
pub fn argument_in(value: &str, syntax: Option<Syntax>) -> Result<Document> {
    read_argument(value, syntax, |error| error)
}

/// Like [`argument_in`], for a document with secrets. A syntax error has its place, but not its cause.
pub fn secret_argument(value: &str, syntax: Option<Syntax>) -> Result<Document> {
    read_argument(value, syntax, |error| {
        error.with_cause("cannot be read; the cause is not shown, as it may quote a secret")
    })
}

fn read_argument(value: &str, syntax: Option<Syntax>, shown: fn(ReadError) -> ReadError) -> Result<Document> {
    let path = value.strip_prefix('@').map(Path::new);
    let known = syntax.or_else(|| path.and_then(Syntax::of));
    let syntax = known.unwrap_or(Syntax::Json);
    let (text, name) = match path {
        Some(path) => (user_files::read_source(path, syntax)?, path.display().to_string()),
        None if value == "-" => (standard_input()?, STANDARD_INPUT.to_owned()),
        None if known.is_some() => (value.to_owned(), "the value".to_owned()),
        None => {
            let advice = "put quotes around a string, as in '\"blue\"', or use --string; a file is @FILE";
            let refused = |error: ReadError| Failure::from(shown(error).in_file("the value")).advise(advice);
            return checked(user_files::json::strict(value).map_err(refused)?);
        }
    };
    checked(to_json(&text, syntax, &name).map_err(|error| {
        let may_be_another_syntax = known.is_none() && error.is_malformed();
        let failure = Failure::from(shown(error));
        if may_be_another_syntax {
            return failure
                .advise("`set` takes --syntax yaml, toml, properties or env, and --string for other text");
        }
        failure
    })?)
}

/// Like [`argument`], but for a config whose document is a string.
pub fn text_argument(value: &str) -> Result<Document> {
    let (text, source) = match value.strip_prefix('@') {
        _ if value == "-" => (standard_input()?, Some(STANDARD_INPUT)),
        Some(path) => (read(Path::new(path))?, Some(path)),
        None => (value.to_owned(), None),
    };
    if let (true, Some(source)) = (text.is_empty(), source) {
        return Err(
            Failure::usage(format!("{source}: it is empty")).advise("the empty string is: --string ''")
        );
    }
    Document::from_value(&text).map_err(|error| Failure::usage(error.to_string()))
}

/// The document in a file. The extension determines the syntax; the default is JSON.
pub fn file(path: &Path) -> Result<Document> {
    let syntax = Syntax::of(path).unwrap_or(Syntax::Json);
    parse(&user_files::read_source(path, syntax)?, syntax, &path.display().to_string())
}

/// Reads text from a file, without a byte order mark.
pub fn read(path: &Path) -> Result<String> {
    Ok(user_files::read_text(path)?)
}

/// Reads text from standard input.
pub fn standard_input() -> Result<String> {
    let mut bytes = Vec::new();
    let read = io::stdin().lock().read_to_end(&mut bytes);
    read.map_err(|error| Failure::io("cannot read standard input", &error))?;
    Ok(user_files::decode(&bytes).map_err(|error| error.in_file(STANDARD_INPUT))?)
}

/// Parses a document. JSON stays unchanged, byte for byte.
pub fn parse(text: &str, syntax: Syntax, name: &str) -> Result<Document> {
    checked(to_json(text, syntax, name)?)
}

fn to_json(text: &str, syntax: Syntax, name: &str) -> std::result::Result<String, ReadError> {
    let json = user_files::parse(text, syntax).map_err(|error| error.in_file(name))?;
    if syntax == Syntax::Yaml && json.starts_with('"') && user_files::yaml::is_string_by_accident(text) {
        let advice = "check that it is the right file; a member is `name: value`, with a space. Quotes end this warning";
        note(&format!("warning: {}: the whole document is one string; {advice}", inert(name)));
    }
    Ok(json)
}

fn checked(json: String) -> Result<Document> {
    Document::new(json).map_err(|error| Failure::usage(error.to_string()))
}
