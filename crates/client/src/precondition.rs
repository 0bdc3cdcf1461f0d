//! The state that a change expects.

/// The state that a config must have, so that a change does not overwrite the changes of others.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum CallPrecondition {
    /// It has this version.
    Version(u64),
    /// It exists.
    Exists,
    /// It does not exist.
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
