//! A reference to a layer, as reads and refusals name it.

use domain::{Config, ConfigRevision, EnvironmentName, LayerMode, Version};

/// A layer of an effective document.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct LayerRef {
    /// The environment that owns the layer.
    pub environment: EnvironmentName,
    pub version: Version,
    /// How the layer combines with the layers below.
    pub mode: LayerMode,
}

impl From<&Config> for LayerRef {
    fn from(layer: &Config) -> Self {
        Self { environment: layer.id.environment.clone(), version: layer.version, mode: layer.mode }
    }
}

impl From<&ConfigRevision> for LayerRef {
    fn from(layer: &ConfigRevision) -> Self {
        Self { environment: layer.id.environment.clone(), version: layer.version, mode: layer.mode }
    }
}
