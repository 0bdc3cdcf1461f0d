//! What an import finds in its source: configs, and remarks on everything that it skips, changes or guesses.

use super::options::BinaryHandling;
use crate::output::{counted, inert, note};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use guardian_client::api::Document;
use guardian_toolkit::document::{Conversion, Syntax};
use guardian_toolkit::failure::{Failure, Result};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::path::Path;

/// A config of another system.
#[derive(Debug)]
pub struct ForeignConfig {
    /// Its name in the other system.
    pub name: String,
    /// The environment for the config's Spring profile. `None` means the command's environment, which is the base of
    /// all profile environments.
    pub environment: Option<String>,
    pub content: Document,
    /// The empty file that is the only reason for this document. Such a document must not replace another.
    pub empty_file: Option<String>,
}

/// The result of reading a source.
#[derive(Debug, Default)]
pub struct Findings {
    pub configs: Vec<ForeignConfig>,
    /// The environments for Spring profiles, including those without a config.
    pub environments: Vec<String>,
    /// The skipped links that have the name of a document.
    pub unread_links: Vec<String>,
    /// The names of the files that are declared as texts.
    pub texts: BTreeSet<String>,
    /// By name, the files whose documents depend on their configs.
    pub unsettled: BTreeMap<String, Conversion>,
    remarks: BTreeSet<String>,
    /// The names of the binary values for which the user has given no handling.
    binary: Vec<String>,
}

impl Findings {
    /// Adds a config for the command's environment.
    pub fn add(&mut self, name: String, content: Document) {
        self.configs.push(ForeignConfig { name, environment: None, content, empty_file: None });
    }

    /// Adds a config whose document is a string.
    pub fn add_text(&mut self, name: String, text: &str) {
        self.add(name, Document::from_checked(Value::from(text).to_string().into()));
    }

    /// Adds a value that is not text, in the way that the user has chosen.
    pub fn add_binary(&mut self, name: String, bytes: &[u8], handling: Option<BinaryHandling>) {
        match handling {
            None => self.binary.push(name),
            Some(BinaryHandling::Skip) => self.skip(name, "it is not text"),
            Some(BinaryHandling::Base64) => {
                self.warn(format_args!("{name} is not text, and becomes a string in Base64"));
                self.add_text(name, &BASE64_STANDARD.encode(bytes));
            }
        }
    }

    /// Skips a file that has nothing but comments, and says whether it did. An import deletes nothing, so even a failed
    /// download does no harm.
    pub fn skip_blank(&mut self, path: &Path, syntax: Syntax) -> Result<bool> {
        let is_blank = syntax.is_blank(&user_files::read_source(path, syntax)?);
        if is_blank {
            self.skip(path.display(), "the file is empty, or has only comments");
        }
        Ok(is_blank)
    }

    pub fn skip(&mut self, what: impl Display, why: impl Display) {
        self.remarks.insert(format!("skipped {what}: {why}"));
    }

    pub fn warn(&mut self, text: impl Display) {
        self.remarks.insert(format!("warning: {text}"));
    }

    /// Prints each remark once. Fails if there are binary values without a handling.
    pub fn report(&self) -> Result {
        for remark in &self.remarks {
            note(&inert(remark));
        }
        if self.binary.is_empty() {
            return Ok(());
        }
        let count = counted(&self.binary.len(), "binary value");
        let failure = Failure::usage(format!("the source has {count}, and a document holds only text"));
        let failure = self.binary.iter().fold(failure, Failure::detail);
        Err(failure.advise("save a text as UTF-8; else add --binary skip to import the rest, or --binary base64 to import all"))
    }
}
