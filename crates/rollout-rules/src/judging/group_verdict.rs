//! What a rule finds in one service group, and how the findings of several rules combine.

use crate::time::SteadyTime;
use crate::verdict::{AbortReason, Obstacle};
use domain::SwitchStep;

/// The gravest first.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) enum GroupVerdict {
    Failed(AbortReason),
    /// Something may be wrong, so the stage waits, and admits no further instance of this service group.
    Suspicious(Obstacle),
    /// Its part of the cohort needs more instances, as soon as the pace allows.
    Admitting,
    Waiting(Obstacle),
    Baking,
    /// None of its instances tests the change in this stage. It neither passes nor holds the stage.
    Untested,
    /// From a single rule, this means only that the rule has no objection.
    Passed,
}

/// What one rule has found, or several together.
#[derive(Debug)]
pub(crate) struct RuleFinding {
    pub(super) verdict: GroupVerdict,
    /// The most instances that the next wave of this stage may admit.
    pub(super) admissions_max: usize,
    /// The earliest time at which what the rule has seen can become an abort.
    pub(super) earliest_abort: Option<SteadyTime>,
    pub(super) switch: Option<SwitchStep>,
}

impl GroupVerdict {
    pub(crate) fn is_suspicious(&self) -> bool {
        matches!(self, Self::Suspicious(_))
    }

    fn gravity(&self) -> u8 {
        match self {
            Self::Failed(_) => 6,
            Self::Suspicious(_) => 5,
            Self::Admitting => 4,
            Self::Waiting(_) => 3,
            Self::Baking => 2,
            Self::Untested => 1,
            Self::Passed => 0,
        }
    }
}

impl RuleFinding {
    pub(super) const NOTHING: Self = Self::of(GroupVerdict::Passed);

    pub(super) const fn of(verdict: GroupVerdict) -> Self {
        Self { verdict, admissions_max: usize::MAX, earliest_abort: None, switch: None }
    }

    /// The finding of a rule that holds the stage on a suspicion, and aborts the rollout once that is certain.
    pub(super) fn of_harm(
        failure: Option<AbortReason>,
        suspicion: Option<Obstacle>,
        earliest_abort: Option<SteadyTime>,
    ) -> Self {
        let verdict = failure.map(GroupVerdict::Failed).or(suspicion.map(GroupVerdict::Suspicious));
        Self { earliest_abort, ..Self::of(verdict.unwrap_or(GroupVerdict::Passed)) }
    }

    /// The graver verdict counts, and of two equally grave ones the earlier.
    pub(super) fn followed_by(self, later: Self) -> Self {
        Self {
            verdict: if later.verdict.gravity() > self.verdict.gravity() {
                later.verdict
            } else {
                self.verdict
            },
            admissions_max: self.admissions_max.min(later.admissions_max),
            earliest_abort: self.earliest_abort.into_iter().chain(later.earliest_abort).min(),
            switch: self.switch.or(later.switch),
        }
    }
}
