//! A page of a list that is not part of the replicated state and so has no revision.

/// A page of a list.
#[derive(Clone, Debug)]
pub struct UnversionedPage<T, K> {
    pub items: Vec<T>,
    /// The key of the last item, if there are more items.
    pub next: Option<K>,
}

impl<T, K> UnversionedPage<T, K> {
    /// Builds a page from a read of up to `size + 1` items. The extra item shows that there is a next page.
    pub(super) fn take(mut items: Vec<T>, size: u32, key: impl Fn(&T) -> K) -> Self {
        let size = size as usize;
        let more = items.len() > size;
        items.truncate(size);
        let next = if more { items.last().map(key) } else { None };
        Self { items, next }
    }
}
