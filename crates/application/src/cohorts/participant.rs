//! One instance that reads a changed key: whether it is a member, and what its processes did with the candidate. Pure.

use crate::fleet::{
    CandidateTrial, CandidateVerdict, InstanceHistory, InstanceReport, LOST_AFTER, Micros, OVERDUE,
    PacePlace, ProcessEnd, ProcessSpan, SECOND, micros,
};
use crate::planted::RolloutFault;
use domain::{
    ChangeRequest, Cohort, CohortStanding, CohortTag, Revision, Rollout, RolloutPlan, Sickness, Timestamp,
};
use std::collections::BTreeMap;
use std::time::Duration;

/// An instance that is silent for this long is not expected back. A crash loop pauses for up to five minutes.
const GONE_AFTER: Duration = Duration::from_mins(10);
/// An instance that still lacks an older change this long after the start of a rollout is stuck.
const LAG_MAX: Micros = 10 * SECOND;

/// What only the leader remembers about the instances of a rollout.
#[derive(Debug, Default)]
pub(crate) struct MemberMemory {
    /// The members that never answered, and with thresholds those that were sick before their stage.
    pub(crate) sick: BTreeMap<CohortTag, Sickness>,
    /// The removed members of this stage, with the times of their admission and their removal.
    pub(crate) former: BTreeMap<CohortTag, (Micros, Micros)>,
}

/// A rollout or its guard at one moment. Times are on the steady clock of the fleet's table.
#[derive(Clone, Copy)]
pub(crate) struct RolloutMoment<'a> {
    pub(crate) request: &'a ChangeRequest,
    pub(crate) plan: &'a RolloutPlan,
    pub(crate) rollout: &'a Rollout,
    pub(crate) now: Micros,
    pub(crate) time: Timestamp,
    /// When the present stage or the guard began.
    pub(crate) began: Micros,
    /// If not, silence is only suspicious: during an election, reports may not have reached this node.
    pub(crate) counts_losses: bool,
}

impl<'a> RolloutMoment<'a> {
    /// `None` without a rollout.
    pub(crate) fn new(request: &'a ChangeRequest, now: Micros, time: Timestamp) -> Option<Self> {
        let (plan, rollout) = request.plan.as_deref().zip(request.rollout.as_deref())?;
        let moment = Self { request, plan, rollout, now, time, began: now, counts_losses: true };
        let began = request.end.as_ref().map(|end| end.at).or(rollout.stages.last().map(|begun| begun.at));
        Some(Self { began: began.map_or(now, |at| moment.past(at)), ..moment })
    }

    /// A time in the past. The wall clock may have jumped back since.
    pub(crate) fn past(&self, at: Timestamp) -> Micros {
        self.now.saturating_sub(self.time.0.saturating_sub(at.0).max(0).saturating_mul(1000))
    }

    /// When the rollout started. Its recorded time may come from a clock that was ahead; that of a stage is corrected.
    pub(crate) fn started(&self) -> Micros {
        self.past(
            self.rollout.stages.iter().map(|begun| begun.at).fold(self.rollout.started_at, Timestamp::min),
        )
    }

    pub(crate) fn cohort(&self) -> Option<&'a Cohort> {
        self.rollout.cohort.as_deref()
    }

    /// Whether instances become members without being chosen: by a threshold, or because the last stage is open.
    pub(crate) fn is_open(&self) -> bool {
        self.cohort().map_or(!self.rollout.stages.is_empty(), |cohort| cohort.opened_at.is_some())
    }

    pub(crate) fn is_guard(&self) -> bool {
        self.request.end.is_some()
    }

    pub(crate) fn guard_end(&self) -> Micros {
        self.began + Micros::from(self.plan.guard_seconds.unwrap_or(0)) * SECOND
    }

    pub(crate) fn timeout(&self) -> Micros {
        Micros::from(self.plan.timeout_seconds) * SECOND
    }
}

#[derive(Debug)]
pub(crate) struct KeyReader {
    pub(crate) history: InstanceHistory,
    pub(crate) pace: PacePlace,
    /// When it became a member.
    pub(crate) admitted: Option<Micros>,
    /// When it was admitted and removed, if that was in this stage.
    pub(crate) former: Option<(Micros, Micros)>,
    /// Of a member: before its admission.
    pub(crate) sickness: Option<Sickness>,
    /// Whether it is busy with an earlier change, and may turn out healthy or stuck.
    pub(crate) is_lagging: bool,
}

/// What is known about the candidate in one process.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CandidateRun {
    pub(crate) took: Micros,
    /// For how long it is known to have run well.
    pub(crate) run: Option<Micros>,
    /// It was a member, but may have ended before it got the candidate.
    pub(crate) is_doubtful: bool,
}

