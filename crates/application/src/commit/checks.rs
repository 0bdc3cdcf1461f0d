//! What the services of a node share to protect readers: compiled contracts, candidates, and the servers of metrics.

use crate::ports::{MetricSource, SchemaEngine, Validator};
use crate::rollouts::cache::CandidateCache;
use domain::{Digest, ProjectName};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

/// Maximum number of compiled contracts of one project.
const PROJECT_VALIDATORS_MAX: usize = 256;
/// Maximum number of compiled contracts on a node. Beyond it, the project that has the most loses its own.
const NODE_VALIDATORS_MAX: usize = 2048;

type Validators = BTreeMap<ProjectName, BTreeMap<Digest, Arc<dyn Validator>>>;

pub(crate) struct ReaderChecks {
    pub(crate) engine: Arc<dyn SchemaEngine>,
    pub(crate) candidates: CandidateCache,
    pub(crate) metrics: OnceLock<Arc<dyn MetricSource>>,
    /// By the digest of the schema, which refers to no other.
    validators: Mutex<Validators>,
}

impl ReaderChecks {
    pub(crate) fn new(engine: Arc<dyn SchemaEngine>) -> Self {
        Self {
            engine,
            candidates: CandidateCache::default(),
            metrics: OnceLock::new(),
            validators: Mutex::default(),
        }
    }

    pub(crate) fn validator(&self, project: &ProjectName, digest: &Digest) -> Option<Arc<dyn Validator>> {
        self.validators.lock().unwrap_or_else(PoisonError::into_inner).get(project)?.get(digest).cloned()
    }

    pub(crate) fn keep_validator(
        &self,
        project: &ProjectName,
        digest: Digest,
        validator: Arc<dyn Validator>,
    ) {
        let mut all = self.validators.lock().unwrap_or_else(PoisonError::into_inner);
        if all.values().map(BTreeMap::len).sum::<usize>() >= NODE_VALIDATORS_MAX {
            let largest = all.iter().max_by_key(|(_, own)| own.len()).map(|(name, _)| name.clone());
            all.retain(|name, _| Some(name) != largest.as_ref());
        }
        let own = all.entry(project.clone()).or_default();
        if own.len() >= PROJECT_VALIDATORS_MAX {
            own.pop_first();
        }
        own.insert(digest, validator);
    }
}
