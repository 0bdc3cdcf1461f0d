//! Bodies of change requests.

use super::dry_run::effect_body;
use super::rollout::{rollout_body, rollout_plan_body, stage_number};
use super::settings_effect::settings_effect;
use super::warning::impact_with_warnings;
use crate::problem::Problem;
use application::{ChangeDetail, ChangeOffer, ChangeSummary, Error};
use domain::{
    ChangeSubject, ChangeTarget, Ending, OvertakeKind, OvertakingChange, ReviewOutcome, TemporaryValues,
};
use guardian_api::{
    ApprovalBody, ChangeCheckBody, ChangeRequestBody, ChangeTargetBody, CommentBody, OvertakingChangeBody,
    ReviewBody, TemporaryChangeBody, TemporaryValueBody,
};

/// Maximum number of targets in a body.
const TARGETS_LISTED_MAX: usize = 100;

pub(crate) fn change_location(summary: &ChangeSummary) -> String {
    format!("/api/v1/projects/{}/changes/{}", summary.request.id.project, summary.request.id.number)
}

pub(crate) fn change_body(summary: &ChangeSummary) -> ChangeRequestBody {
    let request = &summary.request;
    let end = summary.request.end.as_ref();
    let targets = || request.targets.iter().filter(|target| !target.is_check());
    let approval = |approval: &domain::Approval| ApprovalBody {
        created_by: format!("user:{}", approval.user),
        created_at: approval.at.to_string(),
    };
    // Whoever reads a proposal must know which assistant has made it.
    let assistant = request.assistant.as_ref().filter(|_| request.needs_confirmation());
    let author_name = summary.author_key.as_ref().or(assistant.map(|assistant| &assistant.name));
    let key_name = author_name.into_iter().map(|name| (request.author.to_string(), name.as_str().to_owned()));

    ChangeRequestBody {
        id: request.id.number,
        project: request.id.project.to_string(),
        state: summary
            .ending
            .map_or(if request.is_rolling() { "rolling" } else { "open" }, Ending::name)
            .to_owned(),
        stale: summary.is_stale,
        overtaken_by: summary.overtaken_by.as_ref().map(overtaking_body).map(Box::new),
        starts_by_itself: request.starts_by_itself(),
        waits_for: summary.waits_for,
        for_seconds: request.duration_ms().map(|duration| duration / 1000),
        ends: request.ends().map(temporary_body).map(Box::new),
        ready: summary.is_ready,
        locked_by: summary.locked_by,
        follows: request.awaited().collect(),
        digest: request.digest.to_string(),
        message: request.message.as_str().to_owned(),
        created_by: request.author.to_string(),
        created_at: request.created_at.to_string(),
        not_before: request.window.not_before.map(|at| at.to_string()),
        not_after: request.window.not_after.map(|at| at.to_string()),
        expires_at: request.expires_at().to_string(),
        targets: targets().take(TARGETS_LISTED_MAX).map(target_body).collect(),
        target_count: targets().count() as u64,
        approvals: request.approvals.iter().map(approval).collect(),
        impact: impact_with_warnings(&summary.impact, &summary.warnings),
        comment_count: request.comments.len() as u64,
        closed_at: summary.ending.map(|_| end.map_or(request.expires_at(), |end| end.at).to_string()),
        closed_by: end.filter(|end| end.ending != Ending::Expired).map(|end| end.by.to_string()),
        reason: reason(summary),
        plan: request.plan.as_deref().map(rollout_plan_body),
        given_plan: request
            .given_plan()
            .filter(|given| request.plan.as_deref() != Some(given))
            .map(rollout_plan_body),
        waive: request.waive.iter().map(ToString::to_string).collect(),
        stage: stage_number(summary),
        guard: summary.request.guard().map(|guard| super::rollout::guard_body(guard, summary)),
        rollout: rollout_body(summary),
        applied_revision: end.filter(|end| end.ending == Ending::Applied).map(|end| end.revision.0),
        replaces: request.replaces,
        assistant: request.assistant.as_deref().map(assistant_body),
        confirmed_as: summary.confirmed_as,
        console_path: format!("/ui/projects/{}/changes/{}", request.id.project, request.id.number),
        names: key_name.collect(),
        effects: None,
        comments: None,
        checks: None,
        actions: None,
    }
}

