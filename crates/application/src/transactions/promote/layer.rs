//! The promotion of one config: finds the changes to the layer of the source, and applies them to the layer of the
//! target.

use super::conflicts::{ConflictList, TARGETING};
use super::{Promote, PromotionStrategy, secrets};
use crate::documents::history::{self, Instant};
use crate::error::{Error, Hazard};
use crate::layers::is_flag_layer;
use crate::layers::{content_bytes, is_based};
use crate::ports::View;
use crate::request::{RequestContext, yield_now};
use crate::secrets::{listed, place_text, with_seals};
use crate::transactions::Step;
use domain::{
    BindingChange, ChangeKind, Config, ConfigId, ConfigRevision, Content, LayerMode, Precondition, Version,
    is_within,
};
use exact_json::{JsonNode, MergeSide, ThreeVersions, ThreeWayMerge, parse};
use std::collections::BTreeSet;

/// Number of versions that are read at a time to find the last promotion.
const VERSIONS_BATCH: usize = 32;

/// One config of a promotion, with its ids in the source and in the target environment.
pub(super) struct PromotedLayer<'a> {
    pub(super) ctx: &'a RequestContext,
    pub(super) view: &'a View,
    pub(super) request: &'a Promote,
    pub(super) from: ConfigId,
    pub(super) to: ConfigId,
}

