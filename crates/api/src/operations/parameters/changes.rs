//! Query parameters of changes and change requests.

use crate::operation::parameter::{flag, number, parameters, text, time};

/// Maximum number of values that a write names in its query.
pub const VALUES_NAMED_MAX: usize = 32;

parameters! {
    /// The part of the change that the request makes.
    BATCH_QUERY {
        /// `true`: change as many configs as fit into one transaction, sorted by key, instead of refusing more. Repeat the
        /// request with `after_key` until it has no `results`.
        flag("batch").example("false"),
        /// With `batch=true`: the key of the last result of the previous batch.
        text("after_key").pattern("config key").max_length(255),
    }

    /// The change message as a query parameter, for requests that cannot have it in the body: patches, files, and requests
    /// without a body.
    MESSAGE_QUERY {
        /// The reason for the change, for the history and the audit; at most 1000 bytes.
        text("message").pattern("text").max_length(1000).example("raise the limit"),
    }

    /// Whether a change is a dry run.
    DRY_RUN_QUERY {
        /// `true`: run all checks and change nothing. The body has `dry_run` and `effects`.
        flag("dry_run").example("false"),
    }

    /// Whether a write needs no precondition.
    OVERWRITE_QUERY {
        /// `true`: create or replace the config, without `If-Match` or `If-None-Match`.
        flag("overwrite").example("false"),
    }

    /// The confirmation needed to delete an environment that inherits configs.
    INHERITED_QUERY {
        /// `true`: delete the environment even if it inherits configs.
        flag("inherited").example("false"),
    }

    /// How an import treats existing items.
    IMPORT_QUERY {
        /// `merge` (the default): create and update. `create`: refuse items that exist and differ. `replace`: also delete
        /// items that are not in the file.
        text("mode").pattern("^(create|merge|replace)$").example("merge"),
        /// `change`: give existing environments the bases in the file. By default, a file with different bases is refused.
        text("bases").pattern("^change$").example("change"),
    }

    /// The filter of a list of change requests.
    CHANGE_LIST_QUERY {
        /// Only requests in this state; `open` includes `rolling`, and `closed` is every other state. `awaiting_restart`
        /// selects the applied requests whose guard is `waiting`.
        text("state")
            .pattern("^(open|rolling|awaiting_restart|closed|applied|aborted|rejected|withdrawn|expired)$")
            .example("open"),
        /// Only requests that reach this environment.
        text("environment").pattern("name").max_length(63),
    }

    /// The requests of all projects to list.
    INBOX_QUERY {
        /// `to_approve` is the default. `to_apply`: the caller's own requests that can be applied now and do not start by themselves.
        /// `stopped`: the caller's own requests of the last week that were rejected or are stale, and were not repeated.
        /// `rolling`: the running rollouts that the caller may read. `to_confirm`: the proposals of the caller's assistants.
        text("select").example("to_apply"),
    }

    /// How much of a change request to read.
    BRIEF_QUERY {
        /// `true`: without diffs, comments, checks and actions. Use it for polling.
        flag("brief").example("false"),
    }

    /// How the instances return after an abort.
    ABORT_QUERY {
        /// `true`: instances that restart for a change return all at once. Also for a request that is already aborted or undone.
        flag("now").example("false"),
    }

    /// What a retry ignores beside what its plan does.
    RETRY_QUERY {
        /// A measure to add to `ignore` of the plan; may be repeated.
        text("ignore").pattern("measure").example("4xx").repeated(None),
        /// A route to add to `ignore_routes` of the plan; may be repeated.
        text("ignore_route")
            .pattern("line")
            .min_length(1)
            .max_length(160)
            .example("GET /old")
            .repeated(Some(50)),
    }

    /// The filter of a list of alerts.
    ALERT_LIST_QUERY {
        /// Only alerts in this state.
        text("state").pattern("^(open|acknowledged|resolved)$").example("open"),
    }

    /// How a change meets the policies.
    ROUTE_QUERY {
        /// `true`: submit the change as a change request, and respond with 202. A change that would change nothing gets its
        /// usual response.
        flag("propose").example("false"),
        /// Make the change in the way that the policies demand: directly, or as a change request that starts by itself in its
        /// turn. The response is the usual one, or 202 with that request. `when_ready` also waits for approvals and for the
        /// end of a freeze. `if_ready` does not: it is refused as a plain change is, unless only rollouts or the stages of
        /// automatic policies are in the way. With `propose=true`, the change is always a request.
        text("apply").pattern("^(if_ready|when_ready)$"),
        /// With `apply`: whether to wait for the rollouts of the same keys. Default: `true` with `when_ready`. With
        /// `if_ready`, it waits for those of automatic policies.
        flag("queue"),
        /// Make the change temporary: its values return to what they were this many seconds after it is applied.
        number("for_seconds").minimum(1).maximum(31_536_000),
        /// With `propose=true`: from this time on, the cluster applies the request by itself once it is approved. At most five
        /// minutes in the past.
        time("not_before"),
        /// With `propose=true` or `apply`: when the request expires. Default: after 7 days.
        time("not_after"),
        /// With `propose=true`: an earlier request of the same author, which is withdrawn. The new one keeps its times, its
        /// plan and its duration, unless it has its own.
        number("replaces").minimum(1),
        /// With `not_before` or `apply`: the `Guardian-Revision` of the read with `scheduled_at` or `queued` that the change was
        /// made from. If the config or the requests before it have changed since, the response is `version_conflict`.
        number("schedule_revision").minimum(1),
        /// With `propose=true`: the plan of a rollout, as JSON. Default: the `min_plan` of the policy, or none.
        text("plan").pattern(r"^\{.*\}$"),
        /// With `propose=true`: the consumers whose contracts the change may break, separated by commas.
        text("waive")
            .pattern("^[a-z0-9]([a-z0-9._-]{0,61}[a-z0-9])?(,[a-z0-9]([a-z0-9._-]{0,61}[a-z0-9])?)*$")
            .max_length(3200),
        /// The reason for making the change in spite of approvals, freezes, plans and contracts. Opens an alert.
        text("emergency").pattern("text").min_length(1).max_length(1000),
        /// The hazards that must not refuse the change, separated by commas. The refusal `unsafe_change` names its hazard.
        /// A change is judged once, when its author sends it, and only by what it makes new, so a stored document stays
        /// writable.
        text("allow").pattern("^[a-z_]+(,[a-z_]+)*$").max_length(200).example("in_use"),
        /// `true`: store the values of the written documents that look like credentials as secrets.
        flag("seal").example("false"),
    }

    /// The values that the write of a whole document means.
    SETS_QUERY {
        /// The JSON Pointer of a value that this write sets, even if the document has it already; may be repeated. A change
        /// request or a temporary change covers these values, beside those that differ from the version in `If-Match`.
        text("sets").pattern("^(/([^~]|~[01])*)?$").example("/max_items").repeated(Some(VALUES_NAMED_MAX)),
    }

    /// Why a transaction deletes configs.
    PRUNE_QUERY {
        /// `true`: the deletions follow from what a folder lacks, and nobody has named them. A key that a program uses then
        /// refuses the change with the hazard `in_use`.
        flag("prune").example("false"),
    }

    /// The secrets of a patched document.
    SEAL_QUERY {
        /// The JSON Pointer of a value to seal; may be repeated.
        text("secret").repeated(Some(256)),
        /// A JSON Pointer that stops being secret; may be repeated. Needs `config:secret:read`.
        text("unseal").repeated(Some(256)),
    }

    /// What a rollback does with newer secrets.
    ROLLBACK_QUERY {
        /// `keep`: secrets that were changed since stay. `restore`: they get their earlier values. By default they stay, but
        /// the rollback is refused if one was changed together with other values.
        text("secrets").pattern("^(keep|restore)$").example("keep"),
    }
}
