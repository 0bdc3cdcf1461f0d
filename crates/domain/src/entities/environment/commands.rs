//! The commands of environments. An environment is *above* the base that it inherits from.

use crate::entities::EnvironmentCommands;
use crate::entities::rules::{Decision, EntityCommand, within};
use crate::limits::{
    BASE_LINKS_MAX, ENVIRONMENTS_PER_CHAIN_MAX, ENVIRONMENTS_PER_PROJECT_MAX, ENVIRONMENTS_PER_TREE_MAX,
};
use crate::upgrade::era::Era;
use crate::{
    CommandProperties, CommandWeight, Environment, EnvironmentDefinition, EnvironmentId, EnvironmentName,
    Event, Limit, NamedEffects, NewEnvironmentVersion, Permission, PolicyEvent, Rejection, Resource,
    ResourceKind, Version,
};
use std::ops::Bound;

/// Maximum number of dependent environments that are listed when the deletion of their base is rejected.
const ABOVE_LISTED_MAX: usize = 10;

impl<'a> EntityCommand<'a> for EnvironmentCommands<'a> {
    fn properties(&self) -> CommandProperties<'a> {
        let grows = CommandWeight::Grows { content_bytes: 0 };
        match *self {
            Self::DefineEnvironment(EnvironmentDefinition { id, policy: Some(_), .. }) => CommandProperties {
                format_version: Era::PROTECTION_VERSION,
                ..CommandProperties::new(Some(&id.project), grows)
            },
            Self::CreateEnvironment { id } | Self::DefineEnvironment(EnvironmentDefinition { id, .. }) => {
                CommandProperties::new(Some(&id.project), grows)
            }
            Self::DeleteEnvironment { id } => CommandProperties {
                named: NamedEffects::Only(ResourceKind::Environment),
                ..CommandProperties::new(Some(&id.project), CommandWeight::Steady)
            },
        }
    }

    fn decide(&self, decision: &Decision<'_>) -> Result<Vec<Event>, Rejection> {
        match *self {
            Self::CreateEnvironment { id } => decision.create_environment(id),
            Self::DefineEnvironment(new) => decision.define_environment(new),
            Self::DeleteEnvironment { id } => decision.delete_environment(id),
        }
    }
}

