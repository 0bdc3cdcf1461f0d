//! Query parameters of reads and lists of configs.

use crate::operation::parameter::{flag, number, parameters, small_number, text, time};

/// Maximum number of keys and prefixes in one request.
pub const KEYS_NAMED_MAX: usize = 100;
const KEY_BYTES_MAX: usize = 255;

parameters! {
    /// The environments to compare.
    COMPARE_QUERY {
        /// The first environment.
        text("from").required().pattern("name").max_length(63).example("default"),
        /// The second environment.
        text("to").required().pattern("name").max_length(63).example("default"),
        /// `own`: compare only the environments' own layers. The default, `effective`, compares the effective documents.
        text("layer").pattern("^(effective|own)$").example("effective"),
        /// `equal`: also count the configs that are equal.
        text("include").pattern("^equal$").example("equal"),
        /// Compare the state at this revision.
        number("revision").minimum(1).example("1"),
    }

    /// The filter of a list of contracts.
    CONTRACT_LIST_QUERY {
        /// Only the contracts of this config.
        text("key").pattern("config key").max_length(255),
    }

    /// The revision or time of the listed state.
    MOMENT_QUERY {
        /// The state at this revision. Not with `at`.
        number("revision").minimum(1).example("1"),
        /// The state at this time (RFC 3339; encode `+` as `%2B`): each config's newest version up to that time, by the
        /// nodes' clocks. Not with `revision`.
        time("at").example("2026-11-21T09:30:00Z"),
    }

    /// Which state of a config to read.
    STATE_QUERY {
        /// The version. At most one of `version`, `revision` and `at`.
        number("version").minimum(1).example("1"),
        /// The state at this revision.
        number("revision").minimum(1).example("1"),
        /// The state at this time (RFC 3339; encode `+` as `%2B`): the newest version up to that time, by the nodes'
        /// clocks.
        time("at").example("2026-11-21T09:30:00Z"),
        /// `own`: only the environment's own layer, without inherited values.
        text("layer").pattern("^own$").example("own"),
        /// The config as a request for this time will find it: after the requests that are scheduled up to then. Not with
        /// `version`, `revision`, `at` or `reveal=true`.
        time("scheduled_at"),
        /// `true`: the config as a write with `apply` will find it, after the requests that are rolling out or queued. Not
        /// with `scheduled_at`, nor with what that excludes.
        flag("queued"),
        /// With `scheduled_at` or `queued`: leave out this request, and those that follow it.
        number("replaces").minimum(1),
    }

    /// Which changes a history lists.
    HISTORY_QUERY {
        /// `effective`: every change to the effective document, including changes to its bases. Default: the history of the
        /// environment's own layer.
        text("layer").pattern("^effective$").example("effective"),
    }

    /// The versions to compare.
    DIFF_QUERY {
        /// The first version, 0 for the state before version 1. The default is the version before `to_version`.
        number("from_version").minimum(0).example("1"),
        /// The second version. The default is the newest.
        number("to_version").minimum(1).example("2"),
    }

    /// The required freshness of a read.
    READ_QUERY {
        /// `linearizable` (the default): the read sees every acknowledged write. `stale`: the state that this node has
        /// applied, even without a leader. `linearizable-or-stale`: stale only if there is no leader; the response header
        /// `Guardian-Consistency` says which was used.
        text("consistency").pattern("^(linearizable|stale|linearizable-or-stale)$").example("linearizable"),
        /// Wait until this node has applied the revision; 503 `behind` after 5 seconds.
        number("min_revision").minimum(0).example("1"),
    }

    /// The requested page of a list.
    PAGE_QUERY {
        /// The maximum number of items.
        small_number("page_size").minimum(1).maximum(1000).default("50"),
        /// `next_page_token` of the previous page.
        text("page_token").max_length(1024),
    }

    /// The requested keys of an environment.
    KEY_QUERY {
        /// Only this key; may be repeated. With `prefix`, a config must match a key or a prefix.
        text("key")
            .pattern("config key")
            .max_length(KEY_BYTES_MAX)
            .example("checkout.limits")
            .repeated(Some(KEYS_NAMED_MAX)),
        /// Only keys with this prefix; may be repeated. At most 100 keys and prefixes in total.
        text("prefix")
            .pattern("key prefix")
            .max_length(KEY_BYTES_MAX)
            .example("checkout.")
            .repeated(Some(KEYS_NAMED_MAX)),
    }

    /// Which configs to list, and whether to include their documents.
    CONFIG_LIST_QUERY {
        /// `content`: with the documents. A page ends early if its documents exceed 8 MiB.
        text("include").pattern("^content$").example("content"),
        /// `true`: only deleted configs, each with the version of its deletion.
        flag("deleted").example("false"),
        /// `own`: only the environment's own layers, without inherited configs.
        text("layer").pattern("^own$").example("own"),
    }

    /// The choice between own layers and effective documents.
    OWN_LAYER_QUERY {
        /// `own`: only the environment's own layers, without inherited configs.
        text("layer").pattern("^own$").example("own"),
    }

    /// The form in which a read returns secrets.
    REVEAL_QUERY {
        /// `true`: the plaintext of secret values; needs `config:secret:read`. `false`: their ciphertext. Without it,
        /// `/content` and watches refuse a document with secrets, and other reads return ciphertext.
        flag("reveal").example("false"),
    }

    /// The start and the form of a watch.
    WATCH_QUERY {
        /// Resume after this revision. The default is to start with a `reset`. `Last-Event-ID` has precedence.
        number("after_revision").minimum(0).example("1"),
        /// The consistency of the first `reset`. The default is `linearizable`. `stale` and `linearizable-or-stale` work
        /// without a leader.
        text("consistency").pattern("^(linearizable|stale|linearizable-or-stale)$").example("linearizable"),
        /// The form of the snapshot. `many` (the default): one `put` for each config. `one`: all configs in the `items` of
        /// `reset`, in one line of any length.
        text("snapshot").pattern("^(many|one)$").example("many"),
        /// `state`: the state stream, to which `snapshot` does not apply.
        text("form").pattern("^state$"),
    }

    /// The time that a read waits for a change.
    WAIT_QUERY {
        /// With `If-None-Match`: how long to wait for a change before returning 304, at most `60s`. The entity tag `"0"`
        /// stands for a config that does not exist.
        text("wait").pattern("^((60|[0-5]?[0-9])s|(60000|[0-5]?[0-9]{1,4})ms)$").example("1s"),
    }
}
