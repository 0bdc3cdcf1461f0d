//! Finds in the audit log what a restore or a recovery must repeat, because the state lacks it.
//!
//! The log outlives restores, and revisions only grow. It therefore also has the revocations of every cluster that was
//! restored from the same backup before.

mod records;
mod steps;

pub use steps::{LostChangeWarning, RevocationStep};

use super::AuditAction;
use crate::ports::identity::{AuditLog, AuditQuery, IdentityError};
use domain::{ChangeAction, Digest, Revision, State, Timestamp};
use records::{changes_after, detail, newest_first};
use steps::StepFinder;

/// The number of oldest records that are searched for a change of the state.
const OLDEST_RECORDS_MAX: u32 = 1000;

/// What the audit log knows of the changes that a state lacks.
#[derive(Clone, Debug, Default)]
pub struct LostChangeReport {
    pub steps: Vec<RevocationStep>,
    pub warnings: Vec<LostChangeWarning>,
    /// The log knows no change after this revision.
    pub known_through: Revision,
    /// The time of the log's newest record of any kind.
    pub newest_record_at: Option<Timestamp>,
}

/// Reads the changes after the revision `after` that the state lacks. `after` is usually the revision of the state.
pub async fn find_lost_changes(
    state: &State,
    after: Revision,
    log: &dyn AuditLog,
) -> Result<LostChangeReport, IdentityError> {
    // Read the end first, so that it is true even if a cluster still writes.
    let known_through = log.projected().await?.revision;
    let newest_record_at =
        log.search(&AuditQuery::default(), None, 1).await?.first().map(|stored| stored.record.at);

    let is_lost = |revision: Revision| revision > state.revision() || !state.header().gaps.has(revision.0);
    let mut finder = StepFinder::new(state);
    for record in changes_after(log, steps::ACTIONS, after).await? {
        if record.revision.is_some_and(|(revision, _)| is_lost(revision)) {
            finder.add(&record);
        }
    }
    let (steps, mut warnings) = finder.finish();

    if known_through > after {
        warnings.extend(pruned(state, after, log).await?);
        warnings.extend(gaps(after, log).await?);
        warnings.extend(other_cluster(state, log).await?);
    }
    Ok(LostChangeReport { steps, warnings, known_through, newest_record_at })
}

/// Whether the log shows that the API key with this secret was rotated or revoked. If the state has the key, only later
/// changes count.
pub async fn is_replaced_secret(
    state: &State,
    hash: &Digest,
    log: &dyn AuditLog,
) -> Result<bool, IdentityError> {
    let mut owner = state.api_key_by_hash(hash).map(|key| key.key.to_string());
    let after = if owner.is_some() { state.revision() } else { Revision(0) };
    let actions = [ChangeAction::ApiKeyCreate, ChangeAction::ApiKeyRevoke, ChangeAction::ApiKeyRotate];
    for record in changes_after(log, &actions, after).await? {
        if detail(&record, "digest").and_then(|text| Digest::parse(&text)) == Some(*hash) {
            owner = Some(record.resource);
        } else if owner.as_ref() == Some(&record.resource) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// A warning unless all pruned records are known to be older than the state.
async fn pruned(
    state: &State,
    after: Revision,
    log: &dyn AuditLog,
) -> Result<Option<LostChangeWarning>, IdentityError> {
    let page = log.chain(1, OLDEST_RECORDS_MAX).await?;
    let older_records = state.header().audit_anchor.map_or(0, |anchor| anchor.end.number);
    let oldest_change = page.records.iter().find_map(|stored| stored.record.revision);
    let is_whole =
        page.pruned.number <= older_records || oldest_change.is_some_and(|(oldest, _)| oldest <= after);
    let until = page.records.first().map(|stored| stored.record.at);
    Ok((!is_whole).then_some(LostChangeWarning::Pruned { until }))
}

/// The ranges of later revisions that never reached the log.
async fn gaps(after: Revision, log: &dyn AuditLog) -> Result<Vec<LostChangeWarning>, IdentityError> {
    let query =
        AuditQuery { action: Some(AuditAction::AuditGap.as_str().to_owned()), ..AuditQuery::default() };
    let mut warnings = Vec::new();
    for gap in newest_first(log, &query, after).await? {
        let revisions = gap.record.resource;
        let last = revisions.split_once('-').and_then(|(_, last)| last.parse::<u64>().ok());
        if last.is_none_or(|last| last > after.0) {
            warnings.push(LostChangeWarning::Gap { revisions });
        }
    }
    Ok(warnings)
}

/// A warning if a cluster that the state does not descend from was restored into this log, and the audit was not
/// resumed afterwards.
async fn other_cluster(
    state: &State,
    log: &dyn AuditLog,
) -> Result<Option<LostChangeWarning>, IdentityError> {
    let newest = async |action: &str| {
        let query = AuditQuery { action: Some(action.to_owned()), ..AuditQuery::default() };
        Ok::<_, IdentityError>(log.search(&query, None, 1).await?.pop())
    };
    let Some(restore) = newest(ChangeAction::ClusterRestore.as_str()).await? else { return Ok(None) };
    let resume = newest(AuditAction::AuditResume.as_str()).await?;

    let is_other = restore.record.revision.is_some_and(|(revision, _)| revision > state.revision());
    let is_resumed = resume.is_some_and(|resume| resume.number > restore.number);
    let record = restore.record;
    Ok((is_other && !is_resumed)
        .then_some(LostChangeWarning::OtherCluster { cluster: record.resource, since: record.at }))
}
