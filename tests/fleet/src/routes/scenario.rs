//! What a seed with routes stands for: one to three pods, the plan of a protected environment, and one case. The
//! disturbances are assumed, not measured in real services.

use super::counts::CallResult;
use crate::scenario::{Deployment, Disturbance, Grouping, Layout, SECOND, START, Scenario, pick};
use crate::workload::{LatencyShape, WorkProfile};
use domain::{PlanStage, RolloutPlan, RouteName, UntestedRule};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use std::ops::Range;

pub const FIRST_ROUTE_SEED: u64 = 10_000_000_000;
/// From here on, the cases concern all routes of a service.
pub const FIRST_SERVICE_SEED: u64 = 2 * FIRST_ROUTE_SEED;
/// From here on, they need all routes with their counts, logged errors, or a switch back.
pub const FIRST_CONTROL_SEED: u64 = 3 * FIRST_ROUTE_SEED;
/// That of a worker which is recycled after 60 requests.
pub const WORKER_LIFE: u32 = 30 * SECOND;
/// The changed key. It is a flag in the cases with a variant.
pub const FLAG: &str = "a";
/// The pods read it too.
pub const OTHER_KEY: &str = "b";

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Route {
    pub name: &'static str,
    /// Of the ordinary requests.
    pub share: f64,
    pub usual: CallResult,
}

const ITEMS: Route = Route::new("GET /items", 0.2);
const SEARCH: Route = Route::new("GET /search", 0.1);
const LOGIN: Route = Route { usual: CallResult::Redirect, ..Route::new("POST /login", 0.05) };
const CHECKOUT: Route = Route::new("POST /checkout", 0.04);
const EXPORT: Route = Route::new("GET /export", 0.01);
const NEW: Route = Route::new("GET /new", 0.04);
pub const PROBE: Route = Route::new("probe /healthz", 0.05);
pub const JOB: Route = Route::new("job sync", 0.15);
/// The shares add up to one.
pub const ROUTES: [Route; 10] = [
    Route::new("GET /", 0.3),
    ITEMS,
    Route::new("GET /items/{id}", 0.15),
    SEARCH,
    Route::new("GET /cart", 0.085),
    Route::new("gRPC shop.Cart/Add", 0.06),
    LOGIN,
    CHECKOUT,
    EXPORT,
    Route { usual: CallResult::Failure, ..Route::new("GET /legacy", 0.005) },
];

