//! Bounds the bytes of responses that clients have not read yet: per principal, then per tenant, then per node.
//!
//! The connection keeps the [`ResponseReservation`] of a response until its last byte is sent.

use super::Tenant;
use crate::problem::{Code, Problem};
use domain::Actor;
use limiter::{Limiter, LimiterList, LimiterPortion, LimiterRefusal, LimiterRules};
use std::sync::Arc;

/// Responses up to this size in bytes are not counted; the connection and stream limits cap their total.
const UNCOUNTED_BYTES: usize = 4 * 1024;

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
    principals: Limiter<Actor>,
    tenants: Limiter<Tenant>,
}

/// A response's share of the budget, released on drop. The reservation is stored in the response's extensions, and the
/// connection keeps it until the response is sent.
#[derive(Clone, Debug)]
pub struct ResponseReservation {
    // Shared, because extensions must be `Clone`.
    _held: Arc<ReservedBytes>,
}

/// Bytes reserved for a response.
#[derive(Debug)]
pub(crate) struct ReservedBytes(LimiterPortion<Actor>, LimiterPortion<Tenant>);

impl ResponseBudget {
    /// A tenant may use three quarters of the node's bytes, and at least those of one principal.
    pub(crate) fn new(rules: ResponseBudgetRules, list: &LimiterList) -> Self {
        let ResponseBudgetRules { per_principal_bytes: own, total_bytes: all } = rules;
        Self {
            principals: list.add_queue(Limiter::new(LimiterRules::new(
                "answer_bytes",
                own,
                LimiterRules::UNLIMITED,
            ))),
            tenants: list.add(Limiter::new(LimiterRules::new("answer_bytes", own.max(all - all / 4), all))),
        }
    }

    /// Whether a response of this size counts towards the budget.
    pub(crate) fn counts(bytes: usize) -> bool {
        bytes > UNCOUNTED_BYTES
    }

    /// Reserves room for a response of at most `bytes`. Waits until the client has read earlier responses.
    pub(crate) async fn reserve(
        &self,
        actor: &Actor,
        tenant: &Tenant,
        bytes: usize,
    ) -> Result<ReservedBytes, Problem> {
        // The principal's share comes first, so that a principal at its limit holds none of the tenant's bytes for a
        // response that is still waiting.
        let own = self.principals.take(actor, bytes).await.map_err(|refusal| unread("you have", refusal))?;
        let shared =
            self.tenants.take(tenant, bytes).await.map_err(|refusal| unread("the project has", refusal))?;
        Ok(ReservedBytes(own, shared))
    }

    /// Reserves without checking the limits.
    pub(crate) fn take(&self, actor: &Actor, tenant: &Tenant, bytes: usize) -> ReservedBytes {
        ReservedBytes(self.principals.force(actor, bytes), self.tenants.force(tenant, bytes))
    }
}

fn unread(who_has: &str, LimiterRefusal { name, is_of_node, max }: LimiterRefusal) -> Problem {
    let (limit, detail) = if is_of_node {
        (
            "answer_bytes_of_node",
            "this node has too many unread responses; try again, or use another node".to_owned(),
        )
    } else {
        (
            name,
            format!("{who_has} too many unread responses; at most {max} bytes are allowed. Read them first"),
        )
    };
    Problem::new(Code::Overloaded, detail).with("limit", limit).with("limit_bytes", max)
}

impl ReservedBytes {
    /// Reduces the reservation to the size of the finished response.
    pub(crate) fn shrunk(mut self, bytes: usize) -> ResponseReservation {
        self.0.shrink(bytes);
        self.1.shrink(bytes);
        ResponseReservation { _held: Arc::new(self) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn unread_responses_are_bounded_for_a_principal_a_tenant_and_the_node() {
        let rules = ResponseBudgetRules { per_principal_bytes: 100, total_bytes: 400 };
        let budget = ResponseBudget::new(rules, &LimiterList::default());
        let reserve = async |user: &str, project: &str| {
            let actor = Actor::User(domain::UserId::parse(user).expect("an id"));
            let reserved = budget.reserve(&actor, &Tenant::named(project), 100).await;
            reserved.map_err(|problem| {
                (problem.limit().to_owned(), problem.within(&["limit_bytes"])["limit_bytes"].as_u64())
            })
        };
        let first = reserve("u1", "a").await.expect("free");
        assert_eq!(reserve("u1", "b").await.err(), Some(("answer_bytes".to_owned(), Some(100))));
        let _held = [reserve("u2", "a").await.expect("free"), reserve("u3", "a").await.expect("free")];
        assert_eq!(reserve("u4", "a").await.err(), Some(("answer_bytes".to_owned(), Some(300))));
        let _other = reserve("u4", "b").await.expect("a quarter is left for others");
        assert_eq!(reserve("u5", "c").await.err(), Some(("answer_bytes_of_node".to_owned(), Some(400))));
        let _empty = first.shrunk(0);
        assert!(reserve("u5", "c").await.is_ok());
    }
}