impl PromotedLayer<'_> {
    /// The operation that applies the changes; `None` if there are none. Adds conflicts to the list. After a conflict,
    /// the returned operation must not be used.
    pub(super) async fn step(
        &self,
        prefer: Option<MergeSide>,
        conflicts: &mut ConflictList,
        left_out: &mut Vec<(domain::ConfigKey, String)>,
    ) -> Result<Option<Step>, Error> {
        let state = &self.view.state;
        let kept = self.request.keep.get(&self.to.key).cloned().unwrap_or_default();
        if kept.contains("") {
            return Ok(None);
        }

        // The three sides of the merge: `base` is the common ancestor, `theirs` the source, and `ours` the target.
        let base = self.base().await?.map(|base| self.without_copies(base));
        let Some(source) = state.config(&self.from) else {
            return self.deletion(base.as_ref(), prefer, conflicts);
        };
        let theirs = self.read(source)?;
        if base.as_ref().is_some_and(|base| is_same(base, &theirs)) && !self.copies() {
            return Ok(None);
        }

        let secrets = self.secrets(&theirs, left_out).await?;
        if secrets.contains("") {
            return Ok(None);
        }

        let target = state.config(&self.to);
        let ours = target.map(|target| self.read(target)).transpose()?;
        // If the target itself deleted the config, the changes of the source conflict with the deletion.
        let is_deleted = ours.is_none() && state.retired_config(&self.to).is_some() && base.is_some();
        if is_deleted && prefer.is_none() && !self.was_recreated(base.as_ref()).await? {
            conflicts.add_layer(&self.to);
            return Ok(None);
        }
        if is_deleted && prefer == Some(MergeSide::Ours) {
            return Ok(None);
        }

        // If the target has no layer, merge without a common ancestor, so that the target gets the source's whole
        // layer.
        let base = base.filter(|_| ours.is_some());
        let exclude = &self.request.exclude | &kept;
        let seals = self.seals(ours.as_ref(), &exclude).await?;
        if self.copies()
            && seals.is_empty()
            && self.request.exclude.is_empty()
            && ours.as_ref().is_some_and(|ours| is_same(ours, &theirs))
        {
            return Ok(None);
        }

        let bytes = content_bytes(base.iter().chain([&theirs]).chain(&ours));
        let to = self.to.clone();
        let copies = self.copies();
        let is_flag = is_flag_layer(state, &self.from) || is_flag_layer(state, &self.to);
        let merge =
            LayerMerge { to, exclude, copies, is_flag, secrets, prefer, base, theirs, ours: ours.clone() };
        // The merge may run on another thread, so it takes the list of conflicts and gives it back.
        let mut listed = std::mem::take(conflicts);
        let merged;
        (merged, *conflicts) =
            self.ctx.work(bytes, move || (merge.without_secrets(&mut listed), listed)).await?;
        let Some((mode, content)) = merged? else { return Ok(None) };

        let is_unchanged = |ours: &ConfigRevision| {
            ours.mode == mode && ours.content.as_ref().map(Content::as_str) == Some(content.as_str())
        };
        if self.copies() && seals.is_empty() && ours.as_ref().is_some_and(is_unchanged) {
            return Ok(None);
        }

        // The merge is only right for this version of the target. Version 0 requires that it still has no layer.
        let expected = target.map_or_default(|target| target.version);
        Ok(Some(Step::Put {
            id: self.to.clone(),
            content: with_seals(content, &seals),
            mode: Some(mode),
            // A layer that hides the config has no binding to keep.
            binding: match target.filter(|target| target.mode != LayerMode::Hide) {
                Some(_) => BindingChange::Keep,
                None if source.binding.is_none() && is_based(self.view, &self.to.environment_id()) => {
                    BindingChange::Inherit
                }
                // Copy the source's binding: either the source has its own, or the target has no base to inherit a
                // binding from.
                None => BindingChange::Set(state.stack(&self.from).binding().cloned()),
            },
            expected: Precondition::Version(expected),
            kind: ChangeKind::Promote { environment: self.from.environment.clone(), from: source.version },
        }))
    }

    /// The pointers that the promotion leaves alone. Notes those at which the source has a value.
    async fn secrets(
        &self,
        theirs: &ConfigRevision,
        left_out: &mut Vec<(domain::ConfigKey, String)>,
    ) -> Result<BTreeSet<String>, Error> {
        let pointers = secrets::secret_pointers(&self.view.state, &self.from, &self.to);
        if let Some(source) = theirs.content.clone().filter(|_| !pointers.is_empty()) {
            let all = pointers.clone();
            let with_value =
                self.ctx.work(source.as_str().len(), move || secrets::left_out(&source, all)).await?;
            left_out.extend(with_value.into_iter().map(|pointer| (self.from.key.clone(), pointer)));
        }
        Ok(pointers)
    }

    /// The seals that the target gets. Sealing its own plaintext would cut off readers, so the author must choose.
    async fn seals(
        &self,
        ours: Option<&ConfigRevision>,
        exclude: &BTreeSet<String>,
    ) -> Result<BTreeSet<String>, Error> {
        let mut seals = secrets::missing_seals(&self.view.state, &self.from, &self.to);
        seals.retain(|pointer| !exclude.iter().any(|outer| is_within(pointer, outer)));
        let is_decided = seals.is_empty() || self.ctx.write_options().seals_suspects;
        let Some(target) = ours.and_then(|ours| ours.content.clone()).filter(|_| !is_decided) else {
            return Ok(seals);
        };

        let all = seals.clone();
        let plain = self.ctx.work(target.as_str().len(), move || secrets::with_value(&target, all)).await?;
        match listed(plain.iter().map(|pointer| place_text(pointer).to_owned())) {
            Some(pointers) if self.ctx.refuses(Hazard::Plaintext) => {
                let cause = format!(
                    "{} has sealed {pointers} of {}, where {} has plaintext",
                    self.from.environment, self.to.key, self.to.environment
                );
                Err(Error::sealable_plaintext(&self.to, &cause))
            }
            _ => Ok(&seals - &plain),
        }
    }

    fn copies(&self) -> bool {
        self.request.strategy == Some(PromotionStrategy::Copy)
    }

    fn read(&self, layer: &Config) -> Result<ConfigRevision, Error> {
        let stored = self.view.archive.config_revision(&layer.id, layer.version)?.ok_or(Error::Contended)?;
        Ok(self.without_copies(stored))
    }

    /// A flag's copies of segments are no changes to promote: the write takes them from the target's segments.
    fn without_copies(&self, mut layer: ConfigRevision) -> ConfigRevision {
        let state = &self.view.state;
        let is_filled =
            state.has_built_in(&self.to, domain::FLAG_SCHEMA) && state.has_segments(&self.to.project);
        if let Some(content) = layer.content.as_mut().filter(|_| is_filled) {
            let names = flag_rules::segment_copies(content.as_str()).into_keys();
            let blanks = names.map(|name| (name, "false".to_owned())).collect();
            if let Ok(blank) =
                Content::from_compact(&flag_rules::with_segment_copies(content.as_str(), &blanks))
            {
                *content = blank.with_secrets(content.secrets().to_vec());
            }
        }
        layer
    }

    /// The common ancestor for the three-way merge: the source's layer at the revision `since`, or at the last
    /// promotion. `None` if the layer did not exist or was pruned. In that case the whole layer counts as a change.
    async fn base(&self) -> Result<Option<ConfigRevision>, Error> {
        if let Some(revision) = self.request.since {
            return match history::as_of(self.view, &self.from, Instant { revision, time: None }).await {
                Err(Error::HistoryPruned { .. } | Error::HistoryPurged { .. }) => Ok(None),
                stored => stored,
            };
        }
        let Some(last) = self.last_promoted().await? else { return Ok(None) };
        let stored = self.view.archive.config_revision(&self.from, last)?;
        Ok(stored.filter(|stored| history::visible(self.view, stored)))
    }

    /// The version of the source's layer at its last promotion to the target.
    async fn last_promoted(&self) -> Result<Option<Version>, Error> {
        let Ok(newest) = history::newest(self.view, &self.to) else { return Ok(None) };
        let mut before = newest.next();
        loop {
            let batch = self.view.archive.config_history(&self.to, Some(before), VERSIONS_BATCH)?;
            yield_now().await;
            let Some(oldest) = batch.last().map(|version| version.version) else { return Ok(None) };
            for stored in batch.into_iter().filter(|stored| history::visible(self.view, stored)) {
                if let ChangeKind::Promote { environment, from } = stored.kind
                    && environment == self.from.environment
                {
                    return Ok(Some(from));
                }
            }
            before = oldest;
        }
    }

    /// Whether the source deleted and recreated the config since `base`. If so, a deletion in the target is not a
    /// conflict: the target is assumed to have followed the source's deletion.
    async fn was_recreated(&self, base: Option<&ConfigRevision>) -> Result<bool, Error> {
        let (Some(base), Some(source)) = (base, self.view.state.config(&self.from)) else { return Ok(false) };
        let mut before = source.version;
        while before > base.version {
            let batch = self.view.archive.config_history(&self.from, Some(before), VERSIONS_BATCH)?;
            yield_now().await;
            let Some(oldest) = batch.last().map(|version| version.version) else { break };
            if batch.iter().any(|stored| stored.version > base.version && stored.kind == ChangeKind::Delete) {
                return Ok(true);
            }
            before = oldest;
        }
        Ok(false)
    }

    /// The operation that deletes the target's config because the source deleted the config after `base`. If the
    /// target's content differs from `base`, this is a conflict, because the deletion would remove the target's own
    /// values.
    fn deletion(
        &self,
        base: Option<&ConfigRevision>,
        prefer: Option<MergeSide>,
        conflicts: &mut ConflictList,
    ) -> Result<Option<Step>, Error> {
        let target = self.view.state.config(&self.to).filter(|_| self.request.deletes);
        let (Some(base), Some(target)) = (base, target) else { return Ok(None) };
        if prefer != Some(MergeSide::Theirs) && !is_equal(base, &self.read(target)?) {
            if prefer.is_none() {
                conflicts.add_layer(&self.to);
            }
            return Ok(None);
        }
        Ok(Some(Step::Delete { id: self.to.clone(), expected: Precondition::Version(target.version) }))
    }
}

