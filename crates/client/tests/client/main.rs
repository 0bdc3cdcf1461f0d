//! Tests of the client against servers in this process.

mod calls;
mod live;
mod reports;
mod tls;
