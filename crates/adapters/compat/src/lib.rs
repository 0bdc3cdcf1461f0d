//! Read-only endpoints in the protocols of other systems, so that an application keeps its client library.
//!
//! Each module is one [`DropInDialect`]: its paths, credentials, bodies and refusals. Authentication, limits, metrics
//! and logs are those of the HTTP server, which this crate does not know.

mod consul;
mod eso;
mod ofrep;
mod spring;
mod wire;

use drop_in::DropInDialect;
use std::sync::Arc;

/// All dialects.
pub fn dialects() -> Vec<Arc<dyn DropInDialect>> {
    vec![
        Arc::new(consul::ConsulKv),
        Arc::new(eso::ExternalSecrets),
        Arc::new(ofrep::Ofrep::default()),
        Arc::new(spring::SpringDialect),
    ]
}
