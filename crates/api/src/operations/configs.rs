//! The operations on single configs, their lists and their history.

use super::parameters::{
    CONFIG_LIST_QUERY, CONFIG_MUST_MATCH, DIFF_QUERY, HISTORY_QUERY, IF_CHANGED, IF_CONFIG_ABSENT,
    IF_CONFIG_DELETED, IF_CONFIG_MATCHES, INSTANCE, KEY_QUERY, LAST_EVENT, MOMENT_QUERY, OVERWRITE_QUERY,
    PAGE_QUERY, READ_QUERY, REVEAL_QUERY, ROLLBACK_QUERY, SEAL_QUERY, SETS_QUERY, STATE_QUERY, WAIT_QUERY,
    WATCH_QUERY,
};
use super::refusals::{BODY, CHANGE, IN_ENVIRONMENT, LAYERS, LIST, PRECONDITION, READ, REVEAL};
use crate::operation::parameter::ValueType;
use crate::operation::response::{
    BodyForm, BodySchema, ETAG, EVENTS, LOCATION, OtherBody, ResponseHeader, status,
};
use crate::operation::{AnyBody, Handling, InEnvironment, StateChange, operations};
use crate::{
    Code, ConfigBody, ConfigItem, ConfigPut, DiffBody, HistoryItem, HistoryVersion, List, NoBody,
    RollbackBody, WatchEvent,
};

