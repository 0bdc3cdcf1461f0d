//! What rollbacks, promotions and bindings share: how much of a change goes into one transaction, and whether its plan
//! still holds.

use crate::error::{DocumentFault, Error};
use crate::ports::View;
use domain::limits::COMMAND_CONTENT_BYTES_MAX;
use domain::{ConfigId, ConfigKey, Content, Environment, Revision};

/// The part of a change to many configs that one request makes.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub enum Portion {
    /// All of it. The request fails if that exceeds the limits of a transaction.
    #[default]
    Whole,
    /// As many configs as fit into a transaction, sorted by key. The change is complete when a batch is empty.
    Batch {
        /// The last key of the previous batch.
        after: Option<ConfigKey>,
    },
}

impl Portion {
    /// Whether the key is not part of an earlier batch.
    pub(crate) fn covers(&self, key: &ConfigKey) -> bool {
        !matches!(self, Self::Batch { after: Some(after) } if key <= after)
    }
}

/// Counts the configs and bytes of a transaction while it is built.
pub(crate) struct Capacity {
    /// What the error calls the change.
    field: &'static str,
    is_batch: bool,
    max: usize,
    configs: usize,
    bytes: usize,
}

impl Capacity {
    /// An empty transaction with room for `max` configs.
    pub(crate) fn new(field: &'static str, portion: &Portion, max: usize) -> Self {
        Self { field, is_batch: *portion != Portion::Whole, max, configs: 0, bytes: 0 }
    }

    /// Counts a config with its document. If it does not fit, returns `false` for a batch, and otherwise fails.
    pub(crate) fn admits(&mut self, content: Option<&Content>) -> Result<bool, Error> {
        self.configs += 1;
        self.bytes += content.map_or(0, |content| content.as_str().len());
        let Self { field, is_batch, max, configs, bytes } = *self;
        let error = if configs > max {
            Error::TooManyChanges { at_least: configs, max }
        } else if bytes > COMMAND_CONTENT_BYTES_MAX {
            DocumentFault::TooLarge { field, bytes, bytes_max: COMMAND_CONTENT_BYTES_MAX }.into()
        } else {
            return Ok(true);
        };
        if is_batch { Ok(false) } else { Err(error) }
    }
}

/// Checks that the plan, which was made at revision `expected`, is still valid. The source config `from` must not have
/// changed since then. If the plan changes the target config, `to` is set, and more environments are checked:
/// the target, its bases, and those that inherit from it. Each must still have the same base and the same layer of this
/// config.
pub(crate) fn unchanged_since(
    view: &View,
    from: &ConfigId,
    to: Option<&ConfigId>,
    expected: Revision,
) -> Result<(), Error> {
    let near = to.map_or_default(|to| view.state.near(&to.environment_id()));
    let linked = near.iter().filter_map(|id| view.state.environment(id).map(Environment::linked));
    let layers = near.iter().map(|id| id.config(&from.key)).chain([from.clone()]);
    let changed = layers.filter_map(|id| view.state.layer_changed(&id));
    match linked.chain(changed).max() {
        Some(newest) if newest > expected => {
            Err(Error::PlanOutdated { config: to.unwrap_or(from).clone(), newest, expected })
        }
        _ => Ok(()),
    }
}
