//! Compares effective documents before and after a change.
//!
//! The layers of every changed document must still merge, and no valid document may become invalid. A document that is
//! the same in several environments is checked once. The chain of an environment is the environment and all bases below
//! it.

mod listed;
mod plaintext;
mod tolerated;

use super::effective_archive::EffectiveArchive;
use super::schema::DocumentChecks;
use crate::error::{BrokenDocuments, DocumentFailure, Error, FAILURES_LISTED_MAX};
use crate::layer_ref::LayerRef;
use crate::layers::{EffectiveFault, MergeCache, MergeFault, Merger, present};
use crate::ports::{
    Archive as _, ArchiveError, CheckFault, SHORT_CHECK_BYTES_MAX, Validator, View, Violation,
};
use crate::request::{RequestContext, yield_now};
use domain::{
    Commit, ConfigId, ConfigKey, ConfigTombstone, Content, EnvironmentId, EnvironmentName, Event,
    NewConfigVersion, NewEnvironmentVersion, Permission, ProjectName, Resource, Revision, SchemaName,
    SchemaRef, SchemaVersion, State, Version,
};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;

/// Number of documents that are checked in one batch.
const BATCH_DOCUMENTS: usize = 512;
/// Up to this many documents of one schema are first tried on the thread of the request.
const SHORT_CHECKS_MAX: usize = 4;

/// A schema version by name and number.
type SchemaKey = (SchemaName, SchemaVersion);

/// The sources of an effective document. Documents with equal sources have the same content and the same violations.
#[derive(Eq, Ord, PartialEq, PartialOrd)]
struct DocumentSource {
    layers: Vec<(EnvironmentName, Version)>,
    is_merged: bool,
    /// The number of marked layers whose secrets are withheld from the environment.
    withheld: usize,
    /// The schema version that the document must satisfy; `None` in an abstract environment.
    schema: Option<SchemaKey>,
}

/// The views before and after a change.
pub(super) struct ChangeViews<'a> {
    pub(super) before: &'a View,
    pub(super) after: View,
    /// The revision of an earlier check of the same change, if any.
    pub(super) since: Option<Revision>,
}

/// The comparison of all effective documents before and after a change.
pub(super) struct Comparison<'a> {
    checks: &'a DocumentChecks,
    ctx: &'a RequestContext,
    before: &'a View,
    after: View,
    since: Option<Revision>,
    /// The configs that the command writes; they must satisfy their schemas.
    written: BTreeSet<ConfigId>,
    /// The keys under which the command writes a new document, rather than a copy of a stored one.
    authored: BTreeSet<ConfigKey>,
    /// The pointers that the command unseals, by key.
    unsealed: BTreeMap<ConfigKey, Vec<String>>,
    /// The merged documents of `after`. The node's shared cache cannot be used, because it is keyed by version numbers.
    /// The new versions in `after` are not committed, so a concurrent change may commit other documents under the same
    /// numbers.
    cache: Arc<MergeCache>,
    /// The configs to check against each schema version. The configs in one inner list have equal documents.
    pending: BTreeMap<SchemaKey, Vec<Vec<ConfigId>>>,
    count: usize,
    /// The configs whose documents change, for the effects of a dry run.
    changed: Vec<ConfigId>,
    unbound: Vec<ConfigId>,
    /// The configs that the command writes or deletes. A dry run lists them even if the caller may not read them.
    named: BTreeSet<ConfigId>,
    /// In a dry run: the project, and the number of other changed documents that the caller may not read.
    unreadable: Option<(ProjectName, u64)>,
    /// The documents that were valid before the change and break their schemas after it.
    pub(super) breaks: BrokenDocuments,
    /// Whether any document has violations. Whether they are tolerated depends on the documents before the change.
    pub(super) has_violations: bool,
}

impl<'a> Comparison<'a> {
    pub(super) fn new(checks: &'a DocumentChecks, ctx: &'a RequestContext, change: ChangeViews<'a>) -> Self {
        let ChangeViews { before, after, since } = change;
        let cache = Arc::new(MergeCache::default());
        Self {
            checks,
            ctx,
            before,
            since,
            written: BTreeSet::new(),
            authored: BTreeSet::new(),
            unsealed: BTreeMap::new(),
            after,
            cache,
            pending: BTreeMap::new(),
            count: 0,
            changed: Vec::new(),
            unbound: Vec::new(),
            named: BTreeSet::new(),
            unreadable: None,
            breaks: BrokenDocuments { total: 0, failures: Vec::new() },
            has_violations: false,
        }
    }

