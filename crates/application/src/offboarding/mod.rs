//! Offboarding: ends all access of a user who leaves. Each item is revoked, or handed over to the caller.
//!
//! The items are in two stores, so this is no transaction. Nothing remembers the progress: every request searches for
//! what is left, and only a search that finds nothing makes an offboarding complete.

mod history;
mod item;
mod search;
mod steps;

pub use item::{Holding, OffboardingItem};

use crate::api_keys::Access;
use crate::error::Error;
use crate::identity::Identity;
use crate::ports::Freshness;
use crate::request::RequestContext;
use crate::webhooks::Webhooks;
use domain::{Actor, Timestamp, UserId};
use history::LeaverHistory;
use search::Leaver;
use std::collections::BTreeSet;
use std::pin::Pin;

/// Maximum number of items that one request hands over.
const HAND_OVERS_MAX: usize = 1000;
/// Maximum number of searches after the first. Until its step, a key of the user can create further items.
const ROUNDS_MAX: usize = 3;
/// Once a request has made a secret, it starts steps only for this long, so that no timeout swallows its response.
const STEPS_MS_MAX: i64 = 4000;
const OWN_CREDENTIAL: &str = "this request uses the user's account, or an API key that the user has held; sign in as another administrator";

type ReportFuture<'a> = Pin<Box<dyn Future<Output = Result<OffboardingReport, Error>> + Send + 'a>>;

/// The use cases of offboarding. Their caller needs every permission.
#[derive(Clone, Copy, Debug)]
pub struct Offboarding<'a> {
    pub(crate) identity: &'a Identity,
    pub(crate) access: &'a Access,
    pub(crate) webhooks: Option<&'a Webhooks>,
}

#[derive(Clone, Debug)]
pub struct OffboardUser {
    pub user: UserId,
    /// The ids of the items that the caller takes over. All others are revoked.
    pub hand_over: BTreeSet<String>,
}

#[derive(Clone, Debug)]
pub struct OffboardingReport {
    pub items: Vec<OffboardingItem>,
    /// Whether the last search has found nothing.
    pub is_complete: bool,
    /// What a person must check.
    pub warnings: Vec<String>,
}

