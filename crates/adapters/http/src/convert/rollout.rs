//! Bodies of rollout plans, of their progress, and of the readers that a change reaches.

use super::invalid;
use super::measure::{detection_body, ignored_measures, measure_body, measure_names, point_body};
use crate::problem::Problem;
use application::{ChangeSummary, RolloutPhase};
use domain::{
    CheckName, CohortCounts, CohortMember, ConfigId, ConsumerName, ContractResult, Ending, EnvironmentName,
    GroupFindings, GuardState, LabelName, LabelValue, MetricCheck, MetricResult, MetricServerName,
    MetricValue, MetricVerdict, NameError, PlanStage, Readers, Rollout, RolloutGuard, RolloutPlan, RouteName,
    SignalResult, SignalVerdict, SwitchBack, TimedValue, UntestedRule,
};
use guardian_api::{
    CohortCountsBody, CohortGroupBody, CohortInstanceBody, ComparisonBody, ContractVerdictBody, GuardBody,
    MeasurementBody, MetricCheckBody, MetricResultBody, ReadersBody, RolloutBody, RolloutPlanBody,
    SignalBody, StageBody, StageProgressBody, SwitchBackBody, UntestedBody, UntestedKeyBody,
};
use std::collections::BTreeSet;

const CHECK_INTERVAL_SECONDS: u32 = 10;

/// `field` names the plan in the request.
pub(crate) fn rollout_plan(field: &str, body: &RolloutPlanBody) -> Result<RolloutPlan, Problem> {
    let mut plan = checked_plan(field, body)?;
    plan.ignore.take_if(|ignored| ignored.is_empty());
    plan.ignore_routes.take_if(|routes| routes.is_empty());
    Ok(plan)
}

/// The plan with an empty `ignore` or `ignore_routes` left as it is, because that clears the one of a minimum plan.
pub(super) fn checked_plan(field: &str, body: &RolloutPlanBody) -> Result<RolloutPlan, Problem> {
    let plan = unchecked_plan(field, body)?;
    plan.fault().map_or(Ok(plan), |fault| Err(invalid(field, &format!("is refused: {fault}"))))
}

/// The plan, whether or not it is within the limits.
pub(super) fn unchecked_plan(field: &str, body: &RolloutPlanBody) -> Result<RolloutPlan, Problem> {
    let refused = |why: &dyn std::fmt::Display| invalid(field, &format!("is refused: {why}"));
    let stage = |stage: &StageBody| {
        let label = |(name, value): (&String, &String)| {
            Ok::<_, NameError>((LabelName::parse(name)?, LabelValue::parse(value)?))
        };
        Ok(PlanStage {
            bake_seconds: stage.bake_seconds,
            environments: stage
                .environments
                .iter()
                .map(|name| EnvironmentName::parse(name))
                .collect::<Result<_, _>>()?,
            manual: stage.manual.unwrap_or_default(),
            percent: stage.percent.unwrap_or(100),
            selector: stage.selector.iter().map(label).collect::<Result<_, _>>()?,
        })
    };

    // JSON has no numbers that are not finite.
    let check = |check: &MetricCheckBody| {
        Ok(MetricCheck {
            interval_seconds: check.interval_seconds.unwrap_or(CHECK_INTERVAL_SECONDS),
            max: check.max.and_then(MetricValue::new),
            min: check.min.and_then(MetricValue::new),
            name: CheckName::parse(&check.name)?,
            query: check.query.clone(),
            server: MetricServerName::parse(&check.server)?,
        })
    };

    let stages: Result<_, NameError> = body.stages.iter().map(stage).collect();
    let checks: Result<_, NameError> = body.checks.iter().map(check).collect();
    let routes =
        body.ignore_routes.as_ref().map(|names| names.iter().map(|name| RouteName::parse(name)).collect());
    let plain = RolloutPlan::new(stages.map_err(|error| refused(&error))?);

    Ok(RolloutPlan {
        abort_after_failures: body.abort_after_failures.unwrap_or(plain.abort_after_failures),
        checks: checks.map_err(|error| refused(&error))?,
        enrolled_only: body.enrolled_only.unwrap_or_default(),
        timeout_seconds: body.timeout_seconds.unwrap_or(plain.timeout_seconds),
        stages: plain.stages,
        guard_seconds: body.guard_seconds,
        ignore: body.ignore.as_deref().map(ignored_measures).transpose().map_err(|why| refused(&why))?,
        ignore_routes: Option::<Result<_, _>>::transpose(routes)
            .map_err(|error: domain::TextError| refused(&error))?,
        max_unavailable_percent: body.max_unavailable_percent,
        min_events: body.min_events,
        signals: body.signals,
        untested: body
            .untested
            .map(|rule| if rule == UntestedBody::Allow { UntestedRule::Allow } else { UntestedRule::Refuse }),
    })
}

