//! The alarms that a monitor sends. The body is that of Alertmanager's webhook, so unknown members are ignored.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// A notification of Alertmanager or Grafana. Without `alerts`, it is one alarm that begins now.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"alerts": [{
    "status": "firing", "labels": {"alertname": "WrongPrices"}, "startsAt": "2026-11-20T08:00:00Z"
}]})))]
#[non_exhaustive]
pub struct AlarmsBody {
    /// The alarms.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub alerts: Option<Vec<AlarmBody>>,
    /// Without `alerts`: `resolved` ends the alarm.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<String>,
    /// Without `alerts`: the labels of the alarm.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: BTreeMap<String, String>,
}

/// One alarm. Its labels and its start identify it.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
pub struct AlarmBody {
    /// `firing`, which is the default, or `resolved`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<String>,
    /// `alertname` is its name. With `service`, it concerns only the changes that this service reads, and those that no
    /// instance reports on.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: BTreeMap<String, String>,
    /// When it began. Default: at its first delivery.
    #[serde(default, rename = "startsAt", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub starts_at: Option<String>,
}
