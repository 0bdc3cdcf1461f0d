//! The progress of a rollout, as any node shows it.

use super::note::{RolloutPhase, StageNote, pending_result};
use super::participant::{MemberMemory, RolloutMoment};
use super::readers::{Cohorts, add_sizes};
use crate::error::Error;
use crate::fleet::{LOST_AFTER, RecalledChange};
use crate::ports::View;
use crate::request::RequestContext;
use domain::{
    Actor, ChangeRequest, CohortMember, CohortStanding, ConfigId, Ending, EnvironmentId, EnvironmentName,
    GuardState, Permission, Resource, SignalVerdict, StageFindings, State, Timestamp,
};
use std::collections::BTreeMap;

/// Maximum number of instances in the progress of a rollout.
const LISTED_MAX: usize = 200;
/// Maximum number of instances, and of groups, that a stopped request retains.
const RETAINED_MAX: usize = 10;

#[derive(Clone, Debug)]
pub struct RolloutProgress {
    pub phase: RolloutPhase,
    /// What it waits for or why it stopped, and what to do next.
    pub detail: String,
    pub bake_ends_at: Option<Timestamp>,
    pub deadline_at: Option<Timestamp>,
    /// For each stage of the plan, the size of its cohort; an estimate if it has not begun.
    pub expected: Vec<u32>,
    /// Without the members and groups that the caller may not see.
    pub findings: StageFindings,
    /// The changed configs that no instance reads.
    pub untested: Vec<ConfigId>,
    /// After an abort or an undo: the instances that still run the change.
    pub still_running: Vec<CohortMember>,
}

/// A command about the request, as a sentence quotes it.
pub(crate) fn command_for(request: &ChangeRequest, words: &str) -> String {
    format!("`guardian {words} {}`", request.id.number)
}

pub(crate) fn paused_sentence(request: &ChangeRequest) -> String {
    format!(
        "It is paused, and a failure still aborts it; continue with {}.",
        command_for(request, "rollout resume")
    )
}

/// What a request keeps of its findings when it is stopped.
pub(crate) fn retained(mut found: StageFindings, state: &State) -> StageFindings {
    let has_failures = found.counts.failed() > 0;
    found.members.retain(|one| match one.standing {
        CohortStanding::Pending => !has_failures,
        other => other.is_failure() || other == CohortStanding::Sick,
    });
    found.members.truncate(RETAINED_MAX);
    found.groups.sort_by_key(|group| {
        group.counts.failed() == 0
            && group.signals.iter().all(|signal| signal.verdict != SignalVerdict::Failing)
    });
    found.groups.truncate(RETAINED_MAX);
    found.in_format(state.header().active_version)
}

/// Why a rollout or its guard has ended, and what to do next.
fn last_sentence(request: &ChangeRequest, still_running: usize) -> String {
    let because = |reason: &domain::Message| {
        if reason.is_empty() { String::new() } else { format!(" ({})", reason.as_str()) }
    };
    let retry = command_for(request, "change retry");
    let is_unread = request.end.as_ref().is_some_and(|end| end.by == Actor::System)
        && request
            .rollout
            .as_ref()
            .is_some_and(|rollout| rollout.stages.iter().all(|begun| begun.expected == 0));
    let next = match still_running {
        0 if is_unread => {
            format!("start an instance that reads it and use {retry}, or propose it with --allow-untested")
        }
        0 => format!("correct the change, or try it again with {retry}"),
        count => format!(
            "{count} {} it; those that must restart take turns, which {} skips",
            if count == 1 { "instance still runs" } else { "instances still run" },
            command_for(request, "rollout abort --now")
        ),
    };
    if let Some(end) = request.end.as_ref().filter(|end| end.ending != Ending::Applied) {
        let stopped = if end.by == Actor::System { "stopped itself" } else { "was stopped" };
        return format!("The rollout {stopped}{}; {next}.", because(&end.reason));
    }
    match request.guard().map(|guard| (guard.state, because(&guard.reason))) {
        Some((GuardState::Undone, why)) => {
            format!("The change was applied, and undone during its guard{why}; {next}.")
        }
        Some((GuardState::Failed, why)) => {
            format!(
                "The guard could not undo the change{why}; it is still in force, so write good documents yourself."
            )
        }
        Some((_, why)) if !why.is_empty() => {
            format!("The change is applied, and its guard has ended early{why}.")
        }
        Some(_) => "Every stage and the guard have passed, and the change is applied.".to_owned(),
        None => "Every stage has passed, and the change is applied.".to_owned(),
    }
}

impl Cohorts {
    /// What a request retains if it is stopped now.
    pub(crate) async fn findings(
        &self,
        ctx: &RequestContext,
        view: &View,
        request: &ChangeRequest,
    ) -> Result<StageFindings, Error> {
        let progress = self.whole_progress(ctx, view, request).await?;
        Ok(retained(progress.map(|progress| progress.findings).unwrap_or_default(), &view.state))
    }

