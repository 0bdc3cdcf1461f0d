//! Comparing the configs of two environments.

use super::Configs;
use crate::documents::history::{LIST_CONTENT_BYTES_MAX, PageCost};
use crate::documents::{ConfigList, Moment};
use crate::error::Error;
use crate::layers::{ResolvedConfig, content_bytes, list_resolved};
use crate::ports::Freshness;
use crate::replica::require_environment;
use crate::request::{Page, PageRequest, RequestContext};
use domain::{ConfigKey, EnvironmentId, KeyFilter, Permission};
use std::collections::BTreeMap;

/// A page of differences ends once its documents reach this size, in bytes. A page has at least one item.
const COMPARED_BYTES_MAX: usize = 1024 * 1024;
/// Number of configs of each environment that are read at a time.
const BATCH_CONFIGS: usize = 64;
/// The limits of a batch. They bound the number of keys that a batch examines, even if few of the keys match.
const BATCH_COST: PageCost =
    PageCost { content_bytes_max: LIST_CONTENT_BYTES_MAX, reads_max: 4 * BATCH_CONFIGS };
/// Maximum number of batches per page. At this limit the page ends early, possibly empty, with a continuation key.
const BATCHES_MAX: usize = 64;
/// A page also ends early once documents of this size were examined, in bytes: each of them may need a merge.
const EXAMINED_BYTES_MAX: usize = 16 * 1024 * 1024;

/// The environments to compare.
#[derive(Clone, Debug)]
pub struct CompareEnvironments {
    /// The first environment.
    pub from: EnvironmentId,
    /// The second environment.
    pub to: EnvironmentId,
    pub filter: KeyFilter,
    /// Whether to compare only the environments' own layers, without inherited configs.
    pub own: bool,
    pub moment: Moment,
}

/// A config in both environments, or in one of them.
#[derive(Clone, Debug)]
pub struct ComparedConfig {
    pub key: ConfigKey,
    /// The config in the first environment.
    pub from: Option<ResolvedConfig>,
    /// The config in the second environment.
    pub to: Option<ResolvedConfig>,
}

/// A page of the configs that differ.
#[derive(Clone, Debug)]
pub struct DifferingConfigs {
    pub page: Page<ComparedConfig, ConfigKey>,
    /// The number of equal configs in the range of the page.
    pub equal: u64,
}

impl ComparedConfig {
    /// Whether both environments have the same document. With `own`, the layer modes must match too.
    fn is_equal(&self, own: bool) -> bool {
        let (Some(from), Some(to)) = (&self.from, &self.to) else { return false };
        from.content == to.content && (!own || from.mode == to.mode)
    }

    /// The size of both documents, in bytes.
    pub fn bytes(&self) -> usize {
        let contents = [&self.from, &self.to].into_iter().flatten().filter_map(|side| side.content.as_ref());
        contents.map(|content| content.as_str().len()).sum()
    }
}

impl Configs {
    /// The configs that differ between two environments of a project, sorted by key. All pages compare the same moment.
    pub async fn compare(
        &self,
        ctx: &RequestContext,
        request: &CompareEnvironments,
        page: PageRequest<ConfigKey>,
        freshness: Freshness,
    ) -> Result<DifferingConfigs, Error> {
        let freshness = request.moment.freshness(freshness);
        let freshness = Freshness { min_revision: freshness.min_revision.max(page.at), ..freshness };
        let view = self.replica.view(freshness).await?;
        let now = self.replica.now();
        for environment in [&request.from, &request.to] {
            ctx.require_keys(&request.filter, &view, Permission::DocumentRead, environment, now)?;
            require_environment(&view, environment)?;
        }

        // A later page reads at the revision of the first one, whatever was written since.
        let mut instant = request.moment.seen(&view, now)?;
        instant.revision = instant.revision.min(page.at.unwrap_or(instant.revision));
        let filter = request.filter.clone();
        let own = request.own;
        let moment = request.moment;
        let listed = ConfigList { filter, with_content: true, moment, deleted: false, own };

        let revision = instant.revision;
        let stale_for_ms = view.stale_for_ms;
        let empty = Page { items: Vec::new(), next: None, revision, stale_for_ms };
        let mut differing = DifferingConfigs { page: empty, equal: 0 };
        let mut last = page.after;
        let mut bytes = 0;
        let merger = self.replica.merger(ctx);
        let mut examined = 0;
        for _ in 0..BATCHES_MAX {
            let wanted = PageRequest { size: BATCH_CONFIGS, after: last.clone(), at: Some(revision) };
            let from =
                list_resolved(&view, &request.from, &listed, &wanted, instant, BATCH_COST, merger).await?;
            let to = list_resolved(&view, &request.to, &listed, &wanted, instant, BATCH_COST, merger).await?;
            examined += content_bytes(from.items.iter().chain(&to.items).map(|side| &side.config));

            // The two batches may end at different keys. Compare only up to the smaller of these keys; the next batches
            // start there.
            let end = from.next.iter().chain(&to.next).min().cloned();
            for mut config in paired(from.items, to.items) {
                if end.as_ref().is_some_and(|end| config.key > *end) {
                    break;
                }
                let key = config.key.clone();
                if config.is_equal(own) {
                    differing.equal += 1;
                } else {
                    for side in [&mut config.from, &mut config.to].into_iter().flatten() {
                        self.cover(ctx, &view).version(&mut side.config).await?;
                    }
                    let items = &mut differing.page.items;
                    bytes += config.bytes();
                    if items.len() == page.size || (bytes > COMPARED_BYTES_MAX && !items.is_empty()) {
                        // `last` is still the key before this config, so the next page begins with it.
                        differing.page.next = last;
                        return Ok(differing);
                    }
                    items.push(config);
                }
                last = Some(key);
            }

            if end.is_none() {
                return Ok(differing);
            }
            last = end;
            if examined > EXAMINED_BYTES_MAX {
                break;
            }
        }

        differing.page.next = last;
        Ok(differing)
    }
}

/// Pairs the configs of both lists by key.
fn paired(from: Vec<ResolvedConfig>, to: Vec<ResolvedConfig>) -> impl Iterator<Item = ComparedConfig> {
    let mut by_key: BTreeMap<ConfigKey, ComparedConfig> = BTreeMap::new();
    let unpaired = |key: &ConfigKey| ComparedConfig { key: key.clone(), from: None, to: None };
    for side in from {
        let config = by_key.entry(side.id.key.clone()).or_insert_with_key(unpaired);
        config.from = Some(side);
    }
    for side in to {
        let config = by_key.entry(side.id.key.clone()).or_insert_with_key(unpaired);
        config.to = Some(side);
    }
    by_key.into_values()
}
