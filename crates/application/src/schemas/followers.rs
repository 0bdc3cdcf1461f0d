//! Checks the followers of a schema against one version of that schema. A follower is a document that is bound to the
//! schema without a pinned version.
//!
//! In environments with a base, the effective documents are checked, including those that inherit their binding.

use crate::checks::EffectiveArchive;
use crate::documents::stored_numbers::survey;
use crate::error::{BrokenDocuments, DocumentFailure, Error, FAILURES_LISTED_MAX};
use crate::layer_ref::LayerRef;
use crate::ports::{Archive, Validator, View};
use crate::replica::LocalReplica;
use crate::request::yield_now;
use crate::secrets::SecretValues;
use domain::{Config, ConfigId, ConfigKey, Revision, SchemaId, State, Version};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Maximum number of failing documents that a dry run lists. The total counts all failures.
pub const PLAN_FAILURES_LISTED_MAX: usize = 10_000;
/// Maximum number of violations reported per document, in a dry run and in the list of failing documents.
pub const PLAN_VIOLATIONS_MAX: usize = 3;
/// Number of documents that are checked in one batch.
const BATCH_DOCUMENTS: usize = 512;

/// Limits on the listed failures.
#[derive(Clone, Copy)]
pub(crate) struct PlanBounds {
    /// Maximum number of documents.
    pub(crate) documents: usize,
    /// Maximum number of violations of each document.
    pub(crate) violations: usize,
}

impl PlanBounds {
    /// The limits of a refusal.
    pub(crate) const REFUSAL: Self = Self { documents: FAILURES_LISTED_MAX, violations: usize::MAX };
    /// The limits of a dry run.
    pub(crate) const PLAN: Self =
        Self { documents: PLAN_FAILURES_LISTED_MAX, violations: PLAN_VIOLATIONS_MAX };
}

/// Checks the followers of one schema.
pub(crate) struct FollowerCheck<'a> {
    pub(crate) view: &'a View,
    pub(crate) schema: &'a SchemaId,
    pub(crate) validator: &'a dyn Validator,
    /// Whether the caller may read a document. Failures of unreadable documents are counted but not listed, because
    /// violations quote the document.
    pub(crate) may_read: &'a (dyn Fn(&ConfigId) -> bool + Sync),
    pub(crate) replica: &'a LocalReplica,
    pub(crate) secrets: &'a SecretValues,
}

/// A document that follows the schema, and the version of its environment's own layer (0 if there is none).
type FollowingDocument = (ConfigId, Version);

/// The result of checking some of the followers.
pub(crate) struct Stretch {
    /// The failures that the caller may read.
    pub(crate) failures: Vec<DocumentFailure>,
    /// The number of failing documents that the caller may not read.
    pub(crate) hidden: u64,
    /// The last checked document; `None` if no followers are left to check.
    pub(crate) more_after: Option<ConfigId>,
}

