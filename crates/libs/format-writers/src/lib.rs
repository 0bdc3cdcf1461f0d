//! The spelling of YAML and of Java properties, for the command line and for the server. This crate knows nothing of
//! Guardian's API.

pub mod properties;
pub mod yaml;
mod yaml_scalar;