impl<'a> Offboarding<'a> {
    /// What [`Self::run`] would do. Changes nothing.
    pub fn preview(self, ctx: &'a RequestContext, request: OffboardUser) -> ReportFuture<'a> {
        Box::pin(async move {
            let (leaver, mut report) = self.plan(ctx, request).await?;
            if leaver.may_be_behind(&ctx.actor) {
                report.warnings.push(OWN_CREDENTIAL.to_owned());
            }

            let replica = &self.access.replica;
            let state = replica.view(Freshness::STALE).await?.state;
            for item in report.items.iter_mut().filter(|item| !item.is_kept) {
                let Some(command) = steps::revocation(&item.holding) else { continue };
                let proposal = replica.env.proposal(ctx, command);
                let refusal = state.would_accept(&proposal).err();
                item.obstacle = refusal.map(|refusal| refusal.to_string());
            }
            Ok(report)
        })
    }

    /// Deactivates the user, and revokes or hands over every item. After the deactivation, a failure is a part of the
    /// report, because the report has secrets that are stored nowhere else.
    pub fn run(self, ctx: &'a RequestContext, request: OffboardUser) -> ReportFuture<'a> {
        Box::pin(async move {
            let deadline = Timestamp(self.access.replica.now().0.saturating_add(STEPS_MS_MAX));
            let (mut leaver, mut report) = self.plan(ctx, request).await?;
            if leaver.may_be_behind(&ctx.actor) {
                return Err(Error::Invalid { field: "user", message: OWN_CREDENTIAL.to_owned() });
            }

            for _ in 0..ROUNDS_MAX {
                let may_go_on = self.take_steps(ctx, &leaver.id, &mut report.items, deadline).await?;
                match Box::pin(self.search(ctx, &mut leaver)).await {
                    Ok(left) => report.settle(left),
                    Err(error) => {
                        report.is_complete = false;
                        report.warnings.push(format!("the search for what is left has failed: {error}"));
                        break;
                    }
                }
                if report.is_complete || !may_go_on {
                    break;
                }
            }

            self.identity.record_offboarding(ctx, &leaver.id, report.is_complete).await;
            Ok(report)
        })
    }

    async fn plan(
        &self,
        ctx: &RequestContext,
        request: OffboardUser,
    ) -> Result<(Leaver, OffboardingReport), Error> {
        let OffboardUser { user, hand_over } = request;
        let invalid = |message| Error::Invalid { field: "hand_over", message };
        self.identity.leaver(ctx, &user).await?;
        if hand_over.len() > HAND_OVERS_MAX {
            return Err(invalid(format!("at most {HAND_OVERS_MAX} items are allowed")));
        }

        let actors = BTreeSet::from([Actor::User(user.clone()).to_string()]);
        let mut leaver = Leaver {
            id: user,
            history: LeaverHistory::default(),
            kept: hand_over,
            ever_held: actors.clone(),
            actors,
        };
        let items = Box::pin(self.search(ctx, &mut leaver)).await?;
        let mut warnings = leaver.history.warnings.clone();

        // A misspelt id must not end in the revocation of the item that was meant.
        let found: BTreeSet<String> =
            items.iter().filter(|item| item.is_kept).map(|item| item.holding.id()).collect();
        for id in leaver.kept.difference(&found) {
            if !leaver.history.handed_over.contains(id) {
                return Err(invalid(format!(
                    "{id:.200} is no API key, join token, trust rule or webhook of this user that can be handed over"
                )));
            }
            warnings.push(format!(
                "{id} was handed over earlier. If it is an API key or a webhook whose new secret you lack, rotate \
                 it. If a restore has removed it since, create it again"
            ));
        }
        Ok((leaver, OffboardingReport { is_complete: items.is_empty(), items, warnings }))
    }

    /// Takes the step of each open item. Returns false if it has stopped early. Fails only if the first step, the
    /// deactivation, does.
    async fn take_steps(
        &self,
        ctx: &RequestContext,
        user: &UserId,
        items: &mut [OffboardingItem],
        deadline: Timestamp,
    ) -> Result<bool, Error> {
        // The caller learns a new secret only from the response. Once there is one, neither a timeout nor an error may
        // replace that response.
        let mut has_secret = items.iter().any(|item| item.secret.is_some());
        for item in items {
            if item.is_done || item.obstacle.is_some() {
                continue;
            }
            if has_secret && self.access.replica.now() > deadline {
                return Ok(false);
            }

            match Box::pin(self.step(ctx, user, item)).await {
                Ok(secret) => {
                    has_secret |= secret.is_some();
                    item.secret = secret;
                }
                Err(error) if matches!(item.holding, Holding::Account) && !has_secret => return Err(error),
                Err(error) => {
                    item.obstacle = Some(error.to_string());
                    if !concerns_one_item(&error) {
                        return Ok(false);
                    }
                }
            }
        }
        Ok(true)
    }
}

impl OffboardingReport {
    /// Marks as done what a new search no longer finds, and adds what is new.
    fn settle(&mut self, left: Vec<OffboardingItem>) {
        self.is_complete = left.is_empty();
        let mut new: BTreeSet<String> = left.iter().map(|item| item.holding.id()).collect();
        for item in &mut self.items {
            let id = item.holding.id();
            item.is_done = !new.remove(&id);
            if item.is_done
                && let Some(failure) = item.obstacle.take()
                && item.is_kept
            {
                self.warnings
                    .push(format!("{id} is no longer the user's, but you may have to rotate it: {failure}"));
            }
        }
        self.items.extend(left.into_iter().filter(|item| new.contains(&item.holding.id())));
    }
}

/// Whether the other steps can still succeed. In an outage, each of them would wait for its own timeout.
fn concerns_one_item(error: &Error) -> bool {
    matches!(
        error,
        Error::Rejected(_)
            | Error::Forbidden(_)
            | Error::NotFound { .. }
            | Error::BeyondOwnRights
            | Error::Secret(_)
    )
}
