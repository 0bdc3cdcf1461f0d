//! The identity of an instance.

use crate::error::Error;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Write as _};
use std::io::{self, Write as _};
use std::sync::Arc;

const ID_BYTES_MAX: usize = 128;
const LABELS_MAX: usize = 16;
const CONSUMERS_MAX: usize = 16;
const LABEL_NAME_BYTES_MAX: usize = 63;
const LABEL_VALUE_BYTES_MAX: usize = 128;

type NoticeHook = Arc<dyn Fn(&str) + Send + Sync>;

/// The id and the labels of an instance.
#[derive(Clone)]
#[must_use]
pub struct InstanceOptions {
    id: String,
    pub(super) labels: BTreeMap<String, String>,
    pub(super) consumers: BTreeSet<String>,
    on_notice: Option<NoticeHook>,
}

impl InstanceOptions {
    /// An instance with this id, which must be unique among the instances that share a credential. It should stay the
    /// same after a restart, as a host name does.
    pub fn new(id: impl Into<String>) -> Self {
        Self { id: id.into(), labels: BTreeMap::new(), consumers: BTreeSet::new(), on_notice: None }
    }

    /// Adds a label, by which the stage of a rollout can select the instance.
    pub fn label(mut self, name: impl Into<String>, value: impl Into<String>) -> Self {
        self.labels.insert(name.into(), value.into());
        self
    }

    /// Names a consumer whose contracts the instance relies on. The default is all contracts of its configs.
    pub fn consumer(mut self, name: impl Into<String>) -> Self {
        self.consumers.insert(name.into());
        self
    }

    /// Calls a function with a sentence when the cluster begins or ceases to refuse the reports or the watch. By
    /// default, the sentence goes to standard error.
    pub fn on_notice(self, hook: impl Fn(&str) + Send + Sync + 'static) -> Self {
        Self { on_notice: Some(Arc::new(hook)), ..self }
    }

    pub fn id(&self) -> &str {
        &self.id
    }

    /// Fails if the id or a label has a form that the cluster refuses.
    pub fn check(&self) -> Result<(), Error> {
        let is_name = |text: &str, max: usize, first: fn(char) -> bool, rest: fn(char) -> bool| {
            text.len() <= max && text.starts_with(first) && text.chars().all(|c| first(c) || rest(c))
        };
        let (id, count) = (&self.id, self.labels.len());
        if !is_name(id, ID_BYTES_MAX, |c| c.is_ascii_alphanumeric(), |c| "._:@-".contains(c)) {
            return Err(Error::Invalid(format!(
                "the instance id {id:?} must have 1 to {ID_BYTES_MAX} letters, digits or `._:@-`, and begin with a \
                 letter or a digit"
            )));
        }
        if count > LABELS_MAX {
            return Err(Error::Invalid(format!("an instance has at most {LABELS_MAX} labels, not {count}")));
        }
        if self.consumers.len() > CONSUMERS_MAX {
            return Err(Error::Invalid(format!("an instance names at most {CONSUMERS_MAX} consumers")));
        }
        for (name, value) in &self.labels {
            let rest = |c: char| c.is_ascii_digit() || "._-".contains(c);
            if !is_name(name, LABEL_NAME_BYTES_MAX, |c| c.is_ascii_lowercase(), rest) {
                return Err(Error::Invalid(format!(
                    "the label name {name:?} must have 1 to {LABEL_NAME_BYTES_MAX} lower-case letters, digits or \
                     `._-`, and begin with a letter"
                )));
            }
            if !is_name(value, LABEL_VALUE_BYTES_MAX, |c| matches!(c, ' '..='~'), |_| false) {
                return Err(Error::Invalid(format!(
                    "the label {name} must have 1 to {LABEL_VALUE_BYTES_MAX} printable ASCII characters"
                )));
            }
        }
        Ok(())
    }

    /// The value of `Guardian-Instance`: a string with parameters (RFC 8941).
    pub(crate) fn header(&self) -> Result<String, Error> {
        self.check()?;
        let mut header = format!("\"{}\"", self.id);
        for (name, value) in &self.labels {
            // Writing to a `String` cannot fail.
            let _ = write!(header, ";{name}=\"{}\"", value.replace('\\', "\\\\").replace('"', "\\\""));
        }
        Ok(header)
    }

    pub(super) fn notify(&self, text: &str) {
        match &self.on_notice {
            Some(hook) => hook(text),
            // A closed standard error is ignored.
            None => drop(io::stderr().write_all(format!("{text}\n").as_bytes())),
        }
    }
}

impl fmt::Debug for InstanceOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut text = f.debug_struct("InstanceOptions");
        text.field("id", &self.id).field("labels", &self.labels).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_header_escapes_values() {
        let options = InstanceOptions::new("web-1").label("zone", "a").label("note", r#"a "b" \"#);
        assert_eq!(options.header().expect("valid"), r#""web-1";note="a \"b\" \\";zone="a""#);
    }

    #[test]
    fn invalid_names_are_refused_with_the_reason() {
        let check = |options: InstanceOptions, reason: &str| {
            let error = options.header().expect_err(reason).to_string();
            assert!(error.contains(reason), "{error}");
        };
        for id in ["", "-a", "a b", "a\"", &"a".repeat(129)] {
            check(InstanceOptions::new(id), "the instance id");
        }
        let web = || InstanceOptions::new("web");
        check(web().label("Zone", "a"), "the label name \"Zone\"");
        check(web().label("zone", ""), "the label zone must");
        check(web().label("zone", "a\nb"), "printable ASCII");
        check((0..17).fold(web(), |options, at| options.label(format!("a{at}"), "b")), "at most 16");
    }
}
