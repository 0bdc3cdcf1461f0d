//! Adds the email addresses and names of actors to a response, if the caller may see them.

use super::optional::optional;
use crate::convert::actor::NamesActor;
use crate::convert::change_request::review_body;
use crate::state::Api;
use application::RequestContext;
use application::ports::{Consistency, Freshness};
use domain::ProjectName;
use guardian_api::Authored;
use std::collections::BTreeMap;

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

/// As [`authored`], for changes of several projects. `projects` has one entry for each item.
pub(super) async fn authored_in_projects<T: NamesActor>(
    api: &Api,
    ctx: &RequestContext,
    projects: &[&ProjectName],
    freshness: Freshness,
    items: Vec<T>,
) -> Vec<Authored<T>> {
    let mut items: Vec<_> =
        items.into_iter().map(|item| Authored { created_by_name: None, review: None, item }).collect();
    let mut by_project: BTreeMap<&ProjectName, Vec<&mut Authored<T>>> = BTreeMap::new();
    for (project, item) in projects.iter().zip(&mut items) {
        by_project.entry(project).or_default().push(item);
    }

    for (project, items) in &mut by_project {
        let actors = items.iter().map(|change| change.item.actor()).collect();
        let keys = api.app.overview.key_names(ctx, Some(project), freshness, actors).await;
        for change in items {
            change.created_by_name = keys.get(change.item.actor()).cloned();
        }
    }

    // The queries follow each other under one deadline, so that a page takes one connection however many projects it has.
    if let Some(identity) =
        api.app.identity.as_ref().filter(|_| freshness.consistency == Consistency::Linearizable)
    {
        let name_users = async {
            let authors = by_project.values().flatten().filter_map(|change| change.item.user()).collect();
            let names = identity.emails.names_of_authors(ctx, authors).await;
            for (project, items) in by_project {
                let users = items.iter().filter_map(|change| change.item.user()).collect();
                let emails = identity.emails.of_users(ctx, Some(project), users).await;
                for change in items {
                    let Some(user) = change.item.user() else { continue };
                    change.created_by_name = names.get(&user).cloned();
                    if let Some(email) = emails.get(&user) {
                        change.item.set_email(email.to_string());
                    }
                }
            }
        };
        optional(api, name_users).await;
    }
    items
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
