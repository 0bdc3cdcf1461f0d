//! Fuzz targets for all parsers of input from clients, peers and disks.
//!
//! One test per target. The documentation of the crate `fuzz` describes how the targets run. The README describes how
//! to repeat a run.

use std::alloc::System;

mod api_keys;
mod commands;
mod documents;
mod flags;
mod identity;
mod names;
mod parameters;
mod patches;
mod peer_messages;
mod ports;
mod raw_requests;
mod requests;
mod rows;
mod schemas;
mod scratch;
mod settings;
mod snapshot;
mod wal;
mod world;

/// More memory than all targets need together. If a parser trusts a length prefix and allocates before it has the
/// bytes, it exceeds this limit, and the process aborts.
const MEMORY_BYTES_MAX: usize = 1536 * 1024 * 1024;

#[global_allocator]
static ALLOCATOR: cap::Cap<System> = cap::Cap::new(System, MEMORY_BYTES_MAX);
