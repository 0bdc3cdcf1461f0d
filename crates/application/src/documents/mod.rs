//! Single documents and their stored versions: parsing, diffs and the history. Nothing here knows bases or callers.

mod difference;
pub(crate) mod history;
mod list_request;
mod parse;
pub(crate) mod stored_numbers;

pub use difference::{ComparedDocument, Difference, Versions, difference, difference_between};
pub(crate) use difference::{MASKS, WITHHELD};
pub(crate) use difference::{masked_documents, password_mask};
pub use history::LIST_CONTENT_BYTES_MAX;
pub(crate) use list_request::require_retained;
pub use list_request::{ConfigList, Moment};
pub use parse::compact;
