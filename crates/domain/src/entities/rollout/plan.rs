//! The plan of a rollout. The audit chain records the plan of a policy, so all fields are in alphabetical order.

use crate::limits::{
    BAKE_SECONDS_MAX, CHECK_INTERVAL_SECONDS_MAX, CHECK_QUERY_BYTES_MAX, CHECKS_PER_PLAN_MAX,
    ENVIRONMENTS_PER_STAGE_MAX, FAILURES_TOLERATED_MAX, IGNORED_ROUTES_MAX, LABELS_MAX, STAGE_EVENTS_MAX,
    STAGE_TIMEOUT_SECONDS_MAX, STAGES_PER_PLAN_MAX,
};
use crate::{CheckName, EnvironmentName, Labels, Measure, MetricServerName, RouteName};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The environments of each item get a change together, after those of the item before.
pub type EnvironmentOrder = Vec<BTreeSet<EnvironmentName>>;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct RolloutPlan {
    /// How many instances of the cohort must fail for the rollout to abort.
    pub abort_after_failures: u32,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub checks: Vec<MetricCheck>,
    pub enrolled_only: bool,
    /// For how long a failure after the last stage undoes the change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guard_seconds: Option<u32>,
    /// The measures that decide nothing. An empty set is not stored: it only clears those of a minimum plan.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ignore: Option<BTreeSet<Measure>>,
    /// The routes that may break. An empty set is not stored either.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ignore_routes: Option<BTreeSet<RouteName>>,
    /// See [`Self::pace_percent`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_unavailable_percent: Option<u8>,
    /// How many events the members of each group with signals must count in a stage.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub min_events: Option<u32>,
    /// Signals are judged unless this is false.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signals: Option<bool>,
    /// The last one is everyone.
    pub stages: Vec<PlanStage>,
    /// How long a stage may wait for instances or for metrics.
    pub timeout_seconds: u32,
    /// Without it, a rollout waits if no instance reads any of its keys.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub untested: Option<UntestedRule>,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct PlanStage {
    pub bake_seconds: u32,
    /// Empty for all.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub environments: BTreeSet<EnvironmentName>,
    /// Whether the stage ends only after somebody has released it.
    pub manual: bool,
    /// The share of the selected instances, from 1 to 100.
    pub percent: u8,
    #[serde(default, skip_serializing_if = "Labels::is_empty")]
    pub selector: Labels,
}

/// What a rollout does about keys that no instance reads.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum UntestedRule {
    Allow,
    Refuse,
}

/// A query whose results must stay within bounds.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct MetricCheck {
    pub interval_seconds: u32,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max: Option<MetricValue>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub min: Option<MetricValue>,
    pub name: CheckName,
    pub query: String,
    pub server: MetricServerName,
}

/// A finite number. It is stored as text, so that every reader gets the same digits.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, PartialOrd, Serialize)]
#[serde(try_from = "String", into = "String")]
pub struct MetricValue(f64);

impl Eq for MetricValue {}

impl MetricValue {
    /// `None` unless the number is finite.
    pub fn new(number: f64) -> Option<Self> {
        number.is_finite().then_some(Self(number))
    }

    pub fn get(self) -> f64 {
        self.0
    }
}

impl TryFrom<String> for MetricValue {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse().ok().and_then(Self::new).ok_or("expected a finite number")
    }
}

impl From<MetricValue> for String {
    fn from(value: MetricValue) -> Self {
        format!("{:?}", value.0)
    }
}

impl PlanStage {
    /// A stage for this share of all instances, which ends by itself.
    pub fn new(percent: u8, bake_seconds: u32) -> Self {
        Self { bake_seconds, environments: BTreeSet::new(), manual: false, percent, selector: Labels::new() }
    }

    pub fn reaches(&self, environment: &EnvironmentName) -> bool {
        self.environments.is_empty() || self.environments.contains(environment)
    }

    pub fn is_everyone(&self) -> bool {
        self.percent == 100 && self.selector.is_empty() && self.environments.is_empty()
    }

    pub fn selects(&self, labels: &Labels) -> bool {
        self.selector.iter().all(|(name, value)| labels.get(name) == Some(value))
    }
}

impl MetricCheck {
    fn fault(&self) -> Option<String> {
        let rule = if !(1..=CHECK_QUERY_BYTES_MAX).contains(&self.query.trim().len())
            || self.query.len() > CHECK_QUERY_BYTES_MAX
        {
            format!("a query of 1 to {CHECK_QUERY_BYTES_MAX} bytes")
        } else if self.query.chars().any(|character| character.is_control() && !character.is_whitespace()) {
            "a query without control characters".to_owned()
        } else if !(1..=CHECK_INTERVAL_SECONDS_MAX).contains(&self.interval_seconds) {
            format!("an interval of 1 to {CHECK_INTERVAL_SECONDS_MAX} seconds")
        } else if self.max.or(self.min).is_none() {
            "max or min".to_owned()
        } else if self.min.zip(self.max).is_some_and(|(min, max)| min > max) {
            "a min that is not above its max".to_owned()
        } else {
            return None;
        };
        Some(format!("check {} needs {rule}", self.name))
    }
}

impl RolloutPlan {
    /// A plan with the default limits. Unless the last stage is everyone, such a stage is added with the same bake.
    pub fn new(mut stages: Vec<PlanStage>) -> Self {
        if let Some(last) = stages.last().filter(|last| !last.is_everyone()) {
            stages.push(PlanStage::new(100, last.bake_seconds));
        }
        Self {
            abort_after_failures: 1,
            checks: Vec::new(),
            enrolled_only: false,
            guard_seconds: None,
            ignore: None,
            ignore_routes: None,
            max_unavailable_percent: None,
            min_events: None,
            signals: None,
            stages,
            timeout_seconds: 600,
            untested: None,
        }
    }

