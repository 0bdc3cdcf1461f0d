//! The command that proposes a change, with its terms.

use super::{ChangeWindow, RequestTerms};
use crate::upgrade::era::RequestEra;
use crate::{Command, Message};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// A new change request.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Submission {
    pub command: Box<Command>,
    pub message: Message,
    pub window: ChangeWindow,
    /// An earlier request of the same author.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaces: Option<u64>,
    /// `None` for the plan that the policies demand, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plan: Option<Box<crate::RolloutPlan>>,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub waive: BTreeSet<crate::ConsumerName>,
    /// With `direction` and `rules_version`, it says which rules judge the request.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_cohort_rules: bool,
    /// The ended request whose content it repeats.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retries: Option<u64>,
    /// `None` in a request of an older release.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub direction: Option<crate::ChangeDirection>,
    /// For a kill or a rollback that gets no plan.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exemption: Option<crate::StageExemption>,
    /// The format version whose rules judge the request; 0 in a request of an older release.
    #[serde(default, skip_serializing_if = "super::is_zero")]
    pub rules_version: u32,
    /// `None` until format version 7 is active.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub edit: Option<Box<crate::EditTerms>>,
}

impl Submission {
    /// A request under the rules of this release.
    pub fn new(
        command: Command,
        message: Message,
        terms: RequestTerms,
        exemption: Option<crate::StageExemption>,
    ) -> Self {
        let RequestTerms { window, replaces, plan, waive, retries, direction, edit, .. } = terms;
        Self {
            command: Box::new(command),
            message,
            window,
            replaces,
            plan: plan.map(Box::new),
            waive,
            has_cohort_rules: true,
            retries,
            direction: Some(direction),
            exemption,
            rules_version: RequestEra::CURRENT.version(),
            edit: edit.map(Box::new),
        }
    }
}
