//! Plans and the readers of a change as text for users.

use super::amount::{counted, named, span};
use super::detection::detection_lines;
use super::inert;
use guardian_client::api::{
    ImpactBody, MetricCheckBody, OrderBody, ReadersBody, RolloutPlanBody, StageBody, UntestedBody,
    UntestedKeyBody,
};
use std::collections::BTreeMap;

/// Labels as `name=value`.
pub fn label_terms(labels: &BTreeMap<String, String>) -> Vec<String> {
    labels.iter().map(|(name, value)| inert(&format!("{name}={value}"))).collect()
}

/// The instances of a stage, in the syntax of `--stages`.
pub fn cohort(stage: &StageBody) -> String {
    let environments = stage.environments.iter().map(|name| format!("@{name}"));
    let mut terms: Vec<String> = environments.chain(label_terms(&stage.selector)).collect();
    let percent = stage.percent.unwrap_or(100);
    if terms.is_empty() || percent < 100 {
        terms.push(format!("{percent}%"));
    }
    terms.extend((stage.manual == Some(true)).then(|| "manual".to_owned()));
    terms.join("+")
}

/// The stages of a plan, in the syntax of `--stages`.
pub fn stages_text(plan: &RolloutPlanBody) -> String {
    let stages =
        plan.stages.iter().map(|stage| format!("{}+{}", cohort(stage), span(stage.bake_seconds.into())));
    stages.collect::<Vec<_>>().join(",")
}

pub fn bounds(check: &MetricCheckBody) -> String {
    let min = check.min.map(|min| format!("at least {min}"));
    min.into_iter().chain(check.max.map(|max| format!("at most {max}"))).collect::<Vec<_>>().join(" and ")
}

/// All that a plan says, as labels with their values.
pub fn plan_facts(plan: &RolloutPlanBody) -> Vec<(&'static str, String)> {
    let checks = plan.checks.iter().map(|check| {
        let MetricCheckBody { name, server, query, .. } = check;
        let every = check.interval_seconds.map(|seconds| format!(" every {}", span(seconds.into())));
        let every = every.unwrap_or_default();
        ("Check", inert(&format!("{name} must be {}, asked of {server}{every}: {query}", bounds(check))))
    });

    let failures =
        plan.abort_after_failures.map(|count| format!("at {}", counted(&count, "failed instance")));
    let timeout = plan.timeout_seconds.map(|seconds| format!("when a stage waits {}", span(seconds.into())));
    let worse = (plan.signals != Some(false)).then(|| "when a measure of the cohort stays worse".to_owned());
    let aborts: Vec<String> = failures.into_iter().chain(worse).chain(timeout).collect();

    let mut facts = vec![("Stages", stages_text(plan))];
    facts.extend(checks);
    facts.extend((!aborts.is_empty()).then(|| ("Aborts", aborts.join(", or "))));

    facts.extend(named(plan.ignore.iter().flatten().cloned()).map(|measures| ("Ignores", measures)));
    // Each has its own line, because a name may contain commas.
    facts.extend(
        plan.ignore_routes.iter().flatten().map(|name| ("Ignores", format!("the route {}", inert(name)))),
    );
    facts.extend(
        (plan.enrolled_only == Some(true)).then(|| ("Cohorts", "only enrolled instances".to_owned())),
    );

    if let Some(percent) = plan.max_unavailable_percent {
        facts.push(("Pace", format!("at most {percent}% of a service at a time")));
    }
    if plan.signals == Some(false) {
        facts.push(("Signals", "are not judged".to_owned()));
    }
    if let Some(count) = plan.min_events.filter(|count| *count > 0) {
        facts.push(("Signals", format!("each stage waits for {}", counted(&count, "event"))));
    }
    if let Some(rule) = plan.untested {
        let verb = if rule == UntestedBody::Allow { "Allows" } else { "Refuses" };
        facts.push((verb, "untested configs, which no instance reads".to_owned()));
    }
    if let Some(seconds) = plan.guard_seconds.filter(|seconds| *seconds > 0) {
        facts.push(("Guard", format!("for {} after the last stage", span(seconds.into()))));
    }
    facts
}

