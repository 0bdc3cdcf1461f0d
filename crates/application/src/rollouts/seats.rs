//! The places of one group in the cohort of a stage: which are taken, which are to be freed, and who could fill them.

use crate::cohorts::{KeyReader, ReaderGroup, RolloutMoment};
use crate::fleet::{Micros, SECOND, micros};
use crate::planted::RolloutFault;
use domain::PlanStage;
use std::time::Duration;

/// A member that has said goodbye keeps its place for this long, because its id may return.
pub(super) const SEAT_KEPT: Micros = 5 * SECOND;
/// Longer than the pauses of a crash loop. A sick member that stays away for this long makes room for another.
pub(super) const BACK_OFF_MAX: Micros = 360 * SECOND;
/// For this long, an instance that fell silent with its node is expected to be well, but for at most half
/// of the timeout: it may have been lost in the same outage.
const CUT_OFF_WAIT: Duration = Duration::from_mins(5);

#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub(super) struct GroupSeats<'a> {
    /// How many of the selected instances should be members.
    pub(super) share: usize,
    /// The members that stay, selected or not.
    pub(super) taken: usize,
    pub(super) missing: usize,
    pub(super) freed: Vec<&'a KeyReader>,
    /// The selected instances that could become members now.
    pub(super) eligible: Vec<&'a KeyReader>,
    /// Whether further ones will be, once they have caught up or are heard again.
    pub(super) expects_more: bool,
    /// Whether the only new processes are still starting. One of them may succeed a member that has ended.
    pub(super) expects_successor: bool,
    /// Whether a place is kept for a member that leaves.
    pub(super) has_leavers: bool,
    /// Whether the group appeared during the rollout, and gets one member until that has baked.
    pub(super) is_late: bool,
}

pub(super) fn is_cut_off(one: &KeyReader, moment: &RolloutMoment<'_>) -> bool {
    one.history.is_unheard && is_awaited(one, moment)
}

fn is_awaited(one: &KeyReader, moment: &RolloutMoment<'_>) -> bool {
    micros(one.history.seen.silent) < micros(CUT_OFF_WAIT).min(moment.timeout() / 2)
}

impl<'a> GroupSeats<'a> {
    pub(super) fn of(
        group: &'a ReaderGroup,
        moment: &RolloutMoment<'_>,
        stage: &'a PlanStage,
        has_baked: bool,
    ) -> Self {
        let mut seats = Self { share: group.share(stage), ..Self::default() };
        if moment.is_open() {
            seats.taken = seats.share;
            return seats;
        }
        let outsiders = group.selected(stage).filter(|one| !one.is_member() && !one.is_gone());
        let is_everyone = stage.percent == 100;
        let is_new = |one: &KeyReader| {
            moment.now - one.history.process().began < 90 * SECOND
                && one.history.process().began > moment.began
        };
        for one in outsiders {
            let is_healthy = one.sickness.is_none() && one.history.is_present();
            let is_busy = one.is_lagging || one.pace.is_unavailable;
            if group.is_only_sick || (is_healthy && !is_busy && one.report().is_ready()) {
                seats.eligible.push(one);
            }
            seats.expects_successor |= is_healthy && is_new(one) && !is_everyone;
            seats.expects_more |= (is_healthy && is_busy) || (is_everyone && is_cut_off(one, moment));
        }
        seats.expects_successor &= !seats.eligible.iter().any(|one| is_new(one));
        let newest = seats.eligible.iter().map(|one| one.history.seen.silent).min();
        let keeps_seat = |one: &KeyReader| {
            let seen = &one.history.seen;
            if one.rejection(moment).is_some() && group.testifies(one, moment) {
                true
            } else if seen.has_left {
                // An older client may have returned to a node that is cut off now, and would keep the candidate there.
                let unheard =
                    if one.report().vitals.sdk.is_none() { moment.now - one.history.node_heard } else { 0 };
                micros(seen.silent) - unheard < SEAT_KEPT.min(moment.timeout() / 4) && is_awaited(one, moment)
            } else if one.sickness.is_none() {
                !one.is_lost(moment)
            } else if group.is_only_sick {
                micros(seen.silent) < BACK_OFF_MAX || newest.is_none_or(|newest| newest >= seen.silent)
            } else {
                one.has_applied(moment) && !one.is_lost(moment)
            }
        };
        for one in group.readers.iter().filter(|one| one.is_member()) {
            if keeps_seat(one) {
                seats.taken += 1;
                seats.has_leavers |= one.history.seen.has_left || one.report().vitals.is_stopping;
            } else {
                seats.freed.push(one);
            }
        }
        let taken = group.selected(stage).filter(|one| one.is_member() && keeps_seat(one)).count();
        seats.is_late = !has_baked
            && !group.is_only_sick
            && (seats.share > 1 || is_everyone && taken + seats.eligible.len() > 1)
            && !RolloutFault::LateGroupUnbaked.is_planted();
        if seats.is_late {
            seats.share = 1;
        }
        seats.missing = seats.share.saturating_sub(taken);
        if is_everyone && !seats.is_late {
            seats.missing = seats.missing.max(seats.eligible.len());
        }
        seats
    }

    pub(super) fn is_full(&self) -> bool {
        self.missing == 0 || (self.eligible.is_empty() && !self.expects_more)
    }
}