    /// The share of a service's healthy instances that may be taking a change at one time.
    pub fn pace_percent(&self) -> u8 {
        self.max_unavailable_percent.unwrap_or(25)
    }

    pub fn judges_signals(&self) -> bool {
        self.signals != Some(false)
    }

    pub fn ignores(&self, measure: Measure) -> bool {
        self.ignore.as_ref().is_some_and(|ignored| ignored.contains(&measure))
    }

    pub fn ignores_route(&self, name: &RouteName) -> bool {
        self.ignore_routes.as_ref().is_some_and(|ignored| ignored.contains(name))
    }

    /// Whether it has `ignore` or `ignore_routes`.
    pub fn ignores_anything(&self) -> bool {
        self.ignore.is_some() || self.ignore_routes.is_some()
    }

    /// Takes from `old` each optional member that this plan lacks. Changed stages take no environments.
    pub(crate) fn keep_members_of(&mut self, old: &Self) {
        self.guard_seconds = self.guard_seconds.or(old.guard_seconds);
        self.max_unavailable_percent = self.max_unavailable_percent.or(old.max_unavailable_percent);
        self.min_events = self.min_events.or(old.min_events);
        self.signals = self.signals.or(old.signals);
        self.untested = self.untested.or(old.untested);
        let unplaced = |stage: &PlanStage| PlanStage { environments: BTreeSet::new(), ..stage.clone() };
        if self.stages.iter().cloned().eq(old.stages.iter().map(unplaced)) {
            self.stages.clone_from(&old.stages);
        }
    }

    /// Takes `ignore` and `ignore_routes` from `old` if this plan lacks them.
    pub(crate) fn keep_ignored_of(&mut self, old: Option<&Self>) {
        let ignored = self.ignore.take().or_else(|| old?.ignore.clone());
        self.ignore = ignored.filter(|ignored| !ignored.is_empty());

        let routes = self.ignore_routes.take().or_else(|| old?.ignore_routes.clone());
        self.ignore_routes = routes.filter(|routes| !routes.is_empty());
    }

    /// Why the plan cannot be used; `None` if it can.
    pub fn fault(&self) -> Option<String> {
        let any = |is_wrong: fn(&PlanStage) -> bool| self.stages.iter().any(is_wrong);
        let is_repeated = |(at, check): (usize, &MetricCheck)| {
            self.checks[..at].iter().any(|other| other.name == check.name)
        };

        // The first broken rule becomes a part of the refusal, so this order must not change.
        let rules = [
            (
                !(1..=STAGES_PER_PLAN_MAX).contains(&self.stages.len()),
                format!("a plan has 1 to {STAGES_PER_PLAN_MAX} stages, counting the last one for everyone"),
            ),
            (
                !self.stages.last().is_some_and(PlanStage::is_everyone),
                "the last stage must be everyone".to_owned(),
            ),
            (any(|stage| !(1..=100).contains(&stage.percent)), "percent must be 1 to 100".to_owned()),
            (
                any(|stage| stage.bake_seconds > BAKE_SECONDS_MAX),
                format!("bake_seconds must be at most {BAKE_SECONDS_MAX}"),
            ),
            (
                any(|stage| stage.selector.len() > LABELS_MAX),
                format!("a selector has at most {LABELS_MAX} labels"),
            ),
            (
                self.has_shrinking_stage(),
                "cohorts only grow: percent must not fall between stages with the same selector".to_owned(),
            ),
            (
                self.checks.len() > CHECKS_PER_PLAN_MAX,
                format!("a plan has at most {CHECKS_PER_PLAN_MAX} checks"),
            ),
            (
                self.checks.iter().enumerate().take(CHECKS_PER_PLAN_MAX).any(is_repeated),
                "the checks must have different names".to_owned(),
            ),
            (
                !(1..=FAILURES_TOLERATED_MAX).contains(&self.abort_after_failures),
                format!("abort_after_failures must be 1 to {FAILURES_TOLERATED_MAX}"),
            ),
            (
                !(1..=STAGE_TIMEOUT_SECONDS_MAX).contains(&self.timeout_seconds),
                format!("timeout_seconds must be 1 to {STAGE_TIMEOUT_SECONDS_MAX}"),
            ),
            (
                any(|stage| stage.environments.len() > ENVIRONMENTS_PER_STAGE_MAX),
                format!("a stage names at most {ENVIRONMENTS_PER_STAGE_MAX} environments"),
            ),
            (
                !(1..=100).contains(&self.pace_percent()),
                "max_unavailable_percent must be 1 to 100".to_owned(),
            ),
            (
                self.guard_seconds > Some(BAKE_SECONDS_MAX),
                format!("guard_seconds must be at most {BAKE_SECONDS_MAX}"),
            ),
            (
                self.min_events > Some(STAGE_EVENTS_MAX),
                format!("min_events must be at most {STAGE_EVENTS_MAX}"),
            ),
            (self.min_events > Some(0) && !self.judges_signals(), "min_events needs signals".to_owned()),
            (
                self.ignore_routes.as_ref().is_some_and(|routes| routes.len() > IGNORED_ROUTES_MAX),
                format!("a plan ignores at most {IGNORED_ROUTES_MAX} routes"),
            ),
        ];

        let broken = rules.into_iter().find_map(|(is_broken, rule)| is_broken.then_some(rule));
        broken.or_else(|| self.checks.iter().find_map(MetricCheck::fault))
    }

    fn has_shrinking_stage(&self) -> bool {
        self.stages.windows(2).any(|pair| {
            pair[0].selector == pair[1].selector
                && pair[0].environments == pair[1].environments
                && pair[1].percent < pair[0].percent
        })
    }
}
