//! The calls of the cohort beside its past and its control. Each instance gets 15 requests in ten seconds.

use crate::tests::harness::*;
use domain::Measure;
use domain::MeasureVerdict::{Warning, Worse};

const QUIET: FakeLoad = FakeLoad { period: 10, good: 15, ..IDLE };
const LOCKED_OUT: FakeLoad = FakeLoad { good: 11, refused: 4, ..QUIET };
const SLOW: FakeLoad = FakeLoad { duration_ms: 400, ..NORMAL };

fn serving(load: FakeLoad) -> Scenario {
    web(3).timeout(600).all(Serves(load))
}

fn changed(after: FakeLoad) -> Scenario {
    serving(QUIET).at(0).cohort(1, Serves(after))
}

fn failing(failed: u64) -> FakeLoad {
    FakeLoad { good: 15 - failed, failed, ..QUIET }
}

fn refusing(refused: u64) -> FakeLoad {
    FakeLoad { good: 15 - refused, refused, ..QUIET }
}

#[test]
fn worse_than_before() {
    let throttling = |throttled| FakeLoad { good: 15 - throttled, throttled, ..QUIET };
    let hosts = |first, second| web(2).named("web-1", Serves(first)).named("web-2", Serves(second));
    let suspect = || serving(NORMAL).at(0).cohort(1, Serves(FakeLoad { failed: 2, ..NORMAL }));
    let replaced = suspect().at(15).cohort(1, ShutsDown).all(Suffers(FakeLoad { failed: 2, ..NORMAL }));
    let late = serving(QUIET).bake(900).at(800).cohort(1, Serves(failing(8)));
    cases! {
        "one call in 15 is refused": changed(refusing(1)).end() => Passed(60);
        "a third is throttled": changed(throttling(5)).end() => Passed(60);
        "most are": changed(throttling(14)).end() => Aborted("client_errors", 30);
        "a client was nearly as throttled before": serving(throttling(7)).at(0).cohort(1, Serves(throttling(8))).end() => Passed(60);
        "a host that was always worse": hosts(LOCKED_OUT, QUIET).end() => Passed(60);
        "or the other one": hosts(QUIET, LOCKED_OUT).end() => Passed(60);
        "a calm bake excuses no later harm": late.end() => Aborted("error_rate", 830);
        "it is shown": changed(failing(8)).at(15).shown(Measure::Errors) => Worse;
        "a scale-out during a suspicion": changed(failing(8)).at(10).with(6, "web").at(19).size() => 1;
        "and without one": changed(QUIET).at(10).with(6, "web").at(19).size() => 3;
        "a suspect cohort leaves": replaced.end() => Aborted("error_rate", 42);
        "the plan judges no signals": serving(QUIET).plan(|plan| plan.signals = Some(false)).at(0).all(Serves(failing(15))).end() => Passed(60);
    }
}

#[test]
fn weak_evidence() {
    cases! {
        "it holds the stage": changed(LOCKED_OUT).by(25) => Held("worse_measure");
        "the calls end meanwhile": changed(failing(1)).at(20).all(Serves(IDLE)).end() => Passed(240);
        "good calls refute it": changed(failing(1)).at(20).all(Serves(QUIET)).end() => Passed(60);
    }
}

#[test]
fn worse_than_control() {
    let after_incident = serving(failing(7)).at(0).all(Serves(QUIET)).cohort(1, Serves(failing(5)));
    cases! {
        "every call is refused": changed(refusing(15)).end() => Aborted("client_errors", 30);
        "a quarter is": changed(LOCKED_OUT).end() => Aborted("client_errors", 78);
        "one in 15 fails": changed(failing(1)).end() => Aborted("error_rate", 90);
        "the control fails far less": changed(failing(12)).stable(2, Serves(failing(1))).end() => Aborted("error_rate", 30);
        "an incident has just ended": after_incident.end() => Aborted("error_rate", 40);
        "the plan ignores 4xx": changed(LOCKED_OUT).plan(|plan| plan.ignore = Some([Measure::ClientErrors].into())).end() => Passed(60);
        "a rollback may refuse": changed(LOCKED_OUT).way_back().end() => Passed(60);
    }
}

#[test]
fn burst() {
    let failing_until = |end| {
        let busy = serving(NORMAL).at(10).cohort(1, Serves(FakeLoad { failed: 500, ..NORMAL }));
        busy.at(end).all(Serves(NORMAL)).end()
    };
    cases! {
        "retries for ten seconds": failing_until(20) => Passed(80);
        "for thirty": failing_until(40) => Aborted("error_rate", 33);
    }
}

#[test]
fn scanner() {
    let scanned = FakeLoad { refused: 10, ..NORMAL };
    let night = serving(scanned).percent(100).at(0).all(Serves(FakeLoad { good: 0, ..scanned }));
    cases! {
        "it takes no response away": changed(FakeLoad { refused: 10, ..QUIET }).end() => Passed(60);
        "one beside a little less traffic": changed(FakeLoad { good: 14, refused: 4, ..QUIET }).end() => Passed(60);
        "users are turned away": changed(refusing(10)).end() => Aborted("client_errors", 30);
        "only the scanner is left": night.end() => Passed(60);
    }
}

#[test]
fn shared_trouble() {
    let all = |load| serving(QUIET).at(40).all(Serves(load));
    cases! {
        "all instances refuse": all(refusing(10)).end() => Passed(60);
        "that is a warning": all(refusing(10)).shown(Measure::ClientErrors) => Warning;
        "all instances fail": all(failing(10)).by(55) => Held("shared_errors");
        "and recover": all(failing(10)).at(50).all(Serves(QUIET)).end() => Passed(110);
    }
}

#[test]
fn lasting_harm() {
    let alone = || web(1).timeout(600).all(Serves(NORMAL));
    let broken = FakeLoad { failed: 20, ..IDLE };
    let outage = |end| alone().guard(300).at(100).all(Serves(broken)).at(end).all(Serves(NORMAL));
    let idle_control = web(2).timeout(600).at(0).cohort(1, Serves(NORMAL)).at(40).cohort(1, Serves(broken));
    cases! {
        "clear harm from the start": alone().at(0).all(Serves(broken)).end() => Aborted("error_rate", 23);
        "slight harm from the start": alone().at(0).all(Serves(FakeLoad { failed: 2, ..NORMAL })).end() => Aborted("error_rate", 137);
        "an outage of two minutes": outage(220).end() => Passed(300);
        "it alerts meanwhile": outage(150).by(150) => Held("shared_failure");
        "a longer one": outage(300).end() => Aborted("error_rate", 236);
        "the control has no work": idle_control.end() => Aborted("error_rate", 176);
    }
}

#[test]
fn cold_cache() {
    let slow = || serving(NORMAL).at(0).cohort(1, Serves(SLOW));
    cases! {
        "during the bake": slow().by(59) => Held("baking");
        "after it": slow().by(60) => Held("worse_measure");
        "it warms up": slow().at(100).all(Serves(NORMAL)).end() => Passed(136);
        "it stays slow": slow().end() => Aborted("slowdown", 180);
        "in a long bake": serving(NORMAL).bake(600).at(0).cohort(1, Serves(SLOW)).end() => Aborted("slowdown", 720);
        "a shorter timeout": slow().timeout(30).end() => Aborted("slowdown", 90);
    }
}
