//! Whether a plan is as careful as the minimum plan of one protected environment.

use super::plan::{MetricCheck, PlanStage, RolloutPlan, UntestedRule};
use crate::upgrade::era::RequestEra;
use crate::{EnvironmentName, Measure};

/// Where two plans are compared.
#[derive(Clone, Copy)]
pub(crate) struct PlanPlace<'a> {
    pub(crate) environment: &'a EnvironmentName,
    /// Whether the change reaches no instances of other environments.
    pub(crate) is_alone: bool,
    pub(crate) era: RequestEra,
}

impl RolloutPlan {
    /// The first demand of `min` that this plan does not meet, in words.
    pub(crate) fn shortfall(&self, min: &Self, place: PlanPlace<'_>) -> Option<String> {
        let caution = |plan: &Self| match plan.untested {
            Some(UntestedRule::Allow) => 0,
            None => 1,
            Some(UntestedRule::Refuse) => 2,
        };
        let has_check = |check| self.checks.iter().any(|own| own.is_as_tight_as(check));
        let at_most = |field: &str, own: u32, most: u32| {
            (own > most).then(|| format!("{field} is {own}, and must be at most {most}"))
        };
        let at_least = |field: &str, own: Option<u32>, least: Option<u32>| {
            let own = own.unwrap_or(0);
            let least = least.unwrap_or(0);
            (own < least).then(|| format!("{field} is {own}, and must be at least {least}"))
        };
        let set = |field: &str, own: bool, is_demanded: bool| {
            (is_demanded && !own).then(|| format!("{field} must be true"))
        };

        let untested = if min.untested.is_some() { "must be refuse" } else { "must not be allow" };
        let is_demanded = |measure: &&Measure| min.judges_signals() && !min.ignores(**measure);
        let wrongly_ignored = self.ignore.iter().flatten().find(is_demanded);
        let demands_routes =
            [Measure::Errors, Measure::ClientErrors].iter().any(|measure| is_demanded(&measure));
        let wrongly_ignored_route =
            self.ignore_routes.iter().flatten().find(|route| demands_routes && !min.ignores_route(route));

        // The first shortfall becomes a part of the refusal, so this order must not change.
        let shortfalls = [
            self.missing_stage(min, place),
            at_most("abort_after_failures", self.abort_after_failures, min.abort_after_failures),
            set("enrolled_only", self.enrolled_only, min.enrolled_only),
            min.checks.iter().find(|check| !has_check(*check)).map(|MetricCheck { name, .. }| {
                format!("checks must include {name}, with bounds and an interval at least as tight")
            }),
            at_least("guard_seconds", self.guard_seconds, min.guard_seconds),
            at_most("max_unavailable_percent", self.pace_percent().into(), min.pace_percent().into()),
            set("signals", self.judges_signals(), min.judges_signals()),
            wrongly_ignored.map(|measure| {
                format!(
                    "ignore must not include {}, unless the policy is changed to ignore it too",
                    measure.name()
                )
            }),
            at_least("min_events", self.min_events, min.min_events),
            (caution(self) < caution(min)).then(|| format!("untested {untested}")),
            wrongly_ignored_route.map(|route| {
                format!(
                    "ignore_routes must not include {route}, unless the policy is changed to ignore it too"
                )
            }),
        ];
        shortfalls.into_iter().flatten().next()
    }

    /// Adds the stages of `min` that this plan skips. One that it has with a shorter bake is the author's to correct.
    pub(crate) fn add_missing_stages(&mut self, min: &Self, place: PlanPlace<'_>) {
        while let Some((Some(at), missing)) = self.first_gap(min, place) {
            // A plan that names environments keeps its order.
            let own = &self.stages[at].environments;
            let environments =
                if missing.environments.is_empty() { own } else { &missing.environments }.clone();
            let added = PlanStage { environments, ..missing.clone() };

            let has_cohort = |own: &PlanStage| own.cohort_text() == added.cohort_text();
            if self.stages.iter().any(has_cohort) {
                return;
            }
            self.stages.insert(at, added);
        }
    }

