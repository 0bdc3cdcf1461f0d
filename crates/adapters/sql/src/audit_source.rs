//! Which cluster uses the database, and which changes the audit log has of a revision.

use crate::Database;
use crate::connection::PooledConnection;
use crate::error::SqlError;
use crate::statement::{int, values};
use application::ports::identity::{
    AuditSourceStore, CopiedChange, DatabaseUse, IdentityError, NewAuditRecord, UseKind,
};
use async_trait::async_trait;
use domain::Revision;
use std::borrow::Cow;
use std::collections::BTreeMap;

#[async_trait]
impl AuditSourceStore for Database {
    async fn last_use(&self, kind: UseKind) -> Result<Option<DatabaseUse>, IdentityError> {
        let select = match kind {
            UseKind::Audited => "SELECT used_by, used_at FROM audit_chain WHERE used_by IS NOT NULL",
            UseKind::Stopped => {
                "SELECT stopped_used_by AS used_by, stopped_used_at AS used_at FROM audit_chain
                 WHERE stopped_used_by IS NOT NULL"
            }
        };
        let Some(row) = self.read_one(select, &[]).await? else { return Ok(None) };
        Ok(Some(DatabaseUse { cluster: row.text("used_by")?, at: row.time("used_at")? }))
    }

    async fn record_use(&self, kind: UseKind, used: &DatabaseUse) -> Result<(), IdentityError> {
        let mut transaction = self.begin().await?;
        let update = match kind {
            UseKind::Audited => "UPDATE audit_chain SET used_by = $1, used_at = $2 WHERE id = 1",
            UseKind::Stopped => {
                "UPDATE audit_chain SET stopped_used_by = $1, stopped_used_at = $2 WHERE id = 1"
            }
        };
        transaction.execute(update, &values![used.cluster.as_str(), used.at]).await?;
        transaction.commit().await?;
        Ok(())
    }

    async fn newest_changes(&self, through: Revision) -> Result<Vec<CopiedChange>, IdentityError> {
        let select = "SELECT DISTINCT revision, request_id, at FROM audit
                      WHERE revision = (SELECT max(revision) FROM audit WHERE revision <= $1)";
        let mut changes = Vec::new();
        for row in self.read(select, &values![int(through.0)]).await? {
            changes.push(CopiedChange {
                revision: Revision(row.count("revision")?),
                request_id: row.text("request_id")?,
                at: row.time("at")?,
            });
        }
        Ok(changes)
    }
}

/// Numbers the records of each revision after those that the log has of it. The log has any only if it has followed
/// another cluster, whose revisions had the same numbers.
pub(crate) async fn with_free_indexes<'a>(
    transaction: &mut PooledConnection,
    records: &'a [NewAuditRecord],
) -> Result<Cow<'a, [NewAuditRecord]>, SqlError> {
    let revisions = records.iter().filter_map(|record| record.revision).map(|(revision, _)| revision.0);
    let (Some(first), Some(last)) = (revisions.clone().min(), revisions.max()) else {
        return Ok(records.into());
    };

    let select = "SELECT revision, max(revision_index) AS last_index FROM audit
                  WHERE revision >= $1 AND revision <= $2 GROUP BY revision";
    let mut last_indexes = BTreeMap::<Revision, u32>::new();
    for row in transaction.rows(select, &values![int(first), int(last)]).await? {
        last_indexes.insert(Revision(row.count("revision")?), row.count("last_index")?);
    }

    if last_indexes.is_empty() {
        return Ok(records.into());
    }
    let mut records = records.to_vec();
    for (revision, index) in records.iter_mut().filter_map(|record| record.revision.as_mut()) {
        *index += last_indexes.get(revision).map_or(0, |last| last + 1);
    }
    Ok(records.into())
}