pub(crate) fn waived<'a>(
    consumers: impl IntoIterator<Item = &'a str>,
) -> Result<BTreeSet<ConsumerName>, NameError> {
    consumers.into_iter().map(ConsumerName::parse).collect()
}

/// The optional members are present only if they were given.
pub(super) fn rollout_plan_body(plan: &RolloutPlan) -> RolloutPlanBody {
    let stage = |stage: &PlanStage| {
        let mut body = StageBody::new(stage.bake_seconds);
        body.percent = Some(stage.percent);
        body.manual = stage.manual.then_some(true);
        body.environments = stage.environments.iter().map(ToString::to_string).collect();
        body.selector =
            stage.selector.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect();
        body
    };
    let check = |check: &MetricCheck| {
        let mut body = MetricCheckBody::new(check.name.as_str(), check.server.as_str(), &check.query);
        body.max = check.max.map(MetricValue::get);
        body.min = check.min.map(MetricValue::get);
        body.interval_seconds = Some(check.interval_seconds);
        body
    };

    let mut body = RolloutPlanBody::new(plan.stages.iter().map(stage).collect::<Vec<_>>());
    body.checks = plan.checks.iter().map(check).collect();
    body.enrolled_only = plan.enrolled_only.then_some(true);
    body.abort_after_failures = Some(plan.abort_after_failures);
    body.timeout_seconds = Some(plan.timeout_seconds);
    body.guard_seconds = plan.guard_seconds;
    body.max_unavailable_percent = plan.max_unavailable_percent;
    body.min_events = plan.min_events;
    body.signals = plan.signals;
    body.ignore = plan.ignore.as_ref().map(measure_names);
    body.ignore_routes =
        plan.ignore_routes.as_ref().map(|names| names.iter().map(ToString::to_string).collect());
    body.untested = plan.untested.map(|rule| match rule {
        UntestedRule::Allow => UntestedBody::Allow,
        UntestedRule::Refuse => UntestedBody::Refuse,
    });
    body
}

/// The present or last stage, from 1.
pub(super) fn stage_number(summary: &ChangeSummary) -> Option<u32> {
    summary.request.rollout.as_ref().and_then(|rollout| rollout.stages.len().max(1).try_into().ok())
}