    /// Compares all documents that the events may change.
    pub(super) async fn run(&mut self, committed: &Commit) -> Result<(), Error> {
        let state = self.after.state.clone();
        let mut keys: BTreeMap<&ConfigKey, BTreeSet<EnvironmentId>> = BTreeMap::new();
        for event in &committed.events {
            match event {
                Event::ConfigPut(NewConfigVersion { id, .. })
                | Event::ConfigDeleted(ConfigTombstone { id, .. }) => {
                    self.named.insert(id.clone());
                    keys.entry(&id.key).or_default().extend(state.subtree(&id.environment_id()));
                    if let Event::ConfigPut(NewConfigVersion { kind, unsealed, .. }) = event {
                        if !unsealed.is_empty() {
                            self.unsealed.entry(id.key.clone()).or_default().extend_from_slice(unsealed);
                        }
                        self.written.insert(id.clone());
                        self.authored.extend((!kind.copies()).then(|| id.key.clone()));
                    }
                }
                Event::EnvironmentDefined(NewEnvironmentVersion { id, .. }) if self.is_relinked(id) => {
                    let viewers = state.subtree(id).into_iter().collect();
                    let mut near = state.near(id);
                    if self.ctx.dry_run || self.since.is_some() {
                        // Include the previous chain: its configs may disappear, or may have changed since the earlier
                        // check.
                        near.extend(self.before.state.chain(id));
                    }

                    if let Some(since) = self.since {
                        for key in self.keys_changed_after(&near, since).await {
                            self.compare(&key, &viewers).await?;
                        }
                        continue;
                    }
                    for key in state.layer_keys(&near, Bound::Unbounded) {
                        self.compare(key, &viewers).await?;
                    }
                }
                _ => {}
            }
        }

        // Each key is compared once, even if the command writes several of its layers.
        for (key, viewers) in keys {
            self.compare(key, &viewers).await?;
        }
        self.check_pending().await
    }

    /// The keys whose layers in these environments changed after the revision. A repeated check compares only these
    /// keys. It must be fast, because other writes may be blocked until it ends.
    async fn keys_changed_after(
        &self,
        environments: &[EnvironmentId],
        since: Revision,
    ) -> BTreeSet<ConfigKey> {
        let mut keys = BTreeSet::new();
        for environment in environments {
            keys.extend(self.before.state.keys_changed_after(environment, since).cloned());
            yield_now().await;
        }
        keys
    }

    /// Whether the environment is new, gets another base, or becomes or stops being abstract. A new description does
    /// not count, because it changes no document.
    fn is_relinked(&self, id: &EnvironmentId) -> bool {
        let link = |view: &View| {
            view.state.environment(id).map(|environment| {
                (environment.base().cloned(), environment.is_abstract(), environment.inherits_secrets())
            })
        };
        link(self.before) != link(&self.after)
    }

    async fn compare(&mut self, key: &ConfigKey, viewers: &BTreeSet<EnvironmentId>) -> Result<(), Error> {
        self.add(key, viewers).await?;
        yield_now().await;
        if self.count >= BATCH_DOCUMENTS { self.check_pending().await } else { Ok(()) }
    }

    /// Finds the effective documents of this key that the change affects, and groups equal ones.
    async fn add(&mut self, key: &ConfigKey, viewers: &BTreeSet<EnvironmentId>) -> Result<(), Error> {
        let mut distinct: BTreeMap<DocumentSource, Vec<ConfigId>> = BTreeMap::new();
        for viewer in viewers {
            let project = viewer.project.clone();
            let environment = viewer.name.clone();
            let id = ConfigId { project, environment, key: key.clone() };
            let Some(source) = self.changed(&id)? else { continue };
            distinct.entry(source).or_default().push(id);
        }

        for (source, ids) in distinct {
            self.refuse_plaintext(&ids).await?;
            match source.schema {
                Some(schema) => {
                    self.pending.entry(schema).or_default().push(ids);
                    self.count += 1;
                }
                // The layers must merge even without a schema.
                None if source.is_merged => {
                    self.merge(&ids).await?;
                    // Small merges stay on this thread, and each environment may have a different document.
                    yield_now().await;
                }
                None => {}
            }
        }
        Ok(())
    }

