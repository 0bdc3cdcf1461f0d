//! What every use case is given and returns, whatever its area: the caller, the clock, pages and revisions.

pub(crate) mod at_revision;
pub(crate) mod context;
pub(crate) mod env;
pub(crate) mod instance;
pub(crate) mod paging;
pub(crate) mod route;
pub(crate) mod yield_now;