/// The three-way merge of one layer. It owns its documents, so that it can run on another thread.
struct LayerMerge {
    to: ConfigId,
    exclude: BTreeSet<String>,
    copies: bool,
    is_flag: bool,
    secrets: BTreeSet<String>,
    prefer: Option<MergeSide>,
    base: Option<ConfigRevision>,
    theirs: ConfigRevision,
    ours: Option<ConfigRevision>,
}

impl LayerMerge {
    /// As [`Self::merged`], which may take whole objects and layers with the secrets in them.
    fn without_secrets(&self, conflicts: &mut ConflictList) -> Result<Option<(LayerMode, Content)>, Error> {
        let merged = self.merged(conflicts)?;
        for layer in [&self.theirs].into_iter().chain(&self.ours) {
            if self.is_flag && tree(Some(layer)).as_ref().is_some_and(flag_rules::has_kill_switch) {
                conflicts.note_kill(&layer.id);
            }
        }

        let Some((mode, mut content)) = merged else { return Ok(None) };
        let target = self.ours.as_ref().and_then(|ours| ours.content.as_ref());
        if !self.secrets.is_empty()
            && let Some(text) = secrets::with_own(&content, target, &self.secrets)
        {
            content = Content::from_compact(&text)
                .map_err(|error| Error::MergeTooLarge { config: self.to.clone(), bytes: error.bytes })?;
        }
        Ok(Some((mode, content)))
    }

