//! Effective documents. An environment can inherit configs from another environment, its base. Each environment stores
//! its own part of a document, called a layer. The effective document is the environment's own layer merged with the
//! layers of the bases below it.

mod cache;
mod changes;
mod derived;
mod effective;
mod history;
mod list;
mod merge;
mod merger;
mod past;
mod present;

pub(crate) use cache::MergeCache;
pub(crate) use changes::{is_relinked, layered_changes};
pub use history::EffectiveChange;
pub(crate) use history::effective_history;
pub(crate) use list::{candidate_keys, fingerprint_layered, list_resolved};
pub(crate) use merge::{MergeFault, merged_contents};
pub(crate) use merger::{EffectiveFault, Merger, content_bytes};
pub(crate) use past::{base_at, last_cause, past};
pub(crate) use present::{is_based, is_flag_layer, present, present_blocking, read_error};

use crate::layer_ref::LayerRef;
use domain::{ConfigRevision, Revision, Version};
use std::fmt;
use std::ops::Deref;

/// A config as seen from an environment.
///
/// In an environment with a base, `version` is the version of the environment's own layer (0 without one), and
/// `revision` is the highest revision of any change that can affect the document. The other metadata are from the
/// newest layer.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ResolvedConfig {
    /// The version with its document. In an environment with a base, the digest is not computed.
    pub config: ConfigRevision,
    /// The layers of the document, from the environment itself down through its bases; `None` in an environment without
    /// a base.
    pub layers: Option<Vec<LayerRef>>,
}

/// The entity tag of a config: the version (`7`), or version and revision (`7.1042`) in an environment with a base.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct ConfigTag {
    pub version: Version,
    /// In an environment with a base, the highest revision of any change that can affect the document.
    pub revision: Option<Revision>,
    /// Whether it is the tag of a candidate (`7-c1042`). `revision` is then the start of the rollout.
    pub is_candidate: bool,
}

impl fmt::Display for ConfigTag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.revision {
            Some(revision) if self.is_candidate => write!(f, "{}-c{revision}", self.version),
            Some(revision) => write!(f, "{}.{revision}", self.version),
            None => self.version.fmt(f),
        }
    }
}

impl ResolvedConfig {
    pub fn tag(&self) -> ConfigTag {
        let is_candidate = self.config.candidate().is_some();
        let revision = (is_candidate || self.layers.is_some()).then_some(self.config.revision);
        ConfigTag { version: self.config.version, revision, is_candidate }
    }

    /// A result with only the environment's own layer. Used if the caller may not read the effective document, or if
    /// the layer hides the config.
    pub(crate) fn layer_alone(config: ConfigRevision) -> Self {
        Self { layers: Some(vec![LayerRef::from(&config)]), config }
    }

    /// Whether the environment has no layer of its own.
    pub fn is_inherited(&self) -> bool {
        let first = self.layers.as_ref().and_then(|layers| layers.first());
        first.is_some_and(|layer| layer.environment != self.config.id.environment)
    }
}

impl From<ConfigRevision> for ResolvedConfig {
    fn from(config: ConfigRevision) -> Self {
        Self { config, layers: None }
    }
}

impl Deref for ResolvedConfig {
    type Target = ConfigRevision;

    fn deref(&self) -> &ConfigRevision {
        &self.config
    }
}
