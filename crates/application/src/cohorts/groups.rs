//! Divides the readers of a change into groups: by environment, by service, and by the changed keys that they read.

use super::participant::{KeyReader, RolloutMoment};
use crate::fleet::{InstanceHistory, Micros, PaceSlots, ServiceKey, is_single};
use crate::key_filter::KeyFilter;
use crate::planted::RolloutFault;
use domain::{
    CohortCounts, CohortMember, CohortStanding, CohortTag, ConfigKey, EnvironmentName, GroupFindings,
    PlanStage, StageFindings,
};
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of groups in one environment. Beyond it, the smallest ones are pooled.
const GROUPS_MAX: usize = 100;
/// Maximum number of keys that a group is shown with.
const KEYS_SHOWN_MAX: usize = 5;

#[derive(Debug)]
pub(crate) struct ReaderGroup<T = KeyReader> {
    pub(crate) tag: CohortTag,
    pub(crate) name: String,
    pub(crate) environment: EnvironmentName,
    keys: Vec<ConfigKey>,
    /// Sorted by id, with those that left in the last hour.
    pub(crate) readers: Vec<T>,
    /// Whether none of them is healthy, so that the sick ones must test the change.
    pub(crate) is_only_sick: bool,
    /// Whether it is a pool of different services, so that its instances need not behave alike.
    pub(crate) is_mixed: bool,
    /// Instances that began later do not raise its share yet: they may replace others whose goodbye is on its way.
    pub(super) counted_until: Micros,
}

/// The instances that read a key of a rollout.
#[derive(Debug, Default)]
pub(crate) struct FleetSurvey {
    pub(crate) groups: Vec<ReaderGroup>,
    /// For each environment whose documents change, the room in each service.
    pub(crate) pace: BTreeMap<EnvironmentName, Vec<PaceSlots>>,
    /// The environments in which an instance reads a changed key, even one that may not take part.
    pub(crate) read: BTreeSet<EnvironmentName>,
    /// The changed configs that no instance reads.
    pub(crate) untested: Vec<domain::ConfigId>,
}

/// The service, or `None` for a pool, and the index of the set of keys, or `None` for mixed ones.
type GroupKey<'a> = (Option<ServiceKey<'a>>, Option<usize>);

/// Single instances are pooled with those that read the same keys, or else with all other single ones.
pub(super) fn grouped<T>(
    environment: &EnvironmentName,
    changed: &BTreeSet<&ConfigKey>,
    readers: Vec<T>,
    history: impl Fn(&T) -> &InstanceHistory,
) -> Vec<ReaderGroup<T>> {
    let mut key_sets: BTreeMap<Vec<&ConfigKey>, usize> = BTreeMap::new();
    let mut previous: Option<(&KeyFilter, usize)> = None;
    let mut members: BTreeMap<GroupKey<'_>, Vec<usize>> = BTreeMap::new();
    for (at, one) in readers.iter().map(|one| &history(one).seen).enumerate() {
        let reads = &one.report.reads;
        // Neighbours by name mostly read the same keys.
        let set = previous.filter(|(same, _)| *same == reads).map_or_else(
            || {
                let next = key_sets.len();
                *key_sets
                    .entry(changed.iter().copied().filter(|key| reads.covers(key)).collect())
                    .or_insert(next)
            },
            |(_, set)| set,
        );
        previous = Some((reads, set));
        let key =
            if RolloutFault::OneGroup.is_planted() { (None, None) } else { (Some(one.service()), Some(set)) };
        members.entry(key).or_default().push(at);
    }
    let is_one = |all: &[usize]| is_single(all.iter().map(|at| history(&readers[*at])));
    let singles: Vec<_> = members.extract_if(.., |_, all| is_one(all)).collect();
    let mut labels: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    for ((service, set), single) in singles {
        labels.entry(set).or_default().insert(service);
        members.entry((None, set)).or_default().extend(single);
    }
    let mut by_size: Vec<_> = members.into_iter().collect();
    by_size.sort_by_cached_key(|(_, all)| (is_one(all), std::cmp::Reverse(all.len())));
    let kept = by_size.iter().take(GROUPS_MAX).take_while(|(_, all)| !is_one(all)).count();
    if by_size.len() > kept + 1 {
        let rest = by_size.drain(kept..).flat_map(|(_, all)| all).collect();
        by_size.push(((None, None), rest));
    }
    by_size.sort_by_key(|((service, set), _)| (service.is_none(), *service, *set));

    let mut places = vec![0; readers.len()];
    let mut groups = Vec::new();
    for ((service, set), all) in by_size {
        let keys = key_sets.iter().find(|(_, index)| Some(**index) == set).map_or(&[][..], |(keys, _)| keys);
        let (kind, name) = match service {
            Some(ServiceKey::Label(name)) => ("label", name.to_owned()),
            Some(ServiceKey::Credential(actor)) => ("credential", actor.to_string()),
            None => ("pool", "others".to_owned()),
        };
        let lines: Vec<_> = [environment.as_str(), kind, &name]
            .into_iter()
            .chain(keys.iter().map(|key| key.as_str()))
            .collect();
        for at in &all {
            places[*at] = groups.len();
        }
        groups.push(ReaderGroup {
            tag: CohortTag::of(&lines),
            // A pool that has only one service is shown under its name.
            name: match labels
                .get(&set)
                .filter(|all| service.is_none() && all.len() == 1)
                .and_then(BTreeSet::first)
            {
                Some(Some(ServiceKey::Label(only))) => (*only).to_owned(),
                _ => name,
            },
            environment: environment.clone(),
            keys: keys.iter().take(KEYS_SHOWN_MAX).copied().cloned().collect(),
            readers: Vec::with_capacity(all.len()),
            is_only_sick: false,
            counted_until: Micros::MAX,
            is_mixed: service.is_none()
                && labels.get(&set).is_none_or(|all| matches!(all.first(), Some(Some(ServiceKey::Label(_))))),
        });
    }
    for (reader, place) in readers.into_iter().zip(places) {
        groups[place].readers.push(reader);
    }
    groups
}

