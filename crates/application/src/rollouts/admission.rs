//! Chooses the next wave of a cohort: its share of each group, at the pace of each service. Pure.

use super::bake::GroupVerdict;
use super::group::GroupWatch;
use super::seats::GroupSeats;
use super::signals::{add_earlier_rates, own_rates};
use crate::cohorts::{FleetSurvey, KeyReader, RolloutMoment, count};
use crate::fleet::{Micros, SECOND};
use crate::planted::RolloutFault;
use domain::{CohortSeat, CohortTag, CohortWave, GroupBaseline, Rollout, Sickness, State};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// Each wave is a command, so one that is small beside the pace waits this long for more room.
const SMALL_WAVE_PAUSE: Micros = 5 * SECOND;

/// What the choice of a wave depends on.
pub(super) struct WaveBasis<'a> {
    pub(super) state: &'a State,
    pub(super) moment: &'a RolloutMoment<'a>,
    pub(super) survey: &'a FleetSurvey,
    pub(super) watches: &'a BTreeMap<CohortTag, GroupWatch>,
    /// In the order of the groups.
    pub(super) verdicts: &'a [GroupVerdict],
    /// Whether instances may not have reported to this leader yet.
    pub(super) is_partial: bool,
    /// When the last wave was admitted.
    pub(super) last_wave: Micros,
}

