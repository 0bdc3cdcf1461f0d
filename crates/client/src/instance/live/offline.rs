//! A [`Guardian`] for development without a server, on the file that `guardian export` writes.

use super::document::LiveDocument;
use super::running::RunningConfigs;
use super::values::DocumentSet;
use super::{ConfigSource, Guardian};
use crate::flag::FLAG_SCHEMA;
use crate::instance::lock::locked;
use crate::{Error, InstanceOptions, InstanceSignals, Selection};
use guardian_api::{CIPHERTEXT_PREFIX, Document};
use serde::Deserialize;
use serde::de::IgnoredAny;
use std::collections::BTreeMap;
use std::path::Path;

#[doc(hidden)]
pub const VARIABLE: &str = "GUARDIAN_OFFLINE_FILE";
const FORMAT: u64 = 1;

/// Unlike the types of an import, these ignore unknown lines and members.
#[derive(Deserialize)]
struct OfflineLine {
    export: Option<OfflineHeader>,
    config: Option<OfflineConfig>,
    end: Option<IgnoredAny>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct OfflineHeader {
    format: u64,
    environment: Option<String>,
    revision: u64,
    own: bool,
}

#[derive(Deserialize)]
struct OfflineConfig {
    key: String,
    content: Document,
    #[serde(default)]
    secrets: Vec<String>,
    schema: Option<OfflineSchema>,
}

#[derive(Deserialize)]
struct OfflineSchema {
    name: String,
}

pub(super) fn open(path: &Path, options: InstanceOptions, selection: Selection) -> Result<Guardian, Error> {
    let origin = format!("the file {} of {VARIABLE}", path.display());
    let text = user_files::fs::read_to_string(path).map_err(|error| format!("cannot be read: {error}"));
    let mut set =
        text.and_then(|text| parse(&text)).map_err(|fault| Error::Invalid(format!("{origin} {fault}")))?;
    set.documents.retain(|key, _| selection.contains(key));

    let ciphertext = format!("\"{CIPHERTEXT_PREFIX}");
    let cause = format!("{origin} has only ciphertext for this config: export it with --reveal");
    let sealed = set.documents.extract_if(.., |_, document| document.as_str().contains(&ciphertext));
    let withheld = sealed.map(|(key, _)| (key, cause.clone())).collect();

    options.notify(&format!("the application uses {origin} instead of a server, and gets no changes"));
    let signals = InstanceSignals::new(options.clone());
    let mut running = RunningConfigs::new(options, selection, set);
    running.values.withheld = withheld;
    running.values.origin = origin;
    let guardian = Guardian::new(running, signals);
    locked(&guardian.core.fleet).source = ConfigSource::File;
    Ok(guardian)
}

/// The documents of an export, for `guardian run`.
#[doc(hidden)]
pub fn offline_configs(text: &str) -> Result<BTreeMap<String, Document>, String> {
    Ok(parse(text)?.documents.into_iter().map(|(key, document)| (key, Document::clone(&document))).collect())
}

/// The error continues a sentence about the file, and quotes nothing from it.
fn parse(text: &str) -> Result<DocumentSet, String> {
    let mut lines = text.lines().map(str::trim).zip(1..).filter(|(line, _)| !line.is_empty());
    let (first, number) = lines.next().ok_or_else(|| damaged(1, "the header is missing"))?;
    let header = parse_line(first, number)?.export.ok_or_else(|| damaged(number, "the header is missing"))?;
    if header.format != FORMAT {
        return Err(damaged(number, "the format is unknown"));
    }
    if header.environment.is_none() || header.own {
        return Err("must be the export of one environment, without --all and --own".to_owned());
    }

    let mut set = DocumentSet { revision: header.revision, ..DocumentSet::default() };
    let mut is_complete = false;
    for (line, number) in lines {
        let line = parse_line(line, number)?;
        is_complete |= line.end.is_some();
        if line.export.is_some() {
            return Err(damaged(number, "the header is repeated"));
        }
        let Some(OfflineConfig { key, content, secrets, schema }) = line.config else { continue };
        let is_flag = schema.is_some_and(|schema| schema.name == FLAG_SCHEMA);
        if set.documents.insert(key, LiveDocument::new(content.with_secrets(secrets), is_flag)).is_some() {
            return Err(damaged(number, "an earlier line has the same key"));
        }
    }
    if is_complete { Ok(set) } else { Err("is incomplete: it has no `end` line".to_owned()) }
}

fn parse_line(line: &str, number: usize) -> Result<OfflineLine, String> {
    serde_json::from_str(line).map_err(|_| damaged(number, "it is not the JSON of an export"))
}

fn damaged(number: usize, cause: &str) -> String {
    format!("is damaged in line {number}: {cause}")
}