    /// The first stage of `min` that this plan skips, in words.
    fn missing_stage(&self, min: &Self, place: PlanPlace<'_>) -> Option<String> {
        let (at, missing) = self.first_gap(min, place)?;
        let demand = missing.demand_text();
        Some(at.map_or_else(
            || format!("at their end, its stages need {demand}"),
            |at| {
                format!(
                    "before stage {} ({}), its stages need {demand}",
                    at + 1,
                    self.stages[at].cohort_text()
                )
            },
        ))
    }

    /// The first stage of `min` that this plan skips, with the index of the stage that goes beyond it, if there is one. The
    /// plan may do so only after one of its own stages has [stood for it](PlanStage::stands_for). It may have further stages
    /// in between.
    fn first_gap<'a>(&self, min: &'a Self, place: PlanPlace<'_>) -> Option<(Option<usize>, &'a PlanStage)> {
        let is_here = |stage: &&PlanStage| stage.reaches(place.environment);
        let mut passed = 0;
        for (at, stage) in self.stages.iter().enumerate() {
            let Some(next) = min.stages.get(passed) else { break };
            let mut allowed = min.stages[..=passed].iter().filter(is_here);
            if is_here(&stage) && !allowed.any(|allowed| stage.is_within(allowed)) {
                return Some((Some(at), next));
            }

            // Only the last stage stands for the last one of `min`, which is everyone.
            let is_in_turn = passed + 1 < min.stages.len() || at + 1 == self.stages.len();
            let before = min.stages[..passed].iter().rfind(is_here);
            passed += usize::from(is_in_turn && stage.stands_for(next, before, place));
        }

        min.stages.get(passed).map(|next| (None, next))
    }
}

impl PlanStage {
    /// As on the command line, such as `@prod+zone=a+5%`.
    fn cohort_text(&self) -> String {
        let environments = self.environments.iter().map(|name| format!("@{name}"));
        let labels = self.selector.iter().map(|(name, value)| format!("{name}={}", value.as_str()));
        environments.chain(labels).chain([format!("{}%", self.percent)]).collect::<Vec<_>>().join("+")
    }

    fn demand_text(&self) -> String {
        let manual = if self.manual { " and is manual" } else { "" };
        format!("one of {} that bakes for at least {} s{manual}", self.cohort_text(), self.bake_seconds)
    }

    fn is_within(&self, other: &Self) -> bool {
        self.percent <= other.percent && other.selects(&self.selector)
    }

    /// Whether this stage proves what the stage `min` would. `before` is the minimum's previous stage in this place.
    fn stands_for(&self, min: &Self, before: Option<&Self>, place: PlanPlace<'_>) -> bool {
        let is_as_slow = self.bake_seconds >= min.bake_seconds && (self.manual || !min.manual);
        let is_there = if min.reaches(place.environment) {
            self.reaches(place.environment)
        } else {
            min.environments.iter().all(|name| self.reaches(name))
        };
        // The first stage limits the harm, and may be smaller. A later one proves the change at its share.
        let grows = before.is_none_or(|before| {
            min.is_within(before) || (self.percent == min.percent && !self.is_within(before))
        });
        // Further labels might select only the instances of another environment.
        let selects_there = self.selector == min.selector || place.is_alone || self.environments.len() == 1;
        is_as_slow
            && is_there
            && self.is_within(min)
            && (!place.era.compares_plans_strictly() || (grows && selects_there))
    }
}