#[derive(Clone, Debug)]
pub struct RouteScenario {
    pub case: RouteCase,
    /// The one that the case concerns.
    pub route: Route,
    /// From getting the change to its harm.
    pub delay: u32,
    /// For a disturbance that begins or ends.
    pub time: Range<u32>,
    /// Of the users who get the new variant, of the requests that need a dependency, or that a scanner adds.
    pub share: f64,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum RouteCase {
    // The change is harmful.
    DeadRoute,
    RefusedRoute,
    /// It fails instead of redirecting.
    FailedLogin,
    RedirectLoop,
    /// Every request gets a 429.
    Throttling,
    FailedProbe,
    FailedVariant,
    /// It fails every second time.
    FlakyRoute,
    /// A quarter of all requests are refused.
    LockedOut,
    /// 7 % of all requests fail.
    PartialFailure,
    /// It takes 900 ms instead of 25.
    SlowRoute,
    StoppedJob,
    /// A route still succeeds, but logs an error.
    LoggedErrors,
    /// Half of all requests fail, but only while every pod runs the change.
    Overload,
    /// A route is dead, and the clients are those of 0.5.0, which list only their runs.
    PreviousRelease,

    // The change is harmless.
    Calm,
    /// It asks for paths that do not exist, and is refused on a route.
    Scanner,
    /// One caller is refused beside the others.
    ExpiredToken,
    /// The same on a route that others rarely call.
    RetryingClient,
    /// It has just been deployed, and refuses all but its first two calls.
    NewRoute,
    /// It has failed since shortly before the rollout.
    BrokenBefore,
    /// The plan ignores it.
    RemovedRoute,
    RefusingVariant,
    /// For 30 seconds, in the last stage or in the guard.
    DependencyOutage,
    /// For up to a minute.
    RouteOutage,
    /// For minutes, and it begins while there are stable instances.
    SharedRouteOutage,
    /// A route fails on one of several pods, from the last stage or the guard on.
    OneBrokenPod,
    /// A pod crashes in the first stage without the change, and later with it.
    OwnCrashes,
    /// 7 % of the requests of one pod have always failed.
    WorseHost,
    /// For ten seconds of the first stage, a client retries a failing request on the pod of the cohort.
    RetryBurst,
    /// A scanner knows only the address of that pod.
    ScannedPod,
    /// All requests fail for two minutes, in the last stage or in the guard.
    LongOutage,
    /// The same from the first stage on.
    EarlyOutage,
    /// In the guard, a change of another key without stages makes half of all requests fail.
    UnstagedChange,
}

use RouteCase::{
    BrokenBefore, Calm, DeadRoute, DependencyOutage, EarlyOutage, ExpiredToken, FailedLogin, FailedProbe,
    FailedVariant, FlakyRoute, LockedOut, LoggedErrors, LongOutage, NewRoute, OneBrokenPod, Overload,
    OwnCrashes, PartialFailure, PreviousRelease, RedirectLoop, RefusedRoute, RefusingVariant, RemovedRoute,
    RetryBurst, RetryingClient, RouteOutage, ScannedPod, Scanner, SharedRouteOutage, SlowRoute, StoppedJob,
    Throttling, UnstagedChange, WorseHost,
};

const HARMFUL: [RouteCase; 8] =
    [DeadRoute, RefusedRoute, FailedLogin, RedirectLoop, Throttling, FailedProbe, FailedVariant, FlakyRoute];
const HARMLESS: [RouteCase; 13] = [
    Calm,
    Scanner,
    ExpiredToken,
    RetryingClient,
    NewRoute,
    BrokenBefore,
    RemovedRoute,
    RefusingVariant,
    DependencyOutage,
    RouteOutage,
    SharedRouteOutage,
    OneBrokenPod,
    OwnCrashes,
];
pub const SERVICE_CASES: [RouteCase; 6] =
    [LockedOut, PartialFailure, WorseHost, RetryBurst, ScannedPod, LongOutage];
const CONTROL_HARMS: [RouteCase; 5] = [SlowRoute, StoppedJob, LoggedErrors, Overload, PreviousRelease];
pub const CONTROL_CASES: [RouteCase; 7] =
    [SlowRoute, StoppedJob, LoggedErrors, Overload, PreviousRelease, EarlyOutage, UnstagedChange];

impl Route {
    const fn new(name: &'static str, share: f64) -> Self {
        Self { name, share, usual: CallResult::Success }
    }
}

impl RouteCase {
    /// So many seeds in a row have each case once.
    pub const COUNT: u64 = (HARMFUL.len() + HARMLESS.len()) as u64;

    pub fn is_harmful(self) -> bool {
        HARMFUL.contains(&self) || CONTROL_HARMS.contains(&self) || self.is_partial_harm()
    }

    pub fn is_partial_harm(self) -> bool {
        matches!(self, LockedOut | PartialFailure)
    }

