//! Fake endpoints of webhooks, and a log of attempts in memory.

use crate::debug::debug_by_name;
use crate::ports::identity::{IdentityError, StreamCursor, WebhookCursorStore};
use crate::ports::{
    AttemptLog, DeliveryAttempt, DetachedTask, Egress, EgressError, OutgoingMessage, PostReply,
};
use crate::webhooks::WebhookPorts;
use async_trait::async_trait;
use domain::{Revision, WebhookSecret};
use parking_lot::{Mutex, MutexGuard};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// Endpoints that respond with 204, unless a test sets another status. URLs with `private` are not allowed.
#[derive(Default)]
pub struct FakeEndpoints(Mutex<EndpointTables>);
debug_by_name!(FakeEndpoints);

#[derive(Default)]
struct EndpointTables {
    statuses: BTreeMap<String, u16>,
    refused: Option<(String, u16)>,
    posts: Vec<(String, OutgoingMessage)>,
    tasks: Vec<DetachedTask>,
    attempts: Vec<(Revision, DeliveryAttempt)>,
    secrets: u32,
    cursor: Option<StreamCursor>,
    retry_after: Option<Duration>,
}

impl FakeEndpoints {
    /// A URL that this fake accepts.
    pub fn url(host_and_path: &str) -> String {
        format!("https://{host_and_path}")
    }

    pub fn ports(self: &Arc<Self>) -> WebhookPorts {
        let origin = "https://guardian.example".to_owned();
        WebhookPorts { egress: self.clone(), attempts: Some(self.clone()), origin, observe: Arc::new(|_| ()) }
    }

    pub fn respond(&self, url: &str, status: u16) {
        self.tables().statuses.insert(url.to_owned(), status);
    }

    /// Responds with this status to every message that contains the text.
    pub fn refuse(&self, text: &str, status: u16) {
        self.tables().refused = Some((text.to_owned(), status));
    }

    /// Makes every response ask for this pause.
    pub fn ask_for_pause(&self, pause: Duration) {
        self.tables().retry_after = Some(pause);
    }

    /// The messages that were posted to a URL, in order.
    pub fn posts(&self, url: &str) -> Vec<OutgoingMessage> {
        self.tables().posts.iter().filter(|(to, _)| to == url).map(|(_, message)| message.clone()).collect()
    }

    /// Runs the detached tasks to their ends.
    pub async fn settle(&self) {
        loop {
            let Some(task) = self.tables().tasks.pop() else { return };
            task.await;
        }
    }

    fn tables(&self) -> MutexGuard<'_, EndpointTables> {
        self.0.lock()
    }
}

#[async_trait]
impl Egress for FakeEndpoints {
    fn secret(&self) -> WebhookSecret {
        let mut tables = self.tables();
        tables.secrets += 1;
        WebhookSecret::new(format!("whsec_fake{}", tables.secrets))
    }

    async fn check(&self, url: &str) -> Result<(), EgressError> {
        if url.contains("private") {
            Err(EgressError::NotAllowed("the address is not public".to_owned()))
        } else {
            Ok(())
        }
    }

    async fn post(&self, url: &str, message: &OutgoingMessage) -> Result<PostReply, EgressError> {
        let mut tables = self.tables();
        tables.posts.push((url.to_owned(), message.clone()));
        let status = match &tables.refused {
            Some((text, status)) if message.body.contains(text) => *status,
            _ => tables.statuses.get(url).copied().unwrap_or(204),
        };
        Ok(PostReply { status, retry_after: tables.retry_after })
    }

    fn detach(&self, task: DetachedTask) {
        self.tables().tasks.push(task);
    }
}

#[async_trait]
impl AttemptLog for FakeEndpoints {
    async fn record(&self, webhook: Revision, attempt: &DeliveryAttempt) -> Result<(), IdentityError> {
        self.tables().attempts.push((webhook, attempt.clone()));
        Ok(())
    }

    async fn list(
        &self,
        webhook: Revision,
        before: Option<u64>,
        limit: u32,
    ) -> Result<Vec<(u64, DeliveryAttempt)>, IdentityError> {
        let tables = self.tables();
        let placed = tables.attempts.iter().enumerate().rev().map(|(at, found)| (at as u64, found));
        let own = placed.filter(|(at, (of, _))| *of == webhook && before.is_none_or(|before| *at < before));
        Ok(own.take(limit as usize).map(|(at, (_, attempt))| (at, attempt.clone())).collect())
    }
}

#[async_trait]
impl WebhookCursorStore for FakeEndpoints {
    async fn webhook_cursor(&self) -> Result<Option<StreamCursor>, IdentityError> {
        Ok(self.tables().cursor)
    }

    async fn store_webhook_cursor(&self, cursor: StreamCursor) -> Result<(), IdentityError> {
        self.tables().cursor = Some(cursor);
        Ok(())
    }
}
