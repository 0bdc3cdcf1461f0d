//! Moves all bound values to other documents, or none of them. It knows no candidates and no cluster.

use super::callback::{CALLBACKS_TIMEOUT, ChangeCallback, STILL_RUNNING};
use super::document::{LiveDocument, LiveDocuments};
use crate::instance::body::one_line;
use crate::instance::lock::locked;
use crate::instance::{InstanceOptions, SecretMask};
use crate::panics::caught;
use crate::patience::patient;
use crate::snapshot::SnapshotState;
use crate::watch::Selection;
use parking_lot::{Mutex, RwLock, RwLockReadGuard};
use serde::de::DeserializeOwned;
use std::any::{Any, TypeId};
use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::Arc;
use tokio::time::Instant;

pub(super) type AnyValue = Arc<dyn Any + Send + Sync>;
pub(super) type ReasonsByKey = BTreeMap<String, String>;
type ValueParser = Arc<dyn Fn(&LiveDocument) -> Result<AnyValue, String> + Send + Sync>;

#[derive(Clone, Default)]
pub(super) struct DocumentSet {
    pub(super) revision: u64,
    pub(super) documents: LiveDocuments,
}

#[derive(Clone, Default)]
pub(super) struct ValueSet {
    pub(super) revision: u64,
    /// In the order of the bindings.
    pub(super) values: Vec<AnyValue>,
}

/// What the application can use during a change.
#[derive(Default)]
pub(super) struct PublishedValues {
    /// A writer holds the lock only to swap the pointer.
    current: RwLock<Arc<ValueSet>>,
    pub(super) callbacks: Mutex<Vec<Arc<ChangeCallback>>>,
}

#[derive(Clone)]
pub(super) struct BoundType {
    pub(super) key: String,
    /// Tells apart the pairs of a type and a check.
    kind: TypeId,
    parser: ValueParser,
    /// The value while the config does not exist.
    default: Option<AnyValue>,
}

#[derive(Clone, Copy, Eq, PartialEq)]
pub(super) enum SwitchKind {
    /// Any failure keeps the old values.
    Trial,
    /// A failed callback is only logged, and a key that does not parse keeps its value.
    Return,
}

pub(super) struct BoundValues {
    pub(super) published: Arc<PublishedValues>,
    /// Why configs that exist have no document.
    pub(super) withheld: ReasonsByKey,
    /// Where the configs are from, in words.
    pub(super) origin: String,
    bindings: Vec<BoundType>,
    /// The running documents. That of a bound key changes only in [`Self::switch`].
    pub(super) documents: LiveDocuments,
    mask: SecretMask,
    pub(super) options: InstanceOptions,
    selection: Selection,
}

impl DocumentSet {
    pub(super) fn of(state: &SnapshotState) -> Self {
        let documents = state.iter().map(|(key, item)| {
            (key.to_owned(), LiveDocument::with_schema(item.content.clone(), item.schema.as_ref()))
        });
        Self { revision: state.revision(), documents: documents.collect() }
    }
}

impl PublishedValues {
    pub(super) fn current(&self) -> RwLockReadGuard<'_, Arc<ValueSet>> {
        self.current.read()
    }

    fn replace(&self, set: ValueSet) {
        let mut set = Arc::new(set);
        std::mem::swap(&mut *self.current.write(), &mut set);
    }

    /// The callback at a position. After the last one, publishes the set in the same step, so that a callback that is
    /// registered meanwhile misses no change.
    fn callback_or_publish(&self, at: usize, set: &ValueSet) -> Option<Arc<ChangeCallback>> {
        let callbacks = locked(&self.callbacks);
        if at >= callbacks.len() {
            self.replace(set.clone());
        }
        callbacks.get(at).cloned()
    }
}

impl BoundType {
    pub(super) fn new<T: DeserializeOwned + Send + Sync + 'static, E: Display>(
        key: &str,
        check: impl Fn(&T) -> Result<(), E> + Send + Sync + 'static,
    ) -> Self {
        let parser = move |document: &LiveDocument| {
            let value: T = document.parse().map_err(|error| {
                let text = error.to_string();
                match text.rsplit_once(" at line ") {
                    // The position would tell the length of a secret value.
                    Some((cause, _)) if !document.secrets().is_empty() => cause.to_owned(),
                    _ => text,
                }
            })?;
            check(&value).map_err(|error| format!("{error:#}"))?;
            Ok(Arc::new(value) as AnyValue)
        };
        Self { key: key.to_owned(), kind: parser.type_id(), parser: Arc::new(parser), default: None }
    }

    pub(super) fn or(self, default: AnyValue) -> Self {
        Self { default: Some(default), ..self }
    }

    /// Whether both accept the same documents of the same key.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        self.key == other.key && self.kind == other.kind && self.default.is_some() == other.default.is_some()
    }
}

impl BoundValues {
    pub(super) fn new(options: InstanceOptions, selection: Selection, first: DocumentSet) -> Self {
        let published = Arc::<PublishedValues>::default();
        published.replace(ValueSet { revision: first.revision, values: Vec::new() });
        let mut mask = SecretMask::default();
        mask.learn_all(first.documents.iter().map(|(key, document)| (key.as_str(), &**document)));
        Self {
            published,
            withheld: BTreeMap::new(),
            origin: "the fake".to_owned(),
            bindings: Vec::new(),
            documents: first.documents,
            mask,
            options,
            selection,
        }
    }