    fn of(seed: u64) -> Self {
        let cases = if seed >= FIRST_CONTROL_SEED {
            CONTROL_CASES.to_vec()
        } else if seed >= FIRST_SERVICE_SEED {
            SERVICE_CASES.to_vec()
        } else {
            [&HARMFUL[..], &HARMLESS].concat()
        };
        cases[usize::try_from(seed % FIRST_ROUTE_SEED % cases.len() as u64).expect("a small number")]
    }
}

impl Scenario {
    pub fn with_routes(seed: u64) -> Self {
        let rng = &mut SmallRng::seed_from_u64(seed);
        let routes = RouteScenario::new(RouteCase::of(seed), rng);

        let needs_peer = matches!(routes.case, SharedRouteOutage | OneBrokenPod | OwnCrashes)
            || seed >= FIRST_SERVICE_SEED;
        let fewest_pods = if needs_peer { 2 } else { 1 };
        let work = WorkProfile {
            per_second: pick(rng, &[2.0, 2.0, 2.0, 0.5]),
            latency: LatencyShape::Narrow,
            has_pool: false,
        };
        let deployment = Deployment {
            service: 0,
            environment: "prod",
            keys: if routes.case == UnstagedChange { &[FLAG, OTHER_KEY] } else { &[FLAG] },
            size: rng.random_range(fewest_pods..=3),
            grouping: Grouping::Label,
            is_old: false,
            restarts: false,
            has_health: false,
            keeps_names: true,
            is_late: false,
            startup: SECOND,
            events_per_second: 0,
            work: Some(work),
            error_rate: 0.01,
        };

        let removed = RouteName::parse(routes.route.name).expect("a name");
        let plan = RolloutPlan {
            guard_seconds: Some(300),
            untested: Some(UntestedRule::Allow),
            ignore_routes: (routes.case == RemovedRoute).then(|| [removed].into()),
            ..RolloutPlan::new(vec![PlanStage::new(5, 60)])
        };

        Self {
            seed,
            history: rng.random_range(900..=2400) * SECOND,
            layout: Layout::OnlyProd,
            deployments: vec![deployment],
            changes: vec![&[FLAG]],
            plan,
            disturbances: rng.random_ratio(1, 4).then_some(Disturbance::Recycling).into_iter().collect(),
            work_disturbance: None,
            harm: None,
            allows_delays: false,
            routes: Some(routes),
        }
    }

    pub fn lists_all_routes(&self) -> bool {
        self.routes.as_ref().is_some_and(|routes| routes.case != PreviousRelease)
    }
}

impl RouteScenario {
    fn new(case: RouteCase, rng: &mut SmallRng) -> Self {
        let route = match case {
            DeadRoute | RefusedRoute => pick(rng, &[CHECKOUT, CHECKOUT, EXPORT, SEARCH]),
            FlakyRoute | ExpiredToken | RouteOutage => pick(rng, &[CHECKOUT, SEARCH]),
            FailedLogin => LOGIN,
            FailedProbe => PROBE,
            FailedVariant | RefusingVariant => ITEMS,
            RetryingClient => EXPORT,
            NewRoute => NEW,
            SlowRoute | LoggedErrors => SEARCH,
            StoppedJob => JOB,
            _ => CHECKOUT,
        };

        // Undisturbed, the last stage begins after about 60 seconds, and the guard after 120.
        let (starts, lengths) = match case {
            BrokenBefore => (-240..-90, 3600..3601),
            NewRoute => (-30..-5, 3600..3601),
            DependencyOutage => (if rng.random() { 65..120 } else { 120..390 }, 30..31),
            LongOutage => (if rng.random() { 75..120 } else { 135..390 }, 120..121),
            EarlyOutage => (-10..55, 120..121),
            RetryBurst => (5..50, 10..11),
            ScannedPod => (0..30, 60..300),
            RouteOutage => (0..360, 20..61),
            SharedRouteOutage => (-10..20, 120..300),
            OneBrokenPod => (65..200, 3600..3601),
            OwnCrashes => (5..50, 60..150),
            _ => (-30..300, 60..600),
        };
        let start = START.saturating_add_signed(rng.random_range(starts) * 1000);
        let time = start..start + rng.random_range(lengths) * SECOND;

        let is_late = HARMFUL.contains(&case) && rng.random_ratio(1, 4);
        let delay = if is_late { rng.random_range(70..200) * SECOND } else { 0 };
        let shares = match case {
            DependencyOutage => [0.2, 0.5, 1.0],
            ScannedPod => [0.25, 0.5, 2.0],
            LongOutage | EarlyOutage => [0.5, 1.0, 1.0],
            _ => [0.05, 0.2, 0.2],
        };
        let share = pick(rng, &shares);
        Self { case, route, delay, time, share }
    }
}
