//! Translates the key or prefix of a request to Guardian's, and the keys that were found back.
//!
//! A name that no config can have is changed as `guardian import --from consul` changes it, so `config/shop,dev/` reads
//! `config/shop-dev/`. The keys of a response begin with the client's spelling, because clients cut their prefix off.

use super::query::KvForm;
use crate::wire::invalid;
use domain::{ConfigKey, EnvironmentName};
use drop_in::{Code, DropInError};

/// What a request names.
#[derive(Clone, Debug)]
pub(super) struct KvName {
    pub(super) environment: EnvironmentName,
    pub(super) target: KvTarget,
    /// The length of the client's key or prefix, in bytes. A separator counts only after it.
    pub(super) asked_bytes: usize,
    /// The client's spelling of the target; at the root, with the environment.
    pub(super) spelling: String,
    /// Where the key begins in `spelling`.
    key_start: usize,
}

/// A key or prefix in an environment.
#[derive(Clone, Debug)]
pub(super) enum KvTarget {
    Key(ConfigKey),
    Prefix(String),
}

impl KvName {
    /// Without an environment, the first segment of `asked` names it. `asked` has no empty segment but the last.
    pub(super) fn new(
        environment: Option<EnvironmentName>,
        asked: String,
        form: &KvForm,
    ) -> Result<Self, DropInError> {
        if asked.is_empty() && !form.has_prefix() {
            return Err(invalid("Missing key name"));
        }

        let asked_bytes = asked.len();
        if let Some(environment) = environment {
            return Ok(Self {
                environment,
                target: target(&asked, form),
                asked_bytes,
                spelling: asked,
                key_start: 0,
            });
        }

        if asked.is_empty() {
            return Err(invalid("Missing environment: at this address, a prefix must begin with its name"));
        }
        let (first, rest) = asked.split_once('/').unwrap_or((&asked, ""));
        let environment = EnvironmentName::parse(first)
            .map_err(|error| DropInError::Refused(Code::EnvironmentNotFound, error.to_string()))?;
        Ok(Self {
            environment,
            target: target(rest, form),
            asked_bytes,
            spelling: format!("{first}/{rest}"),
            key_start: first.len() + 1,
        })
    }

    /// Makes the target select nothing if it differs from the client's spelling.
    pub(super) fn forbid_change(&mut self) {
        let read = match &self.target {
            KvTarget::Key(key) => key.as_str(),
            KvTarget::Prefix(prefix) => prefix,
        };
        if read != &self.spelling[self.key_start..] {
            self.target = KvTarget::Prefix(format!("{read}//"));
        }
    }

    /// The client's name for a key that the target has selected.
    pub(super) fn spelled(&self, key: &ConfigKey) -> String {
        let rest = match &self.target {
            KvTarget::Key(_) => None,
            KvTarget::Prefix(prefix) => key.as_str().strip_prefix(prefix),
        };
        [&self.spelling, rest.unwrap_or_default()].concat()
    }
}

/// The last segment of a prefix is not trimmed, because it goes on in the keys.
fn target(name: &str, form: &KvForm) -> KvTarget {
    let allowed = |c: char| if ConfigKey::is_prefix(c.encode_utf8(&mut [0; 4])) { c } else { '-' };
    let hyphenated: String = name.chars().map(allowed).collect();
    let mut segments: Vec<&str> = hyphenated.split('/').collect();
    let complete = segments.len() - usize::from(form.has_prefix());
    for segment in &mut segments[..complete] {
        *segment = segment.trim_matches(|c: char| !c.is_ascii_alphanumeric());
    }
    let text = segments.join("/");
    // The spelling is repeated in every key of a response, so trimming must not make room for a longer one.
    let fits = hyphenated.len() <= ConfigKey::BYTES_MAX;
    match ConfigKey::parse(&text) {
        _ if fits && form.has_prefix() => KvTarget::Prefix(text),
        Ok(key) if fits => KvTarget::Key(key),
        // No key has an empty segment. The read still checks the environment and the caller's scope.
        _ => KvTarget::Prefix(text + "//"),
    }
}
