//! Protected environments: the project in which clients test them, and a model that judges its audit chain.
//!
//! `prod` is above `staging`, and `staging` above `base`. `solo` and `default` have no base. Every layer replaces the
//! document below it. The model shares no code with the product's gate.

mod case;
mod model;
mod record;

pub use case::ReviewCase;
pub use model::ReviewModel;

use serde::Deserialize;
use std::collections::BTreeSet;

pub const REVIEW_PROJECT: &str = "reviews";
/// The environments with their bases, each after its base. `default` comes with the project.
pub const REVIEW_TREE: [(&str, Option<&str>); 4] =
    [("base", None), ("staging", Some("base")), ("prod", Some("staging")), ("solo", None)];
/// The users who may approve and make emergency changes. Other users are editors.
pub const REVIEW_ADMINS: [&str; 3] = ["ann", "bob", "cat"];
/// The user who creates the API key of the project, and so counts as the author of its requests.
pub const REVIEW_KEY_CREATOR: &str = "ann";

/// One part of a change.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum ReviewEdit {
    /// Writes a layer with this digest; `None` deletes it.
    Layer { environment: String, key: String, digest: Option<String> },
    /// Sets a policy; `None` deletes it.
    Policy { environment: String, rules: Option<ReviewRules> },
}

/// A policy, as the audit chain records it.
#[derive(Clone, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd)]
pub struct ReviewRules {
    pub approvals: usize,
    #[serde(default)]
    pub freezes: Vec<FreezeSpan>,
}

/// A freeze, in milliseconds after 1970. The end is exclusive.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd)]
pub struct FreezeSpan {
    pub from: i64,
    pub until: i64,
}

/// How a client sends a change. Times are in milliseconds after 1970.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ReviewRoute {
    Plain,
    Propose { not_before: Option<i64>, not_after: Option<i64> },
    Emergency,
}

/// What a client asked for.
#[derive(Clone, Debug)]
pub struct ReviewIntent {
    pub edits: BTreeSet<ReviewEdit>,
    pub route: ReviewRoute,
    pub is_import: bool,
}

impl ReviewRules {
    /// Whether one freeze lasts from `first` to `last`, both inclusive.
    fn is_frozen(&self, first: i64, last: i64) -> bool {
        self.freezes.iter().any(|freeze| freeze.from <= first && last < freeze.until)
    }

    /// Whether `new` needs fewer approvals, or lifts a freeze that has not ended at the time `at`.
    fn is_loosened_by(&self, new: &Self, at: i64) -> bool {
        let is_lifted = |old: &FreezeSpan| at < old.until && !new.is_frozen(old.from.max(at), old.until - 1);
        new.approvals < self.approvals || self.freezes.iter().any(is_lifted)
    }
}

/// The environment, followed by its bases, the nearest first.
fn chain(environment: &str) -> impl Iterator<Item = &str> {
    std::iter::successors(Some(environment), |name| REVIEW_TREE.iter().find(|(own, _)| own == name)?.1)
}

fn inherits(upper: &str, lower: &str) -> bool {
    chain(upper).any(|name| name == lower)
}
