//! Stored requests still wait in their queue, change only their own values, and end temporary changes.

use super::report;
use crate::area::ArchivedArea;
use crate::node::DEADLINE;
use serde_json::{Value, json};
use testkit::until;

async fn assert_values(area: &ArchivedArea<'_>, [a, b, c]: [u64; 3]) {
    let content = area.project.read("web?reveal=true").await["content"].take();
    assert_eq!(content, json!({ "a": a, "b": b, "c": c, "password": "first" }));
}

async fn wait_until_applied(area: &ArchivedArea<'_>, handle: &str) {
    area.wait_for(&area.change(handle), "state", &json!("applied")).await;
}

/// The first request is aborted. The others start by themselves, and do not bring its value.
pub async fn finish_queue(area: &ArchivedArea<'_>) {
    area.step("rolling", "abort").await.is(200);
    for handle in ["queued", "enqueued"] {
        until("the manual stage is released", DEADLINE, async || {
            report(
                area,
                "default",
                json!({ "changes": [{ "id": area.handles[handle], "state": "applied" }] }),
            )
            .await;
            (area.step(handle, "advance").await.status == 200).then_some(())
        })
        .await;
        wait_until_applied(area, handle).await;
    }
    assert_values(area, [1, 2, 2]).await;
}

pub async fn apply_merged(area: &ArchivedArea<'_>) {
    for (handle, kind) in [("stale", "edit"), ("killed", "kill")] {
        assert_eq!(area.get(&area.change(handle)).await["overtaken_by"]["kind"], kind);
        area.step(handle, "apply").await.is(409);
    }
    area.step("open", "apply").await.is(200);
    assert_values(area, [2, 2, 3]).await;
}

/// Only the value that nobody has written since returns.
pub async fn end_temporary_change(area: &ArchivedArea<'_>) {
    area.step("end", "undo").await.is(200);
    wait_until_applied(area, "end").await;
    assert_values(area, [1, 3, 1]).await;

    if !area.node.is_restored {
        area.step("proposed", "apply").await.is(200);
        let newest = area.get("/changes").await["items"][0]["id"].take();
        let ends = area.get(&format!("/changes/{newest}")).await["ends"].take();
        assert_eq!(ends["change_request"], area.handles["proposed"], "{ends}");
    }
}

/// The request brings the mark of its file.
pub async fn apply_folder(area: &ArchivedArea<'_>) {
    area.step("pending", "apply").await.is(200);

    let marks = area.project.all(&area.project.path("/environments/default/file-marks")).await;
    let marks: Value = marks.iter().map(|mark| json!([mark["key"], mark["digest"]])).collect();
    let [first, second, third] = ["1", "2", "3"].map(|digit| digit.repeat(64));
    assert_eq!(marks, json!([["changed", third], ["hotfix", first], ["pending", second]]));
}
