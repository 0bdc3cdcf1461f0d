//! The decision about one stage or a guard: a pure function of the verdicts on its groups, its checks and the time.

use super::bake::GroupVerdict;
use super::group::MemberFailures;
use super::metric_checks::Measurements;
use super::words::{Obstacle, instances, listed};
use crate::cohorts::{FleetSurvey, MemberMemory, RolloutMoment, RolloutPhase, command_for, paused_sentence};
use crate::fleet::Micros;
use domain::{MetricVerdict, PlanStage, Sickness, UntestedRule};

/// A check aborts the rollout when it fails this often in a row.
const FAILURES_IN_A_ROW: u32 = 3;

#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) enum Judgement {
    /// With the reason.
    Abort(String),
    /// With a sentence for users.
    Hold(RolloutPhase, String),
    Pass,
}

pub(super) struct StageEvidence<'a> {
    pub(super) moment: &'a RolloutMoment<'a>,
    pub(super) stage: &'a PlanStage,
    pub(super) survey: &'a FleetSurvey,
    pub(super) verdicts: &'a [GroupVerdict],
    pub(super) failures: &'a MemberFailures<'a>,
    pub(super) checks: &'a [Measurements],
    /// `None` until every group bakes.
    pub(super) bake_end: Option<Micros>,
    /// Whether any group counts events.
    pub(super) has_signals: bool,
    /// Whether instances may not have reported to this leader yet.
    pub(super) is_partial: bool,
    /// Whether the leader hears all nodes.
    pub(super) is_complete: bool,
}

