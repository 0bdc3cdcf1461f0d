//! Bodies of the reads across all projects: the feed, the search and the alerts.

use crate::{ActivityItem, AlertBody, SearchItem};
use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// A change in the activity of all projects.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "project": "shop", "key": "checkout.limits", "environment": "prod",
    "version": 4, "revision": 1042, "kind": "update", "schema": null, "message": "raise",
    "created_at": "2026-11-21T09:30:00.125Z", "created_by": "api-key:0198c0de",
    "content_sha256": "9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab"
})))]
#[non_exhaustive]
pub struct FeedItem {
    /// The project.
    pub project: String,
    #[serde(flatten)]
    pub activity: ActivityItem,
}

impl FeedItem {
    /// A change in this project.
    pub fn new(project: String, activity: ActivityItem) -> Self {
        Self { project, activity }
    }
}

/// A config that a search of all projects has found.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "project": "shop", "key": "checkout.limits", "key_matches": false, "environments": ["prod"], "more": false,
    "matches": [{"environments": ["prod"], "pointer": "/timeout_ms", "preview": "800"}]
})))]
#[non_exhaustive]
pub struct ProjectSearchItem {
    /// The project.
    pub project: String,
    #[serde(flatten)]
    pub found: SearchItem,
}

impl ProjectSearchItem {
    /// A config of this project.
    pub fn new(project: String, found: SearchItem) -> Self {
        Self { project, found }
    }
}

/// An alert in the list of all projects.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "project": "shop", "id": 3, "kind": "emergency_change", "state": "open", "environment": "prod",
    "message": "checkout is down", "actor": "api-key:0198c0de", "count": 1, "revision": 1042, "names": {},
    "created_at": "2026-11-21T09:30:00.125Z", "updated_at": "2026-11-21T09:30:00.125Z"
})))]
#[non_exhaustive]
pub struct ProjectAlertItem {
    /// The project.
    pub project: String,
    #[serde(flatten)]
    pub alert: AlertBody,
}

impl ProjectAlertItem {
    /// An alert of this project.
    pub fn new(project: String, alert: AlertBody) -> Self {
        Self { project, alert }
    }
}
