//! The compiled schemas of contracts.

use crate::ports::Validator;
use domain::{Digest, ProjectName};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Maximum number of compiled contracts of one project.
const PROJECT_CONTRACTS_MAX: usize = 256;
/// Maximum number of compiled contracts on a node. Beyond it, the project that has the most loses its own.
const NODE_CONTRACTS_MAX: usize = 2048;

type Validators = BTreeMap<ProjectName, BTreeMap<Digest, Arc<dyn Validator>>>;

/// By the digest of the schema, which refers to no other.
#[derive(Default)]
pub(super) struct ContractCache(Mutex<Validators>);

impl ContractCache {
    pub(super) fn get(&self, project: &ProjectName, digest: &Digest) -> Option<Arc<dyn Validator>> {
        self.0.lock().get(project)?.get(digest).cloned()
    }

    pub(super) fn keep(&self, project: &ProjectName, digest: Digest, validator: Arc<dyn Validator>) {
        let mut all = self.0.lock();
        if all.values().map(BTreeMap::len).sum::<usize>() >= NODE_CONTRACTS_MAX {
            let largest = all.iter().max_by_key(|(_, own)| own.len()).map(|(name, _)| name.clone());
            all.retain(|name, _| Some(name) != largest.as_ref());
        }

        let own = all.entry(project.clone()).or_default();
        if own.len() >= PROJECT_CONTRACTS_MAX {
            own.pop_first();
        }
        own.insert(digest, validator);
    }
}