impl KeyReader {
    /// `missing` is the last change that it has not applied.
    pub(super) fn new(
        history: InstanceHistory,
        pace: PacePlace,
        missing: Option<Revision>,
        moment: &RolloutMoment<'_>,
        memory: &MemberMemory,
    ) -> Self {
        let rollout = moment.rollout;
        let seat = moment.cohort().and_then(|cohort| cohort.members.get(&history.tag));
        let admitted = if let Some(cohort) = moment.cohort() {
            seat.map(|seat| seat.at).or(cohort.opened_at)
        } else {
            let identity = &history.seen.report.identity;
            let stage = rollout.stage_of(moment.plan, &identity.name, &identity.labels, identity.is_enrolled);
            stage.map(|stage| rollout.stages[stage].at)
        };
        let is_behind = missing.is_some_and(|missing| missing < rollout.revision) && history.is_present();
        let is_behind = is_behind && history.process().starting.is_none();
        let has_had_time = moment.now - moment.started() >= LAG_MAX.min(moment.timeout() / 2);
        let known = memory.sick.get(&history.tag).copied();
        let sickness = if let Some(admitted) = admitted {
            // A check that fails from the start looks like a slow start, until the process is ready or has failed anew.
            let process = history.process();
            let is_unready = process.was_never_ready
                && process.began < moment.past(admitted)
                && process.end.is_none()
                && process.trials.values().all(|trial| !trial.has_rejected);
            known.or(seat.and_then(|seat| seat.sickness)).or(is_unready.then_some(Sickness::Failing))
        } else {
            let is_stuck = is_behind && has_had_time && !pace.is_returning;
            let known = known.filter(|_| moment.cohort().is_some());
            known.or(history.sickness(moment.now)).or(is_stuck.then_some(Sickness::Stuck))
        };
        Self {
            admitted: admitted.map(|at| moment.past(at)),
            former: memory.former.get(&history.tag).copied(),
            sickness: sickness
                .filter(|one| *one == Sickness::Silent || !RolloutFault::SicknessIgnored.is_planted()),
            is_lagging: (is_behind || pace.is_returning) && sickness.is_none(),
            history,
            pace,
        }
    }

    pub(crate) fn report(&self) -> &InstanceReport {
        &self.history.seen.report
    }

    pub(crate) fn is_member(&self) -> bool {
        self.admitted.is_some()
    }

    /// Whether it has left, or has been silent for so long that nobody counts on it.
    pub(crate) fn is_gone(&self) -> bool {
        let is_awaited = self.is_member() && self.sickness.is_none() && self.history.is_unheard;
        self.history.seen.has_left || (self.history.seen.silent >= GONE_AFTER && !is_awaited)
    }

    pub(crate) fn is_lost(&self, moment: &RolloutMoment<'_>) -> bool {
        let seen = &self.history.seen;
        let was_silent = |at: Micros| self.history.process().heard + micros(OVERDUE) < at;
        let counts = moment.counts_losses || self.admitted.is_some_and(was_silent);
        !seen.has_left && seen.silent >= LOST_AFTER && counts && !self.history.is_unheard
    }

    pub(crate) fn trial(&self, moment: &RolloutMoment<'_>) -> Option<&CandidateTrial> {
        self.history.process().trials.get(&moment.request.id.number)
    }

    /// Whether its last report says that it runs the change, and is well.
    pub(crate) fn has_applied(&self, moment: &RolloutMoment<'_>) -> bool {
        let report = self.report();
        let has_it = report.changes.get(&moment.request.id.number) == Some(&CandidateVerdict::Applied)
            || moment.request.end.as_ref().is_some_and(|end| report.applied >= end.revision);
        (has_it && report.is_ready()) || domain::is_silence_success()
    }

    /// The time up to which it is known to have been well with the change.
    pub(crate) fn proven_until(&self, moment: &RolloutMoment<'_>) -> Option<Micros> {
        let heard = self.history.process().heard;
        let trial = self.trial(moment).filter(|trial| trial.is_held);
        let checked = trial.and_then(|trial| Some(trial.took.saturating_add(proven(trial)?)));
        self.has_applied(moment).then(|| checked.map_or(heard, |checked| checked.min(heard)))
    }

