//! The parameters of queries and the headers of requests, in the groups in which operations take them. The server reads
//! each group of query parameters with one struct of the same name.

mod changes;
mod configs;
mod headers;
mod identity;
mod overview;

pub use changes::*;
pub use configs::*;
pub use headers::*;
pub use identity::*;
pub use overview::*;
