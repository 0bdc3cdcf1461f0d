//! Environments with a base, and the layers of each config. An environment is *above* its base. Its *chain* is the
//! environment, its base, and so on down to the root.

use crate::State;
use crate::limits::{ENVIRONMENTS_PER_CHAIN_MAX, ENVIRONMENTS_PER_TREE_MAX};
use crate::{
    Binding, Config, ConfigId, ConfigKey, Environment, EnvironmentId, EnvironmentName, LayerMode, LayerTag,
    ProjectName, Revision,
};
use smallvec::{SmallVec, smallvec};
use std::ops::Bound;

/// A list with an item for each of some related environments. It allocates only if there are more than usual.
pub type RelatedList<T> = SmallVec<[T; 4]>;

/// The layers of an effective document.
#[derive(Clone, Debug)]
pub struct LayerStack<'a> {
    /// The layers that make the document, from the environment down; empty if the config does not exist.
    pub layers: RelatedList<&'a Config>,
    /// The newest revision that wrote a layer, deleted a layer or changed a base. It considers the config's own
    /// environment and its bases, down to the lowest environment in `layers`. The value increases with every change to
    /// the document.
    pub revision: Revision,
    /// The layer whose binding applies. It need not be in `layers`: a layer that replaces the base's document can still
    /// inherit the base's binding.
    pub bound: Option<&'a Config>,
}

impl<'a> LayerStack<'a> {
    /// Whether the config exists.
    pub fn exists(&self) -> bool {
        !self.layers.is_empty()
    }

    /// The binding of the document.
    pub fn binding(&self) -> Option<&'a Binding> {
        self.bound.and_then(|layer| layer.binding.as_ref())
    }
}

impl State {
    /// Whether the environment has a base, is a base, or is abstract.
    pub fn is_layered(&self, id: &EnvironmentId) -> bool {
        self.is_base(id)
            || self.is_abstract(id)
            || self.environment(id).is_some_and(|environment| environment.base().is_some())
    }

    /// Whether any environment of the project has a base.
    pub fn has_bases(&self, project: &ProjectName) -> bool {
        let first = EnvironmentId { project: project.clone(), name: EnvironmentName::min() };
        !self.above.is_empty()
            && self.above.range(first..).next().is_some_and(|(id, _)| id.project == *project)
    }

    /// Whether any environment of the project has a base or is abstract.
    pub fn has_layers(&self, project: &ProjectName) -> bool {
        let first = EnvironmentId { project: project.clone(), name: EnvironmentName::min() };
        self.has_bases(project)
            || (!self.abstracts.is_empty()
                && self.abstracts.range(first..).next().is_some_and(|id| id.project == *project))
    }

    /// Whether an environment of the project changed its base, or became abstract or non-abstract, after the revision.
    pub fn is_relinked(&self, project: &ProjectName, since: Revision) -> bool {
        self.environments(project)
            .any(|environment| !environment.links.is_empty() && environment.linked() > since)
    }

    /// The configs whose documents are checked against this layer's schema: the layer's own config, and the configs
    /// above that inherit the binding. Configs of abstract environments are not checked.
    pub fn bound_by(&self, layer: &Config) -> Vec<ConfigId> {
        let viewers = self.subtree(&layer.id.environment_id()).into_iter().filter(|id| !self.is_abstract(id));
        let configs = viewers.map(|viewer| ConfigId { environment: viewer.name, ..layer.id.clone() });
        let is_bound = |id: &ConfigId| {
            let stack = self.stack(id);
            stack.exists() && stack.bound.is_some_and(|bound| bound.id == layer.id)
        };
        configs.filter(is_bound).collect()
    }

    /// Whether other environments have this one as their base.
    pub fn is_base(&self, id: &EnvironmentId) -> bool {
        !self.above.is_empty() && self.above.contains_key(id)
    }

    /// Whether any environment is abstract.
    pub(crate) fn has_abstracts(&self) -> bool {
        !self.abstracts.is_empty()
    }

    /// Whether the environment is abstract.
    pub fn is_abstract(&self, id: &EnvironmentId) -> bool {
        self.abstracts.contains(id)
    }