    /// The source of the config's document after the change; `None` if the document is unchanged or no longer exists.
    fn changed(&mut self, id: &ConfigId) -> Result<Option<DocumentSource>, Error> {
        if self.since.is_some_and(|since| !self.changed_after(id, since)) {
            return Ok(None);
        }

        let source = |state: &State| {
            let stack = state.stack(id);
            let schema = state.effective_schema(id, stack.binding()).map_err(Error::Rejected)?;
            let is_checked = !state.is_abstract(&id.environment_id());
            let schema = schema.filter(|_| is_checked).map(|schema| (schema.name, schema.version));
            let layers = stack.layers.iter().map(|layer| (layer.id.environment.clone(), layer.version));
            let is_merged = stack.layers.iter().any(|layer| !layer.mode.is_replace());
            let marked = stack.layers.iter().filter(|layer| state.marks(&layer.id).is_some());
            let withheld = marked
                .filter_map(|layer| {
                    state.withholding_environment(&id.environment_id(), &layer.id.environment)
                })
                .count();
            Ok::<_, Error>(DocumentSource { layers: layers.collect(), is_merged, withheld, schema })
        };

        let now = source(&self.after.state)?;
        let earlier = source(&self.before.state)?;
        if now == earlier {
            return Ok(None);
        }
        self.note(id, &now, &earlier);
        Ok((!now.layers.is_empty()).then_some(now))
    }

    /// Whether a layer of the document was modified after `since`. Looks at the chain after the change, and also at the
    /// chain before it. The old chain matters because a change may leave a document invalid if it was invalid before.
    /// If a write to the old chain has fixed the document since the earlier check, the change would now break it.
    fn changed_after(&self, id: &ConfigId, since: Revision) -> bool {
        let states = [&self.before.state, &self.after.state];
        let chains = states.into_iter().flat_map(|state| state.chain(&id.environment_id()));
        let layer = |below: EnvironmentId| ConfigId { environment: below.name, ..id.clone() };
        chains.map(layer).any(|layer| self.before.state.layer_changed(&layer) > Some(since))
    }

    /// Checks that the layers can be merged. All configs in `ids` have the same document. The error names a config that
    /// the caller may read.
    async fn merge(&self, ids: &[ConfigId]) -> Result<(), Error> {
        let Some(first) = ids.first() else { return Ok(()) };
        let error = match self.document_after(first).await {
            Ok(_) => return Ok(()),
            Err(EffectiveFault::Threads(error)) => return Err(error),
            Err(EffectiveFault::Layers(error)) => error,
        };

        let named = ids.iter().find(|id| self.written.contains(*id) || self.may_read(id));
        if named.is_none() && error.0.is::<MergeFault>() {
            let total = ids.len() as u64;
            let failures = Vec::new();
            return Err(Error::ChangeBreaksDocuments(BrokenDocuments { total, failures }));
        }
        Err(merge_error(named.unwrap_or(first), error))
    }

