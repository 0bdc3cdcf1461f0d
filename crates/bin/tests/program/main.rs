//! Tests of the program as a process. They also make `cargo test --workspace` build the program for the
//! cluster tests.

mod commands;
mod kubernetes;
mod reference;
