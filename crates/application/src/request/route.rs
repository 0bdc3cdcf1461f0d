//! The way by which a change meets the policies. Use cases do not know it: [`Core::commit`](crate::Core) wraps their
//! commands.

use domain::{Authority, ChangeWindow, NumberedId, Reason};

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub enum ChangeRoute {
    /// A plain change, which a policy may refuse.
    #[default]
    Direct,
    /// The change becomes a change request, and the use case ends with [`Error::Proposed`](crate::Error::Proposed).
    Propose {
        window: ChangeWindow,
        replaces: Option<u64>,
    },
    Emergency(Reason),
    /// The change is the command of this request.
    Apply(NumberedId),
    /// The dry run of a request's command, for its reviewers.
    Review,
}

impl ChangeRoute {
    pub(crate) fn authority(&self) -> Authority {
        match self {
            Self::Direct | Self::Emergency(_) => Authority::Own,
            Self::Propose { .. } => Authority::Proposer,
            Self::Apply(_) | Self::Review => Authority::Granted,
        }
    }

    pub fn is_proposal(&self) -> bool {
        matches!(self, Self::Propose { .. })
    }
}
