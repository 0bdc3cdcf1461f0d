//! Reads a secret value from a hidden prompt or from standard input, so that it is never an argument.

use super::{is_within, place, places};
use crate::output::note;
use guardian_client::EnvironmentClient;
use guardian_client::api::{Code, Document};
use guardian_toolkit::document;
use guardian_toolkit::failure::{Failure, Result};
use nix::sys::termios::{LocalFlags, SetArg, SpecialCharacterIndices, tcgetattr, tcsetattr};
use std::io::{self, IsTerminal as _, Read as _, Write as _};
use user_files::Syntax;

/// A terminal cuts a line off at this length, without a sign.
const LINE_BYTES_MAX: usize = if cfg!(target_os = "linux") { 4095 } else { 1023 };

/// Guards against a mistaken pointer: refuses to replace a whole object or list, and points out a further secret.
pub async fn check_place(environment: &EnvironmentClient, key: &str, pointer: &str) -> Result {
    let stored = match environment.config(key).await {
        // A writer need not be allowed to read.
        Err(error) if matches!(error.code(), Some(Code::ConfigNotFound | Code::Forbidden)) => return Ok(()),
        config => config?.content,
    };
    if pointer.is_empty() && stored.as_str().starts_with(['{', '[']) {
        return Err(Failure::usage(format!("--secret '' would replace all values of {key} with one string"))
            .advise("name one value, as in --secret /password; to seal the stored document, use --seal ''"));
    }
    let secrets = stored.secrets();
    if !secrets.is_empty() && !secrets.iter().any(|old| is_within(pointer, old) || is_within(old, pointer)) {
        note(&format!(
            "note: this adds a new secret {} to {key}. Its existing secrets stay as they are: {}",
            place(pointer),
            places(secrets)
        ));
    }
    Ok(())
}

/// The string for a pointer of a config. Unless `is_string`, refuses input that seems to be the whole document.
pub fn read(key: &str, pointer: &str, is_string: bool) -> Result<Document> {
    let text = if io::stdin().is_terminal() {
        typed(&format!("Secret for {} of {key}: ", place(pointer)))?
    } else {
        document::standard_input()?
    };
    let line = text.strip_suffix("\r\n").or_else(|| text.strip_suffix('\n')).unwrap_or(&text);
    // A file of several lines, such as a private key, needs its last line break.
    let value = if line.contains('\n') { &text } else { line };
    if value.is_empty() {
        let failure = Failure::usage("the secret is empty, so nothing was changed");
        return Err(
            failure.advise("type it, or pass it on standard input; for a stored value, use --seal POINTER")
        );
    }
    if !is_string && is_document(value, pointer) {
        let failure = Failure::usage("the input is a document, but one secret string was expected");
        return Err(
            failure.advise("to write the document, add - after the key; to store its text, add --string")
        );
    }
    Document::from_value(&value).map_err(|error| Failure::usage(error.to_string()))
}

/// Whether the text is an object that has the pointer.
fn is_document(text: &str, pointer: &str) -> bool {
    // Many passwords are an object in the other syntaxes.
    let others = [Syntax::Yaml, Syntax::Toml].into_iter().filter(|_| !pointer.is_empty());
    let parsed = others.chain([Syntax::Json]).filter_map(|syntax| user_files::convert(text, syntax).ok());
    let mut objects = parsed.filter(|parsed| parsed.untyped().trim_start().starts_with('{'));
    objects.any(|object| document::at(&Document::from_checked(object.untyped().into()), pointer).is_some())
}

/// One line from the terminal. A part of a pasted text is never taken for the whole.
fn typed(question: &str) -> Result<String> {
    let (line, rest) = hidden(question).map_err(|error| Failure::io("the secret was not read", &error))?;
    if line.len() >= LINE_BYTES_MAX || !rest.trim().is_empty() {
        let failure = Failure::usage("the secret has several lines, or is too long for a terminal");
        return Err(failure.advise("pass it on standard input: guardian set KEY --secret POINTER < FILE"));
    }
    Ok(line)
}

/// Reads a line without echo, and whatever was pasted with it. The shell would run that rest as commands.
fn hidden(question: &str) -> io::Result<(String, String)> {
    let original = tcgetattr(io::stdin())?;
    let mut modes = original.clone();
    modes.local_flags.remove(LocalFlags::ECHO);
    tcsetattr(io::stdin(), SetArg::TCSANOW, &modes)?;
    let mut read = || {
        let mut line = String::new();
        let mut rest = String::new();
        io::stderr().write_all(crate::output::inert(question).as_bytes())?;
        io::stdin().read_line(&mut line)?;
        // A read now ends after 0.1 s without input.
        modes.local_flags.remove(LocalFlags::ICANON);
        modes.control_chars[SpecialCharacterIndices::VMIN as usize] = 0;
        modes.control_chars[SpecialCharacterIndices::VTIME as usize] = 1;
        tcsetattr(io::stdin(), SetArg::TCSANOW, &modes)?;
        io::stdin().read_to_string(&mut rest)?;
        io::stderr().write_all(b"\n")?;
        rest.retain(|character| !character.is_control());
        Ok((line, rest))
    };
    let answer = read();
    tcsetattr(io::stdin(), SetArg::TCSANOW, &original)?;
    answer
}
