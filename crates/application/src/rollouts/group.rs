//! The decision about one group in one stage: a function of its instances, the time, and what this leader has seen.

use super::bake::{GroupBake, GroupVerdict, vacancy};
use super::churn::{GroupChurn, MemberEnd, needed_run};
use super::seats::{BACK_OFF_MAX, GroupSeats, is_cut_off};
use super::signals::GroupSignals;
use super::words::{Obstacle, instances};
use crate::cohorts::{KeyReader, ReaderGroup, RolloutMoment};
use crate::fleet::{Micros, ProcessEnd, SECOND};
use crate::planted::RolloutFault;
use domain::{GroupBaseline, MetricValue, PlanStage, SignalResult, SignalVerdict};
use std::collections::BTreeSet;

/// How long a group whose members all count waits for the successor of a process that said goodbye.
const SUCCESSOR_WAIT: Micros = 15 * SECOND;

/// The members that count towards `abort_after_failures`, over all groups.
#[derive(Debug, Default)]
pub(super) struct MemberFailures<'a> {
    pub(super) count: usize,
    pub(super) rejected: Vec<&'a KeyReader>,
    pub(super) restarted: Vec<&'a KeyReader>,
    pub(super) silent: Vec<&'a KeyReader>,
}

/// What this leader remembers about a group.
#[derive(Debug, Default)]
pub(super) struct GroupWatch {
    pub(super) baseline: GroupBaseline,
    pub(super) signals: GroupSignals,
    pub(super) bake: GroupBake,
}

fn rates(signal: &SignalResult, group: &ReaderGroup) -> String {
    let percent =
        |rate: Option<MetricValue>, suffix| rate.map(|rate| format!("{:.1} %{suffix}", rate.get() * 100.0));
    let parts = [
        percent(signal.rate, " with the change"),
        percent(signal.earlier_rate, " before"),
        percent(signal.stable_rate, " on stable instances"),
    ];
    let parts: Vec<_> = parts.into_iter().flatten().collect();
    format!("the error rate of signal {} in group {} is {}", signal.name, group.name, parts.join(", "))
}