    /// Adds a binding, and returns its index.
    pub(super) fn bind(&mut self, bound: &BoundType) -> Result<usize, String> {
        let mut set = ValueSet::clone(&self.published.current());
        set.values.push(self.parse(bound, self.documents.get(&bound.key))?);
        if !self.documents.contains_key(&bound.key) {
            self.log_default(&bound.key);
        }
        self.bindings.push(bound.clone());
        self.published.replace(set);
        Ok(self.bindings.len() - 1)
    }

    pub(super) fn bound_keys(&self) -> impl Iterator<Item = &str> {
        self.bindings.iter().map(|bound| bound.key.as_str())
    }

    /// Parses a document that need not be among the running ones.
    pub(super) fn try_parse(
        &mut self,
        bound: &BoundType,
        document: Option<&LiveDocument>,
    ) -> Result<AnyValue, String> {
        if let Some(document) = document {
            self.mask.learn(&bound.key, document);
        }
        self.parse(bound, document)
    }

    pub(super) fn is_selected(&self, key: &str) -> bool {
        self.selection.contains(key)
    }

    pub(super) fn log_default(&self, key: &str) {
        self.options
            .inform(&format!("the application uses its default for {key}: {}", self.why_missing(key)));
    }

    /// Parses the documents that differ, calls their callbacks, and publishes the values. Returns the failures.
    pub(super) async fn switch(&mut self, mut target: DocumentSet, kind: SwitchKind) -> ReasonsByKey {
        self.mask.learn_all(target.documents.iter().map(|(key, document)| (key.as_str(), &**document)));
        let old = self.published.current().clone();
        let mut new = ValueSet { revision: target.revision, values: old.values.clone() };
        let mut failures = ReasonsByKey::new();
        for (bound, value) in self.bindings.iter().zip(&mut new.values) {
            let document = target.documents.get(&bound.key);
            if !LiveDocument::is_same_text(document, self.documents.get(&bound.key)) {
                match self.parse(bound, document) {
                    Ok(parsed) => *value = parsed,
                    Err(reason) => failures.extend([(bound.key.clone(), reason)]),
                }
            }
        }
        for (index, BoundType { key, .. }) in self.bindings.iter().enumerate() {
            if failures.contains_key(key) {
                if kind == SwitchKind::Trial {
                    return failures;
                }
                new.values[index] = old.values[index].clone();
                match self.documents.get(key) {
                    Some(document) => target.documents.insert(key.clone(), document.clone()),
                    None => target.documents.remove(key),
                };
            }
        }
        match self.deliver(&old, &new, kind).await {
            Ok(()) => self.replace_documents(target.documents),
            Err(refused) => failures = refused,
        }
        failures
    }

    fn replace_documents(&mut self, documents: LiveDocuments) {
        for key in self.documents.keys().filter(|key| !documents.contains_key(*key)) {
            if self.bound_keys().any(|bound| bound == key) {
                self.log_default(key);
            }
        }
        self.documents = documents;
    }

    async fn deliver(&self, old: &ValueSet, new: &ValueSet, kind: SwitchKind) -> Result<(), ReasonsByKey> {
        let deadline = Instant::now() + patient(CALLBACKS_TIMEOUT);
        let mut called = Vec::new();
        for callback in (0..usize::MAX).map_while(|at| self.published.callback_or_publish(at, new)) {
            let index = callback.binding;
            let key = &self.bindings[callback.binding].key;
            if Arc::ptr_eq(&old.values[index], &new.values[index]) {
                continue;
            }
            if kind == SwitchKind::Return {
                self.restore(callback, new, deadline).await;
                continue;
            }
            let result = if callback.is_running() {
                Err(STILL_RUNNING.to_owned())
            } else {
                called.push(callback.clone());
                callback.call(new.values[index].clone(), deadline).await
            };
            if let Err(cause) = result {
                let deadline = Instant::now() + patient(CALLBACKS_TIMEOUT);
                for callback in called {
                    self.restore(callback, old, deadline).await;
                }
                return Err([(key.clone(), self.reason(key, &cause))].into());
            }
        }
        Ok(())
    }

    async fn restore(&self, callback: Arc<ChangeCallback>, set: &ValueSet, deadline: Instant) {
        let index = callback.binding;
        if let Err(cause) = callback.call(set.values[index].clone(), deadline).await {
            let reason = self.reason(&self.bindings[index].key, &cause);
            self.options.notify(&format!("a callback has not returned to the earlier value of {reason}"));
        }
    }

    fn parse(&self, bound: &BoundType, document: Option<&LiveDocument>) -> Result<AnyValue, String> {
        let key = &bound.key;
        let Some(document) = document else {
            let is_absent = self.is_selected(key) && !self.withheld.contains_key(key);
            let default = bound.default.clone().filter(|_| is_absent);
            return default.ok_or_else(|| format!("{key}: {}", self.why_missing(key)));
        };
        caught(|| (bound.parser)(document)).map_err(|cause| self.reason(key, &cause))
    }

    fn why_missing(&self, key: &str) -> String {
        match self.withheld.get(key) {
            Some(cause) => cause.clone(),
            None if self.is_selected(key) => {
                format!("the config is missing in {}, or the credential may not read it", self.origin)
            }
            None => "the key is outside the selection of keys and prefixes".to_owned(),
        }
    }

    fn reason(&self, key: &str, cause: &str) -> String {
        one_line(&format!("{key}: {}", self.mask.apply(cause)))
    }
}
