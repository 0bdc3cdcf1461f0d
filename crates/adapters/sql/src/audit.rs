//! The audit log: one chain of records. Writers lock the row that stores the end of the chain.

use crate::audit_insert::{ROWS_MAX, insert};
use crate::audit_source::with_free_indexes;
use crate::connection::PooledConnection;
use crate::error::SqlError;
use crate::statement::{for_update, int, values};
use crate::{Database, audit_search, personal_data};
use application::identity::next_head;
use application::ports::identity::{
    ActionName, ActorName, AuditCursor, AuditLog, AuditQuery, AuditRecord, ChainPage, ChainPosition,
    DeletedResource, IdentityError, NewAuditRecord, ProjectionProgress,
};
use async_trait::async_trait;
use domain::{Digest, Revision};
use std::borrow::Cow;

/// The end of the chain. `projected` is the revision up to which the cluster's changes are in the audit log.
pub(crate) struct Chain {
    number: u64,
    head: Digest,
    projected: Revision,
}

pub(crate) async fn hold(transaction: &mut PooledConnection) -> Result<Chain, SqlError> {
    let statement = for_update!("SELECT number, head, projected FROM audit_chain WHERE id = 1");
    let row = transaction.row(statement, &[]).await?.ok_or_else(|| SqlError::corrupt("audit_chain"))?;
    Ok(Chain {
        number: row.count("number")?,
        head: row.digest("head")?,
        projected: Revision(row.count("projected")?),
    })
}

/// Replaces NUL characters, which PostgreSQL cannot store. Otherwise a client could send a NUL to keep its request out
/// of the audit log.
fn replace_nul(text: &str) -> String {
    text.replace('\0', "\u{fffd}")
}

fn storable_record(record: &NewAuditRecord) -> Cow<'_, NewAuditRecord> {
    let NewAuditRecord {
        at: _,
        actor,
        address,
        user_agent,
        action,
        resource,
        project,
        outcome: _,
        request_id,
        trace_id,
        revision: _,
        detail,
    } = record;
    let project = project.as_deref().unwrap_or_default();
    let texts: [&str; _] =
        [actor, address, user_agent, action, resource, project, request_id, trace_id, detail];
    if !texts.iter().any(|text| text.contains('\0')) {
        return Cow::Borrowed(record);
    }

    Cow::Owned(NewAuditRecord {
        at: record.at,
        actor: ActorName::stored(replace_nul(&record.actor)),
        address: replace_nul(&record.address),
        user_agent: replace_nul(&record.user_agent),
        action: ActionName::stored(replace_nul(&record.action)),
        resource: replace_nul(&record.resource),
        project: record.project.as_deref().map(replace_nul),
        outcome: record.outcome,
        request_id: replace_nul(&record.request_id),
        trace_id: replace_nul(&record.trace_id),
        revision: record.revision,
        detail: replace_nul(&record.detail),
    })
}

/// Appends records to the chain and stores its new end.
async fn write(
    transaction: &mut PooledConnection,
    mut chain: Chain,
    records: &[NewAuditRecord],
) -> Result<(), SqlError> {
    for records in records.chunks(ROWS_MAX) {
        let mut rows = Vec::with_capacity(records.len());
        for record in records {
            // The hash covers the record as it is stored, so that the chain can be verified from the rows.
            let record = storable_record(record);
            chain.number += 1;
            chain.head = next_head(chain.head, chain.number, &record);
            rows.push(values![
                int(chain.number),
                record.at,
                &*record.actor,
                record.address.as_str(),
                record.user_agent.as_str(),
                &*record.action,
                record.resource.as_str(),
                record.project.as_deref(),
                record.outcome.as_str(),
                record.request_id.as_str(),
                record.trace_id.as_str(),
                record.revision.map(|(revision, _)| int(revision.0)),
                record.revision.map(|(_, index)| i64::from(index)),
                record.detail.as_str(),
                chain.head,
            ]);
        }
        insert(transaction, &rows).await?;
    }

    let update = "UPDATE audit_chain SET number = $1, head = $2, projected = $3 WHERE id = 1";
    let values = values![int(chain.number), chain.head, int(chain.projected.0)];
    transaction.execute(update, &values).await?;
    Ok(())
}

#[async_trait]
impl AuditLog for Database {
    async fn append(&self, records: &[NewAuditRecord]) -> Result<(), IdentityError> {
        if records.is_empty() {
            return Ok(());
        }
        let mut transaction = self.begin().await?;
        let chain = hold(&mut transaction).await?;
        write(&mut transaction, chain, records).await?;
        transaction.commit().await?;
        Ok(())
    }

    async fn project(
        &self,
        from: Revision,
        through: Revision,
        records: &[NewAuditRecord],
    ) -> Result<bool, IdentityError> {
        let mut transaction = self.begin().await?;
        let chain = hold(&mut transaction).await?;
        if chain.projected != from {
            return Ok(false);
        }
        let chain = Chain { projected: through, ..chain };
        let records = with_free_indexes(&mut transaction, records).await?;
        write(&mut transaction, chain, &records).await?;
        transaction.commit().await?;
        Ok(true)
    }

    async fn projected(&self) -> Result<ProjectionProgress, IdentityError> {
        let row = self.read_one("SELECT projected FROM audit_chain WHERE id = 1", &[]).await?;
        let row = row.ok_or_else(|| SqlError::corrupt("audit_chain"))?;
        Ok(ProjectionProgress { revision: Revision(row.count("projected")?) })
    }

    async fn created_or_deleted(&self, after: Revision) -> Result<Vec<DeletedResource>, IdentityError> {
        audit_search::created_or_deleted(self, after).await
    }

    async fn search(
        &self,
        query: &AuditQuery,
        before: Option<AuditCursor>,
        limit: u32,
    ) -> Result<Vec<AuditRecord>, IdentityError> {
        audit_search::search(self, query, before, limit).await
    }

    async fn chain(&self, from: u64, limit: u32) -> Result<ChainPage, IdentityError> {
        audit_search::chain(self, from, limit).await
    }

    async fn prune(&self, through: ChainPosition) -> Result<u64, IdentityError> {
        let mut transaction = self.begin().await?;
        hold(&mut transaction).await?;
        let place = values![int(through.number), through.head];
        if !transaction.any("SELECT number FROM audit WHERE number = $1 AND head = $2", &place).await? {
            return Ok(0);
        }
        let forget = "DELETE FROM audit WHERE number <= $1";
        let pruned = transaction.execute(forget, &values![int(through.number)]).await?;
        transaction.execute(personal_data::PRUNE, &[]).await?;
        let update = "UPDATE audit_chain SET pruned_number = $1, pruned_head = $2 WHERE id = 1";
        transaction.execute(update, &place).await?;
        transaction.commit().await?;
        Ok(pruned)
    }
}
