//! Counts the failed instances of the cohort against the plan's `abort_after_failures`.

use super::restarts::{CohortEnd, UnusualCrashes};
use crate::observations::EndKind;
use crate::rule_set::RuleSet;
use crate::survey::{ClassifiedInstance, CohortRole, ServiceGroup, names_of};
use crate::verdict::{AbortReason, FailedInstances, Obstacle};
use std::collections::BTreeSet;

/// The failed instances of one service group, or of several.
#[derive(Debug, Default)]
pub(super) struct GroupFailures<'a> {
    /// It can be lower than the lists suggest: the usual restart rate explains a number of crashes, not certain ones.
    pub(super) count: usize,
    /// All crashes, if any of them is unexplained.
    pub(super) crashes: Vec<CohortEnd<'a>>,
    rejected: Vec<&'a ClassifiedInstance>,
    duplicate: Vec<&'a ClassifiedInstance>,
    crashed: Vec<&'a ClassifiedInstance>,
    lost: Vec<&'a ClassifiedInstance>,
}

impl<'a> GroupFailures<'a> {
    /// Rule `failed_instances`: an instance of the cohort has failed if it rejects the change, fails its health check,
    /// shares its id, or has an unexplained crash. Each instance counts once.
    pub(super) fn of(group: &'a ServiceGroup, crashes: &UnusualCrashes<'a>, rules: RuleSet) -> Self {
        let mut failures = Self {
            rejected: group.with_role(CohortRole::Rejecting),
            duplicate: group.with_role(CohortRole::Duplicate),
            ..Self::default()
        };
        if !rules.counts_rejections() {
            failures.rejected.clear();
        }

        let mut listed: BTreeSet<_> =
            failures.rejected.iter().chain(&failures.duplicate).map(|instance| instance.tag()).collect();
        failures.count = listed.len();
        if crashes.unexplained == 0 {
            return failures;
        }

        failures.crashes.clone_from(&crashes.ends);
        for crash in crashes.ends.iter().filter(|crash| listed.insert(crash.instance.tag())) {
            if crash.kind == EndKind::CrashAndRestart {
                failures.crashed.push(crash.instance);
            } else {
                failures.lost.push(crash.instance);
            }
        }
        failures.count += crashes.unexplained.min(failures.crashed.len() + failures.lost.len());
        failures
    }

    pub(super) fn plus(mut self, other: &Self) -> Self {
        self.count += other.count;
        self.rejected.extend(&other.rejected);
        self.duplicate.extend(&other.duplicate);
        self.crashed.extend(&other.crashed);
        self.lost.extend(&other.lost);
        self
    }

    pub(super) fn without_crashes(self) -> Self {
        let listed: BTreeSet<_> =
            self.rejected.iter().chain(&self.duplicate).map(|instance| instance.tag()).collect();
        Self { count: listed.len(), rejected: self.rejected, duplicate: self.duplicate, ..Self::default() }
    }

    /// The instances that the rollout has `tolerated` count towards the limit too.
    pub(super) fn abort_at(&self, limit: u32, tolerated: usize) -> Option<AbortReason> {
        (self.count + tolerated >= limit as usize).then(|| {
            AbortReason::FailedInstances(Box::new(FailedInstances {
                rejected: names_of(&self.rejected),
                crashed: names_of(&self.crashed),
                lost: names_of(&self.lost),
                duplicate: names_of(&self.duplicate),
                tolerated,
            }))
        })
    }

    /// Rule `most_must_run`: even if the plan tolerates the rejections, a service group passes only if more instances
    /// test the change than reject it.
    pub(super) fn most_must_run(&self, testers: usize) -> Option<Obstacle> {
        let failed = self.rejected.len();
        (failed > 0 && failed >= testers)
            .then_some(Obstacle::MostFailed { failed, cohort_size: failed + testers })
    }
}
