//! Fills the member `names` of a response with the names of its users and API keys, if the caller may see them.

use super::optional::optional;
use crate::state::Api;
use application::RequestContext;
use application::ports::identity::ActorName;
use application::ports::{Consistency, Freshness};
use domain::{ProjectName, UserId};
use guardian_api::{AlertBody, ChangeRequestBody, PolicyBody};
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of users that one response looks up.
const USERS_MAX: usize = 1000;

/// A body with the member `names`.
pub(super) trait HasNames {
    /// Its actors, and the ids of its approvers.
    fn mentions(&self) -> (Vec<&String>, Vec<&String>);
    fn names(&mut self) -> &mut BTreeMap<String, String>;

    fn users(&self) -> BTreeSet<UserId> {
        let (actors, ids) = self.mentions();
        let actors = actors.into_iter().filter_map(|actor| ActorName::stored(actor.as_str()).user());
        actors.chain(ids.into_iter().filter_map(|id| UserId::parse(id).ok())).collect()
    }
}

impl HasNames for ChangeRequestBody {
    fn mentions(&self) -> (Vec<&String>, Vec<&String>) {
        let approvers = self.approvals.iter().map(|approval| &approval.created_by);
        let commenters = self.comments.iter().flatten().map(|comment| &comment.created_by);
        let actors = [&self.created_by]
            .into_iter()
            .chain(&self.closed_by)
            .chain(self.rollout.iter().map(|rollout| &rollout.started_by))
            .chain(self.overtaken_by.iter().flat_map(|by| &by.created_by))
            .chain(self.ends.iter().map(|ends| &ends.created_by))
            .chain(approvers)
            .chain(commenters);
        (
            actors.collect(),
            self.impact.policies.iter().flat_map(|policy| policy.approvers.iter().flatten()).collect(),
        )
    }

    fn names(&mut self) -> &mut BTreeMap<String, String> {
        &mut self.names
    }
}

impl HasNames for PolicyBody {
    fn mentions(&self) -> (Vec<&String>, Vec<&String>) {
        (vec![&self.updated_by], self.approvers.iter().flatten().collect())
    }

    fn names(&mut self) -> &mut BTreeMap<String, String> {
        &mut self.names
    }
}

impl HasNames for AlertBody {
    fn mentions(&self) -> (Vec<&String>, Vec<&String>) {
        ([&self.actor].into_iter().chain(&self.acknowledged_by).collect(), Vec::new())
    }

    fn names(&mut self) -> &mut BTreeMap<String, String> {
        &mut self.names
    }
}

/// A user gets the name, or else the e-mail address, under the rules of the history. `project` is `None` for a response
/// about several projects.
pub(super) async fn add_names(
    api: &Api,
    ctx: &RequestContext,
    project: Option<&ProjectName>,
    freshness: Freshness,
    items: &mut [impl HasNames],
) {
    for item in &mut *items {
        let actors = item.mentions().0.into_iter().map(String::as_str).collect();
        let keys = api.app.overview.key_names(ctx, project, freshness, actors).await;
        item.names().extend(keys);
    }
    let identity = api.app.identity.as_ref().filter(|_| freshness.consistency == Consistency::Linearizable);
    let users: BTreeSet<UserId> = items.iter().flat_map(HasNames::users).collect();
    let users: BTreeSet<UserId> = users.into_iter().take(USERS_MAX).collect();
    let Some(identity) = identity.filter(|_| !users.is_empty()) else { return };
    let (names, emails) = tokio::join!(
        optional(api, identity.emails.names_of_authors(ctx, users.clone())),
        optional(api, identity.emails.of_users(ctx, project, users))
    );
    let names = names.unwrap_or_default();
    let emails = emails.unwrap_or_default();
    for item in items {
        for user in item.users() {
            let name = names.get(&user).cloned().or_else(|| emails.get(&user).map(ToString::to_string));
            item.names().extend(name.map(|name| (format!("user:{user}"), name)));
        }
    }
}
