//! Bodies of layers, which appear both in configs and in problems.

use application::LayerRef;
use domain::LayerMode;
use guardian_api::{LayerBody, LayerModeBody};

pub(crate) fn layer_mode_body(mode: LayerMode) -> LayerModeBody {
    match mode {
        LayerMode::Replace => LayerModeBody::Replace,
        LayerMode::Merge => LayerModeBody::Merge,
        LayerMode::Hide => LayerModeBody::Hide,
    }
}

pub(crate) fn layer_body(layer: &LayerRef) -> LayerBody {
    let mode = layer_mode_body(layer.mode);
    LayerBody { environment: layer.environment.as_str().to_owned(), version: layer.version.0, mode }
}
