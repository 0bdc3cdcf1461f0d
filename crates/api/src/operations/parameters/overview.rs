//! Query parameters of searches, feeds and the fleet.

use crate::operation::parameter::{flag, number, parameters, small_number, text, time};

/// Maximum number of environments in one request.
pub const ENVIRONMENTS_NAMED_MAX: usize = 100;

parameters! {
    /// The filter of a list of instances.
    INSTANCE_LIST_QUERY {
        /// Only instances in this state.
        text("state").pattern("^(current|behind|rejected|lost)$").example("current"),
        /// Only instances with this label, written `name=value`; may be repeated.
        text("label").pattern("^[a-z][a-z0-9._-]{0,62}=[ -~]{1,128}$").example("zone=a").repeated(Some(16)),
        /// Only the readers of this config, each with `runs`.
        text("key").pattern("config key").max_length(255).example("checkout.limits"),
        /// `true`: also count the readers of each config, in `by_key`.
        flag("by_key").example("false"),
    }

    /// The part of the matrix.
    MATRIX_QUERY {
        /// Only this column; may be repeated.
        text("environment")
            .pattern("name")
            .max_length(63)
            .example("default")
            .repeated(Some(ENVIRONMENTS_NAMED_MAX)),
        /// Only the rows whose keys have this prefix.
        text("prefix").pattern("key prefix").max_length(255).example("checkout."),
        /// `true`: only the rows with `differs`.
        flag("differences").example("false"),
    }

    /// The keys whose last use is asked for.
    LAST_USE_QUERY {
        /// Only this environment; may be repeated.
        text("environment")
            .pattern("name")
            .max_length(63)
            .example("default")
            .repeated(Some(ENVIRONMENTS_NAMED_MAX)),
        /// Only the keys with this prefix.
        text("prefix").pattern("key prefix").max_length(255).example("checkout."),
        /// Only the keys that have been `unused` in all selected environments for at least this many days.
        small_number("unused_days").minimum(0).maximum(365).example("30"),
    }

    /// What to find, and where.
    SEARCH_QUERY {
        /// The text to find in keys, values, member names and paths such as `pool.max`. Case is ignored.
        text("q").required().min_length(1).max_length(200).example("timeout"),
        /// Search only this environment; may be repeated.
        text("environment")
            .pattern("name")
            .max_length(63)
            .example("default")
            .repeated(Some(ENVIRONMENTS_NAMED_MAX)),
        /// Search only the configs whose keys have this prefix.
        text("prefix").pattern("key prefix").max_length(255).example("checkout."),
    }

    /// The part of the activity.
    ACTIVITY_QUERY {
        /// Only the changes of this environment, and those of its bases that reached it.
        text("environment").pattern("name").max_length(63).example("default"),
        /// Only the changes of configs whose keys have this prefix, and new bases.
        text("prefix").pattern("key prefix").max_length(255).example("checkout."),
        /// Only the changes of this author, as in `created_by`. An e-mail address is refused.
        text("actor").pattern("^[^@\\x00-\\x1f\\x7f-\\x9f]*$").max_length(512).example("system"),
        /// The earliest time (RFC 3339), inclusive.
        time("from").example("2026-11-21T00:00:00Z"),
        /// The latest time (RFC 3339), exclusive.
        time("until").example("2026-11-22T00:00:00Z"),
        /// `values` adds the `effect` of each change. A page then ends early after 16 MiB of documents.
        text("include").pattern("^values$").example("values"),
    }

    /// The part of a document.
    BLAME_QUERY {
        /// Only the values at or below this JSON Pointer.
        text("pointer").pattern("pointer").example("/max_items"),
    }

    /// The start of a stream of events.
    EVENTS_QUERY {
        /// Report the changes after this revision. The default is to start now. `Last-Event-ID` has precedence.
        number("after_revision").minimum(0).example("1"),
    }

    /// The resource of an action.
    ACTIONS_QUERY {
        /// The project. The default is the platform.
        text("project").pattern("name").max_length(63).example("demo"),
        /// An environment of the project.
        text("environment").pattern("name").max_length(63).example("default"),
        /// A config of the environment.
        text("key").pattern("config key").max_length(255).example("checkout.limits"),
    }

    GOODBYE_QUERY {
        /// The process that leaves, so that its goodbye cannot remove a successor with the same id.
        text("boot_id").min_length(1).max_length(64).example("7f3a9c"),
    }
}
