//! The instances of a rollout: who reads a changed key, how each one stands, and which cohort comes next. Pure.

use crate::fleet::{CandidateVerdict, KnownInstance, LOST_AFTER};
use domain::{CohortCounts, CohortMember, CohortStanding, EnvironmentName, Revision, Rollout, RolloutPlan};
use std::time::Duration;

/// An instance that is silent for this long has missed a report. It holds a stage, and no new cohort counts on it.
pub(crate) const OVERDUE: Duration = Duration::from_secs(25);
/// A goodbye may reach the leader this long after a cohort was placed with that instance.
const GOODBYE_DELAY: Duration = Duration::from_secs(2);

/// An instance that reads a changed key.
#[derive(Clone, Debug)]
pub(crate) struct KeyReader {
    pub(crate) environment: EnvironmentName,
    pub(crate) seen: KnownInstance,
}

impl KeyReader {
    pub(crate) fn is_live(&self) -> bool {
        !self.seen.has_left && self.seen.silent < OVERDUE
    }
}

/// How the instances of a rollout stand.
#[derive(Clone, Debug, Default)]
pub(crate) struct CohortStatus {
    pub(crate) counts: CohortCounts,
    /// Failed ones first, then by name.
    pub(crate) members: Vec<CohortMember>,
    /// The members of the cohort that said goodbye during the present stage.
    pub(crate) gone: u32,
    /// Whether instances outside the cohort are silent at half its rate or more, so that the change is not the cause.
    pub(crate) is_outage: bool,
}

/// The threshold and the size of the cohort of each stage, for the live instances. Each covers the stage's share of
/// those that it selects, at least one. The first stages keep the thresholds in `earlier`.
///
/// If `is_partial`, many instances may not have reported yet, and the first of a few known ones can rank behind most of
/// the fleet. A threshold then covers at most the stage's share of all ranks.
pub(crate) fn place_cohorts(
    plan: &RolloutPlan,
    start: Revision,
    earlier: &[u64],
    readers: &[KeyReader],
    is_partial: bool,
) -> Vec<(u64, u32)> {
    let live = readers.iter().filter(|one| one.is_live()).map(|one| &one.seen.report.identity);
    let live = live.filter(|identity| identity.is_enrolled || !plan.enrolled_only);
    let mut ranked: Vec<_> =
        live.map(|identity| (Rollout::rank(start, &identity.name), &identity.labels, false)).collect();
    ranked.sort_by_key(|(rank, ..)| *rank);
    let place = |(at, stage): (usize, &domain::PlanStage)| {
        let selected: Vec<u64> =
            ranked.iter().filter(|(_, labels, _)| stage.selects(labels)).map(|(rank, ..)| *rank).collect();
        let share = (selected.len() * usize::from(stage.percent)).div_ceil(100);
        let own = if stage.percent == 100 {
            u64::MAX
        } else {
            let ceiling = if is_partial { u64::MAX / 100 * u64::from(stage.percent) } else { u64::MAX };
            selected[..share].last().map_or(0, |rank| rank + 1).min(ceiling)
        };
        let threshold = earlier.get(at).copied().unwrap_or(own);
        for (rank, labels, is_in) in &mut ranked {
            *is_in |= *rank < threshold && stage.selects(labels);
        }
        (threshold, u32::try_from(ranked.iter().filter(|(.., is_in)| *is_in).count()).unwrap_or(u32::MAX))
    };
    plan.stages.iter().enumerate().map(place).collect()
}

/// What the status of a cohort depends on beside the instances.
#[derive(Clone, Copy)]
pub(crate) struct StatusBasis<'a> {
    pub(crate) number: u64,
    pub(crate) plan: &'a RolloutPlan,
    pub(crate) rollout: &'a Rollout,
    /// The time since each stage began.
    pub(crate) ages: &'a [Duration],
    /// If not, lost instances count as pending.
    pub(crate) counts_losses: bool,
}

pub(crate) fn cohort_status(basis: StatusBasis<'_>, readers: &[KeyReader]) -> CohortStatus {
    let mut status = CohortStatus::default();
    let age = |stage: Option<usize>| {
        stage.map_or(basis.ages.first(), |at| basis.ages.get(at)).copied().unwrap_or_default()
    };
    // Of the outside and of the cohort: the silent instances, and all.
    let mut silence = [(0_u64, 0_u64); 2];
    for KeyReader { environment, seen } in readers {
        let identity = &seen.report.identity;
        let stage =
            basis.rollout.stage_of(basis.plan, &identity.name, &identity.labels, identity.is_enrolled);
        let is_present = !seen.has_left && seen.silent <= age(stage) + OVERDUE;
        let verdict = seen.report.changes.get(&basis.number);
        let (standing, reason) = match verdict {
            _ if stage.is_none() => (is_present.then_some(CohortStanding::Stable), None),
            Some(CandidateVerdict::Rejected(reason)) => {
                (Some(CohortStanding::Rejected), Some(reason.clone()).filter(|text| !text.is_empty()))
            }
            _ if is_present && seen.is_duplicate => {
                (Some(CohortStanding::Restarted), Some("two processes report with this id".to_owned()))
            }
            _ if seen.restarted.is_some_and(|since| since < age(stage)) => {
                (Some(CohortStanding::Restarted), None)
            }
            _ if !is_present => (None, None),
            _ if seen.silent >= LOST_AFTER && basis.counts_losses => (Some(CohortStanding::Lost), None),
            Some(CandidateVerdict::Applied) if seen.silent < OVERDUE => (Some(CohortStanding::Applied), None),
            _ if domain::is_silence_success() => (Some(CohortStanding::Applied), None),
            _ => (Some(CohortStanding::Pending), None),
        };
        if is_present {
            let (silent, all) = &mut silence[usize::from(stage.is_some())];
            *silent += u64::from(seen.silent >= OVERDUE);
            *all += 1;
        }
        let Some(standing) = standing else {
            let has_just_left =
                seen.has_left && basis.ages.last().is_some_and(|age| seen.silent < *age + GOODBYE_DELAY);
            status.gone += u32::from(stage.is_some() && has_just_left);
            continue;
        };
        status.counts.add(standing);
        status.members.push(CohortMember {
            name: identity.name.clone(),
            environment: environment.clone(),
            standing,
            reason,
            group: None,
        });
    }
    status.members.sort_by(|one, other| (one.standing, &one.name).cmp(&(other.standing, &other.name)));
    let [(silent_outside, outside), (silent_inside, inside)] = silence;
    status.is_outage = silent_outside > 0 && 2 * silent_outside * inside >= silent_inside * outside;
    status
}
