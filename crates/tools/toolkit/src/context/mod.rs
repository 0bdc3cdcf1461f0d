//! The target of a command: its servers, defaults and credential. They come from options, environment variables, and
//! named contexts in a file.

pub mod complete;
mod file;
mod options;
mod short_lived;
mod target;

pub use file::{Context, ContextFile, store_context};
pub use options::{ExplicitTarget, Options, with_options};
pub use target::{DEFAULT_ENVIRONMENT, Target};
