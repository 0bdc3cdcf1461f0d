//! Bodies of webhooks.

use crate::Secret;
use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// The form of the messages of a webhook.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
#[serde(rename_all = "snake_case")]
pub enum WebhookFormatBody {
    /// The event as JSON, as in Standard Webhooks.
    #[default]
    Standard,
    /// A readable message for an incoming webhook of Slack.
    Slack,
}

/// A webhook to create.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"url": "https://hooks.example.com/guardian", "events": ["change.*", "alert.*"]})))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct NewWebhookBody {
    /// Where events are posted. An address that is not public must be in the setting `egress.allow`.
    #[cfg_attr(feature = "openapi", schema(max_length = 2000, pattern = "url"))]
    pub url: String,
    /// The event types, such as `config.put` or `change.*`. Absent or empty: all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 64))]
    pub events: Vec<String>,
    /// Only events that reach these environments, and those of the whole project. Absent or empty: all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(schema_with = environment_names, required = false))]
    pub environments: Vec<String>,
    /// Default: `standard`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub format: Option<WebhookFormatBody>,
}

/// A change to a webhook. Absent members stay as they are, and so does a filter whose list is empty.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"enabled": true})))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct WebhookChangeBody {
    /// Where events are posted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(max_length = 2000, pattern = "url"))]
    pub url: Option<String>,
    /// The event types.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(max_items = 64))]
    pub events: Option<Vec<String>>,
    /// `true` removes the filter of event types.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub all_events: bool,
    /// The environments.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(schema_with = environment_names, required = false))]
    pub environments: Option<Vec<String>>,
    /// `true` removes the filter of environments.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub all_environments: bool,
    /// The form of the messages.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub format: Option<WebhookFormatBody>,
    /// `false` pauses deliveries. `true` continues with the first event that was not delivered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub enabled: Option<bool>,
}

/// An endpoint that receives the events of a project.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"id": 1, "url": "https://hooks.example.com/guardian", "events": [], "environments": [],
    "format": "standard", "state": "enabled", "delivered_revision": 1042,
    "created_at": "2026-11-21T09:30:00.125Z", "created_by": "api-key:0198c0de"})))]
pub struct WebhookBody {
    /// The number within the project.
    pub id: u64,
    /// Where events are posted; `(sealed)` if the node lacks the key that opens it.
    pub url: String,
    /// The event types; empty for all.
    pub events: Vec<String>,
    /// The environments; empty for all.
    pub environments: Vec<String>,
    /// The form of the messages.
    pub format: WebhookFormatBody,
    /// `enabled`, `failing` or `disabled`.
    pub state: String,
    /// Why it is disabled.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Since when deliveries fail.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub failing_since: Option<String>,
    /// All events up to this revision were delivered. It is recorded with a delay.
    pub delivered_revision: u64,
    /// After a rotation: until when messages are also signed with the previous secret.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub previous_secret_expires_at: Option<String>,
    /// When it was created.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub created_at: String,
    /// The actor that created it.
    pub created_by: String,
    /// The signing secret, `whsec_…`. Only in the response to the creation or a rotation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>))]
    pub secret: Option<Secret>,
}

/// One attempt to deliver an event.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"event_id": "msg_1042_0_9c56cc51", "event_type": "config.put", "cause": "event",
    "created_at": "2026-11-21T09:30:00.125Z", "duration_ms": 35, "delivered": true, "status": 204})))]
pub struct WebhookAttemptBody {
    /// The header `webhook-id`. It is the same for all attempts at one event.
    pub event_id: String,
    /// The type of the event.
    pub event_type: String,
    /// `event`, `test` or `redelivery`.
    pub cause: String,
    /// When the attempt began.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub created_at: String,
    /// How long it took.
    pub duration_ms: u64,
    /// Whether the endpoint responded with a 2xx status.
    pub delivered: bool,
    /// The status of the response.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<u16>,
    /// Why there was no response.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

/// An event to deliver again, or to skip.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"event_id": "msg_1042_0_9c56cc51"})))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct RedeliveryBody {
    /// The `event_id` of an attempt.
    #[cfg_attr(feature = "openapi", schema(max_length = 100))]
    pub event_id: String,
}

#[cfg(feature = "openapi")]
fn environment_names() -> utoipa::openapi::schema::Array {
    use utoipa::openapi::schema::{ArrayBuilder, ObjectBuilder, Type};
    let name = ObjectBuilder::new().schema_type(Type::String).pattern(Some("name")).max_length(Some(63));
    let description = "Only events that reach these environments, and those of the whole project. An empty list counts as left out.";
    ArrayBuilder::new().items(name.build()).max_items(Some(64)).description(Some(description)).build()
}
