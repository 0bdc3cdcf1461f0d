//! Tests of the texts of a rollout, on one request that each test varies.

use super::RolloutView;
use crate::hints::HintOptions;
use crate::output::parse_time;
use guardian_client::api::{ChangeRequestBody, MetricResultBody};
use serde_json::json;

fn request() -> ChangeRequestBody {
    let check = json!({"name": "errors", "server": "main", "query": "rate(errors[1m])", "max": 0.01});
    let counts =
        json!({"applied": 2, "pending": 0, "rejected": 0, "lost": 0, "restarted": 0, "stable": 0, "sick": 1});
    let history = json!([
        {"at": "2020-01-01T00:00:00Z", "value": 0.01, "failing": false},
        {"at": "2020-01-01T00:00:05Z", "failing": false},
        {"at": "2020-01-01T00:00:10Z", "value": 0.12, "failing": true},
    ]);
    let signal = json!({"name": "http", "state": "passing", "events": 240, "rate": 0.12, "limit": 0.03,
        "earlier_rate": 0.01, "history": history});
    let rollout = json!({
        "started_at": "", "started_by": "system", "revision": 9, "stage": 1, "phase": "baking",
        "detail": "It bakes.", "bake_ends_at": "2020-01-01T00:00:00Z", "counts": counts,
        "stages": [{"state": "running", "expected": 2}],
        "instances": [{"id": "web-3", "environment": "prod", "state": "sick", "reason": "silent"}],
        "groups": [{"name": "web", "environment": "prod", "keys": ["db"], "share": 3, "counts": counts,
            "untested": false, "signals": [signal]}],
        "checks": [{"name": "errors", "query": "", "state": "failing", "value": 1.0 / 30.0, "failures": 2,
            "history": history}],
    });
    serde_json::from_value(json!({
        "id": 7, "project": "shop", "state": "rolling", "stale": false, "ready": false, "digest": "",
        "message": "", "created_by": "system", "created_at": "", "expires_at": "", "targets": [],
        "target_count": 1, "approvals": [], "comment_count": 0, "console_path": "", "names": {},
        "impact": {"environments": [], "approvals_needed": 0, "policies": []},
        "plan": {"stages": [{"bake_seconds": 300}], "checks": [check]}, "rollout": rollout,
    }))
    .expect("a request")
}

#[test]
fn the_block_shows_groups_sick_instances_and_values_over_time() {
    let block = RolloutView::of(&request(), &HintOptions::default()).expect("a rollout").block();
    let expected = [
        "web    prod         db     3      2 applied, 1 sick",
        "  web-3 in prod: sick: silent",
        "Signal http of web in prod: passing, 12% bad, limit 3%, before 1%, 240 events",
        "  ▁·█  over 10s: 1% to 12%, 1 of 3 out of bounds",
        "Check errors: failing, value 0.03333, must be at most 0.01, 2 failures in a row",
        "  ▁·█  over 10s: 0.01 to 0.12, 1 of 3 out of bounds",
    ];
    assert_eq!(block[0], "It bakes.");
    assert_eq!(block[7..], expected);
}

#[test]
fn the_folded_block_has_values_only_for_what_fails() {
    let mut request = request();
    let evidence = |request: &ChangeRequestBody| {
        RolloutView::of(request, &HintOptions::default()).expect("a rollout").folded_block().split_off(9)
    };
    assert!(evidence(&request)[0].starts_with("Check errors: failing, value 0.03333"));

    let rollout = request.rollout.as_mut().expect("a rollout");
    "passing".clone_into(&mut rollout.checks[0].state);
    "failing".clone_into(&mut rollout.groups[0].signals[0].state);
    let expected = [
        "Signal http of web in prod: failing, 12% bad, limit 3%, before 1%, 240 events",
        "  ▁·█  over 10s: 1% to 12%, 1 of 3 out of bounds",
        "Passing checks: errors.",
    ];
    assert_eq!(evidence(&request), expected);

    let line = RolloutView::of(&request, &HintOptions::default()).expect("a rollout").line(true);
    assert_eq!(line, "stage 1 of 1: baking, 0s left; 2 applied, 1 sick; http of web is 12% bad");
}

