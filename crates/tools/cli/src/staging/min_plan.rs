//! The options that change the minimum plan of a policy, or of one of its exceptions.

use super::stages::{PlanParts, StageList, percent, plan_file};
use clap::Args;
use clap::builder::PossibleValuesParser;
use guardian_client::api::{MEASURES, RolloutPlanBody, UntestedBody};
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::given_time::seconds;

#[derive(Args, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each is an option")]
pub struct MinPlanArgs {
    /// Changes to documents need a rollout with at least these stages, such as 5% or zone=a+manual,50%
    #[arg(long, value_name = "LIST", value_parser = StageList::parse)]
    min_stages: Option<StageList>,
    /// The shortest bake time of the stages, such as 5m. Default for a new plan: 1m
    #[arg(long, value_name = "DURATION", value_parser = seconds::<u32>)]
    min_bake: Option<u32>,
    /// The shortest guard after the last stage, such as 10m. 0 demands none
    #[arg(long, value_name = "DURATION", value_parser = seconds::<u32>)]
    min_guard: Option<u32>,
    /// The largest share of a service that may be taking a change at one time. Default for a new plan: 25%
    #[arg(long, value_name = "SHARE", value_parser = percent)]
    max_unavailable: Option<u8>,
    /// Let configs that no instance reads pass the stages
    #[arg(long)]
    allow_untested: bool,
    /// Take back --allow-untested
    #[arg(long, conflicts_with = "allow_untested")]
    no_allow_untested: bool,
    /// Let rollouts ignore this measure. Those without a plan of their own then do. May be repeated
    #[arg(long, value_name = "MEASURE", value_delimiter = ',', value_parser = PossibleValuesParser::new(MEASURES))]
    ignore: Vec<String>,
    /// Let rollouts ignore this route, such as 'GET /old'. Those without a plan of their own then do. May be repeated
    #[arg(long, value_name = "NAME")]
    ignore_route: Vec<String>,
    /// Take back every earlier --ignore and --ignore-route
    #[arg(long)]
    no_ignore: bool,
    /// File with the whole minimum plan: stages, metric checks and limits
    #[arg(long, value_name = "FILE", value_parser = plan_file)]
    min_plan: Option<RolloutPlanBody>,
    /// Remove the minimum plan
    #[arg(long, conflicts_with_all = ["min_stages", "min_bake", "min_guard", "max_unavailable", "allow_untested",
        "no_allow_untested", "ignore", "ignore_route", "no_ignore", "min_plan"])]
    no_min_plan: bool,
}

impl MinPlanArgs {
    /// Whether the command has any of these options.
    pub fn is_given(&self) -> bool {
        self.min_stages.is_some()
            || self.min_bake.or(self.min_guard).is_some()
            || self.max_unavailable.is_some()
            || self.min_plan.is_some()
            || !(self.ignore.is_empty() && self.ignore_route.is_empty())
            || [self.allow_untested, self.no_allow_untested, self.no_ignore, self.no_min_plan].contains(&true)
    }

    pub fn removes_plan(&self) -> bool {
        self.no_min_plan
    }

    /// Changes only the parts of the plan that the options name.
    pub fn edit(&self, plan: &mut Option<RolloutPlanBody>) -> Result {
        // The server keeps a list of either kind that is left out, so only an empty one removes it.
        let no_measures = plan.as_ref().is_some_and(|plan| plan.ignore.is_some()).then(Vec::new);
        let no_routes = plan.as_ref().is_some_and(|plan| plan.ignore_routes.is_some()).then(Vec::new);
        let mut base = self.min_plan.clone().or(plan.take()).filter(|_| !self.no_min_plan);
        if let Some(base) = base.as_mut().filter(|base| self.no_ignore || base.ignore.is_none()) {
            base.ignore = no_measures;
        }
        if let Some(base) = base.as_mut().filter(|base| self.no_ignore || base.ignore_routes.is_none()) {
            base.ignore_routes = no_routes;
        }

        let parts = PlanParts {
            base,
            stages: self.min_stages.as_ref(),
            bake_seconds: self.min_bake,
            guard_seconds: self.min_guard,
            max_unavailable_percent: self.max_unavailable,
            untested: self.allow_untested.then_some(UntestedBody::Allow),
            ignore: &self.ignore,
            ignore_routes: &self.ignore_route,
            option: "--min-stages",
        };
        *plan = parts.plan().map_err(Failure::usage)?;

        if let Some(plan) = plan
            && self.no_allow_untested
        {
            plan.untested.take_if(|rule| *rule == UntestedBody::Allow);
        }
        Ok(())
    }
}
