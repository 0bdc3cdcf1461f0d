//! The client of the Kubernetes API, for commands that run in a pod: Secrets, and restarts of pods.

mod account;
mod error;
mod restart;
mod secrets;

pub use account::ServiceAccount;
pub use error::{Error, Result};
pub use restart::PodRestarts;
pub use secrets::{SecretsApi, StoredSecret};
