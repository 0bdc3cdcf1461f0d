//! Stored monitors and guards still undo changes, and ended guards keep their findings.

use super::report;
use crate::area::ArchivedArea;
use crate::node::DEADLINE;
use serde_json::json;
use testkit::until;

pub async fn check_switch_backs(area: &ArchivedArea<'_>) {
    for (handle, state, has_recovered) in [("undone", "undone", false), ("outage", "passed", true)] {
        let request = area.get(&area.change(handle)).await;
        let switch_back = &request["rollout"]["groups"][0]["switch_backs"][0];
        assert_eq!(request["guard"]["state"], state);
        assert_eq!(switch_back["instances"], 1, "{request}");
        assert_eq!(switch_back["recovered"] == true, has_recovered, "{request}");
    }
}

pub async fn check_crash(area: &ArchivedArea<'_>) {
    let alert = area.alerts("guard_crash").await.remove(0);
    assert_eq!((&alert["change_request"], &alert["state"]), (&area.handles["survived"], &json!("resolved")));
}

/// The guard waits until a new process reports that it has started with the change.
pub async fn start_with_change(area: &ArchivedArea<'_>) {
    let guard = async || area.get(&area.change("waiting")).await["guard"]["state"].take();
    assert_eq!(guard().await, "waiting");

    until("the guard watches", DEADLINE, async || {
        report(area, "waiting", json!({ "at_start": ["web"] })).await;
        (guard().await != "waiting").then_some(())
    })
    .await;
    assert_eq!(area.get("/environments/waiting/configs/web").await["content"], 2);
}

/// The alarm undoes the newer of two guarded writes.
pub async fn undo_by_alarm(area: &ArchivedArea<'_>) {
    area.with_token(&area.handles["monitor"]).post("/environments/prod/alarms").await.is(204);
    area.wait_for("/environments/prod/configs/web", "content", &json!({ "a": 2, "b": 1 })).await;
}

/// Call it after other rollouts have taken steps, so that the controller has looked at the alarm again.
pub async fn check_kept_guard(area: &ArchivedArea<'_>) {
    assert_eq!(area.get(&area.change("kept")).await["guard"]["state"], "watching");
}

/// Its key can only send alarms, and only for its environments.
pub async fn check_monitor(area: &ArchivedArea<'_>) {
    assert_eq!(area.get(&area.change("aborted")).await["rollout"]["reason_code"], "alarm");

    let monitor = area.with_token(&area.handles["monitor"]);
    monitor.post("/environments/aborted/alarms").await.is(204);
    monitor.post("/environments/default/alarms").await.is(403);
    monitor.put("aborted", "web", &json!(3)).await.is(403);
}