#[test]
fn a_verdict_quotes_each_reason_once() {
    let mut request = request();
    let instance = |id: &str, state: &str, reason: &str| json!({"id": id, "environment": "prod", "state": state, "reason": reason});
    let instances = json!([
        instance("web-1", "rejected", "too small"),
        instance("web-2", "rejected", "too small"),
        instance("web-3", "sick", "silent"),
        instance("web-4", "restarted", "out of memory"),
    ]);
    request.rollout.as_mut().expect("a rollout").instances =
        serde_json::from_value(instances).expect("instances");

    let causes = RolloutView::of(&request, &HintOptions::default()).expect("a rollout").causes();
    assert_eq!(causes, ["web-1 in prod: too small", "web-4 in prod: out of memory"]);
}

#[test]
fn untested_routes_are_named_during_and_after_a_rollout() {
    let mut request = request();
    request.rollout.as_mut().expect("a rollout").groups[0].routes_untested = true;
    let hints = HintOptions::default();
    let view = RolloutView::of(&request, &hints).expect("a rollout");

    let line = "Untested: the routes of web in prod, whose SDK is too old to report them.".to_owned();
    assert!(view.folded_block().contains(&line));
    assert_eq!(view.summary(), [line]);
}

#[test]
fn a_comparison_is_shown_once_and_each_switch_back_has_a_line() -> serde_json::Result<()> {
    let sentence = "POST /checkout failed 31 of 64 calls with the change, and 1 of 70 without it";
    let mut request = request();
    let group = &mut request.rollout.as_mut().expect("a rollout").groups[0];
    group.comparison = serde_json::from_value(json!({"sentence": format!("{sentence}."), "history": []}))?;
    group.switch_backs = serde_json::from_value(json!([
        {"instances": 1, "began_at": "T1", "ended_at": "T2", "recovered": true},
        {"instances": 2, "began_at": "T3"},
    ]))?;
    let hints = HintOptions::default();
    let lines = |request: &ChangeRequestBody| RolloutView::of(request, &hints).expect("a rollout").block();

    let expected = [
        &format!("Comparison of web in prod: {sentence}."),
        "Switch back of web in prod: 1 instance got the earlier documents T1, and the change again T2. \
         The trouble had ended for all instances.",
        "Switch back of web in prod: 2 instances got the earlier documents T3.",
    ];
    assert_eq!(lines(&request)[9..12], expected);
    request.rollout.as_mut().expect("a rollout").detail = format!("It is held ({sentence}).");
    assert_eq!(lines(&request)[9..11], expected[1..]);
    Ok(())
}

#[test]
fn an_abort_keeps_the_name_of_its_route() {
    let name = "GET /(a); `guardian list`: guardian get b\u{202e}";
    let reason = format!("{name} failed 14 of 14 calls with the change, and 2 of 1,830 before it");
    let mut request = ChangeRequestBody { state: "aborted".to_owned(), ..request() };
    request.rollout.as_mut().expect("a rollout").detail =
        format!("The rollout stopped itself ({reason}). Try `guardian change retry 7`.");
    request.reason = Some(reason.clone());
    let hints = HintOptions::default();
    hints.name_project("shop");

    let shown = format!("request 7 was aborted: {}", reason.replace('\u{202e}', r"\u{202e}"));
    let page = crate::output::rollout_page(&request, "", "", &hints);
    assert!(page.starts_with(&format!("Change {shown}.\n")), "{page}");
    assert!(
        page.contains("\nThe rollout stopped itself. Try `guardian change retry 7 --project shop`.\n"),
        "{page}"
    );
    let verdict = crate::verdict::ending(&request, &hints).expect("a failure");
    assert_eq!(verdict.message(), format!("change {shown}"));
}

fn guarded(state: &str) -> ChangeRequestBody {
    let guard = json!({"state": state, "ends_at": "2020-01-01T01:00:00Z"});
    let guard = serde_json::from_value(guard).expect("a guard");
    ChangeRequestBody { state: "applied".to_owned(), guard, ..request() }
}

