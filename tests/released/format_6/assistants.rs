//! The stored key of an assistant keeps its limits and ends with its creator. Its proposals still need a user.

use crate::area::ArchivedArea;
use serde_json::json;
use testkit::Answer;

/// The user may edit only the keys `we*`. The API key may read and propose everything.
pub async fn check_limits(area: &ArchivedArea<'_>) {
    for (handle, status_of_other) in [("of_user", 403), ("of_key", 200)] {
        read_as(area, handle, "weight").await.is(200);
        read_as(area, handle, "other").await.is(status_of_other);
        area.with_token(&area.handles[handle]).put("default", "weight", &json!(2)).await.is(403);
    }
}

pub async fn confirm_and_approve(area: &ArchivedArea<'_>) {
    let (editor, approver) = (area.as_user(&area.project.name).await, area.as_user("pia").await);
    approver.approve("proposed").await.refused(409, "confirmation_required");
    let confirmed = editor.step("proposed", "confirm").await.is(201).json();
    assert_eq!(confirmed["assistant"]["name"], "of_user");

    approver.approve("confirmed").await.is(200);
    area.with_token(&area.handles["of_user"]).step("confirmed", "apply").await.is(403);
    editor.step("confirmed", "apply").await.is(200);
    let history = area.get("/environments/default/configs/week/history").await;
    assert_eq!(history["items"][0]["review"]["assistant"]["name"], "of_user");
}

pub async fn revoke_with_creators(area: &ArchivedArea<'_>) {
    for (handle, creators, creator) in [("of_user", "members", "editor"), ("of_key", "api-keys", "parent")] {
        read_as(area, handle, "weight").await.is(200);
        let id = area.handles[creator].as_str().expect("an id");
        area.project.client.delete(&area.project.path(&format!("/{creators}/{id}"))).send().await.is(204);
        read_as(area, handle, "weight").await.is(401);
    }
}

async fn read_as(area: &ArchivedArea<'_>, handle: &str, key: &str) -> Answer {
    area.with_token(&area.handles[handle]).project.client.get(&area.project.config(key)).send().await
}
