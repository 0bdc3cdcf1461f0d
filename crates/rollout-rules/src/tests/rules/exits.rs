//! Processes that shut down and do not return.

use crate::tests::harness::*;

/// The only instance of the cohort shuts down, and then its replacement.
fn twice(scenario: Scenario) -> Scenario {
    scenario.cohort_at(&[1, 10], ShutsDown)
}

#[test]
fn repeated_exits() {
    let three = || web(12).at(1).cohort(3, ShutsDown);
    let beside_scale_in = || twice(web(8).percent(10)).at(15).with(1, "web").at(20).named("web-9", ShutsDown);
    cases! {
        "one exit": web(4).at(1).cohort(1, ShutsDown).end() => Passed(66);
        "its replacement exits too": twice(web(4)).end() => Aborted("repeated_exits", 70);
        "that wait has no timeout": twice(web(4).timeout(30)).by(69) => Held("unexplained_exits");
        "the plan tolerates two": twice(web(4).abort_after(3)).end() => Passed(130);
        "the whole cohort exits, and one replaces it": three().at(120).size() => 1;
        "the others follow after its bake": three().at(130).size() => 3;
        "that one exits too": three().at(70).cohort(1, ShutsDown).end() => Aborted("repeated_exits", 130);
        "a stable instance leaves too": beside_scale_in().end() => Passed(140);
    }
}

#[test]
fn last_stable_instance() {
    let one_left = || web(2).at(1).cohort(1, ShutsDown);
    cases! {
        "it waits for a successor": one_left().by(60) => Held("unexplained_exits");
        "none comes": one_left().end() => Passed(121);
        "after two exits": web(3).percent(50).at(1).cohort(2, ShutsDown).by(100) => Held("no_instance_available");
    }
}

#[test]
fn short_jobs() {
    let run = |end| web(4).at(10).with(1, "report").at(12).named("report", end);
    let young_service = web(4).with(1, "mail").named("mail", StartedAt(-20)).at(1).named("mail", ShutsDown);
    let deployed = web(4).with(1, "mail").named("mail", StartedAt(-80)).named("mail", RestartedAt(&[-70]));
    cases! {
        "a long life ends with the change": deployed.at(1).named("mail", ShutsDown).by(100) => Held("no_instance_available");
        "it ends cleanly": run(ShutsDown).end() => Passed(60);
        "it crashes": run(Crashes).end() => Aborted("crashed", 12);
        "a service that ended only with the change": young_service.by(100) => Held("no_instance_available");
    }
}