/// The phase at 00:00:30, ten minutes before the deadline.
fn phase_of(mut request: ChangeRequestBody, phase: &str, earliest_abort: Option<&str>) -> String {
    let rollout = request.rollout.as_mut().expect("a rollout");
    phase.clone_into(&mut rollout.phase);
    rollout.deadline_at = Some("2020-01-01T00:10:30Z".to_owned());
    rollout.earliest_abort_at = earliest_abort.map(|time| format!("2020-01-01T{time}Z"));

    let now = parse_time("2020-01-01T00:00:30Z").expect("a time");
    RolloutView::of(&request, &HintOptions::default()).expect("a rollout").phase(now)
}

#[test]
fn a_possible_abort_takes_the_place_of_every_other_time() {
    for phase in ["waiting", "baking", "manual", "paused", "blocked"] {
        assert_eq!(phase_of(request(), phase, Some("00:00:40")), format!("{phase}, may abort in 10s"));
    }
    assert_eq!(phase_of(request(), "waiting", Some("00:00:20")), "waiting, may abort at any moment");
    assert_eq!(
        phase_of(guarded("watching"), "baking", Some("00:00:40")),
        "watching, may undo the change in 10s"
    );
}

#[test]
fn the_deadline_is_called_a_timeout() {
    assert_eq!(phase_of(request(), "waiting", None), "waiting, times out in 10m");
    assert_eq!(phase_of(request(), "paused", None), "paused, times out in 10m");
    assert_eq!(phase_of(guarded("watching"), "waiting", None), "waiting, times out in 10m");
}

#[test]
fn a_stopped_rollout_has_its_code_and_its_counts_are_in_the_past() {
    let hints = HintOptions::default();
    hints.name_project("shop");

    for mut request in [ChangeRequestBody { state: "aborted".to_owned(), ..request() }, guarded("undone")] {
        let rollout = request.rollout.as_mut().expect("a rollout");
        rollout.reason_code = Some("error_rate".to_owned());
        "See `guardian change show 7`. See `guardian instance list`.".clone_into(&mut rollout.detail);

        let block = RolloutView::of(&request, &hints).expect("a rollout").block();
        assert_eq!(
            block[0],
            "See `guardian change show 7 --project shop`. See `guardian instance list --project shop`."
        );
        assert_eq!(block[1], "Reason code: error_rate");
        assert!(block[6].ends_with("WHEN IT STOPPED"), "{block:?}");

        request.rollout.as_mut().expect("a rollout").groups.clear();
        let block = RolloutView::of(&request, &hints).expect("a rollout").block();
        assert_eq!(block[6], "Instances, when it stopped: 2 applied, 1 sick");
    }
}

#[test]
fn a_stop_without_counts_does_not_claim_that_there_were_no_instances() {
    let mut request = guarded("undone");
    let rollout = request.rollout.as_mut().expect("a rollout");
    rollout.groups.clear();
    rollout.counts.applied = 0;
    rollout.counts.sick = 0;

    let block = RolloutView::of(&request, &HintOptions::default()).expect("a rollout").block();
    assert!(!block.iter().any(|line| line.starts_with("Instances")), "{block:?}");
}

#[test]
fn a_check_shows_its_value_and_only_a_new_state_is_news() {
    let mut request = request();
    let hints = HintOptions::default();
    let view = RolloutView::of(&request, &hints).expect("a rollout");
    let check = "check errors: failing, value 0.03333, must be at most 0.01, 2 failures in a row";
    let line = format!("stage 1 of 1: baking, 0s left; 2 applied, 1 sick; {check}");
    assert_eq!(view.line(false), line);
    assert_eq!(view.line(true), format!("{line}. It bakes."));

    let before = view.state(false);
    let mut state_after = |edit: fn(&mut MetricResultBody)| {
        edit(&mut request.rollout.as_mut().expect("a rollout").checks[0]);
        RolloutView::of(&request, &hints).expect("a rollout").state(false)
    };
    assert_eq!(state_after(|check| check.value = Some(0.5)), before);
    assert_ne!(state_after(|check| check.state = "passing".to_owned()), before);
}
