//! The instances that a change reaches, for dry runs and for the progress of a rollout.

use super::placement::{CohortStatus, KeyReader, OVERDUE, StatusBasis, cohort_status, place_cohorts};
use super::progress::{RolloutPhase, RolloutProgress, StageNote, pending_result};
use crate::candidates::{AffectedKeys, Candidates};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::exchange::MemberExchange;
use crate::fleet::FleetTable;
use crate::ports::{Clock, View};
use crate::request::RequestContext;
use domain::{
    ChangeRequest, CohortMember, Ending, EnvironmentId, EnvironmentName, MetricResult, Permission,
    ProjectName, Readers, Resource, Rollout, RolloutPlan, StageFindings, State, Timestamp,
};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// Maximum number of instances in the progress of a rollout.
const LISTED_MAX: usize = 200;
/// Maximum number of failed instances that an aborted request retains.
const RETAINED_MAX: usize = 10;

/// The time since each stage began, by the wall clock.
pub(crate) fn ages(rollout: &Rollout, now: Timestamp) -> Vec<Duration> {
    let age = |at: Timestamp| Duration::from_millis(now.0.saturating_sub(at.0).try_into().unwrap_or(0));
    rollout.stages.iter().map(|begun| age(begun.at)).collect()
}

/// What an aborted request retains of its cohort.
pub(crate) fn findings(found: &CohortStatus, checks: Vec<MetricResult>) -> StageFindings {
    let is_suspect = |one: &CohortMember| {
        one.standing.is_failure()
            || found.counts.failed() == 0 && one.standing == domain::CohortStanding::Pending
    };
    StageFindings {
        counts: found.counts,
        members: found.members.iter().filter(|one| is_suspect(one)).take(RETAINED_MAX).cloned().collect(),
        checks,
        groups: Vec::new(),
    }
}

/// Joins the candidates with the reports of the instances.
#[derive(Clone)]
pub(crate) struct Cohorts {
    pub(crate) candidates: Arc<Candidates>,
    pub(crate) fleet: Arc<FleetTable>,
    pub(crate) exchange: Arc<MemberExchange>,
    pub(crate) clock: Arc<dyn Clock>,
}

debug_by_name!(Cohorts);

/// The present stage of a rollout, as this node knows it.
pub(crate) struct PresentStage {
    pub(crate) status: CohortStatus,
    /// The leader's note about this stage.
    pub(crate) note: Option<StageNote>,
    /// The estimated size of each stage's cohort.
    sizes: Vec<u32>,
}

impl Cohorts {
    pub(crate) fn readers_of(
        &self,
        state: &State,
        project: &ProjectName,
        changed: &AffectedKeys,
    ) -> Vec<KeyReader> {
        let mut readers = Vec::new();
        for (name, keys) in changed {
            let all =
                self.fleet.instances(state, &EnvironmentId { project: project.clone(), name: name.clone() });
            let reading = all.into_iter().filter(|seen| keys.iter().any(|key| seen.report.reads.covers(key)));
            readers.extend(reading.map(|seen| KeyReader { environment: name.clone(), seen }));
        }
        readers
    }

    /// Whether instances of the project may have run before this node started, and not have reported since.
    pub(crate) fn has_partial_fleet(&self, state: &State, project: &ProjectName) -> bool {
        let uptime = self.fleet.uptime();
        let started =
            self.clock.now().0.saturating_sub(i64::try_from(uptime.as_millis()).unwrap_or(i64::MAX));
        uptime < OVERDUE && state.project(project).is_some_and(|project| project.created_at.0 < started)
    }

    /// Who reads the keys that a change would write, without the contracts.
    pub(crate) fn readers(
        &self,
        state: &State,
        project: &ProjectName,
        changed: &AffectedKeys,
        plan: Option<&RolloutPlan>,
    ) -> Readers {
        let readers = self.readers_of(state, project, changed);
        let watchers = |name: &EnvironmentName| {
            self.fleet.silent_watchers(&EnvironmentId { project: project.clone(), name: name.clone() })
        };
        let stages =
            plan.map(|plan| place_cohorts(plan, state.revision(), &[], &readers, false)).unwrap_or_default();
        Readers {
            instances: u32::try_from(readers.iter().filter(|one| one.is_live()).count()).unwrap_or(u32::MAX),
            silent_watchers: changed.keys().map(watchers).sum(),
            stages: stages.into_iter().map(|(_, size)| size).collect(),
            ..Readers::default()
        }
    }

