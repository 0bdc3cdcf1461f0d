//! Bodies of projects and environments.

use super::invalid;
use crate::problem::Problem;
use crate::times::rfc3339;
use application::{ChangeProject, ProjectDetail};
use domain::limits::{QUOTA_MAX, RETENTION_AGE_MS_MAX, RETENTION_VERSIONS_MAX};
use domain::{DisplayName, Project, ProjectName, Quotas, Retention};
use guardian_api::{
    ProjectBody, ProjectChange, QuotasBody, QuotasChange, RetentionBody, RetentionChange, SuspensionBody,
    UsageBody,
};

pub(super) const DAY_MS: i64 = 24 * 60 * 60 * 1000;

/// A retention in days, as milliseconds.
pub(super) fn days_ms(field: &'static str, days: u64) -> Result<i64, Problem> {
    let days_max = RETENTION_AGE_MS_MAX / DAY_MS;
    let days = i64::try_from(days).ok().filter(|days| (1..=days_max).contains(days));
    days.map(|days| days * DAY_MS).ok_or_else(|| invalid(field, &format!("must be 1 to {days_max}")))
}

pub(crate) fn quotas(body: &QuotasChange) -> Result<Quotas, Problem> {
    let QuotasChange { documents, bytes, api_keys, watchers, .. } = *body;
    let QuotasChange { history_bytes, history_versions, schema_versions, schema_bytes, .. } = *body;

    let all = [
        ("documents", documents),
        ("bytes", bytes),
        ("api_keys", api_keys),
        ("watchers", watchers),
        ("history_bytes", history_bytes),
        ("history_versions", history_versions),
        ("schema_versions", schema_versions),
        ("schema_bytes", schema_bytes),
        ("effective_documents", body.effective_documents),
    ];
    for (name, quota) in all {
        if quota.is_some_and(|quota| quota > QUOTA_MAX) {
            return Err(invalid(format!("quotas.{name}"), &format!("must be at most {QUOTA_MAX}")));
        }
    }

    Ok(Quotas {
        documents,
        bytes,
        api_keys,
        watchers,
        history_bytes,
        history_versions,
        schema_versions,
        schema_bytes,
        effective_documents: body.effective_documents,
    })
}

/// The request to change the project.
pub(crate) fn change_project_request(
    body: ProjectChange,
    name: ProjectName,
) -> Result<ChangeProject, Problem> {
    if body.display_name.is_none() && body.quotas.is_none() && body.retention.is_none() {
        return Err(invalid("display_name", "or quotas or retention is required"));
    }

    let quotas = body.quotas.as_ref().map(quotas);
    let retention = body.retention.map(|retention| {
        let RetentionChange { versions, age_days } = retention;
        if versions.is_some_and(|versions| !(1..=RETENTION_VERSIONS_MAX).contains(&versions)) {
            let rule = format!("must be 1 to {RETENTION_VERSIONS_MAX}");
            return Err(invalid("retention.versions", &rule));
        }
        Ok(Retention {
            versions,
            age_ms: age_days.map(|days| days_ms("retention.age_days", days)).transpose()?,
        })
    });

    Ok(ChangeProject {
        name,
        display_name: body.display_name.as_deref().map(DisplayName::parse).transpose()?,
        quotas: quotas.transpose()?,
        retention: retention.transpose()?,
    })
}

pub(crate) fn project_detail_body(detail: &ProjectDetail, default_watchers: u64) -> ProjectBody {
    let usage = detail.usage;
    let api_keys = detail.api_keys;
    let usage = UsageBody {
        documents: usage.documents,
        bytes: usage.bytes,
        api_keys,
        history_bytes: usage.history.bytes,
        history_versions: usage.history.versions,
        schema_versions: usage.schema_versions,
        schema_bytes: usage.schema_bytes,
        effective_documents: (usage.inherited > 0).then_some(usage.documents + usage.inherited),
    };
    ProjectBody { usage: Some(usage), ..project_body(&detail.project, default_watchers) }
}

/// `default_watchers` is the quota of watchers that this node gives a project that sets none.
pub(crate) fn project_body(project: &Project, default_watchers: u64) -> ProjectBody {
    ProjectBody {
        name: project.name.to_string(),
        display_name: project.display_name.as_str().to_owned(),
        status: if project.suspension.is_some() { "suspended" } else { "active" }.to_owned(),
        suspension: project.suspension.as_ref().map(|suspension| SuspensionBody {
            reason: suspension.reason.as_str().to_owned(),
            created_at: rfc3339(suspension.created_at),
        }),
        created_at: rfc3339(project.created_at),
        updated_at: rfc3339(project.updated_at),
        revision: project.revision.0,
        quotas: QuotasBody {
            documents: project.quotas.documents(),
            bytes: project.quotas.bytes(),
            api_keys: project.quotas.api_keys(),
            watchers: project.quotas.watchers.unwrap_or(default_watchers),
            history_bytes: project.quotas.history_bytes(),
            history_versions: project.quotas.history_versions(),
            schema_versions: project.quotas.schema_versions(),
            schema_bytes: project.quotas.schema_bytes(),
            effective_documents: project.quotas.effective_documents,
        },
        retention: RetentionBody {
            versions: project.retention.versions,
            age_days: project.retention.age_ms.map(|age| (age / DAY_MS).unsigned_abs()),
        },
        usage: None,
    }
}