impl Decision<'_> {
    fn create_environment(&self, id: &EnvironmentId) -> Result<Vec<Event>, Rejection> {
        self.new_environment(id)?;
        Ok(vec![Event::EnvironmentCreated { id: id.clone() }])
    }

    fn new_environment(&self, id: &EnvironmentId) -> Result<(), Rejection> {
        self.require(Permission::EnvironmentWrite, Resource::Environment(id))?;
        self.existing_project(&id.project)?;
        if self.state.environment(id).is_some() {
            return Err(Rejection::EnvironmentExists(id.clone()));
        }
        let rows = self.state.environments(&id.project).count();
        within(Limit::EnvironmentsPerProject, rows, ENVIRONMENTS_PER_PROJECT_MAX)
    }

    /// Changing the base, or making an abstract environment non-abstract, changes the effective documents of the
    /// environment and of the environments above it. So the proposer must have validated these documents, and nothing
    /// in the tree of bases may have changed since.
    pub(crate) fn define_environment(&self, new: &EnvironmentDefinition) -> Result<Vec<Event>, Rejection> {
        let EnvironmentDefinition { id, expected, base, is_abstract, inherits_secrets, description, policy } =
            new;
        let (version, before) = if expected.0 == 0 {
            self.new_environment(id)?;
            (expected.next(), None)
        } else {
            self.require(Permission::EnvironmentWrite, Resource::Environment(id))?;
            let current = self.existing_environment(id)?;
            if current.version != *expected {
                let id = id.clone();
                let expected = *expected;
                let current = current.version;
                return Err(Rejection::EnvironmentVersionConflict { id, expected, current });
            }
            (Version(self.state.next_number(current.version.0)), Some(current))
        };

        let earlier = before.and_then(Environment::base);
        if earlier != base.as_ref() {
            self.may_have_base(id, base.as_ref())?;
        }
        let is_relinked = earlier != base.as_ref()
            || before.is_some_and(Environment::inherits_secrets) != *inherits_secrets;
        if is_relinked {
            self.may_relink_secrets(new)?;
        }

        let was_abstract = before.is_some_and(Environment::is_abstract);
        if is_relinked || (was_abstract && !is_abstract) {
            self.tree_unchanged(id, base.as_ref())?;
        }
        // Each such change adds a link to the row for good, because reads at earlier revisions need it.
        if is_relinked || was_abstract != *is_abstract {
            within(Limit::BaseChanges, before.map_or(0, |before| before.links.len()), BASE_LINKS_MAX)?;
        }

        let defined = Event::EnvironmentDefined(NewEnvironmentVersion {
            id: id.clone(),
            version,
            base: base.clone(),
            is_abstract: *is_abstract,
            inherits_secrets: *inherits_secrets,
            description: description.clone(),
        });
        let rules = policy.as_deref().filter(|_| before.is_none()).cloned();
        let protected = rules.map(|rules| Event::Policy(PolicyEvent { id: id.clone(), rules: Some(rules) }));
        Ok([defined].into_iter().chain(protected).collect())
    }

    /// Rejects the base if it would form a cycle, if it would exceed a limit or a quota, or if the principal may not
    /// read it. Read permission is required because inheriting a document reveals it.
    fn may_have_base(&self, id: &EnvironmentId, base: Option<&EnvironmentName>) -> Result<(), Rejection> {
        let Some(base) = base.map(|base| id.sibling(base)) else {
            // Without a base, a layer that merges or hides would have nothing to apply to.
            let needing = self.state.needs_base(id);
            return needing.map_or(Ok(()), |layer| Err(Rejection::BaseRequired(layer.clone())));
        };

        // An API key can normally read an abstract environment only if its scope names it. For choosing a base, the
        // permission to read the whole project is enough, so try that first.
        let all = self.require(Permission::DocumentRead, Resource::Project(&id.project));
        all.or_else(|_| self.require(Permission::DocumentRead, Resource::Configs(&base, "")))?;
        self.state.environment(&base).ok_or_else(|| Rejection::BaseUnknown(base.clone()))?;

        let below = self.state.chain(&base);
        let above = self.state.subtree(id);
        if below.contains(id) {
            return Err(Rejection::BaseCycle(id.clone()));
        }

        // The environments above move with this one. These two limits bound the layers that a read merges, and those
        // that a write must examine.
        let height = above.iter().map(|top| self.height(top, id)).max().unwrap_or(1);
        within(Limit::EnvironmentsPerChain, below.len() + height - 1, ENVIRONMENTS_PER_CHAIN_MAX)?;
        let tree = below.last().map_or(0, |root| self.state.subtree(root).len());
        // A move within the same tree does not make it larger.
        let joining = if self.state.chain(id).last() == below.last() { 0 } else { above.len() };
        within(Limit::EnvironmentsPerTree, tree + joining - 1, ENVIRONMENTS_PER_TREE_MAX)?;

        // Each environment that moves inherits the layers of the new bases, and loses those of the old ones.
        let layers = |id: &EnvironmentId| self.state.layer_totals(id).live;
        let seen = |bases: &[EnvironmentId]| bases.iter().map(layers).sum::<u64>() * above.len() as u64;
        let gone = seen(self.state.chain(id).get(1..).unwrap_or_default());
        self.room_for_effective(&id.project, seen(&below).cast_signed() - gone.cast_signed())
    }

    /// A base may pass on secrets, and its schemas may check those of the environments above.
    fn may_relink_secrets(&self, new: &EnvironmentDefinition) -> Result<(), Rejection> {
        let marked =
            |id: &EnvironmentId| self.state.marked_in(id).filter(|layer| self.state.config(layer).is_some());
        if let Some(base) = new.base.as_ref().map(|base| new.id.sibling(base))
            && (new.inherits_secrets || self.state.chain(&base).iter().flat_map(marked).next().is_some())
        {
            self.require(Permission::SecretRead, Resource::Configs(&base, ""))?;
        }
        self.require_secrets(self.state.subtree(&new.id).iter().flat_map(marked))
    }

    /// The number of environments from `top` down to `id`, inclusive. `id` must be in the chain of `top`.
    fn height(&self, top: &EnvironmentId, id: &EnvironmentId) -> usize {
        self.state.chain(top).iter().take_while(|below| *below != id).count() + 1
    }

    /// Rejects the change if it was not checked, or if an input of the check has changed since. The inputs are the
    /// layers and bases of the environments above and below, and the schemas of the project.
    fn tree_unchanged(&self, id: &EnvironmentId, base: Option<&EnvironmentName>) -> Result<(), Rejection> {
        let changed = || Rejection::TreeChanged(id.clone());
        let checked = self.checked.ok_or_else(changed)?;
        let mut tree = self.state.near(id);
        tree.extend(base.iter().flat_map(|base| self.state.chain(&id.sibling(base))));

        let is_newer = |near: &EnvironmentId| {
            let linked =
                self.state.environment(near).is_some_and(|environment| environment.linked() > checked);
            // The totals have the newest revision. A scan of the layers would delay all other commands.
            linked || self.state.layer_totals(near).changed > checked
        };
        if tree.iter().any(is_newer)
            || self.state.schemas(&id.project).any(|schema| schema.revision > checked)
        {
            return Err(changed());
        }
        Ok(())
    }

    /// Removes the environment from the scopes of the project's API keys: a key must not gain access to a later
    /// environment of the same name.
    fn delete_environment(&self, id: &EnvironmentId) -> Result<Vec<Event>, Rejection> {
        self.require(Permission::EnvironmentDelete, Resource::Environment(id))?;
        self.existing_environment(id)?;

        let by: Vec<EnvironmentName> =
            self.state.directly_above(id).take(ABOVE_LISTED_MAX).cloned().collect();
        if !by.is_empty() {
            return Err(Rejection::EnvironmentIsBase { id: id.clone(), by });
        }
        if self.holds_configs(id) {
            return Err(Rejection::EnvironmentNotEmpty(id.clone()));
        }

        let keys = self.state.api_keys(Some(&id.project)).filter(|_| self.state.era().narrows_keys());
        let named = keys.filter(|key| key.names_environment(&id.name));
        let narrowed =
            named.map(|key| Event::ApiKeyNarrowed { key: key.key.clone(), environment: id.name.clone() });
        let contracts = self.state.contracts_in(id).map(crate::Contract::deleted);
        Ok(narrowed.chain(contracts).chain([Event::EnvironmentDeleted { id: id.clone() }]).collect())
    }

    pub(crate) fn existing_environment(&self, id: &EnvironmentId) -> Result<&Environment, Rejection> {
        self.existing_project(&id.project)?;
        self.state.environment(id).ok_or_else(|| Rejection::EnvironmentNotFound(id.clone()))
    }

    pub(crate) fn holds_configs(&self, id: &EnvironmentId) -> bool {
        self.state.configs_from(id, Bound::Unbounded).next().is_some()
    }
}
