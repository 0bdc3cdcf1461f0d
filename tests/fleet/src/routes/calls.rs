//! The single calls of a service with routes, and what the case of its scenario does to them.

#![expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "these are random numbers")]

use super::counts::CallResult::{self, ClientError, Failure, Redirect, Success};
use super::counts::{CallEnd, RouteCounts};
use super::scenario::{JOB, OTHER_KEY, PROBE, ROUTES, Route, RouteCase, RouteScenario};
use crate::scenario::{SECOND, START};
use crate::work::add_good;
use crate::world::{FleetEvent, World};
use domain::EventCounts;
use rand::RngExt;
use std::collections::BTreeMap;

const PROBE_INTERVAL: u32 = 10 * SECOND;
const USUAL_REFUSALS: f64 = 0.02;
const LOCKED_OUT_SHARE: f64 = 0.25;
const PARTIAL_FAILURE_RATE: f64 = 0.07;
const DURATION_MS: u64 = 25;
const SLOW_MS: u64 = 900;
const JOB_INTERVAL: u32 = 3 * SECOND;

/// What has really happened to the calls of all pods.
#[derive(Default)]
pub struct RouteTraffic {
    /// By slot: when its first process with the change got it.
    pub(super) changed_at: BTreeMap<usize, u32>,
    /// The times of the calls that the change has broken.
    pub(super) broken_calls: Vec<u32>,
    /// The requests that were served with the change, without those of a route that was broken before it.
    pub(super) with_change: EventCounts,
    calls_of_new_route: u32,
    crashing_slot: Option<usize>,
    /// When the change without stages was made.
    unstaged_at: Option<u32>,
}

#[derive(Clone, Copy)]
struct Call {
    at: u32,
    /// `None` for a path that does not exist.
    route: Option<Route>,
    /// Whether it is refused, or fails, whatever the change is.
    is_unwelcome: bool,
}

