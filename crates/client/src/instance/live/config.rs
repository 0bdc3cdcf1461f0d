//! The handles through which an application reads its values.

use super::Guardian;
use super::callback::ChangeCallback;
use super::values::{AnyValue, PublishedValues, ValueSet};
use crate::instance::lock::locked;
use std::fmt::{self, Display};
use std::marker::PhantomData;
use std::sync::Arc;

const SAME_TYPE: &str = "a binding has values of its own type";

/// A config that is bound to a type. Cheap to clone.
pub struct LiveConfig<T> {
    guardian: Guardian,
    index: usize,
    kind: PhantomData<fn() -> T>,
}

/// The values of several bindings at one revision. They never change.
#[derive(Clone)]
pub struct LiveSnapshot {
    source: Arc<PublishedValues>,
    set: Arc<ValueSet>,
}

impl<T: Send + Sync + 'static> LiveConfig<T> {
    pub(super) fn new(guardian: Guardian, index: usize) -> Self {
        Self { guardian, index, kind: PhantomData }
    }

    /// The current value. It does not allocate, and waits for no parser, callback or I/O.
    pub fn get(&self) -> Arc<T> {
        self.guardian.core.published.current().values[self.index].clone().downcast().expect(SAME_TYPE)
    }

    /// Calls a function with each new value, before [`Self::get`] returns that value. An error or a panic rejects the
    /// change, and the callbacks that ran get the old value again.
    ///
    /// Callbacks run one after another outside the threads of the runtime, so they may block: for 10 s together. They
    /// must not wait for [`Guardian::bind`].
    pub fn on_change<E: Display>(&self, callback: impl Fn(&T) -> Result<(), E> + Send + Sync + 'static) {
        let erased = move |value: &AnyValue| {
            callback(value.downcast_ref().expect(SAME_TYPE)).map_err(|error| format!("{error:#}"))
        };
        locked(&self.guardian.core.published.callbacks)
            .push(ChangeCallback::new(self.index, Box::new(erased)));
    }
}

impl LiveSnapshot {
    pub(super) fn of(source: &Arc<PublishedValues>) -> Self {
        Self { source: source.clone(), set: source.current().clone() }
    }

    /// The value of a binding; `None` if it was bound after the snapshot, or by another [`Guardian`].
    pub fn get<T: 'static>(&self, config: &LiveConfig<T>) -> Option<&T> {
        let is_own = Arc::ptr_eq(&self.source, &config.guardian.core.published);
        self.set.values.get(config.index).filter(|_| is_own)?.downcast_ref()
    }

    pub fn revision(&self) -> u64 {
        self.set.revision
    }
}

impl<T> Clone for LiveConfig<T> {
    fn clone(&self) -> Self {
        Self { guardian: self.guardian.clone(), ..*self }
    }
}

/// Leaves out the value, which may be secret.
impl<T> fmt::Debug for LiveConfig<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "LiveConfig<{}>", std::any::type_name::<T>())
    }
}

impl fmt::Debug for LiveSnapshot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LiveSnapshot").field("revision", &self.revision()).finish_non_exhaustive()
    }
}
