//! A config as a flag, and the JSON of its result. Values keep the text that they were written with.
//!
//! Every result has `variant` and `metadata`, and every failure `errorDetails` and `metadata`: the protocol makes them
//! optional, but the providers for Python and Java do not.

use super::cache::FlagCache;
use application::drop_in::{FlagConfig, RefusedFlag};
use domain::{ConfigId, ConfigKey, Content, SchemaRef, Timestamp};
use flag_rules::{Flag, FlagContext, FlagReason, FlagResult};
use std::sync::Arc;

/// The most that a successful result has besides parts of its document, in bytes.
pub(super) const RESULT_OVERHEAD_BYTES: usize = ConfigKey::BYTES_MAX + 96;

/// A config to evaluate.
#[derive(Debug)]
pub(super) struct FlagInput {
    id: ConfigId,
    document: Content,
    has_rules: bool,
    /// Whether the document has secret values, which must stay out of the cache.
    is_secret: bool,
}

/// A config whose rules are parsed.
#[derive(Debug)]
pub(super) struct PreparedFlag {
    key: ConfigKey,
    source: FlagSource,
}

#[derive(Debug)]
enum FlagSource {
    /// Any config that is not bound to the schema of flags: its document is the value.
    Document(Content),
    Rules(Arc<Flag>),
    /// A stored definition that this release cannot parse, with the reason.
    Unparsed(String),
    /// A config whose secret values cannot be revealed, with the reason.
    Refused(String),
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
    pub(super) fn ready(&self, cache: &FlagCache) -> Option<PreparedFlag> {
        let source = if self.has_rules {
            FlagSource::Rules(cache.get(&self.id, &self.document)?)
        } else {
            FlagSource::Document(self.document.clone())
        };
        Some(PreparedFlag { key: self.id.key.clone(), source })
    }

    pub(super) fn prepare(self, cache: &FlagCache) -> PreparedFlag {
        if let Some(ready) = self.ready(cache) {
            return ready;
        }
        let parsed = if self.is_secret {
            Flag::parse(self.document.as_str()).map(Arc::new)
        } else {
            cache.parse(&self.id, &self.document)
        };
        let source = match parsed {
            Ok(flag) => FlagSource::Rules(flag),
            Err(faults) => {
                let first = faults.first().map(|fault| format!("{}: {}", fault.pointer, fault.message));
                FlagSource::Unparsed(first.unwrap_or_default())
            }
        };
        PreparedFlag { key: self.id.key, source }
    }
}

impl From<RefusedFlag> for PreparedFlag {
    fn from(RefusedFlag { key, reason }: RefusedFlag) -> Self {
        Self { key, source: FlagSource::Refused(reason) }
    }
}

impl PreparedFlag {
    /// The memory of the parsed rules, in bytes.
    pub(super) fn weight(&self) -> usize {
        match &self.source {
            FlagSource::Rules(flag) => flag.weight(),
            FlagSource::Document(_) | FlagSource::Unparsed(_) | FlagSource::Refused(_) => 0,
        }
    }

    /// An upper bound of the work of [`Self::write_result`], as bytes.
    pub(super) fn cost(&self, context: &FlagContext) -> usize {
        match &self.source {
            FlagSource::Rules(flag) => flag.cost(context),
            FlagSource::Document(_) | FlagSource::Unparsed(_) | FlagSource::Refused(_) => 0,
        }
    }

    /// Evaluates the flag and appends a success or a failure. Returns whether it is a success.
    pub(super) fn write_result(&self, out: &mut String, context: &FlagContext, now: Timestamp) -> bool {
        // No character of a config key needs an escape.
        append(out, &[r#"{"key":""#, self.key.as_str(), r#"","#]);
        let (code, details) = match &self.source {
            FlagSource::Document(document) => {
                let result =
                    FlagResult { variant: "static", value: document.as_str(), reason: FlagReason::Static };
                write_success(out, &result, "{}");
                return true;
            }
            FlagSource::Rules(flag) => match flag.evaluate(self.key.as_str(), context, now.0 / 1000) {
                Ok(result) => {
                    write_success(out, &result, flag.metadata());
                    return true;
                }
                Err(failure) => ("GENERAL", quoted(&failure.message)),
            },
            FlagSource::Unparsed(reason) => ("PARSE_ERROR", quoted(reason)),
            FlagSource::Refused(reason) => ("GENERAL", quoted(reason)),
        };
        append(out, &[r#""errorCode":""#, code, r#"","errorDetails":"#, &details, r#","metadata":{}}"#]);
        false
    }
}

pub(super) fn quoted(text: &str) -> String {
    serde_json::to_string(text).unwrap_or_default()
}

fn write_success(out: &mut String, result: &FlagResult<'_>, metadata: &str) {
    let reason = match result.reason {
        FlagReason::Static => "STATIC",
        FlagReason::Default => "DEFAULT",
        FlagReason::TargetingMatch => "TARGETING_MATCH",
        FlagReason::Disabled => "DISABLED",
    };
    if result.reason == FlagReason::Disabled || result.variant.is_empty() {
        // Only without a value does every provider return the default of the application's code.
        return append(out, &[r#""reason":""#, reason, r#"","variant":"","metadata":"#, metadata, "}"]);
    }
    let variant = quoted(result.variant);
    append(out, &[r#""value":"#, result.value, r#","reason":""#, reason, r#"","variant":"#, &variant]);
    append(out, &[r#","metadata":"#, metadata, "}"]);
}

fn append(out: &mut String, parts: &[&str]) {
    for part in parts {
        out.push_str(part);
    }
}
