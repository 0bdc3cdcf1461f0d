//! When the bake of a group begins, and when it begins again.

use super::churn::{GroupChurn, MemberEnd};
use super::seats::{GroupSeats, SEAT_KEPT};
use super::words::Obstacle;
use crate::cohorts::{KeyReader, RolloutMoment};
use crate::fleet::{Micros, SECOND};
use domain::CohortTag;
use std::collections::BTreeSet;

/// For this long after the bake, the goodbye of a process that has baked may still come from a hang within it.
const AFTERMATH: Micros = 30 * SECOND;

#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) enum GroupVerdict {
    /// With the reason.
    Abort(String),
    /// Something may be wrong, so the group gets no further members.
    Doubts(Obstacle),
    Waits(Obstacle),
    /// It needs more members, as soon as the pace allows.
    Fills,
    Bakes,
    Passes,
    /// It neither passes nor holds the stage.
    Abstains,
}

/// The bake of a group in the present stage.
#[derive(Debug, Default)]
pub(super) struct GroupBake {
    /// It begins no earlier.
    from: Micros,
    /// Of the members that the group had when it was first full, those that have not applied the change yet.
    awaited: Option<BTreeSet<CohortTag>>,
    pub(super) end: Option<Micros>,
    /// The processes whose unusual ends were acted on, by instance and start.
    noticed: BTreeSet<(CohortTag, Micros)>,
    /// When the bake first began again since the group last could pass, and how often it has.
    pub(super) repeats: Option<(Micros, u32)>,
    /// Whether members have ended more often than is usual.
    pub(super) is_troubled: bool,
}

impl GroupBake {
    pub(super) fn new(from: Micros) -> Self {
        Self { from, ..Self::default() }
    }

    /// Begins again after an unusual end, so that a successor must bake. Returns false if that has gone on for too long.
    pub(super) fn notice(
        &mut self,
        churn: &GroupChurn<'_>,
        is_everyone: bool,
        need: Micros,
        moment: &RolloutMoment<'_>,
    ) -> bool {
        let is_early = |end: &&MemberEnd<'_>| {
            self.end.is_none_or(|baked| end.at < baked + AFTERMATH) || end.used.run < Some(need)
        };
        // Without stable instances to compare with, a deploy must cost at most one more bake.
        let counts = !is_everyone || churn.repeated > 0 || (churn.replaced > 0 && self.repeats.is_none());
        let first = churn.goodbyes.iter().map(|end| end.at).min();
        let is_telling =
            |end: &&MemberEnd<'_>| !is_everyone || self.repeats.is_none() || Some(end.began) >= first;
        let goodbyes = churn.goodbyes.iter().filter(|_| counts).filter(is_early).filter(is_telling);
        let ends: Vec<_> =
            goodbyes.chain(&churn.deaths).map(|end| (end.reader.history.tag, end.began)).collect();
        let known = self.noticed.len();
        self.noticed.extend(ends);
        self.is_troubled = !(churn.goodbyes.is_empty() && churn.deaths.is_empty());
        if self.noticed.len() == known {
            return true;
        }
        self.from = moment.now;
        self.awaited = None;
        self.end = None;
        let (since, count) = self.repeats.get_or_insert((moment.now, 0));
        *count += 1;
        *count < 4 || moment.now - *since < moment.timeout() || moment.rollout.is_paused
    }

    /// The end of the bake, which begins once the group is full and its members run the change.
    pub(super) fn begin(
        &mut self,
        members: &[&KeyReader],
        seats: &GroupSeats<'_>,
        length: Micros,
        moment: &RolloutMoment<'_>,
    ) -> Result<Micros, GroupVerdict> {
        if let Some(end) = self.end {
            return Ok(end);
        }
        let awaits_successor =
            self.repeats.is_some() && seats.has_leavers && moment.now - self.from < 8 * SEAT_KEPT;
        if self.awaited.is_none() && seats.is_full() && !awaits_successor {
            self.awaited = Some(members.iter().map(|one| one.history.tag).collect());
        }
        let mut pending = Vec::new();
        for one in members {
            if !one.has_applied(moment) {
                pending.extend(
                    self.awaited.as_ref().is_none_or(|all| all.contains(&one.history.tag)).then_some(*one),
                );
            } else if self.awaited.as_mut().is_some_and(|all| all.remove(&one.history.tag)) {
                self.from =
                    self.from.max(one.trial(moment).and_then(|trial| trial.applied).unwrap_or(moment.now));
            }
        }
        if !pending.is_empty() {
            return Err(GroupVerdict::Waits(Obstacle::of_members(
                &pending,
                "to report the change as applied",
            )));
        }
        if self.awaited.is_none() || !members.iter().any(|one| one.has_applied(moment)) {
            self.awaited = None;
            return Err(vacancy(seats));
        }
        Ok(*self.end.insert(self.from + length))
    }
}

pub(super) fn vacancy(seats: &GroupSeats<'_>) -> GroupVerdict {
    if seats.missing > 0 && !seats.eligible.is_empty() {
        return GroupVerdict::Fills;
    }
    if seats.expects_more {
        let what = "instances that are busy with another change, or whose node the leader does not hear";
        return GroupVerdict::Waits(Obstacle::of_vacancy(
            what,
            "if this lasts, see `guardian instance list`",
        ));
    }
    let advice = "if this lasts, see `guardian instance list`";
    GroupVerdict::Waits(Obstacle::of_vacancy(
        "an instance that is healthy and ready to take the change",
        advice,
    ))
}
