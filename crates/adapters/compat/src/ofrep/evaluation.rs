//! A config as a flag, and the JSON of its result. Values keep the text that they were written with.
//!
//! Every result has `variant` and `metadata`, and every failure `errorDetails` and `metadata`: the protocol makes them
//! optional, but the providers for Python and Java do not.

use super::cache::FlagCache;
use application::drop_in::{FlagConfig, RefusedFlag};
use domain::{ConfigId, ConfigKey, Content, SchemaRef, Timestamp};
use flag_rules::{Flag, FlagContext, FlagFailure, FlagReason, FlagResult};
use std::borrow::Cow;
use std::sync::Arc;

/// The most that a successful result has besides its key, its variant and its metadata, in bytes.
const RESULT_OVERHEAD_BYTES: usize = 64;
/// The memory of a text besides its characters, in bytes.
const TEXT_OVERHEAD_BYTES: usize = 32;

/// A config to evaluate.
#[derive(Debug)]
pub(super) struct FlagInput {
    id: ConfigId,
    document: Content,
    has_rules: bool,
    /// Whether the document has secret values, which must stay out of the cache.
    is_secret: bool,
}

/// A config whose rules are parsed, with the parts of its results that never change.
#[derive(Debug)]
pub(super) struct PreparedFlag {
    key: ConfigKey,
    source: FlagSource,
    /// The start of each result, with the key.
    head: String,
    /// The end of each successful result, with the metadata.
    tail: String,
    /// The names of the variants as JSON.
    variants: Vec<String>,
    /// The size of the largest successful result, in bytes.
    result_bytes: usize,
}

#[derive(Debug)]
enum FlagSource {
    /// Any config that is not bound to the schema of flags: its document is the value.
    Document(Content),
    Rules(Box<Flag>),
    /// A stored definition that this release cannot parse, with the reason.
    Unparsed(String),
    /// A config whose secret values cannot be revealed, with the reason.
    Refused(String),
}

/// What an evaluation has done.
pub(super) struct WrittenResult {
    /// Tells the successful results of one flag apart; `None` for a failure.
    pub(super) choice: Option<u32>,
    pub(super) work_bytes: usize,
}

impl FlagInput {
    pub(super) fn of(FlagConfig { found, is_secret }: FlagConfig) -> Option<Self> {
        let has_rules = found.config.schema.as_ref().is_some_and(SchemaRef::is_flag);
        Some(Self { id: found.config.id, document: found.config.content?, has_rules, is_secret })
    }

    pub(super) fn bytes(&self) -> usize {
        self.document.as_str().len()
    }

    /// The flag, unless it must be parsed first.
    pub(super) fn ready(&self, cache: &FlagCache) -> Option<Arc<PreparedFlag>> {
        if self.has_rules {
            cache.get(&self.id, &self.document)
        } else {
            Some(PreparedFlag::new(self.id.key.clone(), FlagSource::Document(self.document.clone())))
        }
    }

    /// The flag, and the bytes that had to be parsed for it.
    pub(super) fn prepare(self, cache: &FlagCache) -> (Arc<PreparedFlag>, usize) {
        if let Some(ready) = self.ready(cache) {
            return (ready, 0);
        }
        let source = match Flag::parse(self.document.as_str()) {
            Ok(flag) => FlagSource::Rules(Box::new(flag)),
            Err(faults) => {
                let first = faults.first().map(|fault| format!("{}: {}", fault.pointer, fault.message));
                FlagSource::Unparsed(first.unwrap_or_default())
            }
        };

        let parsed_bytes = self.bytes();
        let flag = PreparedFlag::new(self.id.key.clone(), source);
        if !self.is_secret {
            cache.keep(self.id, self.document, flag.clone());
        }
        (flag, parsed_bytes)
    }
}

