//! A summary of each environment's layers: their number, the revision of the last change, and which layers need a base.
//! With this summary, a command can change a base without reading every config.

use crate::State;
use crate::layer::LayerTotals;
use crate::{Config, ConfigId, ConfigKey, EnvironmentId, Revision};

impl State {
    /// The revision that last wrote or deleted a layer of the environment; 0 if there was none.
    pub fn layers_changed(&self, environment: &EnvironmentId) -> Revision {
        self.layer_totals(environment).changed
    }

    /// The number of the environment's own layers, without the deleted ones.
    pub fn layer_count(&self, environment: &EnvironmentId) -> usize {
        usize::try_from(self.layer_totals(environment).live).unwrap_or(usize::MAX)
    }

    pub(crate) fn layer_totals(&self, environment: &EnvironmentId) -> LayerTotals {
        self.layer_totals.get(environment).copied().unwrap_or_default()
    }

    /// The highest revision that wrote or deleted a layer of the environment, unless that deletion was purged.
    pub fn last_layer_change(&self, environment: &EnvironmentId) -> crate::Revision {
        self.layer_totals(environment).changed
    }

    /// The environment's first layer, in config key order, that needs a base. A layer needs a base if its mode is
    /// `Merge` or `Hide`.
    pub(crate) fn needs_base(&self, environment: &EnvironmentId) -> Option<&ConfigId> {
        let first = environment.config(&ConfigKey::min());
        let next = self.needing_base.range(first..).next();
        next.filter(|id| id.project == environment.project && id.environment == environment.name)
    }

    /// Updates the totals after the layer `before` was replaced by `now`. `now` is `None` if the layer was removed.
    pub(crate) fn count_layer(&mut self, now: Option<&Config>, before: Option<&Config>) {
        let Some(newest) = now.or(before) else { return };
        let totals = self.layer_totals.entry(newest.id.environment_id()).or_default();
        totals.live = (totals.live + u64::from(now.is_some())).saturating_sub(before.is_some().into());
        totals.changed = totals.changed.max(newest.revision);
        if now.is_some_and(|layer| !layer.mode.is_replace()) {
            self.needing_base.insert(newest.id.clone());
        } else if !self.needing_base.is_empty() {
            self.needing_base.remove(&newest.id);
        }
    }

    /// Updates the revision of the environment's last change after a layer was deleted at `revision`.
    pub(crate) fn note_deletion(&mut self, environment: EnvironmentId, revision: Revision) {
        let totals = self.layer_totals.entry(environment).or_default();
        totals.changed = totals.changed.max(revision);
    }
}
