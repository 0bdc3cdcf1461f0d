//! Keeps users' names short enough for the one line of a warning.

/// Maximum number of items that a warning names.
const NAMED_MAX: usize = 3;
/// Maximum length of a quoted pointer, in bytes.
const POINTER_BYTES_MAX: usize = 60;

/// The first items of a list, and the number of the others.
#[derive(Default)]
pub(crate) struct ShortList {
    named: Vec<String>,
    more: usize,
}

impl ShortList {
    pub(crate) fn push(&mut self, item: String) {
        if self.named.len() < NAMED_MAX {
            self.named.push(item);
        } else {
            self.more += 1;
        }
    }

    /// `None` for an empty list.
    pub(crate) fn text(&self) -> Option<String> {
        let more = if self.more == 0 { String::new() } else { format!(", and {} more", self.more) };
        (!self.named.is_empty()).then(|| self.named.join(", ") + &more)
    }
}

impl FromIterator<String> for ShortList {
    fn from_iter<T: IntoIterator<Item = String>>(items: T) -> Self {
        let mut list = Self::default();
        for item in items {
            list.push(item);
        }
        list
    }
}

pub(super) fn place_name(pointer: &str) -> String {
    match pointer.char_indices().find(|(at, _)| *at >= POINTER_BYTES_MAX) {
        Some((end, _)) => format!("{}...", &pointer[..end]),
        None if pointer.is_empty() => "the document".to_owned(),
        None => pointer.to_owned(),
    }
}