impl FollowerCheck<'_> {
    /// Checks the documents that changed after `since`, counts the failing ones, and lists the first few. If `since` is
    /// `None`, checks all documents that follow the schema, sorted by id.
    pub(crate) async fn failing(
        &self,
        since: Option<Revision>,
        bounds: PlanBounds,
    ) -> Result<BrokenDocuments, Error> {
        self.count(self.followers(None, since).await, bounds).await
    }

    /// The followers whose id is greater than `after` and that changed after the revision `since`, sorted by id. If
    /// `since` is given and no environment has a base, the followers are in the order of their changes instead.
    async fn followers<'a>(
        &'a self,
        after: Option<&'a ConfigId>,
        since: Option<Revision>,
    ) -> Box<dyn Iterator<Item = FollowingDocument> + Send + 'a> {
        let state = &*self.view.state;
        let follower = |config: &Config| (config.id.clone(), config.version);

        // Checking only the changed keys is not enough if a base was set or removed after `since`, or if an environment
        // stopped being abstract. This also applies if the project has no bases now.
        let keys_since = since.filter(|since| !state.is_relinked(&self.schema.project, *since));
        if !self.is_layered() {
            return match keys_since {
                None => Box::new(state.followers_after(self.schema, after).map(follower)),
                Some(since) => Box::new(state.followers_since(self.schema, since).map(follower)),
            };
        }

        let changed = match keys_since {
            Some(since) => Some(self.keys_changed_after(since).await),
            None => None,
        };
        let mut ids = BTreeSet::new();
        for layer in state.followers_after(self.schema, None) {
            if changed.as_ref().is_some_and(|changed| !changed.contains(&layer.id.key)) {
                continue;
            }
            let bound = state.bound_by(layer).into_iter().filter(|id| after.is_none_or(|after| id > after));
            ids.extend(bound.filter(|id| since.is_none_or(|since| changed_after(state, id, since))));
            yield_now().await;
        }

        let version = |id: &ConfigId| state.config(id).map_or_default(|layer| layer.version);
        Box::new(ids.into_iter().map(move |id| (id.clone(), version(&id))))
    }

    /// The keys whose layers changed after the revision. A repeated check visits only these keys. It must be fast,
    /// because writes may be blocked while it runs.
    async fn keys_changed_after(&self, since: Revision) -> BTreeSet<ConfigKey> {
        let state = &*self.view.state;
        let project = &self.schema.project;
        let mut keys = BTreeSet::new();
        for environment in state.environments(project) {
            keys.extend(state.keys_changed_after(&environment.id, since).cloned());
            yield_now().await;
        }
        keys
    }

    fn is_layered(&self) -> bool {
        self.view.state.has_layers(&self.schema.project)
    }

    async fn count(
        &self,
        mut followers: impl Iterator<Item = FollowingDocument> + Send,
        bounds: PlanBounds,
    ) -> Result<BrokenDocuments, Error> {
        let mut breaks = BrokenDocuments { total: 0, failures: Vec::new() };
        loop {
            let batch: Vec<FollowingDocument> = followers.by_ref().take(BATCH_DOCUMENTS).collect();
            if batch.is_empty() {
                return Ok(breaks);
            }
            for mut failure in self.check(&batch).await? {
                breaks.total += 1;
                if breaks.failures.len() < bounds.documents && (self.may_read)(&failure.id) {
                    failure.violations.truncate(bounds.violations);
                    breaks.failures.push(failure);
                }
            }
        }
    }

    /// Checks the followers whose id is greater than `after`, in batches. Stops when `size` failures are listed, or
    /// when at least `most` followers are checked.
    pub(crate) async fn stretch(
        &self,
        after: Option<&ConfigId>,
        size: usize,
        most: usize,
    ) -> Result<Stretch, Error> {
        let mut stretch = Stretch { failures: Vec::new(), hidden: 0, more_after: None };
        let mut followers = self.followers(after, None).await.peekable();
        let mut seen = 0;
        loop {
            let batch: Vec<FollowingDocument> = followers.by_ref().take(BATCH_DOCUMENTS).collect();
            let Some(last) = batch.last().map(|(id, _)| id) else { return Ok(stretch) };
            seen += batch.len();

            let failing = self.check(&batch).await?;
            for mut failure in failing {
                if !(self.may_read)(&failure.id) {
                    stretch.hidden += 1;
                    continue;
                }
                failure.violations.truncate(PLAN_VIOLATIONS_MAX);
                stretch.failures.push(failure);
                if stretch.failures.len() == size {
                    break;
                }
            }

            if stretch.failures.len() == size || seen >= most {
                // A full page ends at its last failure, because the rest of the batch may have more of them.
                let listed = stretch.failures.last().filter(|_| stretch.failures.len() == size);
                let at = listed.map_or(last, |failure| &failure.id).clone();
                let has_more = at != *last || followers.peek().is_some();
                stretch.more_after = has_more.then_some(at);
                return Ok(stretch);
            }
        }
    }

    /// The failing documents of the batch, in batch order.
    async fn check(&self, batch: &[FollowingDocument]) -> Result<Vec<DocumentFailure>, Error> {
        let view = self.view;
        let state = &self.view.state;
        let opener = self.secrets.opener(state, &self.schema.project).await;
        let effective = EffectiveArchive::new(view.clone(), self.replica.merged.clone(), opener);
        let is_as_stored = !self.is_layered() && state.seed(&self.schema.project).is_none();
        let archive: Arc<dyn Archive> = if is_as_stored { view.archive.clone() } else { effective.clone() };
        let results = survey(self.validator, &archive, batch).await?;

        let mut failures = Vec::new();
        for ((id, version), violations) in batch.iter().zip(results) {
            let violations = effective.redacted(id, violations.ok_or(Error::Contended)?);
            if !violations.is_empty() {
                let layers = if state.is_layered(&id.environment_id()) {
                    state.stack(id).layers.into_iter().map(LayerRef::from).collect()
                } else {
                    Vec::new()
                };
                failures.push(DocumentFailure { id: id.clone(), version: *version, layers, violations });
            }
        }
        Ok(failures)
    }
}

/// Whether a layer or a base that can affect the document changed after the revision.
fn changed_after(state: &State, id: &ConfigId, since: Revision) -> bool {
    state.chain(&id.environment_id()).into_iter().any(|below| {
        let linked = state.environment(&below).map(domain::Environment::linked);
        let layer = ConfigId { environment: below.name, ..id.clone() };
        linked.max(state.layer_changed(&layer)) > Some(since)
    })
}