impl<'a> World<'a> {
    pub(super) fn route_scenario(&self) -> &'a RouteScenario {
        self.scenario.routes.as_ref().expect("the scenario has routes")
    }

    /// Serves the calls since that time, in their order.
    pub fn serve_routes(&mut self, slot: usize, per_second: f64, since: u32) {
        let process = self.process(slot);
        let changed_at = process.changes[0].since;
        if process.is_starting {
            return;
        }
        if let Some(at) = changed_at {
            self.route_traffic.changed_at.entry(slot).or_insert(at);
        }

        self.write_unstaged_change();

        for call in self.calls(slot, per_second, since) {
            let RouteScenario { case, route, share, .. } = *self.route_scenario();
            let evaluates_flag = matches!(case, RouteCase::FailedVariant | RouteCase::RefusingVariant)
                && call.route == Some(route)
                && changed_at.is_some();
            let variant = evaluates_flag.then(|| if self.rng.random_bool(share) { "on" } else { "off" });

            let effect = changed_at.and_then(|_| self.effect_of_change(slot, call, variant));
            self.route_traffic.broken_calls.extend(effect.map(|_| call.at));
            let is_struck = |wanted| effect.is_some() && case == wanted;
            if is_struck(RouteCase::StoppedJob) {
                continue;
            }

            let end = CallEnd {
                result: effect
                    .or_else(|| self.effect_of_disturbance(slot, call))
                    .unwrap_or_else(|| self.usual_result(slot, call)),
                is_throttled: is_struck(RouteCase::Throttling),
                duration_ms: if is_struck(RouteCase::SlowRoute) { SLOW_MS } else { DURATION_MS },
            };
            self.process(slot).logged_errors +=
                u64::from(end.result == Failure || is_struck(RouteCase::LoggedErrors));

            let is_request = call.route != Some(PROBE) && call.route != Some(JOB);
            if let Some(route) = call.route {
                self.slots[slot].routes.count(route.name, is_request, variant, end, call.at);
            }
            if is_request {
                self.count_request(slot, end);
            }
            if is_request && changed_at.is_some() && !self.was_broken_before(call) {
                self.route_traffic.with_change.total += 1;
                self.route_traffic.with_change.bad += u64::from(end.result == Failure);
            }
        }
    }

    fn was_broken_before(&self, call: Call) -> bool {
        let RouteScenario { case, route, time, .. } = self.route_scenario();
        matches!(case, RouteCase::BrokenBefore | RouteCase::SharedRouteOutage)
            && call.route == Some(*route)
            && time.start < START
    }

    fn write_unstaged_change(&mut self) {
        let is_due = self.oracle.guard_began().is_some_and(|began| self.now > began + 30 * SECOND);
        if is_due
            && self.route_scenario().case == RouteCase::UnstagedChange
            && self.route_traffic.unstaged_at.is_none()
        {
            self.route_traffic.unstaged_at = Some(self.now);
            self.cluster.write_unstaged(OTHER_KEY);
        }
    }

    pub fn plan_own_crashes(&mut self) {
        let Some(routes) =
            self.scenario.routes.as_ref().filter(|routes| routes.case == RouteCase::OwnCrashes)
        else {
            return;
        };
        let interval = routes.time.end - routes.time.start;
        for number in 0..4 {
            self.schedule(routes.time.start + number * interval, FleetEvent::OwnCrash);
        }
    }

    /// The first crash strikes a pod without the change, and the later ones strike the same.
    pub fn crash_by_itself(&mut self) {
        let mut slots = self.running_slots();
        slots.retain(|slot| {
            let is_stable = self.process(*slot).changes[0].since.is_none();
            !self.process(*slot).is_stopping
                && self.route_traffic.crashing_slot.map_or(is_stable, |own| own == *slot)
        });

        if let Some(&slot) = slots.first() {
            self.route_traffic.crashing_slot = Some(slot);
            self.slots[slot].routes = RouteCounts::default();
            self.crash(slot);
        }
    }

    fn calls(&mut self, slot: usize, per_second: f64, since: u32) -> Vec<Call> {
        let RouteScenario { case, route, time, share, .. } = self.route_scenario();
        let mut calls = Vec::new();
        for at in self.random_times(per_second, since) {
            let mut rank: f64 = self.rng.random();
            let chosen = ROUTES.into_iter().find(|route| {
                rank -= route.share;
                rank < 0.0
            });
            calls.push(Call { at, route: chosen.or(Some(ROUTES[0])), is_unwelcome: false });
        }

        let probes =
            (since / PROBE_INTERVAL + 1..=self.now / PROBE_INTERVAL).map(|number| number * PROBE_INTERVAL);
        calls.extend(probes.map(|at| Call { at, route: Some(PROBE), is_unwelcome: false }));
        if *route == JOB {
            let runs =
                (since / JOB_INTERVAL + 1..=self.now / JOB_INTERVAL).map(|number| number * JOB_INTERVAL);
            calls.extend(runs.map(|at| Call { at, route: Some(JOB), is_unwelcome: false }));
        }

        let further_per_second = match case {
            RouteCase::Scanner => 2.0 * per_second,
            RouteCase::ExpiredToken | RouteCase::RetryingClient => 0.2,
            RouteCase::ScannedPod if self.is_first_with_change(slot) => share * per_second,
            RouteCase::RetryBurst if self.is_first_with_change(slot) => 3.0,
            RouteCase::NewRoute => route.share * per_second,
            _ => 0.0,
        };
        for at in self.random_times(further_per_second, since).into_iter().filter(|at| time.contains(at)) {
            let has_route =
                !matches!(case, RouteCase::Scanner | RouteCase::ScannedPod) || self.rng.random_ratio(1, 50);
            calls.push(Call {
                at,
                route: has_route.then_some(*route),
                is_unwelcome: *case != RouteCase::NewRoute,
            });
        }

        calls.sort_by_key(|call| call.at);
        calls
    }

    fn is_first_with_change(&self, slot: usize) -> bool {
        self.route_traffic
            .changed_at
            .iter()
            .min_by_key(|(_, at)| **at)
            .is_some_and(|(first, _)| *first == slot)
    }

    /// The times of independent events until now.
    fn random_times(&mut self, per_second: f64, since: u32) -> Vec<u32> {
        let mut times = Vec::new();
        if per_second <= 0.0 {
            return times;
        }

        let mut time = f64::from(since);
        loop {
            time -= (1.0 - self.rng.random::<f64>()).ln() * 1000.0 / per_second;
            if time >= f64::from(self.now) {
                break;
            }
            times.push(time as u32);
        }
        times
    }

    fn effect_of_change(&mut self, slot: usize, call: Call, variant: Option<&str>) -> Option<CallResult> {
        let RouteScenario { case, route, delay, .. } = *self.route_scenario();
        if call.at < self.route_traffic.changed_at[&slot] + delay {
            return None;
        }

        let is_of_route = call.route == Some(route);
        let is_request = call.route != Some(PROBE);
        match case {
            RouteCase::DeadRoute
            | RouteCase::FailedLogin
            | RouteCase::FailedProbe
            | RouteCase::PreviousRelease
                if is_of_route =>
            {
                Some(Failure)
            }
            RouteCase::SlowRoute | RouteCase::StoppedJob | RouteCase::LoggedErrors if is_of_route => {
                Some(Success)
            }
            RouteCase::Overload if is_request && self.do_all_run_change() => {
                self.rng.random::<bool>().then_some(Failure)
            }
            RouteCase::FlakyRoute if is_of_route => self.rng.random::<bool>().then_some(Failure),
            RouteCase::RefusedRoute | RouteCase::RemovedRoute if is_of_route => Some(ClientError),
            RouteCase::LockedOut if is_request => {
                self.rng.random_bool(LOCKED_OUT_SHARE).then_some(ClientError)
            }
            RouteCase::PartialFailure if is_request => {
                self.rng.random_bool(PARTIAL_FAILURE_RATE).then_some(Failure)
            }
            RouteCase::RedirectLoop if is_request => Some(Redirect),
            RouteCase::Throttling if is_request => Some(ClientError),
            RouteCase::FailedVariant if variant == Some("on") => Some(Failure),
            RouteCase::RefusingVariant if variant == Some("on") => Some(ClientError),
            _ => None,
        }
    }

    fn do_all_run_change(&self) -> bool {
        let mut processes = self.slots.iter().filter_map(|slot| slot.process.as_ref());
        processes.all(|process| process.changes[0].since.is_some())
    }

    fn effect_of_disturbance(&mut self, slot: usize, call: Call) -> Option<CallResult> {
        let RouteScenario { case, route, time, share, .. } = self.route_scenario();
        if *case == RouteCase::WorseHost && slot == 1 && call.route != Some(PROBE) {
            return self.rng.random_bool(PARTIAL_FAILURE_RATE).then_some(Failure);
        }
        if self.route_traffic.unstaged_at.is_some_and(|at| at < call.at) && call.route != Some(PROBE) {
            return self.rng.random::<bool>().then_some(Failure);
        }
        if !time.contains(&call.at) {
            return None;
        }

        let is_of_route = call.route == Some(*route);
        match case {
            RouteCase::RetryBurst if call.is_unwelcome => Some(Failure),
            _ if call.is_unwelcome => Some(ClientError),
            RouteCase::BrokenBefore | RouteCase::RouteOutage | RouteCase::SharedRouteOutage
                if is_of_route =>
            {
                Some(Failure)
            }
            RouteCase::OneBrokenPod if is_of_route && slot == 0 => Some(Failure),
            RouteCase::DependencyOutage | RouteCase::LongOutage | RouteCase::EarlyOutage
                if call.route != Some(PROBE) =>
            {
                self.rng.random_bool(*share).then_some(Failure)
            }
            RouteCase::NewRoute if is_of_route => {
                self.route_traffic.calls_of_new_route += 1;
                (self.route_traffic.calls_of_new_route > 2).then_some(ClientError)
            }
            _ => None,
        }
    }

    fn usual_result(&mut self, slot: usize, call: Call) -> CallResult {
        let usual = call.route.map_or(ClientError, |route| route.usual);
        if call.route == Some(PROBE) || usual == Failure {
            usual
        } else if self.rng.random_bool(self.deployment(slot).error_rate) {
            Failure
        } else if self.rng.random_bool(USUAL_REFUSALS) {
            ClientError
        } else {
            usual
        }
    }

    /// Counts it in the work and in the signal.
    fn count_request(&mut self, slot: usize, end: CallEnd) {
        let CallEnd { result, is_throttled, duration_ms } = end;
        let process = self.process(slot);
        let counters = &mut process.work.counters;
        counters.started += 1;
        match result {
            Success | Redirect => add_good(counters, duration_ms, 1),
            ClientError if is_throttled => counters.throttled += 1,
            ClientError => counters.client_errors += 1,
            Failure => counters.failed += 1,
        }
        counters.finished = counters.started;
        process.events = EventCounts { total: counters.finished, bad: counters.failed };

        if process.changes[0].since.is_some() {
            self.oracle.work_with_change[0] += 1;
        }
    }
}
