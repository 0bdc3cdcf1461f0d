//! The progress of a rollout, as any node shows it.

use super::findings::{LISTED_MAX, findings_of, retained};
use super::note::{RolloutPhase, StageNote};
use super::readers::Cohorts;
use super::returning::ReturnProgress;
use super::sentences;
use crate::error::Error;
use crate::ports::View;
use crate::request::RequestContext;
use domain::{
    ChangeRequest, CohortMember, ConfigId, Ending, EnvironmentName, Permission, Resource, StageFindings,
    Timestamp,
};
use rollout_rules::{FleetSurvey, HoldReason, RolloutMoment, pending_result};
use std::collections::BTreeMap;
use std::time::Duration;

/// If no note has arrived this long after the start of a stage, there is no leader.
const FIRST_NOTE_DELAY: Duration = Duration::from_secs(2);

#[derive(Clone, Debug)]
pub struct RolloutProgress {
    pub phase: RolloutPhase,
    /// What it waits for or why it stopped, and what to do next.
    pub detail: String,
    /// The same for programs; `None` if it is not known, or the end was not an abort or an undo by Guardian.
    pub reason_code: Option<String>,
    pub bake_ends_at: Option<Timestamp>,
    pub deadline_at: Option<Timestamp>,
    /// The earliest time at which a suspected failure can abort it, if that is before the deadline.
    pub earliest_abort_at: Option<Timestamp>,
    /// For each stage of the plan, the size of its cohort; an estimate if it has not begun.
    pub expected: Vec<u32>,
    /// Without the members and groups that the caller may not see.
    pub findings: StageFindings,
    /// The changed configs that no instance reads or has used.
    pub untested: Vec<ConfigId>,
    /// After an abort or an undo: the instances that still run the change.
    pub still_running: Vec<CohortMember>,
    /// After an abort or an undo: the instances that no longer run the change, but still fail or hang.
    pub not_recovered: Vec<CohortMember>,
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
        Ok(retained(progress.map_or_default(|progress| progress.findings)))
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

        for members in
            [&mut progress.findings.members, &mut progress.still_running, &mut progress.not_recovered]
        {
            members.retain(|member| may_read(&member.environment));
            members.truncate(LISTED_MAX);
        }
        progress.findings.groups.retain(|group| may_read(&group.environment));
        progress.untested.retain(|id| may_read(&id.environment));
        progress.findings.untested.retain(|id| may_read(&id.environment));
        progress.findings.at_start.configs.retain(|id| may_read(&id.environment));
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
        let moment = moment.with_state(&view.state);
        let RolloutMoment { plan, rollout, .. } = moment;
        let mut progress = RolloutProgress {
            phase: RolloutPhase::Ended,
            detail: String::new(),
            reason_code: None,
            bake_ends_at: None,
            deadline_at: None,
            earliest_abort_at: None,
            expected: vec![0; plan.stages.len()],
            findings: rollout.findings.clone().unwrap_or_default(),
            untested: Vec::new(),
            still_running: Vec::new(),
            not_recovered: Vec::new(),
        };

        if request.is_rolling() || request.is_guarded() {
            let affected = self.affected(ctx, view, request).await?;
            let reports = self.reports(&view.state, &request.id.project, &affected, moment.rollout.revision);
            let survey = FleetSurvey::for_display(reports, &moment);
            progress.expected = survey.cohort_sizes(plan);
            progress.findings = findings_of(&survey, &moment);
            progress.findings.checks = plan.checks.iter().map(pending_result).collect();
            progress.untested = survey.untested;
            self.add_note(&mut progress, &moment);
        } else {
            let returning = ReturnProgress::of(self, &view.state, request);
            progress.detail = sentences::ending(request, &returning);
            progress.reason_code = progress.findings.stop_code.map(|code| code.name().to_owned());
            progress.still_running = returning.still_running;
            progress.not_recovered = returning.not_recovered;
            progress.untested.clone_from(&progress.findings.untested);
            if rollout.findings.is_none() && request.ending_at(moment.wall_time) == Some(Ending::Applied) {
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

        progress.phase = RolloutPhase::Waiting;
        if moment.request.awaits_start() {
            progress.detail = sentences::hold(&HoldReason::AwaitingStart, moment);
            progress.reason_code = Some(HoldReason::AwaitingStart.code().to_owned());
            return;
        }
        if moment.rollout.is_paused {
            progress.phase = RolloutPhase::Paused;
            progress.detail = sentences::hold(&HoldReason::Paused, moment);
            progress.reason_code = Some(HoldReason::Paused.code().to_owned());
        } else if moment.request.awaits_upgrade() {
            progress.phase = RolloutPhase::Blocked;
            sentences::AWAITS_UPGRADE.clone_into(&mut progress.detail);
        } else if note.is_some() || moment.now.since(moment.stage_began) < FIRST_NOTE_DELAY {
            sentences::JUST_STEPPED.clone_into(&mut progress.detail);
        } else {
            sentences::NO_LEADER.clone_into(&mut progress.detail);
        }

        let Some(mut note) = note else { return };
        for group in &mut progress.findings.groups {
            group.signals = note.signals.remove(&group.tag).unwrap_or_default();
            group.measures = note.measures.remove(&group.tag).unwrap_or_default();
            group.comparison = note.comparisons.remove(&group.tag);
        }

        // A note about an earlier step would show a phase and times that are over.
        if note.stepped == StageNote::step_of(moment.request) {
            progress.phase = note.phase;
            progress.detail = note.detail;
            progress.reason_code = note.reason_code;
            progress.bake_ends_at = note.bake_ends_at;
            progress.deadline_at = note.deadline_at;
            progress.earliest_abort_at = note.earliest_abort_at;
            if !note.checks.is_empty() {
                progress.findings.checks = note.checks;
            }
        }

        // This node can know of a rejection before the leader has judged it.
        if progress.findings.counts.rejected >= moment.plan.abort_after_failures {
            sentences::REJECTED.clone_into(&mut progress.detail);
            progress.earliest_abort_at = Some(moment.wall_time);
        }
    }
}
