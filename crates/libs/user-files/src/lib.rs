//! The one reader of the files that users save. It decides on extensions, encodings and empty files, and turns every
//! syntax into JSON text without changing a value. What JSON cannot hold is refused with its line. The rules for users
//! are in `docs/files.md`. This crate knows nothing of Guardian's API.

mod encoding;
mod error;
pub mod fs;

pub use encoding::{decode, read_text};
pub use error::ReadError;

#[cfg(feature = "syntaxes")]
pub mod comments;
#[cfg(feature = "syntaxes")]
mod conversion;
#[cfg(feature = "syntaxes")]
mod dotenv;
#[cfg(feature = "syntaxes")]
pub mod json;
#[cfg(feature = "syntaxes")]
mod lines;
#[cfg(feature = "syntaxes")]
mod literal;
#[cfg(feature = "syntaxes")]
pub mod properties;
#[cfg(feature = "syntaxes")]
mod references;
#[cfg(feature = "syntaxes")]
mod syntax;
#[cfg(feature = "syntaxes")]
mod toml;
#[cfg(feature = "syntaxes")]
pub mod yaml;

#[cfg(feature = "syntaxes")]
pub use {
    conversion::{AmbiguousValue, Conversion, ScalarType},
    lines::lines_along,
    literal::Property,
    references::EnvReferences,
    syntax::{Syntax, check_text, convert, deserialize, parse, read_source},
    yaml::{YamlNode, YamlValue},
};
