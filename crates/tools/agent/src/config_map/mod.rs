//! The target `[[configmap]]`: a `ConfigMap` of Kubernetes that equals a prefix, and the workloads that read it.
//! It gets only stable configs, because all pods read the same `ConfigMap`.

mod content;
mod keeper;
mod target;
mod writer;

pub use keeper::ConfigMapKeeper;
pub use target::ConfigMapTarget;
