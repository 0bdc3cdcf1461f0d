//! Writes documents in the formats of other programs. The reader of a format gets the values of the document, or the
//! document is refused. A refusal names the position and never the value, which may be a secret.

pub mod env_file;
pub mod properties;
pub mod toml;
pub mod yaml;
