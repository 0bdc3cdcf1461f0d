//! Pages of a list.

use crate::ports::View;
use domain::Revision;

/// The requested page of a list.
#[derive(Clone, Debug)]
pub struct PageRequest<K> {
    /// Maximum number of items on the page.
    pub size: usize,
    /// The page starts after the item with this key.
    pub after: Option<K>,
    /// The revision at which to read the list; `None` means the current revision.
    pub at: Option<Revision>,
}

#[derive(Clone, Debug)]
pub struct Page<T, K> {
    pub items: Vec<T>,
    /// The key of the last item, if there are more items.
    pub next: Option<K>,
    /// The revision of the list.
    pub revision: Revision,
    /// For a stale read: time since this node last heard from a leader, in milliseconds.
    pub stale_for_ms: Option<u64>,
}

impl<T, K> Page<T, K> {
    /// The same page with other items.
    pub(crate) fn map<U>(self, form: impl FnMut(T) -> U) -> Page<U, K> {
        let Self { items, next, revision, stale_for_ms } = self;
        Page { items: items.into_iter().map(form).collect(), next, revision, stale_for_ms }
    }

    /// Takes the first `size` of `items`, which must be sorted.
    pub(crate) fn take(
        items: impl Iterator<Item = T>,
        size: usize,
        view: &View,
        key: impl Fn(&T) -> K,
    ) -> Self {
        // One more item than fits shows whether there is a next page.
        let mut items: Vec<T> = items.take(size.saturating_add(1)).collect();
        let more = items.len() > size;
        items.truncate(size);
        let next = if more { items.last().map(key) } else { None };
        Self { items, next, revision: view.state.revision(), stale_for_ms: view.stale_for_ms }
    }
}
