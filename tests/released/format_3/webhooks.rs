//! Stored webhooks continue where they stopped, with their filters, formats and secrets.

use crate::area::ArchivedArea;
use crate::receiver::Receiver;
use serde_json::json;

pub async fn resume_deliveries(area: &ArchivedArea<'_>) {
    let event = Receiver::of_webhook(area, 1).await.first_event(&area.handles["secrets"]).await;
    assert_eq!(event["key"], "undelivered", "{event}");

    assert_eq!(area.get("/webhooks/2").await["state"] == "disabled", area.node.is_restored);
    let receiver = Receiver::of_webhook(area, 2).await;
    area.project.create_schema("announced", &json!({})).await;
    let (_, body) = receiver.first_message().await;
    assert!(body.starts_with(r#"{"text":"#) && body.contains("announced"), "{body}");
}
