//! Tests of the client against servers in this process.

mod calls;
mod reports;
mod tls;