impl PreparedFlag {
    fn new(key: ConfigKey, source: FlagSource) -> Arc<Self> {
        let (variants, metadata): (Vec<_>, _) = match &source {
            FlagSource::Rules(flag) => (flag.variants().collect(), flag.metadata()),
            FlagSource::Document(document) => {
                let only = FlagResult::of_document(document.as_str());
                (vec![(only.variant, only.value)], "{}")
            }
            FlagSource::Unparsed(_) | FlagSource::Refused(_) => (Vec::new(), "{}"),
        };
        let largest = variants.iter().map(|(name, value)| name.len() + value.len()).max().unwrap_or_default();
        let variants = variants.into_iter().map(|(name, _)| quoted(name)).collect();

        // No character of a config key needs an escape.
        let head = format!(r#"{{"key":"{key}","#);
        let tail = format!(r#","metadata":{metadata}}}"#);
        let result_bytes = head.len() + largest + tail.len() + RESULT_OVERHEAD_BYTES;
        Arc::new(Self { key, source, head, tail, variants, result_bytes })
    }

    pub(super) fn refused(RefusedFlag { key, reason }: RefusedFlag) -> Arc<Self> {
        Self::new(key, FlagSource::Refused(reason))
    }

    pub(super) fn key(&self) -> &ConfigKey {
        &self.key
    }

    pub(super) fn result_bytes(&self) -> usize {
        self.result_bytes
    }

    /// The memory of the parsed rules, in bytes.
    pub(super) fn rules_weight(&self) -> usize {
        match &self.source {
            FlagSource::Rules(flag) => flag.weight(),
            FlagSource::Document(_) | FlagSource::Unparsed(_) | FlagSource::Refused(_) => 0,
        }
    }

    /// An estimate of all its memory, in bytes.
    pub(super) fn weight(&self) -> usize {
        let names: usize = self.variants.iter().map(|name| TEXT_OVERHEAD_BYTES + name.len()).sum();
        size_of::<Self>() + self.rules_weight() + self.result_bytes + names
    }

    /// Evaluates the flag and appends a success or a failure. If the work is above `work_bytes`, discard the result.
    pub(super) fn write_result(
        &self,
        out: &mut String,
        context: &FlagContext,
        now: Timestamp,
        work_bytes: usize,
    ) -> WrittenResult {
        let (result, work_bytes) = match &self.source {
            FlagSource::Document(document) => (Ok(FlagResult::of_document(document.as_str())), 0),
            FlagSource::Rules(flag) => {
                let (result, work) =
                    flag.evaluate_within(self.key.as_str(), context, now.0 / 1000, work_bytes);
                (result.map_err(|FlagFailure { message }| ("GENERAL", Cow::Owned(message))), work)
            }
            FlagSource::Unparsed(reason) => (Err(("PARSE_ERROR", reason.into())), 0),
            FlagSource::Refused(reason) => (Err(("GENERAL", reason.into())), 0),
        };

        out.push_str(&self.head);
        match result {
            Ok(result) => WrittenResult { choice: Some(self.write_success(out, &result)), work_bytes },
            Err((code, details)) => {
                let details = quoted(&details);
                out.extend([
                    r#""errorCode":""#,
                    code,
                    r#"","errorDetails":"#,
                    &details,
                    r#","metadata":{}}"#,
                ]);
                WrittenResult { choice: None, work_bytes: work_bytes + details.len() }
            }
        }
    }

    /// Returns a number for the reason and the variant.
    fn write_success(&self, out: &mut String, result: &FlagResult<'_>) -> u32 {
        // Only without a value does every provider return the default of the application's code.
        if result.served.is_some() {
            out.push_str(r#""value":"#);
            out.push_str(result.value);
            out.push(',');
        }
        out.push_str(match result.reason {
            FlagReason::Static => r#""reason":"STATIC","variant":"#,
            FlagReason::Default => r#""reason":"DEFAULT","variant":"#,
            FlagReason::TargetingMatch => r#""reason":"TARGETING_MATCH","variant":"#,
            FlagReason::Disabled => r#""reason":"DISABLED","variant":"#,
        });
        out.push_str(result.served.map_or(r#""""#, |index| &self.variants[index]));
        out.push_str(&self.tail);

        // A document is far too small for so many variants that a bit would be lost.
        let variant = result.served.and_then(|index| u32::try_from(index + 1).ok()).unwrap_or_default();
        (variant << 2) | result.reason as u32
    }
}

pub(super) fn quoted(text: &str) -> String {
    serde_json::to_string(text).unwrap_or_default()
}
