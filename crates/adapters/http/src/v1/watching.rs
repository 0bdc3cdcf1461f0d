//! What the handlers of streams and waiting reads share: the watcher slot, and the headers of an event stream.

use crate::problem::Problem;
use crate::state::Api;
use crate::watchers::WatchSlot;
use domain::{Actor, ProjectName};
use http::{HeaderName, HeaderValue};

pub(super) const EVENT_STREAM: HeaderValue = HeaderValue::from_static("text/event-stream; charset=utf-8");
pub(super) const ENVIRONMENT_REVISION: HeaderName = HeaderName::from_static("guardian-environment-revision");
/// Disables response buffering in proxies that support it.
pub(super) const BUFFERING: HeaderName = HeaderName::from_static("x-accel-buffering");

/// Takes a watcher slot of a project.
pub(super) async fn enter(api: &Api, actor: &Actor, project: &ProjectName) -> Result<WatchSlot, Problem> {
    api.watchers.enter(actor, project, api.app.watches.watchers_max(project).await?)
}
