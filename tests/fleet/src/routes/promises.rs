//! What a rollout promises about routes. It is judged by the calls that the change has really broken.

#![expect(clippy::cast_precision_loss, reason = "rates are estimates")]

use super::scenario::{RouteCase, RouteScenario};
use crate::oracle::Violation;
use crate::promises::{Excuse, PassedStage};
use crate::scenario::{Disturbance, SECOND};
use crate::world::World;
use serde_json::Value;

/// A route is known to have worked after so many calls.
const EARLIER_CALLS_MIN: f64 = 20.0;
/// So many broken calls hold the first stage, until three minutes after its bake.
const HOLDING_CALLS: usize = 3;
/// The same where the calls of all routes sometimes break.
const PARTIAL_HOLDING_CALLS: usize = 35;
const HOLD: u32 = 180 * SECOND;
/// So many stop the change, if they span [`LASTING`] on all pods. Refusals need twice as many.
const STOPPING_CALLS: usize = 10;
const LASTING: u32 = 100 * SECOND;
const QUICK_STOP: u32 = 60 * SECOND;
/// The events around each switch count for neither config.
const UNCOUNTED_FAILURES: u64 = 2;

impl World<'_> {
    /// The stage or the guard has let the change through.
    pub fn check_routes(&mut self, stage: PassedStage) {
        if stage.stages == 1 {
            self.check_shown_rate();
        }
        let RouteScenario { case, route, .. } = *self.route_scenario();
        if !case.is_harmful() {
            return;
        }
        if case.is_partial_harm() {
            return self.check_partial_harm(stage);
        }

        let broken = self.route_traffic.broken_calls.len();
        if stage.is_guard {
            self.oracle.result.excuse = self.excuse_route().or_else(|| self.excuse_few_calls());
            if self.oracle.result.excuse.is_none() {
                self.violate(
                    Violation::HarmPassedGuard,
                    format_args!("{broken} broken calls: {case:?}, {route:?}"),
                );
            }
        } else if stage.stages == 1
            && case != RouteCase::Overload
            && self.is_route_evident()
            && self.now < stage.began + self.scenario.bake() + HOLD
        {
            self.violate(
                Violation::HarmLeftStage,
                format_args!("{broken} broken calls: {case:?}, {route:?}"),
            );
        }
    }

    /// Chance decides whether few calls show partial harm, but many must at least hold the first stage.
    fn check_partial_harm(&mut self, stage: PassedStage) {
        let broken = self.route_traffic.broken_calls.len();
        let is_early = self.now < stage.began + self.scenario.bake() + HOLD;
        if stage.stages == 1 && !stage.is_guard && is_early && broken >= PARTIAL_HOLDING_CALLS {
            self.violate(Violation::HarmLeftStage, format_args!("{broken} broken calls"));
        } else {
            self.oracle.result.excuse = Some(Excuse::FewCalls);
        }
    }

    /// Whichever rule stops the first stage, its reason names the one route that is broken.
    pub fn check_route_is_named(&mut self, reason: &str) {
        let RouteScenario { case, route, .. } = *self.route_scenario();
        let is_one_route = matches!(
            case,
            RouteCase::DeadRoute | RouteCase::RefusedRoute | RouteCase::FailedLogin | RouteCase::FailedProbe
        );
        if is_one_route
            && self.oracle.rollouts[0].stages == 1
            && self.is_route_evident()
            && !reason.contains(route.name)
        {
            self.violate(Violation::RouteNotNamed, format_args!("{reason}"));
        }
    }

    /// Harm to all requests that a stable pod does not have must not last as long as an outage may.
    pub fn check_stop_is_quick(&mut self) {
        let RouteScenario { case, delay, .. } = *self.route_scenario();
        let began = self.route_traffic.broken_calls.first().copied().unwrap_or(self.now);
        let is_plain = self.slots.len() > 1
            && delay == 0
            && self.demand(0) >= 2.0
            && self.scenario.disturbances.is_empty();
        if case == RouteCase::Throttling && is_plain && self.now > began + QUICK_STOP {
            self.violate(Violation::HarmLasted, format_args!("for {} ms", self.now - began));
        }
    }

    /// In the first stage, one pod has the change.
    fn check_shown_rate(&mut self) {
        let Some(note) = self.cluster.progress_note(0).filter(|_| !self.scenario.has(Disturbance::Recycling))
        else {
            return;
        };
        let note: Value = serde_json::from_str(&note).expect("a note is JSON");
        let groups = note["signals"].as_object().expect("signals by group");

        let events = self.route_traffic.with_change;
        let switches =
            self.slots.iter().filter_map(|slot| Some(slot.process.as_ref()?.loads - 1)).max().unwrap_or(1);
        let rate = events.bad.saturating_sub(UNCOUNTED_FAILURES * u64::from(switches)) as f64
            / events.total.max(1) as f64;
        for signal in groups.values().map(|signals| &signals[0]) {
            let limit: domain::MetricValue =
                serde_json::from_value(signal["limit"].clone()).expect("a limit");
            if signal["verdict"] == "passing" && rate > limit.get() {
                self.violate(Violation::PassingAboveLimit, format_args!("{events:?} is shown as {signal}"));
            }
        }
    }

    fn is_route_evident(&self) -> bool {
        // A route that sometimes works, and a job that has missed a few runs, need more.
        let needed = match self.route_scenario().case {
            RouteCase::FlakyRoute | RouteCase::LoggedErrors | RouteCase::StoppedJob => 4 * HOLDING_CALLS,
            RouteCase::SlowRoute => 3 * HOLDING_CALLS,
            _ => HOLDING_CALLS,
        };
        self.excuse_route().is_none() && self.route_traffic.broken_calls.len() >= needed
    }

    fn excuse_route(&self) -> Option<Excuse> {
        let share = self.route_scenario().route.share;
        let earlier_calls = share * self.demand(0) * f64::from(self.scenario.history / SECOND);
        (earlier_calls < EARLIER_CALLS_MIN).then_some(Excuse::FewCalls)
    }

    fn excuse_few_calls(&self) -> Option<Excuse> {
        let RouteScenario { case, delay, .. } = *self.route_scenario();
        let last_change = self.route_traffic.changed_at.values().max()?;
        let mut times = self.route_traffic.broken_calls.clone();
        times.retain(|at| *at >= last_change + delay);
        times.sort_unstable();

        // A run begins with its second result, and one of the pods has had that after so many calls.
        let began = times.get(self.slots.len());
        let lasted = began.zip(times.last()).map_or(0, |(began, last)| last - began);
        let needed =
            if matches!(case, RouteCase::RefusedRoute | RouteCase::FlakyRoute | RouteCase::LoggedErrors) {
                2 * STOPPING_CALLS
            } else {
                STOPPING_CALLS
            };
        (times.len() < needed || lasted < LASTING).then_some(Excuse::FewCalls)
    }
}
