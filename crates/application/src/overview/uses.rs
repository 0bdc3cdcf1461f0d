//! The last use of each key of a project. It reads no documents.

use super::reach::Reach;
use super::{Overview, ProjectPart};
use crate::error::Error;
use crate::last_use::{KnownUses, LastUse, UnknownUse, UseState};
use crate::ports::identity::UseDay;
use crate::ports::{Freshness, View};
use crate::request::{Page, PageRequest, RequestContext, yield_now};
use domain::{ConfigKey, EnvironmentId, EnvironmentName, State};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

/// A page ends early after this many lookups of a key in an environment.
const LOOKUPS_MAX: usize = 20_000;
/// Other requests get their turn after this many keys.
const KEYS_PER_TURN: usize = 64;

/// The last use of a key.
#[derive(Clone, Debug)]
pub struct KeyLastUse {
    pub key: ConfigKey,
    /// In all of `environments` together.
    pub overall: LastUse,
    /// The selected environments that have the key, as far as the caller may read it. A base counts its heirs.
    pub environments: Vec<(EnvironmentName, LastUse)>,
}

/// A selected environment, with itself and its heirs.
struct UseColumn {
    reach: Reach,
    subtree: Vec<EnvironmentId>,
}

impl Overview {
    /// The keys that the caller may read, sorted. With `unused_days`, only those that have been unused for so long.
    pub async fn last_uses(
        &self,
        ctx: &RequestContext,
        part: &ProjectPart,
        unused_days: Option<u32>,
        page: PageRequest<ConfigKey>,
        freshness: Freshness,
    ) -> Result<Page<KeyLastUse, ConfigKey>, Error> {
        let view = self.view_for_walk(page.at, freshness).await?;
        let now = self.replica.now();
        let column = |reach: Reach| UseColumn { subtree: view.state.subtree(&reach.id).into_vec(), reach };
        let columns: Vec<_> = part.reaches(ctx, &view, now)?.into_iter().map(column).collect();
        let heirs: BTreeSet<_> = columns.iter().flat_map(|column| &column.subtree).collect();
        let reaches: BTreeMap<_, _> =
            heirs.into_iter().map(|id| (id, Reach::of(ctx, &view, id, &part.prefix, now))).collect();

        let lookups: usize = columns.iter().map(|column| column.subtree.len()).sum();
        let size = page.size.min(LOOKUPS_MAX / lookups.max(1)).max(1);
        let mut keys = first_keys(&view, &columns, page.after.as_ref(), size + 1);
        let has_more = keys.len() > size;
        keys.truncate(size);
        let known = match keys.first().zip(keys.last()) {
            Some((first, last)) => self.uses.known(ctx, &part.project, first, last).await,
            None => None,
        };

        let mut items = Vec::new();
        for turn in keys.chunks(KEYS_PER_TURN) {
            items.extend(
                turn.iter().filter_map(|key| row(&view.state, known.as_ref(), &columns, &reaches, key)),
            );
            yield_now().await;
        }

        if let Some(days) = unused_days {
            // An empty list would say that every key is in use.
            if known.is_none() && !keys.is_empty() {
                return Err(Error::IdentityUnavailable(None));
            }
            let latest = UseDay(UseDay::of(now).0 - i64::from(days));
            items.retain(|item| matches!(item.overall.state, UseState::Unused { since } if since <= latest));
        }
        let next = keys.pop().filter(|_| has_more);
        Ok(Page { items, next, revision: view.state.revision(), stale_for_ms: view.stale_for_ms })
    }
}

/// Up to `count` keys after `after` that have a layer, and that the caller may read in some column.
fn first_keys(view: &View, columns: &[UseColumn], after: Option<&ConfigKey>, count: usize) -> Vec<ConfigKey> {
    let mut keys = BTreeSet::new();
    for UseColumn { reach, .. } in columns {
        let chain = view.state.chain(&reach.id);
        for range in reach.keys.iter().flat_map(domain::KeyFilter::ranges) {
            let Some(start): Option<Bound<ConfigKey>> = range.start(after) else { continue };
            let within = view.state.layer_keys(&chain, start.as_ref()).take_while(|key| range.covers(key));
            keys.extend(within.take(count).cloned());
        }
    }
    keys.into_iter().take(count).collect()
}

/// `None` if the key exists in no column.
fn row(
    state: &State,
    known: Option<&KnownUses>,
    columns: &[UseColumn],
    reaches: &BTreeMap<&EnvironmentId, Reach>,
    key: &ConfigKey,
) -> Option<KeyLastUse> {
    let own_use = |id: &EnvironmentId| match known {
        None => Some(LastUse::unknown(UnknownUse::NoDatabase)),
        Some(known) if reaches[id].covers(key) => known.of(state, &id.config(key)),
        Some(_) => Some(LastUse::unknown(UnknownUse::NoAccess)),
    };
    let environments: Vec<_> = columns
        .iter()
        .filter(|column| column.reach.covers(key) && state.stack(&column.reach.id.config(key)).exists())
        .filter_map(|column| {
            let last_use = column.subtree.iter().filter_map(own_use).reduce(LastUse::with)?;
            Some((column.reach.id.name.clone(), last_use))
        })
        .collect();
    let overall = environments.iter().map(|(_, last_use)| *last_use).reduce(LastUse::with)?;
    Some(KeyLastUse { key: key.clone(), overall, environments })
}
