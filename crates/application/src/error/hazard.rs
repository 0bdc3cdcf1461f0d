//! The refusals of changes that would lose something, leak something, or not do what they say. The author can allow each
//! hazard by its name.

use domain::ConfigId;

/// Why a change is refused unless its author allows it.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Hazard {
    /// A credential would reach a protected environment without being a secret.
    Plaintext,
    /// A key that a program uses would disappear or change without stages, although the change does not name it.
    InUse,
    /// Overrides would lose the document that they are merged with.
    Fragment,
    /// The percentages of a flag would select other users under its new key.
    NewBuckets,
    /// A rule of a flag or a segment cannot have its plain effect.
    IdleRule,
    /// A user of a segment looks like several users, a file or a pattern.
    OddUser,
    /// A keyword of a schema is a near miss of a known one.
    UnknownKeyword,
    /// A policy would demand less of a config under its new key or with its new schema.
    LessProtection,
}

impl Hazard {
    pub const ALL: &[Self] = &[
        Self::Plaintext,
        Self::InUse,
        Self::Fragment,
        Self::NewBuckets,
        Self::IdleRule,
        Self::OddUser,
        Self::UnknownKeyword,
        Self::LessProtection,
    ];

    /// The stable name that clients see and send.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Plaintext => "plaintext",
            Self::InUse => "in_use",
            Self::Fragment => "fragment",
            Self::NewBuckets => "new_buckets",
            Self::IdleRule => "idle_rule",
            Self::OddUser => "odd_user",
            Self::UnknownKeyword => "unknown_keyword",
            Self::LessProtection => "less_protection",
        }
    }
}

/// A hazard that a change has, and that its author has not allowed.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
#[error("{cause}; if that is intended, repeat the request with allow={}", .hazard.as_str())]
pub struct UnsafeChange {
    pub hazard: Hazard,
    /// The first config that has the hazard, if the caller may read it.
    pub config: Option<ConfigId>,
    /// What would happen. It quotes only what the caller may read.
    pub cause: String,
    /// Whether the parameter `seal` removes the hazard.
    pub is_sealable: bool,
}
