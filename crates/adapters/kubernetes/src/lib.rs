//! The client of the Kubernetes API: Secrets, `ConfigMap`s, and restarts of pods.

mod access;
mod account;
mod config_maps;
mod error;
mod pods;
mod progress;
mod restart;
mod secrets;
mod workloads;

pub use access::ApiServerAccess;
pub use account::ServiceAccount;
pub use config_maps::{ConfigMapApply, StoredConfigMap};
pub use error::{Error, Result};
pub use pods::UnreadyPod;
pub use progress::{WorkloadProgress, WorkloadStatus};
pub use restart::PodRestarts;
pub use secrets::{SecretsApi, StoredSecret};
pub use workloads::{KubernetesWorkload, is_object_name};