impl WaveBasis<'_> {
    /// The next wave of the stage with this index; `None` if the stage has begun, and needs none now.
    pub(super) fn wave(&self, index: usize) -> Option<CohortWave> {
        let Self { moment, survey, .. } = *self;
        let stage = &moment.plan.stages[index];
        let begins = index == moment.rollout.stages.len();
        let mut wave = CohortWave {
            after: moment.rollout.stepped,
            stage: index,
            opens: index + 1 == moment.plan.stages.len() && !moment.is_open() && !self.is_partial,
            removed: self.unknown_members(),
            ..CohortWave::default()
        };
        if self.is_partial && !wave.removed.is_empty() {
            return None;
        }
        // The minimum bake would otherwise last until this leader's clock has caught up with that of the one before.
        let mut is_due = begins || moment.rollout.stages[index].at.0 > moment.time.0.saturating_add(1000);
        let mut pace = survey.pace.clone();
        let mut chosen: Vec<Vec<&KeyReader>> = Vec::new();
        for (group, verdict) in survey.groups.iter().zip(self.verdicts) {
            let watch = &self.watches[&group.tag];
            let mut baseline = watch.baseline.clone();
            let has_passed = *verdict == GroupVerdict::Passes;
            if begins {
                let is_untested =
                    index > 0 && group.selected(&moment.plan.stages[index - 1]).next().is_some();
                baseline.has_baked = has_passed || (baseline.has_baked && !is_untested);
                baseline.replacements = 0;
            } else if has_passed && !baseline.has_baked {
                baseline.has_baked = true;
                is_due = true;
            }
            let mut seats = GroupSeats::of(group, moment, stage, baseline.has_baked);
            let mut own = Vec::new();
            let has_doubts = matches!(verdict, GroupVerdict::Doubts(_));
            let awaits_successor = !begins && watch.bake.is_troubled && seats.expects_successor;
            if !has_doubts && !awaits_successor {
                let is_replacing = !begins
                    && (!seats.freed.is_empty() || watch.bake.end.is_some() || watch.bake.is_troubled);
                if seats.missing > 0 {
                    seats.eligible.sort_by_cached_key(|one| order(one, moment.rollout, is_replacing));
                }
                let services = pace.get_mut(&group.environment)?;
                for one in &seats.eligible {
                    let slots = &mut services[one.pace.service];
                    let is_paced = (one.sickness.is_none() || one.history.serves_old_configs())
                        && !RolloutFault::NoPace.is_planted();
                    if own.len() < seats.missing && (!is_paced || slots.free > 0) {
                        slots.free -= usize::from(is_paced);
                        own.push(*one);
                        is_due |= 2 * own.len() >= slots.limit
                            || (own.len() == seats.missing && watch.bake.end.is_none());
                    }
                }
                let is_suspicious = |one: &&&KeyReader| {
                    one.sickness.is_none()
                        && (watch.bake.is_troubled
                            || !one.history.seen.has_left && one.trial(moment).is_none())
                };
                baseline.replacements +=
                    count(seats.freed.iter().filter(is_suspicious).count().min(seats.missing));
                wave.removed.extend(seats.freed.iter().map(|one| one.history.tag));
            }
            wave.opens &=
                own.len() == seats.eligible.len() && !seats.expects_more && !seats.is_late && !has_doubts;
            wave.expected += count(seats.taken + seats.missing);
            wave.groups.insert(group.tag, baseline);
            chosen.push(own);
        }
        // With nobody there, a whole service could start on a change that nothing has tested.
        wave.opens &= wave.expected > 0;
        // One early death makes an instance sick, but it may serve again. It then waits for room like the others.
        wave.opens &= survey.groups.iter().all(|group| {
            let mut outside = group.readers.iter().filter(|one| !one.is_member() && !group.is_only_sick);
            !outside.any(|one| {
                one.history.has_recovered() && pace[&group.environment][one.pace.service].free == 0
            })
        });
        for (group, own) in survey.groups.iter().zip(&mut chosen) {
            own.extend(group.readers.iter().filter(|one| self.needs_seat(one, &wave)));
        }
        let has_news = chosen.iter().any(|own| !own.is_empty()) || !wave.removed.is_empty();
        if !(is_due || wave.opens || has_news && moment.now - self.last_wave >= SMALL_WAVE_PAUSE) {
            return None;
        }
        for (group, own) in survey.groups.iter().zip(chosen) {
            let baseline = wave.groups.get_mut(&group.tag)?;
            add_earlier_rates(&mut baseline.signals, group, self.state, moment);
            wave.admitted.extend(own.into_iter().map(|one| (one.history.tag, self.seat(one, baseline))));
        }
        wave.environments = survey.pace.keys().cloned().collect();
        Some(wave)
    }

    /// The members that the table has forgotten, or that no longer read a changed key.
    fn unknown_members(&self) -> BTreeSet<CohortTag> {
        let Some(cohort) = self.moment.cohort().filter(|_| !self.moment.is_open()) else {
            return BTreeSet::new();
        };
        if self.survey.readers().filter(|one| one.is_member()).count() == cohort.members.len() {
            return BTreeSet::new();
        }
        let known: BTreeSet<_> = self.survey.readers().map(|one| one.history.tag).collect();
        cohort.members.keys().filter(|tag| !known.contains(tag)).copied().collect()
    }

    /// In an open cohort, an instance without a seat counts as healthy. So the sick ones get theirs when it opens.
    fn needs_seat(&self, one: &KeyReader, wave: &CohortWave) -> bool {
        let tag = one.history.tag;
        // A member that was lost in this stage may be a victim of the change, so it must not return as sick.
        if wave.opens && one.former.is_none() {
            let may_return = one.sickness.is_some_and(|why| why != Sickness::Silent);
            return (!one.is_member() || wave.removed.contains(&tag) && may_return)
                && (!one.is_gone() || may_return);
        }
        let seat = || self.moment.cohort().and_then(|cohort| cohort.members.get(&tag));
        one.sickness == Some(Sickness::Stuck)
            && self.moment.is_open()
            && seat().is_none_or(|seat| seat.sickness.is_none())
    }

    fn seat(&self, one: &KeyReader, baseline: &GroupBaseline) -> CohortSeat {
        let signals = own_rates(one, &baseline.signals, self.state, self.moment);
        CohortSeat { at: self.moment.time, sickness: one.sickness, signals }
    }
}

/// Instances without another candidate go first, so that a failure has one cause. The newest process replaces a member,
/// because a deploy does not end it, and a liveness probe does.
fn order(one: &KeyReader, rollout: &Rollout, is_replacing: bool) -> impl Ord + use<> {
    let report = one.report();
    let process = one.history.process();
    let newness = if one.sickness.is_some() {
        process.heard
    } else if is_replacing {
        process.began
    } else {
        0
    };
    (
        one.sickness,
        !report.changes.is_empty(),
        Reverse(newness),
        Rollout::rank(rollout.revision, &report.identity.name),
    )
}
