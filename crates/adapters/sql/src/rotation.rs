//! Rotation of refresh tokens (RFC 9700 section 4.14.2).
//!
//! All mutable state is in the row of the session. That row is locked while the presented token is checked and
//! replaced. A token only identifies its session.

use crate::Database;
use crate::connection::PooledConnection;
use crate::epoch_outbox::raise_user;
use crate::error::{Meaning, SqlError};
use crate::row::SqlRow;
use crate::sessions::session;
use crate::statement::{for_update, values};
use application::UniqueField;
use application::ports::identity::{IdentityError, Rotate, Rotation, Session};
use domain::{Digest, SessionId};

/// Stores which session a token belongs to.
pub(crate) async fn remember(
    transaction: &mut PooledConnection,
    token: Digest,
    session: &SessionId,
) -> Result<(), IdentityError> {
    let insert = "INSERT INTO refresh_tokens (digest, session_id) VALUES ($1, $2)";
    transaction.execute(insert, &values![token, session.as_str()]).await.or_taken(UniqueField::Token)?;
    Ok(())
}

/// Uses a refresh token.
pub(crate) async fn rotate(database: &Database, rotate: &Rotate) -> Result<Rotation, IdentityError> {
    let find = "SELECT session_id FROM refresh_tokens WHERE digest = $1";
    // An unknown token is refused without starting a write transaction.
    if database.read_one(find, &values![rotate.presented]).await?.is_none() {
        return Ok(Rotation::Unknown);
    }

    let mut transaction = database.begin().await?;
    let Some(row) = transaction.row(find, &values![rotate.presented]).await? else {
        return Ok(Rotation::Unknown);
    };
    let id = row.parsed("session_id", SessionId::parse)?;

    // Lock the session in a separate statement. A join would return the row as it was before waiting for the lock.
    let hold = for_update!(
        "SELECT id, user_id, address, user_agent, device, method, created_at, last_used_at, idle_at, ends_at,
                newest, previous, rotated_address, rotated_agent
         FROM sessions WHERE id = $1"
    );
    let Some(row) = transaction.row(hold, &values![id.as_str()]).await? else {
        return Ok(Rotation::Unknown);
    };
    let session = session(&row)?;
    if session.idle_at <= rotate.at || session.ends_at <= rotate.at {
        return Ok(Rotation::Unknown);
    }

    if row.digest("newest")? == rotate.presented {
        let session = advance(&mut transaction, session, rotate).await?;
        transaction.commit().await?;
        return Ok(Rotation::Rotated { session, repeated: false });
    }
    if within_grace(&row, &session, rotate)? {
        return Ok(Rotation::Rotated { session, repeated: true });
    }

    // A token that was already replaced may have been stolen, so the session ends for all who hold one.
    transaction.execute("DELETE FROM sessions WHERE id = $1", &values![id.as_str()]).await?;
    raise_user(&mut transaction, &session.user).await?;
    transaction.commit().await?;
    Ok(Rotation::Reused(session))
}

/// Whether this use repeats the last rotation: the same client presents the previous token again within the grace
/// period, and the successor of that token is still the current token.
fn within_grace(row: &SqlRow, session: &Session, rotate: &Rotate) -> Result<bool, SqlError> {
    let previous: Option<Vec<u8>> = row.get("previous")?;
    let address: Option<String> = row.get("rotated_address")?;
    let agent: Option<String> = row.get("rotated_agent")?;
    Ok(previous.as_deref() == Some(rotate.presented.0.as_slice())
        && row.digest("newest")? == rotate.successor
        && rotate.at.0.saturating_sub(session.last_used_at.0) < rotate.grace_ms
        && address.as_deref() == Some(rotate.client.address.as_str())
        && agent.as_deref() == Some(rotate.client.user_agent.as_str()))
}

async fn advance(
    transaction: &mut PooledConnection,
    session: Session,
    rotate: &Rotate,
) -> Result<Session, IdentityError> {
    let update = "UPDATE sessions SET newest = $2, previous = $3, rotated_address = $4, rotated_agent = $5,
                         last_used_at = $6, idle_at = $7
                  WHERE id = $1";
    let values = values![
        session.id.as_str(),
        rotate.successor,
        rotate.presented,
        rotate.client.address.as_str(),
        rotate.client.user_agent.as_str(),
        rotate.at,
        rotate.idle_at,
    ];
    transaction.execute(update, &values).await?;
    remember(transaction, rotate.successor, &session.id).await?;
    Ok(Session { last_used_at: rotate.at, idle_at: rotate.idle_at, ..session })
}
