//! The state that a change expects.

/// The state that a config must have, so that a change does not overwrite the changes of others.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum CallPrecondition {
    /// The config has this version.
    Version(u64),
    /// In an environment with a base: no layer of the config has changed. [`Self::Version`] checks only the own layer.
    Layers {
        /// The `version` of the config.
        version: u64,
        /// The `revision` of the config.
        revision: u64,
    },
    /// The config exists.
    Exists,
    /// The config does not exist.
    Absent,
    /// Any state: creates the config or overwrites it.
    Any,
}

impl CallPrecondition {
    /// The precondition of a change that needs an existing config: [`Self::Any`] becomes [`Self::Exists`].
    pub(crate) fn of_existing(self) -> Self {
        if self == Self::Any { Self::Exists } else { self }
    }
}