    /// Fails unless the request is rolling.
    pub(crate) async fn present_stage(
        &self,
        ctx: &RequestContext,
        view: &View,
        request: &ChangeRequest,
    ) -> Result<PresentStage, Error> {
        let now = self.clock.now();
        let (plan, rollout) =
            request.require_rolling(now).map_err(|refusal| Error::Rejected(refusal.into()))?;
        let candidate = self.candidates.candidate(ctx, view, request).await?;
        let readers = self.readers_of(&view.state, &request.id.project, &candidate.keys);
        let basis = StatusBasis {
            number: request.id.number,
            plan,
            rollout,
            ages: &ages(rollout, now),
            counts_losses: true,
        };
        let note =
            self.exchange.note(&request.id).and_then(|text| serde_json::from_str::<StageNote>(&text).ok());
        let earlier: Vec<u64> = rollout.stages.iter().map(|begun| begun.threshold).collect();
        let sizes = place_cohorts(plan, rollout.revision, &earlier, &readers, false)
            .into_iter()
            .map(|(_, size)| size)
            .collect();
        let note = note.filter(|note| note.stepped == rollout.stepped);
        Ok(PresentStage { status: cohort_status(basis, &readers), note, sizes })
    }

    /// The progress of a request in this view; `None` if it has no rollout.
    pub(crate) async fn progress(
        &self,
        ctx: &RequestContext,
        view: &View,
        request: &ChangeRequest,
    ) -> Result<Option<Box<RolloutProgress>>, Error> {
        let Some((plan, rollout)) = request.plan.as_ref().zip(request.rollout.as_ref()) else {
            return Ok(None);
        };
        let mut progress = RolloutProgress {
            phase: RolloutPhase::Ended,
            detail: String::new(),
            untested: Vec::new(),
            still_running: Vec::new(),
            bake_ends_at: None,
            deadline_at: None,
            expected: vec![0; plan.stages.len()],
            findings: rollout.findings.clone().unwrap_or_default(),
        };
        match request.end.as_ref().map(|end| end.ending) {
            Some(Ending::Applied) => {
                "Every stage has passed, and the change is applied.".clone_into(&mut progress.detail);
                progress.findings.counts.applied = rollout.stages.last().map_or(0, |last| last.expected);
            }
            Some(_) => "The rollout was stopped. Every instance gets the stable configs."
                .clone_into(&mut progress.detail),
            None => {
                let PresentStage { status: found, note, sizes } =
                    self.present_stage(ctx, view, request).await?;
                progress.findings.counts = found.counts;
                progress.findings.members = found.members;
                progress.expected = sizes;
                (progress.phase, progress.detail) = match &note {
                    Some(note) => (note.phase, note.detail.clone()),
                    None if rollout.is_paused => {
                        (RolloutPhase::Paused, "It is paused. A failure still aborts it.".to_owned())
                    }
                    None => {
                        (RolloutPhase::Waiting, "It waits for the leader to look at the stage.".to_owned())
                    }
                };
                (progress.bake_ends_at, progress.deadline_at) =
                    note.as_ref().map_or((None, None), |note| (note.bake_ends_at, note.deadline_at));
                let pending = || plan.checks.iter().map(pending_result).collect();
                progress.findings.checks =
                    note.map(|note| note.checks).filter(|checks| !checks.is_empty()).unwrap_or_else(pending);
            }
        }
        for (size, begun) in progress.expected.iter_mut().zip(&rollout.stages) {
            *size = begun.expected;
        }
        // The words of an instance may quote a document.
        let mut readable = BTreeMap::new();
        let now = self.clock.now();
        progress.findings.members.retain(|member| {
            *readable.entry(member.environment.clone()).or_insert_with(|| {
                let there = |layer: &domain::ConfigId| domain::ConfigId {
                    environment: member.environment.clone(),
                    ..layer.clone()
                };
                request.changed_layers().all(|layer| {
                    ctx.require(view, Permission::DocumentRead, Resource::Config(&there(layer)), now).is_ok()
                })
            })
        });
        progress.findings.members.truncate(LISTED_MAX);
        Ok(Some(Box::new(progress)))
    }
}
