//! The way by which a change meets the policies. Use cases do not know it: the module `write` wraps their commands.

use super::RequestContext;
use domain::{Authority, ChangeDirection, ChangeRequestId, GuardUndo, Reason, RequestTerms, Revision};

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub enum ChangeRoute {
    /// A plain change, which a policy may refuse.
    #[default]
    Direct,
    /// The change becomes a change request.
    Propose(Box<RequestTerms>),
    Emergency(Reason),
    /// The change is the command of this request.
    Apply(ChangeRequestId),
    /// As `Apply`, after the last stage of its rollout, whose last step has this revision.
    Finish(ChangeRequestId, Revision, Box<domain::StageFindings>),
    /// The dry run of a request's command, for its reviewers.
    Review(ChangeRequestId),
    /// The check of a request's command after its merge with the present documents.
    Rebase(ChangeRequestId),
    /// The change undoes a request during its guard.
    Undo(Box<GuardUndo>),
}

impl ChangeRoute {
    pub(crate) fn authority(&self) -> Authority {
        match self {
            Self::Direct | Self::Emergency(_) => Authority::Own,
            Self::Propose(_) => Authority::Proposer,
            Self::Apply(_) | Self::Finish(..) | Self::Review(_) | Self::Rebase(_) | Self::Undo(_) => {
                Authority::Granted
            }
        }
    }

    /// The terms of a proposal that has a time.
    pub(crate) fn schedule(&self) -> Option<&RequestTerms> {
        match self {
            Self::Propose(terms) if terms.window.not_before.is_some() => Some(terms),
            _ => None,
        }
    }

    /// The terms of a proposal that is built on the documents of earlier requests.
    pub(crate) fn after_others(&self) -> Option<&RequestTerms> {
        match self {
            Self::Propose(terms) if terms.window.not_before.is_some() || terms.builds_on_queue() => {
                Some(terms)
            }
            _ => None,
        }
    }

    /// The direction of a proposal.
    pub(crate) fn direction(&self) -> ChangeDirection {
        if let Self::Propose(terms) = self { terms.direction } else { ChangeDirection::Forward }
    }

    pub fn is_proposal(&self) -> bool {
        matches!(self, Self::Propose(_))
    }
}

impl RequestContext {
    /// The context of an undo or a rollback. It may need no stages; if it becomes a rollout, fewer measures can stop it.
    pub(crate) fn on_way_back(&self) -> Self {
        let mut back = Self { direction: ChangeDirection::Back, ..self.clone() };
        if let ChangeRoute::Propose(terms) = &mut back.route {
            terms.direction = ChangeDirection::Back;
        }
        back
    }
}
