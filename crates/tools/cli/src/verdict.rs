//! The failure of a change request that has ended badly: its cause, and the next command. `change show` has the rest.

use crate::hints::HintOptions;
use crate::output::{RolloutView, guard_state, request_status};
use guardian_client::api::ChangeRequestBody;
use guardian_toolkit::failure::Failure;
use guardian_toolkit::{advice, exit};

/// The failure for a request that will never be applied, or whose guard has found a failure.
pub fn ending(request: &ChangeRequestBody, hints: &HintOptions) -> Option<Failure> {
    let id = request.id;
    let view = RolloutView::of(request, hints);
    let failure = |status| Failure::new(status, format!("change request {id} {}", request_status(request)));
    let stopped = |consequence: &str| {
        let causes = view.map_or_default(RolloutView::causes);
        let advice = format!("{consequence}; see more: guardian change show {id}");
        causes.into_iter().fold(failure(exit::ABORTED), Failure::detail).advise(advice)
    };

    Some(match request.state.as_str() {
        "applied" => match guard_state(request)? {
            "undone" => stopped("all readers return to the earlier configs"),
            "failed" => stopped("the change is still in force until you correct it"),
            _ => return None,
        },
        // It would have failed like the rollout that it repeats.
        _ if request.overtaken_by.as_ref().is_some_and(|by| by.kind == "repeated") => {
            failure(exit::ABORTED).advise("correct the value, or revert it")
        }
        _ if request.stale || request.state == "open" => failure(exit::STALE).advise(advice::of_stale(id)),
        "rejected" | "withdrawn" => failure(exit::REJECTED),
        "expired" => failure(exit::EXPIRED),
        "aborted" => {
            let size = view.and_then(RolloutView::cohort_size).map(|size| format!(", {size},"));
            stopped(&format!("the cohort{} returns to the stable configs", size.unwrap_or_default()))
        }
        _ => failure(exit::FAILED),
    })
}
