//! The processes of a group that ended under the candidate, compared with the background: how often its processes end
//! without the candidate, before the rollout and outside the cohort now. Pure.

#![expect(clippy::cast_precision_loss, reason = "rates are estimates")]

use crate::cohorts::{CandidateRun, KeyReader, ReaderGroup, RolloutMoment};
use crate::fleet::{Micros, OVERDUE, ProcessEnd, ProcessSpan, SECOND, micros};
use crate::planted::RolloutFault;
use domain::{ChurnCounts, Sickness};

/// The table of the fleet remembers no more.
const HISTORY: Micros = 3500 * SECOND;
/// Ends are counted over the stage, but in a long one only over this time or two bakes, so that a burst stands out.
const WINDOW: Micros = 600 * SECOND;
/// Ends that the background would cause less often than this abort a rollout.
const UNEXPLAINED: f64 = 0.001;
/// Ends that it would cause less often than this make the group bake again.
const UNUSUAL: f64 = 0.05;
/// Unusual goodbyes abort too, once they have replaced the whole group this often. A guard cannot bake again.
const GENERATIONS_MAX: usize = 5;
/// One death in a fleet that has just started is no rate: each instance counts as observed for at least this long.
const OBSERVED_MIN: Micros = 300 * SECOND;
/// A process that began this long before another one ended may be its successor.
const HANDOVER: Micros = 2 * SECOND;

/// A process that ended with the candidate.
#[derive(Clone, Copy, Debug)]
pub(super) struct MemberEnd<'a> {
    pub(super) reader: &'a KeyReader,
    pub(super) kind: ProcessEnd,
    pub(super) began: Micros,
    pub(super) at: Micros,
    pub(super) used: CandidateRun,
}

#[derive(Debug, Default)]
pub(super) struct GroupChurn<'a> {
    /// Empty unless there are more than is usual; so are `goodbyes` and `suspects`.
    pub(super) deaths: Vec<MemberEnd<'a>>,
    pub(super) goodbyes: Vec<MemberEnd<'a>>,
    /// The members that may have died.
    pub(super) suspects: Vec<&'a KeyReader>,
    /// The deaths beyond what the background explains.
    pub(super) excess: usize,
    /// How many of the `goodbyes` have a successor.
    pub(super) replaced: usize,
    /// How many of those came from a process that was a successor itself, as under a liveness probe. A deploy ends
    /// each process once, and a scale-in starts no successors.
    pub(super) repeated: usize,
    pub(super) is_restart_loop: bool,
    /// Whether members are silent, and so is half of the rest.
    pub(super) is_outage: bool,
    /// Whether processes come and go all the time.
    pub(super) is_busy: bool,
}

/// How the healthy processes without any candidate behaved from the time `from` on.
fn background(group: &ReaderGroup, moment: &RolloutMoment<'_>, from: Micros) -> ChurnCounts {
    let mut counts = ChurnCounts::default();
    let is_ordinary =
        |one: &&KeyReader| one.sickness.is_none_or(|why| why == Sickness::Silent) && !one.history.is_unheard;
    for one in group.readers.iter().filter(is_ordinary) {
        for process in &one.history.processes {
            let used = one.use_in(process, moment).map(|used| used.took);
            let other =
                || process.trials.values().filter(|trial| trial.is_held).map(|trial| trial.took).min();
            let took = used.or_else(other);
            let until = took.or(process.end.map(|(_, at)| at)).unwrap_or(moment.now);
            counts.observed_ms += ((until - process.began.max(from)).max(0) / 1000).unsigned_abs();
            match process.end.filter(|(_, at)| took.is_none() && *at >= from) {
                Some((ProcessEnd::Goodbye, _)) => counts.goodbyes += 1,
                // Silence shows late. A death from before this time must not excuse those of members.
                Some(_) => counts.deaths += u32::from(process.alive >= from),
                None => {}
            }
        }
    }
    counts
}

pub(super) fn earlier_churn(group: &ReaderGroup, moment: &RolloutMoment<'_>) -> ChurnCounts {
    background(group, moment, moment.now - HISTORY)
}

/// Whether more successors have ended than the group has instances. A deploy ends each process only once.
pub(super) fn is_recycled(group: &ReaderGroup) -> bool {
    let processes = group.readers.iter().flat_map(|one| &one.history.processes);
    let ended = processes.filter_map(|process| Some((process.began, process.end?.1)));
    let Some(first) = ended.clone().map(|(_, at)| at).min() else { return false };
    ended.filter(|(began, _)| *began >= first).count()
        > group.readers.iter().filter(|one| !one.is_gone()).count()
}

/// For how long one process must run the candidate: the bake, or most of its usual life if that is shorter.
pub(super) fn needed_run(earlier: ChurnCounts, bake: Micros) -> Micros {
    let ends = u64::from(earlier.goodbyes) + u64::from(earlier.deaths);
    let life_ms = if ends < 3 { u64::MAX } else { earlier.observed_ms / ends };
    bake.min(Micros::try_from(life_ms.saturating_mul(600)).unwrap_or(bake))
}

/// The most events that are still more likely than `chance`, if they follow a Poisson distribution with this mean.
fn explained(mean: f64, chance: f64, seen: usize) -> usize {
    if RolloutFault::NoBackground.is_planted() {
        return 0;
    }
    let mut log_term = -mean;
    let mut tail = 1.0;
    for count in 0..seen {
        tail -= log_term.exp();
        if tail <= chance {
            return count;
        }
        log_term += (mean / (count + 1) as f64).ln();
    }
    seen
}

