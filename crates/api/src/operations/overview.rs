//! The operations on whole projects that only report.

use super::parameters::{
    ACTIONS_QUERY, ACTIVITY_QUERY, ALERT_LIST_QUERY, BLAME_QUERY, EVENTS_QUERY, LAST_REVISION,
    LAST_USE_QUERY, MATRIX_QUERY, PAGE_QUERY, READ_QUERY, SEARCH_QUERY,
};
use super::refusals::{IN_ENVIRONMENT, IN_PROJECT, LIST, READ};
use crate::operation::response::{EVENTS, status};
use crate::operation::{Handling, InCluster, InEnvironment, InProject, operations};
use crate::{
    ActionItem, ActivityItem, BlameBody, Code, FeedItem, KeyUseItem, List, MatrixBody, ProjectAlertItem,
    ProjectEventBody, ProjectSearchItem, SearchItem, SegmentUsesBody,
};

operations! {
    tag "configs";

    /// Follow a project
    ///
    /// A stream of Server-Sent Events that say what to read again, without documents. It starts with a `bookmark`. A
    /// `change` sums up a quarter of a second, for all environments and keys that the caller may read. A `bookmark` follows
    /// a time without changes. Each event has its revision as `id`. The stream counts as a watcher. It ends when the
    /// credential expires or is revoked, and when the node stops.
    GET "/api/v1/projects/{project}/events"
    watch_project(InProject) -> ProjectEventBody {
        handling: Handling::Watch,
        parameters: &[EVENTS_QUERY, LAST_REVISION],
        responses: &[
            status(200, "The stream of events. The schema describes the `data` of an event").content(EVENTS),
        ],
        refusals: &[READ, IN_PROJECT, &[Code::QuotaExceeded, Code::TooManyWatchers]],
    }

    /// Read the matrix
    ///
    /// The keys of the project by its environments, at one revision. It has the keys that the caller may read in some
    /// environment. A page ends early, possibly empty, after 20,000 lookups or 16 MiB of documents.
    GET "/api/v1/projects/{project}/matrix"
    get_matrix(InProject) -> MatrixBody {
        parameters: &[MATRIX_QUERY, PAGE_QUERY, READ_QUERY],
        responses: &[status(200, "A page of the matrix")],
        refusals: &[READ, LIST, IN_ENVIRONMENT, &[Code::HistoryPruned]],
    }

    /// Search keys and values
    ///
    /// Searches the keys and the effective documents that the caller may read, at one revision. Sorted by key. Secret
    /// values are not searched. A page ends early, possibly empty, after 20,000 lookups or 16 MiB of documents.
    GET "/api/v1/projects/{project}/search"
    search_configs(InProject) -> List<SearchItem> {
        parameters: &[SEARCH_QUERY, PAGE_QUERY, READ_QUERY],
        responses: &[status(200, "A page of matches")],
        refusals: &[READ, LIST, IN_ENVIRONMENT, &[Code::HistoryPruned]],
    }

    /// List the activity
    ///
    /// The retained changes to configs and bases that the caller may read, the newest first, without documents. The changes
    /// of one transaction have the same `revision`. A page may be short or empty although more follow.
    GET "/api/v1/projects/{project}/activity"
    list_activity(InProject) -> List<ActivityItem> {
        parameters: &[ACTIVITY_QUERY, PAGE_QUERY, READ_QUERY],
        responses: &[status(200, "A page of changes")],
        refusals: &[READ, LIST, IN_ENVIRONMENT],
    }

    /// Read the origin of each value
    ///
    /// For each value of the effective document: the layer that it comes from, and the change that last gave it this text.
    GET "/api/v1/projects/{project}/environments/{environment}/configs/{key}/blame"
    blame_config(InEnvironment, key: &str) -> BlameBody {
        parameters: &[BLAME_QUERY, READ_QUERY],
        responses: &[status(200, "The values and their changes")],
        refusals: &[READ, IN_ENVIRONMENT, &[Code::ConfigNotFound, Code::HistoryPruned]],
    }

    /// Read which flags use a segment
    ///
    /// The layers of flags that have a copy of the segment, also in the environments that inherit it. A config that is no
    /// segment has none.
    GET "/api/v1/projects/{project}/environments/{environment}/configs/{key}/used-by"
    get_segment_uses(InEnvironment, key: &str) -> SegmentUsesBody {
        parameters: &[READ_QUERY],
        responses: &[status(200, "The flags")],
        refusals: &[READ, IN_ENVIRONMENT, &[Code::ConfigNotFound, Code::Contended]],
    }

    /// List the allowed actions
    ///
    /// Every permission, and whether the caller has it on a resource, with the reason if not. A permission on a larger
    /// part is checked against that part, such as `config:schema:write` against the project of a config. The resource need
    /// not exist.
    GET "/api/v1/auth/actions"
    list_actions(InCluster) -> List<ActionItem> {
        tag: "auth",
        parameters: &[ACTIONS_QUERY, READ_QUERY],
        responses: &[status(200, "The permissions")],
        refusals: &[READ],
    }

    /// List the last uses of configs
    ///
    /// The keys that the caller may read, sorted, with the day on which a program last used each. Reads by users do not
    /// count, nor do those with the header `Guardian-Purpose: management`. Each page shows the present. A page may be short
    /// or empty although more follow. Without the identity database, every key is `unknown`, and `unused_days` is refused.
    GET "/api/v1/projects/{project}/uses"
    list_last_uses(InProject) -> List<KeyUseItem> {
        parameters: &[LAST_USE_QUERY, PAGE_QUERY, READ_QUERY],
        responses: &[status(200, "A page of keys")],
        refusals: &[READ, LIST, IN_ENVIRONMENT, &[Code::IdentityUnavailable]],
    }

    /// List the activity of all projects
    ///
    /// The activity of every project in which the caller may read documents, the newest change first. `environment` selects
    /// the environment of that name in each project that has one. A page may be short or empty although more follow.
    GET "/api/v1/activity"
    list_feed(InCluster) -> List<FeedItem> {
        parameters: &[ACTIVITY_QUERY, PAGE_QUERY, READ_QUERY],
        responses: &[status(200, "A page of changes")],
        refusals: &[READ, LIST],
    }

    /// Search all projects
    ///
    /// Searches the keys and the effective documents that the caller may read in any project, at one revision. Sorted by
    /// project and key. Secret values are not searched. A page ends early, possibly empty, after 20,000 lookups or 16 MiB of
    /// documents.
    GET "/api/v1/search"
    search_all_projects(InCluster) -> List<ProjectSearchItem> {
        parameters: &[SEARCH_QUERY, PAGE_QUERY, READ_QUERY],
        responses: &[status(200, "A page of matches")],
        refusals: &[READ, LIST, &[Code::HistoryPruned]],
    }

    /// List the alerts of all projects
    ///
    /// The alerts that the caller may read, sorted by project, and the newest first within each.
    GET "/api/v1/alerts"
    list_all_alerts(InCluster) -> List<ProjectAlertItem> {
        tag: "changes",
        parameters: &[ALERT_LIST_QUERY, PAGE_QUERY, READ_QUERY],
        responses: &[status(200, "A page of alerts")],
        refusals: &[READ, LIST],
    }
}
