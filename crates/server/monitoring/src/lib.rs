//! What a node reports about itself: probes, metrics, and the state of its identity database. It reads several
//! adapters, which do not know each other.

pub mod database_watch;
pub mod metrics_export;
pub mod metrics_page;
pub mod observers;
pub mod probes;
