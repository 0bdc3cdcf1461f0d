//! The origin of the configs in a watch.

use reqwest::header::HeaderMap;
use serde::{Deserialize, Serialize};

/// The cluster that sent configs, and the revision that created their environment. Revisions with different origins
/// cannot be compared.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct ConfigOrigin {
    /// The id of the cluster; empty if the server does not report it.
    pub cluster_id: String,
    /// The revision that created the environment; 0 if the server does not report it.
    pub environment_revision: u64,
}

impl ConfigOrigin {
    /// Reads the origin from the headers of a response.
    pub(super) fn of(headers: &HeaderMap) -> Self {
        let text = |name: &str| headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
        Self {
            cluster_id: text("Guardian-Cluster-Id").to_owned(),
            environment_revision: text("Guardian-Environment-Revision").parse().unwrap_or_default(),
        }
    }
}
