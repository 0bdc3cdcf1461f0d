//! The parameters of a read. As in Consul, the presence of a switch counts and not its value, and unknown parameters
//! are ignored.

use super::duration;
use crate::wire::{invalid, parameter};
use application::ports::Consistency;
use domain::Revision;
use drop_in::{DropInError, WAIT_MAX};
use http::Uri;
use std::time::Duration;

/// How to read, and what to return.
#[derive(Debug, Default)]
pub(super) struct KvQuery {
    pub(super) form: KvForm,
    pub(super) is_pretty: bool,
    /// Linearizable or stale.
    pub(super) consistency: Consistency,
    /// A stale read that would be older becomes a linearizable one.
    pub(super) stale_max: Option<Duration>,
    /// The index that the client has; 0 if the read does not block.
    pub(super) index: Revision,
    /// Zero if the read does not block.
    pub(super) wait: Duration,
}

/// The form of a response.
#[derive(Clone, Debug, Default)]
pub(super) enum KvForm {
    /// One entry.
    #[default]
    Entry,
    /// The value of one entry.
    Raw,
    /// The entries with a prefix.
    Entries,
    /// The keys with a prefix, each up to the first separator after it. The separator may be empty.
    Keys { separator: String },
}

impl KvForm {
    pub(super) fn has_prefix(&self) -> bool {
        matches!(self, Self::Entries | Self::Keys { .. })
    }
}

impl KvQuery {
    pub(super) fn parse(uri: &Uri) -> Result<Self, DropInError> {
        let has = |name| parameter(uri, name).is_some();
        let value = |name| parameter(uri, name).filter(|value| !value.is_empty());
        let time = |name, refusal: &str| {
            let refusal = || invalid(format_args!("{refusal}: write a number with a unit, such as 30s"));
            value(name).map(|text| duration::parse(&text).ok_or_else(refusal)).transpose()
        };

        if ["ns", "partition"].into_iter().filter_map(value).any(|name| name != "default") {
            return Err(invalid("Guardian has no namespaces or partitions: use projects and environments"));
        }

        let stale_max = time("max_stale", "Invalid max_stale value")?.filter(|limit| !limit.is_zero());
        let is_stale = has("stale") || stale_max.is_some();
        if has("consistent") && (is_stale || has("cached")) {
            return Err(invalid("Cannot specify ?consistent with ?stale, ?max_stale or ?cached"));
        }

        let wait = time("wait", "Invalid wait time")?.filter(|wait| !wait.is_zero()).unwrap_or(WAIT_MAX);
        let index = match value("index") {
            None => 0,
            Some(text) => text.parse().ok().filter(|_| !text.starts_with('+')).ok_or_else(|| {
                invalid("Invalid index: send the X-Consul-Index of the last response, or 0")
            })?,
        };

        let form = if has("keys") {
            KvForm::Keys { separator: parameter(uri, "separator").unwrap_or_default() }
        } else if has("recurse") {
            KvForm::Entries
        } else if has("raw") {
            KvForm::Raw
        } else {
            KvForm::Entry
        };

        Ok(Self {
            form,
            is_pretty: has("pretty"),
            consistency: if is_stale { Consistency::Stale } else { Consistency::Linearizable },
            stale_max,
            index: Revision(index),
            wait: if index == 0 { Duration::ZERO } else { wait.min(WAIT_MAX) },
        })
    }
}
