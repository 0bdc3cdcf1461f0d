//! The options that give a change a plan, `--waive` and `--wait-timeout`.

use super::stages::{PlanParts, StageList, percent, plan_file};
use clap::Args;
use clap::builder::PossibleValuesParser;
use guardian_client::api::{MEASURES, RolloutPlanBody, UntestedBody};
use guardian_toolkit::given_time::seconds;
use std::time::Duration;

const HEADING: &str = "Rollouts";

/// The options of a change to documents.
#[derive(Args, Clone, Debug)]
pub struct StagingArgs {
    /// Roll the change out in stages, such as 1%,25% or @staging,zone=a+manual,50%+10m. The last stage is everyone
    #[arg(long, value_name = "LIST", value_parser = StageList::parse, help_heading = HEADING)]
    stages: Option<StageList>,
    /// How long each stage must run well, such as 5m. Default: 1m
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
    /// Do not judge this measure, because the change is meant to affect it. May be repeated
    #[arg(long, value_name = "MEASURE", value_delimiter = ',', value_parser = PossibleValuesParser::new(MEASURES),
        help_heading = HEADING)]
    ignore: Vec<String>,
    /// File with the plan of the rollout: stages, metric checks and limits
    #[arg(long, value_name = "FILE", value_parser = plan_file, help_heading = HEADING)]
    plan: Option<RolloutPlanBody>,
    /// Allow the change to break the contract of this consumer. May be repeated
    #[arg(long, value_name = "CONSUMER", value_delimiter = ',', help_heading = HEADING)]
    waive: Vec<String>,
    /// With --wait: give up after this time. Default: 1m for the readers of a change without stages
    #[arg(long, value_name = "DURATION", value_parser = seconds::<u32>, requires = "wait", help_heading = HEADING)]
    wait_timeout: Option<u32>,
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
    pub waive: Vec<String>,
    /// Whether the options make the change a change request.
    pub implies_proposal: bool,
    pub wait_timeout: Option<Duration>,
    /// Whether `--wait` must not wait for a lock, because the change would mean something else after the rollout.
    pub fails_at_lock: bool,
}

impl StagingArgs {
    /// The ids of the options that make a change a change request.
    pub const PROPOSING: [&str; 8] =
        ["stages", "bake", "guard", "max_unavailable", "allow_untested", "ignore", "plan", "waive"];

    /// `base` is the plan that applies without `--plan`.
    pub fn terms(self, base: Option<RolloutPlanBody>) -> Result<RolloutTerms, String> {
        let parts = PlanParts {
            base: self.plan.or(base),
            stages: self.stages.as_ref(),
            bake_seconds: self.bake,
            guard_seconds: self.guard,
            max_unavailable_percent: self.max_unavailable,
            untested: self.allow_untested.then_some(UntestedBody::Allow),
            ignore: &self.ignore,
            option: "--stages",
        };
        let plan = parts.plan()?;
        Ok(RolloutTerms {
            implies_proposal: plan.is_some() || !self.waive.is_empty(),
            plan,
            waive: self.waive,
            fails_at_lock: false,
            wait_timeout: WaitLimitArg { wait_timeout: self.wait_timeout }.duration(),
        })
    }
}

impl WaitLimitArg {
    pub fn duration(self) -> Option<Duration> {
        self.wait_timeout.map(|seconds| Duration::from_secs(seconds.into()))
    }
}
