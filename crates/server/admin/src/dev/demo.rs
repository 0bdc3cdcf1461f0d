//! The project and the environment of a development cluster.

/// The first project.
pub const PROJECT: &str = "demo";
/// The default environment of every project.
pub const ENVIRONMENT: &str = "default";
