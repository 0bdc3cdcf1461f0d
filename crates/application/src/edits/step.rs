//! One operation on a layer, before it is checked.

use domain::{BindingChange, ChangeKind, ConfigId, Content, LayerMode, Precondition};

/// An operation of a transaction. Every operation is evaluated against the state before the transaction.
#[derive(Clone, Debug)]
pub enum Step {
    /// Changes nothing; the transaction is refused if the precondition is not met.
    Check { id: ConfigId, expected: Precondition },
    /// Writes a whole document.
    Put {
        id: ConfigId,
        /// The document; empty to hide the config of the base.
        content: Content,
        /// How the document combines with the base's document. `None` selects the same default as in a single write.
        mode: Option<LayerMode>,
        /// The change to the config's schema binding.
        binding: BindingChange,
        expected: Precondition,
        /// The kind of change, for the history.
        kind: ChangeKind,
    },
    /// Deletes a config; its history stays.
    Delete { id: ConfigId, expected: Precondition },
}

impl Step {
    /// The config that the operation concerns.
    pub fn id(&self) -> &ConfigId {
        match self {
            Self::Check { id, .. } | Self::Put { id, .. } | Self::Delete { id, .. } => id,
        }
    }
}
