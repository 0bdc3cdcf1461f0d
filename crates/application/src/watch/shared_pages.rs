//! The pages of full states, read once for all readers of the same keys. They hold secrets only as ciphertext and no
//! candidates, and nothing here checks a permission.

use super::stable::{reset_request, stable_page};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::layers::{Merger, content_bytes};
use crate::ports::View;
use crate::project_cache::ProjectCache;
use domain::limits::{CONFIG_KEY_BYTES_MAX, MESSAGE_BYTES_MAX};
use domain::{ConfigKey, ConfigRevision, EnvironmentId, EnvironmentName, KeyFilter, Revision};
use std::sync::Arc;

const PROJECT_BYTES_MAX: usize = 8 * 1024 * 1024;
const NODE_BYTES_MAX: usize = 32 * 1024 * 1024;
/// Size of a config without its document, and of an empty page, in bytes.
const ENTRY_BYTES: usize = 512 + MESSAGE_BYTES_MAX;

/// The last change, the environment, the key before the page, and the filter.
type SharedPageKey = (Revision, EnvironmentName, Option<ConfigKey>, Arc<KeyFilter>);

#[derive(Default)]
pub(crate) struct SharedPages(
    ProjectCache<SharedPageKey, Arc<SharedPage>, PROJECT_BYTES_MAX, NODE_BYTES_MAX>,
);

debug_by_name!(SharedPages);

pub(super) struct SharedPage {
    pub(super) configs: Vec<Arc<ConfigRevision>>,
    /// The key after which the next page begins.
    pub(super) next: Option<ConfigKey>,
}

#[derive(Clone, Copy)]
pub(super) struct SharedPageQuery<'a> {
    pub(super) environment: &'a EnvironmentId,
    pub(super) filter: &'a Arc<KeyFilter>,
    pub(super) after: Option<&'a ConfigKey>,
    pub(super) at: Revision,
    /// No config of the filter has changed between this revision and that of the view.
    pub(super) last_change: Revision,
}

impl SharedPages {
    pub(super) async fn page(
        &self,
        view: &View,
        wanted: SharedPageQuery<'_>,
        merger: Merger<'_>,
    ) -> Result<Arc<SharedPage>, Error> {
        let SharedPageQuery { environment, filter, after, at, last_change } = wanted;
        // The cache key has the last change in place of `at`, so that writes to other keys do not outdate the page. A
        // page from before that change is not cached.
        let key = (last_change <= at)
            .then(|| (last_change, environment.name.clone(), after.cloned(), filter.clone()));
        let cached = || self.0.get(&environment.project, key.as_ref()?);
        if let Some(page) = cached() {
            return Ok(page);
        }

        let request = reset_request(at, after.cloned());
        let read = Box::pin(stable_page(view, environment, filter, &request, merger)).await?;
        // Another reader may have been quicker.
        if let Some(page) = cached() {
            return Ok(page);
        }

        let bytes = content_bytes(read.items.iter().map(|item| &item.config))
            + (read.items.len() + 1) * ENTRY_BYTES
            + (filter.keys().len() + filter.prefixes().len()) * CONFIG_KEY_BYTES_MAX;
        let configs = read.items.into_iter().map(|item| Arc::new(item.config)).collect();
        let page = Arc::new(SharedPage { configs, next: read.next });
        if let Some(key) = key {
            self.0.keep(&environment.project, key, page.clone(), bytes);
        }
        Ok(page)
    }
}
