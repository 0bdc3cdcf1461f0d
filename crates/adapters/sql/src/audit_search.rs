//! Reading the audit log: by a filter, by revision, and in order for verification.

use crate::Database;
use crate::audit_filters::search_statement;
use crate::error::SqlError;
use crate::row::SqlRow;
use crate::statement::{int, values};
use application::ports::identity::{
    ActionName, ActorName, AuditCursor, AuditOutcome, AuditQuery, AuditRecord, ChainPage, ChainPosition,
    DeletedResource, IdentityError, NewAuditRecord,
};
use domain::{ChangeAction, Revision};

/// Selects the columns that [`record`] reads.
const SELECT_RECORDS: &str =
    "SELECT number, at, actor, address, user_agent, action, resource, project, outcome,
    request_id, trace_id, revision, revision_index, detail, head";

fn record(row: &SqlRow) -> Result<AuditRecord, SqlError> {
    let outcome = row.text("outcome")?;
    let revision: Option<i64> = row.get("revision")?;
    let revision = match revision {
        None => None,
        Some(_) => Some((Revision(row.count("revision")?), row.count("revision_index")?)),
    };
    Ok(AuditRecord {
        number: row.count("number")?,
        record: NewAuditRecord {
            at: row.time("at")?,
            actor: ActorName::stored(row.text("actor")?),
            address: row.text("address")?,
            user_agent: row.text("user_agent")?,
            action: ActionName::stored(row.text("action")?),
            resource: row.text("resource")?,
            project: row.get("project")?,
            outcome: AuditOutcome::parse(&outcome).ok_or_else(|| SqlError::corrupt("outcome"))?,
            request_id: row.text("request_id")?,
            trace_id: row.text("trace_id")?,
            revision,
            detail: row.text("detail")?,
        },
        head: row.digest("head")?,
    })
}

/// The matching records, the newest first.
pub(crate) async fn search(
    database: &Database,
    query: &AuditQuery,
    before: Option<AuditCursor>,
    limit: u32,
) -> Result<Vec<AuditRecord>, IdentityError> {
    let mut connection = database.reader().await?;
    let (rest, values) = search_statement(&mut connection, query, before, limit).await?;
    let rows = connection.select(&format!("{SELECT_RECORDS} {rest}"), &values).await?;
    Ok(rows.iter().map(record).collect::<Result<_, _>>()?)
}

const CREATED_OR_DELETED: &str = "SELECT action, resource FROM audit
    WHERE revision > $1 AND action IN ($2, $3, $4, $5) ORDER BY revision, revision_index";

/// The projects and environments that were created or deleted after a revision, the oldest change first.
pub(crate) async fn created_or_deleted(
    database: &Database,
    after: Revision,
) -> Result<Vec<DeletedResource>, IdentityError> {
    let values = values![
        int(after.0),
        ChangeAction::ProjectCreate.as_str(),
        ChangeAction::ProjectDelete.as_str(),
        ChangeAction::EnvironmentCreate.as_str(),
        ChangeAction::EnvironmentDelete.as_str(),
    ];
    let rows = database.read(CREATED_OR_DELETED, &values).await?;
    let mut resources = Vec::new();
    for row in &rows {
        let action = ChangeAction::parse(&row.text("action")?).ok_or_else(|| SqlError::corrupt("action"))?;
        resources.extend(DeletedResource::parse(action, &row.text("resource")?));
    }
    Ok(resources)
}

/// Selects a page of records. Every row also has the start and end positions of the chain. If there are no records, the
/// result is one row with only these positions.
const CHAIN: &str = "SELECT c.pruned_number, c.pruned_head, c.number AS end_number, c.head AS end_head,
        a.number, a.at, a.actor, a.address, a.user_agent, a.action, a.resource, a.project, a.outcome,
        a.request_id, a.trace_id, a.revision, a.revision_index, a.detail, a.head
    FROM audit_chain c
    LEFT JOIN (SELECT * FROM audit WHERE number >= $1 ORDER BY number LIMIT $2) a ON TRUE
    WHERE c.id = 1 ORDER BY a.number";

/// The records in order, with the start and the end of the chain.
pub(crate) async fn chain(database: &Database, from: u64, limit: u32) -> Result<ChainPage, IdentityError> {
    let rows = database.read(CHAIN, &values![int(from), limit]).await?;
    let first = rows.first().ok_or_else(|| SqlError::corrupt("audit_chain"))?;
    let place = |number: &str, head: &str| {
        Ok::<_, SqlError>(ChainPosition { number: first.count(number)?, head: first.digest(head)? })
    };
    let pruned = place("pruned_number", "pruned_head")?;
    let end = place("end_number", "end_head")?;
    let empty = first.get::<Option<i64>>("number")?.is_none();
    let records = if empty { Vec::new() } else { rows.iter().map(record).collect::<Result<_, _>>()? };
    Ok(ChainPage { pruned, end, records })
}
