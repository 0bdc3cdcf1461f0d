//! The plan of a rollout, from a list of stages such as `@staging,zone=a+10%+manual,50%` and from a file.

use crate::output::inert;
use crate::typed_document;
use guardian_client::api::{RolloutPlanBody, StageBody, UntestedBody};
use guardian_toolkit::document::{self, ScalarType};
use guardian_toolkit::given_time::seconds;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The bake time of a stage that has none. An instance that dies is noticed after 45 seconds.
const BAKE_SECONDS_DEFAULT: u32 = 60;
const STAGES_MAX: usize = 11;
const TERMS: &str = "a share such as 5%, a label such as zone=a, an environment such as @staging, a bake time such as 10m, or manual";

/// The stages that a user gave.
#[derive(Clone, Debug)]
pub struct StageList(Vec<GivenStage>);

#[derive(Clone, Debug, Default)]
struct GivenStage {
    percent: Option<u8>,
    selector: BTreeMap<String, String>,
    environments: BTreeSet<String>,
    bake_seconds: Option<u32>,
    is_manual: bool,
}

impl StageList {
    /// One stage with all instances.
    pub fn everyone() -> Self {
        Self(vec![GivenStage { percent: Some(100), ..GivenStage::default() }])
    }

    /// Commas separate the stages, and `+` joins the terms of one stage.
    pub fn parse(text: &str) -> Result<Self, String> {
        let stages = text.split(',').zip(1..).map(|(stage, number)| {
            GivenStage::parse(stage).map_err(|reason| format!("stage {number}: {reason}"))
        });
        stages.collect::<Result<_, _>>().map(Self)
    }
}

impl GivenStage {
    fn parse(text: &str) -> Result<Self, String> {
        let mut stage = Self::default();
        for term in text.split('+').map(str::trim) {
            let is_repeated = match (term.split_once('='), term.strip_suffix('%')) {
                (Some(("", _) | (_, "")), _) => return Err(format!("`{term}` needs a name and a value")),
                (Some((name, value)), _) => stage.selector.insert(name.into(), value.into()).is_some(),
                (None, Some(_)) => stage.percent.replace(percent(term)?).is_some(),
                _ if term == "@" => return Err("`@` needs an environment, as in @staging".to_owned()),
                _ if term.starts_with('@') => !stage.environments.insert(term[1..].to_owned()),
                _ if term == "manual" => std::mem::replace(&mut stage.is_manual, true),
                _ if term.is_empty() => return Err(format!("expected {TERMS}")),
                _ if term.parse::<u64>().is_ok() => {
                    return Err(format!("a number needs a unit, such as {term}% or {term}m"));
                }
                _ => {
                    let bake = seconds(term).map_err(|_| format!("`{term}` is not {TERMS}"))?;
                    stage.bake_seconds.replace(bake).is_some()
                }
            };
            if is_repeated {
                return Err(format!("`{term}` repeats an earlier term; a comma begins the next stage"));
            }
        }
        // `1%,10m` would otherwise be a second stage with all instances.
        if stage.percent.is_none() && stage.selector.is_empty() && stage.environments.is_empty() {
            return Err(format!("`{}` needs a share, a label or an environment, as in 5%+{0}", text.trim()));
        }
        Ok(stage)
    }

    fn body(&self, bake_seconds: u32) -> StageBody {
        let mut body = StageBody::new(self.bake_seconds.unwrap_or(bake_seconds));
        body.percent = self.percent;
        body.selector.clone_from(&self.selector);
        body.environments = self.environments.iter().cloned().collect();
        body.manual = self.is_manual.then_some(true);
        body
    }
}

/// Parses a share such as `25%`.
pub fn percent(text: &str) -> Result<u8, String> {
    let number = text.strip_suffix('%').and_then(|number| number.parse().ok());
    number
        .filter(|number| (1..=100).contains(number))
        .ok_or_else(|| format!("`{text}` is not a whole share from 1% to 100%"))
}

/// Reads a plan in the form of the API. The stages may be missing.
pub fn plan_file(path: &str) -> Result<RolloutPlanBody, String> {
    let path = Path::new(path.strip_prefix('@').unwrap_or(path));
    // A label such as `canary: yes` is text. Any other field refuses a string with its line.
    let document =
        document::convert_file(path).and_then(|file| document::typed(&file, |_| Some(ScalarType::Text)));
    let document = document.map_err(|failure| inert(failure.message()))?;
    let Ok(Value::Object(mut plan)) = serde_json::from_str(document.as_str()) else {
        return Err("a plan is an object with `stages` and `checks`".to_owned());
    };
    plan.entry("stages").or_insert_with(|| Value::Array(Vec::new()));
    typed_document::parse(&Value::Object(plan).to_string(), Some(path))
        .map_err(|error| format!("the plan is not valid: {}", inert(&error)))
}

/// The options that make up a plan.
#[derive(Debug)]
pub struct PlanParts<'a> {
    pub base: Option<RolloutPlanBody>,
    /// They replace the stages of `base`.
    pub stages: Option<&'a StageList>,
    /// For the stages of `base`, and for those of `stages` without their own.
    pub bake_seconds: Option<u32>,
    pub guard_seconds: Option<u32>,
    pub max_unavailable_percent: Option<u8>,
    pub untested: Option<UntestedBody>,
    /// They are added to those of `base`.
    pub ignore: &'a [String],
    /// They are added too.
    pub ignore_routes: &'a [String],
    /// The name of the option for `stages`.
    pub option: &'static str,
}

impl PlanParts<'_> {
    /// The plan; `None` if no part was given.
    pub fn plan(self) -> Result<Option<RolloutPlanBody>, String> {
        let has_limit = self.guard_seconds.is_some()
            || self.max_unavailable_percent.is_some()
            || self.untested.is_some()
            || !self.ignore.is_empty()
            || !self.ignore_routes.is_empty();
        if self.base.is_none() && self.stages.is_none() && self.bake_seconds.is_none() && !has_limit {
            return Ok(None);
        }

        let mut plan = self.base.unwrap_or_else(|| RolloutPlanBody::new(Vec::new()));
        if let Some(StageList(stages)) = self.stages {
            // New stages must not shorten the bake time unasked.
            let longest = plan.stages.iter().map(|stage| stage.bake_seconds).max();
            let bake_seconds = self.bake_seconds.or(longest).unwrap_or(BAKE_SECONDS_DEFAULT);
            plan.stages = stages.iter().map(|stage| stage.body(bake_seconds)).collect();
        } else if let Some(bake_seconds) = self.bake_seconds {
            for stage in &mut plan.stages {
                stage.bake_seconds = bake_seconds;
            }
        }

        if plan.stages.is_empty() {
            return Err(format!("the plan has no stages; give them, as in {} 1%,25%", self.option));
        }
        if plan.stages.len() > STAGES_MAX {
            return Err(format!(
                "a plan has at most {STAGES_MAX} stages, counting the last one for everyone; this one has {}",
                plan.stages.len()
            ));
        }

        plan.guard_seconds = self.guard_seconds.or(plan.guard_seconds);
        plan.max_unavailable_percent = self.max_unavailable_percent.or(plan.max_unavailable_percent);
        plan.untested = self.untested.or(plan.untested);
        if !self.ignore.is_empty() {
            plan.ignore.get_or_insert_default().extend_from_slice(self.ignore);
        }
        if !self.ignore_routes.is_empty() {
            plan.ignore_routes.get_or_insert_default().extend_from_slice(self.ignore_routes);
        }
        Ok(Some(plan))
    }
}
