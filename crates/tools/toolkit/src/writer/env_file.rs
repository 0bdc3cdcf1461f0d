//! Files of environment variables. Their readers disagree on quotes and escapes, so each has its own syntax.

use crate::process::Variables;
use guardian_client::api::Document;

/// Maximum length of a line that Docker reads, without its line break (Go's `bufio.MaxScanTokenSize`).
const DOCKER_LINE_BYTES_MAX: usize = 64 * 1024 - 1;

/// The reader of a file of environment variables.
#[derive(Clone, Copy, Debug)]
pub enum EnvSyntax {
    /// A POSIX shell.
    Shell,
    /// The dotenv libraries of Python and Node.js.
    Dotenv,
    /// `docker run --env-file`.
    Docker,
    /// `EnvironmentFile=` of systemd.
    Systemd,
}

/// A value as it stands after the `=`, or why the syntax cannot express it.
type Spelling = Result<String, &'static str>;

/// Converts a document. The error is the reason why the syntax cannot express it.
pub fn write(document: &Document, syntax: EnvSyntax) -> Result<String, String> {
    if !document.as_str().trim_start().starts_with('{') {
        return Err("only an object can be written as variables".to_owned());
    }
    let mut variables = Variables::default();
    variables.add("", document, false).map_err(|failure| failure.message().to_owned())?;
    let lines = variables.with_origins().map(|(name, value, pointer)| {
        let spelling = match syntax {
            EnvSyntax::Shell if name == "_" => Err("maps to the variable `_`, which a shell sets itself"),
            EnvSyntax::Shell => Ok(shell(value)),
            EnvSyntax::Dotenv => dotenv(value),
            EnvSyntax::Docker => docker(name, value),
            EnvSyntax::Systemd => systemd(value),
        };
        spelling.map(|value| format!("{name}={value}\n")).map_err(|reason| format!("{pointer} {reason}"))
    });
    lines.collect()
}

/// Whether no reader needs quotes around the value.
fn is_word(value: &str) -> bool {
    !value.is_empty() && value.chars().all(|c| c.is_ascii_alphanumeric() || "_-./:@%+,".contains(c))
}

fn shell(value: &str) -> String {
    if is_word(value) {
        return value.to_owned();
    }
    // Other readers keep the backslash of `\$`. Single quotes need none.
    if value.contains(['$', '`']) && !value.contains(['\'', '\\']) {
        return format!("'{value}'");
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

/// systemd has the quotes of a shell, but refuses a file with a Unicode noncharacter.
fn systemd(value: &str) -> Spelling {
    let is_refused = |c: char| matches!(c, '\u{fdd0}'..='\u{fdef}') || u32::from(c) & 0xffff >= 0xfffe;
    if value.contains(is_refused) {
        return Err("contains a Unicode noncharacter, which systemd refuses");
    }
    Ok(shell(value))
}

/// Python's library removes the escapes of quotes and backslashes, and that of Node.js keeps them. So the value gets
/// the kind of quotes in which it needs no such escape.
fn dotenv(value: &str) -> Spelling {
    if value.split_once("${").is_some_and(|(_, rest)| rest.contains('}')) {
        return Err("contains `${…}`, which python-dotenv replaces even in quotes");
    }
    let fits_single_quotes =
        !value.contains(['\'', '\r']) && !value.contains("\\\\") && !value.ends_with('\\');
    let fits_no_quotes = value.trim() == value
        && !value.starts_with(['\'', '"', '`'])
        && !value
            .contains(|c: char| c.is_control() || matches!(c, '#' | '\u{2028}' | '\u{2029}' | '\u{feff}'));
    if is_word(value) {
        Ok(value.to_owned())
    } else if fits_single_quotes {
        Ok(format!("'{value}'"))
    } else if !value.contains(['"', '\\']) {
        Ok(format!("\"{}\"", value.replace('\r', "\\r")))
    } else if fits_no_quotes {
        Ok(value.to_owned())
    } else {
        Err("needs escaped quotes or backslashes, which the dotenv libraries read differently")
    }
}

/// Docker takes the rest of the line as it is.
fn docker(name: &str, value: &str) -> Spelling {
    if value.contains('\n') || value.ends_with('\r') {
        return Err("contains a line break, which Docker's files cannot express");
    }
    if name.len() + 1 + value.len() > DOCKER_LINE_BYTES_MAX {
        return Err("needs a line of 64 KiB or more, which Docker cannot read");
    }
    Ok(value.to_owned())
}