    async fn check_pending(&mut self) -> Result<(), Error> {
        self.count = 0;
        for (turn, ((name, version), mut documents)) in
            std::mem::take(&mut self.pending).into_iter().enumerate()
        {
            // The short checks below do not yield, and each document may have a schema of its own.
            if turn > 0 {
                yield_now().await;
            }
            let Some(first) = documents.first().and_then(|ids| ids.first()) else { continue };
            let schema = SchemaRef { name, version };
            let id = first.schema_id(&schema.name);
            let validator = self.checks.engine.committed(&id, schema.version, &*self.after.archive).await?;
            let opener = self.checks.secrets.opener(&self.after.state, &id.project).await;
            let effective = EffectiveArchive::new(self.after.clone(), self.cache.clone(), opener);

            // A survey switches threads twice, which costs more than the checks of a few small documents.
            if documents.len() <= SHORT_CHECKS_MAX {
                documents.retain(|ids| !self.passes_short_check(&*validator, &effective, &ids[0]));
            }

            let firsts = documents.iter().filter_map(|ids| ids.first());
            let firsts: Vec<_> = firsts.map(|id| (id.clone(), Version::default())).collect();
            let surveyed = match validator.survey(&(effective.clone() as _), firsts).await {
                Err(CheckFault::Archive(error)) => {
                    // One of the documents cannot be merged. Find that document, so that the error can name it.
                    for ids in &documents {
                        self.merge(ids).await?;
                    }
                    return Err(error.into());
                }
                surveyed => surveyed?,
            };

            for (ids, violations) in documents.into_iter().zip(surveyed) {
                let violations = effective.redacted(&ids[0], violations.ok_or(Error::Contended)?);
                self.has_violations |= !violations.is_empty();
                for id in ids.into_iter().filter(|_| !violations.is_empty()) {
                    let violations = self.allowing_stored_numbers(&*validator, &id, &violations).await?;
                    if violations.is_empty() {
                        continue;
                    }
                    // A document that only inherits the change may stay invalid. A written one must be valid.
                    if self.written.contains(&id) || !self.failed_before(&id, &schema).await? {
                        self.report(id, &violations);
                    }
                }
            }
        }
        Ok(())
    }

    /// `false` leaves the document to the survey, which also reports why it cannot be merged.
    fn passes_short_check(
        &self,
        validator: &dyn Validator,
        effective: &EffectiveArchive,
        id: &ConfigId,
    ) -> bool {
        let stack = self.after.state.stack(id);
        // The layer of the binding is read too, even if another one replaces its document.
        let bound = stack.bound.filter(|bound| stack.layers.iter().all(|layer| layer.id != bound.id));
        let bytes: usize = stack.layers.iter().copied().chain(bound).map(|layer| layer.bytes as usize).sum();
        let document = || effective.config_revision(id, Version::default()).ok()??.content;
        bytes <= SHORT_CHECK_BYTES_MAX
            && document().is_some_and(|document| validator.passes_short_check(&document))
    }

    /// Counts a broken document, and lists it if the caller may read it. The permission is needed because violations
    /// quote the document.
    fn report(&mut self, id: ConfigId, violations: &[Violation]) {
        self.breaks.total += 1;
        let stack = self.after.state.stack(&id);
        let is_own = self.written.contains(&id) && stack.layers.iter().all(|layer| layer.id == id);
        if self.breaks.failures.len() == FAILURES_LISTED_MAX || !(is_own || self.may_read(&id)) {
            return;
        }

        let mut violations = violations.to_vec();
        self.checks.replica.withhold_rules(self.ctx, self.before, &id.project, &mut violations);
        let version = self.before.state.config(&id).map_or_default(|config| config.version);
        let layers = stack.layers.iter().map(|layer| LayerRef::from(*layer)).collect();
        self.breaks.failures.push(DocumentFailure { id, version, layers, violations });
    }

    async fn document_before(&self, id: &ConfigId) -> Result<Option<Content>, EffectiveFault> {
        Ok(present(self.before, id, self.checks.replica.merger(self.ctx))
            .await?
            .and_then(|resolved| resolved.config.content))
    }

    async fn document_after(&self, id: &ConfigId) -> Result<Option<Content>, EffectiveFault> {
        let merger = Merger { cache: &self.cache, ctx: self.ctx };
        Ok(present(&self.after, id, merger).await?.and_then(|resolved| resolved.config.content))
    }

    fn may_read(&self, id: &ConfigId) -> bool {
        let now = self.checks.replica.now();
        self.ctx.require(self.before, Permission::DocumentRead, Resource::Config(id), now).is_ok()
    }
}

/// The error for layers that cannot be merged.
fn merge_error(id: &ConfigId, error: ArchiveError) -> Error {
    match error.0.downcast_ref::<MergeFault>() {
        Some(MergeFault::NotAnObject) => Error::MergeNeedsObject(id.clone()),
        Some(MergeFault::TooLarge { bytes }) => Error::MergeTooLarge { config: id.clone(), bytes: *bytes },
        Some(MergeFault::Unreadable) | None => error.into(),
    }
}