/// Who reads a change, in sentences; empty if no reader, plan or contract is concerned.
pub fn reader_lines(impact: &ImpactBody) -> Vec<String> {
    let Some(readers) = &impact.readers else { return Vec::new() };
    let needs_plan = impact.policies.iter().any(|policy| policy.min_plan.is_some());

    let mut lines = Vec::new();
    if readers.instances > 0 || !readers.stages.is_empty() {
        lines.push(format!("The change reaches {}.", counted(&readers.instances, "live instance")));
        if !readers.stages.is_empty() {
            let stages: Vec<String> = readers.stages.iter().map(u32::to_string).collect();
            lines.push(format!("Instances by stage: {}.", stages.join(", ")));
        }
        let skips_bakes = impact.automatic && readers.instances == 0;
        if let Some(at) = readers.stages.iter().position(|count| *count == 0).filter(|_| !skips_bakes) {
            let unless = if readers.instances == 0 { ", unless the plan has --allow-untested" } else { "" };
            lines.push(format!(
                "warning: stage {} has no instance, and cannot pass without one{unless}",
                at + 1
            ));
        }
    }

    let has_bakes = !(readers.only_at_start && impact.automatic);
    lines.extend(readers.order.iter().flat_map(|order| order_lines(order, has_bakes)));
    lines.extend(untested_line(&readers.untested).filter(|_| needs_plan || !lines.is_empty()));
    lines.extend(at_start_line(&readers.at_start));
    if has_bakes {
        lines.extend(detection_lines(&readers.detection));
    } else {
        lines.push(
            "No running instance can test the change, so its stages only check it, and skip their bakes."
                .to_owned(),
        );
    }

    lines.extend(unstaged_lines(readers));
    lines.extend(unpermitted_line(readers));
    lines.extend(readers.contracts.iter().map(|contract| {
        let verb = if contract.result == "satisfied" { "is" } else { "would be" };
        let place = format!("{}/{}", contract.environment, contract.key);
        inert(&format!("The contract of {} for {place} {verb} {}.", contract.consumer, contract.result))
    }));
    lines
}

fn order_lines(order: &OrderBody, has_bakes: bool) -> Vec<String> {
    let steps: Vec<_> = order.environments.iter().map(|names| names.join(" and ")).collect();
    let duration = has_bakes.then(|| format!(" Its stages take at least {}.", span(order.bake_seconds)));
    let duration = duration.unwrap_or_default();
    let ordered = (steps.len() > 1).then(|| format!("It goes to {}.{duration}", steps.join(", then to ")));
    let skipped = named(order.skipped.iter().cloned()).map(|names| {
        format!("note: no instance reads the change in {names}, so it is not tested there before production")
    });
    ordered.into_iter().chain(skipped).collect()
}

/// Names the changed configs that no instance reads.
pub fn untested_line(untested: &[UntestedKeyBody]) -> Option<String> {
    let configs = named(untested.iter().map(|config| format!("{}/{}", config.environment, config.key)))?;
    Some(format!("Untested: no instance uses {configs}."))
}

pub fn at_start_line(configs: &[UntestedKeyBody]) -> Option<String> {
    let configs = named(configs.iter().map(|config| format!("{}/{}", config.environment, config.key)))?;
    Some(format!("Instances read {configs} only at their start, and test the change after their next one."))
}

/// The readers that get a change all at once, whatever its plan.
pub fn unstaged_lines(readers: &ReadersBody) -> Vec<String> {
    let mut lines = Vec::new();
    if readers.silent_watchers > 0 && (readers.instances > 0 || !readers.stages.is_empty()) {
        let watchers = counted(&readers.silent_watchers, "watcher");
        lines.push(format!("It also reaches up to {watchers} that cannot take part in a rollout."));
    }
    if let Some(dialects) = named(readers.dialects.iter().cloned()) {
        lines.push(format!(
            "Clients that read through {dialects} get the change all at once, when it is applied."
        ));
    }
    lines
}

/// Names the instances that may not read the secret values of a changed config.
pub fn unpermitted_line(readers: &ReadersBody) -> Option<String> {
    let instances = named(readers.without_secret_permission.iter().cloned())?;
    Some(format!(
        "warning: these instances lack config:secret:read, and will not get the config: {instances}"
    ))
}