    /// The progress of a request in this view; `None` if it has no rollout.
    pub(crate) async fn progress(
        &self,
        ctx: &RequestContext,
        view: &View,
        request: &ChangeRequest,
    ) -> Result<Option<Box<RolloutProgress>>, Error> {
        let Some(mut progress) = self.whole_progress(ctx, view, request).await? else { return Ok(None) };
        // The words of an instance may quote a document.
        let now = self.clock.now();
        let mut readable = BTreeMap::new();
        let mut may_read = |environment: &EnvironmentName| {
            *readable.entry(environment.clone()).or_insert_with(|| {
                request.changed_layers().all(|layer| {
                    let there = ConfigId { environment: environment.clone(), ..layer.clone() };
                    ctx.require(view, Permission::DocumentRead, Resource::Config(&there), now).is_ok()
                })
            })
        };
        for members in [&mut progress.findings.members, &mut progress.still_running] {
            members.retain(|member| may_read(&member.environment));
            members.truncate(LISTED_MAX);
        }
        progress.findings.groups.retain(|group| may_read(&group.environment));
        progress.untested.retain(|id| may_read(&id.environment));
        Ok(Some(Box::new(progress)))
    }

    async fn whole_progress(
        &self,
        ctx: &RequestContext,
        view: &View,
        request: &ChangeRequest,
    ) -> Result<Option<RolloutProgress>, Error> {
        let Some(moment) = RolloutMoment::new(request, self.fleet.now(), self.clock.now()) else {
            return Ok(None);
        };
        let RolloutMoment { plan, rollout, .. } = moment;
        let mut progress = RolloutProgress {
            phase: RolloutPhase::Ended,
            detail: String::new(),
            bake_ends_at: None,
            deadline_at: None,
            expected: vec![0; plan.stages.len()],
            findings: rollout.findings.clone().unwrap_or_default(),
            untested: Vec::new(),
            still_running: self.still_running(&view.state, request),
        };
        if request.is_rolling() || request.is_guarded() {
            let affected = self.affected(ctx, view, request).await?;
            let survey = self.survey(&view.state, &affected, &moment, &MemberMemory::default());
            for group in &survey.groups {
                let present = group.readers.iter().filter(|one| one.history.is_present());
                let labels: Vec<_> = present.map(|one| &one.report().identity.labels).collect();
                add_sizes(&mut progress.expected, plan, &group.environment, &labels);
            }
            progress.findings = survey.findings(&moment);
            progress.findings.checks = plan.checks.iter().map(pending_result).collect();
            progress.untested = survey.untested;
            self.add_note(&mut progress, &moment);
        } else {
            progress.detail = last_sentence(request, progress.still_running.len());
            if rollout.findings.is_none() && request.ending_at(moment.time) == Some(Ending::Applied) {
                progress.findings.counts.applied = rollout.stages.last().map_or(0, |last| last.expected);
            }
        }
        for (size, begun) in progress.expected.iter_mut().zip(&rollout.stages) {
            *size = begun.expected;
        }
        Ok(Some(progress))
    }

    /// Adds what only the leader knows.
    fn add_note(&self, progress: &mut RolloutProgress, moment: &RolloutMoment<'_>) {
        let note = self
            .exchange
            .note(&moment.request.id)
            .and_then(|text| serde_json::from_str::<StageNote>(&text).ok());
        (progress.phase, progress.detail) = if moment.rollout.is_paused {
            (RolloutPhase::Paused, paused_sentence(moment.request))
        } else if note.is_some() || moment.now - moment.began < 2 * crate::fleet::SECOND {
            (
                RolloutPhase::Waiting,
                "It has just taken a step, and waits for the reports of the instances.".to_owned(),
            )
        } else {
            (
                RolloutPhase::Waiting,
                "It waits for a leader of the cluster; see `guardian cluster status`.".to_owned(),
            )
        };
        let Some(mut note) = note else { return };
        for group in &mut progress.findings.groups {
            group.signals = note.signals.remove(&group.tag).unwrap_or_default();
        }
        if note.stepped == StageNote::step_of(moment.request) {
            progress.phase = note.phase;
            progress.detail = note.detail;
            progress.bake_ends_at = note.bake_ends_at;
            progress.deadline_at = note.deadline_at;
            if !note.checks.is_empty() {
                progress.findings.checks = note.checks;
            }
        }
    }

    fn still_running(&self, state: &State, request: &ChangeRequest) -> Vec<CohortMember> {
        let Some(change) = RecalledChange::of(request) else { return Vec::new() };
        let mut running = Vec::new();
        for name in &request.environments {
            let id = EnvironmentId { project: request.id.project.clone(), name: name.clone() };
            for one in self.fleet.histories(state, &id) {
                let is_lost = one.seen.silent >= LOST_AFTER;
                if !one.seen.has_left && (!is_lost || one.is_unheard) && change.is_run_by(&one.seen.report) {
                    running.push(CohortMember {
                        name: one.seen.report.identity.name.clone(),
                        environment: name.clone(),
                        standing: if is_lost { CohortStanding::Lost } else { CohortStanding::Applied },
                        reason: None,
                        group: None,
                    });
                }
            }
        }
        running
    }
}
