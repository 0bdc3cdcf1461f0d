//! Which environments lose old versions early, because a project without a retention nears its history quota.
//!
//! Unprotected environments make the room. A protected one, or a base of one, loses versions only if such environments
//! nearly fill the quota by themselves, and only what it has beyond an equal share.

use crate::request::yield_now;
use domain::limits::{HISTORY_FULL_PERCENT, HISTORY_TRIMMED_PERCENT};
use domain::{EnvironmentId, EnvironmentName, HistorySize, Project, State};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

/// The share of each config's history that an environment keeps, in thousandths. It lacks those that keep everything.
pub(super) type KeptShares = BTreeMap<EnvironmentName, u64>;

pub(super) async fn kept_shares(state: &State, project: &Project) -> KeptShares {
    // In thousandths of the quota that is the fuller one.
    let fullness = |size: HistorySize| {
        let share = |used: u64, max: u64| used.saturating_mul(1000) / max.max(1);
        share(size.bytes, project.quotas.history_bytes())
            .max(share(size.versions, project.quotas.history_versions()))
    };
    let full = HISTORY_FULL_PERCENT * 10;
    let trimmed = HISTORY_TRIMMED_PERCENT * 10;
    let whole = fullness(state.usage(&project.name).history);
    if project.retention.is_chosen() || whole < full {
        return KeptShares::new();
    }

    let protected: BTreeSet<_> =
        state.policies(&project.name).flat_map(|policy| state.chain(&policy.id)).collect();
    let unprotected =
        state.environments(&project.name).filter(|environment| !protected.contains(&environment.id));
    let mut shares: KeptShares =
        unprotected.map(|environment| (environment.id.name.clone(), trimmed * 1000 / whole)).collect();

    let mut sizes = Vec::new();
    for id in &protected {
        yield_now().await;
        sizes.push((id, history_of(state, id)));
    }
    sizes.retain(|(_, size)| size.versions > 0);
    if fullness(sum(sizes.iter().map(|(_, size)| *size))) >= full {
        let equal_share = trimmed / sizes.len() as u64;
        for (id, size) in sizes.into_iter().filter(|(_, size)| fullness(*size) > equal_share) {
            shares.insert(id.name.clone(), equal_share * 1000 / fullness(size));
        }
    }
    shares
}

fn history_of(state: &State, id: &EnvironmentId) -> HistorySize {
    let live = state.configs_from(id, Bound::Unbounded).map(domain::Config::history);
    let deleted = state.retired_configs_from(id, Bound::Unbounded).map(|(_, deleted)| deleted.history());
    sum(live.chain(deleted))
}

fn sum(sizes: impl Iterator<Item = HistorySize>) -> HistorySize {
    sizes.fold(HistorySize::default(), |total, size| HistorySize {
        versions: total.versions + size.versions,
        bytes: total.bytes + size.bytes,
    })
}
