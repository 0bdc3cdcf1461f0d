//! The situations that the runs must reach, so that no check of rollouts passes for lack of material.

use std::cell::RefCell;
use std::collections::BTreeMap;

macro_rules! cases {
    ($($variant:ident = $name:literal,)+) => {
        #[derive(Clone, Copy, Eq, Ord, PartialEq, PartialOrd)]
        pub enum RolloutCase {
            $($variant,)+
        }

        const NAMES: &[(RolloutCase, &str)] = &[$((RolloutCase::$variant, $name),)+];
    };
}

cases! {
    Started = "started",
    Applied = "applied",
    StagePassed = "stage-passed",
    LaterWave = "later-wave",
    ManualStagePassed = "manual-stage-passed",
    Paused = "paused",
    AbortedByHand = "aborted-by-hand",
    AbortedByEmergency = "aborted-by-emergency",
    StoppedRejected = "stopped-rejected",
    StoppedRejectedLater = "stopped-rejected-later",
    StoppedCrashing = "stopped-crashing",
    StoppedErring = "stopped-erring",
    StoppedHanging = "stopped-hanging",
    StoppedMute = "stopped-mute",
    SawCandidate = "saw-candidate",
    SawDeletion = "saw-candidate-deletion",
    SawStableOutside = "saw-stable-outside-cohort",
    SawStableAsPlain = "saw-stable-as-plain-reader",
    SawOldRevision = "saw-lagging-node",
    ResumedWithCandidate = "resumed-with-candidate",
    BackOnStable = "back-on-stable",
    Goodbye = "goodbye",
    ContractRegistered = "contract-registered",
    SuspendedByWaiver = "suspended-by-waiver",
    SuspendedByEmergency = "suspended-by-emergency",
    ContractResumed = "contract-resumed",
    RaceWonByContract = "race-won-by-contract",
    RaceWonByWrite = "race-won-by-write",
    RefusedStart = "refused-start",
    RefusedLockedWrite = "refused-locked-write",
    RefusedLockedSchema = "refused-locked-schema",
    RefusedContract = "refused-contract",
}

/// How often each case occurred.
#[derive(Default)]
pub struct CaseCounts(RefCell<BTreeMap<RolloutCase, u64>>);

impl CaseCounts {
    pub fn count(&self, case: RolloutCase) {
        *self.0.borrow_mut().entry(case).or_default() += 1;
    }

    pub fn has(&self, case: RolloutCase) -> bool {
        self.0.borrow().contains_key(&case)
    }

    /// The counts by name, with those that are 0.
    pub fn named(&self) -> BTreeMap<&'static str, u64> {
        let counts = self.0.borrow();
        NAMES.iter().map(|(case, name)| (*name, counts.get(case).copied().unwrap_or(0))).collect()
    }
}
