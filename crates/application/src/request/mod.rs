//! What every use case is given and returns, whatever its area: the caller, the clock, pages and revisions.

mod address_book;
mod at_revision;
mod context;
mod env;
mod instance;
mod networks;
mod paging;
mod permitted_projects;
mod route;
mod threads;
mod write_options;
mod yield_now;

pub use address_book::AddressBook;
pub use at_revision::AtRevision;
pub use context::{Origin, RequestContext};
pub use env::Env;
pub use instance::EnrolledCaller;
pub(crate) use networks::check_networks;
pub use paging::{Page, PageRequest};
pub(crate) use permitted_projects::permitted_projects;
pub use route::ChangeRoute;
pub use threads::{BlockingThreads, DetachedWork, INLINE_BYTES_MAX};
pub use write_options::{NamedValue, QueueManner, WriteOptions, WriteTurn};
pub(crate) use yield_now::yield_now;
