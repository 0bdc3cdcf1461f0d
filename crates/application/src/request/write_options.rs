//! What the author of a write says about it beside its documents and its route.

use super::{ChangeRoute, RequestContext};
use crate::error::Hazard;
use domain::{Actor, ChangeDirection, FileMarkChange, RequestStart, RequestTerms};
use std::sync::Arc;

static NO_OPTIONS: WriteOptions = WriteOptions {
    turn: None,
    duration_ms: None,
    named: Vec::new(),
    files: Vec::new(),
    is_undo: false,
    passed_turn: None,
    allowed: Vec::new(),
    seals_suspects: false,
    prunes: false,
};

#[derive(Clone, Debug, Default)]
pub struct WriteOptions {
    /// For a direct write that becomes a request if it must.
    pub turn: Option<WriteTurn>,
    /// For a write that has become a request: the rollouts that it may wait for.
    pub passed_turn: Option<QueueManner>,
    /// For a temporary change: how long it lasts once it is applied.
    pub duration_ms: Option<u64>,
    /// The values that the write of one config sets, beside those that differ.
    pub named: Vec<NamedValue>,
    /// For the change of a folder: the marks that its configs get.
    pub files: Vec<FileMarkChange>,
    /// Whether it takes back only the values of one request. The use case sets it.
    pub is_undo: bool,
    /// The hazards that do not refuse the change.
    pub allowed: Vec<Hazard>,
    /// Whether it stores the values that look like credentials as secrets.
    pub seals_suspects: bool,
    /// Whether it deletes configs because its source lacks them, and not because the author has named them.
    pub prunes: bool,
}

/// A value that a write sets, even if the document has it already.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct NamedValue {
    pub pointer: String,
    /// Whether the new value may have been made from the old one, as a list with one more item is.
    pub may_be_derived: bool,
}

/// How a write goes on if a policy, a rollout or the queue is in its way.
#[derive(Clone, Debug)]
pub struct WriteTurn {
    /// The terms of the request that it then becomes.
    pub terms: RequestTerms,
    pub manner: QueueManner,
}

/// The rollouts that a write waits for. Any other refuses it.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum QueueManner {
    Always,
    /// Those of automatic policies, which end by themselves.
    IfAutomatic,
    Never,
}

impl RequestContext {
    pub fn write_options(&self) -> &WriteOptions {
        self.options.as_deref().unwrap_or(&NO_OPTIONS)
    }

    /// Whether a change with this hazard is refused. A change is judged once, when its author sends it. The way back
    /// to documents that were stored before is never barred.
    pub fn refuses(&self, hazard: Hazard) -> bool {
        let is_new = match &self.route {
            ChangeRoute::Direct | ChangeRoute::Emergency(_) => true,
            ChangeRoute::Propose(terms) => terms.retries.is_none(),
            ChangeRoute::Apply(_)
            | ChangeRoute::Finish(..)
            | ChangeRoute::Review(_)
            | ChangeRoute::Rebase(_)
            | ChangeRoute::Undo(_) => false,
        };
        is_new
            && self.actor != Actor::System
            && self.direction == ChangeDirection::Forward
            && !self.write_options().allowed.contains(&hazard)
    }

    /// How the request starts that the caller has asked for. No policy refuses it for being a request.
    pub fn asked_start(&self) -> RequestStart {
        match self.write_options().turn.as_ref().map(|turn| turn.terms.start) {
            Some(RequestStart::Automatic) => RequestStart::IfReady,
            start => start.unwrap_or_default(),
        }
    }

    #[must_use]
    pub fn with_write_options(&self, change: impl FnOnce(&mut WriteOptions)) -> Self {
        let mut options = self.write_options().clone();
        change(&mut options);
        Self { options: Some(Arc::new(options)), ..self.clone() }
    }
}