impl GroupWatch {
    pub(super) fn judge<'a>(
        &mut self,
        group: &'a ReaderGroup,
        moment: &RolloutMoment<'_>,
        stage: &PlanStage,
        failures: &mut MemberFailures<'a>,
    ) -> GroupVerdict {
        let seats = GroupSeats::of(group, moment, stage, self.baseline.has_baked);
        let first = if seats.is_late { moment.plan.stages[0].bake_seconds } else { 0 };
        let length = Micros::from(stage.bake_seconds.max(first)) * SECOND;
        let churn = GroupChurn::of(group, moment, self.baseline.churn, length);
        let known_rejections = failures.rejected.len();
        let members = sort_members(group, moment, &churn, failures);
        let rejected = failures.rejected.len() - known_rejections;

        if moment.plan.judges_signals() && !RolloutFault::SignalsIgnored.is_planted() {
            self.signals.follow(group, moment, &self.baseline.signals);
        }
        if let Some(watch) = self.signals.watches.values().find(|watch| watch.has_failed) {
            return GroupVerdict::Abort(rates(&watch.result, group));
        }
        let is_selected = group.selected(stage).any(|one| one.is_member() || !one.is_gone())
            || group.selected(stage).next().is_some() && self.bake.is_troubled;
        let is_everyone = (stage.percent == 100 && !seats.is_late) || !is_selected;
        let need = needed_run(self.baseline.churn, length);
        let is_settling = moment.is_guard() || self.bake.notice(&churn, is_everyone, need, moment);
        if churn.is_restart_loop || !is_settling || self.baseline.replacements as usize > 2 * seats.share + 3
        {
            let ended: Vec<_> = churn.goodbyes.iter().chain(&churn.deaths).map(|end| end.reader).collect();
            return GroupVerdict::Abort(if ended.is_empty() {
                format!("the members of group {} keep vanishing", group.name)
            } else {
                instances(
                    &ended,
                    "kept stopping and restarting with the change, as under a failing liveness probe",
                )
            });
        }
        let doubt = self.doubt(group, moment, &churn, &members);
        if moment.is_guard() {
            return doubt.map_or_else(|| guard_verdict(&members, moment), GroupVerdict::Doubts);
        }
        let has_taken = group.has_taken(moment) || !churn.goodbyes.is_empty();
        let newest_contact = group.readers.iter().map(|one| one.history.process().heard).max();
        // A probe starts a successor. A service that stays away was scaled to zero.
        let is_retired = group.readers.iter().all(KeyReader::is_gone)
            && (!has_taken || newest_contact < Some(moment.now - BACK_OFF_MAX));
        let is_unplaced = moment.cohort().is_none() && members.is_empty() && !has_taken;
        let verdict = if !is_selected
            || is_retired
            || is_unplaced
            || (group.is_only_sick && !has_taken && seats.is_full())
        {
            GroupVerdict::Abstains
        } else {
            match self.bake.begin(&members, &seats, length, moment) {
                _ if rejected >= members.len().max(1) && seats.is_full() => {
                    GroupVerdict::Waits(Obstacle::new(
                        format!(
                            "most of the cohort to run the change; {rejected} of {} failed",
                            rejected + members.len()
                        ),
                        "see their reasons",
                    ))
                }
                Err(verdict) => verdict,
                Ok(end) if moment.now < end => GroupVerdict::Bakes,
                Ok(_) if members.is_empty() => vacancy(&seats),
                Ok(end) => self.proof(group, moment, &members, &churn, end, length),
            }
        };
        if verdict == GroupVerdict::Passes && doubt.is_none() {
            self.bake.repeats = self.bake.repeats.map(|_| (moment.now, 0));
        }
        doubt.map_or(verdict, GroupVerdict::Doubts)
    }

    fn doubt(
        &self,
        group: &ReaderGroup,
        moment: &RolloutMoment<'_>,
        churn: &GroupChurn<'_>,
        members: &[&KeyReader],
    ) -> Option<Obstacle> {
        let mut unheard: Vec<_> = members.iter().copied().filter(|one| one.history.is_unheard).collect();
        if group.is_only_sick && !moment.is_open() {
            unheard.extend(group.readers.iter().filter(|one| is_cut_off(one, moment)));
        }
        if !unheard.is_empty() {
            let what = instances(&unheard, "to report again, whose node the leader does not hear");
            return Some(Obstacle::new(what, "see `guardian cluster status`"));
        }
        if churn.is_outage {
            let what = "lost instances to return; instances outside the cohort are silent too";
            return Some(Obstacle::new(what, "check their hosts and their network"));
        }
        if !churn.suspects.is_empty() {
            return Some(Obstacle::new(
                instances(&churn.suspects, "to report again"),
                "check whether they still run",
            ));
        }
        self.signals.watches.values().map(|watch| &watch.result).find_map(|signal| {
            let advice = match signal.verdict {
                SignalVerdict::Failing => "it stops the change by itself if this lasts",
                SignalVerdict::Shared => "look for an outage of something that the instances share",
                SignalVerdict::Pending | SignalVerdict::Passing => return None,
            };
            Some(Obstacle::new(
                format!("the error rate of signal {} in group {} to fall", signal.name, group.name),
                advice,
            ))
        })
    }

    /// Whether the group has shown, after the `end` of its bake, that the change does no harm.
    fn proof(
        &self,
        group: &ReaderGroup,
        moment: &RolloutMoment<'_>,
        members: &[&KeyReader],
        churn: &GroupChurn<'_>,
        end: Micros,
        length: Micros,
    ) -> GroupVerdict {
        let is_lax = length == 0 || RolloutFault::EarlyEvidence.is_planted();
        let is_proven =
            |one: &KeyReader| one.proven_until(moment).is_some_and(|until| is_lax || until >= end);
        // Where processes come and go all the time, one of them is always starting.
        let is_excused = |one: &KeyReader| {
            churn.is_busy && Some(one.history.process().began).max(one.admitted) > Some(end)
        };
        let has_proof = members.iter().any(|one| is_proven(one));
        let unproven: Vec<_> =
            members.iter().copied().filter(|one| !(is_proven(one) || has_proof && is_excused(one))).collect();
        if !unproven.is_empty() {
            let is_running = unproven.iter().all(|one| one.has_applied(moment));
            // An older client cannot be asked to report early, and a short timeout must not abort for that.
            let is_on_time = |one: &&KeyReader| {
                moment.now - end
                    < if one.report().vitals.proven_ms.is_empty() { 20 * SECOND } else { 3 * SECOND }
            };
            if is_running && unproven.iter().all(is_on_time) {
                return GroupVerdict::Bakes;
            }
            let to_do = if is_running {
                "to report good health after the bake"
            } else {
                "to report the change as applied"
            };
            return GroupVerdict::Waits(Obstacle::of_members(&unproven, to_do));
        }
        let need = needed_run(self.baseline.churn, length);
        let is_recent =
            |one: &MemberEnd<'_>| one.at < end && moment.now - one.at < SUCCESSOR_WAIT.min(length);
        if self.bake.repeats.is_none() && churn.goodbyes.iter().any(is_recent) {
            return GroupVerdict::Bakes;
        }
        let has_baked = |one: &&KeyReader| {
            let recent = one
                .history
                .processes
                .iter()
                .filter(|process| process.end.is_none_or(|(_, at)| at >= moment.began));
            group.testifies(one, moment)
                && recent.filter_map(|process| one.use_in(process, moment)?.run).any(|run| run >= need)
        };
        let baked = group.readers.iter().filter(has_baked).count();
        if 2 * baked < members.len() && !is_lax && !RolloutFault::NoWholeBake.is_planted() {
            let newest = members.iter().filter_map(|one| one.admitted).max().unwrap_or(end);
            if moment.now < end.max(newest.min(end + moment.timeout())) + length {
                return GroupVerdict::Bakes;
            }
            let what = format!(
                "half of the members of group {} to run the change for a whole bake in one process",
                group.name
            );
            return GroupVerdict::Waits(Obstacle::of_vacancy(what, "find out why they restart"));
        }
        let wanted = u64::from(moment.plan.min_events.unwrap_or(0));
        let events: u64 = self.signals.watches.values().map(|watch| watch.result.events).sum();
        if events < wanted && !self.signals.watches.is_empty() {
            let what = format!("{wanted} events in group {}, which has counted {events}", group.name);
            return GroupVerdict::Waits(Obstacle::new(what, "send traffic to its members"));
        }
        GroupVerdict::Passes
    }
}

