//! Judges the shutdowns in the cohort of one service group. Their pattern tells the three causes apart: a scale-in starts
//! no successors, a deploy replaces each process once, and a failing liveness probe also replaces the successors.
//!
//! | What happens to a cohort of the processes A and B | Shutdowns | Replaced | Repeated |
//! |---|---|---|---|
//! | a scale-in stops A | 1 | 0 | 0 |
//! | a deploy replaces A with C, and B with D | 2 | 2 | 0 |
//! | a probe does the same, and then replaces C with E, and D with F | 4 | 4 | 2 |

use super::cohort_ends::CohortEnd;
use super::usual_rate::PoissonMean;
use crate::survey::ServiceGroup;
use crate::thresholds::restarts::{
    LOOP_BAKES, LOOP_GENERATIONS, LOOP_REPETITIONS_MIN, LOOP_SHUTDOWNS_MIN, PROBE_DELAY, SUCCESSOR_OVERLAP,
};
use std::time::Duration;

#[derive(Debug, Default)]
pub(crate) struct UnusualShutdowns<'a> {
    /// All shutdowns if their number is unusual, and otherwise none.
    pub(crate) ends: Vec<CohortEnd<'a>>,
    /// How many of them were followed by a new process.
    pub(crate) replaced: usize,
    /// How many of those stopped a process that was a successor itself.
    pub(crate) repeated: usize,
    pub(crate) are_unexplained: bool,
    pub(crate) is_restart_loop: bool,
}

impl<'a> UnusualShutdowns<'a> {
    /// Rule `restart_loop`: at least three shutdowns, two of which stopped young successors that were replaced again.
    /// Their number must be unexplained, or have gone on for five generations.
    pub(super) fn find(
        group: &ServiceGroup,
        shutdowns: Vec<CohortEnd<'a>>,
        expected: PoissonMean,
        bake: Duration,
    ) -> Self {
        let total = shutdowns.len();
        let first_shutdown = shutdowns.iter().map(|shutdown| shutdown.at).min();
        let Some(first_shutdown) = first_shutdown.filter(|_| expected.is_unusual(total)) else {
            return Self::default();
        };

        // A successor may have another id, so successors are counted, not matched.
        let processes = group.representatives().flat_map(|instance| &instance.history.processes);
        let successors = processes.filter(|process| process.began >= first_shutdown - SUCCESSOR_OVERLAP);
        let replaced = successors.count().min(total);

        let stopped_successors = shutdowns.iter().filter(|shutdown| {
            shutdown.process_began >= first_shutdown
                && shutdown.at.since(shutdown.run.began) < LOOP_BAKES * bake + PROBE_DELAY
        });
        // Each shutdown without a successor may be a scale-in that has hit one of these.
        let unreplaced = total - replaced;
        let repeated = stopped_successors.count().saturating_sub(unreplaced);

        let has_pattern = total >= LOOP_SHUTDOWNS_MIN && repeated >= LOOP_REPETITIONS_MIN;
        let is_lasting = repeated >= LOOP_GENERATIONS * group.size().max(1);
        let are_unexplained = expected.unexplained(total) > 0;
        let is_restart_loop = has_pattern && (is_lasting || are_unexplained);
        Self { ends: shutdowns, replaced, repeated, are_unexplained, is_restart_loop }
    }
}
