//! Pages of lists.

use serde::{Deserialize, Serialize};

/// A page of a list.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct List<T> {
    /// The items.
    pub items: Vec<T>,
    /// The `page_token` of the next page; empty on the last page.
    pub next_page_token: String,
}

impl<T> List<T> {
    /// A list that fits one page.
    pub fn whole(items: Vec<T>) -> Self {
        Self { items, next_page_token: String::new() }
    }
}