/// Adds the failed members to `failures`, and returns the members that the stage must hear from.
fn sort_members<'a>(
    group: &'a ReaderGroup,
    moment: &RolloutMoment<'_>,
    churn: &GroupChurn<'a>,
    failures: &mut MemberFailures<'a>,
) -> Vec<&'a KeyReader> {
    let mut members = Vec::new();
    let mut failed = BTreeSet::new();
    for one in group.readers.iter().filter(|one| one.is_member() && group.testifies(one, moment)) {
        let is_leaving = one.is_gone() || one.is_lost(moment) || one.report().vitals.is_stopping;
        if one.rejection(moment).is_some() {
            if !RolloutFault::RejectionsExcused.is_planted() {
                failures.rejected.push(one);
                failed.insert(one.history.tag);
            }
        } else if one.history.seen.is_duplicate && one.sickness.is_none() && !is_leaving {
            failures.restarted.push(one);
            failed.insert(one.history.tag);
        } else if !is_leaving && (one.sickness.is_none() || one.trial(moment).is_some()) {
            members.push(one);
        }
    }
    let rejections = failed.len();
    for end in churn.deaths.iter().filter(|end| churn.excess > 0 && failed.insert(end.reader.history.tag)) {
        if end.kind == ProcessEnd::Restart { &mut failures.restarted } else { &mut failures.silent }
            .push(end.reader);
    }
    failures.count += failed.len().min(rejections + churn.excess);
    members
}

/// Like a stage, a guard passes only on reports from after its end. A member reports or is lost within a minute.
fn guard_verdict(members: &[&KeyReader], moment: &RolloutMoment<'_>) -> GroupVerdict {
    let is_heard = |one: &&KeyReader| one.history.process().heard >= moment.guard_end();
    if members.iter().all(is_heard) { GroupVerdict::Passes } else { GroupVerdict::Bakes }
}
