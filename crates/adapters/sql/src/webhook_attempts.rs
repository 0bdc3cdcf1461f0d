//! The log of attempts to deliver events to webhooks, and the cursor of the security webhook.

use crate::Database;
use crate::error::SqlError;
use crate::row::SqlRow;
use crate::statement::{Statement, int, values};
use application::ports::identity::{IdentityError, StreamCursor, WebhookCursorStore};
use application::ports::{
    ATTEMPT_LIFETIME_MS, ATTEMPTS_RETAINED_MAX, AttemptCause, AttemptLog, DeliveryAttempt,
};
use async_trait::async_trait;
use domain::Revision;

/// Maximum number of expired attempts that one new attempt removes.
const EXPIRED_ROWS_MAX: u32 = 1000;

const INSERT: &str = "INSERT INTO webhook_attempts
    (webhook, event_id, event_type, cause, created_at, duration_ms, status, error)
    VALUES ($1, $2, $3, $4, $5, $6, $7, $8)";

// Both removals skip the rows that another node is removing, so two nodes never wait for each other.
const REMOVE_SURPLUS: Statement = Statement {
    postgres: "DELETE FROM webhook_attempts WHERE id IN (
                   SELECT id FROM webhook_attempts WHERE webhook = $1 AND id <= (
                       SELECT id FROM webhook_attempts WHERE webhook = $1 ORDER BY id DESC LIMIT 1 OFFSET $2)
                   FOR UPDATE SKIP LOCKED)",
    sqlite: "DELETE FROM webhook_attempts WHERE webhook = $1 AND id <= (
                 SELECT id FROM webhook_attempts WHERE webhook = $1 ORDER BY id DESC LIMIT 1 OFFSET $2)",
};
const REMOVE_EXPIRED: Statement = Statement {
    postgres: "DELETE FROM webhook_attempts WHERE id IN (
                   SELECT id FROM webhook_attempts WHERE created_at <= $1
                   ORDER BY created_at LIMIT $2 FOR UPDATE SKIP LOCKED)",
    sqlite: "DELETE FROM webhook_attempts WHERE id IN (
                 SELECT id FROM webhook_attempts WHERE created_at <= $1 ORDER BY created_at LIMIT $2)",
};

fn attempt(row: &SqlRow) -> Result<(u64, DeliveryAttempt), SqlError> {
    let result = match row.get::<Option<String>>("error")? {
        Some(error) => Err(error),
        None => Ok(row.count("status")?),
    };
    let attempt = DeliveryAttempt {
        event_id: row.text("event_id")?,
        event_type: row.text("event_type")?,
        cause: row.parsed("cause", |text| AttemptCause::parse(text).ok_or(()))?,
        at: row.time("created_at")?,
        duration_ms: row.count("duration_ms")?,
        result,
    };
    Ok((row.count("id")?, attempt))
}

#[async_trait]
impl AttemptLog for Database {
    async fn record(&self, webhook: Revision, attempt: &DeliveryAttempt) -> Result<(), IdentityError> {
        let row = values![
            int(webhook.0),
            attempt.event_id.as_str(),
            attempt.event_type.as_str(),
            attempt.cause.as_str(),
            attempt.at,
            int(attempt.duration_ms),
            attempt.result.as_ref().ok().map(|status| i64::from(*status)),
            attempt.result.as_ref().err().map(String::as_str),
        ];
        let expired = attempt.at.0.saturating_sub(ATTEMPT_LIFETIME_MS);
        let mut transaction = self.begin().await?;
        transaction.execute(INSERT, &row).await?;
        transaction.execute(REMOVE_SURPLUS, &values![int(webhook.0), ATTEMPTS_RETAINED_MAX]).await?;
        transaction.execute(REMOVE_EXPIRED, &values![expired, EXPIRED_ROWS_MAX]).await?;
        transaction.commit().await?;
        Ok(())
    }

    async fn list(
        &self,
        webhook: Revision,
        before: Option<u64>,
        limit: u32,
    ) -> Result<Vec<(u64, DeliveryAttempt)>, IdentityError> {
        let select = "SELECT id, event_id, event_type, cause, created_at, duration_ms, status, error
            FROM webhook_attempts WHERE webhook = $1 AND id < $2 ORDER BY id DESC LIMIT $3";
        let rows = self.read(select, &values![int(webhook.0), before.map_or(i64::MAX, int), limit]).await?;
        Ok(rows.iter().map(attempt).collect::<Result<_, _>>()?)
    }
}

#[async_trait]
impl WebhookCursorStore for Database {
    async fn webhook_cursor(&self) -> Result<Option<StreamCursor>, IdentityError> {
        let row = self.read_one("SELECT webhook_cursor FROM audit_chain WHERE id = 1", &[]).await?;
        let row = row.ok_or_else(|| SqlError::corrupt("audit_chain"))?;
        Ok(row.parsed_option("webhook_cursor", |text| StreamCursor::parse(text).ok_or(()))?)
    }

    async fn store_webhook_cursor(&self, cursor: StreamCursor) -> Result<(), IdentityError> {
        let update = "UPDATE audit_chain SET webhook_cursor = $1 WHERE id = 1";
        let mut transaction = self.begin().await?;
        transaction.execute(update, &values![cursor.to_string()]).await?;
        transaction.commit().await?;
        Ok(())
    }
}
