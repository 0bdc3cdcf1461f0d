//! The target of a command: its servers, defaults and credential. They come from options, environment variables, and
//! named contexts in a file.

mod commands;
mod file;
mod options;
mod short_lived;
mod target;

pub use commands::{ContextArgs, run};
pub use file::{Context, ContextFile, store_context};
pub use options::Options;
pub use target::Target;
