//! Submitting a change request, and the room that requests and comments need.

use super::commands::reviewable;
use super::target::ChangeTarget;
use super::{ChangeBody, ChangeComment, ChangeEvent, ChangeRequest, ChangeWindow, Submission, intent};
use crate::entities::rules::{Decision, within};
use crate::limits::{
    CHANGE_BYTES_PER_PROJECT_MAX, CHANGES_PER_PROJECT_MAX, COMMENTS_PER_CHANGE_MAX, CONTRACTS_PER_CONFIG_MAX,
    HISTORY_ROW_BYTES, OPEN_CHANGES_PER_PROJECT_MAX, WINDOW_DAYS_MAX,
};
use crate::state::demands::ChangeCase;
use crate::{
    Authority, ChangeRequestId, ChangeSubject, Command, CommentText, ConfigId, Digest, EarlierStep, Event,
    Limit, Permission, ProjectName, Rejection, ReviewRefusal, RolloutPlan, ScheduledVersion, Timestamp,
};
use std::collections::{BTreeMap, BTreeSet};

const DAY_MS: i64 = 24 * 60 * 60 * 1000;

impl Decision<'_> {
    pub(super) fn submit(&self, submission: &Submission) -> Result<Vec<Event>, Rejection> {
        let (_, subjects) = reviewable(&submission.command)?;
        for (subject, _) in subjects.iter().filter(|(_, needed)| *needed != Permission::DocumentRead) {
            self.require(Permission::ChangePropose, subject.resource())?;
        }

        let (state, follows) = self.state.before_step(submission)?;
        Decision { state: &state, ..*self }.submit_after(submission, follows)
    }

    /// The state is the one that the earlier steps will leave.
    fn submit_after(
        &self,
        submission: &Submission,
        follows: Vec<EarlierStep>,
    ) -> Result<Vec<Event>, Rejection> {
        let Submission { command, message, window, replaces, waive, retries, .. } = submission;
        let state = self.state;
        let at = self.proposal.at;
        let (project, subjects) = reviewable(command)?;

        // The command is decided now, but its events are not committed. They show what the request would change. Its
        // permissions must be checked here, because it is applied with `Authority::Granted`.
        let planned = Decision { authority: Authority::Proposer, ..*self }.events(command)?;
        state.may_rebind(self.proposal, &planned)?;
        if let Some(exemption) = submission.exemption {
            state.require_exemption(exemption, &planned, at)?;
        }
        check_window(*window, at)?;
        within(Limit::Waivers, waive.len().saturating_sub(1), CONTRACTS_PER_CONFIG_MAX)?;

        let is_exemptible = submission.era().uses_exceptions() && waive.is_empty();
        let coverable = if is_exemptible { state.plain_layers(&planned) } else { BTreeSet::new() };
        let guarded: BTreeSet<_> =
            planned.iter().filter_map(|event| state.guarded(self.proposal, event)).collect();
        let plan = self.plan_of(submission, &project, &guarded, &coverable)?;
        let replaced =
            replaces.map(|number| self.own_change(&ChangeRequestId { project: project.clone(), number }));
        let replaced = replaced.transpose()?;

        let base = match command.unlayered() {
            Command::DefineEnvironment(new) => new.base.as_ref().map(|base| new.id.sibling(base)),
            _ => None,
        };
        let mut versions: BTreeMap<_, _> =
            planned.iter().filter(|_| submission.is_step()).filter_map(ScheduledVersion::of).collect();
        let target = |(subject, permission)| ChangeTarget {
            scheduled: versions.remove(&subject),
            version: state.subject_version(&subject),
            is_guarded: guarded.contains(&subject),
            base: base.clone(),
            is_plain: matches!(&subject, ChangeSubject::Config(id) if coverable.contains(id)),
            was_pinned: submission.era().records_pins() && self.is_pinned(&subject),
            subject,
            permission,
        };
        let targets: Vec<ChangeTarget> = subjects.into_iter().map(target).collect();

        let rows =
            if let Command::PurgeDeleted(purge) = &**command { purge.configs.len() } else { targets.len() };
        let plan_bytes =
            plan.iter().flat_map(|plan| &plan.checks).map(|check| check.query.len()).sum::<usize>();

        let mut request = ChangeRequest {
            id: ChangeRequestId {
                project: project.clone(),
                number: state.next_number(state.last_numbers(&project).change),
            },
            digest: Digest::default(),
            message: message.clone(),
            author: self.proposal.actor.clone(),
            excluded: state.users_behind(&self.proposal.actor),
            // Decides the command once more, this time with the author's own permissions.
            is_by_writer: self.events(command).is_ok(),
            created_at: at,
            revision: state.revision().next(),
            window: *window,
            environments: state.reach(&guarded).into_iter().map(|id| id.name).collect(),
            body_bytes: (command.properties().content_bytes() + plan_bytes) as u64
                + (rows as u64 + 1) * HISTORY_ROW_BYTES,
            targets,
            approvals: Vec::new(),
            comments: replaced.map(|old| old.comments.clone()).unwrap_or_default(),
            replaces: *replaces,
            plan: plan.map(Box::new),
            waive: waive.clone(),
            rollout: None,
            end: None,
            has_cohort_rules: submission.has_cohort_rules,
            retries: *retries,
            direction: submission.direction,
            exemption: submission.exemption.map(|exemption| exemption.kind),
            rules_version: submission.rules_version,
            follows,
            assistant: None,
        };
        let confirmed = self.attribute(&mut request, submission)?;

        // A retry may take over the end of the earlier window. The digest covers the window, so it comes last.
        self.carry_approvals(&mut request, command)?;
        request.digest = intent::digest(command, &request);
        self.submitted(request, command, confirmed.or(replaced))
    }

    /// The events that store a new request, end the one that it replaces or confirms, and make room.
    fn submitted(
        &self,
        request: ChangeRequest,
        command: &Command,
        replaced: Option<&ChangeRequest>,
    ) -> Result<Vec<Event>, Rejection> {
        let withdrawn = replaced.filter(|old| old.end.is_none());
        let open = self.state.changes(&request.id.project).filter(|other| other.end.is_none()).count();
        within(Limit::OpenChanges, open - usize::from(withdrawn.is_some()), OPEN_CHANGES_PER_PROJECT_MAX)?;
        let removed = self.make_room(&request.id.project, 1, request.bytes(), None)?;

        let how = if request.retries.is_some() && request.replaces.is_none() {
            "confirmed as"
        } else {
            "replaced by"
        };
        let withdrawn =
            withdrawn.map(|old| old.withdrawn(&format!("{how} change request {}", request.id.number)));
        let body = ChangeBody { id: request.id.body(), command: command.unlayered().clone() };
        let submitted = ChangeEvent::Submitted { request: Box::new(request), body: Box::new(body) };
        Ok([Event::Change(submitted)].into_iter().chain(withdrawn).chain(removed).collect())
    }

    fn is_pinned(&self, subject: &ChangeSubject) -> bool {
        let ChangeSubject::Config(id) = subject else { return false };
        self.state.config(id).and_then(|layer| layer.binding.as_ref()?.pinned).is_some()
    }

    /// The plan of a new request: the one asked for, or a minimum plan that meets all policies.
    fn plan_of(
        &self,
        submission: &Submission,
        project: &ProjectName,
        guarded: &BTreeSet<ChangeSubject>,
        coverable: &BTreeSet<&ConfigId>,
    ) -> Result<Option<RolloutPlan>, ReviewRefusal> {
        let asked = submission.plan.as_deref();
        if !submission.command.writes_documents() {
            return asked.map_or(Ok(None), |_| Err(ReviewRefusal::NotOfDocuments));
        }
        asked.map_or(Ok(()), |plan| self.state.check_plan(project, plan))?;

        let demands = |plan: Option<&RolloutPlan>| {
            let case = ChangeCase {
                subjects: guarded.iter().collect(),
                plain: coverable.clone(),
                plan,
                request: None,
                is_exempt: submission.exemption.is_some(),
                is_outline: false,
                era: submission.era(),
            };
            self.state.impact_on(&case, self.proposal.at).demands
        };
        let unmet = |plan: &RolloutPlan| {
            demands(Some(plan)).into_iter().find_map(|demand| Some((demand.environment, demand.shortfall?)))
        };
        // If no minimum plan meets all policies, the first one is taken, and the refusal below says what it lacks.
        let strictest = || {
            let mut minima: Vec<_> = demands(None).into_iter().filter_map(|demand| demand.min_plan).collect();
            minima.dedup();
            minima.iter().find(|min| unmet(min).is_none()).or(minima.first()).cloned()
        };

        let Some(plan) = asked.cloned().or_else(strictest) else { return Ok(None) };
        match unmet(&plan) {
            None => Ok(Some(plan)),
            Some((environment, shortfall)) if submission.era().explains_shortfall() => {
                Err(ReviewRefusal::PlanFallsShort { environment, shortfall })
            }
            Some((environment, _)) => Err(ReviewRefusal::PlanTooLoose(environment)),
        }
    }

    /// A request that has ended can still be discussed.
    pub(super) fn comment(&self, id: &ChangeRequestId, text: &CommentText) -> Result<Vec<Event>, Rejection> {
        let who = self.proposal.principal();
        let at = self.proposal.at;
        let request = self.state.visible_change(who, id, at)?;
        self.state.may_comment(who, request, at)?;
        within(Limit::Comments, request.comments.len(), COMMENTS_PER_CHANGE_MAX)?;
        let removed = self.make_room(&id.project, 0, text.as_str().len() as u64, Some(id))?;
        let comment = ChangeComment { text: text.clone(), by: self.proposal.actor.clone(), at };
        let commented = ChangeEvent::Commented { label: request.label(), comment };
        Ok([Event::Change(commented)].into_iter().chain(removed).collect())
    }

    /// The events that remove the oldest ended requests, except `kept`, until the new ones fit.
    fn make_room(
        &self,
        project: &ProjectName,
        requests: usize,
        bytes: u64,
        kept: Option<&ChangeRequestId>,
    ) -> Result<Vec<Event>, Rejection> {
        let mut count = self.state.changes(project).count() + requests;
        let mut used: u64 = self.state.changes(project).map(ChangeRequest::bytes).sum();
        // A request with a guard has ended, but must stay: its undo needs it.
        let ended = || {
            let is_removable = |request: &&ChangeRequest| {
                request.end.is_some() && !request.is_guarded() && Some(&request.id) != kept
            };
            self.state.changes(project).filter(is_removable)
        };
        // The proposals of assistants go first, so that a loop of them does not displace what people may want to undo.
        let of_people = ended().filter(|request| !request.needs_confirmation());
        let mut ended = ended().filter(|request| request.needs_confirmation()).chain(of_people);

        let mut removed = Vec::new();
        while count > CHANGES_PER_PROJECT_MAX || used + bytes > CHANGE_BYTES_PER_PROJECT_MAX {
            let Some(oldest) = ended.next() else {
                let project = project.clone();
                let max = CHANGE_BYTES_PER_PROJECT_MAX;
                return Err(Rejection::QuotaExceeded { project, limit: Limit::ChangeBytes, max, used });
            };
            count -= 1;
            used -= oldest.bytes();
            removed.push(oldest.removed());
        }
        Ok(removed)
    }
}

fn check_window(window: ChangeWindow, now: Timestamp) -> Result<(), ReviewRefusal> {
    let ChangeWindow { not_before, not_after } = window;
    if not_after.is_some_and(|end| end <= now || Some(end) <= not_before) {
        return Err(ReviewRefusal::EmptyWindow);
    }
    if not_before.max(not_after) > Some(Timestamp(now.0.saturating_add(WINDOW_DAYS_MAX * DAY_MS))) {
        return Err(ReviewRefusal::DistantWindow);
    }
    Ok(())
}
