//! A fixed sequence on the recovered cluster. It brings about the situations that the random sequences often miss.

use super::client::{LayerName, OpenRequest, ReviewClient, Sender, Wish};
use super::stories::{ALWAYS, EDITOR, UNSCHEDULED, rules};
use crate::nemesis::SKEW_MS;
use crate::platform::BEGIN_MS;
use proof::{REVIEW_ADMINS, REVIEW_KEY_CREATOR, ReviewRoute, ReviewRules};

/// A time that no clock reaches.
const FUTURE_MS: i64 = BEGIN_MS + 3 * SKEW_MS;

impl ReviewClient<'_> {
    /// Ends early if a step fails. The model judges what happens, and the sums show what did not.
    pub(super) async fn drill(&self) -> Option<()> {
        self.protect("prod", ReviewRoute::Emergency).await?;
        self.protect("solo", ReviewRoute::Emergency).await?;

        self.write_without_requests().await?;
        self.apply_out_of_turn().await?;
        self.apply_after_emergency().await?;
        self.apply_before_due().await?;
        self.loosen_and_freeze().await
    }

    async fn write_without_requests(&self) -> Option<()> {
        for environment in ["default", "base", "solo"] {
            self.change(Sender::Key, &put(environment), ReviewRoute::Plain).await?;
            self.change(Sender::Key, &Wish::Import(layer(environment)), ReviewRoute::Plain).await?;
        }

        self.change(Sender::Key, &Wish::Policy("solo", None), ReviewRoute::Plain).await?;
        self.change(Sender::Key, &put("solo"), ReviewRoute::Emergency).await.map(drop)
    }

    /// Applies an import before its approval, twice at once, and after its end. That makes its rival stale.
    async fn apply_out_of_turn(&self) -> Option<()> {
        let import = self.propose(Sender::Key, &Wish::Import(layer("solo")), UNSCHEDULED).await?;
        let rival = self.propose(EDITOR, &put("solo"), UNSCHEDULED).await?;
        self.approve(Sender::User(REVIEW_KEY_CREATOR), &import).await?;
        self.apply(Sender::Key, import.id).await;

        self.approve_fully(&import).await?;
        self.approve_fully(&rival).await?;
        self.apply_twice(import.id).await;

        self.apply(Sender::Key, import.id).await;
        self.apply(Sender::Key, rival.id).await;
        Some(())
    }

    /// Two emergency changes leave the layer as the request has found it, so only their record makes it stale.
    async fn apply_after_emergency(&self) -> Option<()> {
        let layer = || ("solo", "stopped".to_owned());
        let request = self.propose(EDITOR, &Wish::Put(vec![layer()]), UNSCHEDULED).await?;
        self.approve_fully(&request).await?;

        self.change(Sender::Key, &Wish::Put(vec![layer()]), ReviewRoute::Emergency).await?;
        self.change(Sender::Key, &Wish::Delete(layer()), ReviewRoute::Emergency).await?;
        self.apply(Sender::Key, request.id).await;
        Some(())
    }

    async fn apply_before_due(&self) -> Option<()> {
        let route = ReviewRoute::Propose { not_before: Some(FUTURE_MS), not_after: None };
        let request = self.propose(EDITOR, &put("solo"), route).await?;
        self.approve_fully(&request).await?;
        self.apply(Sender::Key, request.id).await;
        Some(())
    }

    async fn loosen_and_freeze(&self) -> Option<()> {
        let request = self.propose(Sender::Key, &Wish::Policy("solo", Some(rules(0))), UNSCHEDULED).await?;
        self.approve_fully(&request).await?;
        self.apply(Sender::Key, request.id).await;

        let frozen = ReviewRules { approvals: 0, freezes: vec![ALWAYS] };
        self.change(Sender::Key, &Wish::Policy("solo", Some(frozen)), ReviewRoute::Plain).await;
        self.change(Sender::Key, &put("solo"), ReviewRoute::Plain).await;
        self.change(Sender::Key, &put("solo"), ReviewRoute::Emergency).await;

        while self.protect("solo", ReviewRoute::Emergency).await.is_none() {}
        Some(())
    }

    /// Approves until the cluster is satisfied.
    pub(super) async fn approve_fully(&self, request: &OpenRequest) -> Option<()> {
        for user in REVIEW_ADMINS {
            if self.approve(Sender::User(user), request).await? {
                break;
            }
        }
        Some(())
    }
}

/// A layer that no other sequence changes.
fn layer(environment: &'static str) -> LayerName {
    (environment, "drill".to_owned())
}

fn put(environment: &'static str) -> Wish {
    Wish::Put(vec![layer(environment)])
}