impl<'a> GroupChurn<'a> {
    pub(super) fn of(
        group: &'a ReaderGroup,
        moment: &RolloutMoment<'_>,
        earlier: ChurnCounts,
        bake: Micros,
    ) -> Self {
        let from = moment.began.max(moment.now - (2 * bake).clamp(WINDOW, HISTORY));
        let mut churn = Self::default();
        let mut exposure = 0;
        for reader in group.readers.iter().filter(|one| group.testifies(one, moment)) {
            for process in &reader.history.processes {
                let Some(used) = reader.use_in(process, moment) else { continue };
                exposure += (process.end.map_or(moment.now, |(_, at)| at) - used.took.max(from)).max(0);
                churn.add(reader, process, used, moment, from);
            }
        }
        // One member may have died just before the rollout. For several, the change is the likelier cause.
        if churn.deaths.len() == 1 {
            churn.deaths.retain(|end| !end.used.is_doubtful);
        }
        churn.is_busy = churn.goodbyes.len() + churn.deaths.len() >= 3;
        if churn.goodbyes.is_empty() && churn.deaths.is_empty() && churn.suspects.is_empty() {
            return churn;
        }
        // Under a guard, the few moments without the change would give a wild rate.
        let outside =
            if moment.is_guard() { ChurnCounts::default() } else { background(group, moment, from) };
        let size = group.readers.iter().filter(|one| !one.is_gone()).count() as f64;
        // The background is taken at twice its rate, because it is an estimate.
        let mean = |ends: fn(ChurnCounts) -> u32, observed_min: f64| {
            let rate = |counts: ChurnCounts, min: f64| {
                f64::from(ends(counts)) / (counts.observed_ms as f64 * 1e3).max(min)
            };
            2.0 * exposure as f64 * rate(earlier, observed_min.max(1e6)).max(rate(outside, 1e6))
        };
        churn.find_outage(group, from);
        churn.weigh_deaths(mean(|counts| counts.deaths, size * OBSERVED_MIN as f64));
        churn.weigh_goodbyes(group, mean(|counts| counts.goodbyes, 0.0), bake);
        churn
    }

    fn add(
        &mut self,
        reader: &'a KeyReader,
        process: &ProcessSpan,
        used: CandidateRun,
        moment: &RolloutMoment<'_>,
        from: Micros,
    ) {
        let Some((kind, at)) = process.end.filter(|(_, at)| *at >= from) else { return };
        let has_newer =
            || process.trials.iter().any(|(number, one)| one.is_held && *number != moment.request.id.number);
        let end = MemberEnd { reader, kind, began: process.began, at, used };
        match kind {
            _ if moment.is_guard() && has_newer() => {}
            ProcessEnd::Goodbye if RolloutFault::GoodbyesExcused.is_planted() => {}
            ProcessEnd::Goodbye => self.goodbyes.push(end),
            _ if RolloutFault::DeathsExcused.is_planted() => {}
            ProcessEnd::Restart => self.deaths.push(end),
            ProcessEnd::Silence if reader.is_lost(moment) => self.deaths.push(end),
            ProcessEnd::Silence | ProcessEnd::Suspected => self.suspects.push(reader),
        }
    }

    fn find_outage(&mut self, group: &ReaderGroup, from: Micros) {
        let outside = group.readers.iter().filter(|one| {
            let process = one.history.process();
            !one.is_member()
                && !one.history.seen.has_left
                && one.sickness.is_none_or(|why| why == Sickness::Silent)
                && process.heard + micros(OVERDUE) >= from
                && self.deaths.iter().all(|end| end.reader.history.tag != one.history.tag)
        });
        if self.deaths.iter().any(|end| end.kind == ProcessEnd::Silence) {
            let silent = outside.clone().filter(|one| one.history.seen.silent >= OVERDUE).count();
            self.is_outage = silent > 0 && 2 * silent >= outside.count();
        }
    }

    fn weigh_deaths(&mut self, mean: f64) {
        if self.is_outage {
            self.deaths.retain(|end| end.kind != ProcessEnd::Silence);
        }
        let certain = self.deaths.len();
        let possible = certain + self.suspects.len();
        let usual = explained(mean, UNUSUAL, possible);
        self.excess = certain - explained(mean, UNEXPLAINED, certain);
        if possible <= usual {
            self.suspects.clear();
        }
        if certain <= usual {
            self.deaths.clear();
        }
    }

    fn weigh_goodbyes(&mut self, group: &ReaderGroup, mean: f64, bake: Micros) {
        let all = self.goodbyes.len();
        if all <= explained(mean, UNUSUAL, all) {
            self.goodbyes.clear();
        }
        let Some(first) = self.goodbyes.iter().map(|end| end.at).min() else { return };
        let processes = group.readers.iter().filter(|one| one.sickness.is_none() || group.is_only_sick);
        let processes = processes.flat_map(|one| &one.history.processes);
        self.replaced = processes.filter(|process| process.began >= first - HANDOVER).count().min(all);
        let is_young =
            |end: &&MemberEnd<'_>| end.began >= first && end.at - end.used.took < 2 * bake + 60 * SECOND;
        self.repeated = self.goodbyes.iter().filter(is_young).count().saturating_sub(all - self.replaced);
        let size = group.readers.iter().filter(|one| !one.is_gone()).count();
        let is_lasting = self.repeated >= GENERATIONS_MAX * size.max(1);
        self.is_restart_loop =
            all >= 3 && self.repeated >= 2 && (is_lasting || explained(mean, UNEXPLAINED, all) < all);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The expected values are the quantiles of the Poisson distribution.
    #[test]
    fn the_background_explains_ends_up_to_its_quantile() {
        for (mean, chance, most) in
            [(0.0, 0.001, 0), (0.01, 0.001, 1), (1.0, 0.001, 5), (10.0, 0.05, 15), (1000.0, 0.05, 1052)]
        {
            assert_eq!(explained(mean, chance, 5000), most, "{mean}");
        }
    }
}
