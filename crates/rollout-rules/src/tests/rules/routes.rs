//! Routes that worked before the change, and have only one kind of bad result with it.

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
};
const WORKING: FakeRoute = FakeRoute { kind: None, ..DEAD };
const REFUSED: FakeRoute = FakeRoute { kind: Some(RunKind::ClientError), ..DEAD };

/// The only instance of the cohort has this route.
fn with(route: FakeRoute) -> Scenario {
    web(2).at(0).cohort(1, Calls(route))
}

fn after(successes: u64, failures: u64) -> FakeRoute {
    FakeRoute { past: RoutePast { successes, failures, ..DEAD.past }, ..DEAD }
}

#[test]
fn failed_route() {
    cases! {
        "90 seconds from its second result": with(DEAD).end() => Aborted("failed_route", 110);
        "an outage of a minute": with(FakeRoute { until: 70, ..DEAD }).end() => Passed(80);
        "the fifth result": with(FakeRoute { every: 45, ..DEAD }).end() => Aborted("failed_route", 190);
        "half failed before, so it takes 17": with(after(50, 50)).end() => Aborted("failed_route", 170);
        "during a guard": web(1).guard(300).all(Calls(DEAD)).end() => Aborted("failed_route", 110);
    }
}

#[test]
fn suspicious_route() {
    let rare = FakeRoute { every: 100, ..DEAD };
    cases! {
        "a chance of 1 %": with(rare).by(100) => Held("suspicious_route");
        "for three minutes beyond the bake": with(rare).end() => Passed(240);
        "a chance of 3 %": with(FakeRoute { every: 100, ..after(100, 2) }).end() => Passed(60);
        "a scale-out meanwhile": with(DEAD).at(20).with(6, "web").at(30).size() => 1;
        "and without a suspicion": with(WORKING).at(20).with(6, "web").at(30).size() => 2;
    }
}

#[test]
fn counted_run() {
    cases! {
        "its first result came before the change": with(FakeRoute { first: -5, ..DEAD }).end() => Aborted("failed_route", 95);
        "its second one too": with(FakeRoute { first: -15, ..DEAD }).end() => Passed(60);
        "across a restart": with(DEAD).at(100).cohort(1, Restarts).end() => Aborted("failed_route", 110);
    }
}

#[test]
fn route_past() {
    let beside =
        |successes| with(after(0, 0)).stable(1, Calls(FakeRoute { kind: None, ..after(successes, 0) }));
    cases! {
        "four earlier results": with(after(4, 0)).end() => Passed(60);
        "five": with(after(5, 0)).end() => Aborted("failed_route", 110);
        "five of a stable instance": beside(5).end() => Aborted("failed_route", 110);
        "it has always failed": with(FakeRoute { every: 1, ..after(0, 5) }).end() => Passed(60);
    }
}

#[test]
fn route_majority() {
    let cohort = |size| web(size).percent(100).pace(100).at(0).all(CountsRoutes);
    let once = FakeRoute { first: 30, every: 1000, ..DEAD };
    let quiet = FakeRoute { first: -100, every: 10_000, ..WORKING };
    cases! {
        "one of two": cohort(2).all(Calls(WORKING)).named("web-1", Calls(DEAD)).end() => Passed(60);
        "the other has failed once": cohort(2).all(Calls(once)).named("web-1", Calls(DEAD)).end() => Passed(240);
        "both others have": cohort(3).all(Calls(once)).named("web-1", Calls(DEAD)).end() => Aborted("failed_route", 110);
        "two of three": cohort(3).all(Calls(DEAD)).named("web-1", Calls(WORKING)).end() => Aborted("failed_route", 110);
        "the others have had no calls": cohort(3).all(Calls(quiet)).named("web-1", Calls(DEAD)).end() => Aborted("failed_route", 110);
        "they do not know the route": cohort(3).all(Lacks(DEAD)).named("web-1", Calls(DEAD)).end() => Aborted("failed_route", 110);
        "they have not answered": cohort(3).named("web-1", Calls(DEAD)).end() => Passed(60);
        "they are older clients": web(3).percent(100).pace(100).named("web-1", Calls(DEAD)).end() => Aborted("failed_route", 110);
    }
}

