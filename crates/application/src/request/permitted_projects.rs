//! The projects that a list of all projects covers for one caller.

use super::RequestContext;
use crate::error::Error;
use crate::ports::View;
use domain::{Actor, ProjectName, Timestamp};

/// The projects that pass the check `require`, sorted by name.
///
/// As in the list of projects, a user without any gets an empty list, and an API key without the permission is refused.
pub(crate) fn permitted_projects(
    ctx: &RequestContext,
    view: &View,
    now: Timestamp,
    require: impl Fn(&ProjectName) -> Result<(), Error>,
) -> Result<Vec<ProjectName>, Error> {
    ctx.check_credential(view, now)?;
    let mut names = view.state.projects_after(None).map(|project| &project.name).peekable();

    // The permissions of a platform key are the same in every project, so any one of them decides.
    if let Actor::ApiKey(key) = &ctx.actor
        && let Some(project) = key.project.as_ref().or(names.peek().copied())
    {
        require(project)?;
    }
    Ok(names.filter(|project| require(project).is_ok()).cloned().collect())
}
