//! Bounds the bytes of responses that clients have not read yet: per principal first, then per node.
//!
//! The connection keeps the [`ResponseReservation`] of a response until its last byte is sent.

use crate::problem::{Code, Problem};
use domain::Actor;
use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Responses up to this size in bytes are not counted; the connection and stream limits cap their total.
const UNCOUNTED_BYTES: usize = 4 * 1024;
/// Maximum time that a request waits for the client to read earlier responses.
const WAIT_MAX: Duration = Duration::from_secs(2);
/// Interval between two attempts.
const RETRY_INTERVAL: Duration = Duration::from_millis(20);

/// Limits of unread response bytes.
#[derive(Clone, Copy, Debug)]
pub struct ResponseBudgetRules {
    /// Limit per principal, in bytes.
    pub per_principal_bytes: usize,
    /// Limit of the node, in bytes.
    pub total_bytes: usize,
}

impl Default for ResponseBudgetRules {
    fn default() -> Self {
        Self { per_principal_bytes: 64 * 1024 * 1024, total_bytes: 512 * 1024 * 1024 }
    }
}

/// The unread responses of the node.
#[derive(Debug)]
pub(crate) struct ResponseBudget {
    rules: ResponseBudgetRules,
    accounts: Arc<Mutex<Accounts>>,
}

#[derive(Debug, Default)]
struct Accounts {
    principals: BTreeMap<Actor, usize>,
    total: usize,
}

/// A response's share of the budget, released on drop. The reservation is stored in the response's extensions, and the
/// connection keeps it until the response is sent.
#[derive(Clone)]
pub struct ResponseReservation {
    // Shared, because extensions must be `Clone`.
    _held: Arc<ReservedBytes>,
}

impl fmt::Debug for ResponseReservation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ResponseReservation")
    }
}

/// Bytes reserved for a response.
#[derive(Debug)]
pub(crate) struct ReservedBytes {
    accounts: Arc<Mutex<Accounts>>,
    actor: Actor,
    bytes: usize,
}

impl ResponseBudget {
    pub(crate) fn new(rules: ResponseBudgetRules) -> Self {
        Self { rules, accounts: Arc::default() }
    }

    /// Whether a response of this size counts towards the budget.
    pub(crate) fn counts(bytes: usize) -> bool {
        bytes > UNCOUNTED_BYTES
    }

    /// Reserves room for a response of at most `bytes`. Waits up to [`WAIT_MAX`] if a limit is reached,
    /// then fails.
    pub(crate) async fn reserve(&self, actor: &Actor, bytes: usize) -> Result<ReservedBytes, Problem> {
        let until = Instant::now() + WAIT_MAX;
        loop {
            match self.try_reserve(actor, bytes) {
                Err(_) if Instant::now() < until => sleep(RETRY_INTERVAL).await,
                done => return done,
            }
        }
    }

    fn try_reserve(&self, actor: &Actor, bytes: usize) -> Result<ReservedBytes, Problem> {
        let accounts = self.accounts.lock().unwrap_or_else(PoisonError::into_inner);
        let own = accounts.principals.get(actor).copied().unwrap_or_default();
        // If the principal has no unread responses, admit the response even if it alone exceeds the limit.
        if own > 0 && own.saturating_add(bytes) > self.rules.per_principal_bytes {
            let detail = format!(
                "{own} bytes of your responses are unread; at most {} are allowed. Read them first",
                self.rules.per_principal_bytes
            );
            return Err(Problem::new(Code::Overloaded, detail)
                .with("limit", "answer_bytes")
                .with("limit_bytes", self.rules.per_principal_bytes));
        }
        if accounts.total > 0 && accounts.total.saturating_add(bytes) > self.rules.total_bytes {
            let detail = "this node has too many unread responses; try again, or use another node";
            return Err(Problem::new(Code::Overloaded, detail)
                .with("limit", "answer_bytes_of_node")
                .with("limit_bytes", self.rules.total_bytes));
        }
        drop(accounts);
        Ok(self.take(actor, bytes))
    }

    /// Reserves without checking the limits.
    pub(crate) fn take(&self, actor: &Actor, bytes: usize) -> ReservedBytes {
        let mut accounts = self.accounts.lock().unwrap_or_else(PoisonError::into_inner);
        accounts.total += bytes;
        *accounts.principals.entry(actor.clone()).or_default() += bytes;
        ReservedBytes { accounts: self.accounts.clone(), actor: actor.clone(), bytes }
    }
}

impl ReservedBytes {
    /// Reduces the reservation to the size of the finished response.
    pub(crate) fn shrunk(mut self, bytes: usize) -> ResponseReservation {
        let surplus = self.bytes.saturating_sub(bytes);
        self.bytes -= surplus;
        give_back(&self.accounts, &self.actor, surplus);
        ResponseReservation { _held: Arc::new(self) }
    }
}

impl Drop for ReservedBytes {
    fn drop(&mut self) {
        give_back(&self.accounts, &self.actor, self.bytes);
    }
}

fn give_back(accounts: &Mutex<Accounts>, actor: &Actor, bytes: usize) {
    let mut accounts = accounts.lock().unwrap_or_else(PoisonError::into_inner);
    accounts.total -= bytes;
    if let Some(own) = accounts.principals.get_mut(actor) {
        *own -= bytes;
        if *own == 0 {
            accounts.principals.remove(actor);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn actor(name: &str) -> Actor {
        Actor::User(domain::UserId::parse(name).expect("an id"))
    }

    fn answers() -> ResponseBudget {
        ResponseBudget::new(ResponseBudgetRules { per_principal_bytes: 100_000, total_bytes: 250_000 })
    }

    #[tokio::test(start_paused = true)]
    async fn a_principal_with_too_many_unread_responses_is_refused() {
        let answers = answers();
        let (a, b) = (actor("a"), actor("b"));
        let held = answers.reserve(&a, 90_000).await.expect("free space in the budget").shrunk(80_000);
        assert_eq!(
            answers.reserve(&a, 30_000).await.err().map(|problem| problem.code()),
            Some(Code::Overloaded)
        );
        let other = answers.reserve(&b, 90_000).await.expect("free space for other clients");
        drop(held);
        drop((answers.reserve(&a, 30_000).await.expect("free space again"), other));
        assert_eq!(answers.accounts.lock().expect("a lock").total, 0);
    }

    #[tokio::test(start_paused = true)]
    async fn the_unread_responses_of_the_node_are_bounded() {
        let answers = answers();
        let mut held = Vec::new();
        for name in ["a", "b"] {
            held.push(answers.reserve(&actor(name), 100_000).await.expect("free space in the budget"));
        }
        assert!(answers.reserve(&actor("c"), 100_000).await.is_err());
        held.pop();
        assert!(answers.reserve(&actor("c"), 100_000).await.is_ok());
    }
}
