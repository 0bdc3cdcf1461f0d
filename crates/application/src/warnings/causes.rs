//! Finds the causes of a project's warnings. A message quotes no usage, config key or API key, because these need other
//! permissions than an alert. It is also part of the identity of its alert, so it never varies.

use super::secret_dates::each_overdue;
use crate::identity::{KeyUses, Projector};
use domain::{AlertCause, AlertKind, ApiKey, Project, State, Timestamp};
use std::collections::BTreeMap;

/// The alert on a quota opens at this usage.
const QUOTA_OPENS_PERCENT: u64 = 80;
/// It resolves below this usage.
const QUOTA_RESOLVES_PERCENT: u64 = 75;
const DAY_MS: i64 = 24 * 60 * 60 * 1000;
/// The alert on an API key opens this long before its expiry.
const EXPIRY_NOTICE_MS: i64 = 14 * DAY_MS;
/// An API key is in use if it was used since this long before its expiry. Time alone cannot change that answer.
const IN_USE_MS: i64 = EXPIRY_NOTICE_MS + 7 * DAY_MS;
/// An API key that was made to last no longer than this is meant to expire.
const SHORT_LIFE_MS: i64 = DAY_MS;

pub(super) const KINDS: [AlertKind; 4] = [
    AlertKind::QuotaNearlyUsed,
    AlertKind::SecretsOverdue,
    AlertKind::ApiKeyExpiring,
    AlertKind::AuditStopped,
];

pub(super) struct PresentCause {
    pub(super) cause: AlertCause,
    /// When the last value or API key joined the cause. An alert that is older is raised again.
    pub(super) grew_at: Option<Timestamp>,
}

pub(super) fn quotas(state: &State, project: &Project) -> Vec<PresentCause> {
    let usage = state.usage(&project.name);
    let quotas = &project.quotas;
    let effective = if usage.inherited > 0 { usage.documents + usage.inherited } else { 0 };

    let mut causes = Vec::new();
    let mut check = |name: &str, used: u64, max: u64| {
        let reaches = |percent| used > 0 && used.saturating_mul(100) >= max.saturating_mul(percent);
        if reaches(QUOTA_RESOLVES_PERCENT) {
            let message = format!("The project has reached {QUOTA_OPENS_PERCENT} % of its quota of {name}");
            let cause = AlertCause::new(AlertKind::QuotaNearlyUsed, None, message);
            // Between the two thresholds, an alert stays as it is. Otherwise usage near one of them would open and
            // resolve it again and again.
            if reaches(QUOTA_OPENS_PERCENT) || state.warning(&project.name, &cause).is_some() {
                causes.push(PresentCause { cause, grew_at: None });
            }
        }
    };

    check("documents", usage.documents, quotas.documents());
    check("bytes", usage.bytes, quotas.bytes());
    check("api_keys", state.plain_api_keys(Some(&project.name)).count() as u64, quotas.api_keys());
    check("history_bytes", usage.history.bytes, quotas.history_bytes());
    check("history_versions", usage.history.versions, quotas.history_versions());
    check("schema_versions", usage.schema_versions, quotas.schema_versions());
    check("schema_bytes", usage.schema_bytes, quotas.schema_bytes());
    check("effective_documents", effective, quotas.effective_documents());
    causes
}

pub(super) async fn secrets(state: &State, project: &Project, now: Timestamp) -> Vec<PresentCause> {
    let mut newest = BTreeMap::new();
    each_overdue(state, project, now, |secret| {
        let at = newest.entry(secret.id.environment).or_insert(secret.written_at);
        *at = secret.written_at.max(*at);
    })
    .await;

    let message =
        format!("Secret values are past their maximum age: guardian project secret-policy {}", project.name);
    let causes = newest.into_iter().map(|(environment, written_at)| PresentCause {
        cause: AlertCause::new(AlertKind::SecretsOverdue, Some(environment), &message),
        grew_at: project.secret_max_age_ms.map(|age| Timestamp(written_at.0.saturating_add(age))),
    });
    causes.collect()
}

/// Without `uses`, every API key counts as in use.
pub(super) async fn api_keys(
    state: &State,
    project: &Project,
    uses: Option<&KeyUses>,
    now: Timestamp,
) -> Option<PresentCause> {
    let before_expiry = |key: &ApiKey, ms: i64| key.expires_at.map(|at| Timestamp(at.0.saturating_sub(ms)));
    let expires_soon = |key: &&ApiKey| {
        !key.is_assistant()
            && key.expires_at > Some(now)
            && before_expiry(key, EXPIRY_NOTICE_MS) <= Some(now)
            && before_expiry(key, SHORT_LIFE_MS) > Some(key.created_at)
    };
    let keys: Vec<_> = state.plain_api_keys(Some(&project.name)).filter(expires_soon).cloned().collect();

    let message = "An API key that is in use expires within 14 days: guardian api-key list";
    let cause = AlertCause::new(AlertKind::ApiKeyExpiring, None, message);
    let last_uses = match uses {
        Some(uses) => uses.last_if_available(&keys).await,
        None => Some(vec![Some(now); keys.len()]),
    };
    let Some(last_uses) = last_uses else {
        // While the identity database is away, the alert stays as it is.
        return state.warning(&project.name, &cause).map(|_| PresentCause { cause, grew_at: None });
    };

    let busy = keys.iter().zip(last_uses).filter(|(key, last)| *last >= before_expiry(key, IN_USE_MS));
    let grew_at =
        busy.map(|(key, _)| before_expiry(key, EXPIRY_NOTICE_MS).max(Some(key.created_at))).max()?;
    Some(PresentCause { cause, grew_at })
}

/// A stopped audit concerns every project, because each one's changes are missing from it.
pub(super) fn audit(projector: Option<&Projector>) -> Option<PresentCause> {
    projector?.stop()?;
    let message = "Changes do not reach the audit, because another cluster has used the identity database. An \
                   administrator of the platform can run: guardian audit resume";
    Some(PresentCause { cause: AlertCause::new(AlertKind::AuditStopped, None, message), grew_at: None })
}
