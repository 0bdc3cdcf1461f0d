//! How long the report of a change may wait, so that the reports of a large audience do not compete with the delivery.
//!
//! The audience of a change is the instances of the cluster that get it, in all environments with the same root. One
//! stream estimates it, and the others look it up.

use crate::error::Error;
use crate::fleet::{FleetTable, InstanceSample, locked};
use crate::ports::{ChangePosition, ChangeQuery, Changes, View};
use domain::{ConfigKey, EnvironmentId, KeyFilter, Revision};
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

/// An audience up to this size reports at once. A larger one gets a millisecond for each instance.
const IMMEDIATE_AUDIENCE_MAX: u64 = 200;
const WAIT_MS_MAX: u64 = 10_000;
/// For this long, further changes use the same sample of the instances.
const SAMPLE_LIFETIME: Duration = Duration::from_secs(2);

/// The audiences of recent changes, by root environment.
#[derive(Debug, Default)]
pub(crate) struct ReportWaits(Mutex<BTreeMap<EnvironmentId, Arc<TreeAudiences>>>);

/// The stable configs that a state brings.
#[derive(Clone, Copy, Debug)]
pub(super) enum StableNews {
    /// All of them, as after a change of the base.
    All,
    /// Changes, of which this is the newest.
    Change(Revision),
}

#[derive(Debug)]
struct TreeAudiences {
    /// By the uptime of the table.
    expires: Duration,
    samples: BTreeMap<EnvironmentId, InstanceSample>,
    by_change: Mutex<BTreeMap<Revision, u64>>,
}

impl ReportWaits {
    /// The wait in milliseconds; 0 for none.
    pub(super) fn wait_ms(
        &self,
        fleet: &FleetTable,
        view: &View,
        environment: &EnvironmentId,
        news: StableNews,
    ) -> Result<u64, Error> {
        let tree = self.tree(fleet, view, view.state.chain(environment).last().unwrap_or(environment));
        let instances = tree.samples.get(environment).map_or(0, |sample| sample.instances);
        // A small environment reports at once even beside a large one. Its rollouts do not allow for late reports.
        if instances <= IMMEDIATE_AUDIENCE_MAX {
            return Ok(0);
        }
        let audience = match news {
            StableNews::All => instances,
            StableNews::Change(revision) => tree.audience(view, revision)?,
        };
        Ok(if audience > IMMEDIATE_AUDIENCE_MAX { audience.min(WAIT_MS_MAX) } else { 0 })
    }

    fn tree(&self, fleet: &FleetTable, view: &View, root: &EnvironmentId) -> Arc<TreeAudiences> {
        let now = fleet.uptime();
        let mut trees = locked(&self.0);
        if let Some(tree) = trees.get(root).filter(|tree| now < tree.expires) {
            return tree.clone();
        }

        trees.retain(|_, tree| now < tree.expires);
        let samples = fleet.samples(&view.state.subtree(root));
        let tree =
            Arc::new(TreeAudiences { expires: now + SAMPLE_LIFETIME, samples, by_change: Mutex::default() });
        trees.insert(root.clone(), tree.clone());
        tree
    }
}

impl TreeAudiences {
    fn audience(&self, view: &View, revision: Revision) -> Result<u64, Error> {
        // The lock is held during the estimate, so that the other streams wait for it and do not repeat it.
        let mut by_change = locked(&self.by_change);
        if let Some(audience) = by_change.get(&revision) {
            return Ok(*audience);
        }

        let layers: BTreeSet<_> = self.samples.keys().flat_map(|id| view.state.chain(id)).collect();
        let mut written = BTreeMap::new();
        for layer in &layers {
            written.insert(layer, written_keys(view, layer, revision)?);
        }

        let mut audience = 0;
        for (environment, sample) in &self.samples {
            // A change does not pass a layer that replaces the document.
            let arrives = |key: &&ConfigKey| {
                view.state.layer_tag(&environment.config(key)).is_none_or(|tag| tag.revision >= revision)
            };
            let chain = view.state.chain(environment);
            let keys = chain.iter().filter_map(|layer| written.get(layer)).flatten();
            audience += sample.readers_of(&keys.filter(arrives).cloned().collect());
        }
        by_change.insert(revision, audience);
        Ok(audience)
    }
}

/// The keys of the environment's own layers that a revision wrote or deleted, as far as they are retained.
fn written_keys(
    view: &View,
    environment: &EnvironmentId,
    revision: Revision,
) -> Result<Vec<ConfigKey>, Error> {
    let filter = &KeyFilter::default();
    let mut keys = Vec::new();
    let mut after = ChangePosition::end_of(Revision(revision.0.saturating_sub(1)));
    while after < ChangePosition::end_of(revision) {
        let wanted = ChangeQuery { environment, filter, after, through: revision };
        let Changes::Retained { changes, up_to } = view.archive.config_changes(&wanted)? else { break };
        keys.extend(changes.iter().map(|change| change.config.id.key.clone()));
        after = up_to;
    }
    Ok(keys)
}
