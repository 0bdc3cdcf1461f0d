//! The path of an attribute: names and indexes with dots between them.

use crate::coercion::{parse_number, truncate};
use crate::value::{RuleValue, VALUE_BYTES};
use std::sync::Arc;

/// Each step takes far more memory than its text, by which a flag is weighed. A longer path is split at each use.
const STEPS_MAX: usize = 6;

/// A path that is split into its steps. Without steps, it is the whole context.
#[derive(Debug)]
pub(crate) struct AttributePath {
    steps: Box<[Arc<str>]>,
    /// The work of following it, in bytes.
    pub(crate) bytes: usize,
}

impl AttributePath {
    /// `None` if it has very many steps.
    pub(crate) fn new(path: &str) -> Option<Self> {
        let steps: Box<[_]> = steps_of(path).take(STEPS_MAX + 1).map(Arc::from).collect();
        (steps.len() <= STEPS_MAX).then(|| Self { bytes: steps.len() * VALUE_BYTES + path.len(), steps })
    }

    /// The member of the context in which the path begins.
    pub(crate) fn member(&self) -> Option<&Arc<str>> {
        self.steps.first()
    }

    pub(crate) fn steps(&self) -> impl Iterator<Item = &str> {
        self.steps.iter().map(|step| &**step)
    }
}

pub(crate) fn steps_of(path: &str) -> impl Iterator<Item = &str> {
    path.split('.').filter(|step| !step.is_empty())
}

/// The member or the item that a step selects.
pub(crate) fn descend<'v>(value: &'v RuleValue, step: &str) -> Option<&'v RuleValue> {
    match value {
        RuleValue::Object { members, .. } => members.get(step),
        RuleValue::List { items, .. } => items.get(usize::try_from(truncate(parse_number(step)?)).ok()?),
        _ => None,
    }
}