    /// The environments whose base is this one, in order.
    pub fn directly_above(&self, id: &EnvironmentId) -> impl Iterator<Item = &EnvironmentName> {
        self.above.get(id).into_iter().flatten()
    }

    /// The environment, its base, and so on down to the root.
    pub fn chain(&self, id: &EnvironmentId) -> RelatedList<EnvironmentId> {
        let base = |id: &EnvironmentId| self.environment(id)?.base().map(|base| id.sibling(base));
        std::iter::successors(Some(id.clone()), base).take(ENVIRONMENTS_PER_CHAIN_MAX).collect()
    }

    /// The environment and all environments above it, breadth first. The environment itself is always the first.
    pub fn subtree(&self, id: &EnvironmentId) -> RelatedList<EnvironmentId> {
        let mut subtree: RelatedList<_> = smallvec![id.clone()];
        let mut at = 0;
        while let Some(next) = subtree.get(at).filter(|_| subtree.len() <= ENVIRONMENTS_PER_TREE_MAX).cloned()
        {
            subtree.extend(self.directly_above(&next).map(|name| next.sibling(name)));
            at += 1;
        }
        subtree
    }

    /// The environments *near* this one: its chain and its subtree. A layer in any of these environments can affect the
    /// effective documents in this environment or above it.
    pub fn near(&self, id: &EnvironmentId) -> RelatedList<EnvironmentId> {
        let mut near = self.subtree(id);
        near.extend(self.chain(id).into_iter().skip(1));
        near
    }

    /// The number of environments above the layer's environment. These environments inherit the layer.
    pub(crate) fn seen_above(&self, id: &ConfigId) -> u64 {
        if self.above.is_empty() { 0 } else { self.subtree(&id.environment_id()).len() as u64 - 1 }
    }

    /// The revision that last wrote or deleted the layer; `None` if the layer never existed. If the layer may have been
    /// purged, this is the latest revision that may have deleted it.
    pub fn layer_changed(&self, id: &ConfigId) -> Option<Revision> {
        self.known_change(id).or_else(|| self.purged_up_to(id))
    }

    /// The revision of the layer or of its tombstone.
    fn known_change(&self, id: &ConfigId) -> Option<Revision> {
        let live = self.config(id).map(|config| config.revision);
        live.or_else(|| self.retired_config(id).map(|retired| retired.revision))
    }

    /// The layers of the effective document of a config.
    pub fn stack(&self, id: &ConfigId) -> LayerStack<'_> {
        let mut layers = RelatedList::new();
        let mut revision = Revision::default();
        let mut bound = None;
        let mut at = id.clone();
        let mut is_complete = false;

        // One walk down the chain finds two things. The document is complete at the first layer that does not merge.
        // The binding is that of the first layer that does not inherit it, which may be further down.
        for _ in 0..ENVIRONMENTS_PER_CHAIN_MAX {
            let layer = self.config(&at);
            if !is_complete {
                // A tombstone counts too: the deletion of a layer changes the document, so it must change the tag.
                revision = revision.max(self.known_change(&at).unwrap_or_default());
                layers.extend(layer.filter(|layer| layer.mode != LayerMode::Hide));
            }
            is_complete |= layer.is_some_and(|layer| layer.mode != LayerMode::Merge);
            bound = bound.or_else(|| layer.filter(|layer| !layer.inherits_binding));
            if is_complete && bound.is_some() {
                break;
            }

            // Nothing is inherited through a layer that hides the config, not even a binding.
            let is_hidden = layer.is_some_and(|layer| layer.mode == LayerMode::Hide);
            let Some(environment) = self.environment(&at.environment_id()).filter(|_| !is_hidden) else {
                break;
            };
            if !is_complete {
                // Include the last base change even if the environment has no base now: it may have had a base earlier.
                revision = revision.max(environment.linked());
            }
            let Some(base) = environment.base() else { break };
            at.environment = base.clone();
        }

