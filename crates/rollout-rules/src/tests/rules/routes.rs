//! Single routes, variants and jobs.

use crate::tests::harness::*;
use crate::{IgnoredRoutes, RoutePast};
use domain::{Measure, RunKind};

/// It has had 100 successes in 10 minutes, and now fails every 10 seconds, from second 10 on.
const DEAD: FakeRoute = FakeRoute {
    name: "POST /checkout",
    flag: None,
    past: RoutePast { elapsed_ms: 600_000, successes: 100, redirects: 0, client_errors: 0, failures: 0 },
    kind: Some(RunKind::Failure),
    first: 10,
    every: 10,
    until: Second::MAX,
    one_in: 1,
    duration_ms: 40,
    has_counts: true,
};
const WORKING: FakeRoute = FakeRoute { kind: None, ..DEAD };
const REFUSED: FakeRoute = FakeRoute { kind: Some(RunKind::ClientError), ..DEAD };

/// The only instance of the cohort has this route, which works on the other.
fn with(route: FakeRoute) -> Scenario {
    let working = FakeRoute { kind: None, duration_ms: 40, flag: None, ..route };
    web(2).timeout(600).all(Calls(working)).at(0).cohort(1, Calls(route))
}

fn after(successes: u64, failures: u64) -> FakeRoute {
    FakeRoute { past: RoutePast { successes, failures, ..DEAD.past }, ..DEAD }
}

#[test]
fn named_route() {
    let busy = FakeRoute { every: 1, first: 1, ..DEAD };
    let blamed = |route, failed| {
        let failing = FakeLoad { failed, ..NORMAL };
        with(route).all(Serves(NORMAL)).at(1).cohort(1, Serves(failing)).at(60).blamed_route
    };
    let working = web(2).timeout(600).all(Serves(NORMAL)).all(Calls(FakeRoute { kind: None, ..busy }));
    let outage = working.at(0).cohort(1, Calls(busy)).all(Serves(FakeLoad { failed: 20, ..NORMAL }));
    cases! {
        "no route is blamed in an outage of the whole service": outage.at(60).blamed_route => None;
        "a dead route": with(DEAD).end() => Aborted("failed_route", 80);
        "the control has too few calls for its test": with(DEAD).stable(1, Calls(FakeRoute { every: 200, ..WORKING })).end() => Aborted("failed_route", 150);
        "it fails every second call": with(FakeRoute { one_in: 2, every: 2, ..DEAD }).end() => Aborted("failed_route", 60);
        "it refuses": with(REFUSED).end() => Aborted("failed_route", 80);
        "it redirects": with(FakeRoute { kind: Some(RunKind::Redirect), ..DEAD }).end() => Aborted("failed_route", 80);
        "it is slow": with(FakeRoute { duration_ms: 900, every: 2, ..WORKING }).end() => Aborted("slowdown", 180);
        "it has most of the service's failures": blamed(busy, 1) => Some(name(DEAD.name));
        "it has few of them": blamed(busy, 10) => None;
        "it has always failed": web(2).all(Calls(FakeRoute { every: 1, ..after(0, 50) })).end() => Passed(60);
        "a single failure": with(FakeRoute { until: 10, ..DEAD }).end() => Passed(60);
    }
}

#[test]
fn broken_before() {
    let alone = |first| web(1).timeout(600).all(Calls(FakeRoute { first, ..DEAD }));
    let past = |redirects| RoutePast { successes: 2, redirects, ..DEAD.past };
    let login = FakeRoute { kind: Some(RunKind::Redirect), first: -900, past: past(10), ..DEAD };
    let failing_login = FakeRoute { past: past(101), first: 20, every: 15, ..DEAD };
    let recovered = alone(-60).at(5).all(Calls(WORKING)).at(25);
    cases! {
        "it has failed for a minute": alone(-60).end() => Passed(60);
        "a login that always redirects now fails": web(1).timeout(600).all(Calls(login)).at(0).all(Calls(failing_login)).by(60) => Held("suspicious_route");
        "it works again, and then fails": recovered.all(Calls(FakeRoute { first: 30, ..DEAD })).end() => Aborted("failed_route", 180);
        "only its last call has": alone(-5).end() => Aborted("failed_route", 155);
    }
}

#[test]
fn route_answers() {
    let old = FakeRoute { has_counts: false, ..DEAD };
    let cohort = |size| web(size).timeout(600).percent(100).pace(100).at(0).all(CountsRoutes);
    cases! {
        "a client of 0.5.0 beside its control": with(old).end() => Aborted("failed_route", 80);
        "the others have not answered": cohort(3).named("web-1", Calls(old)).end() => Passed(60);
        "they do not know the route": cohort(3).all(Lacks(old)).named("web-1", Calls(old)).by(60) => Held("switched_back");
        "counts need no answers": cohort(3).named("web-1", Calls(DEAD)).by(60) => Held("switched_back");
    }
}