/// The stage's share of this many instances, rounded up.
pub(super) fn share_of(stage: &PlanStage, size: usize) -> usize {
    let factor = if RolloutFault::DoubleShare.is_planted() { 2 } else { 1 };
    (size * usize::from(stage.percent) * factor).div_ceil(100).min(size)
}

pub(crate) fn count(number: usize) -> u32 {
    u32::try_from(number).unwrap_or(u32::MAX)
}

impl ReaderGroup {
    /// Whether what happens to the instance under the candidate decides anything. That is not so for a sick member,
    /// unless it was chosen to test the change.
    pub(crate) fn testifies(&self, one: &KeyReader, moment: &RolloutMoment<'_>) -> bool {
        let is_chosen = self.is_only_sick || (!moment.is_open() && one.has_applied(moment));
        one.sickness.is_none() || !one.is_member() || is_chosen
    }

    pub(crate) fn selected<'a>(
        &'a self,
        stage: &'a PlanStage,
    ) -> impl Iterator<Item = &'a KeyReader> + Clone {
        let readers = if stage.reaches(&self.environment) { &self.readers[..] } else { &[] };
        readers.iter().filter(|one| stage.selects(&one.report().identity.labels))
    }

    /// How many of the selected instances the stage takes.
    pub(crate) fn share(&self, stage: &PlanStage) -> usize {
        let counts = |one: &&KeyReader| {
            if self.is_only_sick {
                !one.is_gone()
            } else {
                one.sickness.is_none() && one.history.is_present()
            }
        };
        let mut all = self.selected(stage).filter(counts);
        let certain = all.clone().filter(|one| one.history.processes[0].began <= self.counted_until).count();
        share_of(stage, certain.max(usize::from(all.next().is_some())))
    }

    /// Whether any process has had the candidate.
    pub(crate) fn has_taken(&self, moment: &RolloutMoment<'_>) -> bool {
        let mut processes = self.readers.iter().flat_map(|one| &one.history.processes);
        processes.any(|process| process.trials.contains_key(&moment.request.id.number))
    }
}

impl FleetSurvey {
    pub(crate) fn readers(&self) -> impl Iterator<Item = &KeyReader> {
        self.groups.iter().flat_map(|group| &group.readers)
    }

    /// How every instance and group stands, without signals and checks. Failed instances come first.
    pub(crate) fn findings(&self, moment: &RolloutMoment<'_>) -> StageFindings {
        let mut found = StageFindings::default();
        let stage = &moment.plan.stages[moment.rollout.stages.len().saturating_sub(1)];
        for group in &self.groups {
            let mut counts = CohortCounts::default();
            for one in &group.readers {
                let Some((standing, reason)) = one.standing(moment, group.testifies(one, moment)) else {
                    continue;
                };
                counts.add(standing);
                found.counts.add(standing);
                found.members.push(CohortMember {
                    name: one.report().identity.name.clone(),
                    environment: group.environment.clone(),
                    standing,
                    reason: (!reason.is_empty()).then(|| reason.to_owned()),
                    group: Some(group.name.clone()),
                });
            }
            found.groups.extend((counts != CohortCounts::default()).then(|| GroupFindings {
                tag: group.tag,
                name: group.name.clone(),
                environment: group.environment.clone(),
                keys: group.keys.clone(),
                share: count(group.share(stage)),
                counts,
                is_untested: group.is_only_sick && !group.has_taken(moment),
                signals: Vec::new(),
            }));
        }
        // Many sick instances must not push those that the stage waits for out of a list.
        let order = |one: &CohortMember| match one.standing {
            CohortStanding::Sick => CohortStanding::Pending,
            CohortStanding::Pending => CohortStanding::Sick,
            other => other,
        };
        found.members.sort_by(|one, other| (order(one), &one.name).cmp(&(order(other), &other.name)));
        found
    }
}