        LayerStack { layers, revision, bound }
    }

    /// The entity tag of the effective document; `None` if the config does not exist.
    pub fn layer_tag(&self, id: &ConfigId) -> Option<LayerTag> {
        let stack = self.stack(id);
        let version = self.config(id).map_or_default(|config| config.version);
        stack.exists().then_some(LayerTag { version, revision: stack.revision })
    }

    /// The keys of the live layers in these environments, starting at `from`, sorted and without duplicates.
    pub fn layer_keys<'a>(
        &'a self,
        environments: &'a [EnvironmentId],
        from: Bound<&'a ConfigKey>,
    ) -> impl Iterator<Item = &'a ConfigKey> {
        let layers =
            |id: &'a EnvironmentId| self.configs_from(id, from).map(|config| &config.id.key).peekable();
        let mut sources: Vec<_> = environments.iter().map(layers).collect();
        std::iter::from_fn(move || {
            let next = sources.iter_mut().filter_map(|source| source.peek().copied()).min()?;
            for source in &mut sources {
                source.next_if(|key| *key == next);
            }
            Some(next)
        })
    }

    /// The keys of an environment whose layers were written or deleted after the revision, in no particular order. If
    /// such a deletion was purged, its key is unknown, so the result has every live key of the project.
    pub fn keys_changed_after<'a>(
        &'a self,
        environment: &'a EnvironmentId,
        since: Revision,
    ) -> impl Iterator<Item = &'a ConfigKey> {
        let has_newer = self.layer_totals(environment).changed > since;
        let live = has_newer.then(|| self.configs_from(environment, Bound::Unbounded)).into_iter().flatten();
        let gone = has_newer.then(|| self.retired_configs_from(environment, Bound::Unbounded));
        let live = live.filter(move |layer| layer.revision > since).map(|layer| &layer.id.key);
        let gone = gone.into_iter().flatten().filter(move |(_, gone)| gone.revision > since);

        let is_purged = self.purge_mark(environment).is_some_and(|mark| mark.revision > since);
        let all = is_purged.then(|| self.environments(&environment.project)).into_iter().flatten();
        let all = all.flat_map(|any| self.configs_from(&any.id, Bound::Unbounded)).map(|layer| &layer.id.key);
        live.chain(gone.map(|(id, _)| &id.key)).chain(all)
    }

    /// Inserts or replaces an environment, and updates the tables that derive from its base.
    pub(crate) fn set_environment(&mut self, environment: Environment) {
        let id = environment.id.clone();
        // This comes before the insertion, because it reads the previous base from the stored row.
        self.relink(&id, environment.base());
        if environment.is_abstract() {
            self.abstracts.insert(id.clone());
        } else if !self.abstracts.is_empty() {
            self.abstracts.remove(&id);
        }
        self.environments.insert(id, environment);
    }

    pub(crate) fn remove_environment(&mut self, id: &EnvironmentId) {
        self.relink(id, None);
        self.abstracts.remove(id);
        self.environments.remove(id);
        self.policies.remove(id);
        self.rollout_marks.remove(id);
        self.leave_rollouts(id);
        self.remove_file_marks(id);
        for layer in self.marked_in(id).cloned().collect::<Vec<_>>() {
            self.unmark(&layer);
        }
    }

    fn relink(&mut self, id: &EnvironmentId, base: Option<&EnvironmentName>) {
        let before = self.environment(id).and_then(Environment::base).cloned();
        if before.as_ref() == base {
            return;
        }

        // A layer counts in the usage once for each environment that inherits it.
        let viewers = self.subtree(id).len() as u64;
        let layers_below = |base: Option<&EnvironmentName>| -> u64 {
            let chain = base.into_iter().flat_map(|base| self.chain(&id.sibling(base)));
            chain.map(|below| self.layer_totals(&below).live).sum()
        };
        let gone = layers_below(before.as_ref());
        let new = layers_below(base);
        let mut usage = self.usage(&id.project);
        usage.inherited = (usage.inherited + new * viewers).saturating_sub(gone * viewers);
        self.set_usage(&id.project, usage);

        if let Some(base) = before.map(|base| id.sibling(&base))
            && let Some(above) = self.above.get_mut(&base)
        {
            above.remove(&id.name);
            if above.is_empty() {
                self.above.remove(&base);
            }
        }
        if let Some(base) = base {
            self.above.entry(id.sibling(base)).or_default().insert(id.name.clone());
        }
    }
}