#[test]
fn variant() {
    // The route has a call a second, and the variant every fifth of them.
    let variant = FakeRoute { flag: Some("db"), every: 5, first: 5, past: RoutePast::default(), ..DEAD };
    let beside = |route| {
        web(1).timeout(600).all(Calls(FakeRoute { every: 1, first: 1, ..route })).at(0).all(Calls(variant))
    };
    let refusing = |one_in| {
        let past = RoutePast { successes: 600, ..DEAD.past };
        beside(FakeRoute { past, one_in, ..REFUSED })
            .all(Calls(FakeRoute { kind: Some(RunKind::ClientError), ..variant }))
    };
    let always = FakeRoute { one_in: 5, ..after(800, 200) };
    cases! {
        "only its calls fail": beside(FakeRoute { one_in: 5, ..DEAD }).end() => Aborted("failed_route", 35);
        "it refuses a quarter of the route": refusing(4).end() => Passed(60);
        "or all of it": refusing(1).end() => Aborted("failed_route", 137);
        "its users have always failed": beside(always).end() => Passed(60);
        "an outage of the whole route": beside(FakeRoute { until: 100, ..DEAD }).all(Calls(FakeRoute { until: 100, ..variant })).end() => Passed(160);
    }
}

#[test]
fn stopped_job() {
    // It has run every six seconds.
    let running = FakeRoute { name: "job sync", first: 0, every: 6, ..WORKING };
    let stopped = FakeRoute { every: 10_000, ..running };
    let all = || web(3).bake(120).timeout(600).all(Calls(running)).at(0);
    let ignoring = all().plan(|plan| plan.ignore_routes = Some([name(running.name)].into()));
    cases! {
        "it holds the stage": all().cohort(1, Calls(stopped)).by(70) => Held("suspicious_route");
        "and aborts": all().cohort(1, Calls(stopped)).end() => Aborted("lost_traffic", 120);
        "it stops everywhere": all().all(Calls(stopped)).end() => Passed(120);
        "a request is no job": all().all(Calls(WORKING)).cohort(1, Calls(FakeRoute { name: DEAD.name, ..stopped })).end() => Passed(120);
        "the plan ignores it": ignoring.cohort(1, Calls(stopped)).end() => Passed(120);
    }
}

#[test]
fn ignored_route() {
    let ignoring = |route| with(route).plan(|plan| plan.ignore_routes = Some([name(DEAD.name)].into()));
    let without = |measure, route| with(route).plan(|plan| plan.ignore = Some([measure].into()));
    let intended_by = |key| {
        let ignored = IgnoredRoutes { names: [name(DEAD.name)].into(), changed_keys: vec![name(key)] };
        let reading =
            web(2).timeout(600).all(ReadsOnly("db")).all(Calls(WORKING)).at(0).cohort(1, Calls(DEAD));
        reading.cluster(|cluster| cluster.ignored_routes = vec![ignored])
    };
    let variant = |flag| FakeRoute { flag: Some(flag), ..DEAD };
    let large = || {
        let serving = web(2).timeout(600).all(Serves(FakeLoad { good: 2, ..IDLE })).all(Calls(WORKING)).at(0);
        serving
            .cohort(1, Serves(FakeLoad { good: 1, failed: 1, ..IDLE }))
            .cohort(1, Calls(FakeRoute { every: 1, first: 1, ..DEAD }))
    };
    cases! {
        "the route": ignoring(DEAD).end() => Passed(60);
        "its variants": ignoring(variant("db")).end() => Passed(60);
        "another route": ignoring(FakeRoute { name: "GET /", ..DEAD }).end() => Aborted("failed_route", 80);
        "its failures in the whole service": large().plan(|plan| plan.ignore_routes = Some([name(DEAD.name)].into())).end() => Passed(60);
        "which would count": large().end() => Aborted("failed_route", 29);
        "errors": without(Measure::Errors, DEAD).end() => Passed(60);
        "4xx": without(Measure::ClientErrors, REFUSED).end() => Passed(60);
        "4xx, but it fails": without(Measure::ClientErrors, DEAD).end() => Aborted("failed_route", 80);
        "a rollback may refuse": with(REFUSED).way_back().end() => Passed(60);
        "a variant of another flag": with(variant("other")).end() => Passed(60);
        "another change intends it": intended_by("db").end() => Passed(60);
        "but only in another service": intended_by("other").end() => Aborted("failed_route", 80);
        "a variant under all requests": ignoring(FakeRoute { name: "*", ..variant("db") }).end() => Passed(60);
    }
}
