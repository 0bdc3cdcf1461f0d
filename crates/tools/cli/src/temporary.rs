//! Says which values are temporary, and until when. The end of a temporary change is a scheduled request of the system.

use crate::invocation::Invocation;
use crate::optional_read::unless_refused;
use crate::output::{actor_name, ago, inert};
use guardian_client::ProjectClient;
use guardian_client::api::{ChangeRequestBody, TemporaryValueBody, operations};
use guardian_toolkit::failure::Result;

/// Maximum number of values that one note names.
const NAMED_VALUES_MAX: usize = 3;

/// The ends that are still to come in an environment, or in all, the newest first. None if the caller may not list them.
pub async fn ends(project: &ProjectClient, environment: Option<&str>) -> Result<Vec<ChangeRequestBody>> {
    let open = project
        .request(operations::list_changes())
        .query("state", "open")
        .query_if("environment", environment);
    let mut ends: Vec<ChangeRequestBody> = unless_refused(open.pages().all().await)?.unwrap_or_default();
    ends.retain(|request| request.ends.is_some());
    Ok(ends)
}

/// Names the temporary values of the selected configs in the environment of the command.
pub async fn note_values(invocation: &Invocation, is_selected: impl Fn(&str) -> bool) {
    let Ok(project) = invocation.project() else { return };
    for end in ends(&project, Some(invocation.target.environment_name())).await.unwrap_or_default() {
        note_end(invocation, &end, &is_selected);
    }
}

/// After a change with `--for`, names its end. `request` is its id, if it had one.
pub async fn note_new_end(invocation: &Invocation, project: &ProjectClient, request: Option<u64>) {
    let is_own =
        |end: &&ChangeRequestBody| end.ends.as_ref().is_some_and(|ends| ends.change_request == request);
    if let Some(end) = ends(project, None).await.unwrap_or_default().iter().find(is_own) {
        note_end(invocation, end, |_| true);
    }
}

fn note_end(invocation: &Invocation, end: &ChangeRequestBody, is_selected: impl Fn(&str) -> bool) {
    let (Some(ends), Some(time)) = (&end.ends, &end.not_before) else { return };
    let values: Vec<_> = ends.values.iter().filter(|value| is_selected(&value.key)).collect();
    if values.is_empty() {
        return;
    }

    let mut names =
        values.iter().take(NAMED_VALUES_MAX).map(|value| value_name(value)).collect::<Vec<_>>().join(", ");
    if values.len() > NAMED_VALUES_MAX {
        names = format!("{names} and {} more", values.len() - NAMED_VALUES_MAX);
    }
    let verb = if values.len() == 1 { "is" } else { "are" };
    let author = actor_name(&end.names, &ends.created_by);
    crate::output::note(&format!(
        "note: {names} {verb} temporary, set by {author} until {time} ({}). {}",
        ago(time),
        invocation.hints.complete(&format!("To end that now: guardian change undo {}", end.id))
    ));
}

pub fn value_name(TemporaryValueBody { environment, key, pointer }: &TemporaryValueBody) -> String {
    inert(&if pointer.is_empty() {
        format!("{environment}/{key}")
    } else if pointer == flag_rules::KILL_POINTER {
        format!("the kill of {environment}/{key}")
    } else {
        format!("{pointer} of {environment}/{key}")
    })
}
