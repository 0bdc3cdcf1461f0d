//! Points out the suspects of an import or a plan, with the commands that seal them. It never gets their values.

use super::suspect::{Suspect, sealable};
use super::{place, places};
use crate::invocation::Invocation;
use crate::output::{counted, inert, note};
use guardian_client::ProjectClient;

/// Maximum number of configs whose suspects are listed.
const LISTED_MAX: usize = 100;

/// Prints on standard error.
#[derive(Debug)]
pub struct SuspectReport<'a> {
    invocation: &'a Invocation,
    project: &'a ProjectClient,
    configs: usize,
    has_plaintext: bool,
}

impl<'a> SuspectReport<'a> {
    /// The advice for an import.
    pub const IMPORT: &'static str = "an import with --seal stores these values as secrets. Without it, every reader \
        sees them";

    pub fn new(invocation: &'a Invocation, project: &'a ProjectClient) -> Self {
        Self { invocation, project, configs: 0, has_plaintext: false }
    }

    /// Names the values that `--seal` has chosen.
    pub fn sealing(environment: &str, key: &str, pointers: &[String]) {
        if !pointers.is_empty() {
            note(&inert(&format!("note: {environment}/{key}: --seal covers {}", places(pointers))));
        }
    }

    /// Lists the suspects of a config.
    pub fn add(&mut self, environment: &str, key: &str, suspects: &[Suspect]) {
        let pointers = sealable(suspects);
        self.has_plaintext |= !pointers.is_empty();
        self.configs += usize::from(!suspects.is_empty());
        if self.configs > LISTED_MAX {
            return;
        }

        let command = |options: &[&str]| {
            let words = [&["set", key], options, &["--env", environment]].concat();
            inert(&self.invocation.suggestion_in(self.project, &words))
        };
        let warn = |Suspect { pointer, line, reason, .. }: &Suspect| {
            let place = match line {
                Some(line) if pointer.is_empty() => format!("line {line}"),
                Some(line) => format!("line {line} of {pointer}"),
                None => place(pointer),
            };
            note(&inert(&format!("warning: {environment}/{key}: {place} {}", reason.text())));
        };

        let (ciphers, plain): (Vec<_>, Vec<_>) =
            suspects.iter().partition(|suspect| suspect.reason.is_encrypted());
        plain.into_iter().for_each(warn);
        if !pointers.is_empty() {
            let options: Vec<&str> = pointers.iter().flat_map(|pointer| ["--seal", pointer]).collect();
            note(&format!("  To seal what is stored: {}", command(&options)));
        }

        for cipher in ciphers {
            warn(cipher);
            let value: &[&str] = match cipher.sealable.as_str() {
                own if own == cipher.pointer => &[],
                "" => &["@LIST.json"],
                list => &["@LIST.json", "--pointer", list],
            };
            let command = command(&[value, &["--secret", &cipher.sealable]].concat());
            note(&format!("  Decrypt it at its source, then enter it: {command}"));
        }
    }

    /// Ends the list. `advice` says how to avoid the plaintext.
    pub fn finish(self, advice: &str) {
        if self.configs > LISTED_MAX {
            note(&format!(
                "warning: and such values in {}",
                counted(&(self.configs - LISTED_MAX), "more config")
            ));
        }
        if self.has_plaintext {
            note(&format!("note: {advice}."));
        }
    }
}
