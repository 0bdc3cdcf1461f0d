//! Responses to a caller that may change a project or an API key, but may not read it.
//!
//! Clients require every member of the full body. So a reduced body has a placeholder for each stored value, and lists
//! those members in `withheld`. The bodies name every field, so that a new field cannot reveal a value unnoticed.

use crate::times::rfc3339;
use domain::Timestamp;
use guardian_api::{ApiKeyBody, CreatedApiKeyBody, ProjectBody, ProjectChange, QuotasBody, RetentionBody};
use serde::Serialize;

/// A body with placeholders.
#[derive(Serialize)]
pub(crate) struct ReducedBody<T> {
    #[serde(flatten)]
    body: T,
    withheld: Vec<&'static str>,
}

/// The changed project with only the values that the change has set.
pub(crate) fn reduced_project(project: ProjectBody, change: &ProjectChange) -> ReducedBody<ProjectBody> {
    let ProjectBody { name, display_name, status, updated_at, revision, quotas, retention, .. } = project;
    let no_quotas = QuotasBody {
        documents: 0,
        bytes: 0,
        api_keys: 0,
        watchers: 0,
        history_bytes: 0,
        history_versions: 0,
        schema_versions: 0,
        schema_bytes: 0,
        effective_documents: None,
    };

    let mut withheld = vec!["created_at"];
    let mut is_set = |member, is_set: bool| {
        withheld.extend((!is_set).then_some(member));
        is_set
    };

    let body = ProjectBody {
        name,
        display_name: if is_set("display_name", change.display_name.is_some()) {
            display_name
        } else {
            String::new()
        },
        status,
        created_at: rfc3339(Timestamp(0)),
        updated_at,
        revision,
        quotas: if is_set("quotas", change.quotas.is_some()) { quotas } else { no_quotas },
        retention: if is_set("retention", change.retention.is_some()) {
            retention
        } else {
            RetentionBody { versions: None, age_days: None }
        },
        usage: None,
        suspension: None,
    };
    ReducedBody { body, withheld }
}

/// The rotated API key with only the values that the rotation has set.
pub(crate) fn reduced_api_key(rotated: CreatedApiKeyBody) -> ReducedBody<CreatedApiKeyBody> {
    let ApiKeyBody { id, project, prefix, previous_secret_expires_at, revision, assistant, monitor, .. } =
        rotated.item;
    let item = ApiKeyBody {
        id,
        project,
        name: String::new(),
        prefix,
        permissions: Vec::new(),
        environments: Some(Vec::new()),
        key_prefixes: Some(Vec::new()),
        expires_at: None,
        created_at: rfc3339(Timestamp(0)),
        created_by: String::new(),
        previous_secret_expires_at,
        last_used_at: None,
        networks: None,
        assistant,
        monitor,
        last_alarm_at: None,
        revision,
    };
    let withheld =
        vec!["name", "permissions", "environments", "key_prefixes", "expires_at", "created_at", "created_by"];
    ReducedBody { body: CreatedApiKeyBody { item, key: rotated.key, leftovers: rotated.leftovers }, withheld }
}
