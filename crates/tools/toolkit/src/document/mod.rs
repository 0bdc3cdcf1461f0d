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
pub use user_files::{AmbiguousValue, Conversion, ScalarType, Syntax};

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
    typed(&convert_argument(value, syntax, false)?, |_| None)
}

/// Like [`argument_in`], for a caller that knows the config. With `has_secrets`, a syntax error has its place, but not
/// its cause.
pub fn convert_argument(value: &str, syntax: Option<Syntax>, has_secrets: bool) -> Result<Conversion> {
    let shown = |error: ReadError| {
        if has_secrets {
            return error.with_cause("cannot be read; the cause is not shown, as it may quote a secret");
        }
        error
    };
    let path = value.strip_prefix('@').map(Path::new);
    let known = syntax.or_else(|| path.and_then(Syntax::of));
    let syntax = known.unwrap_or(Syntax::Json);
    let (text, name) = match path {
        Some(path) => (user_files::read_source(path, syntax)?, path.display().to_string()),
        None if value == "-" => (standard_input()?, STANDARD_INPUT.to_owned()),
        None if known.is_some() => (value.to_owned(), "the value".to_owned()),
        None => {
            let advice = if value.starts_with(['{', '[']) {
                "correct the JSON, or use --string if it is meant as text; a file is @FILE"
            } else {
                "put quotes around a string, as in '\"blue\"', or use --string; a file is @FILE"
            };
            let refused = |error: ReadError| Failure::from(shown(error).in_file("the value")).advise(advice);
            return user_files::json::strict(value).map(Conversion::from).map_err(refused);
        }
    };
    convert(&text, syntax, &name).map_err(|error| {
        let may_be_another_syntax = known.is_none() && error.is_malformed();
        let failure = Failure::from(shown(error));
        if may_be_another_syntax {
            return failure
                .advise("`set` takes --syntax yaml, toml, properties or env, and --string for other text");
        }
        failure
    })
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
    typed(&convert_file(path)?, |_| None)
}

/// Like [`file()`], for a caller that knows the types of its values.
pub fn convert_file(path: &Path) -> Result<Conversion> {
    let syntax = Syntax::of(path).unwrap_or(Syntax::Json);
    Ok(convert(&user_files::read_source(path, syntax)?, syntax, &path.display().to_string())?)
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
    typed(&convert(text, syntax, name)?, |_| None)
}

/// Like [`parse`], for a caller that knows the types of its values.
pub fn convert(text: &str, syntax: Syntax, name: &str) -> std::result::Result<Conversion, ReadError> {
    let conversion = user_files::convert(text, syntax).map_err(|error| error.in_file(name))?;
    let is_string = conversion.untyped().starts_with('"');
    if syntax == Syntax::Yaml && is_string && user_files::yaml::is_string_by_accident(text) {
        let advice = "check that it is the right file; a member is `name: value`, with a space. Quotes end this warning";
        note(&format!("warning: {}: the whole document is one string; {advice}", inert(name)));
    }
    Ok(conversion.in_file(name))
}

/// The document of a conversion. `meant` gives the type of an ambiguous value; a value without one is refused.
pub fn typed(
    conversion: &Conversion,
    meant: impl Fn(&AmbiguousValue) -> Option<ScalarType>,
) -> Result<Document> {
    Document::new(conversion.typed(meant)?).map_err(|error| Failure::usage(error.to_string()))
}
