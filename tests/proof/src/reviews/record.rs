//! The parts of an audit entry that the model of protected environments reads.

use super::{REVIEW_PROJECT, ReviewEdit, ReviewRules};
use serde::Deserialize;

#[derive(Deserialize)]
pub(super) struct ChainRecord {
    pub(super) actor: String,
    pub(super) at: i64,
    pub(super) changes: Vec<RecordedChange>,
    pub(super) revision: u64,
}

#[derive(Deserialize)]
pub(super) struct RecordedChange {
    pub(super) action: String,
    resource: String,
    digest: Option<String>,
    policy: Option<ReviewRules>,
    #[serde(default)]
    pub(super) message: String,
    #[serde(default)]
    pub(super) reason: String,
}

impl RecordedChange {
    pub(super) fn is_in_project(&self) -> bool {
        self.resource.split('/').next() == Some(REVIEW_PROJECT)
    }

    /// The number of the change request; 0 for other resources.
    pub(super) fn number(&self) -> u64 {
        self.resource.split_once("/changes/").and_then(|(_, number)| number.parse().ok()).unwrap_or(0)
    }

    /// `None` unless it changes a layer or a policy.
    pub(super) fn edit(&self) -> Option<ReviewEdit> {
        let mut names = self.resource.splitn(3, '/').skip(1).map(str::to_owned);
        let environment = names.next()?;
        match self.action.as_str() {
            "config.put" | "config.delete" => {
                Some(ReviewEdit::Layer { environment, key: names.next()?, digest: self.digest.clone() })
            }
            "policy.set" | "policy.delete" => {
                Some(ReviewEdit::Policy { environment, rules: self.policy.clone() })
            }
            _ => None,
        }
    }
}