pub(super) fn rollout_body(summary: &ChangeSummary) -> Option<Box<RolloutBody>> {
    let rollout = summary.request.rollout.as_ref()?;
    let progress = summary.progress.as_ref()?;
    let stage = stage_number(summary)?;
    let skipped_bakes = summary.request.has_skipped_bakes();
    let stage_body = |(expected, number): (&u32, u32)| {
        let label = match summary.ending {
            _ if skipped_bakes => "skipped",
            _ if number > stage => "pending",
            _ if number < stage => "passed",
            None => "running",
            Some(Ending::Applied) => "passed",
            Some(_) => "stopped",
        };
        let started_at = rollout.stages.get(number as usize - 1).map(|begun| begun.at.to_string());
        StageProgressBody { state: label.to_owned(), expected: *expected, started_at }
    };
    let member = |member: &CohortMember| CohortInstanceBody {
        id: member.name.to_string(),
        environment: member.environment.to_string(),
        state: member.standing.name().to_owned(),
        reason: member.reason.clone(),
        group: member.group.clone(),
    };

    let is_before_end =
        matches!(progress.phase, RolloutPhase::Baking | RolloutPhase::Waiting | RolloutPhase::Paused);
    Some(Box::new(RolloutBody {
        started_at: rollout.started_at.to_string(),
        started_by: rollout.started_by.to_string(),
        revision: rollout.revision.0,
        stage,
        phase: progress.phase.name().to_owned(),
        detail: progress.detail.clone(),
        reason_code: progress.reason_code.clone(),
        bake_ends_at: progress.bake_ends_at.filter(|_| is_before_end).map(|at| at.to_string()),
        deadline_at: progress.deadline_at.map(|at| at.to_string()),
        earliest_abort_at: progress.earliest_abort_at.map(|at| at.to_string()),
        stages: progress.expected.iter().zip(1..).map(stage_body).collect(),
        counts: counts_body(progress.findings.counts),
        groups: progress.findings.groups.iter().map(|group| group_body(group, rollout)).collect(),
        untested: progress.untested.iter().map(untested_body).collect(),
        at_start: progress.findings.at_start.configs.iter().map(untested_body).collect(),
        still_running: progress.still_running.iter().map(member).collect(),
        not_recovered: progress.not_recovered.iter().map(member).collect(),
        instances: progress.findings.members.iter().map(member).collect(),
        checks: progress.findings.checks.iter().map(result_body).collect(),
        skipped_bakes,
    }))
}

pub(super) fn guard_body(guard: &RolloutGuard, summary: &ChangeSummary) -> GuardBody {
    let request = &summary.request;
    let untested = request.untested_guard();
    let is_open = request.is_guarded() || untested.is_some_and(|untested| untested.lacks_start);
    let awaited = guard.starts.iter().filter(|_| is_open).flat_map(|starts| &starts.awaited);
    let awaited = awaited.filter(|service| summary.impact.environments.contains(&service.environment));
    let service = |service: &domain::AwaitedService| guardian_api::AwaitedServiceBody {
        environment: service.environment.to_string(),
        service: service.label.as_ref().map(ToString::to_string),
    };

    let reason = untested.map_or(guard.reason.as_str(), |untested| untested.reason());
    GuardBody {
        state: if request.awaits_start() { "waiting" } else { guard.state.name() }.to_owned(),
        reason: (!reason.is_empty()).then(|| reason.to_owned()),
        ends_at: guard.ends_at.to_string(),
        undone_revision: (guard.state == GuardState::Undone).then_some(guard.revision.0),
        ended_early: guard.has_ended_early().then_some(true),
        untested: untested.is_some(),
        awaited: awaited.map(service).collect(),
    }
}

fn counts_body(counts: CohortCounts) -> CohortCountsBody {
    let CohortCounts { applied, pending, rejected, lost, restarted, stable, sick } = counts;
    CohortCountsBody { applied, pending, rejected, lost, restarted, stable, sick }
}

fn untested_body(id: &ConfigId) -> UntestedKeyBody {
    UntestedKeyBody { environment: id.environment.to_string(), key: id.key.to_string() }
}

fn group_body(group: &GroupFindings, rollout: &Rollout) -> CohortGroupBody {
    let switch_backs = rollout.switch_backs.iter().filter(|switch| switch.group == group.tag);
    CohortGroupBody {
        name: group.name.clone(),
        environment: group.environment.to_string(),
        keys: group.keys.iter().map(ToString::to_string).collect(),
        share: group.share,
        counts: counts_body(group.counts),
        untested: group.is_untested,
        signals: group.signals.iter().map(signal_body).collect(),
        measures: group.measures.iter().map(measure_body).collect(),
        failed_route: group.failed_route.as_ref().map(ToString::to_string),
        routes_untested: group.has_untested_routes,
        comparison: group.comparison.as_ref().map(|comparison| ComparisonBody {
            sentence: comparison.sentence.clone(),
            history: comparison.history.iter().map(point_body).collect(),
        }),
        switch_backs: switch_backs.map(switch_back_body).collect(),
    }
}