impl StageEvidence<'_> {
    /// `deadline` is when the rollout aborts, unless it stops waiting. `tolerated` are the members that never answered.
    pub(super) fn judge(
        &self,
        deadline: &mut Option<Micros>,
        tolerated: &mut usize,
        memory: &mut MemberMemory,
    ) -> Judgement {
        let Self { moment, verdicts, .. } = *self;
        let allowed = (moment.plan.abort_after_failures as usize).saturating_sub(*tolerated);
        if let Some(reason) = self.failure(allowed) {
            return Judgement::Abort(reason);
        }
        let baked = self.bake_end.filter(|end| *end <= moment.now);
        let obstacle = self.obstacle(baked);
        let is_idle = |one: &Obstacle| moment.rollout.is_paused && one.needs_members;
        let is_timed = obstacle.as_ref().is_some_and(|one| !is_idle(one)) && !self.is_partial;
        // Replacing a member is no break in a wait, or members that keep leaving would hold the stage for ever.
        let is_replacing = obstacle.is_none()
            && baked.is_some()
            && verdicts.contains(&GroupVerdict::Fills)
            && !moment.rollout.is_paused;
        if !is_replacing {
            *deadline = is_timed.then(|| deadline.unwrap_or(moment.now + moment.timeout()));
        }
        let subject = if moment.is_guard() { "guard" } else { "stage" };
        if let Some(Obstacle { what, stuck, .. }) =
            obstacle.as_ref().filter(|_| deadline.is_some_and(|at| at <= moment.now))
        {
            if stuck.is_empty() || self.failures.count + stuck.len() >= allowed {
                return Judgement::Abort(format!(
                    "the {subject} waited {} s for {what}",
                    moment.plan.timeout_seconds
                ));
            }
            memory.sick.extend(stuck.iter().map(|tag| (*tag, Sickness::Stuck)));
            *tolerated += stuck.len();
            *deadline = None;
        }
        let command = |words| command_for(moment.request, words);
        let (phase, sentence) = if moment.rollout.is_paused {
            (RolloutPhase::Paused, paused_sentence(moment.request))
        } else if let Some(Obstacle { what, advice, .. }) = obstacle {
            (RolloutPhase::Waiting, format!("It waits for {what}; {advice}."))
        } else if self.is_partial {
            (
                RolloutPhase::Waiting,
                "It waits a few seconds for all instances to report to the new leader.".to_owned(),
            )
        } else if verdicts.contains(&GroupVerdict::Fills) || moment.rollout.stages.is_empty() {
            let percent = moment.plan.pace_percent();
            (
                RolloutPhase::Waiting,
                format!(
                    "It gives the change to more instances, at most {percent} % of a service at a time over all rollouts."
                ),
            )
        } else if baked.is_none() || verdicts.contains(&GroupVerdict::Bakes) {
            let sentence = if moment.is_guard() {
                format!(
                    "The change is applied, and the guard undoes it if instances fail; {} does so now.",
                    command("change undo")
                )
            } else if baked.is_some() {
                "The bake is over, and it waits for the members to show that they are still well.".to_owned()
            } else if self.is_untested() {
                "No instance tests the change in this stage, which passes after its bake and its checks."
                    .to_owned()
            } else {
                "The cohort runs the change, and the stage bakes; there is nothing to do.".to_owned()
            };
            (RolloutPhase::Baking, sentence)
        } else if self.stage.manual && !moment.rollout.is_released && !moment.is_guard() {
            (
                RolloutPhase::Manual,
                format!(
                    "The stage is healthy, and waits for somebody to advance it with {}.",
                    command("rollout advance")
                ),
            )
        } else {
            return Judgement::Pass;
        };
        Judgement::Hold(phase, sentence)
    }

    fn is_untested(&self) -> bool {
        self.verdicts.iter().all(|verdict| *verdict == GroupVerdict::Abstains)
    }

    fn untested_keys(&self) -> String {
        listed(self.survey.untested.iter().map(|id| id.key.as_str()))
    }

    fn failure(&self, allowed: usize) -> Option<String> {
        let failures = self.failures;
        if failures.count >= allowed {
            let kinds = [
                (&failures.rejected, "rejected the change"),
                (&failures.restarted, "restarted without a goodbye"),
                (&failures.silent, "went silent"),
            ];
            let parts =
                kinds.into_iter().filter(|(all, _)| !all.is_empty()).map(|(all, did)| instances(all, did));
            return Some(parts.collect::<Vec<_>>().join("; "));
        }
        for verdict in self.verdicts {
            if let GroupVerdict::Abort(reason) = verdict {
                return Some(reason.clone());
            }
        }
        let failed = self
            .checks
            .iter()
            .map(|check| &check.last)
            .find(|result| result.failures >= FAILURES_IN_A_ROW)?;
        let value = failed.value.map_or_else(|| "infinite".to_owned(), |value| format!("{:?}", value.get()));
        Some(format!(
            "check {} failed {FAILURES_IN_A_ROW} times in a row; its last value was {value}",
            failed.name
        ))
    }

    /// Why a plan that refuses untested keys must not begin.
    pub(super) fn refusal(&self) -> Option<String> {
        let is_refused = self.moment.plan.untested == Some(UntestedRule::Refuse)
            && self.moment.rollout.stages.is_empty()
            && !self.survey.untested.is_empty();
        is_refused.then(|| {
            format!("no instance reads {}, and the plan refuses untested keys", self.untested_keys())
        })
    }

    fn obstacle(&self, baked: Option<Micros>) -> Option<Obstacle> {
        let of_groups = self.verdicts.iter().filter_map(|verdict| match verdict {
            GroupVerdict::Doubts(obstacle) => Some((0, obstacle)),
            GroupVerdict::Waits(obstacle) => Some((1 + u8::from(obstacle.needs_members), obstacle)),
            _ => None,
        });
        if let Some((_, obstacle)) = of_groups.clone().min_by_key(|(order, _)| *order) {
            let mut obstacle = obstacle.clone();
            if of_groups.count() > 1 {
                obstacle.what.push_str(", and for other groups");
            }
            return Some(obstacle);
        }
        let plan = self.moment.plan;
        if !self.moment.is_guard() {
            if let Some(obstacle) = self.empty_cohort() {
                return Some(obstacle);
            }
            let needs_events = plan.min_events > Some(0) && plan.judges_signals() && !self.is_untested();
            if needs_events && !self.has_signals && baked.is_some() {
                let what = "events, because the plan has min_events, but no instance counts any";
                return Some(Obstacle::new(what, "send traffic, or make the instances report signals"));
            }
        }
        let missing = self
            .checks
            .iter()
            .filter(|_| self.bake_end.is_some())
            .find_map(|check| missing_result(check, baked));
        missing.map(|what| Obstacle::new(what, "if this lasts, look at the query and its server"))
    }

    /// An empty cohort passes only where nothing changes, or where the plan allows keys that nobody reads.
    pub(super) fn empty_cohort(&self) -> Option<Obstacle> {
        let Self { moment, survey, stage, .. } = *self;
        let is_changing = survey.pace.keys().any(|name| stage.reaches(name)) || moment.cohort().is_none();
        if !self.is_untested() || !is_changing || moment.rollout.stages.is_empty() {
            return None;
        }
        let (what, advice) = if survey.groups.iter().any(|group| group.is_only_sick && group.share(stage) > 0)
        {
            (
                "a sick instance to take the change, because no healthy one reads it".to_owned(),
                "start or restart one",
            )
        } else if survey.read.iter().any(|name| stage.reaches(name)) {
            let what = "an instance: the cohort is empty, because none with the labels of the stage reports and reads a changed key";
            (what.to_owned(), "start one, or abort the rollout and correct its plan")
        } else if moment.plan.untested != Some(UntestedRule::Allow) {
            let keys = listed(moment.request.changed_layers().map(|layer| layer.key.as_str()));
            (
                format!("an instance: the cohort is empty, because none reports and reads {keys}"),
                "start one, or abort the rollout and propose the change with --allow-untested, which a policy's minimum plan must allow too",
            )
        } else if self.is_complete {
            return None;
        } else {
            (
                "all nodes, because only then is it certain that no instance reads the change".to_owned(),
                "see `guardian cluster status`",
            )
        };
        Some(Obstacle::of_vacancy(what, advice))
    }
}

/// What the stage waits for from a check. Once it has baked, only a query from after the bake lets it pass.
fn missing_result(check: &Measurements, baked: Option<Micros>) -> Option<String> {
    let Measurements { last, began, passed, failed } = check;
    let name = &last.name;
    let total = passed + failed;
    match &last.verdict {
        MetricVerdict::Passing | MetricVerdict::Failing if *passed > 0 && failed * 3 >= total => {
            Some(format!(
                "check {name} to fail less than a third of the time; it failed {failed} of {total} times"
            ))
        }
        MetricVerdict::Passing if baked.is_none_or(|end| end <= *began) => None,
        MetricVerdict::Passing | MetricVerdict::Pending => Some(format!("a result of check {name}")),
        MetricVerdict::Failing => Some(format!("check {name} to pass")),
        MetricVerdict::NoData(cause) => Some(format!("data from check {name}: {cause}")),
    }
}
