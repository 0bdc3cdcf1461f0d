//! The target `[[configmap]]`: a `ConfigMap` of Kubernetes that equals a prefix, and the workloads that read it.
//! All pods read the same `ConfigMap`, so in a rollout they are one instance together, whose health is theirs.

mod content;
mod fallback;
mod judged;
mod keeper;
mod record;
mod target;
mod watcher;
mod writer;

pub use judged::JudgedConfigMaps;
pub use keeper::ConfigMapKeeper;
pub use target::ConfigMapTarget;