fn switch_back_body(switch: &SwitchBack) -> SwitchBackBody {
    SwitchBackBody {
        instances: u32::try_from(switch.instances.len()).unwrap_or(u32::MAX),
        began_at: switch.began_at.to_string(),
        ended_at: switch.ended_at.map(|at| at.to_string()),
        recovered: switch.has_recovered,
    }
}

fn signal_body(signal: &SignalResult) -> SignalBody {
    let state = match signal.verdict {
        SignalVerdict::Pending => "pending",
        SignalVerdict::Passing => "passing",
        SignalVerdict::Failing => "failing",
        SignalVerdict::Shared => "shared",
        SignalVerdict::Warning => "warning",
    };
    SignalBody {
        name: signal.name.to_string(),
        state: state.to_owned(),
        events: signal.events,
        rate: signal.rate.map(MetricValue::get),
        earlier_rate: signal.earlier_rate.map(MetricValue::get),
        stable_rate: signal.stable_rate.map(MetricValue::get),
        limit: signal.limit.map(MetricValue::get),
        history: history_body(&signal.history),
    }
}

fn history_body(history: &[TimedValue]) -> Vec<MeasurementBody> {
    let body = |measurement: &TimedValue| MeasurementBody {
        at: measurement.at.to_string(),
        value: measurement.value.map(MetricValue::get),
        failing: measurement.is_failing,
    };
    history.iter().map(body).collect()
}

fn result_body(result: &MetricResult) -> MetricResultBody {
    let (state, detail) = match &result.verdict {
        MetricVerdict::Pending => ("pending", None),
        MetricVerdict::Passing => ("passing", None),
        MetricVerdict::Failing => ("failing", None),
        MetricVerdict::NoData(cause) => ("no_data", Some(cause.clone())),
    };
    MetricResultBody {
        name: result.name.to_string(),
        query: result.query.clone(),
        state: state.to_owned(),
        value: result.value.map(MetricValue::get),
        failures: result.failures,
        history: history_body(&result.history),
        detail,
    }
}

pub(super) fn readers_body(readers: &Readers) -> ReadersBody {
    let contract = |ContractResult { id, is_satisfied }: &ContractResult| ContractVerdictBody {
        environment: id.config.environment.to_string(),
        key: id.config.key.to_string(),
        consumer: id.consumer.to_string(),
        result: if *is_satisfied { "satisfied" } else { "suspended" }.to_owned(),
    };
    ReadersBody {
        instances: readers.instances,
        silent_watchers: readers.silent_watchers,
        stages: readers.stages.clone(),
        without_secret_permission: readers.without_secret_permission.clone(),
        untested: readers.untested.iter().map(untested_body).collect(),
        at_start: readers.at_start.configs.iter().map(untested_body).collect(),
        only_at_start: readers.at_start.are_all,
        dialects: readers.dialects.iter().cloned().collect(),
        contracts: readers.contracts.iter().map(contract).collect(),
        detection: readers.detection.iter().map(detection_body).collect(),
        order: readers.order.as_ref().and_then(order_body),
    }
}

/// `None` if all environments get the change together, and none is skipped.
fn order_body(planned: &domain::PlannedOrder) -> Option<guardian_api::OrderBody> {
    let names = |all: &std::collections::BTreeSet<domain::EnvironmentName>| {
        all.iter().map(ToString::to_string).collect()
    };
    (planned.order.len() > 1 || !planned.skipped.is_empty()).then(|| guardian_api::OrderBody {
        environments: planned.order.iter().map(names).collect(),
        bake_seconds: planned.seconds,
        skipped: names(&planned.skipped),
    })
}
