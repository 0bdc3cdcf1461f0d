//! What every use case is given and returns, whatever its area: the caller, the clock, pages and revisions.

mod at_revision;
mod context;
mod env;
mod instance;
mod paging;
mod route;
mod threads;
mod yield_now;

pub use at_revision::AtRevision;
pub use context::{Origin, RequestContext};
pub use env::Env;
pub use instance::{EnrolledCaller, InstanceIdentity};
pub use paging::{Page, PageRequest};
pub use route::ChangeRoute;
pub use threads::{BlockingThreads, DetachedWork, INLINE_BYTES_MAX};
pub(crate) use yield_now::yield_now;