#[test]
fn shared_route() {
    let beside =
        |failing| web(4).at(0).all(Calls(WORKING)).cohort(1, Calls(DEAD)).stable(failing, Calls(DEAD));
    let once = FakeRoute { first: 55, every: 1000, ..DEAD };
    cases! {
        "two of three stable instances fail too": beside(2).end() => Passed(60);
        "it fails there without the variant": with(FakeRoute { flag: Some("db"), ..DEAD }).stable(1, Calls(DEAD)).end() => Passed(60);
        "one of three": beside(1).end() => Aborted("failed_route", 110);
        "the only one has failed once": with(DEAD).stable(1, Calls(once)).end() => Aborted("failed_route", 110);
    }
}

#[test]
fn refused_route() {
    let redirected = FakeRoute { kind: Some(RunKind::Redirect), ..DEAD };
    let quiet = |route: FakeRoute| FakeRoute { past: RoutePast { successes: 10, ..route.past }, ..route };
    cases! {
        "15 responses are missing": with(REFUSED).end() => Aborted("failed_route", 110);
        "redirects": with(redirected).end() => Aborted("failed_route", 110);
        "only three are": with(quiet(REFUSED)).end() => Passed(240);
        "failures need none": with(quiet(DEAD)).end() => Aborted("failed_route", 110);
    }
}

#[test]
fn ignored_route() {
    let ignoring = |route| with(route).plan(|plan| plan.ignore_routes = Some([name(DEAD.name)].into()));
    let without = |measure, route| with(route).plan(|plan| plan.ignore = Some([measure].into()));
    let intended_by = |key| {
        let ignored = IgnoredRoutes { names: [name(DEAD.name)].into(), changed_keys: vec![name(key)] };
        let reading = web(2).all(ReadsOnly("db")).at(0).cohort(1, Calls(DEAD));
        reading.cluster(|cluster| cluster.ignored_routes = vec![ignored])
    };
    let variant = |flag| FakeRoute { flag: Some(flag), ..DEAD };
    cases! {
        "the route": ignoring(DEAD).end() => Passed(60);
        "its variants": ignoring(variant("db")).end() => Passed(60);
        "another route": ignoring(FakeRoute { name: "GET /", ..DEAD }).end() => Aborted("failed_route", 110);
        "refusals of all requests": ignoring(FakeRoute { name: "*", ..REFUSED }).end() => Passed(60);
        "failures of all requests": ignoring(FakeRoute { name: "*", ..DEAD }).end() => Aborted("failed_route", 110);
        "errors": without(Measure::Errors, DEAD).end() => Passed(60);
        "4xx": without(Measure::ClientErrors, REFUSED).end() => Passed(60);
        "4xx, but it fails": without(Measure::ClientErrors, DEAD).end() => Aborted("failed_route", 110);
        "a rollback may refuse": with(REFUSED).way_back().end() => Passed(60);
        "a variant of a changed flag": with(variant("db")).end() => Aborted("failed_route", 110);
        "a variant of another flag": with(variant("other")).end() => Passed(60);
        "another change intends it": intended_by("db").end() => Passed(60);
        "but only in another service": intended_by("other").end() => Aborted("failed_route", 110);
        "a variant under all requests": ignoring(FakeRoute { name: "*", ..variant("db") }).end() => Passed(60);
    }
}

#[test]
fn route_explains() {
    let named = |route| {
        let serving = web(2).all(Counts(0, 10_000)).at(0).cohort(1, Calls(route));
        let failing = serving.cohort_at(&[15, 20, 25, 30], Counts(200, 1000));
        let aborted = failing.at(30);
        let blamed = aborted.blamed_route.clone();
        assert_eq!(aborted.by(30), Aborted("error_rate", 30));
        blamed
    };
    cases! {
        "a signal aborts first": named(DEAD) => Some(name(DEAD.name));
        "all requests fail": named(FakeRoute { name: "*", ..DEAD }) => None;
        "no route is suspicious": named(WORKING) => None;
    }
}
