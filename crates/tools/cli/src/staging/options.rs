//! The options that give a change a plan, `--for`, `--waive` and `--wait-timeout`.

use super::stages::{PlanParts, StageList, percent, plan_file};
use clap::Args;
use clap::builder::PossibleValuesParser;
use guardian_client::ProjectClient;
use guardian_client::api::{ImpactBody, MEASURES, PolicyBody, RolloutPlanBody, UntestedBody, operations};
use guardian_toolkit::failure::Failure;
use guardian_toolkit::given_time::seconds;
use std::time::Duration;

const HEADING: &str = "Rollouts";

/// The options of a change to documents.
#[derive(Args, Clone, Debug)]
pub struct StagingArgs {
    /// Make the change temporary: its values return this long after it is applied, such as 1h
    #[arg(long = "for", value_name = "DURATION", value_parser = duration)]
    duration: Option<u32>,
    /// Roll the change out in stages, such as 1%,25% or @staging,zone=a+manual,50%+10m. The last stage is everyone
    #[arg(long, value_name = "LIST", value_parser = StageList::parse, help_heading = HEADING)]
    stages: Option<StageList>,
    /// How long each stage must run well, such as 5m. Default: that of the policy, or 1m
    #[arg(long, value_name = "DURATION", value_parser = seconds::<u32>, help_heading = HEADING)]
    bake: Option<u32>,
    /// Undo the change if it fails within this time after the last stage, such as 10m
    #[arg(long, value_name = "DURATION", value_parser = seconds::<u32>, help_heading = HEADING)]
    guard: Option<u32>,
    /// The share of a service that may be taking the change at one time. Default: 25%
    #[arg(long, value_name = "SHARE", value_parser = percent, help_heading = HEADING)]
    max_unavailable: Option<u8>,
    /// Let configs that no instance reads pass the stages
    #[arg(long, help_heading = HEADING)]
    allow_untested: bool,
    #[command(flatten)]
    ignored: IgnoreArgs,
    /// File with the plan of the rollout: stages, metric checks and limits
    #[arg(long, value_name = "FILE", value_parser = plan_file, help_heading = HEADING)]
    plan: Option<RolloutPlanBody>,
    /// Allow the change to break the contract of this consumer. May be repeated
    #[arg(long, value_name = "CONSUMER", value_delimiter = ',', help_heading = HEADING)]
    waive: Vec<String>,
    /// Give up waiting after this time. Default: 1m for the readers of a change without stages
    #[arg(long, value_name = "DURATION", value_parser = seconds::<u32>, help_heading = HEADING)]
    wait_timeout: Option<u32>,
}

/// The effects that the author of a change intends.
#[derive(Args, Clone, Debug)]
pub struct IgnoreArgs {
    /// Do not judge this measure, because the change is meant to affect it. May be repeated
    #[arg(long, value_name = "MEASURE", value_delimiter = ',', value_parser = PossibleValuesParser::new(MEASURES),
        help_heading = HEADING)]
    pub ignore: Vec<String>,
    /// Let this route fail or refuse its callers, such as 'GET /old'. May be repeated
    #[arg(long, value_name = "NAME", help_heading = HEADING)]
    pub ignore_route: Vec<String>,
}

/// The limit of a command that only waits.
#[derive(Args, Clone, Copy, Debug)]
pub struct WaitLimitArg {
    /// Give up after this time, such as 30m. The request goes on
    #[arg(long, value_name = "DURATION", value_parser = seconds::<u32>)]
    wait_timeout: Option<u32>,
}

/// What the options ask for.
#[derive(Clone, Debug, Default)]
pub struct RolloutTerms {
    pub plan: Option<RolloutPlanBody>,
    /// The options of a plan that may still [build on](Self::build_on) that of a policy.
    pub options: Option<Box<StagingArgs>>,
    pub waive: Vec<String>,
    /// How long a temporary change lasts.
    pub for_seconds: Option<u32>,
    /// Whether the options make the change a change request.
    pub implies_proposal: bool,
    pub wait_timeout: Option<Duration>,
    /// Whether the command must not wait for a lock, because the change would mean something else after the rollout.
    pub fails_at_lock: bool,
}

