//! Choosing the cohort.

use crate::tests::harness::*;

#[test]
fn service_groups() {
    let services = |count| (0..count).fold(web(0), |fleet, number| fleet.with(2, &format!("app{number}")));
    let singles = || web(1).with(1, "api").with(1, "cron").with(1, "mail");
    let enrolled_only = web(4).plan(|plan| plan.enrolled_only = true);
    cases! {
        "two services": web(4).with(2, "api").groups() => ["2 api", "4 web"];
        "two environments": web(5).also_in("test").stable(2, RunsIn("test")).groups() => ["3 web", "2 web"];
        "two read fewer of the changed keys": web(5).stable(2, ReadsOnly("db")).groups() => ["2 web", "3 web"];
        "one reads no changed key": web(4).stable(1, ReadsOnly("mail")).groups() => ["3 web"];
        "only enrolled ones take part": enrolled_only.stable(2, IsEnrolled).groups() => ["2 web"];
        "single instances are pooled": singles().groups() => ["4 others"];
        "with those that read the same keys": singles().stable(2, ReadsOnly("db")).groups() => ["2 others"; 2];
        "services beyond 100 are pooled too": services(103).groups()[100..].to_vec() => ["6 others"];
    }
}

#[test]
fn stage_share() {
    cases! {
        "25 % of 4": web(4).size() => 1;
        "25 % of 5 are rounded up": web(5).size() => 2;
        "of each service group": web(2).with(2, "api").size() => 2;
        "of the healthy instances": web(5).stable(1, FailsHealthCheck).size() => 1;
        "of the selected instances": web(8).zone("a").named("web-3", HasZone("a")).cohort_ids() => ["web-3"];
        "after a scale-out": web(4).at(10).with(4, "web").size() => 2;
        "the last stage has all": web(4).next_stage().size() => 4;
    }
}

#[test]
fn admission_order() {
    let busy = |id| web(2).named(id, RunsOtherCandidate);
    let vacant = || web(8).percent(10).cohort_at(&[10], ShutsDown);
    cases! {
        "the first runs another candidate": busy("web-1").cohort_ids() => ["web-2"];
        "the second does": busy("web-2").cohort_ids() => ["web-1"];
        "a new process is the replacement": vacant().with(1, "web").at(15).cohort_ids() => ["web-9"];
        "without one, the oldest": vacant().with(1, "web").named("web-9", StartedAt(-9000)).at(15).cohort_ids() => ["web-9"];
        "the newest of two": vacant().with(1, "web").at(12).with(1, "web").at(15).cohort_ids() => ["web-10"];
    }
}

#[test]
fn late_group() {
    let late = || web(4).manual().at(10).with(8, "api");
    cases! {
        "there from the start": web(4).with(8, "api").size() => 1 + 2;
        "late, while its first instance bakes": late().at(69).size() => 1 + 1;
        "late, after that bake": late().at(70).size() => 1 + 2;
        "its whole share then bakes too": late().at(70).bake_end() => Some(130);
    }
}

#[test]
fn kept_place() {
    let unheard = |scenario: Scenario| scenario.at(10).cohort(1, MayBeUnheard).cohort(1, ShutsDown);
    let is_kept = |scenario: fn() -> Scenario, second| {
        unheard(scenario()).at(second).cohort_ids() == scenario().cohort_ids()
    };
    cases! {
        "a node is not heard for 29 seconds": is_kept(|| web(4), 39) => true;
        "for 30 seconds": is_kept(|| web(4), 40) => false;
    }

    let is_kept = |scenario: Scenario| scenario.cohort_ids() == web(4).cohort_ids();
    let shut_down = |scenario: Scenario| scenario.cohort_at(&[10], ShutsDown);
    cases! {
        "4 seconds after a shutdown": is_kept(shut_down(web(4)).at(14)) => true;
        "5 seconds after it": is_kept(shut_down(web(4)).at(15)) => false;
        "a quarter of a short timeout after it": is_kept(shut_down(web(4).timeout(8)).at(12)) => false;
        "it had rejected the change": is_kept(shut_down(web(4).abort_after(2).all(Rejects)).at(20)) => true;
        "a scale-in removes no running instance": web(8).at(10).stable(4, ShutsDown).at(20).size() => 2;
    }
}

#[test]
fn open_cohort() {
    // In a pause, the leader cannot choose the new instance.
    let gets_candidate =
        |scenario: Scenario| scenario.at(1).pause().with(1, "api").cohort_ids()[0] == "api-1";
    let last_stage = || web(4).percent(100);
    cases! {
        "a new instance in an earlier stage": gets_candidate(web(4).percent(99)) => false;
        "while the last stage admits": gets_candidate(last_stage().all(Ignores)) => false;
        "once it has admitted everyone": gets_candidate(last_stage()) => true;
        "if the leader may not know everyone": gets_candidate(last_stage().partial_fleet()) => false;
        "unhealthy instances join then": last_stage().stable(2, FailsHealthCheck).size() => 4;
    }
}