fn overtaking_body(by: &OvertakingChange) -> OvertakingChangeBody {
    let OvertakingChange { kind, layer, pointer, number, version, .. } = by;
    let config = format!("{} in {}", layer.key, layer.environment);
    let value = if pointer.is_empty() { config.clone() } else { format!("{pointer} of {config}") };
    let change = match (number, version) {
        (Some(number), _) => format!("change request {number}"),
        (None, Some(version)) if matches!(kind, OvertakeKind::Edit) => format!("version {version}"),
        (None, _) => "a change".to_owned(),
    };
    let change = by.by.as_ref().map_or_else(|| change.clone(), |author| format!("{change} by {author}"));
    let (kind, detail) = match kind {
        OvertakeKind::Edit => ("edit", format!("{change} has changed {value} meanwhile")),
        OvertakeKind::Kill => ("kill", format!("{change} has killed {config} meanwhile")),
        OvertakeKind::Rollback => ("rollback", format!("{change} has rolled back {config} meanwhile")),
        OvertakeKind::Emergency => {
            ("emergency", format!("{change} has changed {config} meanwhile, in an emergency"))
        }
        OvertakeKind::Failed => ("failed", format!("it builds {value} on {change}, which was not applied")),
        OvertakeKind::Repeated => {
            ("repeated", format!("it repeats the values that {change} set in {config}, and that was stopped"))
        }
    };
    OvertakingChangeBody {
        kind: kind.to_owned(),
        environment: layer.environment.to_string(),
        key: layer.key.to_string(),
        pointer: pointer.clone(),
        created_by: by.by.as_ref().map(ToString::to_string),
        change_request: *number,
        version: version.map(|version| version.0),
        detail,
    }
}

fn temporary_body(ends: &TemporaryValues) -> TemporaryChangeBody {
    let value = |value: &domain::TemporaryValue| TemporaryValueBody {
        environment: value.layer.environment.to_string(),
        key: value.layer.key.to_string(),
        pointer: value.pointer.clone(),
    };
    let values = ends.values.iter().map(value).collect();
    TemporaryChangeBody { created_by: ends.author.to_string(), change_request: ends.number, values }
}

/// Why the request ended. The words of an instance are only for callers who may read its documents.
fn reason(summary: &ChangeSummary) -> Option<String> {
    let end = summary.request.end.as_ref().filter(|end| !end.reason.is_empty())?;
    let mut members = summary.progress.iter().flat_map(|progress| &progress.findings.members);
    let words = members
        .find_map(|member| member.reason.as_ref().filter(|_| member.standing.is_failure()))
        .filter(|_| end.by == domain::Actor::System);
    Some(
        words.map_or_else(
            || end.reason.as_str().to_owned(),
            |words| format!("{} ({words})", end.reason.as_str()),
        ),
    )
}

/// `instance` is the id of the request, for the problem in a failed check.
pub(crate) fn change_detail_body(detail: ChangeDetail, instance: &str) -> Result<ChangeRequestBody, Problem> {
    let ChangeDetail { summary, effects, command, before, validation, stale_cause, offers, now } = detail;
    let settings = settings_effect(&command, before.as_deref())?;

    let comment = |comment: &domain::ChangeComment| CommentBody {
        text: comment.text.as_str().to_owned(),
        created_by: comment.by.to_string(),
        created_at: comment.at.to_string(),
    };
    let action = |offer: ChangeOffer| match offer {
        ChangeOffer::Approve => "approve",
        ChangeOffer::Apply => "apply",
        ChangeOffer::Comment => "comment",
        ChangeOffer::Reject => "reject",
        ChangeOffer::Withdraw => "withdraw",
        ChangeOffer::Pause => "pause",
        ChangeOffer::Resume => "resume",
        ChangeOffer::Advance => "advance",
        ChangeOffer::Abort => "abort",
        ChangeOffer::Undo => "undo",
        ChangeOffer::Retry => "retry",
        ChangeOffer::Confirm => "confirm",
    };

    Ok(ChangeRequestBody {
        effects: Some(settings.iter().chain(&effects).map(effect_body).collect()),
        comments: Some(summary.request.comments.iter().map(comment).collect()),
        checks: Some(if summary.ending.is_none() {
            checks(&summary, stale_cause.as_ref(), validation, instance, now)
        } else {
            Vec::new()
        }),
        actions: Some(offers.into_iter().map(|offer| action(offer).to_owned()).collect()),
        ..change_body(&summary)
    })
}

