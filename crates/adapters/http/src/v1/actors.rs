//! Adds the email addresses and names of actors to a response, if the caller may see them.

use super::optional::optional;
use crate::convert::actor::NamesActor;
use crate::convert::change_request::review_body;
use crate::state::Api;
use application::RequestContext;
use application::ports::{Consistency, Freshness};
use domain::ProjectName;
use guardian_api::Authored;

/// Adds the email addresses of the actors that the caller may see. `project` is the project of the response;
/// `None` for the platform.
///
/// Stale responses get no addresses: the caller's permissions are unconfirmed, and a stale read must not wait.
pub(super) async fn add_emails(
    api: &Api,
    ctx: &RequestContext,
    project: Option<&ProjectName>,
    freshness: Freshness,
    items: &mut [impl NamesActor],
) {
    let Some(identity) = &api.app.identity else { return };
    if freshness.consistency != Consistency::Linearizable {
        return;
    }
    let users = items.iter().filter_map(NamesActor::user).collect();
    let emails = identity.emails.of_users(ctx, project, users);
    let Some(emails) = optional(api, emails).await else { return };
    for item in items {
        if let Some(email) = item.user().and_then(|user| emails.get(&user)) {
            item.set_email(email.to_string());
        }
    }
}

/// The changes of a project with the addresses and the names of their authors, under the rules of [`add_emails`].
pub(super) async fn authored<T: NamesActor>(
    api: &Api,
    ctx: &RequestContext,
    project: &ProjectName,
    freshness: Freshness,
    mut items: Vec<T>,
) -> Vec<Authored<T>> {
    let authors = items.iter().filter_map(NamesActor::user).collect();
    let identity = api.app.identity.as_ref().filter(|_| freshness.consistency == Consistency::Linearizable);
    let names = async { optional(api, identity?.emails.names_of_authors(ctx, authors)).await };
    let (names, ()) = tokio::join!(names, add_emails(api, ctx, Some(project), freshness, &mut items));
    let actors = items.iter().map(NamesActor::actor).collect();
    let keys = api.app.overview.key_names(ctx, Some(project), freshness, actors).await;
    let name = |item: &T| keys.get(item.actor()).or_else(|| names.as_ref()?.get(&item.user()?)).cloned();
    items.into_iter().map(|item| Authored { created_by_name: name(&item), review: None, item }).collect()
}

/// Adds to each item how its version passed the policies. `versions` has one entry for each item.
pub(super) fn reviewed<'a, T>(
    mut items: Vec<Authored<T>>,
    versions: impl Iterator<Item = Option<&'a domain::ConfigRevision>>,
) -> Vec<Authored<T>> {
    for (item, version) in items.iter_mut().zip(versions) {
        item.review = version.and_then(|version| version.review_outcome.as_deref()).map(review_body);
    }
    items
}
