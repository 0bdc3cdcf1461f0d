//! The advice for a step that the state of a change request does not allow.

use crate::invocation::Invocation;
use guardian_client::api::{ChangeRequestBody, Code};
use guardian_toolkit::advice::of_stale;
use guardian_toolkit::failure::Result;

/// Adds advice to the refusal of `verb`. After an abort or an undo, it names the way back that the request offers.
pub async fn advised<T>(invocation: &Invocation, id: u64, verb: &str, result: Result<T>) -> Result<T> {
    let Err(failure) = result else { return result };

    let show = format!("guardian change show {id}");
    let advice = match failure.code {
        Some(Code::ChangeStale) if verb == "undo" => {
            format!(
                "compare `{show}` with the present configs; unless it is undone already, make a new change"
            )
        }
        Some(Code::ChangeStale)
            if verb == "retry"
                && invocation
                    .project()?
                    .change_request(id)
                    .await
                    .is_ok_and(|request| request.state == "open") =>
        {
            of_stale(id)
        }
        Some(Code::ChangeStale) => format!("see what it changed with `{show}`, and make a new change"),
        Some(Code::RolloutState | Code::ChangeClosed) => {
            let request = match verb {
                "abort" | "undo" | "retry" => invocation.project()?.change_request(id).await.ok(),
                _ => None,
            };
            match request.as_ref().filter(|_| verb != "retry").and_then(way_back) {
                _ if verb == "retry" && request.as_ref().is_some_and(|request| request.stale) => of_stale(id),
                Some(other) => format!("to take it back: guardian change {other} {id}"),
                None => format!("see its state: {show}"),
            }
        }
        _ => return Err(failure),
    };
    Err(failure.advise(advice))
}

fn way_back(request: &ChangeRequestBody) -> Option<&'static str> {
    let (action, verb) = match request.state.as_str() {
        "open" if request.ends.is_none() => ("withdraw", "withdraw"),
        "rolling" => ("abort", "undo"),
        _ => ("undo", "undo"),
    };
    request.actions.iter().flatten().any(|offered| offered == action).then_some(verb)
}
