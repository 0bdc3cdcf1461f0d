//! Divides the readers of a change in one environment by their service, and by the changed keys that they read.

use crate::observations::{InstanceHistory, ServiceKey};
use crate::rule_set::RuleSet;
use crate::thresholds::stages::GROUPS_MAX;
use crate::time::SteadyTime;
use domain::{CohortTag, ConfigKey, EnvironmentName, KeyFilter};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of keys that a service group is shown with.
const KEYS_SHOWN_MAX: usize = 5;

/// One service group, before its instances are judged.
#[derive(Debug)]
pub(super) struct GroupOutline {
    pub(super) tag: CohortTag,
    pub(super) name: String,
    pub(super) keys: Vec<ConfigKey>,
    pub(super) has_several_services: bool,
    pub(super) is_pool: bool,
    /// Indexes into the readers, in ascending order.
    pub(super) readers: Vec<usize>,
}

/// The default is the pool of all that fit nowhere else.
#[derive(Clone, Copy, Debug, Default, Eq, Ord, PartialEq, PartialOrd)]
struct GroupKey<'a> {
    /// `None` for a pool.
    service: Option<ServiceKey<'a>>,
    /// The number of its set of changed keys; `None` if its instances read different sets.
    key_set: Option<usize>,
}

/// Numbers the different sets of changed keys that instances read.
struct KeySets<'a> {
    changed: &'a BTreeSet<&'a ConfigKey>,
    numbers: BTreeMap<Vec<&'a ConfigKey>, usize>,
    /// Neighbours by name mostly read the same keys.
    previous: Option<(&'a KeyFilter, usize)>,
}

/// Rule `service_groups`: a stage takes a share of each service. It would take all of a service with a single instance,
/// so those are pooled: with others that read the same keys, or else with all that are left.
pub(super) fn service_groups(
    environment: &EnvironmentName,
    changed: &BTreeSet<&ConfigKey>,
    readers: &[&InstanceHistory],
    rules: RuleSet,
) -> Vec<GroupOutline> {
    let mut key_sets = KeySets { changed, numbers: BTreeMap::new(), previous: None };
    let mut groups: BTreeMap<GroupKey<'_>, Vec<usize>> = BTreeMap::new();
    for (index, reader) in readers.iter().enumerate() {
        let key_set = key_sets.number_of(&reader.report().reads);
        let key = if rules.groups_by_service() {
            GroupKey { service: Some(reader.latest.service()), key_set: Some(key_set) }
        } else {
            GroupKey::default()
        };
        groups.entry(key).or_default().push(index);
    }

    let is_single = |indexes: &[usize]| is_single_instance(indexes.iter().map(|index| readers[*index]));
    let singles: Vec<_> = groups.extract_if(.., |_, indexes| is_single(indexes)).collect();
    let mut pooled_services: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (key, indexes) in singles {
        let pool = GroupKey { service: None, ..key };
        pooled_services.entry(pool).or_default().extend(key.service);
        groups.entry(pool).or_default().extend(indexes);
    }

    let mut groups: Vec<_> = groups.into_iter().collect();
    groups.sort_by_cached_key(|(_, indexes)| (is_single(indexes), Reverse(indexes.len())));
    let kept = groups.iter().take(GROUPS_MAX).take_while(|(_, indexes)| !is_single(indexes)).count();
    if groups.len() > kept + 1 {
        let rest = groups.drain(kept..).flat_map(|(_, indexes)| indexes).collect();
        groups.push((GroupKey::default(), rest));
    }

    groups.sort_by_key(|(key, _)| (key.service.is_none(), *key));
    let outlines = groups.into_iter().map(|(key, indexes)| {
        let services = pooled_services.get(&key).map(Vec::as_slice);
        outline(environment, key.service, services, key_sets.keys_of(key.key_set), indexes)
    });
    outlines.collect()
}

/// Whether these ids never ran at the same time, like the pods of a service with one replica.
pub(super) fn is_single_instance<'a>(ids: impl Iterator<Item = &'a InstanceHistory> + Clone) -> bool {
    if ids.clone().filter(|id| id.is_present()).nth(1).is_some() {
        return false;
    }

    let mut lives: Vec<_> =
        ids.map(|id| id.first_seen()..id.process().ended_at().unwrap_or(SteadyTime::NEVER)).collect();
    lives.sort_unstable_by_key(|life| (life.start, life.end));
    lives.windows(2).all(|pair| pair[0].end <= pair[1].start)
}

/// `pooled_services` are those of a pool whose instances read the same keys.
fn outline(
    environment: &EnvironmentName,
    service: Option<ServiceKey<'_>>,
    pooled_services: Option<&[ServiceKey<'_>]>,
    keys: &[&ConfigKey],
    mut readers: Vec<usize>,
) -> GroupOutline {
    // The tag is replicated, so these words never change.
    let (kind, name) = match service {
        Some(ServiceKey::Label(label)) => ("label", label.to_owned()),
        Some(ServiceKey::Credential(actor)) => ("credential", actor.to_string()),
        None => ("pool", "others".to_owned()),
    };
    let mut lines = vec![environment.as_str(), kind, &name];
    lines.extend(keys.iter().map(|key| key.as_str()));

    // Hosts with an API key each and no label are taken for one service.
    let has_label =
        |services: &[ServiceKey<'_>]| services.iter().any(|key| matches!(key, ServiceKey::Label(_)));
    readers.sort_unstable();
    GroupOutline {
        tag: CohortTag::of(&lines),
        name: if let Some([ServiceKey::Label(only)]) = pooled_services { (*only).to_owned() } else { name },
        keys: keys.iter().take(KEYS_SHOWN_MAX).copied().cloned().collect(),
        has_several_services: service.is_none() && pooled_services.is_none_or(has_label),
        is_pool: service.is_none(),
        readers,
    }
}

impl<'a> KeySets<'a> {
    fn number_of(&mut self, reads: &'a KeyFilter) -> usize {
        if let Some((_, number)) = self.previous.filter(|(filter, _)| *filter == reads) {
            return number;
        }

        let keys = self.changed.iter().copied().filter(|key| reads.covers(key)).collect();
        let next = self.numbers.len();
        let number = *self.numbers.entry(keys).or_insert(next);
        self.previous = Some((reads, number));
        number
    }

    fn keys_of(&self, wanted: Option<usize>) -> &[&'a ConfigKey] {
        self.numbers.iter().find(|(_, number)| Some(**number) == wanted).map_or(&[], |(keys, _)| keys)
    }
}
