//! The values that an application has read once, for its start. Later documents are checked, but never delivered.

use super::document::LiveDocument;
use super::values::{BoundType, BoundValues, DocumentSet, ReasonsByKey};

#[derive(Default)]
pub(super) struct StartValues(Vec<StartValue>);

struct StartValue {
    bound: BoundType,
    /// The document that the application has; `None` for its default.
    read: Option<LiveDocument>,
    /// The newest stable document that the type accepts.
    valid: Option<LiveDocument>,
}

impl StartValues {
    /// Of repeated reads, the first counts, because its value may still be in use.
    pub(super) fn add(&mut self, bound: &BoundType, read: Option<LiveDocument>) {
        if !self.0.iter().any(|start| start.bound.is_like(bound)) {
            self.0.push(StartValue { bound: bound.clone(), valid: read.clone(), read });
        }
    }

    pub(super) fn keys(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|start| start.bound.key.as_str())
    }

    /// Fails if the next start would fail with this document.
    pub(super) fn check(
        &self,
        values: &mut BoundValues,
        key: &str,
        document: Option<&LiveDocument>,
    ) -> Result<(), String> {
        let mut readers = self.0.iter().filter(|start| start.bound.key == key);
        readers.try_for_each(|start| values.try_parse(&start.bound, document).map(drop))
    }

    /// Checks the stable configs that have changed, and returns the failures.
    pub(super) fn check_stable(&mut self, values: &mut BoundValues, stable: &DocumentSet) -> ReasonsByKey {
        let mut failures = ReasonsByKey::new();
        for start in &mut self.0 {
            let key = &start.bound.key;
            let document = stable.documents.get(key);
            if document == start.valid.as_ref() {
                continue;
            }
            match values.try_parse(&start.bound, document) {
                Ok(_) => start.valid = document.cloned(),
                Err(reason) => failures.extend([(key.clone(), reason)]),
            }
        }
        failures
    }

    /// Whether the types of a key are known to accept this document.
    pub(super) fn is_valid(&self, key: &str, document: Option<&LiveDocument>) -> bool {
        self.0.iter().all(|start| start.bound.key != key || document == start.valid.as_ref())
    }

    /// The keys whose documents differ from those that were read.
    pub(super) fn outdated(&self, stable: &DocumentSet) -> impl Iterator<Item = String> {
        let outdated = self.0.iter().filter(|start| {
            !LiveDocument::is_same_text(stable.documents.get(&start.bound.key), start.read.as_ref())
        });
        outdated.map(|start| start.bound.key.clone())
    }
}