fn checks(
    summary: &ChangeSummary,
    stale_cause: Option<&ChangeSubject>,
    validation: Option<Result<(), Error>>,
    instance: &str,
    now: domain::Timestamp,
) -> Vec<ChangeCheckBody> {
    let check = |name: &str, failure: Option<String>, success: &str| ChangeCheckBody {
        name: name.to_owned(),
        passed: failure.is_none(),
        detail: failure.unwrap_or_else(|| success.to_owned()),
        problem: None,
    };
    let impact = &summary.impact;
    let request = &summary.request;

    let changed = match stale_cause {
        Some(ChangeSubject::Config(id)) => format!("The config {} in {}", id.key, id.environment),
        Some(ChangeSubject::Environment(id)) => format!("The environment {}", id.name),
        Some(ChangeSubject::Schema(id)) => format!("The schema {}", id.name),
        Some(ChangeSubject::Policy(id)) => format!("The policy of {}", id.name),
        Some(ChangeSubject::Project(_)) => "The project".to_owned(),
        None => "Something that it depends on".to_owned(),
    };
    let stale = summary.is_stale.then(|| match (summary.lost_step, &summary.overtaken_by) {
        (_, Some(by)) => {
            format!("It is stale: {}. The author must submit it again.", overtaking_body(by).detail)
        }
        (Some(step), None) => {
            format!("It follows change request {step}, which cannot be applied. Submit it again.")
        }
        (None, None) => {
            format!("{changed} was changed after the submission. The author must submit it again.")
        }
    });

    let valid = validation.map(|result| {
        let problem = result.err().map(Problem::from);
        let failure =
            problem.as_ref().map(|problem| format!("Applying it would be refused: {}.", problem.detail()));
        let problem = problem.and_then(|problem| problem.body(instance)).map(Box::new);
        ChangeCheckBody {
            problem,
            ..check("valid", failure, "It passes validation against the present schemas.")
        }
    });

    let missing = match impact.approvals_needed {
        0 => None,
        1 => Some("1 more approval is needed.".to_owned()),
        more => Some(format!("{more} more approvals are needed.")),
    };

    let when = if request.window.not_before > Some(now) { " at the scheduled time" } else { "" };
    let frozen = impact.demands.iter().find_map(|demand| {
        let name = &demand.environment.name;
        let freeze = demand.freeze.as_ref()?;
        Some(format!("{name} is frozen{when} until {}: {}", freeze.until, freeze.reason.as_str()))
    });

    let early = request
        .window
        .not_before
        .filter(|start| now < *start)
        .map(|start| format!("It is scheduled for {start}."))
        .or_else(|| {
            request
                .awaited()
                .next()
                .or(summary.waits_for)
                .map(|step| format!("It waits for change request {step}."))
        });

    let loose = impact.demands.iter().find(|demand| demand.lacks_plan).map(|demand| {
        format!(
            "{} now demands a more careful plan. The author must submit it again.",
            demand.environment.name
        )
    });
    let has_min_plan = impact.demands.iter().any(|demand| demand.min_plan.is_some());

    let unconfirmed = request.needs_confirmation().then(|| {
        let failure = "An assistant has proposed it. Nothing happens until a person confirms it.";
        check("confirmation", Some(failure.to_owned()), "")
    });

    let all = [
        unconfirmed,
        Some(check("current", stale, "Nothing that it changes was changed since the submission.")),
        valid,
        Some(check("approvals", missing, "It has the approvals that it needs.")),
        Some(check("freeze", frozen, &format!("No environment that it reaches is frozen{when}."))),
        request
            .rollout
            .is_none()
            .then(|| check("window", early, &format!("It can be applied until {}.", request.expires_at()))),
        has_min_plan.then(|| check("plan", loose, "It meets the minimum plans of the policies.")),
    ];
    all.into_iter().flatten().collect()
}

fn target_body(target: &ChangeTarget) -> ChangeTargetBody {
    let (kind, environment, name) = match &target.subject {
        ChangeSubject::Config(id) => ("config", Some(&id.environment), id.key.as_str()),
        ChangeSubject::Environment(id) => ("environment", None, id.name.as_str()),
        ChangeSubject::Schema(id) => ("schema", None, id.name.as_str()),
        ChangeSubject::Policy(id) => ("policy", Some(&id.name), id.name.as_str()),
        ChangeSubject::Project(name) => ("project", None, name.as_str()),
    };
    ChangeTargetBody {
        kind: kind.to_owned(),
        environment: environment.map(ToString::to_string),
        name: name.to_owned(),
    }
}

fn assistant_body(assistant: &domain::ProposingAssistant) -> guardian_api::AssistantBody {
    guardian_api::AssistantBody {
        actor: assistant.actor.to_string(),
        name: assistant.name.as_str().to_owned(),
    }
}

pub(crate) fn review_body(review_outcome: &ReviewOutcome) -> ReviewBody {
    let empty = ReviewBody {
        change_request: None,
        approved_by: Vec::new(),
        emergency: None,
        without_stages: None,
        assistant: None,
    };
    match review_outcome {
        ReviewOutcome::Request { number, approvers, assistant, .. } => ReviewBody {
            assistant: assistant.as_deref().map(assistant_body),
            change_request: Some(*number),
            approved_by: approvers.iter().map(|user| format!("user:{user}")).collect(),
            ..empty
        },
        ReviewOutcome::Candidate { number } => ReviewBody { change_request: Some(*number), ..empty },
        ReviewOutcome::Emergency { reason } => {
            ReviewBody { emergency: Some(reason.as_str().to_owned()), ..empty }
        }
        ReviewOutcome::Exempt { kind } => {
            ReviewBody { without_stages: Some(kind.name().to_owned()), ..empty }
        }
    }
}
