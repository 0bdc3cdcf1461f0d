//! Weekly freezes: their periods, compared with Python's `zoneinfo`, and changes to them.

use super::*;
use domain::Timestamp;

/// Reads the clocks every 15 minutes of 2026, and prints the times at which each freeze begins or ends. The clocks
/// change on Sunday at 02:00 or 03:00; in Santiago at midnight, and on Lord Howe Island by half an hour.
const ORACLE: &str = r#"
import datetime, json, zoneinfo
days = "mon tue wed thu fri sat sun".split()
times = range(1767225600, 1798761600, 900)
for zone in "Europe/Berlin America/New_York America/Santiago Australia/Lord_Howe Asia/Kathmandu".split():
    clocks = [datetime.datetime.fromtimestamp(time, zoneinfo.ZoneInfo(zone)) for time in times]
    clocks = [(clock.weekday(), clock.hour, clock.minute) for clock in clocks]
    for rule in [("fri 16:00", "mon 08:00"), ("sun 02:15", "sun 02:45"), ("sun 02:45", "sun 02:15"),
                 ("sat 23:30", "sun 01:45"), ("sun 00:00", "sun 03:00"), ("sun 02:00", "mon 00:00")]:
        start, end = [(days.index(text[:3]), int(text[4:6]), int(text[7:])) for text in rule]
        frozen = [start <= clock < end if start < end else not end <= clock < start for clock in clocks]
        edges = [[time * 1000, now] for time, was, now in zip(times[1:], frozen, frozen[1:]) if was != now]
        print(json.dumps([*rule, zone, edges]))
"#;

pub(super) fn rules(from: &str, until: &str, zone: &str) -> Value {
    let freeze = json!({ "from": from, "until": until, "time_zone": zone, "reason": "weekend" });
    json!({ "approvals": 0, "weekly_freezes": [freeze] })
}

#[tokio::test]
async fn periods_agree_with_python_across_skipped_and_repeated_hours() {
    let python = |code| std::process::Command::new("python3").args(["-c", code]).output();
    if !python("import zoneinfo; zoneinfo.ZoneInfo('UTC')").is_ok_and(|done| done.status.success()) {
        return testkit::skip_without("the periods of weekly freezes", "python3 with tzdata");
    }
    let cases = String::from_utf8(python(ORACLE).expect("Python runs").stdout).expect("text");
    assert_eq!(cases.lines().count(), 30);
    let site = RolloutSite::new().await;
    for case in cases.lines() {
        let (from, until, zone, edges): (&str, &str, &str, Vec<(i64, bool)>) =
            serde_json::from_str(case).expect("a case");
        site.send("PUT", &format!("{POLICY}?emergency=test"), rules(from, until, zone)).await.is(200);
        let stored =
            site.server.test.node.state().policies(&id(1).project).next().expect("a policy").rules.clone();
        assert!(edges.len() >= 100, "{case}");
        for (&(start, is_frozen), &(end, _)) in edges.iter().zip(&edges[1..]) {
            for at in [start, end - 1].map(Timestamp) {
                let found = stored.freeze_at(at).map(|freeze| freeze.from.0..freeze.until.0);
                assert_eq!(found, is_frozen.then_some(start..end), "{from} to {until} in {zone} at {at}");
                let next = stored.next_weekly_freeze(at).expect("a period");
                assert_eq!(next.from.0, if is_frozen { start } else { end });
            }
        }
    }
}

#[tokio::test]
async fn it_outlasts_an_older_client_and_only_widens_without_approval() {
    let site = RolloutSite::new().await;
    let set = |from, until, zone| site.policy(with(rules(from, until, zone), "approvals", json!(1)));
    set("Friday 16:00", "mon 08:00", "europe/berlin").await.is(200);
    for older in [json!({ "approvals": 1 }), json!({ "approvals": 1, "exceptions": [] })] {
        let kept = site.policy(older).await.is(200).json();
        assert_eq!(
            kept["weekly_freezes"],
            rules("fri 16:00", "mon 08:00", "Europe/Berlin")["weekly_freezes"]
        );
    }
    for looser in [
        set("fri 16:01", "mon 09:00", "Europe/Berlin"),
        set("fri 15:00", "mon 07:59", "Europe/Berlin"),
        set("mon 08:00", "fri 16:00", "Europe/Berlin"),
        set("fri 16:00", "mon 08:00", "Africa/Lagos"),
        site.policy(json!({ "approvals": 1, "weekly_freezes": [] })),
    ] {
        looser.await.is_problem(409, "approval_required");
    }
    set("fri 12:00", "tue 00:00", "Europe/Paris").await.is(200);
    site.server.test.clock.advance((73 * 365 + 200) * DAY_MS);
    assert_eq!(site.get(POLICY).await["next_weekly_freeze"]["from"], "2099-07-03T10:00:00.000Z");
}

#[tokio::test]
async fn bad_input_names_its_field() {
    let site = RolloutSite::new().await;
    for (from, until, zone, member) in [
        ("fri 16:00", "mon 08:00", "Europe/Berln", "time_zone"),
        ("fri 16:00", "mon 08:00", "Etc/Unknown", "time_zone"),
        ("fri 16:00", "mon 08:00", "+01:00", "time_zone"),
        ("fri 16:00", "fri 16:00", "UTC", "until"),
        ("fri 16:00", "sun 24:00", "UTC", "until"),
        ("fr 16:00", "mon 08:00", "UTC", "from"),
        ("16:00", "mon 08:00", "UTC", "from"),
    ] {
        let problem = site.policy(rules(from, until, zone)).await.is_problem(422, "invalid_body");
        assert_eq!(problem["field"], format!("weekly_freezes[0].{member}"));
    }
    site.send("GET", POLICY, Value::Null).await.is(404);
}
