//! What the author of a change may not have meant. A warning never refuses a change. Whatever would be a wrong
//! result, a loss or a leak is no warning, but a [`Hazard`](crate::Hazard).

use domain::{ConfigId, ConfigKey, EnvironmentName, Timestamp};
use std::collections::BTreeSet;

/// Maximum number of warnings about one change.
const LISTED_MAX: usize = 100;

/// A warning about a change. It quotes only what its reader may read.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct ChangeWarning {
    pub code: WarningCode,
    pub environment: Option<EnvironmentName>,
    pub key: Option<ConfigKey>,
    /// One line of printable ASCII that is understood without the other fields.
    pub message: String,
    /// The facts of a warning about scheduled requests.
    pub stopped: Option<StoppedRequests>,
}

/// The scheduled change requests that a change stops.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum StoppedRequests {
    /// `not_before` is absent if the reader may not read the request.
    One { number: u64, not_before: Option<Timestamp>, unless_aborted: bool },
    /// The number of all of them, after the warnings about the first ones.
    Total(u64),
}

/// The kinds of warnings, the most important first.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum WarningCode {
    RolloutAborted,
    Overtaken,
    Kept,
    KillEnded,
    ChangeMissed,
    PartialRollback,
    HarmRepeated,
    Frozen,
    AccessChanged,
    KeyInUse,
    Untested,
    UnmatchedException,
    SchemaMissing,
    UnboundFlag,
    UnusablePermission,
    /// Warnings were left out, or documents were not examined.
    Incomplete,
}

impl ChangeWarning {
    /// Escapes every character of the message that is not printable ASCII.
    pub fn new(code: WarningCode, message: impl Into<String>) -> Self {
        let mut escaped = String::new();
        for character in message.into().chars() {
            match character {
                ' '..='~' => escaped.push(character),
                _ => escaped.extend(character.escape_default()),
            }
        }
        Self { code, environment: None, key: None, message: escaped, stopped: None }
    }

    /// Names the config that the warning is about.
    #[must_use]
    pub fn about(self, id: &ConfigId) -> Self {
        Self { key: Some(id.key.clone()), ..self.in_environment(&id.environment) }
    }

    /// Names the environment that the warning is about.
    #[must_use]
    pub fn in_environment(self, name: &EnvironmentName) -> Self {
        Self { environment: Some(name.clone()), ..self }
    }
}

/// Adds warnings to a list, and keeps the most important ones, each once. A last warning says if there were more.
pub(crate) fn add_warnings(list: &mut Vec<ChangeWarning>, more: impl IntoIterator<Item = ChangeWarning>) {
    list.extend(more);
    let mut seen = BTreeSet::new();
    list.retain(|warning| seen.insert(warning.message.clone()));
    list.sort_by_key(|warning| warning.code);

    if list.len() > LISTED_MAX {
        list.truncate(LISTED_MAX);
        list.push(ChangeWarning::new(
            WarningCode::Incomplete,
            format!("only the first {LISTED_MAX} warnings are listed"),
        ));
    }
}

impl WarningCode {
    /// The stable name that clients see.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::RolloutAborted => "rollout_aborted",
            Self::Overtaken => "overtaken",
            Self::Kept => "kept",
            Self::KillEnded => "kill_ended",
            Self::ChangeMissed => "change_missed",
            Self::PartialRollback => "partial_rollback",
            Self::HarmRepeated => "harm_repeated",
            Self::Frozen => "frozen",
            Self::AccessChanged => "access_changed",
            Self::KeyInUse => "key_in_use",
            Self::Untested => "untested",
            Self::UnmatchedException => "unmatched_exception",
            Self::SchemaMissing => "schema_missing",
            Self::UnboundFlag => "unbound_flag",
            Self::UnusablePermission => "unusable_permission",
            Self::Incomplete => "incomplete",
        }
    }
}
