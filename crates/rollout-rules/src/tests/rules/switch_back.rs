//! Trouble without a control. Each instance gets 20 requests a second, and the guard watches for 300 seconds.

use crate::tests::harness::*;

const FAILING: FakeLoad = FakeLoad { good: 10, failed: 10, ..IDLE };

fn serving(size: usize) -> Scenario {
    web(size).timeout(600).all(Serves(NORMAL))
}

/// At second 50 of the guard.
fn guard(size: usize) -> Scenario {
    serving(size).guard(300).all(RunsItAsStable).at(50)
}

/// At second 70, ten seconds into the last stage.
fn last_stage(size: usize) -> Scenario {
    serving(size).next_stage().at(70)
}

fn outage(scenario: Scenario, end: Second) -> Scenario {
    scenario.all(Serves(FAILING)).at(end).all(Serves(NORMAL))
}

#[test]
fn switch_back() {
    let switched = |scenario: Scenario| scenario.all(Serves(FAILING)).at(80).switched().len();
    let beside_other = serving(3).all(TakesOtherCandidate).guard(300).at(50);
    let abandoned = || guard(3).all(Serves(FAILING)).at(80).named("web-1", ShutsDown);
    let harmed = guard(3).all(Suffers(FAILING)).at(75);
    let beside_newer = harmed.named("web-2", TakesOtherCandidate).named("web-3", TakesOtherCandidate);
    let slow = FakeLoad { duration_ms: 400, ..NORMAL };
    cases! {
        "late harm in the guard": guard(3).all(Suffers(FAILING)).end() => Aborted("error_rate", 93);
        "in the last stage": last_stage(3).all(Suffers(FAILING)).end() => Aborted("error_rate", 113);
        "a late slowdown": guard(3).all(Suffers(slow)).end() => Aborted("slowdown", 208);
        "a slowdown of all": guard(3).all(Serves(slow)).end() => Passed(546);
        "an outage of two minutes": outage(guard(3), 170).end() => Passed(300);
        "it holds the last stage": last_stage(3).all(Serves(FAILING)).by(100) => Held("switched_back");
        "which passes a minute after it": outage(last_stage(3), 190).end() => Passed(310);
        "under a new leader": guard(3).all(Suffers(FAILING)).at(80).elect_leader().end() => Aborted("error_rate", 103);
        "which does not end it during an outage": outage(guard(3).all(Serves(FAILING)).at(90).elect_leader(), 170).end() => Passed(300);
        "another takes the place of one that leaves": abandoned().at(120).switched() => ["web-2"];
        "beside a newer candidate, nobody has recovered": beside_newer.at(200).switched() => ["web-1"];
        "one bad host goes first": guard(3).named("web-2", Serves(FAILING)).at(80).switched() => ["web-2"];
        "and is not the change's fault": guard(3).named("web-2", Serves(FAILING)).end() => Passed(433);
        "a third of the service": switched(guard(9).pace(100)) => 3;
        "at the pace": switched(guard(9)) => 2;
        "at most twenty": switched(guard(90).pace(100)) => 20;
        "not a single instance": switched(guard(1)) => 0;
        "not in an undo": switched(guard(3).way_back()) => 0;
        "not without earlier documents": switched(guard(3).cluster(|cluster| cluster.may_switch_back = false)) => 0;
        "not beside an older candidate": switched(serving(3).all(TakesOtherCandidate).guard(300).at(50)) => 0;
        "where refusals then abort by lasting": beside_other.all(Serves(FakeLoad { good: 10, refused: 10, ..IDLE })).end() => Aborted("client_errors", 186);
        "its restart is no crash": guard(3).all(Serves(FAILING)).at(80).named("web-1", Crashes).at(90).named("web-1", Crashes).all(Serves(NORMAL)).end() => Passed(433);
    }
}

#[test]
fn returned_trouble() {
    // All recover at second 80, and get the change again at about second 140.
    let recovered = || outage(guard(3), 80);
    let again = |scenario: Scenario, start| outage(scenario.at(start), start + 30);
    let long = || outage(serving(3).guard(3000).all(RunsItAsStable).at(50), 80);
    cases! {
        "it is back at once": recovered().at(145).all(Serves(FAILING)).end() => Aborted("shared_failure", 168);
        "a second outage comes later": again(recovered(), 250).end() => Passed(400);
        "and a third": again(again(long(), 500), 1000).end() => Aborted("shared_failure", 1023);
    }
}

#[test]
fn shared_failure() {
    let failing_from = |second| serving(4).at(second).all(Serves(FAILING));
    let half = serving(4).percent(50).pace(100).at(0).all(Serves(FAILING));
    let restarting = half.at(20).cohort(1, ShutsDown);
    let without_control = serving(4).percent(50).at(5).all(Serves(FAILING)).at(20).stable(2, ShutsDown);
    let unswitchable = |scenario: Scenario| scenario.cluster(|cluster| cluster.may_switch_back = false);
    cases! {
        "it begins with the change": failing_from(0).by(10) => Held("shared_failure");
        "the whole cohort is switched back": failing_from(0).at(30).size() => 0;
        "also an instance that restarts": restarting.at(30).switched().len() => 2;
        "it bakes again after an outage": failing_from(0).at(120).all(Serves(NORMAL)).end() => Passed(240);
        "the control leaves during an outage": without_control.at(250).all(Serves(NORMAL)).end() => Passed(370);
        "without a switch back, it aborts": unswitchable(failing_from(0)).end() => Aborted("shared_failure", 136);
        "unless it began later": unswitchable(failing_from(40)).by(300) => Held("shared_errors");
    }
}

#[test]
fn unsettled_trouble() {
    let refusing = |refused| guard(3).all(Serves(FakeLoad { good: 20 - refused, refused, ..IDLE }));
    let long = serving(3).guard(3000).all(RunsItAsStable).at(50);
    let idle_meanwhile = long.all(Serves(FAILING)).at(65).all(Serves(IDLE)).at(600).all(Serves(NORMAL));
    cases! {
        "both sides go on failing": guard(3).all(Serves(FAILING)).end() => Aborted("shared_failure", 374);
        "a new leader has its own five minutes": guard(3).all(Serves(FAILING)).at(370).elect_leader().end() => Aborted("shared_failure", 672);
        "they recover just in time": outage(guard(3), 360).end() => Passed(480);
        "all calls are refused": refusing(20).end() => Aborted("shared_failure", 374);
        "half of them are": refusing(10).end() => Passed(433);
        "the calls end, and later fail again": idle_meanwhile.all(Suffers(FAILING)).end() => Aborted("error_rate", 643);
        "a shorter timeout": guard(3).timeout(100).all(Serves(FAILING)).end() => Aborted("shared_failure", 174);
    }
}

#[test]
fn unstaged_change() {
    let reading = || guard(3).all(ReadsOnly("db"));
    cases! {
        "all fail after it": guard(3).write_unstaged("mail").all(Serves(FAILING)).end() => Passed(433);
        "it is changed again meanwhile": guard(3).write_unstaged("mail").all(Serves(FAILING)).at(200).write_unstaged("mail").end() => Passed(433);
        "a single instance does": guard(1).write_unstaged("mail").all(Serves(FAILING)).end() => Passed(411);
        "the switch back helps": guard(3).write_unstaged("mail").all(Suffers(FAILING)).end() => Aborted("error_rate", 93);
        "they do not read it": reading().write_unstaged("mail").all(Serves(FAILING)).end() => Aborted("shared_failure", 374);
        "they failed before it": guard(3).all(Serves(FAILING)).at(70).write_unstaged("mail").end() => Aborted("shared_failure", 374);
    }
}
