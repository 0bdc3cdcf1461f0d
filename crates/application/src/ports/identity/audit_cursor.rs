//! The place of a reader in the audit log, and the store for that of the security webhook.

use super::{AuditRecord, ChainPosition, IdentityError};
use async_trait::async_trait;
use domain::Digest;
use std::fmt;

/// The last record that a reader has seen. Its text is `NUMBER-HEAD`.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct StreamCursor(pub ChainPosition);

impl StreamCursor {
    pub fn of(record: &AuditRecord) -> Self {
        Self(ChainPosition { number: record.number, head: record.head })
    }

    pub fn parse(text: &str) -> Option<Self> {
        let (number, head) = text.split_once('-')?;
        Some(Self(ChainPosition { number: number.parse().ok()?, head: Digest::parse(head)? }))
    }
}

impl fmt::Display for StreamCursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.0.number, self.0.head)
    }
}

/// Stores the cursor of the security webhook beside the audit log, so that a restore puts back both.
#[async_trait]
pub trait WebhookCursorStore: Send + Sync {
    /// `None` until a cursor is stored.
    async fn webhook_cursor(&self) -> Result<Option<StreamCursor>, IdentityError>;

    async fn store_webhook_cursor(&self, cursor: StreamCursor) -> Result<(), IdentityError>;
}
