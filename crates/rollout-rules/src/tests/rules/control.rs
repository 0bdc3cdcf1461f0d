//! The calls of the cohort beside those of the stable instances. Each instance gets 15 requests in ten seconds.

use crate::tests::harness::*;
use domain::Measure;
use domain::MeasureVerdict::Worse;

const QUIET: FakeLoad = FakeLoad { period: 10, good: 15, ..IDLE };
const FAILING: FakeLoad = FakeLoad { good: 14, failed: 1, ..QUIET };
const LOCKED_OUT: FakeLoad = FakeLoad { good: 11, refused: 4, ..QUIET };

fn serving(load: FakeLoad) -> Scenario {
    web(3).timeout(600).all(Serves(load))
}

fn changed(after: FakeLoad) -> Scenario {
    serving(QUIET).at(0).cohort(1, Serves(after))
}

#[test]
fn worse_than_control() {
    let refusing = |refused| FakeLoad { good: 15 - refused, refused, ..QUIET };
    let throttling = |throttled| FakeLoad { good: 15 - throttled, throttled, ..QUIET };
    let burst = changed(refusing(15)).at(30).all(Serves(QUIET));
    let hosts = |first, second| web(2).named("web-1", Serves(first)).named("web-2", Serves(second));
    let after_incident = serving(FakeLoad { good: 8, failed: 7, ..QUIET })
        .at(0)
        .all(Serves(QUIET))
        .cohort(1, Serves(FakeLoad { good: 10, failed: 5, ..QUIET }));
    let ignoring_route = changed(LOCKED_OUT).plan(|plan| plan.ignore_routes = Some([name("GET /")].into()));
    cases! {
        "every call is refused": changed(refusing(15)).end() => Aborted("client_errors", 41);
        "a quarter is": changed(LOCKED_OUT).end() => Aborted("client_errors", 81);
        "one in 15 is": changed(refusing(1)).end() => Passed(60);
        "one in 15 fails": changed(FAILING).end() => Aborted("error_rate", 50);
        "weak evidence holds the stage": changed(LOCKED_OUT).by(30) => Held("worse_measure");
        "and is shown": changed(LOCKED_OUT).at(30).shown(Measure::ClientErrors) => Worse;
        "the calls end meanwhile": changed(LOCKED_OUT).at(30).all(Serves(IDLE)).end() => Passed(240);
        "most calls are throttled": changed(throttling(14)).end() => Aborted("client_errors", 41);
        "a third is": changed(throttling(5)).end() => Passed(60);
        "a burst": burst.end() => Passed(91);
        "a scanner": changed(FakeLoad { refused: 10, ..QUIET }).end() => Passed(60);
        "one beside a little less traffic": changed(FakeLoad { good: 14, refused: 4, ..QUIET }).end() => Passed(240);
        "a client was nearly as throttled before": serving(throttling(7)).at(0).cohort(1, Serves(throttling(8))).end() => Passed(60);
        "all instances refuse": serving(QUIET).at(0).all(Serves(LOCKED_OUT)).end() => Passed(60);
        "a host that was always worse": hosts(LOCKED_OUT, QUIET).end() => Passed(60);
        "or the other one": hosts(QUIET, LOCKED_OUT).end() => Passed(60);
        "an incident has just ended": after_incident.end() => Aborted("error_rate", 51);
        "the plan ignores 4xx": changed(LOCKED_OUT).plan(|plan| plan.ignore = Some([Measure::ClientErrors].into())).end() => Passed(60);
        "or a route": ignoring_route.end() => Passed(60);
        "a rollback may refuse": changed(LOCKED_OUT).way_back().end() => Passed(60);
    }
}
