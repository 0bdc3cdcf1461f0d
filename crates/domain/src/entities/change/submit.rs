//! Submitting a change request, and the room that requests and comments need.

use super::edit::{EditTerms, RequestEdit, RequestStart};
use super::plan::SettledPlan;
use super::subjects::{Subjects, reviewable};
use super::target::ChangeTarget;
use super::{ChangeBody, ChangeComment, ChangeEvent, ChangeRequest, ChangeWindow, Submission, intent};
use crate::entities::rules::{Decision, within};
use crate::limits::{
    CHANGE_BYTES_PER_PROJECT_MAX, CHANGES_PER_PROJECT_MAX, COMMENTS_PER_CHANGE_MAX, CONTRACTS_PER_CONFIG_MAX,
    HISTORY_ROW_BYTES, OPEN_CHANGES_PER_PROJECT_MAX, WINDOW_DAYS_MAX,
};
use crate::{
    Authority, ChangeRequestId, ChangeSubject, Command, CommentText, Digest, EarlierStep, Event, Limit,
    Permission, ProjectName, Rejection, ReviewRefusal, RolloutPlan, ScheduledVersion, Timestamp,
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
        let (state, builds_on) = state.behind_queue(submission, self.proposal)?;
        Decision { state: &state, ..*self }.submit_after(submission, follows, builds_on)
    }

    /// The state is the one that the earlier steps, or the earlier requests of the queue, will leave.
    fn submit_after(
        &self,
        submission: &Submission,
        follows: Vec<EarlierStep>,
        builds_on: Vec<EarlierStep>,
    ) -> Result<Vec<Event>, Rejection> {
        let Submission { command, window, replaces, waive, .. } = submission;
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
        if submission.start() == RequestStart::Automatic {
            self.require_automatic(command, &planned)?;
        }

        let targets = self.targets_of(submission, subjects, &planned);
        let (plan, given_plan, order) = match self.plan_of(submission, &project, &targets)? {
            Some(SettledPlan { plan, given, order }) => (Some(plan), given, order),
            None => Default::default(),
        };
        let replaced =
            replaces.map(|number| self.own_change(&ChangeRequestId { project: project.clone(), number }));
        let replaced = replaced.transpose()?;

        let edit = |terms: &EditTerms| RequestEdit {
            terms: terms.clone(),
            builds_on,
            given_plan,
            order,
            ..RequestEdit::default()
        };
        let mut request = ChangeRequest {
            // Decides the command once more, this time with the author's own permissions.
            is_by_writer: self.events(command).is_ok(),
            comments: replaced.map_or_default(|old| old.comments.clone()),
            follows,
            edit: submission.edit.as_deref().map(edit).map(Box::new),
            ..self.new_request(submission, &project, targets, plan)
        };
        let confirmed = self.attribute(&mut request, submission)?;

        // A retry may take over the end of the earlier window. The digest covers the window, so it comes last.
        self.carry_approvals(&mut request, command)?;
        self.settle_start(&mut request, submission.start())?;
        request.digest = intent::digest(command, &request);
        self.submitted(request, command, confirmed.or(replaced))
    }

    /// Refuses a change as if it had been sent without a request, unless it lacks only the stages of automatic policies.
    fn require_automatic(&self, command: &Command, planned: &[Event]) -> Result<(), Rejection> {
        self.events(command)?;
        match self.state.impact(self.proposal, planned).refusal(false) {
            None | Some(ReviewRefusal::AutomaticRolloutRequired(_)) => Ok(()),
            Some(refusal) => Err(refusal.into()),
        }
    }

    /// Decides whether a new request starts by itself, and checks that the queue has room for it.
    fn settle_start(&self, request: &mut ChangeRequest, asked: RequestStart) -> Result<(), Rejection> {
        if asked == RequestStart::Manual {
            return Ok(());
        }
        let is_ready = self.state.is_ready(request, self.proposal.at);
        let starts = is_ready || (asked == RequestStart::WhenReady && !request.needs_confirmation());
        request.edit.get_or_insert_default().terms.start =
            if starts { RequestStart::WhenReady } else { RequestStart::Manual };

        // A kill must get through, whatever else waits.
        if is_ready && request.exemption.is_none() && !request.is_kill() {
            self.require_room_in_queue(&request.id.project)?;
        }
        Ok(())
    }

    /// The targets of a request whose command has these events.
    pub(super) fn targets_of(
        &self,
        submission: &Submission,
        subjects: Subjects,
        planned: &[Event],
    ) -> Vec<ChangeTarget> {
        let state = self.state;
        let is_exemptible = submission.era().uses_exceptions() && submission.waive.is_empty();
        let coverable = if is_exemptible { state.plain_layers(planned) } else { BTreeSet::new() };
        let guarded: BTreeSet<_> =
            planned.iter().filter_map(|event| state.guarded(self.proposal, event)).collect();
        let base = match submission.command.unlayered() {
            Command::DefineEnvironment(new) => new.base.as_ref().map(|base| new.id.sibling(base)),
            _ => None,
        };

        let is_built_on =
            submission.is_step() || submission.edit.as_ref().is_some_and(|terms| terms.has_edits);
        let mut versions: BTreeMap<_, _> =
            planned.iter().filter(|_| is_built_on).filter_map(ScheduledVersion::of).collect();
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
        subjects.into_iter().map(target).collect()
    }

    /// A request of the actor with the next number, without its digest.
    pub(super) fn new_request(
        &self,
        submission: &Submission,
        project: &ProjectName,
        targets: Vec<ChangeTarget>,
        plan: Option<RolloutPlan>,
    ) -> ChangeRequest {
        let state = self.state;
        ChangeRequest {
            id: ChangeRequestId {
                project: project.clone(),
                number: state.next_number(state.last_numbers(project).change),
            },
            digest: Digest::default(),
            message: submission.message.clone(),
            author: self.proposal.actor.clone(),
            excluded: state.users_behind(&self.proposal.actor),
            is_by_writer: false,
            created_at: self.proposal.at,
            revision: state.revision().next(),
            window: submission.window,
            environments: state.reach_of_targets(&targets).into_iter().map(|id| id.name).collect(),
            body_bytes: body_bytes(&submission.command, plan.as_ref(), targets.len()),
            targets,
            approvals: Vec::new(),
            comments: Vec::new(),
            replaces: submission.replaces,
            plan: plan.map(Box::new),
            waive: submission.waive.clone(),
            rollout: None,
            end: None,
            has_cohort_rules: submission.has_cohort_rules,
            retries: submission.retries,
            direction: submission.direction,
            exemption: submission.exemption.map(|exemption| exemption.kind),
            rules_version: submission.rules_version,
            follows: Vec::new(),
            assistant: None,
            edit: None,
        }
    }

    /// Checks that the project may have one more open request, or one in the place of another.
    pub(super) fn require_room_for_request(
        &self,
        project: &ProjectName,
        replaces: bool,
    ) -> Result<(), Rejection> {
        let open = self.state.open_changes_of(project).count();
        within(Limit::OpenChanges, open - usize::from(replaces), OPEN_CHANGES_PER_PROJECT_MAX)
    }

    /// The events that store a new request, end the one that it replaces or confirms, and make room.
    fn submitted(
        &self,
        request: ChangeRequest,
        command: &Command,
        replaced: Option<&ChangeRequest>,
    ) -> Result<Vec<Event>, Rejection> {
        let withdrawn = replaced.filter(|old| old.end.is_none());
        self.require_room_for_request(&request.id.project, withdrawn.is_some())?;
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
    pub(super) fn make_room(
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
        // A guard that waits for a start must not keep a new request out.
        let waiting = self
            .state
            .guards_of(project)
            .filter(|request| request.awaits_start() && Some(&request.id) != kept);
        let mut ended =
            ended().filter(|request| request.needs_confirmation()).chain(of_people).chain(waiting);

        let mut removed = Vec::new();
        while count > CHANGES_PER_PROJECT_MAX || used + bytes > CHANGE_BYTES_PER_PROJECT_MAX {
            let Some(oldest) = ended.next() else {
                let project = project.clone();
                let max = CHANGE_BYTES_PER_PROJECT_MAX;
                return Err(Rejection::QuotaExceeded { project, limit: Limit::ChangeBytes, max, used });
            };
            count -= 1;
            used -= oldest.bytes();
            if oldest.awaits_start() {
                removed.extend(self.stop_waiting(oldest));
            }
            removed.push(oldest.removed());
        }
        Ok(removed)
    }
}

/// What a command with this many targets, and its plan, count for in the quota.
pub(super) fn body_bytes(command: &Command, plan: Option<&RolloutPlan>, targets: usize) -> u64 {
    let rows = if let Command::PurgeDeleted(purge) = command { purge.configs.len() } else { targets };
    let plan_bytes = plan.iter().flat_map(|plan| &plan.checks).map(|check| check.query.len()).sum::<usize>();
    (command.properties().content_bytes() + plan_bytes) as u64 + (rows as u64 + 1) * HISTORY_ROW_BYTES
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