const DOCUMENT: &[BodyForm] =
    &[BodyForm::new("application/json", BodySchema::AnyJson).example(r#"{"max_items": 20}"#)];
const PATCH: OtherBody = OtherBody {
    description: None,
    content: &[
        BodyForm::new("application/merge-patch+json", BodySchema::AnyJson)
            .example(r#"{"max_items": 30, "burst": null}"#),
        BodyForm::new("application/json-patch+json", BodySchema::Named("JsonPatch")).example(
            r#"[{"op": "test", "path": "/max_items", "value": 20},
                {"op": "replace", "path": "/max_items", "value": 30}]"#,
        ),
    ],
};

const PAGE_ETAG: ResponseHeader =
    ResponseHeader::new("ETag", ValueType::Text, "The weak entity tag of the page");
const WATCH_HEADERS: &[ResponseHeader] = &[
    ResponseHeader::new(
        "Guardian-Environment-Revision",
        ValueType::Number,
        "The revision that created the environment",
    ),
    ResponseHeader::new(
        "Guardian-Heartbeat-Ms",
        ValueType::Number,
        "With `form=state`: the longest time until the first event",
    )
    .optional(),
    ResponseHeader::new(
        "Guardian-Report-Version",
        ValueType::SmallNumber,
        "With `form=state`: the newest form of a report that the node accepts",
    )
    .optional(),
    ResponseHeader::new(
        "Guardian-Report-After-Ms",
        ValueType::Number,
        "With `form=state`: the longest time between two reports",
    )
    .optional(),
];

operations! {
    tag "configs";

    /// Read a config
    ///
    /// The current version, or an earlier one by `version`, `revision` or `at`; each version has its own `ETag`.
    /// 404 if the config did not exist or was deleted.
    GET "/api/v1/projects/{project}/environments/{environment}/configs/{key}"
    get_config(InEnvironment, key: &str) -> ConfigBody {
        parameters: &[STATE_QUERY, READ_QUERY, WAIT_QUERY, REVEAL_QUERY, INSTANCE, IF_CHANGED],
        responses: &[
            status(200, "The config").headers(&[ETAG]),
            status(304, "Not changed since the entity tag in `If-None-Match`"),
        ],
        refusals: &[
            READ, REVEAL, IN_ENVIRONMENT,
            &[
                Code::ConfigNotFound, Code::FutureRevision, Code::HistoryPruned, Code::QuotaExceeded,
                Code::TooManyWatchers, Code::VersionNotFound, Code::ScheduleConflict,
            ],
        ],
    }

    /// Read the document of a config
    ///
    /// Returns only the document. Parameters and `ETag` are as in "Read a config".
    GET "/api/v1/projects/{project}/environments/{environment}/configs/{key}/content"
    get_config_content(InEnvironment, key: &str) -> AnyBody {
        parameters: &[STATE_QUERY, READ_QUERY, WAIT_QUERY, REVEAL_QUERY, INSTANCE, IF_CHANGED],
        responses: &[
            status(200, "The document, byte for byte as stored").content(DOCUMENT).headers(&[ETAG]),
            status(304, "Not changed since the entity tag in `If-None-Match`"),
        ],
        refusals: &[
            READ, REVEAL, IN_ENVIRONMENT,
            &[
                Code::ConfigNotFound, Code::FutureRevision, Code::HistoryPruned, Code::QuotaExceeded,
                Code::TooManyWatchers, Code::VersionNotFound, Code::ScheduleConflict,
            ],
        ],
    }

    /// Write a config
    ///
    /// `If-None-Match: *` creates the config. `If-Match: "<version>"` or `If-Match: *` replaces it.
    /// `overwrite=true` does either. If document and binding are unchanged, no version is created and the response has
    /// `"unchanged": true`.
    PUT "/api/v1/projects/{project}/environments/{environment}/configs/{key}"
    put_config(InEnvironment, key: &str) takes ConfigPut -> ConfigBody {
        change: Some(StateChange::Reviewable),
        parameters: &[SETS_QUERY, OVERWRITE_QUERY, IF_CONFIG_MATCHES, IF_CONFIG_ABSENT],
        responses: &[
            status(200, "The config after the change").headers(&[ETAG]),
            status(201, "The new config").headers(&[ETAG, LOCATION]),
        ],
        refusals: &[
            CHANGE, BODY, PRECONDITION, IN_ENVIRONMENT, LAYERS,
            &[Code::ConfigNotFound, Code::HistoryPruned, Code::QuotaExceeded, Code::UnknownSchema],
        ],
    }

    /// Delete a config
    ///
    /// Its history stays. If the key is created again, its version numbers continue.
    DELETE "/api/v1/projects/{project}/environments/{environment}/configs/{key}"
    delete_config(InEnvironment, key: &str) -> NoBody {
        change: Some(StateChange::Reviewable),
        parameters: &[CONFIG_MUST_MATCH],
        responses: &[status(204, "Deleted")],
        refusals: &[CHANGE, PRECONDITION, IN_ENVIRONMENT, LAYERS, &[Code::ConfigNotFound]],
    }

    /// List configs
    ///
    /// Sorted by key; all configs, or those selected by `key` and `prefix`. All pages show the revision of the first page;
    /// request each page with the same parameters. Each page has a weak `ETag`. With `If-None-Match`, an unchanged page
    /// returns 304. With `wait`, the response waits for a change.
    GET "/api/v1/projects/{project}/environments/{environment}/configs"
    list_configs(InEnvironment) -> List<ConfigItem> {
        parameters: &[
            KEY_QUERY, CONFIG_LIST_QUERY, MOMENT_QUERY, PAGE_QUERY, READ_QUERY, WAIT_QUERY, REVEAL_QUERY,
            INSTANCE, IF_CHANGED,
        ],
        responses: &[
            status(200, "A page of configs").headers(&[PAGE_ETAG]),
            status(304, "Not changed since the entity tag in `If-None-Match`"),
        ],
        refusals: &[
            READ, LIST, REVEAL, IN_ENVIRONMENT,
            &[Code::FutureRevision, Code::HistoryPruned, Code::QuotaExceeded, Code::TooManyWatchers],
        ],
    }

    /// Patch a config
    ///
    /// Changes parts of the document and keeps the text of the rest, including the digits of numbers. The body is a
    /// merge patch (RFC 7396) or a list of at most 128 operations (RFC 6902), applied in order, all or none. The
    /// result must satisfy the limits and the schema, as for a write. `If-Match: *` patches any version.
    PATCH "/api/v1/projects/{project}/environments/{environment}/configs/{key}"
    patch_config(InEnvironment, key: &str) -> ConfigBody {
        change: Some(StateChange::Reviewable),
        parameters: &[SEAL_QUERY, CONFIG_MUST_MATCH],
        other_body: Some(PATCH),
        responses: &[status(200, "The config after the change").headers(&[ETAG])],
        refusals: &[
            CHANGE, BODY, PRECONDITION, IN_ENVIRONMENT, LAYERS,
            &[
                Code::ConfigNotFound, Code::HistoryPruned, Code::PatchFailed, Code::QuotaExceeded,
                Code::UnknownSchema,
            ],
        ],
    }

    /// List the versions of a config
    ///
    /// Newest first, without documents. With `layer=effective`, lists the changes to the effective document: each item has
    /// the revision, the `environment` whose layer changed the document, and the version of that layer.
    GET "/api/v1/projects/{project}/environments/{environment}/configs/{key}/history"
    list_config_history(InEnvironment, key: &str) -> List<HistoryItem> {
        parameters: &[HISTORY_QUERY, PAGE_QUERY, READ_QUERY],
        responses: &[status(200, "A page of versions")],
        refusals: &[READ, LIST, IN_ENVIRONMENT, &[Code::ConfigNotFound]],
    }

    /// Read one version of a config
    GET "/api/v1/projects/{project}/environments/{environment}/configs/{key}/history/{version}"
    get_config_version(InEnvironment, key: &str, version: u64) -> HistoryVersion {
        parameters: &[READ_QUERY, REVEAL_QUERY],
        responses: &[status(200, "The version with its document")],
        refusals: &[READ, REVEAL, IN_ENVIRONMENT, &[Code::VersionNotFound]],
    }

    /// Compare two versions of a config
    ///
    /// Compares the newest version with the one before, unless `from_version` and `to_version` say otherwise. Works for
    /// deleted configs. A missing document is `null` in the patch; `from_exists` and `to_exists` distinguish it from the
    /// document `null`.
    GET "/api/v1/projects/{project}/environments/{environment}/configs/{key}/diff"
    diff_config(InEnvironment, key: &str) -> DiffBody {
        parameters: &[DIFF_QUERY, READ_QUERY],
        responses: &[status(200, "The differences")],
        refusals: &[READ, IN_ENVIRONMENT, &[Code::ConfigNotFound, Code::VersionNotFound]],
    }

    /// Roll back a config
    ///
    /// Creates a version with the document of an earlier version. A kill and newer secrets stay. The document must satisfy
    /// the current schema. `If-None-Match: *` restores a deleted config, which then follows the newest version of its
    /// schema.
    POST "/api/v1/projects/{project}/environments/{environment}/configs/{key}/rollback"
    rollback_config(InEnvironment, key: &str) takes RollbackBody -> ConfigBody {
        change: Some(StateChange::Reviewable),
        parameters: &[ROLLBACK_QUERY, IF_CONFIG_MATCHES, IF_CONFIG_DELETED],
        responses: &[
            status(201, "The restored config").headers(&[ETAG, LOCATION]),
            status(200, "The config after the change").headers(&[ETAG]),
        ],
        refusals: &[
            CHANGE, BODY, PRECONDITION, IN_ENVIRONMENT, LAYERS,
            &[
                Code::ConfigNotFound, Code::VersionNotFound, Code::HistoryPruned, Code::NewerSecret,
                Code::QuotaExceeded, Code::UnknownSchema,
            ],
        ],
    }

    /// Watch configs
    ///
    /// A stream of Server-Sent Events: `put` and `delete` for each change, in order, and `bookmark` after a time
    /// without changes.
    ///
    /// Unless the watch is resumed, the stream starts with a snapshot of all matching configs at one revision: `reset`, one
    /// `put` for each config, `synced`. A snapshot is also sent if the history since the resume point was pruned; it
    /// replaces all earlier events. No line is longer than a document plus 2 KiB. With `snapshot=one`, `reset` contains all
    /// configs as `items`, in one line of any length.
    ///
    /// Only the last event of a revision has an `id`: the revision number. `Last-Event-ID` or `after_revision` resumes
    /// after it, on any node, without gaps or duplicates. The stream ends when the credential expires or is revoked, when
    /// the environment is deleted, and when the node stops. A stopping node sends a `bookmark` last, so that the watch can
    /// be resumed at another node.
    ///
    /// Without `reveal`, the stream also ends before a document with secrets, and the next request gets 409.
    ///
    /// For an instance, candidates come and go only with a `reset`, which lists their `change_requests`.
    ///
    /// With `form=state`, the events are `state` and `heartbeat` instead. A `state` has `revision`, `full`, `more`, `put`,
    /// `delete`, `errors` and `candidates`, and its `id` is opaque. `docs/state-stream.md` has the protocol.
    GET "/api/v1/projects/{project}/environments/{environment}/watch"
    watch_configs(InEnvironment) -> WatchEvent {
        handling: Handling::Watch,
        parameters: &[KEY_QUERY, WATCH_QUERY, REVEAL_QUERY, INSTANCE, LAST_EVENT],
        responses: &[
            status(200, "The stream of events. The schema describes the `data` of an event")
                .content(EVENTS)
                .headers(WATCH_HEADERS),
        ],
        refusals: &[READ, REVEAL, IN_ENVIRONMENT, &[Code::QuotaExceeded, Code::TooManyWatchers]],
    }
}
