//! Prints a secret that the server shows only once. No output format and no failed write may lose it.

use crate::output::{Format, Output, note};
use guardian_client::api::Code;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use serde::Serialize;

/// The forms of a response that has a new secret.
pub struct ShownOnce<'a> {
    /// What `-o name` prints.
    pub name: &'a str,
    /// What `-o raw` prints.
    pub raw: &'a str,
    /// The text for users, with the secret.
    pub text: &'a str,
}

impl ShownOnce<'_> {
    /// Prints a first secret. Scripts read the new id from `-o name`, so the secret then goes to standard error.
    pub fn print<T: Serialize>(&self, out: &Output, response: &T) -> Result {
        let printed = match out.format() {
            Some(Format::Name) => {
                note(self.text);
                return out.data(self.name);
            }
            Some(Format::Raw) => out.data(self.raw),
            _ => out.value(response, self.name, || self.text.to_owned()),
        };
        rescue(printed, self.text)
    }

    /// Prints a secret that has replaced another one. With `-o name`, it follows the id, which the caller knew.
    pub fn print_replacement<T: Serialize>(&self, out: &Output, response: &T) -> Result {
        if out.format() == Some(Format::Name) {
            return rescue(out.data(&format!("{} {}", self.name, self.raw)), self.text);
        }
        self.print(out, response)
    }
}

/// If standard output has refused a secret, prints its `text` on standard error, and fails. That includes a closed
/// pipe, which other commands take for a success.
pub fn rescue(printed: Result, text: &str) -> Result {
    printed.map_err(|failure| {
        note(text);
        let cause = if failure.is_silent() { "standard output is closed" } else { failure.message() };
        Failure::new(exit::FAILED, format!("the change was made, but its secret was not delivered: {cause}"))
            .advise("copy the secret from the lines above")
    })
}

/// Replaces the advice of a failure after which a secret may exist that nobody has seen. `advice` gets the id of the
/// credential if the server has named it, and `ID` otherwise.
pub fn if_lost(failure: impl Into<Failure>, advice: impl FnOnce(&str) -> String) -> Failure {
    let failure = failure.into();
    if failure.status != exit::UNKNOWN && failure.code != Some(Code::SecretShownOnce) {
        return failure;
    }
    let id = failure.problem.as_ref().and_then(|problem| problem.id.as_deref());
    let advice = advice(id.unwrap_or("ID"));
    failure.advise(advice)
}