impl MetricCheck {
    fn is_as_tight_as(&self, other: &Self) -> bool {
        (&self.server, &self.query) == (&other.server, &other.query)
            && self.interval_seconds <= other.interval_seconds
            && other.max.is_none_or(|max| self.max.is_some_and(|own| own <= max))
            && other.min.is_none_or(|min| self.min.is_some_and(|own| own >= min))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn plan(stages: &[(u8, u32)]) -> RolloutPlan {
        let stage = |&(percent, bake_seconds)| PlanStage::new(percent, bake_seconds);
        RolloutPlan::new(stages.iter().map(stage).collect())
    }

    fn name(text: &str) -> EnvironmentName {
        EnvironmentName::parse(text).expect("a name")
    }

    impl RolloutPlan {
        fn meets(&self, min: &Self) -> bool {
            let place = PlanPlace { environment: &name("prod"), is_alone: false, era: RequestEra::CURRENT };
            self.shortfall(min, place).is_none()
        }
    }

    #[test]
    fn a_plan_must_not_skip_widen_or_shorten_a_stage_of_the_minimum() {
        let min = plan(&[(5, 60), (50, 30)]);
        for careful in [&[(1, 60), (50, 30)][..], &[(1, 0), (5, 60), (20, 0), (50, 30), (90, 0), (100, 30)]] {
            assert!(plan(careful).meets(&min), "{careful:?}");
        }
        for loose in [
            &[(100, 600)][..],
            &[(6, 60), (50, 30)],
            &[(5, 59), (50, 60)],
            &[(5, 60)],
            &[(1, 60), (6, 60)],
            &[(5, 60), (50, 30), (90, 30), (100, 0)],
        ] {
            assert!(!plan(loose).meets(&min), "{loose:?}");
        }
        assert!(!RolloutPlan { abort_after_failures: 2, ..min.clone() }.meets(&min));
        assert!(!min.meets(&RolloutPlan { enrolled_only: true, ..min.clone() }));
    }

    #[test]
    fn a_plan_may_ignore_only_what_the_minimum_ignores() {
        let strict = plan(&[(5, 60)]);
        let ignoring = |measure| RolloutPlan { ignore: Some([measure].into()), ..strict.clone() };
        let cpu = ignoring(Measure::Cpu);

        assert!(strict.meets(&cpu) && cpu.meets(&cpu));
        assert!(!cpu.meets(&strict));
        assert!(!cpu.meets(&ignoring(Measure::Traffic)));
        assert!(cpu.meets(&RolloutPlan { signals: Some(false), ..strict }));
    }

    #[test]
    fn a_plan_may_ignore_a_route_only_if_the_minimum_would_not_judge_it() {
        let strict = plan(&[(5, 60)]);
        let without = |route| {
            let name = crate::RouteName::parse(route).expect("a name");
            RolloutPlan { ignore_routes: Some([name].into()), ..strict.clone() }
        };
        let ignoring = |measures: &[Measure]| RolloutPlan {
            ignore: Some(measures.iter().copied().collect()),
            ..strict.clone()
        };
        let old = without("GET /old");

        assert!(old.meets(&old) && strict.meets(&old));
        assert!(!old.meets(&strict) && !old.meets(&without("GET /other")));
        assert!(!old.meets(&ignoring(&[Measure::ClientErrors])));
        assert!(old.meets(&ignoring(&[Measure::ClientErrors, Measure::Errors])));
    }

    #[test]
    fn a_stage_must_grow_unless_the_request_is_older_than_that_rule() {
        let min = plan(&[(5, 60), (50, 60)]);
        let flat = plan(&[(1, 60), (1, 60)]);
        assert!(!flat.meets(&min));
        assert!(flat.meets(&flat));
        let earlier = PlanPlace {
            environment: &name("prod"),
            is_alone: false,
            era: crate::PolicyRules::default().era(),
        };
        assert_eq!(flat.shortfall(&min, earlier), None);
    }

    #[test]
    fn only_stages_that_surely_reach_the_environment_count() {
        let only = |environment, percent| PlanStage {
            environments: [name(environment)].into(),
            ..PlanStage::new(percent, 60)
        };
        let min = plan(&[(5, 60)]);
        let dev_first = RolloutPlan::new(vec![only("dev", 100), only("prod", 5)]);
        assert!(dev_first.meets(&min) && dev_first.meets(&dev_first));
        assert!(!min.meets(&dev_first));
        assert!(!RolloutPlan::new(vec![only("dev", 5)]).meets(&min));
        let mut labelled = min.clone();
        labelled.stages[0].selector = serde_json::from_str(r#"{"tier":"dev"}"#).expect("labels");
        assert!(!labelled.meets(&min));
        labelled.stages[0].environments.insert(name("prod"));
        assert!(labelled.meets(&min));
    }
}