    /// The layer of the target after the changes; `None` if a conflict concerns the whole layer.
    fn merged(&self, conflicts: &mut ConflictList) -> Result<Option<(LayerMode, Content)>, Error> {
        let base = self.base.as_ref();
        let theirs = &self.theirs;
        let ours = self.ours.as_ref();
        let prefer = self.prefer;
        let whole =
            |layer: &ConfigRevision| (layer.mode, layer.content.clone().unwrap_or_else(Content::empty));

        if let Some(ours) = ours.filter(|ours| ours.mode != theirs.mode) {
            // Layers with different modes cannot be merged.
            let is_behind = base.is_some_and(|base| is_same(base, ours));
            return Ok(match prefer {
                _ if is_behind => Some(whole(theirs)),
                Some(MergeSide::Theirs) => Some(whole(theirs)),
                Some(MergeSide::Ours) => Some(whole(ours)),
                None => {
                    conflicts.add_layer(&self.to);
                    None
                }
            });
        }
        if theirs.mode == LayerMode::Hide {
            return Ok(Some(whole(theirs)));
        }

        // To copy, use the target as the common ancestor, so that the merge applies every difference.
        let base = if self.copies { ours } else { base.filter(|base| base.mode == theirs.mode) };
        let excluded = &self.exclude | &self.secrets;
        let mut merge = ThreeWayMerge::new(excluded, prefer).map_err(|(pointer, rule)| Error::Invalid {
            field: "exclude",
            message: format!("{pointer:?} {rule}"),
        })?;
        if self.is_flag {
            merge.keep_whole(TARGETING);
        }

        let base = tree(base);
        let changed = tree(Some(theirs));
        let ours = tree(ours);
        let versions = ThreeVersions { base: base.as_ref(), theirs: changed.as_ref(), ours: ours.as_ref() };
        let Some(merged) = merge.merge(versions) else { return Ok(None) };
        conflicts.add(&self.to, merge.take_conflicts());
        let content = Content::from_compact(&merged.text()).map_err(|error| {
            let config = self.to.clone();
            let bytes = error.bytes;
            Error::MergeTooLarge { config, bytes }
        })?;
        Ok(Some((theirs.mode, content)))
    }
}

/// Whether both versions have the same mode and the same content.
fn is_same(left: &ConfigRevision, right: &ConfigRevision) -> bool {
    (left.mode, &left.content) == (right.mode, &right.content)
}

/// Like `is_same`, but ignores the order of object members.
fn is_equal(left: &ConfigRevision, right: &ConfigRevision) -> bool {
    let same = match (tree(Some(left)), tree(Some(right))) {
        (Some(left), Some(right)) => left.equals(&right),
        (left, right) => left.is_none() && right.is_none(),
    };
    same && left.mode == right.mode
}

/// The content of a layer.
fn tree(layer: Option<&ConfigRevision>) -> Option<JsonNode<'_>> {
    parse(layer?.content.as_ref()?.as_str())
}