impl StagingArgs {
    /// The ids of the options that make a change a change request.
    pub const PROPOSING: [&str; 9] = [
        "stages",
        "bake",
        "guard",
        "max_unavailable",
        "allow_untested",
        "ignore",
        "ignore_route",
        "plan",
        "waive",
    ];

    /// `base` is the plan that applies without `--plan`.
    pub fn terms(self, base: Option<RolloutPlanBody>) -> Result<RolloutTerms, String> {
        let base = self.plan.clone().or(base);
        let adjusts_plan = self.bake.is_some()
            || self.guard.is_some()
            || self.max_unavailable.is_some()
            || self.allow_untested
            || !self.ignored.ignore.is_empty()
            || !self.ignored.ignore_route.is_empty();
        let has_stages = base.is_some() || self.stages.is_some();
        let may_build_on_policy = base.is_none() && (has_stages || adjusts_plan);

        Ok(RolloutTerms {
            implies_proposal: has_stages || adjusts_plan || !self.waive.is_empty(),
            plan: if has_stages { self.plan_on(base)? } else { None },
            waive: self.waive.clone(),
            for_seconds: self.duration,
            fails_at_lock: false,
            wait_timeout: WaitLimitArg { wait_timeout: self.wait_timeout }.duration(),
            options: may_build_on_policy.then(|| Box::new(self)),
        })
    }

    fn plan_on(&self, base: Option<RolloutPlanBody>) -> Result<Option<RolloutPlanBody>, String> {
        // A guard is of use without stages, but needs a rollout to follow.
        let everyone = (base.is_none() && self.guard.is_some()).then(StageList::everyone);
        let parts = PlanParts {
            base,
            stages: self.stages.as_ref().or(everyone.as_ref()),
            bake_seconds: self.bake,
            guard_seconds: self.guard,
            max_unavailable_percent: self.max_unavailable,
            untested: self.allow_untested.then_some(UntestedBody::Allow),
            ignore: &self.ignored.ignore,
            ignore_routes: &self.ignored.ignore_route,
            option: "--stages",
        };
        parts.plan()
    }
}

impl RolloutTerms {
    /// Whether the options make no plan before [`Self::build_on`].
    pub fn lacks_stages(&self) -> bool {
        self.options.is_some() && self.plan.is_none()
    }

    /// Applies the options to the minimum plan of the change. `--stages` makes a plan of its own, unless the policies
    /// are automatic. Of several minimum plans, the one with the most stages is the likeliest to satisfy all.
    pub fn build_on(&mut self, impact: Option<&ImpactBody>) -> Result<(), String> {
        let Some(options) = self.options.take() else { return Ok(()) };
        let impact = impact.filter(|impact| impact.automatic || options.stages.is_none());
        let minima =
            impact.iter().flat_map(|impact| &impact.policies).filter_map(|policy| policy.min_plan.as_ref());
        self.plan = options.plan_on(minima.max_by_key(|plan| plan.stages.len()).cloned())?;
        Ok(())
    }
}

impl WaitLimitArg {
    pub fn duration(self) -> Option<Duration> {
        self.wait_timeout.map(|seconds| Duration::from_secs(seconds.into()))
    }
}

fn duration(text: &str) -> Result<u32, String> {
    const YEAR_SECONDS: u32 = 365 * 24 * 60 * 60;
    match seconds(text)? {
        length @ 1..=YEAR_SECONDS => Ok(length),
        _ => Err("expected at least 1s and at most 365d".to_owned()),
    }
}

/// Refuses options that make no plan in a project without a minimum plan. It is for commands that would otherwise find
/// that out only after an earlier change, or after the user's work in an editor.
pub async fn require_plan(project: &ProjectClient, terms: &RolloutTerms) -> Result<(), Failure> {
    let Err(reason) = terms.clone().build_on(None) else { return Ok(()) };
    match project.request(operations::list_policies()).pages::<PolicyBody>().all().await {
        Ok(policies) if policies.iter().all(|policy| policy.min_plan.is_none()) => {
            Err(Failure::usage(reason))
        }
        _ => Ok(()),
    }
}