    /// `None` if the process ran only stable configs.
    pub(crate) fn use_in(&self, process: &ProcessSpan, moment: &RolloutMoment<'_>) -> Option<CandidateRun> {
        if let Some(trial) =
            process.trials.get(&moment.request.id.number).filter(|one| one.is_held || moment.is_guard())
        {
            let run = trial.applied.map(|applied| proven(trial).unwrap_or(process.alive - applied));
            return Some(CandidateRun { took: trial.took, run, is_doubtful: false });
        }
        if moment.is_guard() && process.heard >= moment.began {
            return Some(CandidateRun {
                took: process.began.max(moment.began),
                run: None,
                is_doubtful: false,
            });
        }
        // An older client cannot say that it has a candidate before it has survived it.
        let former =
            self.former.filter(|(_, removed)| process.heard <= *removed).map(|(admitted, _)| admitted);
        let admitted = former.or(self.admitted.filter(|_| self.sickness.is_none()))?;
        let is_older_client = self.report().vitals.sdk.is_none();
        (is_older_client && process.end.is_none_or(|(_, at)| at >= admitted)).then(|| CandidateRun {
            took: admitted.max(process.began),
            run: domain::is_silence_success().then_some(Micros::MAX),
            is_doubtful: process.alive < moment.started(),
        })
    }

    /// Its words, which may be empty, if it has rejected the change or has failed a health check under it.
    pub(crate) fn rejection(&self, moment: &RolloutMoment<'_>) -> Option<&str> {
        let number = moment.request.id.number;
        let report = self.report();
        self.admitted?;
        if let Some(CandidateVerdict::Rejected(reason)) = report.changes.get(&number) {
            return Some(reason);
        }
        let was_healthy = self.sickness.is_none();
        if was_healthy && Some(self.history.process().heard) >= self.admitted {
            let is_changed = |key: &domain::ConfigKey| {
                moment.is_guard() && moment.request.changed_layers().any(|layer| layer.key == *key)
            };
            let stable =
                report.rejected.iter().find(|(key, _)| is_changed(key)).map(|(_, reason)| reason.as_str());
            // Under a guard, a newer candidate is the likelier cause.
            let has_other = report.changes.keys().chain(&report.vitals.pending).any(|other| *other != number);
            let failure = report.unexplained_failure().filter(|_| !(moment.is_guard() && has_other));
            if let Some(reason) = stable.or(failure) {
                return Some(reason);
            }
        }
        let mut trials = self.history.processes.iter().filter_map(|process| process.trials.get(&number));
        trials.any(|trial| trial.has_rejected || (was_healthy && trial.was_failing)).then_some("")
    }

    /// How it is shown, with the reason; `None` if it is not. `testifies` says whether it decides anything.
    pub(crate) fn standing(
        &self,
        moment: &RolloutMoment<'_>,
        testifies: bool,
    ) -> Option<(CohortStanding, &str)> {
        let died = |kind| {
            testifies
                && self.history.processes.iter().any(|process| {
                    process.end.is_some_and(|(end, at)| end == kind && at >= moment.began)
                        && self
                            .use_in(process, moment)
                            .is_some_and(|used| !used.is_doubtful || kind == ProcessEnd::Silence)
                })
        };
        let is_running = self.is_member() && self.history.seen.silent < OVERDUE && self.has_applied(moment);
        Some(if let Some(reason) = self.rejection(moment).filter(|_| testifies) {
            (CohortStanding::Rejected, reason)
        } else if died(ProcessEnd::Restart) {
            (CohortStanding::Restarted, "")
        } else if self.is_gone() {
            return None;
        } else if self.is_lost(moment) && died(ProcessEnd::Silence) {
            (CohortStanding::Lost, "")
        } else if let Some(sickness) = self.sickness.filter(|_| !(testifies && is_running)) {
            (CohortStanding::Sick, symptom(sickness))
        } else if !self.is_member() {
            (CohortStanding::Stable, "")
        } else if self.history.seen.is_duplicate {
            (CohortStanding::Restarted, symptom(Sickness::Duplicate))
        } else if self.is_lost(moment) {
            (CohortStanding::Sick, symptom(Sickness::Silent))
        } else {
            (if is_running { CohortStanding::Applied } else { CohortStanding::Pending }, "")
        })
    }
}

fn proven(trial: &CandidateTrial) -> Option<Micros> {
    trial.proven_ms.map(|ms| micros(Duration::from_millis(ms)))
}

fn symptom(sickness: Sickness) -> &'static str {
    match sickness {
        Sickness::Failing => "it failed its health check or rejected a config before the change",
        Sickness::Restarting => "it kept restarting before the change",
        Sickness::Duplicate => "two processes report with this id",
        Sickness::Stuck => "it is stuck, and takes no changes",
        Sickness::Silent => "it has stopped reporting",
    }
}
